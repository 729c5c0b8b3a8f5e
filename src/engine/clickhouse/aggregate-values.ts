/** Lets the shards aggregate, so that states travel and not rows. It takes only calls whose results equal those of the operators. */

import { type FieldType, isNumeric } from '../domain/field-type.js'
import { floorToInterval, TIMESTAMP_NS_MIN } from '../domain/time-range.js'
import { finishWith, type Steps } from '../domain/work/steps.js'
import { gatherColumn } from '../query/operators/column-slice.js'
import { isListed, listBuckets } from '../query/operators/list-buckets.js'
import type { FixedWindow } from '../query/operators/window.js'
import { type AggregateCall, type AggregateRequest, type GroupAggregates, seriesCountOf } from '../query/scan.js'
import { type ColumnPiece, concatColumns, endOfRun } from '../storage/concat-columns.js'
import type { Block } from './native-format.js'
import { fieldIdOf } from './schema.js'
import type { Read } from './select-values.js'
import { COLUMN_COUNT_MAX, isReadBy, type Selection, selectValues, valueAs } from './select-values.js'

/** Buckets in local time go to ClickHouse as a list. */
const LOCAL_BUCKETS_MAX = 100_000

/** Returns null when the operators must compute the calls. The request's range is not much longer than that of the stored rows. */
export async function aggregateValues(
  read: Read,
  request: AggregateRequest,
): Promise<AsyncIterable<GroupAggregates> | null> {
  const { calls, fields, isForecast } = request
  if (calls.length === 0 || isForecast || !calls.every((call) => isPushable(call, fields[call.field].type))) return null
  const bucket = await finishWith(compileBucket(request), read.pause)
  if (bucket === null) return null
  const selection = await finishWith(selectValues(read.source, request, false), read.pause)
  if (selection.filter === undefined || (selection.filter !== null && fields.length > COLUMN_COUNT_MAX)) return null
  const { sql, results } = compileAggregate(request, selection, bucket)
  return groupsOf(read.select(sql, selection.table), (group, pieces) => toAggregates(request, results, group, pieces))
}

function isPushable({ function: name }: AggregateCall, type: FieldType): boolean {
  if (name === 'count' || name === 'first' || name === 'last') return true
  if (name === 'min' || name === 'max') return type !== 'string'
  return (name === 'sum' || name === 'mean' || name === 'spread') && isNumeric(type)
}

async function* groupsOf(
  blocks: AsyncIterable<Block>,
  make: (group: number, pieces: ColumnPiece[]) => GroupAggregates,
): AsyncGenerator<GroupAggregates> {
  let group = -1
  const pieces: ColumnPiece[] = []
  for await (const { rowCount, columns } of blocks) {
    const keys = columns[0].values as BigUint64Array
    for (let from = 0, to = 0; from < rowCount; from = to) {
      to = endOfRun(keys, from, rowCount)
      if (Number(keys[from]) !== group && pieces.length > 0) yield make(group, pieces.splice(0))
      group = Number(keys[from])
      pieces.push({ columns, from, to })
    }
  }
  if (pieces.length > 0) yield make(group, pieces)
}

/** Where the result of a call is: in the rows of a field, the column of its value and perhaps that of its time. */
interface Result {
  readonly field: bigint
  readonly columns: readonly number[]
}

function toAggregates(
  request: AggregateRequest,
  results: readonly Result[],
  group: number,
  pieces: readonly ColumnPiece[],
): GroupAggregates {
  const count = pieces.reduce((sum, { from, to }) => sum + to - from, 0)
  const [, { values: starts }, { values: fields }, { values: pointCounts }, ...columns] = pieces[0].columns.map(
    (_, i) => concatColumns(pieces, i, count),
  )
  const isFirst = (row: number): boolean => row === 0 || starts[row] !== starts[row - 1]
  const buckets = (starts as BigInt64Array).filter((_, row) => isFirst(row))
  const rowsByField = new Map(results.map(({ field }) => [field, new Int32Array(buckets.length).fill(-1)]))
  // The fields of a point are not counted apart.
  const points = new Float64Array(buckets.length)
  for (let row = 0, bucket = -1; row < count; row++) {
    if (isFirst(row)) bucket++
    rowsByField.get(fields[row] as bigint)![bucket] = row
    points[bucket] = Math.max(points[bucket], pointCounts[row] as number)
  }
  const gathered = results.map((result) =>
    result.columns.map((i) => gatherColumn(columns[i], rowsByField.get(result.field)!)),
  )
  return {
    group,
    rowCount: buckets.length,
    buckets,
    values: gathered.map(([value]) => value),
    times: gathered.map(([, time]) => (time?.values as BigInt64Array | undefined) ?? null),
    ...(request.needsPointCount && { pointCount: points.reduce((sum, each) => sum + each, 0) }),
  }
}

