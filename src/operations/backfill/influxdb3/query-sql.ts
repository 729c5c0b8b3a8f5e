/**
 * Sends SQL to InfluxDB 3, and reads the rows as JSON. Unlike its other formats, JSON is streamed, and shows whether it is complete.
 *
 * Core refuses a query whose time range touches more than 432 Parquet files, which is three days of one table. It does so before it
 * reads any of them, so a refusal costs little, and `readInParts` halves the range until the server accepts it.
 */

import { ClientError } from '../../../client/client-error.ts'
import { parseResponse } from '../../../client/codec/parse-exact-json.ts'
import type { HttpClient } from '../../../client/http-client.ts'
import type { AnswerRow } from '../../../client/run-statement.ts'
import { ALL_TIME, formatTime, intersection, quoteSqlName, type TimeRange } from '../../../engine/client.ts'
import { QUERY_NS_MIN } from '../../rows/time-ranges.ts'

export type SqlClient = Pick<HttpClient, 'name' | 'streamApi'>

export interface SqlPlace {
  readonly client: SqlClient
  /** The name in InfluxDB 3. */
  readonly database: string
  readonly signal?: AbortSignal | undefined
}

export interface SqlSlice extends SqlPlace {
  readonly table: string
  readonly range: TimeRange
}

/** A string may end with `},{`, but a comma, a brace or a colon then follows its closing quote. */
const BEFORE_LAST_ROW = /^.*\}(?=,\{"[^,}:])/s

/** Yields the rows as they arrive. A row has no key for NULL. */
export async function* streamSql({ client, database, signal }: SqlPlace, sql: string): AsyncGenerator<AnswerRow[]> {
  const pieces = client.streamApi({
    method: 'POST',
    path: '/api/v3/query_sql',
    search: new URLSearchParams(),
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ db: database, q: sql, format: 'json' }),
    ...(signal && { signal }),
  })
  let rest = ''
  for await (const piece of pieces) {
    const end = BEFORE_LAST_ROW.exec(piece)?.[0].length
    if (end !== undefined) yield parseResponse(`${rest}${piece.slice(0, end)}]`)
    rest = end === undefined ? rest + piece : `[${piece.slice(end + 1)}`
  }
  if (!rest.trimEnd().endsWith(']'))
    throw new ClientError('unreachable', `cannot reach ${client.name}: the response is truncated`)
  yield parseResponse(rest)
}

export async function askSql(place: SqlPlace, sql: string): Promise<AnswerRow[]> {
  return (await Array.fromAsync(streamSql(place, sql))).flat()
}

/** Runs a query with a small answer. Each part of the range has its own rows. */
export async function askInParts(slice: SqlSlice, selection: string, end = ''): Promise<AnswerRow[]> {
  async function* ask(range: TimeRange) {
    yield { rows: await askSql(slice, selectSql(selection, { ...slice, range }) + end), endNs: range.endNs }
  }
  return (await Array.fromAsync(readInParts(slice, ask))).flat()
}

export function selectSql(selection: string, { table, range }: SqlSlice): string {
  const { startNs, endNs } = intersection(range, ALL_TIME)
  const bounds = `time >= to_timestamp_nanos(${startNs}) AND time <= to_timestamp_nanos(${endNs - 1n})`
  return `SELECT ${selection} FROM ${quoteSqlName(table)} WHERE ${bounds}`
}

/**
 * `read` yields rows with the time up to which they are complete, so a repeated query begins there. `onFailure` gets the errors that
 * are not about the limit of files. Unless it throws, the range is halved too.
 */
export async function* readInParts<Rows>(
  { table, range, signal }: SqlSlice,
  read: (part: TimeRange) => AsyncIterable<{ readonly rows: Rows; readonly endNs: bigint }>,
  onFailure = (error: unknown, _part: TimeRange): Promise<void> => Promise.reject(error),
): AsyncGenerator<Rows> {
  let { startNs } = range
  const ends = [range.endNs]
  while (ends.length > 0) {
    const endNs = ends.at(-1)!
    try {
      for await (const part of read({ startNs, endNs })) {
        yield part.rows
        startNs = part.endNs
      }
      startNs = ends.pop()!
    } catch (error) {
      signal?.throwIfAborted()
      // The number in the message is the limit, and not that of the query's files.
      const limit = error instanceof ClientError ? /would scan (\d+) Parquet files/.exec(error.message)?.[1] : null
      const isShortest = endNs - startNs <= QUERY_NS_MIN
      if (!limit) await onFailure(error, { startNs, endNs })
      else if (isShortest) throw tooManyFiles(`${table} has more than ${limit} Parquet files at ${formatTime(startNs)}`)
      if (!isShortest) ends.push(startNs + (endNs - startNs) / 2n)
    }
  }
}

function tooManyFiles(fact: string): ClientError {
  return new ClientError('rejected', `${fact}, and InfluxDB 3 refuses to read so many in one query`, {
    hint: 'restart it with a higher --query-file-limit, and run the command again',
  })
}
