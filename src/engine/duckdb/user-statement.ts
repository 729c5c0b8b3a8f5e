/**
 * Runs and describes statements whose parameters and result types only DuckDB knows. It checks nothing, and throws DuckDB's errors.
 * A parameter without a type is bound as a string, which DuckDB treats like a string literal.
 */

import type { DuckDBPreparedStatement, DuckDBType, DuckDBValue } from '@duckdb/node-api'
import type { SqlChunk, SqlColumn, SqlParameter, SqlType } from '../domain/sql-values.js'
import type { EndSignal } from '../domain/work/ending.js'
import { stringBytesOf } from './column-reader.js'
import type { Duckdb, StartStatement } from './duckdb.js'
import { quoteString } from './quote-sql.js'
import { DUCKDB_TYPE, readSqlChunk, sqlTypeOf } from './read-sql-chunk.js'

/** Has the time of the statement, in microseconds. */
export const CLOCK_VARIABLE = 'clock'

export interface UserStatement {
  readonly text: string
  /** The statement need not use all of them. */
  readonly parameters: readonly SqlParameter[]
  readonly nowNs?: bigint
  /** An IANA name. Absent: UTC. */
  readonly timeZone?: string | undefined
  /** Gets the bytes of the strings of each chunk before they are read, and may throw. */
  readonly onStrings?: (byteCount: number) => void
}

export interface StatementRows {
  readonly columns: readonly SqlColumn[]
  /** Returns null after the last row. */
  next(): Promise<SqlChunk | null>
  /** Waits for a running `next`. Idempotent. */
  close(): Promise<void>
}

/** Resolves when the first rows are there. */
export async function openRows(
  duckdb: Duckdb,
  statement: UserStatement,
  signal: EndSignal | null,
): Promise<StatementRows> {
  const values = await convertParameters(duckdb, statement.parameters)
  let names: string[] = []
  let types: string[] = []
  const start: StartStatement = async (prepared) => {
    bind(prepared, values)
    const result = await prepared.stream()
    names = result.columnNames()
    types = result.columnTypes().map(String)
    return result
  }
  const clock = statement.nowNs === undefined ? '' : `SET VARIABLE ${CLOCK_VARIABLE} = ${statement.nowNs / 1000n}`
  const chunks = duckdb.chunks(statement.text, start, signal, clock, statement.timeZone)
  const fetch = async (): Promise<SqlChunk | null> => {
    const { done, value } = await chunks.next()
    if (done) return null
    statement.onStrings?.(types.reduce((sum, type, i) => sum + (type === 'VARCHAR' ? stringBytesOf(value, i) : 0), 0))
    return readSqlChunk(value, types)
  }
  const close = async (): Promise<void> => void (await chunks.return(undefined))
  let first = await fetch().catch(async (error) => {
    await close()
    throw error
  })
  const next = async (): Promise<SqlChunk | null> => {
    const chunk = first ?? (await fetch())
    first = null
    return chunk
  }
  return { columns: names.map((name, i) => ({ name, type: sqlTypeOf(types[i]) })), next, close }
}

/** Returns all rows of a small result, as columns of strings. NULL is ''. */
export async function readStrings(
  duckdb: Duckdb,
  statement: UserStatement,
  signal: EndSignal | null,
): Promise<string[][]> {
  const rows = await openRows(duckdb, statement, signal)
  try {
    const columns = rows.columns.map((): string[] => [])
    for (let chunk = await rows.next(); chunk !== null; chunk = await rows.next()) {
      for (const [i, { values }] of chunk.columns.entries()) columns[i].push(...(values as string[]))
    }
    return columns
  } finally {
    await rows.close()
  }
}

/** Returns for each parameter the declared type, or else the one that DuckDB infers, or else `text`. */
export function inferParameterTypes(duckdb: Duckdb, { text, parameters }: UserStatement): Promise<SqlType[]> {
  return duckdb.withPrepared(text, (prepared) => {
    const inferred = new Map<number, SqlType>()
    for (let index = 1; index <= prepared.parameterCount; index++) {
      // 0 is the id of an unknown type.
      const type = prepared.parameterTypeId(index) === 0 ? 'text' : sqlTypeOf(String(prepared.parameterType(index)))
      inferred.set(Number(prepared.parameterName(index)) - 1, type)
    }
    const length = Math.max(parameters.length, ...[...inferred.keys()].map((i) => i + 1))
    return Array.from({ length }, (_, i) => parameters[i]?.type ?? inferred.get(i) ?? 'text')
  })
}

