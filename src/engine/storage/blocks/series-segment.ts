/**
 * The rows of one series from one source, ascending in time, and functions that merge segments of several sources. For
 * equal times, the newer source wins, separately for each field.
 */

import { type Column, type ColumnType, isValid, setValid, validityWordCount } from '../../domain/columns/column.js'
import { emptyValues } from '../../domain/columns/empty-column.js'
import { readHalves } from '../../domain/columns/halves-of.js'
import { takeTimes, takeValues } from '../../domain/columns/take-values.js'
import { mapColumnsInSteps, PIECE_ROWS, type Steps } from '../../domain/work/steps.js'
import { concatColumns } from '../concat-columns.js'

export interface SeriesSegment {
  readonly times: BigInt64Array
  /** One column for each field of the request. */
  readonly columns: readonly Column[]
}

/** The oldest source is first in `segments`. A segment may have a time twice. Then the later row is the newer one. */
export function* mergeSegments(segments: readonly SeriesSegment[]): Steps<SeriesSegment> {
  const unique: SeriesSegment[] = []
  for (const segment of segments) if (segment.times.length > 0) unique.push(yield* withoutRepeats(segment))
  if (unique.length === 0) return segments[0]
  const inOrder = unique.toSorted((a, b) => (a.times[0] < b.times[0] ? -1 : 1))
  // Files mostly have one after the other what was written one after the other.
  if (inOrder.every(({ times }, i) => i === 0 || inOrder[i - 1].times.at(-1)! < times[0])) return joinSegments(inOrder)
  let merged = unique[0]
  for (const segment of unique.slice(1)) merged = yield* mergeTwo(merged, segment)
  return merged
}

function* withoutRepeats(segment: SeriesSegment): Steps<SeriesSegment> {
  const { times } = segment
  for (let i = 1; i < times.length; i++) if (times[i] === times[i - 1]) return yield* foldRepeats(segment)
  return segment
}

function* foldRepeats({ times, columns }: SeriesSegment): Steps<SeriesSegment> {
  const starts = startsOfRuns(times)
  return {
    times: takeTimes(times, starts),
    columns: yield* mapColumnsInSteps(columns, starts.length, (column) =>
      takeValues(column, newestValidRows(column, starts, times.length)),
    ),
  }
}

/** A run has the rows with one time. */
function startsOfRuns(times: BigInt64Array): number[] {
  const halves = readHalves(times)
  const starts = [0]
  for (let i = 2; i < 2 * times.length; i += 2) {
    if (halves[i] !== halves[i - 2] || halves[i + 1] !== halves[i - 1]) starts.push(i >> 1)
  }
  return starts
}

/** A run without a value gives its first row. */
export function newestValidRows({ validity }: Column, starts: readonly number[], rowCount: number): number[] {
  return starts.map((start, run) => {
    let row = (run + 1 < starts.length ? starts[run + 1] : rowCount) - 1
    while (row > start && !isValid(validity, row)) row--
    return row
  })
}

function* mergeTwo(older: SeriesSegment, newer: SeriesSegment): Steps<SeriesSegment> {
  const a = older.times
  const b = newer.times
  /** The row in each of the two segments, or -1. */
  const fromOlder: number[] = []
  const fromNewer: number[] = []
  for (let i = 0, j = 0; i < a.length || j < b.length;) {
    const takesOlder = j >= b.length || (i < a.length && a[i] <= b[j])
    const takesNewer = i >= a.length || (j < b.length && b[j] <= a[i])
    fromOlder.push(takesOlder ? i++ : -1)
    fromNewer.push(takesNewer ? j++ : -1)
    if (fromOlder.length % PIECE_ROWS === 0) yield null
  }
  const times = new BigInt64Array(fromOlder.length)
  for (let k = 0; k < times.length; k++) {
    times[k] = fromOlder[k] >= 0 ? a[fromOlder[k]] : b[fromNewer[k]]
    if (k % PIECE_ROWS === PIECE_ROWS - 1) yield null
  }
  const columns = yield* mapColumnsInSteps(older.columns, times.length, (column, c) =>
    gather(column.type, times.length, (k) => {
      const other = newer.columns[c]
      const isFromNewer = fromNewer[k] >= 0 && (fromOlder[k] < 0 || isValid(other.validity, fromNewer[k]))
      return isFromNewer ? [other, fromNewer[k]] : [column, fromOlder[k]]
    }),
  )
  return { times, columns }
}

/** Joins segments, each of which is later than the one before. */
export function joinSegments(segments: readonly SeriesSegment[]): SeriesSegment {
  if (segments.length === 1) return segments[0]
  const rowCount = segments.reduce((sum, { times }) => sum + times.length, 0)
  const times = new BigInt64Array(rowCount)
  let count = 0
  for (const segment of segments) {
    times.set(segment.times, count)
    count += segment.times.length
  }
  const pieces = segments.map(({ times, columns }) => ({ columns, from: 0, to: times.length }))
  return { times, columns: segments[0].columns.map((_, i) => concatColumns(pieces, i, rowCount)) }
}

/** Returns a column whose row k is the row that `pick(k)` returns. */
export function gather(type: ColumnType, count: number, pick: (k: number) => readonly [Column, number]): Column {
  const values = emptyValues(type, count) as unknown[]
  let validity: Uint32Array | null = null
  for (let k = 0; k < count; k++) {
    const [source, row] = pick(k)
    values[k] = source.values[row]
    if (isValid(source.validity, row)) {
      if (validity !== null) setValid(validity, k)
    } else if (validity === null) {
      validity = new Uint32Array(validityWordCount(count))
      for (let i = 0; i < k; i++) setValid(validity, i)
    }
  }
  return { type, values, validity } as unknown as Column
}
