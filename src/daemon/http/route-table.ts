/**
 * Finds the route for a path and a method. An unknown path gets 404, a wrong method 405, both as plain text. `access`
 * says when credentials are required: never, always, or only when monitoring or pings are protected.
 */

import type { Identity } from '../auth/authenticator.js'
import type { Exchange } from './exchange.js'
import { serveBackups } from './routes/backups.js'
import { BUCKETS_PATH, serveBucket, serveBuckets } from './routes/buckets.js'
import { serveChanges } from './routes/changes.js'
import { CHECKPOINTS_PATH, serveCheckpoints } from './routes/checkpoints.js'
import { serveClickHouseBackup } from './routes/clickhouse-backup.js'
import { serveCluster } from './routes/cluster.js'
import { serveContinuousQueries } from './routes/continuous-queries.js'
import { DEBUG_PATH, serveDebug } from './routes/debug.js'
import { serveDelete } from './routes/delete.js'
import { serveFaults } from './routes/faults.js'
import { serveHealth, serveReady } from './routes/health.js'
import { serveLog } from './routes/log.js'
import { serveDebugRequests, serveDebugVars, serveMetrics, serveStats } from './routes/monitoring.js'
import { servePing } from './routes/ping.js'
import { servePromRead, servePromWrite } from './routes/prometheus.js'
import { serveQuery } from './routes/query.js'
import { serveSql } from './routes/sql.js'
import {
  forAdmins,
  serveCancelJob,
  serveCancelOnNode,
  serveColumns,
  serveCompact,
  serveEvents,
  serveForgetStatements,
  serveJobs,
  serveMeasurements,
  serveSample,
  serveStatements,
} from './routes/status.js'
import { readV1Target, readV2Target, serveWrite } from './routes/write.js'
import type { ServerContext } from './server-context.js'
import { logChangeByRoute } from './statement-log.js'

export interface Route {
  readonly methods: readonly string[]
  readonly access: 'public' | 'credentials' | 'monitoring' | 'ping'
  /** Decides which counters and limits apply. `statement` has the rate limit of queries, and is `other` for the rest. */
  readonly kind: 'write' | 'throttled-write' | 'query' | 'statement' | 'ping' | 'other'
  readonly serve: (context: ServerContext, exchange: Exchange, identity: Identity) => void | Promise<void>
}

/** It begins with InfluxDB's words, which clients may look for. */
const NO_FLUX = 'Flux query service disabled. This server has no Flux: use InfluxQL at /query, or SQL at /sql.\n'

const PING: Route = {
  methods: ['GET', 'HEAD'],
  access: 'ping',
  kind: 'ping',
  serve: (context, exchange) => {
    context.metrics.counts.pingCount++
    servePing(exchange)
  },
}

const STATUS: Route = {
  ...PING,
  serve: (context, exchange) => {
    context.metrics.counts.statusCount++
    exchange.noContent()
  },
}

function monitoring(serve: Route['serve']): Route {
  return { methods: ['GET'], access: 'monitoring', kind: 'other', serve }
}

function debugCounters(serve: Route['serve']): Route {
  return monitoring((context, exchange, identity) => {
    const serveAll = () => serve(context, exchange, identity)
    return context.settings.isDebugForAdmins ? forAdmins(serveAll)(context, exchange, identity) : serveAll()
  })
}

function status(methods: readonly string[], serve: Parameters<typeof forAdmins>[0]): Route {
  return { methods, access: 'credentials', kind: 'other', serve: forAdmins(serve) }
}

/** For admins. Its methods other than GET change something. */
function control(methods: readonly string[], serve: Parameters<typeof forAdmins>[0]): Route {
  return status(methods, (context, exchange) => {
    if (exchange.req.method !== 'GET') logChangeByRoute(context, exchange)
    return serve(context, exchange)
  })
}

const CHECKPOINTS: Route = {
  methods: ['GET', 'POST', 'DELETE'],
  access: 'credentials',
  kind: 'other',
  serve: serveCheckpoints,
}

const READY: Route = { methods: ['GET', 'HEAD'], access: 'public', kind: 'other', serve: serveReady }

function statement(methods: readonly string[], serve: Route['serve']): Route {
  return { methods: [...methods, 'OPTIONS'], access: 'credentials', kind: 'statement', serve }
}

