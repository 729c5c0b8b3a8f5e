/** The settings of V8 that the server changes. docs/internals/decisions/v8-tuning.md has what each of them gains. */

import { constants, type PerformanceEntry, PerformanceObserver } from 'node:perf_hooks'
import { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } from 'node:v8'

/** V8 collects young buffers at 32 MiB. With twice this room, thousands of small writes at once take 80 MiB more, and 6 % less time. */
const ROOM_BYTES_MAX = 48 * 2 ** 20
const ROOM_SHARE_OF_MEMORY = 1 / 16

/** A server with less memory than this collects a large heap more often: with 1 GiB and 100,000 series, this took 200 MiB less. */
const SMALL_MEMORY_BYTES = 4 * 2 ** 30
const SMALL_GROWTH_PERCENT = 40
const GROWTH_PERCENT = 100

/** Both semi-spaces may always take this much. Node lets them grow to 128 MiB, whatever `memory.limit` says. */
const YOUNG_BYTES_MIN = 32 * 2 ** 20
/** Thousands of small writes at once are a tenth faster with 128 MiB, so a large server may take them. */
const YOUNG_SHARE_OF_MEMORY = 1 / 32
/** The young generation grows when its collections have exceeded this share of the time by so much. */
const SCAVENGE_SHARE_MAX = 0.05
const EXCESS_MS_MAX = 50
/** The last major version of V8 that is known to have the flags of `limitYoungGeneration` and `compileEarly`. */
const V8_VERSION_MAX = 14

/**
 * Tells V8 how far the heap may grow between two full collections. V8 allows a share of the heap in use, and counts new buffers against it.
 * It begins with the first full collection: once a flag has changed, V8 refuses the compiled code of the files that a start loads.
 */
export function paceGarbage(memoryBytes: number): void {
  new PerformanceObserver((list) => {
    const kinds = list.getEntries().map(kindOf)
    if (!kinds.includes(constants.NODE_PERFORMANCE_GC_MAJOR)) return
    setFlagsFromString(`--heap-growing-percent=${growthPercentOf(getHeapStatistics().used_heap_size, memoryBytes)}`)
  }).observe({ entryTypes: ['gc'] })
}

/**
 * Lets the young generation grow only while its collections take much time, as under thousands of small writes at once. A small one
 * frees the buffers of requests before they cause a full collection. A running process cannot set its size, only the factor of its growth.
 */
export function limitYoungGeneration(memoryBytes: number): void {
  const bytesMax = Math.max(YOUNG_BYTES_MIN, memoryBytes * YOUNG_SHARE_OF_MEMORY)
  if (Number.parseInt(process.versions.v8, 10) > V8_VERSION_MAX) return
  // A batch of rows often outlives one collection. V8 would then put all later objects from the same code into the old generation.
  setFlagsFromString('--no-allocation-site-pretenuring')
  let wasGrowing = true
  let excessMs = 0
  let lastMs = performance.now()
  const decide = (): void => {
    const young = getHeapSpaceStatistics().find((space) => space.space_name === 'new_space')!
    // `space_size` omits the second semi-space while V8 has released it.
    const byteCount = 2 * (young.space_used_size + young.space_available_size)
    const isGrowing = byteCount <= 0.75 * (excessMs > EXCESS_MS_MAX ? bytesMax : YOUNG_BYTES_MIN / 2)
    if (isGrowing !== wasGrowing) setFlagsFromString(`--semi-space-growth-factor=${isGrowing ? 2 : 1}`)
    wasGrowing = isGrowing
  }
  // Most objects of a start survive, so the very next collection would double the size.
  decide()
  new PerformanceObserver((list) => {
    // A leaky bucket.
    for (const entry of list.getEntries()) {
      if (kindOf(entry) !== constants.NODE_PERFORMANCE_GC_MINOR) continue
      excessMs =
        Math.max(0, Math.min(2 * EXCESS_MS_MAX, excessMs) - SCAVENGE_SHARE_MAX * (entry.startTime - lastMs)) +
        entry.duration
      lastMs = entry.startTime
    }
    decide()
  }).observe({ entryTypes: ['gc'] })
}

/**
 * A small query calls some 700 functions, most of them once. V8 would interpret each for its first dozens of calls. With these flags, its
 * baseline compiler (Sparkplug) takes a function from the second call on.
 */
export function compileEarly(): void {
  if (Number.parseInt(process.versions.v8, 10) > V8_VERSION_MAX) return
  setFlagsFromString('--no-baseline-batch-compilation')
  setFlagsFromString('--invocation-count-for-feedback-allocation=1')
}

function kindOf(entry: PerformanceEntry): number | undefined {
  return (entry as { detail?: { kind: number } }).detail?.kind
}

export function growthPercentOf(heapBytes: number, memoryBytes: number): number {
  const roomBytes = Math.min(ROOM_BYTES_MAX, memoryBytes * ROOM_SHARE_OF_MEMORY)
  const percentMin = memoryBytes < SMALL_MEMORY_BYTES ? SMALL_GROWTH_PERCENT : GROWTH_PERCENT
  return Math.max(percentMin, Math.round((100 * roomBytes) / heapBytes))
}
