/**
 * Finds the route for a path and a method. An unknown path gets 404, a wrong method 405, both as plain text. `access`
 * says when credentials are required: never, always, or only when monitoring or pings are protected. A route with `own` checks
 * the login and the web page itself.
 */

import { ALIASES_PATH } from '../../client/documents/alias-documents.ts'
import { DELETE_MARK_PATH } from '../../client/documents/delete-mark-document.ts'
import { EFFECT_PATH } from '../../client/documents/effect-document.ts'
import { MOVE_PATH } from '../../client/documents/move-documents.ts'
import { SESSION_PATH } from '../../client/documents/session-document.ts'
import { TASKS_PATH } from '../../client/documents/task-documents.ts'
import { HASHES_PATH, TOKENS_PATH } from '../../client/documents/token-documents.ts'
import { VERSION_PATH } from '../../client/documents/version-documents.ts'
import type { Identity } from '../auth/identity.ts'
import type { ServerAction } from '../auth/may.ts'
import type { Exchange } from './exchange.ts'
import type { HttpSettings } from './http-settings.ts'
import { serveAliases } from './routes/aliases.ts'
import { refuseInfluxdbBackup, serveBackups, serveUnfinishedRestores } from './routes/backups.ts'
import { serveChanges } from './routes/changes.ts'
import { CHECKPOINTS_PATH, serveCheckpoints } from './routes/checkpoints.ts'
import { serveClickHouseBackup } from './routes/clickhouse-backup.ts'
import { serveAddShards } from './routes/clickhouse-shards.ts'
import { serveCluster } from './routes/cluster.ts'
import { serveContinuousQueries } from './routes/continuous-queries.ts'
import { DEBUG_PATH, serveDebug } from './routes/debug.ts'
import { serveDeleteMark } from './routes/delete-mark.ts'
import { serveEffect } from './routes/effect.ts'
import { serveFaults } from './routes/faults.ts'
import { serveHashes } from './routes/hashes.ts'
import { serveHealth, serveReady } from './routes/health.ts'
import { serveLog } from './routes/log.ts'
import { serveDebugRequests, serveDebugVars, serveMetrics, serveStats } from './routes/monitoring.ts'
import { serveMove } from './routes/move.ts'
import { servePing } from './routes/ping.ts'
import { servePromRead, servePromWrite } from './routes/prometheus.ts'
import { serveQuery } from './routes/query.ts'
import { serveColumns, serveMeasurements } from './routes/schema-lists.ts'
import { serveSql } from './routes/sql.ts'
import {
  serveCancelJob,
  serveCancelOnNode,
  serveCompact,
  serveEvents,
  serveForgetStatements,
  serveJobs,
  serveSample,
  serveStatements,
} from './routes/status.ts'
import { serveTokens } from './routes/tokens.ts'
import { serveWrite } from './routes/write.ts'
import { serveWritePauses } from './routes/write-pauses.ts'
import { readV1Target, readV2Target, readV3Target } from './routes/write-targets.ts'
import type { ServerContext } from './server-context.ts'
import { logChangeByRoute } from './statement-log.ts'
import { serveDelete } from './v2/delete.ts'

export interface Route {
  readonly methods: readonly string[]
  readonly access: 'public' | 'credentials' | 'monitoring' | 'ping' | 'own'
  /** A client must be allowed this action before `serve` runs. */
  readonly action: ServerAction | ((exchange: Exchange, settings: HttpSettings) => ServerAction)
  /** `serve` keeps a token with a tag within its series. All other routes refuse such a token. */
  readonly takesTag?: true
  /** Replaces the usual message for a user who is no admin. */
  readonly refusal?: string
  /** Decides which counters and limits apply. `statement` has the rate limit of queries, and is `other` for the rest. */
  readonly kind: 'write' | 'throttled-write' | 'query' | 'statement' | 'ping' | 'other'
  readonly serve: (context: ServerContext, exchange: Exchange, identity: Identity) => void | Promise<void>
}

/** It begins with InfluxDB's words, which clients may look for. */
const NO_FLUX =
  'Flux query service disabled. Remove flux-enabled = false from the [http] section of the configuration.\n'

