/** Who may use each route and listener of a server with authentication. A new route, method or listener needs a row here. */

import { createHmac } from 'node:crypto'
import { once } from 'node:events'
import { type IncomingMessage, request } from 'node:http'
import path from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { INPUT_KINDS } from '../../src/config/inputs/input-options.js'
import { CONFIG_KEYS } from '../../src/config/option-table.js'
import { findRoute, PREFIX_ROUTES, ROUTES } from '../../src/daemon/http/route-table.js'
import type { TestEngine } from '../engine/open-test-engine.js'
import { openFilledEngine, openTestPostgres, stateOf, type TestPostgres } from './postgres/open-test-postgres.js'

/** `read` and `write` have that privilege on `db`. */
const CLIENTS = ['no login', 'wrong', 'expired', 'read', 'write', 'admin'] as const
type Client = (typeof CLIENTS)[number]

const DELETION = '{"start":"2000-01-01T00:00:00Z","stop":"2000-01-02T00:00:00Z"}'
/** One query for the milliseconds 1 to 2, in protobuf, as one literal of Snappy. */
const REMOTE_READ = encodeURIComponent('\x06\x14\x0a\x04\x08\x01\x10\x02')
const CHECKPOINT = `/api/v1/checkpoints/${'0'.repeat(32)}`

/**
 * The status for each client, then method, target and URL-encoded body. Any status but 401 and 403 means that the client was let in: some
 * requests are incomplete, so that they change nothing.
 */
const HTTP = `
  401 401 401 403 204 204  POST /write?db=db m v=1
  401 401 401 403 204 204  POST /api/v2/write?bucket=db m v=1
  401 401 401 403 204 204  POST /api/v1/prom/write?db=db
  401 401 401 200 403 200  POST /api/v1/prom/read?db=db ${REMOTE_READ}
  401 401 401 403 200 200  POST /api/v2/delete?bucket=db ${DELETION}
  401 401 401 200 403 200  GET /query?db=db&q=SELECT+*+FROM+cpu
  401 401 401 403 403 200  POST /query {"query":"CREATE DATABASE other"}
  401 401 401 200 400 200  GET /sql?db=db&q=SELECT+*+FROM+cpu
  401 401 401 200 400 200  POST /sql?db=db SELECT * FROM cpu
  401 401 401 403 403 403  POST /api/v2/query
  401 401 401 400 403 400  GET /api/v1/changes?db=db
  401 401 401 403 403 400  GET /api/v1/changes?db=other
  401 401 401 403 403 400  GET /api/v1/changes
  401 401 401 200 200 200  GET /api/v2/buckets
  401 401 401 403 403 201  POST /api/v2/buckets {"name":"db/new"}
  401 401 401 200 200 200  GET /api/v2/buckets/db%2Fnew
  401 401 401 404 404 200  GET /api/v2/buckets/other%2Fautogen
  401 401 401 403 403 200  PATCH /api/v2/buckets/db%2Fnew {"retentionRules":[]}
  401 401 401 403 204 404  DELETE /api/v2/buckets/db%2Fnew
  204 204 204 204 204 204  GET /ping
  204 204 204 204 204 204  HEAD /ping
  204 204 204 204 204 204  GET /status
  204 204 204 204 204 204  HEAD /status
  200 200 200 200 200 200  GET /health
  200 200 200 200 200 200  GET /health/ready
  200 200 200 200 200 200  HEAD /health/ready
  200 200 200 200 200 200  GET /ready
  200 200 200 200 200 200  HEAD /ready
  401 401 401 200 200 200  GET /metrics
  401 401 401 200 200 200  GET /stats
  401 401 401 200 200 200  GET /debug/vars
  401 401 401 200 200 200  GET /debug/requests?seconds=0
  401 401 401 200 200 200  GET /api/v1/continuous-queries
  401 401 401 403 403 200  GET /api/v1/top
  401 401 401 403 403 404  GET /api/v1/cluster
  401 401 401 403 403 404  POST /api/v1/cluster
  401 401 401 403 403 200  GET /api/v1/log
  401 401 401 403 403 400  POST /api/v1/log
  401 401 401 403 403 200  GET /api/v1/backups
  401 401 401 403 403 400  POST /api/v1/backups
  401 401 401 403 403 400  GET /api/v1/clickhouse/backup
  401 401 401 403 403 400  POST /api/v1/clickhouse/backup
  401 401 401 403 403 200  GET /api/v1/events
  401 401 401 403 403 200  GET /api/v1/jobs
  401 401 401 403 403 409  POST /api/v1/jobs/cancel?id=99
  401 401 401 403 403 409  POST /api/v1/cluster/cancel?node=1&query=99
  401 401 401 403 403 200  GET /api/v1/statements
  401 401 401 403 403 200  POST /api/v1/statements/forget
  401 401 401 403 403 200  GET /api/v1/measurements?db=db
  401 401 401 403 403 200  GET /api/v1/columns?db=db&measurement=cpu
  401 401 401 403 403 404  GET /api/v1/faults
  401 401 401 403 403 404  POST /api/v1/faults
  401 401 401 403 403 404  DELETE /api/v1/faults
  401 401 401 403 403 200  POST /api/v1/compact
  401 401 401 403 403 404  GET /api/v1/debug/nothing
  401 401 401 403 403 404  POST /api/v1/debug/nothing
  401 401 401 403 403 400  GET /api/v1/debug/tier
  401 401 401 403 403 400  GET /api/v1/debug/tier-owners
  401 401 401 403 403 400  POST /api/v1/debug/tier-move
  401 401 401 403 403 400  POST /api/v1/debug/tier-recall
  401 401 401 403 403 400  POST /api/v1/debug/tier-claim
  401 401 401 403 403 400  POST /api/v1/debug/tier-purge
  401 401 401 403 403 201  POST /api/v1/checkpoints
  401 401 401 403 403 405  GET /api/v1/checkpoints
  401 401 401 403 403 405  DELETE /api/v1/checkpoints
  401 401 401 403 403 404  GET ${CHECKPOINT}
  401 401 401 403 403 404  POST ${CHECKPOINT}
  401 401 401 403 403 404  DELETE ${CHECKPOINT}
`

