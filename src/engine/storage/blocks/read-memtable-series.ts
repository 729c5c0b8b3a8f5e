/**
 * Reads the rows of one series in a memtable part into a segment. It follows the links of the series, beginning with
 * the newest row.
 */

import { castColumn } from '../../domain/columns/cast-column.js'
import { missingColumn } from '../../domain/columns/empty-column.js'
import { halvesOf } from '../../domain/columns/halves-of.js'
import { RowList } from '../../domain/points/row-list.js'
import { isInside, TIMESTAMP_NS_MAX, TIMESTAMP_NS_MIN, type TimeRange } from '../../domain/time-range.js'
import { hidesSeries } from '../../domain/tombstone.js'
import { mapColumnsInSteps, type Steps } from '../../domain/work/steps.js'
import type { HiddenRows, MemtableChunk, MemtableTable } from '../../memtable/memtable-table.js'
import type { ScanField } from '../../query/scan.js'
import type { MemtableSource } from '../source-set.js'
import type { SeriesSegment } from './series-segment.js'

export interface MemtableRead {
  readonly segment: SeriesSegment
  /** Whether rows older than the segment's first row were left out. */
  readonly isCut: boolean
}

const WALKED_PER_STEP = 16_384
const BOUNDS = new BigInt64Array(2)
const BOUND_HALVES = halvesOf(BOUNDS)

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
  const list = new RowList(rows.shapes)
  const times = listRows(rows, found, list)
  const columns = yield* mapColumnsInSteps(fields, found.length, ({ name, type }) => {
    const index = rows.shapes.indexOf(name)
    const column = index < 0 ? null : list.read(index)
    return column === null ? missingColumn(type, found.length) : castColumn(column, type)
  })
  return { times, columns }
}

/** Adds the rows to the list, and returns their times. */
export function listRows(rows: MemtableTable, found: readonly number[], list: RowList): BigInt64Array {
  const times = new BigInt64Array(found.length)
  let chunk = rows.chunks[0]
  for (let i = 0; i < found.length; i++) {
    if (!holds(chunk, found[i])) chunk = rows.chunkOf(found[i])
    const row = found[i] - chunk.firstRow
    list.add(chunk, row, chunk.shapeOfRow[row])
    times[i] = chunk.timestamps[row]
  }
  return times
}

function holds({ firstRow, rowCount }: MemtableChunk, row: number): boolean {
  return row >= firstRow && row < firstRow + rowCount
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
  /** The halves of the range's first and last time, and of the earliest time that was found. Comparing BigInts would take most of the time. */
  readonly #times: readonly number[]
  readonly #earliest: [low: number, high: number] = [0, Number.POSITIVE_INFINITY]

  constructor(rows: MemtableTable, series: number, wanted: WantedRows) {
    this.#rows = rows
    this.#wanted = wanted
    this.#next = rows.newestRowOf(series)
    // A range may reach beyond the timestamps.
    const { startNs, endNs } = wanted.range
    if (startNs > TIMESTAMP_NS_MAX || endNs <= TIMESTAMP_NS_MIN) this.#next = -1
    BOUNDS[0] = startNs < TIMESTAMP_NS_MIN ? TIMESTAMP_NS_MIN : startNs
    BOUNDS[1] = endNs > TIMESTAMP_NS_MAX ? TIMESTAMP_NS_MAX : endNs - 1n
    this.#times = [BOUND_HALVES[0] >>> 0, BOUND_HALVES[1], BOUND_HALVES[2] >>> 0, BOUND_HALVES[3]]
  }

  /** Follows some thousand links. Returns true at the end. */
  goOn(): boolean {
    const rows = this.#rows
    const { found } = this
    const { isOrdered } = rows
    const { rowCount, hiding, newestCountMax } = this.#wanted
    const [firstLow, firstHigh, lastLow, lastHigh] = this.#times
    const earliest = this.#earliest
    let chunk = rows.chunks[0]
    for (let step = 0; this.#next >= 0; step++) {
      if (step === WALKED_PER_STEP) return false
      const row = this.#next
      if (!holds(chunk, row)) chunk = rows.chunkOf(row)
      const at = row - chunk.firstRow
      const low = chunk.timeHalves[2 * at] >>> 0
      const high = chunk.timeHalves[2 * at + 1]
      const isBefore = (high - firstHigh || low - firstLow) < 0
      if (isBefore && isOrdered) break
      this.#next = chunk.previous[at]
      if (row >= rowCount || isBefore || (high - lastHigh || low - lastLow) > 0) continue
      if (hiding.length > 0 && isHidden(hiding, row, chunk.timestamps[at])) continue
      if ((high - earliest[1] || low - earliest[0]) < 0) {
        if (found.length >= newestCountMax) {
          this.isCut = true
          if (isOrdered) break
          continue
        }
        earliest[0] = low
        earliest[1] = high
      }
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