const PING: Route = {
  methods: ['GET', 'HEAD'],
  access: 'ping',
  action: 'ping',
  takesTag: true,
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
  return { methods: ['GET'], access: 'monitoring', action: 'statistics', kind: 'other', serve }
}

function debugCounters(serve: Route['serve']): Route {
  return {
    ...monitoring(serve),
    action: (_exchange, settings) => (settings.isDebugForAdmins ? 'monitor' : 'statistics'),
  }
}

function api(action: Route['action'], methods: readonly string[], serve: Route['serve']): Route {
  return { methods, access: 'credentials', action, kind: 'other', serve }
}

/** For operators. Its methods other than GET change something. */
function control(methods: readonly string[], serve: Route['serve']): Route {
  return api('operate', methods, (context, exchange, identity) => {
    if (exchange.req.method !== 'GET') logChangeByRoute(context, exchange)
    return serve(context, exchange, identity)
  })
}

const CHECKPOINTS: Route = {
  ...api('backup', ['GET', 'POST', 'DELETE'], serveCheckpoints),
  refusal: 'a checkpoint is the whole database: only an admin may have one',
}

const DEBUG: Route = {
  ...api(({ path }) => (path === `${DEBUG_PATH}server` ? 'monitor' : 'operate'), ['GET', 'POST'], serveDebug),
  refusal: 'only an admin may inspect the server',
}

const CLUSTER: Route = {
  ...control(['GET', 'POST'], serveCluster),
  action: ({ req, params }) => (req.method === 'GET' && !params.get('diff') ? 'list-nodes' : 'operate'),
}

const READY: Route = { methods: ['GET', 'HEAD'], access: 'public', action: 'ping', kind: 'other', serve: serveReady }

function statement(methods: readonly string[], serve: Route['serve']): Route {
  return { methods: [...methods, 'OPTIONS'], access: 'credentials', action: 'query', kind: 'statement', serve }
}

function write(kind: Route['kind'], readTarget: typeof readV1Target): Route {
  const serve: Route['serve'] = (context, exchange, identity) => serveWrite(context, exchange, identity, readTarget)
  return { methods: ['POST', 'OPTIONS'], access: 'credentials', action: 'collect', takesTag: true, kind, serve }
}

/** For a route whose code loads with its first request. */
function lazy(load: () => Promise<Route['serve']>): Route['serve'] {
  return async (...args) => await (await load())(...args)
}

/** Collections of InfluxDB 2.x, whose items are below their paths. */
const RESOURCES: readonly (readonly [path: string, action: ServerAction, serve: Route['serve']])[] = [
  ['/api/v2/buckets', 'query', lazy(async () => (await import('./v2/buckets.ts')).serveBuckets)],
  ['/api/v2/dbrps', 'query', lazy(async () => (await import('./v2/mappings.ts')).serveMappings)],
  ['/api/v2/orgs', 'resources', lazy(async () => (await import('./v2/organizations.ts')).serveOrganizations)],
  [
    '/api/v2/authorizations',
    'resources',
    lazy(async () => (await import('./v2/authorizations.ts')).serveAuthorizations),
  ],
  ['/api/v2/users', 'resources', lazy(async () => (await import('./v2/users.ts')).serveUsers)],
  [TASKS_PATH, 'resources', lazy(async () => (await import('./v2/tasks.ts')).serveTasks)],
  ['/api/v2/telegrafs', 'resources', lazy(async () => (await import('./v2/telegrafs.ts')).serveTelegrafs)],
  ['/api/v2/me', 'resources', lazy(async () => (await import('./v2/users.ts')).serveMe)],
  [
    '/private/legacy/authorizations',
    'resources',
    lazy(async () => (await import('./v2/legacy-logins.ts')).serveLegacyLogins),
  ],
]

function resources(suffix: string, methods: readonly string[]): [string, Route][] {
  return RESOURCES.map(([path, action, serve]) => [path + suffix, { ...statement(methods, serve), action }])
}

const onboarding = (name: 'serveSetup' | 'serveSignIn' | 'serveSignOut') =>
  lazy(async () => (await import('./v2/onboarding.ts'))[name])

