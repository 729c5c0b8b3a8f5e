/** What the routes of all query languages share: the request for the engine, and sending its events until they or the client end. */

import { setImmediate as yieldToEventLoop } from 'node:timers/promises'
import {
  Cancellation,
  type Consistency,
  type FluxEvent,
  HyperbyteError,
  type QueryEvent,
  type QueryRequest,
  type ResultReader,
  SqlError,
} from '../../engine/index.ts'
import { refusalOfBug, refusalOfError, refusalOfStatement } from '../clients/refusal.ts'
import type { SlowClients } from '../limits/slow-clients.ts'
import { type ResponseChunk, reuse } from './encode/response-buffer.ts'
import type { ResultEncoder } from './encode/result-encoder.ts'
import type { TableEvent } from './encode/table-events.ts'
import type { Exchange } from './exchange.ts'
import { panelOf } from './grafana-panel.ts'
import { GzipMember } from './gzip-member.ts'
import type { QueryParameters } from './routes/query-parameters.ts'
import type { ServerContext } from './server-context.ts'
import { StatementLog } from './statement-log.ts'
import { STATUS_OF_ERROR } from './status-of-error.ts'
import { waitForClient } from './wait-for-client.ts'

/** Undefined: that of the cluster. */
const READ_CONSISTENCIES: ReadonlyMap<string, Consistency | undefined> = new Map([
  ['', undefined],
  ['any', 'one'],
  ['one', 'one'],
  ['quorum', 'quorum'],
  ['all', 'all'],
])

/** Nodes hear of each other at least every 1.5 s. */
const FRESH_MS_MAX = 3000

/** What queries of all languages take from the request and the settings. */
export type CommonRequest = Omit<QueryRequest, 'params' | 'isReadOnlyContext' | 'authorizer'> & {
  readonly reader: ResultReader
}

export interface EventResponse<Event> {
  readonly events: AsyncIterable<Event>
  readonly cancellation: Cancellation
  readonly reader: ResultReader
  readonly consistency: string
  readonly openEncoder: (first: IteratorResult<Event>) => ResultEncoder<Event> | Promise<ResultEncoder<Event>>
  /** See `refuseQuery`. */
  readonly isEndFinal?: boolean
  /** True while stopping would leave half of a change. The query then runs to its end, even if the client leaves. */
  readonly mustFinish?: () => boolean
}

const NOTHING: ResponseChunk = Buffer.alloc(0)

interface Recipient {
  readonly exchange: Exchange
  readonly reader: ResultReader
  readonly slowClients: SlowClients
}

export async function withRequest(
  context: ServerContext,
  exchange: Exchange,
  parameters: Pick<QueryParameters, 'text' | 'database' | 'retentionPolicy' | 'consistency'>,
  run: (common: CommonRequest, cancellation: Cancellation) => Promise<void>,
): Promise<void> {
  const { settings, runningQueries } = context
  if (settings.cluster !== undefined && !READ_CONSISTENCIES.has(parameters.consistency)) {
    return exchange.error(400, 'invalid consistency level (use one, quorum or all)')
  }
  const panel = panelOf(exchange.req.headers)
  const cancellation = new Cancellation()
  runningQueries.add(cancellation)
  try {
    const common: CommonRequest = {
      text: parameters.text,
      database: parameters.database,
      retentionPolicy: parameters.retentionPolicy,
      nowNs: context.nowNs(),
      limits: settings.limits,
      consistency: READ_CONSISTENCIES.get(parameters.consistency),
      user: exchange.user,
      panel,
      observer: new StatementLog(context, exchange, parameters.database, panel),
      onSilentNodes: (nodes) => {
        exchange.silentNodes = nodes.join(', ')
      },
      reader: context.slowClients.openReader(),
      signal: cancellation,
    }
    await run(common, cancellation)
  } finally {
    runningQueries.delete(cancellation)
  }
}

export async function sendEvents<Event extends { readonly kind: string }>(
  context: ServerContext,
  exchange: Exchange,
  { events, cancellation, reader, consistency, openEncoder, isEndFinal, mustFinish }: EventResponse<Event>,
): Promise<void> {
  const { res } = exchange
  // The client left before the query began, so no event will report it.
  if (res.closed) return
  const iterator = events[Symbol.asyncIterator]()
  const abort = () => mustFinish?.() || cancellation.abort(new Error('client went away'))
  res.on('close', abort)
  // A server that stops would close the connection as after a complete answer.
  cancellation.addEventListener('abort', () => exchange.breakOff())
  try {
    let first: IteratorResult<Event>
    try {
      first = await iterator.next()
    } catch (error) {
      return refuseQuery(exchange, error, isEndFinal)
    }
    tellAge(context, exchange, consistency)
    const encoder = await openEncoder(first)
    // In two lines, because `+=` with `await` would add to an outdated count.
    const byteCount = await sendPieces({ exchange, reader, slowClients: context.slowClients }, encoder, first, iterator)
    context.metrics.counts.queryBytes += byteCount
  } catch (error) {
    if (!res.headersSent && !res.closed) refuseQuery(exchange, error, isEndFinal)
    else {
      // The status is sent already, so only a closed connection can show that the answer is not complete.
      if (!res.closed) logCutOff(context, exchange, error)
      exchange.hasFailedStatement ||= !res.closed
      exchange.breakOff(error)
    }
  } finally {
    res.off('close', abort)
    if (mustFinish?.()) await discardRest(iterator).catch((error) => logCutOff(context, exchange, error))
    await iterator.return?.()
  }
}

async function discardRest(events: AsyncIterator<unknown>): Promise<void> {
  while (!(await events.next()).done);
}

