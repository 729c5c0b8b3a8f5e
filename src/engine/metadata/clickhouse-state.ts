/** What the metadata has in addition when the rows are in ClickHouse. docs/internals/decisions/names-in-clickhouse.md explains renewals. */

import { HyperbyteError } from '../domain/errors.js'
import type { MetaCommand, MetaState, RetentionPolicy } from './meta-state.js'
import { type PartitionClaim, type PartitionRun, withClaims } from './partition-claims.js'
import type { RemovedRows } from './removed-rows.js'

export interface ClickHouseState {
  /** Random. ClickHouse has the same value, so that no other server or cluster uses its tables. */
  readonly owner: string
  /** The number of changes of the metadata so far. */
  readonly revision: number
  /** The last ones, ascending. */
  readonly renewals: readonly Renewal[]
  /** The ids of dropped policies whose rows may still be in ClickHouse. */
  readonly droppedPolicies: readonly bigint[]
  /** The number of shards that a new partition uses. Absent: those with which the database began. */
  readonly shardCount?: number
  /** Absent: there are none yet. */
  readonly claims?: readonly PartitionClaim[]
}

/** Announces that the names of deleted rows are removed. */
export interface Renewal {
  /** One more than that of the renewal before. */
  readonly epoch: number
  readonly rows: RemovedRows
  /** `begin`: nodes list these names again when they write. `end`: nodes read these names again. */
  readonly phase: 'begin' | 'end'
}

export type ClickHouseCommand =
  | { readonly kind: 'renew-names'; readonly renewal: Renewal }
  | { readonly kind: 'forget-policies'; readonly ids: readonly bigint[] }
  | { readonly kind: 'claim-partitions'; readonly runs: readonly PartitionRun[] }
  /** `runs` are claimed first, with the former number of shards. */
  | { readonly kind: 'add-shards'; readonly shardCount: number; readonly runs: readonly PartitionRun[] }

/** A node that has missed more of them reads all names again. */
const RENEWAL_COUNT_MAX = 32

export function epochOf({ renewals }: ClickHouseState): number {
  return renewals.at(-1)?.epoch ?? 0
}

export function policyIdsOf({ databases }: Pick<MetaState, 'databases'>): bigint[] {
  return [...databases.values()].flatMap(({ retentionPolicies }) => retentionPolicies.flatMap(({ id }) => id ?? []))
}

/** `command` has changed the rest of `before` into `after`. Throws `conflict` when another renewal came first. */
export function nextClickHouseState(
  state: ClickHouseState,
  command: MetaCommand,
  { before, after }: Record<'before' | 'after', MetaState>,
): ClickHouseState {
  const next = { ...state, revision: state.revision + 1 }
  switch (command.kind) {
    case 'renew-names':
      if (command.renewal.epoch !== epochOf(state) + 1)
        throw new HyperbyteError('conflict', 'another delete came first')
      return { ...next, renewals: [...state.renewals, command.renewal].slice(-RENEWAL_COUNT_MAX) }
    case 'forget-policies':
      return { ...next, droppedPolicies: state.droppedPolicies.filter((id) => !command.ids.includes(id)) }
    case 'claim-partitions':
    case 'add-shards': {
      const policies = new Set(policyIdsOf(after))
      const all = withClaims(state.claims ?? [], command.runs, state.shardCount)
      const claimed = { ...next, claims: all.filter(({ policy }) => policies.has(policy)) }
      if (command.kind === 'claim-partitions') return claimed
      return { ...claimed, shardCount: Math.max(command.shardCount, state.shardCount ?? 0) }
    }
    case 'drop-database':
    case 'drop-retention-policy': {
      const left = new Set(policyIdsOf(after))
      const dropped = policyIdsOf(before).filter((id) => !left.has(id))
      return { ...next, droppedPolicies: [...state.droppedPolicies, ...dropped] }
    }
    default:
      return next
  }
}

const WEEK_NS = 604_800_000_000_000n

/** `random` has eight bytes. The id is odd when the shard groups are weeks or longer: ClickHouse then makes a partition for each week. */
export function makePolicyId({ shardGroupDurationNs }: RetentionPolicy, random: Uint8Array): bigint {
  return (Buffer.from(random).readBigUint64LE() & ~1n) | (shardGroupDurationNs >= WEEK_NS ? 1n : 0n)
}
