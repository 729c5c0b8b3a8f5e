/**
 * Handles a request from the first line to the last byte: finds the route, checks credentials, serves it and counts it.
 */

import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Authentication, Identity } from '../auth/authenticator.js'
import type { FaultBoard } from '../faults/fault-board.js'
import { Exchange } from './exchange.js'
import { parseTarget } from './parse-target.js'
import { refuseUnread } from './refuse-unread.js'
import { findRoute, type Route } from './route-table.js'
import type { ServerContext } from './server-context.js'

export function handleRequest(
  context: ServerContext,
  req: IncomingMessage,
  res: ServerResponse,
  isClosing: boolean,
): void {
  const { path, params } = parseTarget(req.url ?? '/')
  const exchange = new Exchange(req, res, path, params)
  exchange.isLastOnConnection = isClosing
  const route = findRoute(path)
  const method = req.method ?? ''
  if (route === undefined) exchange.plain(404, '404 page not found\n')
  else if (!route.methods.includes(method)) {
    exchange.plain(405, 'Method Not Allowed\n', 'Allow', route.methods.join(', '))
  } else if (method === 'OPTIONS') answerPreflight(exchange)
  else void serveCounted(context, exchange, route)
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
  const isQuery = route.kind === 'query'
  const isWrite = route.kind === 'write' || route.kind === 'throttled-write'
  if (isQuery) counts.activeQueryCount++
  if (isWrite) counts.activeWriteCount++
  try {
    if (faults !== null && (await isDropped(faults, route))) exchange.req.socket.destroy()
    else if (route.kind === 'throttled-write' && writeThrottle.isOn) await serveThrottled(context, exchange, route)
    else await serveIdentified(context, exchange, route)
  } catch (error) {
    const path = exchange.req.url?.split('?', 1)[0]
    context.log.error('request failed', { error, path, request: exchange.requestId })
    if (exchange.res.headersSent) exchange.breakOff()
    else exchange.error(500, 'internal error')
  } finally {
    counts.activeCount--
    const { statusCode } = exchange.res
    if (statusCode >= 500) counts.serverErrorCount++
    else if (statusCode >= 400) counts.clientErrorCount++
    const elapsedMs = performance.now() - startMs
    metrics.requestDurationMs += elapsedMs
    if (isQuery) {
      counts.activeQueryCount--
      metrics.finishQuery(elapsedMs)
    } else if (isWrite) {
      counts.activeWriteCount--
      metrics.finishWrite(elapsedMs)
    }
  }
}

async function serveThrottled(context: ServerContext, exchange: Exchange, route: Route): Promise<void> {
  const { writeThrottle } = context
  const refusal = await writeThrottle.enter()
  if (refusal !== null) return exchange.plain(503, `${refusal}\n`, 'Retry-After', '1')
  try {
    await serveIdentified(context, exchange, route)
  } finally {
    writeThrottle.leave()
  }
}

async function isDropped(faults: FaultBoard, { kind }: Route): Promise<boolean> {
  const isWrite = kind === 'write' || kind === 'throttled-write'
  if (!isWrite && kind !== 'query') return false
  return (await faults.onRequest(isWrite ? 'writes' : 'queries')) === 'drop'
}

function serveIdentified(context: ServerContext, exchange: Exchange, route: Route): Promise<void> | void {
  if (isIdentityNeeded(context, route)) return serveAuthenticated(context, exchange, route)
  countClient(context, exchange, route, UNRESTRICTED)
  return route.serve(context, exchange, UNRESTRICTED)
}

async function serveAuthenticated(context: ServerContext, exchange: Exchange, route: Route): Promise<void> {
  const identity = await identify(context, exchange)
  if (identity.kind === 'refused') {
    context.metrics.counts.authFailureCount++
    return refuseUnread(exchange, 401, identity.text)
  }
  if (identity.kind === 'unchecked') return refuseUnread(exchange, 503, identity.text)
  countClient(context, exchange, route, identity)
  await route.serve(context, exchange, identity)
}

const UNRESTRICTED: Identity = { kind: 'unrestricted' }

function countClient({ clientProfiles }: ServerContext, { req }: Exchange, { kind }: Route, identity: Identity): void {
  if (!clientProfiles.isAnyOpen || kind === 'ping' || kind === 'other') return
  const address = req.socket.remoteAddress ?? ''
  const client = identity.kind === 'user' ? `${identity.user.name}:${address}` : address
  clientProfiles.count(client, kind === 'query' ? 'queries' : 'writes')
}

function isIdentityNeeded({ settings }: ServerContext, { access }: Route): boolean {
  if (!settings.isAuthEnabled || access === 'public') return false
  return access === 'credentials' || settings.isMonitoringAuthenticated
}

async function identify(context: ServerContext, exchange: Exchange): Promise<Authentication> {
  const { cluster } = context.settings
  const identity = await authenticate(context, exchange)
  const isStranger = identity.kind === 'refused' || identity.kind === 'anonymous'
  if (cluster === undefined || !isStranger) return identity
  const doubt = await cluster.learnNames()
  return doubt === null ? await authenticate(context, exchange) : { kind: 'unchecked', text: doubt }
}

function authenticate(context: ServerContext, { req, params }: Exchange): Authentication | Promise<Authentication> {
  return context.authenticator.authenticate({
    authorization: req.headers.authorization,
    params,
    address: req.socket.remoteAddress ?? '',
  })
}
