/** Scans from decoded blocks and memtables, without SQL: all rows of each group, or only the first ones. */

import type { TimeRange } from '../../domain/time-range.js'
import type { MemoryBudget } from '../../domain/work/memory-budget.js'
import { finishWith, type Steps } from '../../domain/work/steps.js'
import type { Expr } from '../../influxql/ast.js'
import { decidingFieldCount, type GroupRows, type ScanRequest } from '../../query/scan.js'
import type { BlocksPlan } from '../plan/plan-read.js'
import type { SourceSet } from '../source-set.js'
import { countSeries } from './choose-pages.js'
import type { SeriesSlices } from './cut-spans.js'
import { filterSlice } from './filter-slice.js'
import { isAnyValid } from './first-rows.js'
import { SHORT_ROWS_MAX } from './join-slices.js'
import { mergeSeries } from './merge-series.js'
import { type RowSlice, segmentOf, sliceOf } from './row-slice.js'
import { type BlockContext, SeriesReader } from './series-reader.js'
import { ofFirstField, withAllFields } from './with-all-fields.js'

type ReadSeries = (series: number, filter: Expr | null, span: TimeRange) => RowSlice[] | Promise<RowSlice[]>

/** With this many series for each row of the result, most series need not decode their fields. */
const SERIES_PER_WANTED_ROW_MIN = 4

export async function* scanBlocks(
  context: BlockContext,
  set: SourceSet,
  request: ScanRequest,
  { reservedBytes, heldBytes, spans }: BlocksPlan,
  memory: MemoryBudget,
): AsyncGenerator<GroupRows> {
  const reader = new SeriesReader({ ...context, heldBytes }, set, request)
  const readCopies: ReadSeries = async (series, filter, span) =>
    finishWith(copySlices(await reader.read(series, span), filter, request), context.pause)
  // A slice keeps its whole block in memory. That needs a reservation.
  const read: ReadSeries = (series, filter, span) =>
    reservedBytes > 0 && filter === null ? reader.read(series, span) : readCopies(series, filter, span)
  const share = memory.open()
  try {
    share.take(reservedBytes)
    yield* scanGroups(request, context, reader, read, request.isDescending ? spans?.toReversed() : spans)
  } finally {
    share.release()
  }
}

/** Reads only the ends of the series: "the last point of every host". The request has a limit and no filter. */
export async function* scanFirstRows(
  context: BlockContext,
  set: SourceSet,
  request: ScanRequest,
): AsyncGenerator<GroupRows> {
  if (decidingFieldCount(request) < request.outputFieldCount) {
    return yield* withAllFields(scanFirstRows(context, set, ofFirstField(request)), context, set, request)
  }
  const { groups, rowLimitPerGroup, outputFieldCount } = request
  if (outputFieldCount > 1 && countSeries(groups) >= SERIES_PER_WANTED_ROW_MIN * groups.length * rowLimitPerGroup) {
    const found = await findByTimes(context, set, request)
    if (found !== null) return yield* found
  }
  const reader = new SeriesReader(context, set, request)
  const readFirst = await reader.openFirstRows()
  yield* scanGroups(request, context, reader, async (series) => {
    const end = await readFirst(series)
    await context.pause()
    return end === null ? [] : [sliceOf(end)]
  })
}

/** Late materialisation: chooses the rows by their times alone, and then reads their fields. Returns null if one of them has no value. */
async function findByTimes(context: BlockContext, set: SourceSet, request: ScanRequest): Promise<GroupRows[] | null> {
  const times = scanFirstRows(context, set, { ...request, fields: [], outputFieldCount: 0 })
  const found: GroupRows[] = []
  for await (const rows of withAllFields(times, context, set, request)) {
    for (let row = 0; row < rows.rowCount; row++) if (!isAnyValid(rows.columns, row)) return null
    found.push(rows)
  }
  return found
}

async function* scanGroups(
  request: ScanRequest,
  { pause }: BlockContext,
  reader: SeriesReader,
  read: ReadSeries,
  spans: readonly TimeRange[] = [request.range],
): AsyncGenerator<GroupRows> {
  for (let group = 0; group < request.groups.length; group++) {
    for (const span of spans) {
      const all: SeriesSlices[] = []
      for (const { series: ordinals, filter } of request.groups[group].parts) {
        for (const series of reader.among(ordinals)) {
          const slices = await read(series, filter, span)
          if (slices.length > 0) all.push({ series, slices })
        }
      }
      if (all.length === 0) continue
      for (const rows of mergeSeries(group, all, request)) {
        if (rows === null) await pause()
        else yield rows
      }
    }
  }
}

function* copySlices(slices: readonly RowSlice[], filter: Expr | null, request: ScanRequest): Steps<RowSlice[]> {
  const copies: RowSlice[] = []
  for (const slice of slices) {
    const segment = filter === null ? segmentOf(slice, request.fields) : yield* filterSlice(slice, filter, request)
    if (segment !== null) copies.push(sliceOf(segment))
    if (slice.to - slice.from > SHORT_ROWS_MAX) yield null
  }
  return copies
}
