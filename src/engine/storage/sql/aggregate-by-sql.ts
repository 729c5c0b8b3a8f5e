/**
 * Aggregates with DuckDB, which returns one row for each group and bucket. Accepts only calls that DuckDB computes
 * exactly as the query stage's operators do. A scan answers all others.
 */

import type { Column, ColumnType } from '../../domain/columns/column.js'
import type { FieldType } from '../../domain/field-type.js'
import { isNumeric } from '../../domain/field-type.js'
import { floorToInterval, type TimeRange } from '../../domain/time-range.js'
import type { EndSignal } from '../../domain/work/ending.js'
import type { SqlValue } from '../../duckdb/duckdb.js'
import type { CoversSeries } from '../../metadata/tag-index/series-index.js'
import type { FixedWindow } from '../../query/operators/window.js'
import type { AggregateCall, AggregateRequest, GroupAggregates, PushableFunction } from '../../query/scan.js'
import { type ColumnPiece, concatColumns, mapGroups } from '../concat-columns.js'
import type { GroupSurvey } from '../plan/read-facts.js'
import { clipToSources, type SourceSet } from '../source-set.js'
import { FITS_BIGINT, wrapped } from './compile-field.js'
import { compileFilter } from './compile-filter.js'
import { compileRelation } from './compile-relation.js'
import {
  IN_LIST_MAX,
  joinSelection,
  type SelectionContext,
  seriesPredicate,
  withSelection,
} from './series-selection.js'
import { streamChecked } from './stream-checked.js'

/** Whether DuckDB computes this request as the operators would. */
export function isPushable(request: AggregateRequest, { filter }: GroupSurvey): boolean {
  if (filter === undefined || !request.calls.every((call) => isCallPushable(call, request))) return false
  return filter === null || compileFilter(filter, request.fields) !== null
}

function isCallPushable(call: AggregateCall, request: AggregateRequest): boolean {
  const { type } = request.fields[call.field]
  switch (call.function) {
    case 'count':
    case 'count-distinct':
    case 'first':
    case 'last':
      return true
    case 'sum':
    case 'mean':
    case 'spread':
    case 'stddev':
    case 'median':
      return isNumeric(type)
    case 'min':
    case 'max':
      return type !== 'string'
    case 'percentile':
      // Among equal values the order of the rows decides which time is shown.
      return isNumeric(type) && !(request.needsTimes && request.isDescending)
    case 'mode':
      // Among equally frequent numbers or texts the order of the rows decides.
      return type === 'boolean'
  }
}

/** One group with all series of the sources needs no table of series. */
export function aggregateBySql(
  context: SelectionContext,
  set: SourceSet,
  request: AggregateRequest,
  survey: GroupSurvey,
  coversSeries: CoversSeries,
  signal: EndSignal,
): AsyncGenerator<GroupAggregates> {
  const aggregate = (selection: string | null): AsyncGenerator<GroupAggregates> => {
    const { sql, values, types, startOf } = compileAggregate(context, set, request, survey, selection)
    const read = { request, startOf, pause: context.pause }
    const chunks = streamChecked(context, sql, values, types, signal)
    return mapGroups(chunks, (group, pieces) => makeAggregates(group, pieces, read), read.pause)
  }
  const { groups } = request
  const isSelected =
    groups.length === 1 &&
    (survey.seriesCount <= IN_LIST_MAX || coversSeries(groups[0].parts.map(({ series }) => series)))
  return isSelected ? aggregate(null) : withSelection(context, groups, aggregate)
}

interface CompiledAggregate {
  readonly sql: string
  readonly values: readonly SqlValue[]
  readonly types: readonly ColumnType[]
  readonly startOf: (bucket: bigint) => bigint
}

function compileAggregate(
  context: SelectionContext,
  set: SourceSet,
  request: AggregateRequest,
  survey: GroupSurvey,
  selection: string | null,
): CompiledAggregate {
  const { fields, calls, range } = request
  const relation = compileRelation(set, fields, range, seriesPredicate(request.groups, survey, context.seriesTable))
  const { filter } = survey
  const compiled = filter === null || filter === undefined ? null : compileFilter(filter, fields)
  const { bucket, startOf } = compileBucket(request, clipToSources(set.sources, range) ?? range)
  const columns = calls.flatMap((call) => callColumns(call, fields[call.field].type, request.needsTimes))
  const from = selection === null ? `(${relation}) AS r` : joinSelection(relation)
  const where = compiled === null ? '' : ` WHERE ${compiled.sql}`
  const sql =
    `SELECT ${selection === null ? '0' : 's.grp'}::UBIGINT AS k, ${bucket} AS b, ${columns.map(({ sql }) => sql).join(', ')} ` +
    `FROM ${from}${where} GROUP BY k, b HAVING ${hasAnyValue(calls)} ORDER BY k, b`
  return {
    sql,
    values: [...(selection === null ? [] : [selection]), ...(compiled?.values ?? [])],
    types: ['unsigned', 'integer', ...columns.map(({ type }) => type)],
    startOf,
  }
}

