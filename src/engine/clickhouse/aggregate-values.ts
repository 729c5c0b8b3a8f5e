/** Lets the shards aggregate, so that states travel and not rows. It takes only calls whose results equal those of the operators. */

import type { Column } from '../domain/columns/column.js'
import { type FieldType, isNumeric } from '../domain/field-type.js'
import { floorToInterval, TIMESTAMP_NS_MIN } from '../domain/time-range.js'
import { finishWith, type Steps } from '../domain/work/steps.js'
import { bucketEnd, bucketStart } from '../query/operators/window.js'
import { type AggregateCall, type AggregateRequest, type GroupAggregates, seriesCountOf } from '../query/scan.js'
import { type ColumnPiece, concatColumns, endOfRun } from '../storage/concat-columns.js'
import type { Read } from './clickhouse-reader.js'
import type { Block } from './native-format.js'
import { fieldIdOf } from './schema.js'
import { type Selection, selectValues, valueAs } from './select-values.js'

/** Buckets in local time go to ClickHouse as a list. */
const LOCAL_BUCKETS_MAX = 100_000n
const BUCKETS_PER_STEP = 256
const SELECTORS: readonly string[] = ['min', 'max', 'first', 'last']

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
  if (selection.filter === undefined) return null
  return groupsOf(read.select(compileAggregate(request, selection, bucket), selection.table), request)
}

function isPushable({ function: name }: AggregateCall, type: FieldType): boolean {
  if (name === 'count' || name === 'first' || name === 'last') return true
  if (name === 'min' || name === 'max') return type !== 'string'
  return (name === 'sum' || name === 'mean' || name === 'spread') && isNumeric(type)
}

async function* groupsOf(blocks: AsyncIterable<Block>, request: AggregateRequest): AsyncGenerator<GroupAggregates> {
  let group = -1
  const pieces: ColumnPiece[] = []
  for await (const { rowCount, columns } of blocks) {
    const keys = columns[0].values as BigUint64Array
    for (let from = 0, to = 0; from < rowCount; from = to) {
      to = endOfRun(keys, from, rowCount)
      if (Number(keys[from]) !== group && pieces.length > 0) yield toAggregates(request, group, pieces.splice(0))
      group = Number(keys[from])
      pieces.push({ columns, from, to })
    }
  }
  if (pieces.length > 0) yield toAggregates(request, group, pieces)
}

function toAggregates(
  { calls, needsTimes, needsPointCount }: AggregateRequest,
  group: number,
  pieces: readonly ColumnPiece[],
): GroupAggregates {
  const rowCount = pieces.reduce((sum, { from, to }) => sum + to - from, 0)
  let at = 1
  const next = (): Column => concatColumns(pieces, at++, rowCount)
  const buckets = next().values as BigInt64Array
  const pointCount = (next().values as Float64Array).reduce((sum, count) => sum + count, 0)
  const values: Column[] = []
  const times = calls.map((call) => {
    values.push(next())
    return needsTimes && SELECTORS.includes(call.function) ? (next().values as BigInt64Array) : null
  })
  return { group, rowCount, buckets, values, times, ...(needsPointCount && { pointCount }) }
}

/** The columns are the group, the start of the bucket, its number of points, and those of the calls. */
function compileAggregate(
  request: AggregateRequest,
  { aliases, from, filter, hasManyFields }: Selection,
  bucket: string,
): string {
  const { calls, fields, table } = request
  const isByField = hasManyFields && filter === null
  const hasTies = request.groups.some((group) => seriesCountOf(group) > 1)
  const results = calls.flatMap((call) => {
    const { type, name } = fields[call.field]
    const columns = compileCall(call, isByField ? valueAs(type) : `f${call.field}`, type, hasTies)
    return columns.slice(0, request.needsTimes ? 2 : 1).map((sql) => ({ sql, id: fieldIdOf(table.measurement, name) }))
  })
  const keys = `g, ${bucket} AS b, toFloat64(count()) AS n`
  const end = `GROUP BY g, b HAVING ${results.map((_, i) => `r${i} IS NOT NULL`).join(' OR ')} ORDER BY g, b`
  if (isByField) {
    // Each value is aggregated once, and not once for each field.
    const distinct = [...new Set(results.map(({ sql }) => sql))]
    const inner = `${aliases(false)} SELECT field, ${keys}, ${distinct.map((sql, i) => `${sql} AS a${i}`)} ${from} GROUP BY g, b, field`
    const picked = results.map(({ sql, id }, i) => `any(if(field = ${id}, a${distinct.indexOf(sql)}, NULL)) AS r${i}`)
    return `SELECT g, b, max(n), ${picked} FROM (${inner}) ${end}`
  }
  const select = `SELECT ${keys}, ${results.map(({ sql }, i) => `${sql} AS r${i}`)}`
  if (!hasManyFields) return `${aliases(false)} ${select} ${from} AND ${filter ?? 'true'} ${end}`
  const points = `${aliases(true)} SELECT g, time, ${fields.map((_, i) => `f${i}`)} ${from} GROUP BY series, time, g, k HAVING ${filter}`
  return `${select} FROM (${points}) ${end}`
}

/** Returns SQL for the start of a row's bucket, or null. */
function* compileBucket({ window, range }: AggregateRequest): Steps<string | null> {
  if (window === null) return `materialize(toInt64(${range.startNs}))`
  const { intervalNs, offsetNs, zoneOffset = null } = window
  if (range.startNs - 2n * intervalNs <= TIMESTAMP_NS_MIN) return null
  if (zoneOffset === null) {
    const baseNs = floorToInterval(range.startNs - offsetNs, intervalNs) + offsetNs
    // The difference may need all 64 bits.
    return `time - toInt64(toUInt64(time - toInt64(${baseNs})) % toUInt64(${intervalNs}))`
  }
  if ((range.endNs - range.startNs) / intervalNs > LOCAL_BUCKETS_MAX) return null
  const local = { intervalNs, offsetNs, zoneOffset }
  const starts: bigint[] = []
  for (let startNs = bucketStart(local, range.startNs); startNs < range.endNs; ) {
    const endNs = bucketEnd(local, startNs)
    // At a change of clocks, InfluxDB's buckets of some lengths overlap. Then the order of the rows decides.
    const isClean = [startNs, endNs - 1n].every(
      (ns) => bucketStart(local, ns) === startNs && bucketEnd(local, ns) === endNs,
    )
    if (!isClean || endNs <= startNs) return null
    if (starts.push(startNs) % BUCKETS_PER_STEP === 0) yield null
    startNs = endNs
  }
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
