/** Joins the shards that were found with `meta.db`, which says what exists, and names every difference between the two. */

import { listFirst } from '../../engine/client.ts'
import type { FilesDamage, InfluxFiles, InfluxShard } from './influx-files.ts'
import type { Meta, MetaDatabase, MetaPolicy } from './read-meta.ts'
import type { SourceDamage } from './shard.ts'
import type { SourceFile } from './source-file.ts'

export const INTERNAL = '_internal'

/** InfluxDB's default for an endless policy. */
const ENDLESS_SHARD_NS = 7n * 86_400n * 10n ** 9n
const ENDLESS_POLICY = {
  durationNs: 0n,
  shardDurationNs: ENDLESS_SHARD_NS,
  isGuessed: true,
  subscriptions: [],
  shards: [],
  droppedIds: [],
}
const LISTED_MAX = 10
export const NO_META =
  'meta.db is missing or empty, so the paths give the names, all retention policies keep points forever, and there are no ' +
  'users or continuous queries. Name meta.dir of influxdb.conf with --source-meta'
const UNKNOWN_SHARD =
  'meta.db does not know the shard, so it may be outdated, recreated, or from another server; ' +
  '--all-shards copies the shard, and --source-meta names another meta.db'

export interface ShardName {
  readonly database: string
  readonly policy: string
  readonly id: number
}

export interface FoundShard extends ShardName {
  /** Its directory or its archive. */
  readonly path: string
  readonly content: Omit<InfluxShard, 'id' | 'range'>
  /** Its files that are not read at all. */
  readonly lost: readonly SourceDamage[]
}

/** What a directory or a backup holds. */
export interface Found {
  readonly meta: Meta | null
  readonly shards: readonly FoundShard[]
  readonly warnings: readonly string[]
  /** Whether the file belongs to one of the shards, or to a backup that is left out on purpose. */
  readonly isListed: (file: SourceFile) => boolean
  /** `meta` is known to be of the server that wrote the shards. */
  readonly isOwnMeta?: boolean
}

/** `hasAllShards`: see `InfluxPlace`. */
export function joinMeta(kind: InfluxFiles['kind'], found: Found, hasAllShards: boolean): InfluxFiles {
  const { meta } = found
  const listedKeys = new Set(shardsOf(meta?.databases ?? []).map(keyOf))
  const unlisted = found.shards.filter(
    (shard) => !listedKeys.has(keyOf(shard)) && (meta === null || shard.content.layers.length + shard.lost.length > 0),
  )
  const byKey = new Map(found.shards.map((shard) => [keyOf(shard), shard]))
  const damages: FilesDamage[] = []
  const absent: ShardName[] = []
  const claim = (database: string, { name: policy, shards }: MetaPolicy): InfluxShard[] =>
    shards.toSorted(byTime).flatMap(({ id, range }) => {
      const name = { database, policy, id }
      const shard = byKey.get(keyOf(name))
      if (shard === undefined) absent.push(name)
      else damages.push(...shard.lost.map((file) => ({ database, ...file })))
      return shard?.content.layers.length ? [{ id, range, ...shard.content }] : []
    })
  const databases = withShards(meta?.databases ?? [], meta === null || hasAllShards ? unlisted : [])
    .filter(({ name }) => name !== INTERNAL)
    .map((database) => ({
      ...database,
      policies: database.policies.map((policy) => ({ ...policy, shards: claim(database.name, policy) })),
    }))

  const warnings = [...found.warnings]
  if (meta === null) warnings.push(NO_META)
  else if (!hasAllShards) {
    const dropped = droppedOf(unlisted, meta, found.isOwnMeta === true)
    for (const { database, path } of unlisted.filter((shard) => !dropped.includes(shard))) {
      damages.push({ database, path, reason: UNKNOWN_SHARD, isLeftBehind: true })
    }
    if (dropped.length > 0) {
      warnings.push(
        `without --all-shards, these shards are left out, because meta.db says that they were dropped: ${listShards(dropped)}`,
      )
    }
  }
  if (absent.length > 0) {
    warnings.push(
      `meta.db lists shards that the ${kind} lacks, which is normal if they never had points: ${listShards(absent)}`,
    )
  }
  return { kind, databases, users: meta?.users ?? [], warnings, damages }
}

/**
 * Of the shards that `meta.db` does not list, those that it has really dropped. It remembers a deleted shard group for a
 * while. After that, only a gap in its shard ids is left, which proves nothing if `meta.db` was made anew. Such a `meta.db`
 * lacks the policy, has given the id to another shard, or has not reached it.
 */
function droppedOf(unlisted: readonly FoundShard[], meta: Meta, isOwnMeta: boolean): FoundShard[] {
  if (isOwnMeta) return unlisted.filter(({ id }) => id <= meta.shardIdMax)
  const policyOf = ({ database, policy }: ShardName) =>
    meta.databases.find(({ name }) => name === database)?.policies.find(({ name }) => name === policy)
  const isRemembered = (shard: ShardName) => policyOf(shard)?.droppedIds.includes(shard.id) === true
  const policies = meta.databases.flatMap((database) => database.policies)
  const usedIds = new Set(policies.flatMap(({ shards, droppedIds }) => [...shards.map(({ id }) => id), ...droppedIds]))
  const isForeign = unlisted.some(
    (shard) => !isRemembered(shard) && (usedIds.has(shard.id) || shard.id > meta.shardIdMax),
  )
  return unlisted.filter((shard) => isRemembered(shard) || (!isForeign && policyOf(shard) !== undefined))
}

export function shardsOf(databases: readonly MetaDatabase[]): ShardName[] {
  return databases.flatMap(({ name: database, policies }) =>
    policies.flatMap(({ name: policy, shards }) => shards.map(({ id }) => ({ database, policy, id }))),
  )
}

/** As in the file names of a legacy backup, which do not tell where the name of the database ends. */
export function keyOf({ database, policy, id }: ShardName): string {
  return `${database}.${policy}.${id}`
}

export function listShards(shards: readonly ShardName[]): string {
  return listSome(shards.map(({ database, policy, id }) => `${database}/${policy}/${id}`))
}

export function listSome(names: readonly string[], separator = ', '): string {
  return listFirst(names, LISTED_MAX, separator)
}

function byTime(a: MetaPolicy['shards'][number], b: MetaPolicy['shards'][number]): number {
  return Number((a.range?.startNs ?? 0n) - (b.range?.startNs ?? 0n)) || a.id - b.id
}

/** Adds the shards. Their names give the databases and policies that are missing, and such a policy is endless. */
function withShards(known: readonly MetaDatabase[], added: readonly ShardName[]): MetaDatabase[] {
  return [...new Set([...known.map(({ name }) => name), ...added.map(({ database }) => database)])].map((name) => {
    const database = known.find((each) => each.name === name)
    const own = added.filter((shard) => shard.database === name)
    const names = [
      ...new Set([...(database?.policies ?? []).map((each) => each.name), ...own.map(({ policy }) => policy)]),
    ]
    const policies = names.map((policy) => {
      const base = database?.policies.find((each) => each.name === policy) ?? { name: policy, ...ENDLESS_POLICY }
      const shards = own.filter((shard) => shard.policy === policy).map(({ id }) => ({ id, range: null }))
      return { ...base, shards: [...base.shards, ...shards] }
    })
    const defaultPolicy = names.includes('autogen') ? 'autogen' : names[0]
    return { name, defaultPolicy, continuousQueries: [], ...database, policies }
  })
}