/** Returns SQL for the number of a row's bucket, and the function that gives the start of that bucket. */
function compileBucket(
  { window, range, bucketStarts: starts }: AggregateRequest,
  stored: TimeRange,
): { readonly bucket: string } & Pick<CompiledAggregate, 'startOf'> {
  if (window === null) return { bucket: '0::BIGINT', startOf: () => range.startNs }
  if (starts !== undefined) {
    return { bucket: searchStarts(starts, 0, starts.length), startOf: (bucket) => starts[Number(bucket)] }
  }
  const { intervalNs, offsetNs } = window as FixedWindow
  const baseNs = floorToInterval(stored.startNs - offsetNs, intervalNs) + offsetNs
  return {
    bucket: `(epoch_ns(r."time") - (${baseNs})::BIGINT) // ${intervalNs}`,
    startOf: (bucket) => baseNs + bucket * intervalNs,
  }
}

/** Returns SQL for a binary search of a row's time among the starts `[from, to)`. */
function searchStarts(starts: readonly bigint[], from: number, to: number): string {
  if (to - from === 1) return `${from}::BIGINT`
  const middle = (from + to) >>> 1
  const [before, after] = [searchStarts(starts, from, middle), searchStarts(starts, middle, to)]
  return `CASE WHEN epoch_ns(r."time") < (${starts[middle]})::BIGINT THEN ${before} ELSE ${after} END`
}

/** Leaves out buckets in which no call has a value. */
function hasAnyValue(calls: readonly AggregateCall[]): string {
  return [...new Set(calls.map(({ field }) => `count(r.f${field}) > 0`))].join(' OR ')
}

interface TypedColumn {
  readonly sql: string
  readonly type: ColumnType
}

/** Returns the column of the value. For selectors, also returns the column of the time if times are needed. */
function callColumns(call: AggregateCall, type: FieldType, needsTimes: boolean): TypedColumn[] {
  const field = `r.f${call.field}`
  switch (call.function) {
    case 'count':
      return [{ sql: `nullif(count(${field}), 0)::BIGINT`, type: 'integer' }]
    case 'count-distinct':
      return [{ sql: `nullif(count(DISTINCT ${field}), 0)::BIGINT`, type: 'integer' }]
    case 'sum':
      return [{ sql: type === 'float' ? `sum(${field})` : wrapped(`sum(${field})`, type), type }]
    case 'mean':
      return [{ sql: type === 'float' ? `avg(${field})` : `${sumAsFloat(field)} / count(${field})`, type: 'float' }]
    case 'spread': {
      const [max, min] = [`max(${field})`, `min(${field})`]
      return [{ sql: type === 'integer' ? wrapped(`(${max}::HUGEINT - ${min})`, type) : `${max} - ${min}`, type }]
    }
    case 'stddev':
      return [{ sql: `CASE WHEN count(${field}) = 1 THEN 'NaN'::DOUBLE ELSE stddev_samp(${field}) END`, type: 'float' }]
    case 'median':
      return [{ sql: medianOf(field, type), type: 'float' }]
    case 'mode':
      return [{ sql: booleanModeOf(field), type }]
    case 'percentile':
      return percentileColumns(field, type, call.argument, needsTimes)
    default:
      return selectorColumns(call.function, field, type, needsTimes)
  }
}

/**
 * The mean of the two middle values, as the operators compute it. Each of the two is the lower one in its direction.
 */
function medianOf(field: string, type: FieldType): string {
  const low = `percentile_disc(0.5) WITHIN GROUP (ORDER BY ${field})`
  const high = `percentile_disc(0.5) WITHIN GROUP (ORDER BY ${field} DESC)`
  if (type === 'float') return `${low} + (${high} - ${low}) / 2`
  return `${low}::DOUBLE + ${asFloat(`(${high}::HUGEINT - ${low}::HUGEINT)`)} / 2`
}

function booleanModeOf(field: string): string {
  return `CASE WHEN count(${field}) > 0 THEN count(*) FILTER (WHERE ${field}) * 2 >= count(${field}) END`
}

