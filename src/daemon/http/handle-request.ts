/**
 * Handles a request from the first line to the last byte: finds the route, checks credentials, serves it and counts it.
 */

import type { IncomingMessage, ServerResponse } from 'node:http'
import { ANY_NODE, MISDIRECTED, NODE_HEADER } from '../../client/node-pin.ts'
import { HyperbyteError, hasAdminLogin, isVersion2 } from '../../engine/index.ts'
import { PAGE_REFUSAL, type PageAccess, pageAccessOf } from '../auth/foreign-pages.ts'
import { type Identity, nameOf, tagOf } from '../auth/identity.ts'
import { may, mayWithinTag, SERVER_ACTIONS, type ServerAction } from '../auth/may.ts'
import { isLoginOfVersion1 } from '../auth/rights-of-version-2.ts'
import { type RequestKind, refusalOfBug } from '../clients/refusal.ts'
import type { FaultBoard } from '../faults/fault-board.ts'
import { Exchange } from './exchange.ts'
import type { ClusterControl } from './http-settings.ts'
import { identify, isStoredToken, refuseLogin } from './identify.ts'
import { parseTarget } from './parse-target.ts'
import { plainAddress, recordClient } from './record-client.ts'
import { refuseUnread } from './refuse-unread.ts'
import { findRoute, type Route } from './route-table.ts'
import { serveFrontPage, wantsFrontPage } from './routes/front-page.ts'
import { isAuthenticating, type ServerContext } from './server-context.ts'
import { STATUS_OF_ERROR } from './status-of-error.ts'
import { describeMissingRoute, isV2Path, V2_PATH } from './v2-error.ts'

const NO_VERSION_3 =
  'this server supports only these routes of InfluxDB 3: write_lp, query_sql, query_influxql and configure/database'

export function handleRequest(
  context: ServerContext,
  req: IncomingMessage,
  res: ServerResponse,
  isClosing: boolean,
  ExchangeOfProtocol = Exchange,
): Promise<void> | void {
  const { path, params } = parseTarget(req.url ?? '/')
  const exchange = new ExchangeOfProtocol(req, res, path, params)
  exchange.isLastOnConnection = isClosing
  const hasLogins = () => isAuthenticating(context) && hasAdminLogin(context.engine.catalog.meta)
  exchange.pageAccess = pageAccessOf(req.headers, context.settings.allowedOrigins, hasLogins)
  exchange.isVersion2 = isVersion2(context.engine.catalog.meta)
  const route = findRoute(path)
  const method = req.method ?? ''
  context.settings.accessLog?.watch(exchange, routeUse(route), (text) => isStoredToken(context, text))
  if (refuseMisdirected(context.settings.cluster, exchange)) return
  if (route === undefined && exchange.isVersion2 && redirectFinalSlash(exchange)) return
  const { isConsoleEnabled } = context.settings
  if (route === undefined && wantsFrontPage(exchange, isConsoleEnabled))
    return serveFrontPage(exchange, isConsoleEnabled).catch((error) => answerFailure(exchange, error))
  if (route === undefined || !route.methods.includes(method)) refuseUnrouted(context, exchange, route)
  else if (method === 'OPTIONS') answerPreflight(exchange)
  else return serveCounted(context, exchange, route)
}

export function isWriteRequest(req: IncomingMessage): boolean {
  return routeUse(findRoute(parseTarget(req.url ?? '/').path)) === 'write'
}

function routeUse(route: Route | undefined): RequestKind {
  if (route?.kind === 'write' || route?.kind === 'throttled-write') return 'write'
  return route?.kind === 'query' ? 'query' : 'other'
}

/** InfluxDB 2.x takes most of its paths with a final slash too. Returns whether it has answered. */
function redirectFinalSlash(exchange: Exchange): boolean {
  const path = exchange.path.slice(0, -1)
  if (!exchange.path.endsWith('/') || findRoute(path) === undefined) return false
  // A relative address keeps the prefix of a proxy.
  const location = `../${path.split('/').at(-1)}${/\?.*/.exec(exchange.req.url!)?.[0] ?? ''}`
  exchange.plain(308, '', 'Location', location)
  return true
}

