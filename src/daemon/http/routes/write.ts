/**
 * `/write` and `/api/v2/write`: runs the checks in InfluxDB's order, then reads the body, then writes. The status
 * follows Telegraf: it keeps a batch on 5xx and discards it on 4xx, so only a write that can never succeed gets a 4xx.
 */

import {
  type AskedConsistency,
  aliasesOf,
  type Engine,
  findBucketById,
  findRenamed,
  HyperbyteError,
  isAlias,
  type MetaState,
  type Precision,
  type WriteFormat,
} from '../../../engine/index.js'
import { checkWrite } from '../../auth/check-write.js'
import type { Identity } from '../../auth/identity.js'
import { may } from '../../auth/may.js'
import { refusalOfBug, refusalOfError, refusalOfWrite } from '../../clients/refusal.js'
import { createOnWrite } from '../create-on-write.js'
import type { Exchange } from '../exchange.js'
import { type BodyOutcome, INCOMPLETE_BODY, readBody } from '../read-body.js'
import { plainAddress } from '../record-client.js'
import { refuseUnread } from '../refuse-unread.js'
import type { ServerContext } from '../server-context.js'
import { STATUS_OF_ERROR } from '../status-of-error.js'

export interface WriteTarget {
  readonly database: string
  readonly retentionPolicy: string
  readonly precision: Precision
  readonly isAlias?: boolean
}

export type TargetOutcome =
  | { readonly kind: 'target'; readonly target: WriteTarget }
  | { readonly kind: 'refused'; readonly status: number; readonly text: string }

const V1_PRECISIONS: ReadonlyMap<string, Precision> = new Map<string, Precision>([
  ['', 'n'],
  ['n', 'n'],
  ['ns', 'n'],
  ['u', 'u'],
  ['ms', 'ms'],
  ['s', 's'],
  ['m', 'm'],
  ['h', 'h'],
])

const V2_PRECISIONS: ReadonlyMap<string, Precision> = new Map<string, Precision>([
  ['', 'n'],
  ['ns', 'n'],
  ['us', 'u'],
  ['ms', 'ms'],
  ['s', 's'],
])

/** Undefined: that of the cluster. */
const CONSISTENCY_LEVELS: ReadonlyMap<string, AskedConsistency | undefined> = new Map([
  ['', undefined],
  ['any', 'any'],
  ['one', 'one'],
  ['quorum', 'quorum'],
  ['all', 'all'],
])

export function readV1Target(exchange: Exchange): TargetOutcome {
  const precisionText = exchange.param('precision')
  const precision = V1_PRECISIONS.get(precisionText)
  if (precision === undefined) {
    return refuse(400, `invalid precision ${JSON.stringify(precisionText)} (use n, u, ms, s, m or h)`)
  }
  const database = exchange.param('db')
  if (database === '') return refuse(400, 'database is required')
  return { kind: 'target', target: { database, retentionPolicy: exchange.param('rp'), precision } }
}

export function readV2Target(exchange: Exchange, meta: MetaState): TargetOutcome {
  const precisionText = exchange.param('precision')
  const precision = V2_PRECISIONS.get(precisionText)
  if (precision === undefined) {
    return refuse(400, `invalid precision ${JSON.stringify(precisionText)} (use ns, us, ms or s)`)
  }
  const bucket = readBucket(exchange, meta)
  return bucket.kind === 'refused'
    ? bucket
    : {
        kind: 'target',
        target: {
          database: bucket.database,
          retentionPolicy: bucket.retentionPolicy,
          precision,
          isAlias: bucket.isAlias,
        },
      }
}

type Refused = Extract<TargetOutcome, { kind: 'refused' }>

export interface Bucket {
  readonly kind: 'bucket'
  readonly database: string
  /** '' = the bucket names none. */
  readonly retentionPolicy: string
  /** The request has the name or the ID of an alias, so it gets the behavior of 2.x where 1.x differs. */
  readonly isAlias: boolean
}

/** The parameter is an alias, `db`, `db/rp` or an ID. */
export function readBucket(exchange: Exchange, meta: MetaState): Bucket | Refused {
  const bucket = exchange.param('bucket') || exchange.param('bucketID')
  const known = aliasesOf(meta).get(bucket) ?? (meta.databases.has(bucket) ? undefined : findBucketById(meta, bucket))
  if (known !== undefined)
    return {
      kind: 'bucket',
      database: known.database.name,
      retentionPolicy: known.policy.name,
      isAlias: isAlias(known),
    }
  if (findRenamed(meta, bucket)) return refuse(404, `bucket not found: ${JSON.stringify(bucket)}`)
  if (bucket === '') {
    return refuse(404, 'bucket name "" is missing a slash; not in "database/retention-policy" format')
  }
  const slash = bucket.indexOf('/')
  if (slash === 0) {
    return refuse(404, `bucket name ${JSON.stringify(bucket)} is in db/rp form but has an empty database`)
  }
  const database = slash === -1 ? bucket : bucket.slice(0, slash)
  const retentionPolicy = slash === -1 ? '' : bucket.slice(slash + 1)
  return { kind: 'bucket', database, retentionPolicy, isAlias: false }
}

function refuse(status: number, text: string): Refused {
  return { kind: 'refused', status, text }
}

