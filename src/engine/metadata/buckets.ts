/**
 * The buckets of InfluxDB 2.x. The bucket `db` is the default policy of that database, and `db/rp` is any policy.
 * A policy may also have an alias, which is looked up first. No alias is the name of another policy, or of another
 * database that has policies. A rename changes only the alias, so the points and the privileges stay with their database.
 */

import { createHash } from 'node:crypto'
import { withEntry } from '../domain/collections/layered-map.js'
import { HyperbyteError } from '../domain/errors.js'
import type { Database, MetaState, RetentionPolicy, SetAlias } from './meta-state.js'

/** There is one organization. */
export const ORGANIZATION_ID = '0000000000000001'

const ID = /^[0-9a-f]{16}$/
const ALIAS_NAME = /^\P{Cc}{1,1024}$/u

export interface Bucket {
  readonly name: string
  readonly database: Database
  readonly policy: RetentionPolicy
}

type Aliases = ReadonlyMap<string, Bucket>

const NO_ALIASES: Aliases = new Map()
const aliasIndexes = new WeakMap<MetaState['databases'], Aliases>()

export function findBucket(meta: MetaState, name: string): Bucket | undefined {
  return aliasesOf(meta).get(name) ?? (findRenamed(meta, name) ? undefined : findByOwnName(meta, name))
}

/** The bucket that is stored under `db` or `db/rp`, but has given up that name. */
export function findRenamed(meta: MetaState, ownName: string): Bucket | undefined {
  const database = meta.hasHadAliases && meta.databases.get(ownName.split('/', 1)[0])
  if (!database) return undefined
  for (const policy of database.retentionPolicies) {
    const { alias } = policy
    if (!alias?.renamed || alias.name === database.name) continue
    // With another default policy, the name `db` would otherwise return with the ID that this bucket has kept.
    if (policy === findByOwnName(meta, ownName)?.policy || alias.id === idOfBucketName(ownName))
      return { name: alias.name, database, policy }
  }
  return undefined
}

export function findBucketById(meta: MetaState, id: string): Bucket | undefined {
  return ID.test(id) ? listBuckets(meta).find((bucket) => bucketIdOf(bucket) === id) : undefined
}

/** Aliases come first. Each name occurs once. */
export function listBuckets(meta: MetaState): Bucket[] {
  const ownNames = [...meta.databases.values()].flatMap(({ name, retentionPolicies }) => [
    name,
    ...retentionPolicies.map((policy) => `${name}/${policy.name}`),
  ])
  return [...new Set([...aliasesOf(meta).keys(), ...ownNames])].flatMap((name) => findBucket(meta, name) ?? [])
}

/** 16 hexadecimal digits. An alias has its own. Others follow from the name, so they are the same on all nodes and after a restore. */
export function bucketIdOf(bucket: Bucket): string {
  return isAlias(bucket) ? bucket.policy.alias!.id : idOfBucketName(bucket.name)
}

export function idOfBucketName(name: string): string {
  return createHash('sha256').update(name).digest('hex').slice(0, 16)
}

export function isAlias({ name, policy }: Bucket): boolean {
  return policy.alias?.name === name
}

/** By name. */
export function aliasesOf({ databases, hasHadAliases }: MetaState): Aliases {
  if (!hasHadAliases) return NO_ALIASES
  if (!aliasIndexes.has(databases)) {
    const buckets = [...databases.values()].flatMap((database) =>
      database.retentionPolicies.flatMap((policy) =>
        policy.alias ? { name: policy.alias.name, database, policy } : [],
      ),
    )
    aliasIndexes.set(databases, new Map(buckets.map((bucket) => [bucket.name, bucket])))
  }
  return aliasIndexes.get(databases)!
}

/** Where a bucket of 2.x is stored: `x` in `x.autogen`, and `x/y` in `x.y`. Characters that these names cannot have become `_`. */
export function placeOfBucket(name: string): { readonly database: string; readonly retentionPolicy: string } {
  const [, database = name, policy = 'autogen'] = /^([^/]+)\/(.+)$/s.exec(name) ?? []
  const clean = (text: string) => text.replace(/^\.\.?$|[/\\]|(?! )[\p{C}\p{Z}]/gu, '_')
  return { database: clean(database), retentionPolicy: clean(policy) }
}

/** An alias can get another ID, or with `renamed` another name, but not both. Throws `invalid`, `conflict` or `retention-policy-not-found`. */
export function withAlias(meta: MetaState, { database: databaseName, retentionPolicy, alias }: SetAlias): MetaState {
  if (!ALIAS_NAME.test(alias.name) || !ID.test(alias.id)) {
    throw new HyperbyteError(
      'invalid',
      'a bucket needs a name of 1 to 1024 characters, and an ID of 16 hexadecimal digits',
    )
  }
  const place = `${databaseName}/${retentionPolicy}`
  const own = findByOwnName(meta, place)
  if (own === undefined) throw new HyperbyteError('retention-policy-not-found', `retention policy not found: ${place}`)
  const { database, policy } = own
  const namesake = findByOwnName(meta, alias.name)
  const isOfOtherDatabase = alias.name !== database.name && meta.databases.get(alias.name)?.retentionPolicies.length
  const isOfOtherPolicy = namesake && namesake.policy !== policy && (alias.renamed || alias.name !== database.name)
  if (isOfOtherDatabase || isOfOtherPolicy) {
    throw new HyperbyteError(
      'conflict',
      `the bucket ${alias.name} cannot lead to ${place}: another database or policy has its name`,
    )
  }
  for (const other of aliasesOf(meta).values()) {
    const isNamesake = other.name === alias.name
    const hasSameId = bucketIdOf(other) === alias.id
    const mayReplace = isNamesake || (alias.renamed && hasSameId)
    if (other.policy === policy ? !mayReplace : isNamesake || hasSameId) throw taken(other)
  }
  const retentionPolicies = database.retentionPolicies.map((each) => (each === policy ? { ...each, alias } : each))
  const databases = withEntry(meta.databases, database.name, { ...database, retentionPolicies })
  return { ...meta, databases, hasHadAliases: true }
}

/** Throws `conflict` if an alias has the name of a new database, or `db/rp` of a new policy. */
export function refuseAliasName(meta: MetaState, name: string): void {
  const bucket = aliasesOf(meta).get(name)
  if (bucket !== undefined) throw taken(bucket)
}

function taken({ name, database, policy }: Bucket): HyperbyteError {
  return new HyperbyteError('conflict', `the bucket ${name} already exists, as ${database.name}/${policy.name}`)
}

function findByOwnName({ databases }: MetaState, name: string): Bucket | undefined {
  const [databaseName] = name.split('/', 1)
  const database = databases.get(databaseName)
  const policyName = name.slice(databaseName.length + 1) || database?.defaultRetentionPolicy
  const policy = database?.retentionPolicies.find((each) => each.name === policyName)
  return database && policy && { name, database, policy }
}
