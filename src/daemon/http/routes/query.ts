/**
 * `/query`: reads the parameters, runs the query, and sends the engine's events through an encoder to the client. The
 * first event decides the status: a statement that cannot be parsed or is not allowed refuses the whole request. Later
 * errors are part of an answer with status 200. When the client leaves, its query ends.
 */

import {
  type Consistency,
  Ending,
  HyperbyteError,
  type QueryEvent,
  type QueryRequest,
  SqlError,
} from '../../../engine/index.js'
import type { Identity } from '../../auth/identity.js'
import { authorizerOf } from '../../auth/query-authorizer.js'
import { refusalOfBug, refusalOfError } from '../../clients/refusal.js'
import { type AnswerFormat, answerFormatOf } from '../answer-format.js'
import { ARROW, encoderOf, openArrowEncoder } from '../encode/encoder-of.js'
import type { Exchange } from '../exchange.js'
import { limitRows } from '../limit-rows.js'
import { readBody } from '../read-body.js'
import { refuseUnread } from '../refuse-unread.js'
import { sendPieces } from '../send-pieces.js'
import type { ServerContext } from '../server-context.js'
import { StatementLog } from '../statement-log.js'
import { STATUS_OF_ERROR } from '../status-of-error.js'
import { type QueryParameters, readQueryParameters } from './query-parameters.js'

const EMPTY_BODY = new Uint8Array(0)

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
export type CommonRequest = Omit<QueryRequest, 'params' | 'isReadOnlyContext' | 'authorizer'>

export async function serveQuery(context: ServerContext, exchange: Exchange, identity: Identity): Promise<void> {
  const { engine } = context
  await answerQuery(context, exchange, readQueryParameters, ({ params, isStoredOnly }, common) =>
    engine.query({
      params,
      isStoredOnly,
      isReadOnlyContext: exchange.req.method === 'GET',
      authorizer: authorizerOf(identity, engine.catalog),
      ...common,
    }),
  )
}

/** Answers a query in any language. `read` may throw `invalid`. */
export async function answerQuery<P extends QueryParameters<unknown>>(
  context: ServerContext,
  exchange: Exchange,
  read: (exchange: Exchange, body: Uint8Array) => P,
  start: (parameters: P, common: CommonRequest) => AsyncIterable<QueryEvent>,
): Promise<void> {
  const { settings, runningQueries } = context
  const body = exchange.req.method === 'POST' ? await readQueryBody(context, exchange) : EMPTY_BODY
  if (body === null) return
  let parameters: P
  try {
    parameters = read(exchange, body)
  } catch (error) {
    if (!(error instanceof HyperbyteError)) throw error
    return exchange.error(STATUS_OF_ERROR[error.code], error.message)
  }
  exchange.database = parameters.database
  if (parameters.text === '') return exchange.error(400, 'missing required parameter "q"')
  if (settings.cluster !== undefined && !READ_CONSISTENCIES.has(parameters.consistency)) {
    return exchange.error(400, 'invalid consistency level (use one, quorum or all)')
  }
  const ending = new Ending()
  runningQueries.add(ending)
  try {
    const events = start(parameters, {
      text: parameters.text,
      database: parameters.database,
      retentionPolicy: parameters.retentionPolicy,
      nowNs: context.nowNs(),
      limits: settings.limits,
      consistency: READ_CONSISTENCIES.get(parameters.consistency),
      user: exchange.user,
      observer: new StatementLog(context, exchange, parameters.database),
      onSilentNodes: (nodes) => {
        exchange.silentNodes = nodes.join(', ')
      },
      signal: ending,
    })
    const answer = parameters.isAsync ? await runDetached(context, exchange, events) : events
    if (answer !== null) await sendEvents(context, exchange, parameters, answer, ending)
  } finally {
    runningQueries.delete(ending)
  }
}

/** null when the body was refused or the client has left. */
export async function readQueryBody(context: ServerContext, exchange: Exchange): Promise<Uint8Array | null> {
  const { bodyBudget, bodyBuffers, settings } = context
  const { bodyBytesMax: bytesMax, bodySilenceMsMax: silenceMsMax } = settings
  const limits = { bytesMax, silenceMsMax, budget: bodyBudget, buffers: bodyBuffers }
  const body = await readBody(exchange.req, limits)
  switch (body.kind) {
    case 'body':
      // Query texts are short-lived and small; they are not counted while the query runs.
      context.bodyBudget.give(body.heldBytes)
      return exchange.res.closed ? null : body.body
    case 'too-large':
      refuseUnread(exchange, 413, 'Request Entity Too Large')
      return null
    case 'budget-exhausted':
      refuseUnread(exchange, 503, 'too many request bodies in memory, try again')
      return null
    case 'bad-gzip':
      // python-influxdb labels empty bodies as gzip: the parameters are in the URL.
      return EMPTY_BODY
    case 'gone':
      return null
  }
}

