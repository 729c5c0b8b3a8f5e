/**
 * Tells V8 how far the heap may grow between two full collections. V8 allows a share of the heap in use, and counts new buffers
 * against it. Our heap is small and writes bring many buffers: left alone, V8 collects everything five times a second, which takes a
 * quarter of the processor time. With more room, the buffers go in the cheap collections of young objects.
 */

import { constants, type NodeGCPerformanceDetail, PerformanceObserver } from 'node:perf_hooks'
import { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'

/** V8 collects young buffers at 32 MiB. With twice this room, thousands of small writes at once take 80 MiB more, and 6 % less time. */
const ROOM_BYTES_MAX = 48 * 2 ** 20
const ROOM_SHARE_OF_MEMORY = 1 / 16

/** A server with less memory than this collects a large heap more often: with 1 GiB and 100,000 series, this took 200 MiB less. */
const SMALL_MEMORY_BYTES = 4 * 2 ** 30
const SMALL_GROWTH_PERCENT = 40
const GROWTH_PERCENT = 100

/** The size of both semi-spaces on Node 20. Node 24 lets them grow to 128 MiB, whatever `memory.limit` says. */
const YOUNG_BYTES_MIN = 32 * 2 ** 20
/** Thousands of small writes at once are a tenth faster with 128 MiB, so a large server may take them. */
const YOUNG_SHARE_OF_MEMORY = 1 / 32
/** The last major version of V8 that is known to have `--semi-space-growth-factor`. */
const V8_VERSION_MAX = 13

/** Begins with the first full collection: once a flag has changed, V8 refuses the compiled code of the files that a start loads. */
export function paceGarbage(memoryBytes: number): void {
  new PerformanceObserver((list) => {
    const kinds = list.getEntries().map((entry) => (entry as { detail?: NodeGCPerformanceDetail }).detail?.kind)
    if (!kinds.includes(constants.NODE_PERFORMANCE_GC_MAJOR)) return
    setFlagsFromString(`--heap-growing-percent=${growthPercentOf(getHeapStatistics().used_heap_size, memoryBytes)}`)
  }).observe({ entryTypes: ['gc'] })
}

/** A running process cannot set the maximum size of its young generation, but it can set the factor by which that grows. */
export function limitYoungGeneration(memoryBytes: number): void {
  const bytesMax = Math.max(YOUNG_BYTES_MIN, memoryBytes * YOUNG_SHARE_OF_MEMORY)
  if (Number.parseInt(process.versions.v8, 10) > V8_VERSION_MAX) return
  let wasFull = false
  new PerformanceObserver(() => {
    const young = getHeapSpaceStatistics().find((space) => space.space_name === 'new_space')!
    // `space_size` omits the second semi-space while V8 has released it.
    const isFull = 2 * (young.space_used_size + young.space_available_size) > 0.75 * bytesMax
    if (isFull !== wasFull) setFlagsFromString(`--semi-space-growth-factor=${isFull ? 1 : 2}`)
    wasFull = isFull
  }).observe({ entryTypes: ['gc'] })
}

/** The columns of sent rows are freed after so many bytes of an answer. V8 would let 32 MiB of them pile up. */
export const COLLECT_BYTES = 2 ** 20

/** More collections would move the buffers of other requests among the old objects. */
const COLLECT_GAP_MS = 500
/** The buffers of a connection take the first megabytes of an answer at once, also for a slow reader. */
const COLLECTS_AT_ONCE = 8

let collectFromMs = Number.NEGATIVE_INFINITY
let collect: ((options?: { type: 'minor' }) => void) | null = null

/** Frees young buffers now, unless it has done so too often. Takes about a millisecond. */
export function collectYoung(): void {
  const nowMs = performance.now()
  if (nowMs < collectFromMs) return
  collectFromMs = Math.max(collectFromMs, nowMs - COLLECTS_AT_ONCE * COLLECT_GAP_MS) + COLLECT_GAP_MS
  collectGarbage('minor')
}

export function collectGarbage(type: 'minor' | 'major'): void {
  if (collect === null) setFlagsFromString('--expose-gc')
  collect ??= runInNewContext('gc') as () => void
  // Node 20 takes any argument for a minor collection.
  if (type === 'minor') collect({ type })
  else collect()
}

export function growthPercentOf(heapBytes: number, memoryBytes: number): number {
  const roomBytes = Math.min(ROOM_BYTES_MAX, memoryBytes * ROOM_SHARE_OF_MEMORY)
  const percentMin = memoryBytes < SMALL_MEMORY_BYTES ? SMALL_GROWTH_PERCENT : GROWTH_PERCENT
  return Math.max(percentMin, Math.round((100 * roomBytes) / heapBytes))
}
