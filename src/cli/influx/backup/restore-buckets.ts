/**
 * Writes the buckets of a backup into a server. A bucket gets back its stored names, its ID and its mappings, so its tokens reach it
 * again. A renamed copy is a new bucket, and so is one whose place or ID another bucket has.
 */

import { join } from 'node:path'
import type { HttpClient } from '../../../client/http-client.ts'
import { listDatabases } from '../../../client/list-schema.ts'
import { runStatement } from '../../../client/run-statement.ts'
import {
  bucketIdOf,
  bucketsIn,
  type Database,
  HyperbyteError,
  type MetaState,
  type NamedBucket,
  SECOND_NS,
} from '../../../engine/index.ts'
import { readHashes } from '../../../operations/backfill/copy-hashes.ts'
import { NO_RENAMES, type Renames } from '../../../operations/backup/selection.ts'
import { listAliases } from '../../../operations/metadata/copy-aliases.ts'
import { nameBuckets } from '../../../operations/restore/bucket-names.ts'
import { printGrant } from '../../../operations/restore/plan-grants.ts'
import { restoreDirectory } from '../../../operations/restore/restore-directory.ts'
import { restoreRows } from '../../../operations/restore/restore-rows.ts'
import { TargetDatabases } from '../../../operations/restore/target-databases.ts'
import { describeLosses, isPartial } from '../../backup/print-restored.ts'
import { checkpointsOf, withStagedEngine } from '../../backup/run-restore-command.ts'
import { log } from '../../log/command-log.ts'
import { formatCounted } from '../../progress/format-quantity.ts'
import { failure } from '../failure.ts'
import { type ListedBucket, locateBucket } from './locate-bucket.ts'
import type { BucketJob, SavedSource } from './saved-server.ts'

export interface BucketRestoreJob extends BucketJob {
  readonly client: HttpClient
  /** '' keeps the name. */
  readonly newName: string
  readonly isFull: boolean
}

interface Placement {
  /** The restore takes the whole databases of the buckets. */
  readonly isEntire: boolean
  readonly renames: Renames
  /** Those that this restore has created. */
  readonly emptyDatabases: readonly string[]
}

const BUCKETS = '/api/v2/buckets'
const NONE = 'NO PRIVILEGES'

/** A bucket, and the backup that it comes from. */
interface Part {
  readonly source: SavedSource
  readonly bucket: NamedBucket
}

/** The buckets of one restore of rows. With `isEntire`, it takes their whole databases. */
interface Group {
  readonly source: SavedSource
  readonly buckets: readonly NamedBucket[]
  readonly isEntire: boolean
}

/** The steps, in their order. */
interface BucketsPlan {
  /** Create these empty. A continuous query comes with the first bucket of its database, and may name the others. */
  readonly prepared: readonly NamedBucket[]
  /** Write these to their stored places. */
  readonly groups: readonly Group[]
  /** The server lacked the databases of these. Give them their default policies and privileges. */
  readonly created: readonly Part[]
  /** Write these to new buckets. They come last, because they could take the place of another one. */
  readonly copies: readonly Part[]
}

export async function refuseExisting(
  sources: readonly SavedSource[],
  { client, newName }: BucketRestoreJob,
): Promise<void> {
  for (const bucket of sources.flatMap(({ buckets }) => buckets)) {
    const name = newName || bucket.name
    if (!(await hasBucket(client, { name }))) continue
    throw failure(
      `bucket with name ${name} already exists, so nothing is restored`,
      'delete it, choose a bucket with --bucket NAME --new-bucket OTHER, or replace everything with --full',
    )
  }
}

/** Throws unless the scratch folder has room for each source. The restore unpacks one at a time. */
export async function checkRoom(sources: readonly SavedSource[], { scratch, pace }: BucketRestoreJob): Promise<void> {
  for (const { repository, manifest, buckets } of sources.filter(({ buckets }) => buckets.length > 0)) {
    const databases = [...new Set(buckets.map(({ database }) => database.name))]
    const retentionPolicies = buckets.length === 1 ? policiesOf(buckets[0], NO_RENAMES) : null
    await restoreDirectory({
      pace,
      store: repository.store,
      choice: { kind: 'id', id: manifest.id },
      selection: { databases, excluded: [], retentionPolicies, start: null, end: null },
      into: join(scratch, 'plan'),
      ifExists: 'replace',
      missingFiles: 'forgotten',
      isStage: true,
      isDryRun: true,
      withEngine: withStagedEngine,
    }).catch((error) => {
      if (!(error instanceof HyperbyteError && error.code === 'no-space')) throw error
      throw failure(`nothing is changed, because ${error.message}`, 'name a directory with more room in TMPDIR')
    })
  }
}