const ROWS = HTTP.trim()
  .split('\n')
  .map((line) => {
    const [, statuses, method, target, body = ''] = /^\s*([\d ]+?) +([A-Z]+) (\S+) ?(.+)?$/.exec(line)!
    return { statuses, method, target, body: decodeURIComponent(body) }
  })

/** By the option or section that opens them. Null: users do not log in there. */
const LISTENERS: Record<string, { outcomes: string; ask: (client: Client) => Promise<unknown> } | null> = {
  'http.bind-address': { outcomes: '401 401 401 200 403 200', ask: (client) => selectWithPassword(client) },
  'http.bind-socket': { outcomes: '401 401 401 200 403 200', ask: (client) => selectWithPassword(client, socketPath) },
  'postgres.bind-address': { outcomes: '28P01 28P01 28P01 ok 3D000 ok', ask: selectOverPostgres },
  // Nodes prove that they know cluster.secret.
  'cluster.bind-address': null,
  // These protocols have no login, so other machines reach them only with `insecure = true`.
  udp: null,
  graphite: null,
  collectd: null,
  opentsdb: null,
}

const SECRET = 's'.repeat(32)
let db: TestEngine
let both: TestPostgres
let socketPath: string

beforeAll(async () => {
  db = await openFilledEngine()
  await db.ask("CREATE USER admin WITH PASSWORD 'secret' WITH ALL PRIVILEGES")
  for (const name of ['read', 'write']) {
    await db.ask(`CREATE USER "${name}" WITH PASSWORD 'secret'`)
    await db.ask(`GRANT ${name} ON db TO "${name}"`)
  }
  socketPath = path.join(db.dataDir, 'http.sock')
  const unixSocket = { path: socketPath, mode: 0o600, group: '' }
  both = await openTestPostgres(db, { isAuthEnabled: true }, { sharedSecret: SECRET, unixSocket })
})

