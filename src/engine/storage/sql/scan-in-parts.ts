/**
 * Cuts a large scan into parts: some groups, or a span of time of one group. DuckDB sorts a whole part before its first row, and holds it
 * until the last one is read. But each part reads its files anew. So parts stay small while the reader is slow, and grow while it
 * has to wait for them.
 */

import type { TimeRange } from '../../domain/time-range.js'
import type { EndSignal } from '../../domain/work/ending.js'
import { type GroupRows, type ScanGroup, type ScanRequest, seriesCountOf } from '../../query/scan.js'
import { type GroupSurvey, surveyGroups } from '../plan/read-facts.js'
import { clipToSources, estimateRows, type Source, type SourceSet, selectSources } from '../source-set.js'
import { hasRowsToSort, scanBySql } from './scan-by-sql.js'
import type { SelectionContext } from './series-selection.js'

/** A scan that has fewer of the smallest parts is not cut. */
const PART_COUNT_MIN = 64
/** A part takes at most this share of DuckDB's memory. A sort needs several times the bytes of its rows, and with a limit it cannot spill. */
const MEMORY_SHARE = 1 / 16
/** The reader should wait for a part no longer than this share of the time in which it reads the part. */
const WAITING_SHARE = 0.25
const GROWTH_MAX = 32
/** Parts grow when the reader has waited for so many in a row. Fewer fit into the buffers of a connection, so every reader seems fast. */
const WAITED_PARTS = 4

export interface PartsContext extends SelectionContext {
  /** Of the whole measurement. */
  readonly seriesCount: number
  /** Of the requested strings in an average row. */
  readonly stringBytes: number
  readonly partBytesMin: number
  readonly monotonicMs: () => number
}

export async function* scanInParts(
  context: PartsContext,
  set: SourceSet,
  request: ScanRequest,
  survey: GroupSurvey,
  signal: EndSignal,
): AsyncGenerator<GroupRows> {
  const { monotonicMs, partBytesMin } = context
  // Besides its fields, a row has a group, a series and a time.
  const rowBytes = (request.fields.length + 3) * 8 + context.stringBytes
  const parts = new Parts(set.sources, request, rowBytes / Math.max(1, context.seriesCount))
  const limitedBytes = (request.rowLimitPerGroup || Number.POSITIVE_INFINITY) * request.groups.length * rowBytes
  const partBytesMax = context.duckdb.memoryBytesMax * MEMORY_SHARE
  const largeBytes = Math.min(PART_COUNT_MIN * partBytesMin, partBytesMax)
  const isLarge =
    Math.min(limitedBytes, parts.bytesOf(survey.seriesCount, request.range)) >= largeBytes &&
    (survey.filter === null ||
      (await hasRowsToSort(context, set, request, survey, Math.ceil(largeBytes / rowBytes), signal)))
  if (!isLarge) return yield* scanBySql(context, set, request, survey, signal)
  let byteCount = partBytesMin
  let wanted = new Array<number>(WAITED_PARTS).fill(byteCount)
  for (let part = parts.take(byteCount); part !== null; part = parts.take(byteCount)) {
    const { firstGroup, groups, range, rowLimitPerGroup } = part
    const startedMs = monotonicMs()
    let firstRowMs: number | null = null
    const ofPart = await surveyGroups(groups, context.pause)
    for await (const rows of scanBySql(
      context,
      selectSources(set.sources, range),
      { ...request, groups, range, rowLimitPerGroup },
      ofPart,
      signal,
    )) {
      firstRowMs ??= monotonicMs()
      parts.count(rows.rowCount)
      yield { ...rows, group: firstGroup + rows.group }
    }
    const growth =
      firstRowMs === null
        ? GROWTH_MAX
        : (firstRowMs - startedMs + 1) / (WAITING_SHARE * (monotonicMs() - firstRowMs + 1))
    wanted = [...wanted.slice(1), byteCount * Math.min(GROWTH_MAX, growth)]
    byteCount = Math.max(partBytesMin, Math.min(partBytesMax, ...wanted))
  }
}

interface Part {
  readonly firstGroup: number
  readonly groups: readonly ScanGroup[]
  /** Some source has rows in it. */
  readonly range: TimeRange
  /** What earlier parts have left of the request's limit; 0 = no limit. */
  readonly rowLimitPerGroup: number
}

/** Hands out parts in the order of the answer. Their sizes are guesses: as if all series had equally many rows, evenly spread. */
class Parts {
  readonly #sources: readonly Source[]
  readonly #request: ScanRequest
  /** What one series adds to a part for each row of the sources. */
  readonly #bytesPerRow: number
  #group = 0
  /** What is left of the group; null = all. */
  #rest: TimeRange | null = null
  #restLimit = 0

  constructor(sources: readonly Source[], request: ScanRequest, bytesPerRow: number) {
    this.#sources = sources
    this.#request = request
    this.#bytesPerRow = bytesPerRow
  }

  bytesOf(seriesCount: number, range: TimeRange): number {
    return estimateRows(this.#sources, range) * seriesCount * this.#bytesPerRow
  }

  /** Null at the end. */
  take(byteCount: number): Part | null {
    const { groups, range } = this.#request
    const firstGroup = this.#group
    if (this.#rest === null) this.#restLimit = this.#request.rowLimitPerGroup
    const rowLimitPerGroup = this.#restLimit
    if (firstGroup === groups.length) return null
    let room = this.#rest === null ? byteCount / this.bytesOf(1, range) : -1
    while (this.#group < groups.length && seriesCountOf(groups[this.#group]) <= room) {
      room -= seriesCountOf(groups[this.#group++])
    }
    if (this.#group > firstGroup)
      return { firstGroup, groups: groups.slice(firstGroup, this.#group), range, rowLimitPerGroup }
    return { firstGroup, groups: [groups[firstGroup]], range: this.#takeSpan(byteCount), rowLimitPerGroup }
  }

  /** Counts rows of the last part. Skips the rest of a group that has reached its limit. */
  count(rowCount: number): void {
    if (this.#rest === null || this.#restLimit === 0) return
    this.#restLimit -= rowCount
    if (this.#restLimit > 0) return
    this.#rest = null
    this.#group++
  }

  #takeSpan(byteCount: number): TimeRange {
    const { groups, range, isDescending } = this.#request
    const seriesCount = seriesCountOf(groups[this.#group])
    const { startNs, endNs } = this.#rest ?? clipToSources(this.#sources, range) ?? range
    for (let lengthNs = endNs - startNs; ; lengthNs = (lengthNs * 3n) / 4n) {
      const cutNs = isDescending ? endNs - lengthNs : startNs + lengthNs
      const earlier = { startNs, endNs: cutNs }
      const later = { startNs: cutNs, endNs }
      const [span, rest] = isDescending ? [later, earlier] : [earlier, later]
      if (lengthNs > 1n && this.bytesOf(seriesCount, span) > byteCount) continue
      this.#rest = rest.startNs < rest.endNs ? clipToSources(this.#sources, rest) : null
      if (this.#rest === null) this.#group++
      return span
    }
  }
}