/** Takes the nearest rank. There is no value when the rank is out of range. */
function percentileColumns(field: string, type: FieldType, percent: number, needsTimes: boolean): TypedColumn[] {
  const rank = `floor(count(${field})::DOUBLE * ${doubleLiteral(percent)} / 100::DOUBLE + 0.5::DOUBLE)`
  const at = (list: string): string =>
    `CASE WHEN ${rank} BETWEEN 1 AND count(${field}) THEN list_extract(list_sort(${list}), ${rank}::BIGINT) END`
  if (!needsTimes) return [{ sql: at(`list(${field}) FILTER (WHERE ${field} IS NOT NULL)`), type }]
  const point = at(`list({'v': ${field}, 't': r."time"}) FILTER (WHERE ${field} IS NOT NULL)`)
  return [
    { sql: `(${point}).v`, type },
    { sql: `(${point}).t`, type: 'time' },
  ]
}

/** Written as text, so that no digit is lost. */
function doubleLiteral(value: number): string {
  return `'${value}'::DOUBLE`
}

/**
 * Chooses the row of a selector, as the greatest or least pair. Among equal smallest or largest values, the earliest
 * row wins. Among equal times, the greater value wins, but false for the first of booleans. Strings occur only in
 * groups of one series, where no two times are equal.
 */
function selectorColumns(
  name: 'min' | 'max' | 'first' | 'last',
  field: string,
  type: FieldType,
  needsTimes: boolean,
): TypedColumn[] {
  if ((name === 'min' || name === 'max') && !needsTimes) return [{ sql: `${name}(${field})`, type }]
  const time = 'r."time"'
  const reversed = `-epoch_ns(${time})`
  const pairs = {
    min: { choose: 'min', pair: `{'v': ${field}, 't': ${time}}`, isReversed: false },
    max: { choose: 'max', pair: `{'v': ${field}, 't': ${reversed}}`, isReversed: true },
    last: { choose: 'max', pair: `{'t': ${time}, 'v': ${field}}`, isReversed: false },
    first:
      type === 'boolean'
        ? { choose: 'min', pair: `{'t': ${time}, 'v': ${field}}`, isReversed: false }
        : { choose: 'max', pair: `{'t': ${reversed}, 'v': ${field}}`, isReversed: true },
  } as const
  const { choose, pair, isReversed } = pairs[name]
  const chosen = `(${choose}(${pair}) FILTER (WHERE ${field} IS NOT NULL))`
  const value: TypedColumn = { sql: `${chosen}.v`, type }
  if (!needsTimes) return [value]
  return [value, { sql: isReversed ? `make_timestamp_ns(-(${chosen}.t))` : `${chosen}.t`, type: 'time' }]
}

function sumAsFloat(field: string): string {
  return asFloat(`sum(${field})`)
}

/**
 * Returns the float nearest to a whole number. DuckDB's own cast rounds large numbers twice. Parsing their text rounds
 * once.
 */
function asFloat(whole: string): string {
  return `(CASE WHEN ${whole} ${FITS_BIGINT} THEN ${whole}::BIGINT::DOUBLE ` + `ELSE ${whole}::VARCHAR::DOUBLE END)`
}

interface ReadOptions {
  readonly request: AggregateRequest
  readonly startOf: CompiledAggregate['startOf']
  readonly pause: () => Promise<void>
}

const HAS_TIME: ReadonlySet<PushableFunction> = new Set(['min', 'max', 'first', 'last', 'percentile'])

const BUCKETS_PER_PAUSE = 16_384

async function makeAggregates(
  group: number,
  pieces: readonly ColumnPiece[],
  { request, startOf, pause }: ReadOptions,
): Promise<GroupAggregates> {
  const rowCount = pieces.reduce((sum, { from, to }) => sum + to - from, 0)
  // Replaces the numbers of buckets by their start times.
  const buckets = concatColumns(pieces, 1, rowCount).values as BigInt64Array
  for (let i = 0; i < rowCount; i++) {
    buckets[i] = startOf(buckets[i])
    if (i % BUCKETS_PER_PAUSE === BUCKETS_PER_PAUSE - 1) await pause()
  }
  const values: Column[] = []
  const times: (BigInt64Array | null)[] = []
  let at = 2
  for (const call of request.calls) {
    values.push(concatColumns(pieces, at++, rowCount))
    const hasTime = request.needsTimes && HAS_TIME.has(call.function)
    times.push(hasTime ? (concatColumns(pieces, at++, rowCount).values as BigInt64Array) : null)
  }
  return { group, rowCount, buckets, values, times }
}