afterAll(async () => {
  await both.close()
  await db.remove()
})

const userOf = (client: Client) => (client === 'read' || client === 'write' ? client : 'admin')

/** Routes get tokens, because the server slows down a client with many wrong passwords. */
function tokenOf(client: Client): string {
  const claims = { username: userOf(client), exp: client === 'expired' ? 1 : 2 ** 32 }
  const signed = [{ alg: 'HS256' }, claims]
    .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
    .join('.')
  return `${signed}.${createHmac('sha256', client === 'wrong' ? 'other' : SECRET)
    .update(signed)
    .digest('base64url')}`
}

function passwordOf(client: Client): string {
  return client === 'wrong' ? 'guess' : client === 'expired' ? tokenOf(client) : 'secret'
}

async function send(client: Client, authorization: string, row: Omit<(typeof ROWS)[0], 'statuses'>, socket?: string) {
  const headers = client === 'no login' ? {} : { authorization }
  const sent = request(both.httpUrl + row.target, { method: row.method, headers, socketPath: socket }).end(row.body)
  const [response] = (await once(sent, 'response')) as [IncomingMessage]
  return { status: response.statusCode, text: Buffer.concat(await response.toArray()).toString() }
}

async function selectWithPassword(client: Client, socket?: string) {
  const row = { method: 'GET', target: '/query?db=db&q=SELECT+*+FROM+cpu', body: '' }
  return (await send(client, `Token ${userOf(client)}:${passwordOf(client)}`, row, socket)).status
}

async function selectOverPostgres(client: Client): Promise<string> {
  const login =
    client === 'no login' ? { user: 'nobody', password: '-' } : { user: userOf(client), password: passwordOf(client) }
  const state = await stateOf(both.connect(login).then((session) => session.query('SELECT * FROM cpu')))
  return state === 'no error' ? 'ok' : state
}

async function outcomesOf(ask: (client: Client) => Promise<unknown>): Promise<string> {
  const outcomes: unknown[] = []
  for (const client of CLIENTS) outcomes.push(await ask(client))
  return outcomes.join(' ')
}

test('every method of every route has a row, and so has every listener', () => {
  const missing = [...ROUTES, ...PREFIX_ROUTES].flatMap(([place, route]) => {
    const rows = ROWS.filter(({ target }) => findRoute(target.split('?')[0]) === route)
    const own = rows.filter(({ target }) => target.split('?')[0] === place || PREFIX_ROUTES.has(place))
    const methods = route.methods.filter((name) => name !== 'OPTIONS' && own.every(({ method }) => method !== name))
    return methods.map((method) => `${method} ${place}`)
  })
  expect(missing).toEqual([])
  expect(Object.keys(LISTENERS).sort()).toEqual(
    [...CONFIG_KEYS.filter((key) => /\.bind-/.test(key)), ...INPUT_KINDS].sort(),
  )
})

test.each(ROWS)('$method $target gets $statuses', async (row) => {
  const ask = async (client: Client) => (await send(client, `Bearer ${tokenOf(client)}`, row)).status
  expect(await outcomesOf(ask)).toBe(row.statuses)
})

test.each(Object.keys(LISTENERS).filter((key) => LISTENERS[key]))(
  'the listener of %s checks passwords',
  async (key) => {
    const { ask, outcomes } = LISTENERS[key]!
    expect(await outcomesOf(ask)).toBe(outcomes)
  },
)

test.each(['/stats', '/metrics', '/api/v2/buckets'])('%s names only the databases of the user', async (target) => {
  await db.ask('CREATE DATABASE hidden')
  const textFor = async (client: Client) =>
    (await send(client, `Bearer ${tokenOf(client)}`, { method: 'GET', target, body: '' })).text
  expect(await textFor('admin')).toContain('hidden')
  expect(await textFor('read')).not.toContain('hidden')
})
