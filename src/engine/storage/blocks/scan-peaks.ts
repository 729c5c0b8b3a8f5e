/**
 * Finds the rows with the smallest or greatest value of each group without SQL: what `SELECT max(load), host` needs. Only the
 * first field is searched, series by series. DuckDB would sort all rows and return them, which takes about a microsecond each.
 */

import { type Column, isValid } from '../../domain/columns/column.js'
import { type Candidate, IS_BETTER } from '../../query/operators/choose-row.js'
import type { GroupRows, Peak, ScanField, ScanRequest } from '../../query/scan.js'
import { estimateRead, estimateRows, shareOf } from '../plan/estimate-read.js'
import type { GroupSurvey } from '../plan/survey-groups.js'
import { weighTexts } from '../plan/weigh-texts.js'
import type { SourceSet } from '../source-set.js'
import { timeReader } from './block-times.js'
import { blockRowsOf } from './file-reader.js'
import { columnOf, type RowSlice } from './row-slice.js'
import { type NarrowContext, openSeriesReader, type SeriesReader } from './series-reader.js'
import { ofFirstField, withAllFields } from './with-all-fields.js'

/** Reads are series times sources. More than these must have `READ_ROWS_MIN` rows each, or else DuckDB is faster. */
const FEW_READS_MAX = 8192
const READ_ROWS_MIN = 16
const SERIES_MAX = 20_000
/** Blocks that cannot be held are decoded anew for each peak in them. For more peaks than this, a scan of all rows is faster. */
const VISITS_MAX = 8

interface SeriesPeak extends Candidate {
  readonly series: number
}

/** Returns null when the request asks for no peak, or when all rows have to be scanned. */
export async function openPeakScan(
  context: NarrowContext,
  set: SourceSet,
  request: ScanRequest,
  survey: GroupSurvey,
): Promise<AsyncGenerator<GroupRows> | null> {
  const { peak, groups, range } = request
  if (peak === undefined || survey.filter !== null || survey.seriesCount > SERIES_MAX) return null
  const rowCount = estimateRows(set.sources, range) * shareOf(survey, context)
  if (survey.seriesCount * set.sources.length > Math.max(FEW_READS_MAX, rowCount / READ_ROWS_MIN)) return null
  const ofFirst = await openSeriesReader(context, set, ofFirstField(request))
  const ofAll = await openSeriesReader(context, set, request)
  if (ofFirst === null || ofAll === null) return null
  const { decodedCount } = estimateRead(ofFirst.layouts, request, context.seriesTable)
  if (!ofFirst.fitsCache(decodedCount)) return null
  // Each group needs the other fields of one block.
  const visitedCount = groups.length * ofAll.layouts.reduce((max, layout) => Math.max(max, blockRowsOf(layout)), 0)
  if (visitedCount > VISITS_MAX * decodedCount) {
    const texts = await weighTexts(context.reader, set, request.fields)
    if (!ofAll.fitsCache(decodedCount) || !ofAll.holdsTexts(decodedCount, texts)) return null
  }
  return withAllFields(findPeaks(ofFirst, request, peak, context), ofAll, request, context)
}

/** Returns one row of each group, without columns. Of series with the same peak at the same time, it is the first in the order of the scan. */
async function* findPeaks(
  reader: SeriesReader,
  { groups, fields, isDescending }: ScanRequest,
  peak: Peak,
  { pause }: NarrowContext,
): AsyncGenerator<GroupRows> {
  const isBetter = IS_BETTER[peak]
  for (let group = 0; group < groups.length; group++) {
    let best: SeriesPeak | null = null
    for (const series of groups[group].parts.flatMap((part) => [...part.series])) {
      for (const slice of await reader.read(series)) {
        const found = peakOf(slice, fields[0], peak)
        await pause()
        if (found === null) continue
        const isChosen: boolean = best === null || (isDescending ? !isBetter(best, found) : isBetter(found, best))
        if (isChosen) best = { ...found, series }
      }
      await pause()
    }
    if (best === null) continue
    const [timestamps, series] = [BigInt64Array.of(best.timeNs), Uint32Array.of(best.series)]
    yield { group, rowCount: 1, timestamps, series, columns: [] }
  }
}

function peakOf(slice: RowSlice, field: ScanField, peak: Peak): Candidate | null {
  const column = columnOf(slice, 0, field)
  const row = firstPeakRow(column, slice.to - slice.from, peak === 'max')
  return row < 0 ? null : { value: column.values[row], timeNs: timeReader(slice.times)(slice.from + row) }
}

/** -1 when no row has a value. */
function firstPeakRow({ values, validity }: Column, rowCount: number, isMax: boolean): number {
  let best = -1
  for (let row = 0; row < rowCount; row++) {
    if (!isValid(validity, row)) continue
    if (best < 0 || (isMax ? values[row] > values[best] : values[row] < values[best])) best = row
  }
  return best
}
