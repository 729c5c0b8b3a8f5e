/**
 * The narrow path of a scan: few rows, no SQL. The rows of each series are filtered, merged with those of its group, and handed on.
 * A dashboard panel about one host takes well under a millisecond here, where planning alone would take DuckDB as long.
 *
 * A request for the first rows of each group ("the last point of every host") is narrow even with many series, because
 * only the ends of the series are touched.
 */

import { finishWith, type Steps } from '../../domain/work/steps.js'
import type { Expr } from '../../influxql/ast.js'
import { decidingFieldCount, type GroupRows, type ScanRequest } from '../../query/scan.js'
import { estimateFirstRows, estimateRead, estimateRows, shareOf } from '../plan/estimate-read.js'
import type { GroupSurvey } from '../plan/survey-groups.js'
import { weighTexts } from '../plan/weigh-texts.js'
import type { SourceSet } from '../source-set.js'
import { filterSlice, takeRows } from './filter-slice.js'
import { isAnyValid } from './first-rows.js'
import { type GroupSegment, mergeGroups } from './merge-groups.js'
import { type RowSlice, segmentOf } from './row-slice.js'
import { isRanked, type NarrowContext, openSeriesReader } from './series-reader.js'
import { joinSegments, type SeriesSegment } from './series-segment.js'
import { ofFirstField, withAllFields } from './with-all-fields.js'

const SERIES_MAX = 256
/** Series of which only the first or last rows are wanted: a few microseconds each. */
const CUT_SERIES_MAX = 20_000
/** Decoding so many values for the ends of series takes about a second. DuckDB would read the times of all files. */
const END_VALUES_MAX = 200_000_000
const ORDINARY_FIELD_COUNT = 10
/** Blocks with more texts than can be held are decoded anew for each of their series. For more series than this, SQL is faster. */
const VISITS_MAX = 4

/** Returns null when the request is not narrow. */
export async function openNarrowScan(
  context: NarrowContext,
  set: SourceSet,
  request: ScanRequest,
  survey: GroupSurvey,
): Promise<AsyncGenerator<GroupRows> | null> {
  const { filter, seriesCount } = survey
  // Only the first rows of each series can be in the answer: there is a limit and no filter to pass first.
  const isCut = request.rowLimitPerGroup > 0 && filter === null && !isRanked(set)
  if (seriesCount > (isCut ? CUT_SERIES_MAX : SERIES_MAX)) return null
  const files = set.sources.filter(({ kind }) => kind === 'file')
  if (!isCut && estimateRows(files, request.range) * shareOf({ seriesCount }, context) >= context.rowCountMax)
    return null
  const reader = await openSeriesReader(context, set, request)
  if (reader === null) return null
  // More fields than usual make rows dearer.
  const rowCountMax = context.rowCountMax / Math.max(1, request.fields.length / ORDINARY_FIELD_COUNT)
  if (!isCut) {
    const { readCount, decodedCount, visitedCount } = estimateRead(reader.layouts, request, context.seriesTable)
    if (readCount >= rowCountMax) return null
    if (visitedCount > VISITS_MAX * decodedCount) {
      const texts = await weighTexts(context.reader, set, request.fields)
      if (!reader.holdsTexts(decodedCount, texts) && texts.threadBytes <= context.sqlThreadBytesMax) return null
    }
    return scanGroups(request, context, async (series, filter) =>
      finishWith(copyRows(await reader.read(series), filter, request), context.pause),
    )
  }
  const estimate = estimateFirstRows(reader.layouts, request, seriesCount)
  if (estimate.readCount >= rowCountMax) return null
  const countMax = END_VALUES_MAX / (request.fields.length + 1)
  const decodedCount = reader.fitsCache(estimate.decodedCount) ? 0 : await reader.countNearestRows(countMax)
  if (decodedCount > countMax) return null
  if (decidingFieldCount(request) < request.outputFieldCount) {
    if (!reader.fitsCache(decodedCount)) return null
    // The first field may be rare, and the others long texts. So it is searched alone.
    const found = await openNarrowScan(context, set, ofFirstField(request), survey)
    return found && withAllFields(found, reader, request, context)
  }
  if (reader.fitsCache(decodedCount)) {
    const isHeld =
      seriesCount === 1 ||
      reader.holdsTexts(estimate.decodedCount, await weighTexts(context.reader, set, request.fields))
    if (isHeld) return scanGroups(request, context, (series) => reader.readFirst(series))
  } else if (request.fields.some(({ type }) => type === 'string')) return null
  const ends = await reader.readFirstOfAll()
  return scanGroups(request, context, async (series) => ends.get(series) ?? null)
}

async function* scanGroups(
  request: ScanRequest,
  { pause }: NarrowContext,
  read: (series: number, filter: Expr | null) => Promise<SeriesSegment | null>,
): AsyncGenerator<GroupRows> {
  const { groups } = request
  const fieldCount = decidingFieldCount(request)
  for (let group = 0; group < groups.length; group++) {
    const segments: GroupSegment[] = []
    for (const { series: ordinals, filter } of groups[group].parts) {
      for (const series of ordinals) {
        let segment = await read(series, filter)
        if (segment !== null && mayLackValues(segment, fieldCount)) {
          segment = await finishWith(keepPresent(segment, fieldCount), pause)
        }
        if (segment !== null && segment.times.length > 0) segments.push({ series, segment })
        await pause()
      }
    }
    if (segments.length > 0) yield finishRows(await finishWith(mergeGroups(group, segments, request), pause), request)
  }
}

function* copyRows(
  slices: readonly RowSlice[],
  filter: Expr | null,
  { fields }: ScanRequest,
): Steps<SeriesSegment | null> {
  const segments: SeriesSegment[] = []
  for (const slice of slices) {
    const segment = filter === null ? segmentOf(slice, fields) : yield* filterSlice(slice, filter, fields)
    if (segment !== null) segments.push(segment)
  }
  return segments.length === 0 ? null : joinSegments(segments)
}

function mayLackValues({ columns }: SeriesSegment, fieldCount: number): boolean {
  for (let i = 0; i < fieldCount; i++) if (columns[i].validity === null) return false
  return fieldCount > 0
}

/** Rows in which at least one of the first `fieldCount` fields has a value. */
function* keepPresent(segment: SeriesSegment, fieldCount: number): Steps<SeriesSegment> {
  const deciding = segment.columns.slice(0, fieldCount)
  const kept: number[] = []
  for (let row = 0; row < segment.times.length; row++) if (isAnyValid(deciding, row)) kept.push(row)
  return kept.length === segment.times.length ? segment : yield* takeRows(segment, kept)
}

/** The limit, and only the columns that are asked for. */
function finishRows(rows: GroupRows, { rowLimitPerGroup, outputFieldCount }: ScanRequest): GroupRows {
  const isCut = rowLimitPerGroup > 0 && rows.rowCount > rowLimitPerGroup
  if (!isCut && rows.columns.length === outputFieldCount) return rows
  return {
    ...rows,
    rowCount: isCut ? rowLimitPerGroup : rows.rowCount,
    columns: rows.columns.slice(0, outputFieldCount),
  }
}
