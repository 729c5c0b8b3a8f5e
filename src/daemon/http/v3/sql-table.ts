/** Runs one query in the SQL of InfluxDB 3 Core. The engine runs its translation, so all rules of `/sql` hold for it. */

import { type Json, NumberText } from '../../../client/codec/parse-bind-params.ts'
import {
  type Column,
  HyperbyteError,
  isValid,
  SqlError,
  type SqlRequest,
  type SqlVector,
} from '../../../engine/index.ts'
import { type CoreParameter, type CoreTranslation, translateQuery } from '../../../influxdb3-sql/translate-query.ts'
import type { CoreValue } from '../../../influxdb3-sql/types/value.ts'
import { type Identity, tagOf } from '../../auth/identity.ts'
import { databaseAuthorizerOf } from '../../auth/query-authorizer.ts'
import { columnOf } from '../encode/frames-of-chunk.ts'
import type { TableEvent, TableType } from '../encode/table-events.ts'
import type { CommonRequest } from '../send-events.ts'
import type { ServerContext } from '../server-context.ts'

/** The limit of `date_bin_gapfill` when `max-select-buckets` sets none. */
const BUCKET_COUNT_MAX = 1_000_000

/** Throws `HyperbyteError`. */
export async function* sqlTable(
  { engine }: Pick<ServerContext, 'engine'>,
  identity: Identity,
  params: ReadonlyMap<string, Json>,
  common: CommonRequest,
): AsyncGenerator<TableEvent> {
  if (tagOf(identity) !== undefined)
    throw new HyperbyteError('forbidden', 'a token that is limited to a tag cannot run SQL: use InfluxQL')
  const { text, database, nowNs, limits } = common
  const authorizer = databaseAuthorizerOf(identity, engine.catalog)
  const parameters = new Map([...params].map(([name, value]) => [name, requireParameter(name, value)]))
  let translation: CoreTranslation | undefined
  const translate: SqlRequest['translate'] = async (names) => {
    // With this SQLSTATE, a node of a cluster catches up and tries again.
    if (authorizer?.mayRead(database) === false)
      throw new SqlError('forbidden', '42P01', `you lack the READ privilege on the database "${database}"`)
    const found = engine.catalog.database(database)
    if (found === undefined) throw new SqlError('database-not-found', '42P01', `database not found: ${database}`)
    const policy = common.retentionPolicy || found.defaultRetentionPolicy
    const listTables = () => engine.sql.tables(database, authorizer).filter((each) => each.retentionPolicy === policy)
    const bucketCountMax = limits.maxSelectBuckets || BUCKET_COUNT_MAX
    translation = translateQuery({ text, parameters, nowNs, bucketCountMax, names, listTables })
    return { text: translation.text, parameters: translation.parameters }
  }
  const result = await engine.sql.run({ ...common, parameters: [], authorizer, translate })
  try {
    const { columns } = translation!
    // Most faults of a statement come before its first row. They can still get a status then.
    let chunk = await result.next()
    yield {
      kind: 'schema',
      fields: columns.map((each) => ({ name: each.name, type: tableTypeOf(each), role: each.role })),
    }
    const values = columns.flatMap((each) => (each.members ? [each.members.value, each.members.time] : [each]))
    for (; chunk !== null; chunk = await result.next()) {
      const { rowCount, columns: vectors } = chunk
      yield { kind: 'rows', rowCount, columns: values.map((value, index) => toColumn(value, vectors[index], rowCount)) }
    }
  } finally {
    await result.close()
  }
}

function requireParameter(name: string, value: Json): CoreParameter {
  if (typeof value !== 'object' || value === null || value instanceof NumberText) return value
  throw new HyperbyteError('invalid', `the parameter $${name} must be a string, a number, a boolean or null`)
}

/** Grafana shows no decimals, so they leave as integers or floats. */
function tableTypeOf({ type, scale, zone, members }: CoreValue): TableType {
  if (type === 'selected') return { kind: type, value: tableTypeOf(members!.value) }
  if (type === 'decimal') return { kind: scale === 0 ? 'integer' : 'float' }
  if (type === 'null' || type === 'interval') return { kind: 'string' }
  return type === 'time' ? { kind: type, zone } : { kind: type }
}

function toColumn({ type, scale }: CoreValue, vector: SqlVector, rowCount: number): Column {
  const { validity } = vector
  if (type === 'null') return { type: 'string', values: Array(rowCount).fill(''), validity }
  if (type === 'time' && vector.type === 'int8') return { type, values: vector.values, validity }
  if (type !== 'unsigned' && type !== 'decimal') return columnOf('', vector, rowCount)
  const digits = Array.from({ length: rowCount }, (_, row) => (isValid(validity, row) ? `${vector.values[row]}` : '0'))
  if (type === 'unsigned') return { type, values: BigUint64Array.from(digits, BigInt), validity }
  if (scale !== 0)
    return { type: 'float', values: Float64Array.from(digits, (each) => Number(`${each}e-${scale}`)), validity }
  const wide = digits.find((each) => BigInt.asIntN(64, BigInt(each)) !== BigInt(each))
  if (wide !== undefined) throw new SqlError('invalid', '22003', `the result ${wide} is no Int64: cast it to DOUBLE`)
  return { type: 'integer', values: BigInt64Array.from(digits, BigInt), validity }
}
