/** Reads rows. ClickHouse joins the values of a point, filters, sorts and limits. It spills to its disks when a sort is large. */

import { finishWith, pieceRows } from '../domain/work/steps.js'
import { sliceColumn } from '../query/operators/column-slice.js'
import { decidingFieldCount, type GroupRows, type ScanField, type ScanRequest } from '../query/scan.js'
import { endOfRun } from '../storage/concat-columns.js'
import { filterRows } from '../storage/filter-rows.js'
import type { Read } from './select-values.js'
import { COLUMN_COUNT_MAX, isReadBy, type Selection, selectValues } from './select-values.js'
import { spreadValues, VALUE_LISTS } from './spread-values.js'

export async function* scanValues(read: Read, request: ScanRequest): AsyncGenerator<GroupRows> {
  const selection = await finishWith(selectValues(read.source, request, true), read.pause)
  const { rowLimitPerGroup, outputFieldCount } = request
  let [lastGroup, takenCount] = [-1, 0]
  const blockRows = pieceRows(request.fields.length)
  for await (const { rowCount, columns } of read.select(compileScan(request, selection), selection.table, blockRows)) {
    const [groups, places, times, ...values] = columns
    const fields = isWide(request, selection)
      ? spreadValues(request.table.measurement, readFields(request, selection), values)
      : values
    for (let from = 0, to = 0; from < rowCount; from = to) {
      to = endOfRun(groups.values as BigUint64Array, from, rowCount)
      const group = Number(groups.values[from])
      let rows: GroupRows = {
        group,
        rowCount: to - from,
        timestamps: (times.values as BigInt64Array).subarray(from, to),
        series: Uint32Array.from(
          { length: to - from },
          (_, row) => selection.ordinals[Number(places.values[from + row])],
        ),
        columns: fields.map((column) => sliceColumn(column, from, to)),
      }
      if (selection.filter === undefined) {
        rows = await finishWith(filterRows(rows, request.groups[group], request), read.pause)
        if (group !== lastGroup) [lastGroup, takenCount] = [group, 0]
        rows = firstRows(
          { ...rows, columns: rows.columns.slice(0, outputFieldCount) },
          rowLimitPerGroup > 0 ? rowLimitPerGroup - takenCount : rows.rowCount,
        )
        takenCount += rows.rowCount
      }
      if (rows.rowCount > 0) yield rows
    }
  }
}

function firstRows(rows: GroupRows, count: number): GroupRows {
  if (count >= rows.rowCount) return rows
  return {
    group: rows.group,
    rowCount: count,
    timestamps: rows.timestamps.subarray(0, count),
    series: rows.series.subarray(0, count),
    columns: rows.columns.map((column) => sliceColumn(column, 0, count)),
  }
}

/** A filter that SQL cannot express needs its fields here. */
function readFields({ fields, outputFieldCount }: ScanRequest, { filter }: Selection): readonly ScanField[] {
  return filter === undefined ? fields : fields.slice(0, outputFieldCount)
}

function isWide(request: ScanRequest, selection: Selection): boolean {
  return selection.hasManyFields && readFields(request, selection).length > COLUMN_COUNT_MAX
}

function compileScan(request: ScanRequest, selection: Selection): string {
  const { fields, table, isDescending } = request
  const { withAliases, from, filter, hasManyFields } = selection
  const isFiltered = filter !== undefined
  const peak = isFiltered ? request.peak : undefined
  const deciding = fields.slice(0, peak ? 1 : decidingFieldCount(request))
  const hasValue = `${hasManyFields ? 'max' : ''}(${isReadBy(table.measurement, deciding)})`
  const columns = isWide(request, selection) ? VALUE_LISTS : readFields(request, selection).map((_, i) => `f${i}`)
  const direction = isDescending ? 'DESC' : 'ASC'
  const order = peak ? `f0 ${peak === 'max' ? 'DESC' : 'ASC'}, time` : `time ${direction}`
  const count = !isFiltered ? 0 : peak ? 1 : Math.min(request.rowLimitPerGroup, Number.MAX_SAFE_INTEGER)
  const select = `SELECT ${['g', 'p', 'time', ...columns]} ${from}
    ${hasManyFields ? 'GROUP BY series, time, g, p, k HAVING' : 'AND'} ${hasValue} AND ${filter ?? 'true'}
    ORDER BY g, ${order}, p ${direction}${count === 0 ? '' : ` LIMIT ${count}${request.groups.length > 1 ? ' BY g' : ''}`}`
  return withAliases(select, hasManyFields)
}