function refuseUnrouted({ clients }: ServerContext, exchange: Exchange, route: Route | undefined): void {
  if (route === undefined && exchange.path.startsWith(V2_PATH)) exchange.error(404, describeMissingRoute(exchange.path))
  else if (route === undefined && exchange.path.startsWith('/api/v3/')) exchange.error(404, NO_VERSION_3)
  else if (route === undefined) exchange.plain(404, '404 page not found\n')
  else exchange.plain(405, 'Method Not Allowed\n', 'Allow', route.methods.join(', '))
  const { method } = exchange.req
  // Browsers and probes ask for many paths. Only a request that may carry points or a query is worth a notice.
  if (routeUse(route) === 'other' && method !== 'POST' && method !== 'PUT') return
  const remedy = route === undefined ? '' : `; use ${route.methods[0]}`
  exchange.refusal = { cause: 'unsupported', reason: `there is no route ${method} ${exchange.path}${remedy}` }
  recordClient(clients, exchange, routeUse(route))
}

function answerPreflight(exchange: Exchange): void {
  exchange.res.writeHead(200, [...exchange.headers(), 'Content-Length', '0'])
  exchange.res.end()
}

async function serveCounted(context: ServerContext, exchange: Exchange, route: Route): Promise<void> {
  const { metrics, faults, writeThrottle } = context
  const { counts } = metrics
  const startMs = performance.now()
  counts.requestCount++
  counts.activeCount++
  const use = routeUse(route)
  const isQuery = use === 'query'
  const isWrite = use === 'write'
  if (isQuery) counts.activeQueryCount++
  if (isWrite) counts.activeWriteCount++
  try {
    if (faults !== null && (await isDropped(faults, use))) exchange.req.socket.destroy()
    else if (route.kind === 'throttled-write' && writeThrottle.isOn) await serveThrottled(context, exchange, route)
    else await serveIdentified(context, exchange, route)
  } catch (error) {
    answerFailure(exchange, error)
  } finally {
    counts.activeCount--
    recordClient(context.clients, exchange, use)
    const { statusCode } = exchange.res
    if (statusCode >= 500) counts.serverErrorCount++
    else if (statusCode >= 400) counts.clientErrorCount++
    const elapsedMs = performance.now() - startMs
    metrics.requestDurationMs += elapsedMs
    if (isQuery) {
      counts.activeQueryCount--
      if (statusCode >= 400 || exchange.hasFailedStatement) counts.failedQueryCount++
      metrics.finishQuery(elapsedMs)
    } else if (isWrite) {
      counts.activeWriteCount--
      metrics.finishWrite(elapsedMs)
    }
  }
}

/** An operating failure gets its status and text. Any other error is a bug. */
function answerFailure(exchange: Exchange, error: unknown): void {
  const { headersSent } = exchange.res
  const isOperating = error instanceof HyperbyteError && !headersSent
  if (!isOperating) exchange.refusal = refusalOfBug(error)
  if (isOperating) exchange.error(STATUS_OF_ERROR[error.code], error.message)
  else if (headersSent) exchange.breakOff(error)
  else exchange.error(500, 'internal error')
}

async function serveThrottled(context: ServerContext, exchange: Exchange, route: Route): Promise<void> {
  const { writeThrottle } = context
  const refusal = await writeThrottle.enter()
  if (refusal !== null) {
    exchange.refusal = { cause: 'limit', reason: `max-concurrent-write-limit: ${refusal}` }
    return exchange.plain(503, `${refusal}\n`, 'Retry-After', '1')
  }
  try {
    await serveIdentified(context, exchange, route)
  } finally {
    writeThrottle.leave()
  }
}

async function isDropped(faults: FaultBoard, use: RequestKind): Promise<boolean> {
  return use !== 'other' && (await faults.onRequest(use === 'write' ? 'writes' : 'queries')) === 'drop'
}

function serveIdentified(context: ServerContext, exchange: Exchange, route: Route): Promise<void> | void {
  const { pageAccess } = exchange
  if (route.access === 'own') return route.serve(context, exchange, ANONYMOUS)
  if (pageAccess === 'none') return refuseUnread(exchange, 403, PAGE_REFUSAL)
  if (isIdentityNeeded(context, route, pageAccess)) return serveAuthenticated(context, exchange, route)
  return serveKnown(context, exchange, route, UNRESTRICTED)
}

async function serveAuthenticated(context: ServerContext, exchange: Exchange, route: Route): Promise<void> {
  const action = typeof route.action === 'string' ? route.action : route.action(exchange, context.settings)
  const identity = await identify(context, exchange, action)
  // A restore or a move may bring this login, so its client must keep its points.
  const pause = identity.kind === 'refused' && route.kind.endsWith('write') && context.engine.gate.namesAwaited
  if (pause) return refuseUnread(exchange, 503, pause)
  if (identity.kind === 'refused' || identity.kind === 'unchecked') return refuseLogin(context, exchange, identity)
  exchange.user = nameOf(identity)
  if (identity.kind === 'token') exchange.tokenCreatedMs = identity.token.createdMs
  if (isV2Path(exchange.path) && isLoginOfVersion1(identity, context.engine.catalog.meta))
    refuseUnread(exchange, 401, 'a login for 1.x works at /write and /query; this route needs a token')
  else if (tagOf(identity) !== undefined && !route.takesTag) refuseUnread(exchange, 403, describeTagRefusal(exchange))
  else if (mayWithinTag(identity, action)) await serveKnown(context, exchange, route, identity)
  else refuseUnread(exchange, 403, describeRefusal(identity, route, action))
}

