/**
 * Sorts some rows of a memtable table into columns in the order of a file. Each point occurs once, and rows that
 * deletes have hidden are left out.
 */

import { type Column, isValid } from '../../domain/columns/column.js'
import { missingColumn } from '../../domain/columns/empty-column.js'
import { isInside } from '../../domain/time-range.js'
import { hidesSeries } from '../../domain/tombstone.js'
import type { HiddenRows, MemtableChunk, MemtableTable } from '../../memtable/memtable-table.js'
import type { SeriesTable } from '../../metadata/series/series-table.js'
import { gather } from '../blocks/series-segment.js'
import { type FileRows, toFileRows } from './write-few-rows.js'

interface Row {
  /** The position in the order of arrival. */
  readonly index: number
  readonly chunk: MemtableChunk
  readonly series: number
  readonly seriesId: bigint
  readonly timeNs: bigint
}

/** The rows of one series and time, in the order of arrival. */
type Point = readonly Row[]

/** `indexes` must be ascending. Returns null when all rows are hidden. */
export function sortFewRows(
  table: MemtableTable,
  indexes: readonly number[],
  hidden: readonly HiddenRows[],
  seriesTable: SeriesTable,
): FileRows | null {
  const rows = indexes.map((index) => readRow(table, index, seriesTable)).filter((row) => !isHidden(hidden, row))
  if (rows.length === 0) return null
  const points = toPoints(rows)
  return toFileRows(
    points.map(([{ series }]) => series),
    BigInt64Array.from(points, ([{ timeNs }]) => timeNs),
    table.fields,
    table.fields.map(({ type }, i) => fieldColumn(points, i, type)),
    seriesTable,
  )
}

function readRow(table: MemtableTable, index: number, seriesTable: SeriesTable): Row {
  const chunk = table.chunkOf(index)
  const at = index - chunk.firstRow
  const series = chunk.series[at]
  return { index, chunk, series, seriesId: seriesTable.idOf(series), timeNs: chunk.timestamps[at] }
}

function isHidden(hidden: readonly HiddenRows[], { index, seriesId, timeNs }: Row): boolean {
  return hidden.some(
    ({ rowCount, tombstone }) =>
      index < rowCount && isInside(tombstone.range, timeNs) && hidesSeries(tombstone, seriesId),
  )
}

function toPoints(rows: Row[]): Point[] {
  rows.sort(compareRows)
  const points: Row[][] = []
  for (const row of rows) {
    const last = points.at(-1)
    if (last !== undefined && last[0].series === row.series && last[0].timeNs === row.timeNs) last.push(row)
    else points.push([row])
  }
  return points
}

function compareRows(a: Row, b: Row): number {
  if (a.series !== b.series) return a.seriesId < b.seriesId ? -1 : 1
  if (a.timeNs !== b.timeNs) return a.timeNs < b.timeNs ? -1 : 1
  return a.index - b.index
}

/** Takes the last value of each point. */
function fieldColumn(points: readonly Point[], field: number, type: Column['type']): Column {
  const missing = missingColumn(type, 1)
  return gather(type, points.length, (k) => {
    const point = points[k]
    for (let i = point.length - 1; i >= 0; i--) {
      const { chunk, index } = point[i]
      const column = chunk.columns[field]
      if (column !== undefined && isValid(column.validity, index - chunk.firstRow)) {
        return [column, index - chunk.firstRow]
      }
    }
    return [missing, 0]
  })
}