/**
 * For `async=true`: answers as soon as the statements are known to be valid. Results are discarded; errors go to the
 * server log. Returns events that must still be sent when a limit has refused the query at once.
 */
async function runDetached(
  context: ServerContext,
  exchange: Exchange,
  events: AsyncIterable<QueryEvent>,
): Promise<AsyncIterable<QueryEvent> | null> {
  let isAnswered = false
  try {
    for await (const event of events) {
      if (!isAnswered && event.kind === 'statement-end' && event.errorCode === 'limit-exceeded') return only(event)
      if (!isAnswered) exchange.noContent()
      isAnswered = true
      if (event.kind === 'statement-end' && event.error !== null) {
        exchange.hasFailedStatement = true
        context.log.warn('async query failed', { reason: event.error })
      }
    }
    if (!isAnswered) exchange.noContent()
  } catch (error) {
    if (isAnswered) context.log.warn('async query failed', { error })
    else refuseQuery(exchange, error)
  }
  return null
}

async function* only(event: QueryEvent): AsyncIterable<QueryEvent> {
  yield event
}

async function sendEvents(
  context: ServerContext,
  exchange: Exchange,
  parameters: QueryParameters<unknown>,
  events: AsyncIterable<QueryEvent>,
  ending: Ending,
): Promise<void> {
  const { res } = exchange
  // The client left before the query began, so no event will report it.
  if (res.closed) return
  const { maxRowLimit } = context.settings.limits
  const isLimited = maxRowLimit > 0 && !parameters.isChunked
  const iterator = (isLimited ? limitRows(events, maxRowLimit) : events)[Symbol.asyncIterator]()
  const abort = () => ending.abort(new Error('client went away'))
  res.on('close', abort)
  // A server that stops would close the connection as after a complete answer.
  ending.addEventListener('abort', () => exchange.breakOff())
  try {
    let first: IteratorResult<QueryEvent>
    try {
      first = await iterator.next()
    } catch (error) {
      return refuseQuery(exchange, error)
    }
    tellAge(context, exchange, parameters)
    const format = formatFor(exchange, first)
    const encoder = format === ARROW ? await openArrowEncoder() : encoderOf(format, parameters)
    // In two lines, because `+=` with `await` would add to an outdated count.
    const byteCount = await sendPieces(exchange, encoder, first, iterator)
    context.metrics.counts.queryBytes += byteCount
  } catch (error) {
    if (!res.headersSent && !res.closed) refuseQuery(exchange, error)
    else {
      // The status is sent already, so only a closed connection can show that the answer is not complete.
      if (!res.closed) logCutOff(context, exchange, error)
      exchange.hasFailedStatement ||= !res.closed
      exchange.breakOff()
    }
  } finally {
    res.off('close', abort)
    await iterator.return?.()
  }
}

function logCutOff({ log }: ServerContext, { requestId: request }: Exchange, error: unknown): void {
  if (error instanceof HyperbyteError) log.warn('response aborted', { error: error.message, request })
  else log.error('response aborted', { error, request })
}

/** A node that is out of touch with its cluster says how old its answer may be. A read at quorum has caught up. */
function tellAge(
  { settings: { cluster } }: ServerContext,
  exchange: Exchange,
  { consistency }: QueryParameters<unknown>,
): void {
  if (cluster === undefined || (READ_CONSISTENCIES.get(consistency) ?? cluster.readConsistency) !== 'one') return
  const { msStale } = cluster
  if (msStale > FRESH_MS_MAX) exchange.staleSeconds = Math.round(msStale / 1000)
}

/** Arrow cannot express a failed statement, so when the first event is an error, the answer is JSON. */
function formatFor(exchange: Exchange, first: IteratorResult<QueryEvent>): AnswerFormat {
  const format = answerFormatOf(exchange.req.headers.accept)
  if (format !== ARROW || first.done) return format
  return first.value.kind === 'statement-end' && first.value.error !== null ? 'application/json' : format
}

/** Proxies repeat a request that gets 503. A SQL statement that was killed, or is too large, must not run again. */
function statusOf(error: HyperbyteError): number {
  const status = STATUS_OF_ERROR[error.code]
  return error instanceof SqlError && status === 503 && error.code !== 'unavailable' ? 400 : status
}

function refuseQuery(exchange: Exchange, error: unknown): void {
  const isExpected = error instanceof HyperbyteError
  exchange.refusal = isExpected ? refusalOfError(error) : refusalOfBug(error)
  if (error instanceof SqlError) {
    exchange.errorDetails = { code: error.sqlState, ...(error.position === null ? {} : { position: error.position }) }
    if (error.code === 'internal') exchange.refusal = refusalOfBug(error.cause)
  }
  if (isExpected) exchange.error(statusOf(error), error.message)
  else exchange.error(500, 'internal error')
}
