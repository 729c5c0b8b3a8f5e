/**
 * Finds the first or last values of fields by reading only the ends of the series: what "the last value of every host" needs, however
 * many rows there are.
 */

import { emptyValues } from '../../domain/columns/empty-column.js'
import { betterOf, type Candidate } from '../../query/operators/choose-row.js'
import type { AggregateCall, AggregateRequest, GroupAggregates, GroupRows, ScanRequest } from '../../query/scan.js'
import type { GroupSurvey } from '../plan/survey-groups.js'
import type { SourceSet } from '../source-set.js'
import { openNarrowScan } from './scan-narrow.js'
import type { NarrowContext } from './series-reader.js'

/** DuckDB finds the first of more rows sooner. */
const FAR_ROWS_MIN = 50_000

type NarrowScan = AsyncIterable<GroupRows>

export function asksForEnds({ calls, window }: AggregateRequest, { filter }: GroupSurvey): boolean {
  return (
    window === null && filter === null && calls.every((call) => call.function === 'first' || call.function === 'last')
  )
}

/** Returns null when reading the ends would not be cheaper than reading all rows. */
export async function openEnds(
  context: NarrowContext,
  set: SourceSet,
  request: AggregateRequest,
  survey: GroupSurvey,
): Promise<AsyncGenerator<GroupAggregates> | null> {
  const groupOf: number[] = []
  // A memtable links the rows of a series from the newest to the oldest.
  const isFirstFar = set.sources.some((source) => source.kind === 'memtable' && source.rowCount > FAR_ROWS_MIN)
  if (isFirstFar && request.calls.some((call) => call.function === 'first')) return null
  // Of series with the same time, the values decide. So each one is a group of the scan.
  const groups = request.groups.flatMap(({ parts }, group) =>
    parts.flatMap(({ series }) =>
      Array.from(series, (ordinal) => {
        groupOf.push(group)
        return { parts: [{ series: Uint32Array.of(ordinal), filter: null }] }
      }),
    ),
  )
  const scans: NarrowScan[] = []
  for (const call of request.calls) {
    const ofCall: ScanRequest = {
      table: request.table,
      groups,
      fields: [request.fields[call.field]],
      outputFieldCount: 1,
      range: request.range,
      isDescending: call.function === 'last',
      rowLimitPerGroup: 1,
    }
    const scan = await openNarrowScan(context, set, ofCall, { ...survey, isSeriesEach: true })
    if (scan === null) return null
    scans.push(scan)
  }
  return aggregate(scans, request, groupOf)
}

async function* aggregate(
  scans: readonly NarrowScan[],
  request: AggregateRequest,
  groupOf: readonly number[],
): AsyncGenerator<GroupAggregates> {
  const chosen: Map<number, Candidate>[] = []
  for (const [i, scan] of scans.entries()) chosen.push(await chooseByGroup(scan, request.calls[i], groupOf))
  for (let group = 0; group < request.groups.length; group++) {
    const found = chosen.map((byGroup) => byGroup.get(group))
    if (found.some((candidate) => candidate !== undefined)) yield oneRow(request, group, found)
  }
}

async function chooseByGroup(
  scan: NarrowScan,
  call: AggregateCall,
  groupOf: readonly number[],
): Promise<Map<number, Candidate>> {
  const chosen = new Map<number, Candidate>()
  for await (const { group: place, timestamps, columns } of scan) {
    const [column] = columns
    const candidate = { value: column.values[0], timeNs: timestamps[0] }
    const group = groupOf[place]
    const known = chosen.get(group)
    const isBetter = betterOf(call.function as 'first' | 'last', column)
    if (known === undefined || isBetter(candidate, known)) chosen.set(group, candidate)
  }
  return chosen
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
      const candidate = found[i]
      const values = emptyValues(type, 1) as unknown[]
      if (candidate !== undefined) values[0] = candidate.value
      return { type, values, validity: candidate === undefined ? new Uint32Array(1) : null } as never
    }),
    times: found.map((candidate) => (needsTimes ? BigInt64Array.of(candidate?.timeNs ?? 0n) : null)),
  }
}
