/** Joins the shards that were found with `meta.db`, which says what exists, and names every difference between the two. */

import type { InfluxFiles, InfluxShard } from './influx-files.js'
import type { Meta, MetaDatabase, MetaPolicy } from './read-meta.js'

export const INTERNAL = '_internal'

/** InfluxDB's default for an endless policy. */
const WEEK_NS = 7n * 86_400n * 10n ** 9n
const LISTED_MAX = 10
const NO_META =
  'meta.db is missing or empty, so the paths give the names, all retention policies are endless, and there are no ' +
  'users or continuous queries. Name meta.dir of influxdb.conf with --source-meta'

export interface ShardName {
  readonly database: string
  readonly policy: string
  readonly id: number
}

export interface FoundShard extends ShardName {
  /** Its directory or its archive. */
  readonly path: string
  readonly content: Omit<InfluxShard, 'id' | 'range'>
  /** Its files that cannot be read at all. */
  readonly lost: readonly { readonly path: string; readonly reason: string }[]
}

/** What a directory or a backup holds. */
export interface Found {
  readonly meta: Meta | null
  readonly shards: readonly FoundShard[]
  readonly warnings: readonly string[]
}

export function joinMeta(kind: InfluxFiles['kind'], found: Found): InfluxFiles {
  const unclaimed = new Map(found.shards.map((shard) => [keyOf(shard), shard]))
  const damages: InfluxFiles['damages'][number][] = []
  const absent: ShardName[] = []
  const claim = (database: string, { name: policy, shards }: MetaPolicy): InfluxShard[] =>
    shards.toSorted(byTime).flatMap(({ id, range }) => {
      const name = { database, policy, id }
      const shard = unclaimed.get(keyOf(name))
      unclaimed.delete(keyOf(name))
      if (shard === undefined) absent.push(name)
      else damages.push(...shard.lost.map((file) => ({ database, ...file })))
      return shard?.content.layers.length ? [{ id, range, ...shard.content }] : []
    })
  const databases = (found.meta?.databases ?? databasesOf(found.shards))
    .filter(({ name }) => name !== INTERNAL)
    .map((database) => ({
      ...database,
      policies: database.policies.map((policy) => ({ ...policy, shards: claim(database.name, policy) })),
    }))

  const dropped: ShardName[] = []
  for (const shard of unclaimed.values()) {
    const { database, id, path, content } = shard
    if (content.layers.length === 0) continue
    if (id <= (found.meta?.shardIdMax ?? 0)) dropped.push(shard)
    else damages.push({ database, path, reason: 'the shard is left out: meta.db is older, or of another server' })
  }
  const warnings = [...found.warnings]
  if (found.meta === null) warnings.push(NO_META)
  if (dropped.length > 0) {
    warnings.push(`these shards are left out, because meta.db says that they were dropped: ${listShards(dropped)}`)
  }
  if (absent.length > 0) {
    warnings.push(
      `meta.db lists shards that the ${kind} lacks, which is normal if they never had points: ${listShards(absent)}`,
    )
  }
  return { kind, databases, users: found.meta?.users ?? [], warnings, damages }
}

/** As in the file names of a legacy backup, which do not tell where the name of the database ends. */
export function keyOf({ database, policy, id }: ShardName): string {
  return `${database}.${policy}.${id}`
}

export function listShards(shards: readonly ShardName[]): string {
  const names = shards.slice(0, LISTED_MAX).map(({ database, policy, id }) => `${database}/${policy}/${id}`)
  return names.join(', ') + (shards.length > LISTED_MAX ? ` and ${shards.length - LISTED_MAX} more` : '')
}

function byTime(a: MetaPolicy['shards'][number], b: MetaPolicy['shards'][number]): number {
  return Number((a.range?.startNs ?? 0n) - (b.range?.startNs ?? 0n)) || a.id - b.id
}

/** What the names of the shards tell. */
function databasesOf(shards: readonly ShardName[]): MetaDatabase[] {
  return [...new Set(shards.map(({ database }) => database))].map((name) => {
    const own = shards.filter(({ database }) => database === name)
    const names = [...new Set(own.map(({ policy }) => policy))]
    const policies = names.map((policy) => ({
      name: policy,
      durationNs: 0n,
      shardDurationNs: WEEK_NS,
      subscriptions: [],
      shards: own.filter((shard) => shard.policy === policy).map(({ id }) => ({ id, range: null })),
    }))
    return { name, defaultPolicy: names.includes('autogen') ? 'autogen' : names[0], policies, continuousQueries: [] }
  })
}