export const FLIGHT_PATH = '/arrow.flight.protocol.FlightService/'

/** It checks by itself that a token with a tag sends no SQL. */
function queryOfVersion3(methods: readonly string[], serve: Route['serve']): Route {
  return { methods, access: 'credentials', action: 'query', takesTag: true, kind: 'query', serve }
}

const FLIGHT = queryOfVersion3(
  ['POST'],
  lazy(async () => (await import('./flight/serve-flight.ts')).serveFlight),
)
const TABLE_QUERY = queryOfVersion3(
  ['GET', 'POST', 'OPTIONS'],
  lazy(async () => (await import('./v3/query-routes.ts')).serveVersion3Query),
)
const serveDatabases = lazy(async () => (await import('./v3/configure-database.ts')).serveDatabases)

/** undefined = 404. */
export function findRoute(path: string): Route | undefined {
  const route = ROUTES.get(path)
  if (route !== undefined) return route
  for (const [prefix, below] of PREFIX_ROUTES) if (path.startsWith(prefix)) return below
  return undefined
}

/** For all paths that begin with the key. */
export const PREFIX_ROUTES: ReadonlyMap<string, Route> = new Map<string, Route>([
  [DEBUG_PATH, DEBUG],
  [`${CHECKPOINTS_PATH}/`, CHECKPOINTS],
  [FLIGHT_PATH, { ...FLIGHT, kind: 'other' }],
  ['/api/v2/backup/', api('ping', ['GET'], refuseInfluxdbBackup)],
  ['/api/v2/restore/', api('ping', ['POST'], refuseInfluxdbBackup)],
  ...resources('/', ['GET', 'POST', 'PUT', 'PATCH', 'DELETE']),
])