/** `write`: for a route whose body the engine cannot read as it is. */
export async function serveWrite(
  context: ServerContext,
  exchange: Exchange,
  identity: Identity,
  readTarget: (exchange: Exchange, meta: MetaState) => TargetOutcome,
  write: Engine['write'] = (request) => context.engine.write(request),
): Promise<void> {
  const { engine, settings } = context
  const outcome = readTarget(exchange, engine.catalog.meta)
  if (outcome.kind === 'refused') return refuseUnread(exchange, outcome.status, outcome.text)
  let { target } = outcome
  const isMissing = (): boolean => engine.catalog.database(target.database) === undefined
  let refusal = checkWrite(identity, target, engine.catalog.meta)
  if (settings.isDatabaseCreatedOnWrite && refusal === null && isMissing()) await createOnWrite(engine, target.database)
  if (settings.cluster !== undefined && (refusal !== null || isMissing())) {
    const doubt = await settings.cluster.learnNames()
    if (doubt !== null) return refuseUnread(exchange, 503, doubt)
    // The node may have learned an alias.
    const learned = readTarget(exchange, engine.catalog.meta)
    if (learned.kind === 'refused') return refuseUnread(exchange, learned.status, learned.text)
    target = learned.target
    refusal = checkWrite(identity, target, engine.catalog.meta)
  }
  if (isMissing()) return refuseUnread(exchange, 404, databaseNotFound(target.database))
  if (refusal !== null) return refuseUnread(exchange, 403, refusal)

  const {
    bodyBudget,
    bodyBuffers,
    settings: { bodyBytesMax: bytesMax, bodySilenceMsMax: silenceMsMax },
  } = context
  const body = await readBody(exchange.req, { bytesMax, silenceMsMax, budget: bodyBudget, buffers: bodyBuffers })
  if (body.kind !== 'body') return refuseBody(exchange, body)
  try {
    const isRestore = isRestoreByAdmin(exchange, identity)
    await writeBody(context, exchange, { client: clientOf(exchange), isRestore, ...target }, body.body, write)
  } finally {
    context.bodyBudget.give(body.heldBytes)
    context.bodyBuffers.giveBack(body.body)
  }
}

/** No limit of series applies to a restore. For other users the parameter has no effect. */
function isRestoreByAdmin(exchange: Exchange, identity: Identity): boolean {
  return exchange.param('restore') === 'true' && may(identity, 'admin')
}

/** `user@address`, or the address alone without a user. */
function clientOf({ req, user }: Exchange): string {
  const address = plainAddress(req.socket.remoteAddress)
  return user === '' ? address : `${user}@${address}`
}

async function writeBody(
  context: ServerContext,
  exchange: Exchange,
  { isAlias: isOfVersion2, ...target }: WriteTarget & { readonly client: string; readonly isRestore: boolean },
  body: Uint8Array,
  write: Engine['write'],
): Promise<void> {
  const { counts } = context.metrics
  counts.writeBytes += body.length
  if (body.length === 0) return exchange.noContent()
  const level = exchange.param('consistency').toLowerCase()
  if (!CONSISTENCY_LEVELS.has(level)) {
    return exchange.error(400, 'invalid consistency level')
  }
  const format = formatOf(exchange.req.headers['content-type'])
  const consistency = CONSISTENCY_LEVELS.get(level)
  try {
    const outcome = await write({ format, body, nowNs: context.nowNs(), consistency, ...target })
    counts.pointCount += outcome.writtenCount
    counts.rejectedPointCount += outcome.rejectedCount
    exchange.storedPointCount = outcome.writtenCount
    exchange.refusal = refusalOfWrite(outcome)
    if (outcome.message === null) exchange.noContent()
    else if (isOfVersion2 && exchange.refusal?.cause === 'retention')
      exchange.error(422, `failure writing points to database: ${outcome.message}`)
    else exchange.error(400, outcome.message)
  } catch (error) {
    counts.failedWriteCount++
    answerWriteError(exchange, target, error)
  }
}

/** Only our own content types select another format. With any other type the body is line protocol. */
function formatOf(contentType: string | undefined): WriteFormat {
  switch (contentType) {
    case 'application/msgpack':
    case 'application/x-msgpack':
    case 'application/vnd.msgpack':
      return 'msgpack'
    case 'application/vnd.hyperbytedb.columnar-msgpack.v1':
    // The name that our own commands use, because servers of the first release know no other.
    case 'application/vnd.hyperbyte.columnar+msgpack':
      return 'columnar-msgpack'
    default:
      return 'line-protocol'
  }
}

function refuseBody(exchange: Exchange, body: Exclude<BodyOutcome, { kind: 'body' }>): void {
  switch (body.kind) {
    case 'too-large':
      refuseUnread(exchange, 413, 'Request Entity Too Large')
      break
    case 'budget-exhausted':
      refuseUnread(exchange, 503, 'too many request bodies in memory, try again')
      break
    case 'bad-gzip':
      exchange.error(400, body.text)
      break
    case 'gone':
      exchange.error(400, INCOMPLETE_BODY)
  }
}

function answerWriteError(exchange: Exchange, target: WriteTarget, error: unknown): void {
  if (!(error instanceof HyperbyteError)) {
    exchange.refusal = refusalOfBug(error)
    exchange.error(500, 'write failed')
    return
  }
  const status = STATUS_OF_ERROR[error.code]
  exchange.refusal = refusalOfError(error)
  exchange.error(status, error.code === 'database-not-found' ? databaseNotFound(target.database) : error.message)
}

/** When Telegraf reads these words, it creates the database and tries again. */
function databaseNotFound(database: string): string {
  return `database not found: ${JSON.stringify(database)}`
}
