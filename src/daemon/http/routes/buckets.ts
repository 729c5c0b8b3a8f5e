/**
 * `/api/v2/buckets`, which InfluxDB has since 1.10: lists, creates, changes and drops retention policies. Each change but a
 * rename is one InfluxQL statement, with its privileges and errors.
 * A user sees the buckets of the databases that SHOW DATABASES lists.
 */

import { quoteName } from '../../../engine/client.js'
import {
  bucketIdOf,
  findBucket,
  findRenamed,
  HyperbyteError,
  listBuckets,
  type NamedBucket,
} from '../../../engine/index.js'
import type { Identity } from '../../auth/identity.js'
import { visibilityOf } from '../../auth/query-authorizer.js'
import { bucketOf, isOfVersion1, parseBucketOrder } from '../bucket-documents.js'
import type { Exchange } from '../exchange.js'
import { refuseUnread } from '../refuse-unread.js'
import { renameBucket } from '../rename-bucket.js'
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
  const part = /(?:%2f[^/]*|buckets\/[\da-f]{16})\/(labels|members|owners)(\/|$)/i.exec(exchange.path)?.[1]
  if (part !== undefined) return refuseUnread(exchange, 405, `buckets have no ${part} here`)
  await answer(context, exchange, identity, async (call) => {
    const id = decodeId(exchange.path.slice(BUCKETS_PATH.length + 1))
    const bucket = requireBucket(call, id)
    if (exchange.req.method === 'GET') return exchange.json(200, JSON.stringify(bucketOf(bucket)))
    const database = bucket.database.name
    const policy = `RETENTION POLICY ${quoteName(bucket.policy.name)} ON ${quoteName(database)}`
    if (exchange.req.method === 'PATCH') return await change(call, bucket, policy)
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
  const [id, name] = [exchange.param('id'), nameOf(call, exchange.param('name'))]
  const found = visibleBuckets(call)
    .filter((bucket) => (name === '' || bucket.name === name) && (id === '' || hasId(bucket, id)))
    .map(bucketOf)
  const after = exchange.param('after')
  const skippedCount = after === '' ? 0 : found.findIndex(({ id }) => id === after) + 1
  if (after !== '' && skippedCount === 0) throw notFound(after)
  const start = skippedCount + countOf(exchange, 'offset', 0)
  exchange.json(200, JSON.stringify({ buckets: found.slice(start, start + countOf(exchange, 'limit', LIMIT_DEFAULT)) }))
}

/** As in a write, `db/` means the default policy. */
function nameOf({ context }: Call, name: string): string {
  return name.endsWith('/')
    ? name + (context.engine.catalog.database(name.slice(0, -1))?.defaultRetentionPolicy ?? '')
    : name
}

async function create(call: Call): Promise<void> {
  const { context, exchange, identity, body } = call
  const { name, rp, everySeconds, shardSeconds } = parseBucketOrder(body)
  const [database, ...rest] = name.split('/')
  if (database === '') throw new HyperbyteError('invalid', 'name must be DATABASE/POLICY')
  const existing = context.engine.catalog.database(database)
  const policy = rest.join('/') || rp || existing?.defaultRetentionPolicy || 'autogen'
  if (rp !== '' && rp !== policy) throw new HyperbyteError('invalid', 'name and rp have different policies')
  refuseFormerNames(call, [name, `${database}/${policy}`])
  const durations = `DURATION ${everySeconds ?? 0}s REPLICATION 1 SHARD DURATION ${shardSeconds}s`
  const text =
    existing === undefined
      ? `CREATE DATABASE ${quoteName(database)} WITH ${durations} NAME ${quoteName(policy)}`
      : `CREATE RETENTION POLICY ${quoteName(policy)} ON ${quoteName(database)} ${durations}`
  await runChange(context, exchange, identity, { text, database })
  const plain = name === database ? findBucket(context.engine.catalog.meta, name) : undefined
  const created = plain?.policy.name === policy ? plain : requireBucket(call, `${database}/${policy}`)
  exchange.json(201, JSON.stringify(bucketOf(created)))
}

/** CREATE accepts a policy that exists, so the client would take the renamed bucket for a new one. */
function refuseFormerNames({ context: { engine }, identity }: Call, names: readonly string[]): void {
  const [renamed] = names.flatMap((name) => findRenamed(engine.catalog.meta, name) ?? [])
  if (renamed === undefined || !visibilityOf(identity, engine.catalog)(renamed.database.name)) return
  throw new HyperbyteError('conflict', `the bucket ${renamed.name} is still stored as ${names[0]}; choose another name`)
}

async function change(call: Call, bucket: NamedBucket, policy: string) {
  const { name, everySeconds, shardSeconds } = parseBucketOrder(call.body)
  if (everySeconds === null && (name === '' || (name === bucket.name && isOfVersion1(bucket))))
    throw new HyperbyteError('invalid', 'only the name and the retentionRules of a bucket can be changed')
  // The name comes first, so that a refused request never shortens the retention.
  if (name !== '' && name !== bucket.name) await renameBucket(call.context, call.exchange, call.identity, bucket, name)
  if (everySeconds !== null) {
    const text = `ALTER ${policy} DURATION ${everySeconds}s${shardSeconds === 0 ? '' : ` SHARD DURATION ${shardSeconds}s`}`
    await runChange(call.context, call.exchange, call.identity, { text, database: bucket.database.name })
  }
  call.exchange.json(200, JSON.stringify(bucketOf(requireBucket(call, bucketIdOf(bucket)))))
}

/** The entries `db/rp` come first, where clients of 1.x page through them. */
export function visibleBuckets({ context: { engine }, identity }: Pick<Call, 'context' | 'identity'>): NamedBucket[] {
  const isVisible = visibilityOf(identity, engine.catalog)
  return listBuckets(engine.catalog.meta)
    .filter(({ database }) => isVisible(database.name))
    .sort((a, b) => Number(isOfVersion1(b)) - Number(isOfVersion1(a)))
}

export function requireBucket(call: Pick<Call, 'context' | 'identity'>, id: string): NamedBucket {
  const bucket = visibleBuckets(call).find((each) => hasId(each, id))
  if (bucket === undefined) throw notFound(id)
  return bucket
}

function hasId(bucket: NamedBucket, id: string): boolean {
  return id === (id.includes('/') ? bucket.name : bucketIdOf(bucket))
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