/** Creates the buckets with their names and mappings, so that clients can write before the points are back. */
export async function createEmpty(sources: readonly SavedSource[], { client, pace }: BucketRestoreJob): Promise<void> {
  const target = new TargetDatabases(client)
  const buckets = sources.flatMap((source) => source.buckets)
  for (const bucket of buckets) await target.create(databaseOf(bucket), isDefault(bucket))
  // A name may be that of another database, so all databases come first. The restore of the rows reports refused names.
  const restored = new Set(buckets.map(({ database }) => database.name))
  const naming = { target: client, before: [], isReplaced: false, restored, warn: (text: string) => pace.warn(text) }
  for (const bucket of buckets) await nameBuckets(databaseOf(bucket), naming)
}

function databaseOf({ database, policy }: NamedBucket): Database {
  return { ...database, retentionPolicies: [policy], defaultRetentionPolicy: policy.name }
}

function isDefault({ database, policy }: NamedBucket): boolean {
  return database.defaultRetentionPolicy === policy.name
}

/** Resolves with whether the server has got everything but expired points. */
export async function restoreBuckets(sources: readonly SavedSource[], job: BucketRestoreJob): Promise<boolean> {
  const { client, isFull } = job
  const chosen = sources.flatMap((source) => source.buckets.map((bucket) => ({ source, bucket })))
  const parts = await Promise.all(chosen.map(async (part) => ({ isHome: await hasFreePlace(part, job), ...part })))
  return await runPlan(planBuckets(parts, isFull ? [] : await listDatabases(client)), job)
}

async function runPlan({ prepared, groups, created, copies }: BucketsPlan, job: BucketRestoreJob): Promise<boolean> {
  for (const bucket of prepared) await new TargetDatabases(job.client).create(databaseOf(bucket), false)
  const emptyDatabases = created.map(({ bucket }) => bucket.database.name)
  let isWhole = true
  for (const { source, buckets, isEntire } of groups)
    isWhole = (await writeRows(source, buckets, { isEntire, renames: NO_RENAMES, emptyDatabases }, job)) && isWhole
  for (const { source, bucket } of created) await finishDatabase(bucket.database, source.meta, job)
  for (const part of copies) isWhole = (await writeCopy(part, job)) && isWhole
  return isWhole
}

async function writeCopy({ source, bucket }: Part, job: BucketRestoreJob): Promise<boolean> {
  const { database, retentionPolicy } = await createLike(bucket, job)
  const isAlone = bucketsIn(source.meta, bucket.database).length === 1 && retentionPolicy === bucket.policy.name
  const renames = { database, retentionPolicy: isAlone ? null : retentionPolicy }
  return await writeRows(source, [bucket], { isEntire: isAlone, renames, emptyDatabases: [] }, job)
}

async function hasFreePlace({ source, bucket }: Part, { client, newName, isFull }: BucketRestoreJob) {
  if (isFull) return true
  if (newName || (await hasBucket(client, { id: bucketIdOf(bucket) }))) return false
  const policies = await new TargetDatabases(client).policiesOf(bucket.database.name)
  const isShared = bucketsIn(source.meta, bucket.database).length > 1
  return isShared ? !policies.includes(bucket.policy.name) : policies.length === 0
}

/**
 * A database that was restored in parts has the first one as its default. And the deletion of a bucket has revoked the privileges of
 * its logins for 1.x. A user with the same salted hash is the same user.
 */
async function finishDatabase(database: Database, { users }: MetaState, { client, isFull, pace }: BucketRestoreJob) {
  const target = new TargetDatabases(client)
  const change = await target.defaultPolicyChange(database)
  if (change !== null) await runStatement(client, change)
  const holders = [...users.values()].filter(({ grants }) => (grants.get(database.name) ?? NONE) !== NONE)
  if (isFull || holders.length === 0) return
  const hashes = new Set((await readHashes(client, client)).users.map((user) => user.password_hash))
  const grants = holders
    .filter(({ passwordHash }) => hashes.has(passwordHash))
    .map(({ name, grants }) => ({ user: name, database: database.name, privilege: grants.get(database.name)! }))
  for (const statement of (await target.lacked(grants)).map(printGrant)) {
    await runStatement(client, statement)
    pace.warn(`restored a privilege; if you have revoked it since the backup, revoke it again: ${statement}`)
  }
}

async function hasBucket(client: HttpClient, search: Record<string, string>): Promise<boolean> {
  return ((await client.getJson(BUCKETS, { search })) as { buckets: unknown[] }).buckets.length > 0
}

