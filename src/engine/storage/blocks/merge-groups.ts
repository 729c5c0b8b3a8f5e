/**
 * Merges the segments of a group's series into rows by time. Rows of one time come in the order of their series. A
 * descending order is the exact reverse.
 */

import { mapColumnsInSteps, PIECE_ROWS, type Steps } from '../../domain/work/steps.js'
import type { GroupRows, ScanRequest } from '../../query/scan.js'
import { haveSameTimes, interleaveColumns } from './interleave-series.js'
import { gather, type SeriesSegment } from './series-segment.js'

export interface GroupSegment {
  readonly series: number
  readonly segment: SeriesSegment
}

export function* mergeGroups(group: number, segments: readonly GroupSegment[], request: ScanRequest): Steps<GroupRows> {
  const { isDescending, fields } = request
  if (segments.length === 1 && (!isDescending || segments[0].segment.times.length === 1)) {
    const { series, segment } = segments[0]
    const rowCount = segment.times.length
    const { times, columns } = segment
    return { group, rowCount, timestamps: times, series: new Uint32Array(rowCount).fill(series), columns }
  }
  if (segments.length > 1 && !isDescending && haveSameTimes(segments.map(({ segment }) => segment.times))) {
    return yield* mergeInTurn(group, segments, fields.length)
  }
  const { segmentOf, rowOf } = yield* mergeOrder(segments, isDescending ? -1 : 1)
  const rowCount = rowOf.length
  const timestamps = new BigInt64Array(rowCount)
  const series = new Uint32Array(rowCount)
  for (let k = 0; k < rowCount; k++) {
    timestamps[k] = segments[segmentOf[k]].segment.times[rowOf[k]]
    series[k] = segments[segmentOf[k]].series
  }
  const columns = yield* mapColumnsInSteps(fields, rowCount, ({ type }, c) =>
    gather(type, rowCount, (k) => [segments[segmentOf[k]].segment.columns[c], rowOf[k]]),
  )
  return { group, rowCount, timestamps, series, columns }
}

/** For segments with the same times. */
function* mergeInTurn(group: number, segments: readonly GroupSegment[], fieldCount: number): Steps<GroupRows> {
  const { length } = segments[0].segment.times
  const rowCount = length * segments.length
  const columnNumbers = Array.from({ length: fieldCount }, (_, c) => c)
  const columns = yield* mapColumnsInSteps(columnNumbers, rowCount, (c) =>
    interleaveColumns(segments.map(({ segment }) => segment.columns[c])),
  )
  const times = interleaveColumns(
    segments.map(({ segment }) => ({ type: 'time', values: segment.times, validity: null })),
  )
  const series = new Uint32Array(rowCount)
  for (let k = 0; k < rowCount; k++) series[k] = segments[k % segments.length].series
  return { group, rowCount, timestamps: times.values as BigInt64Array, series, columns }
}

interface RowOrder {
  readonly segmentOf: Uint32Array
  readonly rowOf: Uint32Array
}

/** A heap with the next row of each segment. `direction` is 1 for ascending order, -1 for descending. */
function* mergeOrder(segments: readonly GroupSegment[], direction: 1 | -1): Steps<RowOrder> {
  const rowCount = segments.reduce((sum, { segment }) => sum + segment.times.length, 0)
  const segmentOf = new Uint32Array(rowCount)
  const rowOf = new Uint32Array(rowCount)
  const next = segments.map(({ segment }) => (direction === 1 ? 0 : segment.times.length - 1))
  const isBefore = (a: number, b: number): boolean => {
    const ta = segments[a].segment.times[next[a]]
    const tb = segments[b].segment.times[next[b]]
    return (ta === tb ? a < b : ta < tb) === (direction === 1)
  }
  const heap: number[] = []
  for (let s = 0; s < segments.length; s++) {
    heap.push(s)
    siftUp(heap, heap.length - 1, isBefore)
  }
  for (let k = 0; k < rowCount; k++) {
    if (k % PIECE_ROWS === PIECE_ROWS - 1) yield null
    const s = heap[0]
    segmentOf[k] = s
    rowOf[k] = next[s]
    next[s] += direction
    if (next[s] < 0 || next[s] >= segments[s].segment.times.length) {
      const last = heap.pop()!
      if (heap.length === 0) break
      heap[0] = last
    }
    siftDown(heap, 0, isBefore)
  }
  return { segmentOf, rowOf }
}

function siftUp(heap: number[], at: number, isBefore: (a: number, b: number) => boolean): void {
  while (at > 0) {
    const parent = (at - 1) >>> 1
    if (!isBefore(heap[at], heap[parent])) return
    ;[heap[at], heap[parent]] = [heap[parent], heap[at]]
    at = parent
  }
}

function siftDown(heap: number[], at: number, isBefore: (a: number, b: number) => boolean): void {
  for (;;) {
    let best = at
    for (const child of [2 * at + 1, 2 * at + 2])
      if (child < heap.length && isBefore(heap[child], heap[best])) best = child
    if (best === at) return
    ;[heap[at], heap[best]] = [heap[best], heap[at]]
    at = best
  }
}