/**
 * The columns are the group, the start of the bucket, the field, its number of values, and the aggregates. So each value is aggregated
 * once, however many fields there are. Only a filter on another field needs whole points; their field is 0.
 */
function compileAggregate(
  request: AggregateRequest,
  selection: Selection,
  bucket: string,
): { sql: string; results: Result[] } {
  const { calls, fields, table } = request
  const { withAliases, from, filter, hasManyFields } = selection
  const needsPoints = hasManyFields && filter !== null
  const hasTies = request.groups.some((group) => seriesCountOf(group) > 1)
  const aggregates = new Map<string, number>()
  const results = calls.map((call) => {
    const { type, name } = fields[call.field]
    const compiled = compileCall(call, needsPoints ? `f${call.field}` : valueAs(type), type, hasTies)
    const columns = compiled.slice(0, request.needsTimes ? 2 : 1).map((sql) => {
      if (!aggregates.has(sql)) aggregates.set(sql, aggregates.size)
      return aggregates.get(sql)!
    })
    return { field: needsPoints ? 0n : fieldIdOf(table.measurement, name), columns }
  })
  const select = `SELECT g, ${bucket} AS b, ${needsPoints ? 'materialize(toUInt64(0))' : 'field'} AS id0, toFloat64(count()), ${[...aggregates.keys()]}`
  const hasValue = isReadBy(
    table.measurement,
    calls.map(({ field }) => fields[field]),
  )
  const end = 'GROUP BY g, b, id0 ORDER BY g, b'
  if (!needsPoints)
    return { sql: withAliases(`${select} ${from} AND ${hasValue} AND ${filter ?? 'true'} ${end}`, false), results }
  const points = `SELECT g, time, ${fields.map((_, i) => `f${i}`)} ${from} GROUP BY series, time, g, k HAVING max(${hasValue}) AND ${filter}`
  return { sql: `${select} FROM (${withAliases(points, true)}) ${end}`, results }
}

/** Returns SQL for the start of a row's bucket, or null. */
function* compileBucket({ window, range }: AggregateRequest): Steps<string | null> {
  if (window === null) return `materialize(toInt64(${range.startNs}))`
  if (isListed(window)) {
    const starts = yield* listBuckets(window, range, LOCAL_BUCKETS_MAX)
    return starts && roundDownTo(starts)
  }
  const { intervalNs, offsetNs } = window as FixedWindow
  if (range.startNs - 2n * intervalNs <= TIMESTAMP_NS_MIN) return null
  const baseNs = floorToInterval(range.startNs - offsetNs, intervalNs) + offsetNs
  // The difference may need all 64 bits.
  return `time - toInt64(toUInt64(time - toInt64(${baseNs})) % toUInt64(${intervalNs}))`
}

function roundDownTo(starts: readonly bigint[]): string {
  return `roundDown(time, CAST([${starts}], 'Array(Int64)'))`
}

/** Returns the value and, for a selector, its time. `hasTies`: a group has several series, which may have values of the same time. */
function compileCall({ function: name }: AggregateCall, v: string, type: FieldType, hasTies: boolean): string[] {
  const time = `if(${v} IS NULL, NULL, time)`
  const known = `assumeNotNull(${v})`
  switch (name) {
    case 'count':
      return [`nullIf(toInt64(count(${v})), 0)`]
    case 'sum':
      return [`sum(${v})`]
    case 'mean':
      return [`${type === 'float' ? `sum(${v})` : `toFloat64(sum(toInt128(${v})))`} / count(${v})`]
    case 'spread':
      return [`${type === 'unsigned' ? 'toUInt64' : ''}(max(${v}) - min(${v}))`]
    case 'min':
      return [`min(${v})`, `argMin(${time}, (${known}, time))`]
    case 'max':
      return [`max(${v})`, `argMax(${time}, (${known}, -time))`]
    case 'first':
      if (!hasTies || type === 'boolean')
        return [`argMin(${v}, ${hasTies ? `(time, ${known})` : 'time'})`, `min(${time})`]
      return [`argMax(${v}, (-time, ${known}))`, `min(${time})`]
    default:
      return [`argMax(${v}, ${hasTies ? `(time, ${known})` : 'time'})`, `max(${time})`]
  }
}
