/** Reads rows. ClickHouse joins the values of a point, filters, ranks, sorts and limits. It spills to its disks when a sort is large. */

import { finishWith, pieceRows } from '../domain/work/steps.js'
import { sliceColumn } from '../query/operators/column-slice.js'
import { decidingFieldCount, type GroupRows, type ScanField, type ScanRequest } from '../query/scan.js'
import { endOfRun } from '../storage/concat-columns.js'
import { filterRows } from '../storage/filter-rows.js'
import { compileBucket } from './compile-bucket.js'
import type { Read } from './select-values.js'
import { COLUMN_COUNT_MAX, isReadBy, JOIN_ON_SHARDS, type Selection, selectValues } from './select-values.js'
import { indexFields, spreadValues, VALUE_LISTS } from './spread-values.js'

export interface PointScan extends ScanRequest {
  /** A point counts if any of `fields` has a value, also one that is not returned. Without a limit, the rows come in any order. */
  readonly wantsEveryPoint?: true
}

const BEST_FIRST = { min: 'ASC', max: 'DESC' } as const

export async function* scanValues(read: Read, request: PointScan): AsyncGenerator<GroupRows> {
  const selection = await finishWith(selectValues(read.source, request, true), read.pause)
  const { rowLimitPerGroup, outputFieldCount, ranking, range } = request
  const isRanked = ranking !== undefined && selection.filter !== undefined
  const bucket = isRanked ? await finishWith(compileBucket(ranking.window, range), read.pause) : null
  const sql = bucket === null ? compileScan(request, selection) : compileRanking(request, selection, bucket)
  const indexes = isWide(request, selection) ? indexFields(selection.fieldIds, readFields(request, selection)) : null
  let [lastGroup, takenCount] = [-1, 0]
  const blockRows = pieceRows(request.fields.length)
  for await (const { rowCount, columns } of read.select(sql, selection.table, blockRows)) {
    const [groups, places, times, ...values] = columns
    const fields = indexes ? spreadValues(indexes, readFields(request, selection), values) : values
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

function compileScan(request: PointScan, selection: Selection): string {
  const { withAliases, filter, hasManyFields } = selection
  const isFiltered = filter !== undefined
  const peak = isFiltered ? request.peak : undefined
  const direction = request.isDescending ? 'DESC' : 'ASC'
  const order = peak ? `f0 ${BEST_FIRST[peak]}, time` : `time ${direction}`
  const count = !isFiltered ? 0 : peak ? 1 : Math.min(request.rowLimitPerGroup, Number.MAX_SAFE_INTEGER)
  const isLimitedByGroup = count > 0 && request.groups.length > 1
  const decidingCount = request.wantsEveryPoint ? request.fields.length : peak ? 1 : decidingFieldCount(request)
  const sort = request.wantsEveryPoint && count === 0 ? '' : `ORDER BY g, ${order}, p ${direction}`
  const select = `SELECT ${compilePoints(request, selection, decidingCount)} ${sort} ${count === 0 ? '' : `LIMIT ${count}`}`
  // LIMIT BY must see the rows of all shards.
  return withAliases(`${select} ${isLimitedByGroup ? 'BY g' : hasManyFields ? JOIN_ON_SHARDS : ''}`, hasManyFields)
}

/** Returns the chosen rows in the order of a scan. */
function compileRanking(request: ScanRequest, selection: Selection, bucket: string): string {
  const { peak, count, tagKeys } = request.ranking!
  const direction = request.isDescending ? 'DESC' : 'ASC'
  const order = `ORDER BY g, b, score ${BEST_FIRST[peak]}, time, p ${direction}`
  const best = `${order} LIMIT ${Math.min(count, Number.MAX_SAFE_INTEGER)} BY g, b`
  const points = `SELECT ${bucket} AS b, c, assumeNotNull(f0) AS score, ${compilePoints(request, selection, 1)}`
  const all = selection.withAliases(points, selection.hasManyFields)
  const chosen = tagKeys === null ? `${all} ${best}` : `SELECT * FROM (${all} ${order} LIMIT 1 BY g, b, c) ${best}`
  return `SELECT * EXCEPT (b, c, score) FROM (${chosen}) ORDER BY g, time ${direction}, p ${direction}`
}

/** The columns and the source of the points that pass the filter, and have one of the first `decidingCount` fields. */
function compilePoints(request: ScanRequest, selection: Selection, decidingCount: number): string {
  const { from, filter, fieldIds, hasManyFields } = selection
  const hasValue = isReadBy(fieldIds, request.fields.slice(0, decidingCount))
  const columns = isWide(request, selection) ? VALUE_LISTS : readFields(request, selection).map((_, i) => `f${i}`)
  const keys = `series, time, g, p${filter ? ', k' : ''}${request.ranking ? ', c' : ''}`
  return `${['g', 'p', 'time', ...columns]} ${from}
    ${hasManyFields ? `GROUP BY ${keys} HAVING max(${hasValue})` : `AND ${hasValue}`} AND ${filter ?? 'true'}`
}