/** undefined = 404. */
export function findRoute(path: string): Route | undefined {
  const route = ROUTES.get(path)
  if (route !== undefined) return route
  for (const [prefix, below] of PREFIX_ROUTES) if (path.startsWith(prefix)) return below
  return undefined
}

/** For all paths that begin with the key. */
export const PREFIX_ROUTES: ReadonlyMap<string, Route> = new Map<string, Route>([
  [DEBUG_PATH, { methods: ['GET', 'POST'], access: 'credentials', kind: 'other', serve: serveDebug }],
  [`${CHECKPOINTS_PATH}/`, CHECKPOINTS],
  [`${BUCKETS_PATH}/`, statement(['GET', 'PATCH', 'DELETE'], serveBucket)],
])

export const ROUTES: ReadonlyMap<string, Route> = new Map<string, Route>([
  [
    '/write',
    {
      methods: ['POST', 'OPTIONS'],
      access: 'credentials',
      kind: 'throttled-write',
      serve: (context, exchange, identity) => serveWrite(context, exchange, identity, readV1Target),
    },
  ],
  [
    '/api/v2/write',
    {
      methods: ['POST', 'OPTIONS'],
      access: 'credentials',
      kind: 'write',
      serve: (context, exchange, identity) => serveWrite(context, exchange, identity, readV2Target),
    },
  ],
  ['/api/v1/prom/write', { methods: ['POST'], access: 'credentials', kind: 'throttled-write', serve: servePromWrite }],
  ['/api/v1/prom/read', { methods: ['POST'], access: 'credentials', kind: 'query', serve: servePromRead }],
  ['/api/v2/delete', statement(['POST'], serveDelete)],
  [BUCKETS_PATH, statement(['GET', 'POST'], serveBuckets)],
  ['/query', { methods: ['GET', 'POST', 'OPTIONS'], access: 'credentials', kind: 'query', serve: serveQuery }],
  ['/sql', { methods: ['GET', 'POST', 'OPTIONS'], access: 'credentials', kind: 'query', serve: serveSql }],
  [
    '/api/v2/query',
    {
      methods: ['POST', 'OPTIONS'],
      access: 'credentials',
      kind: 'other',
      serve: (_context, exchange) => {
        exchange.refusal = { cause: 'unsupported', reason: 'Flux is not supported: use InfluxQL or SQL' }
        exchange.plain(403, NO_FLUX)
      },
    },
  ],
  ['/api/v1/changes', { methods: ['GET'], access: 'credentials', kind: 'statement', serve: serveChanges }],
  ['/ping', PING],
  ['/status', STATUS],
  ['/metrics', monitoring(serveMetrics)],
  ['/stats', monitoring(serveStats)],
  ['/debug/vars', debugCounters(serveDebugVars)],
  ['/api/v1/continuous-queries', monitoring(serveContinuousQueries)],
  ['/debug/requests', debugCounters(serveDebugRequests)],
  [CHECKPOINTS_PATH, CHECKPOINTS],
  ['/api/v1/top', status(['GET'], serveSample)],
  ['/api/v1/cluster', control(['GET', 'POST'], serveCluster)],
  ['/api/v1/cluster/cancel', control(['POST'], serveCancelOnNode)],
  ['/api/v1/log', status(['GET', 'POST'], serveLog)],
  ['/api/v1/backups', status(['GET', 'POST'], serveBackups)],
  ['/api/v1/clickhouse/backup', status(['GET', 'POST'], serveClickHouseBackup)],
  ['/api/v1/events', status(['GET'], serveEvents)],
  ['/api/v1/jobs', status(['GET'], serveJobs)],
  ['/api/v1/jobs/cancel', control(['POST'], serveCancelJob)],
  ['/api/v1/statements', status(['GET'], serveStatements)],
  ['/api/v1/statements/forget', control(['POST'], serveForgetStatements)],
  ['/api/v1/measurements', status(['GET'], serveMeasurements)],
  ['/api/v1/columns', status(['GET'], serveColumns)],
  ['/api/v1/faults', control(['GET', 'POST', 'DELETE'], serveFaults)],
  ['/api/v1/compact', control(['POST'], serveCompact)],
  ['/health', { methods: ['GET'], access: 'ping', kind: 'other', serve: serveHealth }],
  ['/health/ready', READY],
  ['/ready', READY],
])
