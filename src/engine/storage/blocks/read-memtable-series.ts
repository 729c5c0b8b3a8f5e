/**
 * Reads the rows of one series in a memtable part into a segment. It follows the links of the series, beginning with
 * the newest row.
 */

import { indexByName } from '../../domain/collections/index-by-name.js'
import { castColumn } from '../../domain/columns/cast-column.js'
import { missingColumn } from '../../domain/columns/empty-column.js'
import { RowList } from '../../domain/points/row-list.js'
import { ALL_TIME, isInside, type TimeRange } from '../../domain/time-range.js'
import { hidesSeries } from '../../domain/tombstone.js'
import { mapColumnsInSteps, type Steps } from '../../domain/work/steps.js'
import type { HiddenRows, MemtableTable } from '../../memtable/memtable-table.js'
import type { ScanField } from '../../query/scan.js'
import type { MemtableSource } from '../source-set.js'
import type { SeriesSegment } from './series-segment.js'

export interface MemtableRead {
  readonly segment: SeriesSegment
  /** Whether rows older than the segment's first row were left out. */
  readonly isCut: boolean
}

const WALKED_PER_STEP = 16_384

/**
 * Returns at least the `newestCountMax` newest rows of the range. Rows with the same time stay together. Each field is
 * in at most one column. Returns null when there are no rows.
 */
export function* readMemtableSeries(
  source: MemtableSource,
  series: number,
  seriesId: bigint,
  range: TimeRange,
  fields: readonly ScanField[],
  newestCountMax: number,
): Steps<MemtableRead | null> {
  const { found, isCut } = yield* findMemtableRows(source, series, seriesId, range, newestCountMax)
  return found.length === 0 ? null : { segment: yield* copyMemtableRows(source, found, fields), isCut }
}

/** As `readMemtableSeries`, but returns the numbers of the rows, in the order of time. */
export function* findMemtableRows(
  { rows, rowCount, hidden }: MemtableSource,
  series: number,
  seriesId: bigint,
  range: TimeRange,
  newestCountMax: number,
): Steps<{ readonly found: number[]; readonly isCut: boolean }> {
  const hiding = hidden.filter(({ tombstone }) => hidesSeries(tombstone, seriesId))
  const walk = new SeriesWalk(rows, series, { rowCount, range, hiding, newestCountMax })
  while (!walk.goOn()) yield null
  walk.found.reverse()
  if (!rows.isOrdered) sortByTime(rows, walk.found)
  return walk
}

export function* copyMemtableRows(
  { rows }: MemtableSource,
  found: readonly number[],
  fields: readonly ScanField[],
): Steps<SeriesSegment> {
  const list = new RowList()
  const times = new BigInt64Array(found.length)
  for (let i = 0; i < found.length; i++) {
    const chunk = rows.chunkOf(found[i])
    list.add(chunk, found[i] - chunk.firstRow)
    times[i] = chunk.timestamps[found[i] - chunk.firstRow]
  }
  const indexOf = indexByName(rows.fields)
  const columns = yield* mapColumnsInSteps(fields, found.length, ({ name, type }) => {
    const index = indexOf(name)
    const column = index < 0 ? null : list.read(rows.fields[index].type, rows.slots.slots[index])
    return column === null ? missingColumn(type, found.length) : castColumn(column, type)
  })
  return { times, columns }
}

interface WantedRows {
  readonly rowCount: number
  readonly range: TimeRange
  readonly hiding: readonly HiddenRows[]
  readonly newestCountMax: number
}

class SeriesWalk {
  /** The one that came last is the first. */
  readonly found: number[] = []
  isCut = false
  readonly #rows: MemtableTable
  readonly #wanted: WantedRows
  #next: number
  /** Of the rows that were found. When there are enough of them, earlier ones are left out. */
  #earliestNs: bigint = ALL_TIME.endNs

  constructor(rows: MemtableTable, series: number, wanted: WantedRows) {
    this.#rows = rows
    this.#wanted = wanted
    this.#next = rows.newestRowOf(series)
  }

  /** Follows some thousand links. Returns true at the end. */
  goOn(): boolean {
    const rows = this.#rows
    const { found } = this
    const { rowCount, range, hiding, newestCountMax } = this.#wanted
    for (let step = 0; this.#next >= 0; step++) {
      if (step === WALKED_PER_STEP) return false
      const row = this.#next
      const { timestamps, previous, firstRow } = rows.chunkOf(row)
      const timeNs = timestamps[row - firstRow]
      if (timeNs < range.startNs && rows.isOrdered) break
      this.#next = previous[row - firstRow]
      if (row >= rowCount || !isInside(range, timeNs) || (hiding.length > 0 && isHidden(hiding, row, timeNs))) continue
      if (found.length >= newestCountMax && timeNs < this.#earliestNs) {
        this.isCut = true
        if (rows.isOrdered) break
        continue
      }
      if (timeNs < this.#earliestNs) this.#earliestNs = timeNs
      found.push(row)
    }
    return true
  }
}

function timeOf(rows: MemtableTable, row: number): bigint {
  const { timestamps, firstRow } = rows.chunkOf(row)
  return timestamps[row - firstRow]
}

/** `hiding` has the deletes that hide rows of this series. */
function isHidden(hiding: readonly HiddenRows[], row: number, timeNs: bigint): boolean {
  for (const { tombstone, rowCount } of hiding) if (row < rowCount && isInside(tombstone.range, timeNs)) return true
  return false
}

/** Whether the memtable part has a row in the range that no delete has hidden. */
export function hasVisibleRowIn(rows: MemtableTable, range: TimeRange, idOf: (series: number) => bigint): boolean {
  const { hidden } = rows
  for (const { series, timestamps, rowCount, firstRow } of rows.chunks) {
    for (let i = 0; i < rowCount; i++) {
      if (!isInside(range, timestamps[i])) continue
      const hiding =
        hidden.length === 0 ? hidden : hidden.filter(({ tombstone }) => hidesSeries(tombstone, idOf(series[i])))
      if (!isHidden(hiding, firstRow + i, timestamps[i])) return true
    }
  }
  return false
}

/** Whether the memtable part has a row of the series that no delete has hidden. */
export function hasVisibleRow(rows: MemtableTable, series: number, seriesId: bigint): boolean {
  let row = rows.newestRowOf(series)
  if (row < 0) return false
  const hiding = rows.hidden.filter(({ tombstone }) => hidesSeries(tombstone, seriesId))
  while (row >= 0) {
    const chunk = rows.chunkOf(row)
    if (!isHidden(hiding, row, chunk.timestamps[row - chunk.firstRow])) return true
    row = chunk.previous[row - chunk.firstRow]
  }
  return false
}

/** Sorts by time, then by arrival. */
function sortByTime(rows: MemtableTable, found: number[]): void {
  const order = found.map((row) => ({ row, timeNs: timeOf(rows, row) }))
  order.sort((a, b) => (a.timeNs < b.timeNs ? -1 : a.timeNs > b.timeNs ? 1 : a.row - b.row))
  for (let k = 0; k < order.length; k++) found[k] = order[k].row
}