const SAMPLES: Partial<Record<SqlType, string>> = {
  uuid: '00000000-0000-0000-0000-000000000000',
  timestamptz: '2000-01-01',
  timestamp: '2000-01-01',
  date: '2000-01-01',
  interval: '1 day',
}

/**
 * Returns the columns of a SELECT whose first parameters have `types`. DuckDB knows them only when all parameters have values, so
 * these get samples. `statement.parameters` are the remaining ones. The text must end with neither a semicolon nor a comment.
 */
export async function describeColumns(
  duckdb: Duckdb,
  statement: UserStatement,
  types: readonly SqlType[],
  signal: EndSignal | null,
): Promise<SqlColumn[]> {
  // DuckDB describes these only as subqueries.
  const isShow = /^\s*(describe|desc|show|summarize)\b/i.test(statement.text)
  const text = `DESCRIBE ${isShow ? `FROM (${statement.text})` : statement.text}`
  const describeWith = (sampleText: string | null): Promise<string[][]> => {
    const samples = types.map((type) => ({ type, text: type === 'text' ? sampleText : (SAMPLES[type] ?? '1') }))
    const parameters = [...samples, ...statement.parameters]
    return readStrings(duckdb, { ...statement, text, parameters }, signal)
  }
  // Some functions refuse a string while they are planned, but none refuses NULL. NULL alone would be an integer.
  const [names, duckdbTypes] = await describeWith('1').catch((error) => {
    if (!types.includes('text')) throw error
    return describeWith(null)
  })
  return names.map((name, i) => ({ name, type: sqlTypeOf(duckdbTypes[i]) }))
}

interface BoundValue {
  readonly value: DuckDBValue
  /** Absent for a string. */
  readonly type?: DuckDBType
}

/** DuckDB parses the typed parameters, all in one statement. */
async function convertParameters(duckdb: Duckdb, parameters: readonly SqlParameter[]): Promise<BoundValue[]> {
  const values = parameters.map(({ text }): BoundValue => ({ value: text }))
  const typed = parameters.flatMap(({ type, text }, index) =>
    type === null || type === 'text' || text === null ? [] : { index, text, cast: castOf(type, text) },
  )
  if (typed.length === 0) return values
  await duckdb.withPrepared(`SELECT ${typed.map(({ cast }) => `?::VARCHAR::${cast}`).join(', ')}`, async (prepared) => {
    prepared.bind(typed.map(({ text }) => text))
    const result = await prepared.runAndReadAll()
    for (const [i, { index }] of typed.entries())
      values[index] = { value: result.value(i, 0), type: result.columnType(i) }
  })
  return values
}

/** Returns a constant with the type that the parameter has when it is bound. It lacks the NUL characters of the value. */
export function literalOf({ type, text }: SqlParameter): string {
  if (text === null) return 'NULL'
  const quoted = quoteString(text.replaceAll('\0', ''))
  return type === null || type === 'text' ? quoted : `(${quoted}::${castOf(type, text)})`
}

const DECIMAL_DIGITS_MAX = 38

/** A DECIMAL without a width would keep three digits behind the point. */
function castOf(type: SqlType, text: string): string {
  if (type !== 'numeric') return DUCKDB_TYPE[type]
  const [, whole, fraction = ''] = /^[+-]?(\d+)(?:\.(\d*))?$/.exec(text) ?? []
  const width = whole === undefined ? Number.POSITIVE_INFINITY : whole.length + fraction.length
  return width > DECIMAL_DIGITS_MAX ? 'DOUBLE' : `DECIMAL(${width}, ${fraction.length})`
}

function bind(prepared: DuckDBPreparedStatement, values: readonly BoundValue[]): void {
  for (let index = 1; index <= prepared.parameterCount; index++) {
    // DuckDB reports a parameter without a value.
    const bound = values[Number(prepared.parameterName(index)) - 1]
    if (bound === undefined) continue
    if (bound.value === null) prepared.bindNull(index)
    else if (bound.type === undefined) prepared.bindVarchar(index, bound.value as string)
    else prepared.bindValue(index, bound.value, bound.type)
  }
}
