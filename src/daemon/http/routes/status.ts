/** `/api/v1/…`: routes for dashboards, in our own JSON. A request that changes something is a POST. */

import { toSnakeNames } from '../../../client/documents/read-json.ts'
import { statementOf } from '../../status/build-sample.ts'
import type { Exchange } from '../exchange.ts'
import type { ServerContext } from '../server-context.ts'

const STATEMENT_COUNT_MAX = 500
const EVENT_COUNT_MAX = 500

export async function serveSample({ status }: ServerContext, exchange: Exchange): Promise<void> {
  const { localAddress, localPort } = exchange.req.socket
  exchange.json(200, await status.sample(`${localAddress}:${localPort}`))
}

/** `?after=SEQUENCE`: only later events. */
export function serveEvents({ activity }: ServerContext, exchange: Exchange) {
  const after = Number(exchange.param('after') || '0')
  if (!Number.isInteger(after) || after < 0) return exchange.error(400, 'after must be the sequence number of an event')
  answer(exchange, { events: activity.events.list(EVENT_COUNT_MAX, after) })
}

export function serveJobs({ activity }: ServerContext, exchange: Exchange) {
  answer(exchange, { jobs: activity.jobs.list() })
}

export function serveStatements({ engine }: ServerContext, exchange: Exchange) {
  // SHOW QUERIES has the columns of InfluxDB, and so no place for the panels.
  const running = engine.runningQueries().map(({ id, panel }) => ({ id, panel }))
  answer(exchange, { statements: engine.observe.statements(STATEMENT_COUNT_MAX).map(statementOf), running })
}

/** Resets the statistics of statements. */
export function serveForgetStatements({ engine }: ServerContext, exchange: Exchange) {
  engine.forgetStatements()
  answer(exchange, { forgotten: true })
}

/** Answers at once; a job does the work. */
export function serveCompact({ engine, activity, mergeJobs }: ServerContext, exchange: Exchange) {
  engine.requireFiles()
  if (activity.jobs.isRunning('compaction')) return exchange.error(409, 'a compaction is running')
  mergeJobs.start({ title: 'all databases', isWanted: () => true, jobCount: 1, isFlushed: true })
  answer(exchange, { started: true })
}

/** `?id=` */
export function serveCancelJob({ activity }: ServerContext, exchange: Exchange) {
  const refusal = activity.jobs.cancel(exchange.param('id'))
  if (refusal !== null) return exchange.error(409, refusal)
  answer(exchange, { cancelled: true })
}

/** `?node=` with `query=` or `job=` */
export async function serveCancelOnNode({ settings }: ServerContext, exchange: Exchange) {
  const kind = exchange.param('query') === '' ? 'job' : 'query'
  const [node, id] = ['node', kind].map((name) => Number(/^\d{1,15}$/.exec(exchange.param(name))?.[0]))
  if (Number.isNaN(node + id))
    return exchange.error(400, 'give the ID of a node in node, and that of a query or job in query or job')
  const view = settings.cluster?.view
  if (!view)
    return exchange.error(409, 'this server is not a member of a cluster; use KILL QUERY or /api/v1/jobs/cancel')
  await view.cancel({ node, kind, id })
  answer(exchange, { cancelled: true })
}

function answer(exchange: Exchange, document: unknown): void {
  exchange.json(200, JSON.stringify(toSnakeNames(document)))
}
