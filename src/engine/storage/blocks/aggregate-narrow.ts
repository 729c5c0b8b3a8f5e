/**
 * Computes the functions that most dashboards use without SQL, straight from the blocks of the cache. A value costs about a nanosecond
 * here, so this takes many more rows than a narrow scan.
 */

import { floorToInterval, TIMESTAMP_NS_MIN } from '../../domain/time-range.js'
import { finishWith } from '../../domain/work/steps.js'
import type { AggregateRequest, GroupAggregates } from '../../query/scan.js'
import { estimateDirtyRows, estimateRead, estimateRows, shareOf } from '../plan/estimate-read.js'
import type { GroupSurvey } from '../plan/survey-groups.js'
import { clipToSources, type SourceSet } from '../source-set.js'
import { type Buckets, FOLDED_FUNCTIONS, foldSlices } from './bucket-totals.js'
import type { RowSlice } from './row-slice.js'
import { type NarrowContext, openSeriesReader, type SeriesReader } from './series-reader.js'

const CALLS_MAX = 64
/** Series times sources. Each takes some microseconds. */
const READS_MAX = 8192
/** Buckets times calls, of one group and of all. Empty buckets cost as much as others. */
const GROUP_TOTALS_MAX = 65_536
const TOTALS_MAX = 4_000_000
/** Decoding so many takes the event loop a tenth of a second in all. DuckDB has several threads for more. */
const DECODED_VALUES_MAX = 30_000_000
/** The kernel takes an interval without a sign. This one holds all times. */
const ENDLESS_NS = 2n ** 64n - 1n

/** Returns null when another way is better, or the only one. */
export async function openNarrowAggregate(
  context: NarrowContext,
  set: SourceSet,
  request: AggregateRequest,
  survey: GroupSurvey,
): Promise<AsyncGenerator<GroupAggregates> | null> {
  const buckets = planBuckets(set, request, survey)
  if (buckets === null || countCopied(set, request) * shareOf(survey, context) >= context.rowCountMax) return null
  const series = await openSeriesReader(context, set, request)
  if (series === null) return null
  const estimate = estimateRead(series.layouts, request, context.seriesTable)
  if (estimate.decodedCount * (request.fields.length + 1) > DECODED_VALUES_MAX) return null
  if (!series.fitsCache(estimate.decodedCount)) return null
  return aggregateGroups(series, request, buckets, context)
}

/** Returns null when the kernel cannot compute the request. */
export function planBuckets(set: SourceSet, request: AggregateRequest, survey: GroupSurvey): Buckets | null {
  const isFit = survey.filter === null && isFolded(request) && survey.seriesCount * set.sources.length <= READS_MAX
  return isFit ? bucketsOf(set, request) : null
}

function isFolded({ calls, fields, needsTimes, isDescending }: AggregateRequest): boolean {
  if (needsTimes || calls.length > CALLS_MAX) return false
  return calls.every(({ field, function: name }) => {
    const { type } = fields[field]
    // InfluxDB adds floats in the order of the answer, and the last digits show that.
    const isBackwards = isDescending && (name === 'sum' || name === 'mean')
    return FOLDED_FUNCTIONS.includes(name) && (type === 'integer' || (type === 'float' && !isBackwards))
  })
}

/** Returns null when there are too many, or when the first one begins before all times. */
function bucketsOf({ sources }: SourceSet, { window, range, calls, groups }: AggregateRequest): Buckets | null {
  if (window === null) return { baseNs: range.startNs, intervalNs: ENDLESS_NS, count: 1 }
  const { intervalNs, offsetNs } = window
  const stored = clipToSources(sources, range) ?? range
  const baseNs = floorToInterval(stored.startNs - offsetNs, intervalNs) + offsetNs
  const count = Number((stored.endNs - 1n - baseNs) / intervalNs) + 1
  const totalCount = count * calls.length
  const isFit = baseNs > TIMESTAMP_NS_MIN && totalCount <= GROUP_TOTALS_MAX && totalCount * groups.length <= TOTALS_MAX
  return isFit ? { baseNs, intervalNs, count } : null
}

/** Guesses how many rows of all series would be copied one by one: those in memory, and those that may repeat a point. */
function countCopied({ sources, dirtySpans }: SourceSet, { range }: AggregateRequest): number {
  const memtables = sources.filter(({ kind }) => kind === 'memtable')
  const files = sources.filter(({ kind }) => kind === 'file')
  return estimateRows(memtables, range) + estimateDirtyRows({ sources: files, dirtySpans })
}

async function* aggregateGroups(
  reader: SeriesReader,
  request: AggregateRequest,
  buckets: Buckets,
  { pause }: NarrowContext,
): AsyncGenerator<GroupAggregates> {
  for (let group = 0; group < request.groups.length; group++) {
    const slices: RowSlice[] = []
    for (const { series } of request.groups[group].parts) {
      for (const ordinal of series) {
        for (const slice of await reader.read(ordinal)) slices.push(slice)
        await pause()
      }
    }
    const aggregates = await finishWith(foldSlices(group, slices, request, buckets), pause)
    if (aggregates.rowCount > 0) yield aggregates
  }
}