function describeTagRefusal({ user }: Exchange): string {
  return `the token ${user} has a tag, so it works only for writes, InfluxQL, Flux and remote read`
}

function describeRefusal(identity: Identity, route: Route, action: ServerAction): string {
  const [user, isToken] = [nameOf(identity), identity.kind === 'token']
  if (may(identity, 'admin')) return `the token ${user} is no operator's token: it lacks the permission write:users`
  const { scopes } = SERVER_ACTIONS[action]
  if (identity.kind === 'token' && action === 'collect' && identity.token.suspended !== undefined)
    return `the scopes of the token ${user} are suspended, because their database was dropped`
  if (isToken && action === 'collect') return `the token ${user} has no scope for a database, such as append:NAME`
  if (isToken && scopes.length > 0) return `the token ${user} lacks the scope ${scopes.join(' or ')}`
  return route.refusal ?? 'admin privilege required'
}

function serveKnown(
  context: ServerContext,
  exchange: Exchange,
  route: Route,
  identity: Identity,
): Promise<void> | void {
  countProfile(context, exchange, route)
  const use = route.kind === 'statement' ? 'query' : routeUse(route)
  if (!context.rateLimits.isOn || use === 'other') return route.serve(context, exchange, identity)
  return limitRate(context, exchange, use, () => route.serve(context, exchange, identity))
}

const UNRESTRICTED: Identity = { kind: 'unrestricted' }
const ANONYMOUS: Identity = { kind: 'anonymous' }

function countProfile({ clientProfiles }: ServerContext, { req, user }: Exchange, route: Route): void {
  if (!clientProfiles.isAnyOpen || routeUse(route) === 'other') return
  clientProfiles.count({ user, address: req.socket.remoteAddress ?? '' }, route.kind === 'query' ? 'queries' : 'writes')
}

function isIdentityNeeded(context: ServerContext, { access }: Route, pageAccess: PageAccess): boolean {
  const { settings } = context
  if (!isAuthenticating(context) || access === 'public') return false
  if (access === 'ping') return settings.isPingAuthenticated
  return access === 'credentials' || pageAccess === 'login' || settings.isMonitoringAuthenticated
}

/** Applies the rate limits to a request whose client is known. A write gets 503, because Telegraf drops a batch on 4xx. */
async function limitRate(
  { rateLimits, trustedProxies }: ServerContext,
  exchange: Exchange,
  use: 'write' | 'query',
  serve: () => void | Promise<void>,
): Promise<void> {
  const { socket, headers } = exchange.req
  const address = trustedProxies.clientOf(plainAddress(socket.remoteAddress), String(headers['x-forwarded-for'] ?? ''))
  const client = { user: exchange.user, address }
  const refusal = use === 'write' ? rateLimits.admitWrite(client) : rateLimits.admitQuery(client)
  if (refusal !== null) {
    exchange.refusal = { cause: 'limit', reason: refusal.text }
    exchange.retrySeconds = refusal.retrySeconds
    return refuseUnread(exchange, use === 'write' ? 503 : 429, refusal.text)
  }
  await serve()
  rateLimits.countPoints(client, exchange.storedPointCount + (exchange.refusal?.pointCount ?? 0))
}

/**
 * The server's side of src/client/node-pin.ts: a request may name the node of a cluster that it is for.
 * Returns true when the request is for another node, and has been answered.
 */
function refuseMisdirected(cluster: ClusterControl | undefined, exchange: Exchange): boolean {
  if (cluster === undefined) return false
  const wanted = exchange.req.headers[NODE_HEADER]
  if (wanted === undefined) return false
  // A node that joins has no number yet.
  const own = cluster.view?.overview().node
  if (own !== undefined) exchange.res.setHeader(NODE_HEADER, own)
  if (wanted === ANY_NODE || wanted === String(own)) return false
  // A balancer of connections would bring the next request here again.
  exchange.isLastOnConnection = true
  refuseUnread(exchange, MISDIRECTED, 'this request is for another node')
  return true
}