async function createLike({ name, policy }: NamedBucket, { client, newName, pace }: BucketRestoreJob) {
  const rule = {
    everySeconds: Number(policy.durationNs / SECOND_NS),
    shardGroupDurationSeconds: Number(policy.shardGroupDurationNs / SECOND_NS),
  }
  const body = JSON.stringify({ name: newName || name, description: policy.description, retentionRules: [rule] })
  const created = (await client.askApi('POST', BUCKETS, 0, body)) as ListedBucket
  if (!newName) pace.warn(`${name} gets a new ID and no mappings, because another bucket has its ID or its database`)
  return locateBucket(created, await listAliases(client))
}

async function writeRows(
  { stamp, repository, manifest, points }: SavedSource,
  buckets: readonly NamedBucket[],
  { isEntire, renames, emptyDatabases }: Placement,
  { client: target, scratch, pace, newName, isFull }: BucketRestoreJob,
): Promise<boolean> {
  const databases = [...new Set(buckets.map(({ database }) => database.name))]
  const retentionPolicies = isEntire ? null : policiesOf(buckets[0], renames)
  const names = newName || buckets.map(({ name }) => name).join(', ')
  const outcome = await restoreRows({
    target,
    pace,
    renames,
    points,
    store: repository.store,
    choice: { kind: 'id', id: manifest.id },
    ifExists: 'merge',
    selection: { databases, excluded: [], retentionPolicies, start: null, end: null },
    stageIn: scratch,
    isStageRemoved: true,
    emptyDatabases,
    areTasksCarried: isFull,
    areGrantsCarried: true,
    isNewBucket: renames.database !== null,
    withEngine: withStagedEngine,
    openCheckpoint: checkpointsOf(target),
  }).catch((error) => {
    if (!isFull) pace.warn(`before you repeat the restore, delete these buckets if they exist: ${names}`)
    throw error
  })
  const restored = { place: target.name, rowOutcome: outcome, ...outcome }
  for (const loss of describeLosses(restored)) pace.warn(loss)
  log.info(`restored ${formatCounted(outcome.writtenRows, 'row')} of ${stamp} into ${names}`)
  // Any backup of a bucket with a retention soon has expired points.
  return !isPartial({ ...restored, rowOutcome: { ...outcome, expiredRows: 0 } })
}

/** The bucket's policy, and those of its rollups. These cannot follow a policy to another name. */
function policiesOf({ database, policy }: NamedBucket, renames: Renames): string[] {
  const names = new Set([policy.name])
  const rollups = renames.retentionPolicy ? [] : (database.views ?? []).filter(({ definition }) => definition.rollup)
  for (const name of names)
    for (const { definition } of rollups) if (definition.sourcePolicy === name) names.add(definition.targetPolicy)
  return [...names]
}

/**
 * Decides in which order and in which groups `influx restore` writes buckets. Pure.
 * `isHome`: the bucket can get back its stored place and its ID. `present` names the databases of the server.
 */
export function planBuckets(
  parts: readonly (Part & { readonly isHome: boolean })[],
  present: readonly string[],
): BucketsPlan {
  const atHome = parts.filter(({ isHome }) => isHome)
  const created = atHome.filter(({ bucket }) => !present.includes(bucket.database.name))
  return {
    prepared: created.filter((part) => !isEntire(part, atHome)).map(({ bucket }) => bucket),
    groups: [...new Set(atHome.map(({ source }) => source))].flatMap((source) => groupsOf(source, atHome)),
    created,
    copies: parts.filter(({ isHome }) => !isHome),
  }
}

/** Whether all buckets of the part's database go home, and no other backup adds one to it. */
function isEntire({ source, bucket: { database } }: Part, atHome: readonly Part[]): boolean {
  return (
    bucketsIn(source.meta, database).every(({ policy }) => atHome.some(({ bucket }) => bucket.policy === policy)) &&
    atHome.every((other) => other.source === source || other.bucket.database.name !== database.name)
  )
}

/** All entire databases of a backup are one group. Each other bucket is a group of its own. */
function groupsOf(source: SavedSource, atHome: readonly Part[]): Group[] {
  const own = atHome.filter((part) => part.source === source)
  const entire = own.filter((part) => isEntire(part, atHome)).map(({ bucket }) => bucket)
  const single = own.filter(({ bucket }) => !entire.includes(bucket))
  return [
    ...(entire.length > 0 ? [{ source, buckets: entire, isEntire: true }] : []),
    ...single.map(({ bucket }) => ({ source, buckets: [bucket], isEntire: false })),
  ]
}