function logCutOff({ log }: ServerContext, { requestId: request }: Exchange, error: unknown): void {
  if (error instanceof HyperbyteError) log.warn('response aborted', { error: error.message, request })
  else log.error('response aborted', { error, request })
}

/** A node that is out of touch with its cluster says how old its answer may be. A read at quorum has caught up. */
function tellAge({ settings: { cluster } }: ServerContext, exchange: Exchange, consistency: string): void {
  if (cluster === undefined || (READ_CONSISTENCIES.get(consistency) ?? cluster.readConsistency) !== 'one') return
  const { msStale } = cluster
  if (msStale > FRESH_MS_MAX) exchange.staleSeconds = Math.round(msStale / 1000)
}

/** Proxies repeat a request that gets 503. With `isEndFinal`, a query that was killed or is too large gets 400, so that it does not run again. */
export function refuseQuery(exchange: Exchange, error: unknown, isEndFinal = error instanceof SqlError): void {
  const isExpected = error instanceof HyperbyteError
  exchange.refusal = isExpected ? refusalOfError(error) : refusalOfBug(error)
  if (error instanceof SqlError) {
    exchange.errorDetails = { code: error.sqlState, ...(error.position === null ? {} : { position: error.position }) }
    if (error.code === 'internal') exchange.refusal = refusalOfBug(error.cause)
  }
  const status = isExpected ? STATUS_OF_ERROR[error.code] : 500
  const isFinal = isExpected && isEndFinal && status === 503 && error.code !== 'unavailable'
  exchange.error(isFinal ? 400 : status, isExpected ? error.message : 'internal error')
}

/**
 * Sends the events of a query through an encoder to the client. A short answer is sent at once, with its length. A long
 * one is sent in pieces, as fast as the client reads, and other requests run in between. It is packed with gzip only
 * when the client asks for that.
 * Resolves with the number of bytes before packing; rejects when the client has left.
 */
async function sendPieces<Event extends { readonly kind: string }>(
  recipient: Recipient,
  encoder: ResultEncoder<Event>,
  first: IteratorResult<Event>,
  events: AsyncIterator<Event>,
): Promise<number> {
  const { exchange, reader } = recipient
  let sink: Sink | null = null
  let byteCount = 0
  for (let next = first; !next.done && !encoder.isFinished; next = await events.next()) {
    const event = next.value
    if (isStatementEnd(event) && event.error !== null) exchange.hasFailedStatement = true
    if (isStatementEnd(event) && event.errorCode !== undefined) {
      exchange.refusal = refusalOfStatement(event.errorCode, event.error ?? '')
    }
    reader.columns = columnsOf(event)
    for (const piece of encoder.encode(event)) {
      byteCount += piece.length
      sink ??= openSink(recipient, encoder.contentType)
      await sink.write(piece)
    }
  }
  // Keep the last piece: when it is the only one, the answer gets a length.
  let last = NOTHING
  for (const piece of encoder.end()) {
    byteCount += piece.length
    if (last.length > 0) {
      sink ??= openSink(recipient, encoder.contentType)
      await sink.write(last)
    }
    last = piece
  }
  if (sink === null) sendWhole(exchange, encoder.contentType, last)
  else sink.end(last)
  return byteCount
}

function isStatementEnd(event: { readonly kind: string }): event is Extract<QueryEvent, { kind: 'statement-end' }> {
  return event.kind === 'statement-end'
}

function columnsOf(event: { readonly kind: string }): ResultReader['columns'] {
  const known = event as QueryEvent | FluxEvent | TableEvent
  if (known.kind === 'rows') return known.columns
  if (known.kind === 'frames') return known.frames.flatMap(({ columns }) => columns.map(({ column }) => column))
  return known.kind === 'chunk' ? known.chunk.columns : []
}

function sendWhole(exchange: Exchange, contentType: string, piece: ResponseChunk): void {
  const body = exchange.isGzipWanted ? pack(new GzipMember(), piece, true) : piece
  exchange.res.once('finish', () => reuse(body))
  if (exchange.isGzipWanted) exchange.body(200, contentType, body, 'Content-Encoding', 'gzip')
  else exchange.body(200, contentType, body)
}

interface Sink {
  /** Resolves when the next piece may be written; rejects when the client has left. */
  write(piece: ResponseChunk): Promise<void>
  end(last: ResponseChunk): void
}

function openSink({ exchange, reader, slowClients }: Recipient, contentType: string): Sink {
  const { res } = exchange
  const headers = exchange.headers()
  headers.push('Content-Type', contentType)
  const gzip = exchange.isGzipWanted ? new GzipMember() : null
  if (gzip !== null) headers.push('Content-Encoding', 'gzip')
  res.writeHead(200, headers)
  const put = (piece: ResponseChunk, isLast: boolean): void => {
    const bytes = gzip === null ? piece : pack(gzip, piece, isLast)
    if (!res.closed && bytes.length > 0) res.write(bytes, (error) => error || reuse(bytes))
  }
  const write = async (piece: ResponseChunk): Promise<void> => {
    put(piece, false)
    reader.encodedBytes += piece.length
    await waitForClient(slowClients, res, reader)
    // For a fast reader `drain` comes at once, so other requests would not get a tick of the event loop.
    await yieldToEventLoop()
    if (res.closed) throw new Error('client went away')
  }
  const end = (last: ResponseChunk): void => {
    put(last, true)
    res.end()
  }
  return { write, end }
}

function pack(gzip: GzipMember, piece: ResponseChunk, isLast: boolean): Buffer {
  const packed = gzip.pack(piece, isLast)
  reuse(piece)
  return packed
}