export const ROUTES: ReadonlyMap<string, Route> = new Map<string, Route>([
  ['/write', write('throttled-write', readV1Target)],
  ['/api/v2/write', write('write', readV2Target)],
  ['/api/v3/write_lp', write('write', readV3Target)],
  ['/api/v3/query_sql', TABLE_QUERY],
  ['/api/v3/query_influxql', TABLE_QUERY],
  ['/api/v3/configure/database', statement(['GET', 'POST', 'PUT', 'DELETE'], serveDatabases)],
  ['/api/v3/configure/database/retention_period', statement(['DELETE'], serveDatabases)],
  [`${FLIGHT_PATH}DoGet`, FLIGHT],
  [
    '/api/v1/prom/write',
    {
      methods: ['POST'],
      access: 'credentials',
      action: 'collect',
      takesTag: true,
      kind: 'throttled-write',
      serve: servePromWrite,
    },
  ],
  [
    '/api/v1/prom/read',
    { methods: ['POST'], access: 'credentials', action: 'query', takesTag: true, kind: 'query', serve: servePromRead },
  ],
  ['/api/v2/delete', statement(['POST'], serveDelete)],
  ...resources('', ['GET', 'POST']),
  [
    '/query',
    {
      methods: ['GET', 'POST', 'OPTIONS'],
      access: 'credentials',
      action: 'collect',
      takesTag: true,
      kind: 'query',
      serve: serveQuery,
    },
  ],
  [
    '/sql',
    { methods: ['GET', 'POST', 'OPTIONS'], access: 'credentials', action: 'query', kind: 'query', serve: serveSql },
  ],
  [
    '/api/v2/query',
    {
      methods: ['POST', 'OPTIONS'],
      access: 'credentials',
      action: 'query',
      takesTag: true,
      kind: 'query',
      serve: async (context, exchange, identity) => {
        if (context.settings.isFluxEnabled)
          return await (await import('./routes/flux.ts')).serveFlux(context, exchange, identity)
        exchange.refusal = { cause: 'unsupported', reason: 'Flux is turned off by http.flux-enabled' }
        exchange.plain(403, NO_FLUX)
      },
    },
  ],
  [
    '/api/v2/setup',
    { methods: ['GET', 'POST'], access: 'public', action: 'ping', kind: 'other', serve: onboarding('serveSetup') },
  ],
  [
    SESSION_PATH,
    {
      methods: ['GET', 'POST', 'DELETE'],
      access: 'own',
      action: 'ping',
      takesTag: true,
      kind: 'other',
      serve: lazy(async () => (await import('./routes/session.ts')).serveSession),
    },
  ],
  [
    '/api/v2/resources',
    {
      ...statement(
        ['GET'],
        lazy(async () => (await import('./v2/authorizations.ts')).serveResourceTypes),
      ),
      action: 'resources',
    },
  ],
  ['/api/v2/signin', statement(['POST'], onboarding('serveSignIn'))],
  ['/api/v2/signout', statement(['POST'], onboarding('serveSignOut'))],
  [
    '/api/v1/changes',
    { methods: ['GET'], access: 'credentials', action: 'query', kind: 'statement', serve: serveChanges },
  ],
  ['/ping', PING],
  ['/status', STATUS],
  ['/metrics', { ...monitoring(serveMetrics), methods: ['GET', 'HEAD'] }],
  ['/stats', monitoring(serveStats)],
  ['/debug/vars', debugCounters(serveDebugVars)],
  ['/api/v1/continuous-queries', monitoring(serveContinuousQueries)],
  ['/debug/requests', debugCounters(serveDebugRequests)],
  [CHECKPOINTS_PATH, CHECKPOINTS],
  ['/api/v1/top', api('monitor', ['GET'], serveSample)],
  ['/api/v1/cluster', CLUSTER],
  ['/api/v1/cluster/cancel', control(['POST'], serveCancelOnNode)],
  [
    TOKENS_PATH,
    api(({ req }) => (req.method === 'PATCH' ? 'operate' : 'admin'), ['GET', 'POST', 'PATCH', 'DELETE'], serveTokens),
  ],
  [ALIASES_PATH, api(({ req }) => (req.method === 'GET' ? 'query' : 'admin'), ['GET', 'POST'], serveAliases)],
  [
    VERSION_PATH,
    {
      ...control(
        ['GET', 'POST'],
        lazy(async () => (await import('./routes/influxdb-version.ts')).serveInfluxdbVersion),
      ),
      action: ({ req }) => (req.method === 'GET' ? 'admin' : 'operate'),
    },
  ],
  [HASHES_PATH, api('backup', ['GET'], serveHashes)],
  ['/api/v1/log', api('backup', ['GET', 'POST', 'DELETE'], serveLog)],
  ['/api/v1/backups', api('backup', ['GET', 'POST'], serveBackups)],
  ['/api/v1/unfinished-restores', api('operate', ['POST', 'DELETE'], serveUnfinishedRestores)],
  [DELETE_MARK_PATH, api('query', ['POST'], serveDeleteMark)],
  ['/api/v1/write-pauses', api('operate', ['POST', 'PATCH', 'DELETE'], serveWritePauses)],
  [MOVE_PATH, api('operate', ['GET', 'POST'], serveMove)],
  ['/api/v1/clickhouse/backup', api('backup', ['GET', 'POST'], serveClickHouseBackup)],
  ['/api/v1/clickhouse/shards', api('operate', ['POST'], serveAddShards)],
  ['/api/v1/events', api('monitor', ['GET'], serveEvents)],
  ['/api/v1/jobs', api('monitor', ['GET'], serveJobs)],
  ['/api/v1/jobs/cancel', control(['POST'], serveCancelJob)],
  ['/api/v1/statements', api('monitor', ['GET'], serveStatements)],
  ['/api/v1/statements/forget', control(['POST'], serveForgetStatements)],
  ['/api/v1/measurements', { ...api('statistics', ['GET'], serveMeasurements), takesTag: true }],
  ['/api/v1/columns', { ...api('statistics', ['GET'], serveColumns), takesTag: true }],
  [EFFECT_PATH, { ...api('query', ['POST'], serveEffect), kind: 'statement' }],
  ['/api/v1/faults', control(['GET', 'POST', 'DELETE'], serveFaults)],
  ['/api/v1/compact', control(['POST'], serveCompact)],
  [
    '/health',
    { methods: ['GET', 'HEAD'], access: 'ping', action: 'ping', takesTag: true, kind: 'other', serve: serveHealth },
  ],
  ['/health/ready', READY],
  ['/ready', READY],
])
