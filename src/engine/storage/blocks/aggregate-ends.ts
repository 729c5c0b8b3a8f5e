/** Computes `first` and `last` from the ends of the series: "the last value of every host", however many rows there are. */

import { isValid } from '../../domain/columns/column.js'
import { emptyValues } from '../../domain/columns/empty-column.js'
import { betterOf, type Candidate, candidate } from '../../query/operators/choose-row.js'
import type { AggregateCall, AggregateRequest, GroupAggregates, ScanField } from '../../query/scan.js'
import type { SourceSet } from '../source-set.js'
import { type RowSlice, segmentOf, sliceOf } from './row-slice.js'
import { type BlockContext, SeriesReader } from './series-reader.js'
import type { SeriesSegment } from './series-segment.js'

export async function* aggregateEnds(
  context: BlockContext,
  set: SourceSet,
  request: AggregateRequest,
): AsyncGenerator<GroupAggregates> {
  const chosen: (Candidate | undefined)[][] = []
  for (const call of request.calls) chosen.push(await chooseByGroup(context, set, request, call))
  for (let group = 0; group < request.groups.length; group++) {
    const found = chosen.map((byGroup) => byGroup[group])
    if (found.some((each) => each !== undefined)) yield oneRow(request, group, found)
  }
}

/** Of series whose ends have the same time, the values decide. */
async function chooseByGroup(
  context: BlockContext,
  set: SourceSet,
  { table, groups, fields, range }: AggregateRequest,
  call: AggregateCall,
): Promise<(Candidate | undefined)[]> {
  const name = call.function as 'first' | 'last'
  const ofField = { fields: [fields[call.field]], outputFieldCount: 1, isDescending: name === 'last' }
  const reader = new SeriesReader(context, set, { table, groups, range, rowLimitPerGroup: 1, ...ofField })
  const readFirst = context.places === null ? await reader.openFirstRows() : null
  const chosen: (Candidate | undefined)[] = []
  for (const { parts } of groups) {
    let best: Candidate | undefined
    for (const { series } of parts) {
      for (const ordinal of reader.among(series)) {
        const slices = readFirst === null ? await reader.read(ordinal) : slicesOf(await readFirst(ordinal))
        const end = endOf(slices, fields[call.field], name === 'last')
        await context.pause()
        if (end === null) continue
        const [column] = end.columns
        const found = candidate(column, end.times, 0)
        if (best === undefined || betterOf(name, column)(found, best)) best = found
      }
    }
    chosen.push(best)
  }
  return chosen
}

function slicesOf(segment: SeriesSegment | null): RowSlice[] {
  return segment === null ? [] : [sliceOf(segment)]
}

/** Returns the first or last row that has a value. */
function endOf(slices: readonly RowSlice[], field: ScanField, isLast: boolean): SeriesSegment | null {
  for (const { times, columns, from, to } of isLast ? slices.toReversed() : slices) {
    if (columns[0] === null) continue
    for (let i = 0; i < to - from; i++) {
      const row = isLast ? to - 1 - i : from + i
      if (!isValid(columns[0].validity, row)) continue
      const end = segmentOf({ times, columns, from: row, to: row + 1 }, [field])
      // A value of another type may have no cast.
      if (isValid(end.columns[0].validity, 0)) return end
    }
  }
  return null
}

function oneRow(
  { fields, calls, range, needsTimes }: AggregateRequest,
  group: number,
  found: readonly (Candidate | undefined)[],
): GroupAggregates {
  return {
    group,
    rowCount: 1,
    buckets: BigInt64Array.of(range.startNs),
    values: calls.map(({ field }, i) => {
      const { type } = fields[field]
      const end = found[i]
      const values = emptyValues(type, 1) as unknown[]
      if (end !== undefined) values[0] = end.value
      return { type, values, validity: end === undefined ? new Uint32Array(1) : null } as never
    }),
    times: found.map((end) => (needsTimes ? BigInt64Array.of(end?.timeNs ?? 0n) : null)),
  }
}
