/**
 * `/api/v2/buckets`, which InfluxDB has since 1.10: lists, creates, changes and drops retention policies. Each change is one
 * InfluxQL statement, with its privileges and errors. A user sees the buckets of the databases that SHOW DATABASES lists.
 */

import { quoteName } from '../../../engine/client.js'
import { HyperbyteError } from '../../../engine/index.js'
import type { Identity } from '../../auth/identity.js'
import { visibilityOf } from '../../auth/query-authorizer.js'
import { type BucketDocument, bucketOf, parseBucketOrder } from '../bucket-documents.js'
import type { Exchange } from '../exchange.js'
import { refuseUnread } from '../refuse-unread.js'
import { runChange } from '../run-change.js'
import type { ServerContext } from '../server-context.js'
import { readQueryBody } from './query.js'

export const BUCKETS_PATH = '/api/v2/buckets'

const LIMIT_DEFAULT = 100

interface Call {
  readonly context: ServerContext
  readonly exchange: Exchange
  readonly identity: Identity
  readonly body: Uint8Array
}

export function serveBuckets(context: ServerContext, exchange: Exchange, identity: Identity): Promise<void> {
  return answer(context, exchange, identity, exchange.req.method === 'GET' ? list : create)
}

/** `/api/v2/buckets/ID`. */
export async function serveBucket(context: ServerContext, exchange: Exchange, identity: Identity): Promise<void> {
  const part = /%2f[^/]*\/(labels|members|owners)(\/|$)/i.exec(exchange.path)?.[1]
  if (part !== undefined) return refuseUnread(exchange, 405, `buckets have no ${part} here`)
  await answer(context, exchange, identity, async (call) => {
    const id = decodeId(exchange.path.slice(BUCKETS_PATH.length + 1))
    const bucket = findBucket(call, id)
    if (exchange.req.method === 'GET') return exchange.json(200, JSON.stringify(bucket))
    const database = id.slice(0, -bucket.rp.length - 1)
    const policy = `RETENTION POLICY ${quoteName(bucket.rp)} ON ${quoteName(database)}`
    if (exchange.req.method === 'PATCH') return await change(call, { id, database, policy })
    await runChange(context, exchange, identity, { text: `DROP ${policy}`, database })
    exchange.noContent()
  })
}

async function answer(
  context: ServerContext,
  exchange: Exchange,
  identity: Identity,
  serve: (call: Call) => void | Promise<void>,
): Promise<void> {
  if (identity.kind === 'anonymous')
    return refuseUnread(exchange, 403, 'create admin user first or disable authentication')
  const body = await readQueryBody(context, exchange)
  if (body === null) return
  // The statement depends on the databases that exist. A read may be stale, as any query.
  const doubt = exchange.req.method === 'GET' ? null : await context.settings.cluster?.learnNames()
  if (doubt) return exchange.error(503, doubt)
  await serve({ context, exchange, identity, body })
}

function list(call: Call): void {
  const { exchange } = call
  const names = [exchange.param('id'), idOfName(call, exchange.param('name'))].filter((name) => name !== '')
  const found = visibleBuckets(call).filter(({ id }) => names.every((name) => name === id))
  const after = exchange.param('after')
  const skippedCount = after === '' ? 0 : found.findIndex(({ id }) => id === after) + 1
  if (after !== '' && skippedCount === 0) throw notFound(after)
  const start = skippedCount + countOf(exchange, 'offset', 0)
  exchange.json(200, JSON.stringify({ buckets: found.slice(start, start + countOf(exchange, 'limit', LIMIT_DEFAULT)) }))
}

/** As in a write, the name of a database means its default policy. */
function idOfName({ context }: Call, name: string): string {
  const [database, ...rest] = name.split('/')
  const policy = context.engine.catalog.database(database)?.defaultRetentionPolicy
  return policy && rest.join('/') === '' ? `${database}/${policy}` : name
}

async function create(call: Call): Promise<void> {
  const { context, exchange, identity, body } = call
  const { name, rp, everySeconds, shardSeconds } = parseBucketOrder(body)
  const [database, ...rest] = name.split('/')
  if (database === '') throw new HyperbyteError('invalid', 'name must be DATABASE/POLICY')
  const existing = context.engine.catalog.database(database)
  const policy = rest.join('/') || rp || existing?.defaultRetentionPolicy || 'autogen'
  if (rp !== '' && rp !== policy) throw new HyperbyteError('invalid', 'name and rp have different policies')
  const durations = `DURATION ${everySeconds ?? 0}s REPLICATION 1 SHARD DURATION ${shardSeconds}s`
  const text =
    existing === undefined
      ? `CREATE DATABASE ${quoteName(database)} WITH ${durations} NAME ${quoteName(policy)}`
      : `CREATE RETENTION POLICY ${quoteName(policy)} ON ${quoteName(database)} ${durations}`
  await runChange(context, exchange, identity, { text, database })
  exchange.json(201, JSON.stringify(findBucket(call, `${database}/${policy}`)))
}

async function change(call: Call, { id, database, policy }: Record<'id' | 'database' | 'policy', string>) {
  const { name, everySeconds, shardSeconds } = parseBucketOrder(call.body)
  if (name !== '' && name !== id) throw new HyperbyteError('invalid', 'a bucket cannot be renamed')
  if (everySeconds === null) throw new HyperbyteError('invalid', 'only the retentionRules of a bucket can be changed')
  const text = `ALTER ${policy} DURATION ${everySeconds}s${shardSeconds === 0 ? '' : ` SHARD DURATION ${shardSeconds}s`}`
  await runChange(call.context, call.exchange, call.identity, { text, database })
  call.exchange.json(200, JSON.stringify(findBucket(call, id)))
}

function visibleBuckets({ context: { engine }, identity }: Call): BucketDocument[] {
  const isVisible = visibilityOf(identity, engine.catalog)
  return [...engine.catalog.meta.databases.values()]
    .filter(({ name }) => isVisible(name))
    .flatMap(({ name, retentionPolicies }) => retentionPolicies.map((policy) => bucketOf(name, policy)))
}

function findBucket(call: Call, id: string): BucketDocument {
  const bucket = visibleBuckets(call).find((each) => each.id === id)
  if (bucket === undefined) throw notFound(id)
  return bucket
}

function notFound(id: string): HyperbyteError {
  return new HyperbyteError('database-not-found', `bucket not found: ${JSON.stringify(id)}`)
}

function decodeId(text: string): string {
  try {
    return decodeURIComponent(text)
  } catch {
    throw notFound(text)
  }
}

function countOf(exchange: Exchange, name: string, fallback: number): number {
  const text = exchange.param(name)
  if (!/^\d*$/.test(text)) throw new HyperbyteError('invalid', `${name} must be a whole number, at least 0`)
  return text === '' ? fallback : Number(text)
}
