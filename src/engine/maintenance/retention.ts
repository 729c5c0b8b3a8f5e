/**
 * Drops shard groups that their policy no longer keeps, and logs it. After a jump of the clock these groups wait, see
 * trusted-clock.ts. An operator who knows that the clock is right can end the wait. A node of a cluster also asks the others for the time.
 * A group also waits while a materialized view has to compute it, while a repair needs it, and while a query of a rollup reads it.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { pushAll } from '../domain/collections/push-all.ts'
import { NS_PER_MS } from '../domain/time-units.ts'
import { SharedRounds } from '../domain/work/shared-rounds.ts'
import type { ShardGroup } from '../metadata/shard-groups.ts'
import type { FeedState } from '../state/feed/feed-history.ts'
import type { RowStore } from '../state/row-store.ts'
import type { ViewState } from '../state/views/view-state.ts'

/** A shard group that would have expired, had the clock not jumped. */
export interface HeldShardGroup {
  readonly database: string
  readonly retentionPolicy: string
  readonly startNs: bigint
  readonly endNs: bigint
  readonly rowCount: number
}

type RetentionState = ViewState & Pick<FeedState, 'feed'>

type CountedShardGroup = ShardGroup & HeldShardGroup

/** How an operator sees the waiting shard groups, and lets them expire. */
export interface RetentionControl {
  /** Shard groups that wait because the clock has jumped ahead, as of the last look at it. */
  held(): readonly HeldShardGroup[]
  /** Drops expired shard groups, except those that wait. */
  enforce(): Promise<void>
  /** Trusts the clock: drops the waiting shard groups before it resolves, and returns them. */
  acceptClock(): Promise<readonly HeldShardGroup[]>
}

/** Views and repairs may still need expired shard groups. */
export interface ExpiryHolds {
  /** Does the work for which some groups may be waiting. */
  prepare(): Promise<void>
  list(): readonly ((group: ShardGroup) => boolean)[]
  /** The safety check: says why one of these groups must stay, or returns null. */
  check(groups: readonly ShardGroup[]): string | null
}

/** Retention waits so long for queries. After that, it leaves their groups to a later round. */
const WAIT_MS_MAX = 1000

interface Departure {
  readonly drained: Promise<void>
  isDrained: boolean
}

export class Retention implements RetentionControl {
  readonly #state: RetentionState
  readonly #rows: RowStore
  readonly #holds: ExpiryHolds
  /** A drop may take long, and must not be begun twice. */
  readonly #rounds = new SharedRounds(() => this.#enforce())
  readonly #rollups: RollupExpiry
  #held: readonly HeldShardGroup[] = []
  #isStopped = false
  /** Shard groups have expired by this node's clock, and wait for the other nodes or for a query. */
  isWaiting = false

  constructor(state: RetentionState, rows: RowStore, holds: ExpiryHolds) {
    this.#holds = holds
    this.#state = state
    this.#rows = rows
    this.#rollups = new RollupExpiry(state)
  }

  held(): readonly HeldShardGroup[] {
    return this.#held
  }

  async acceptClock(): Promise<readonly HeldShardGroup[]> {
    await this.look()
    const held = this.#held
    await this.#state.trustedClock.accept()
    await this.enforce()
    const isDropped = ({ database, retentionPolicy, startNs }: HeldShardGroup): boolean =>
      this.#state.shardGroups.ofPolicy(database, retentionPolicy).every((group) => group.startNs !== startNs)
    return held.filter(isDropped)
  }

  enforce(): Promise<void> {
    return this.#rounds.join()
  }

  async #enforce(): Promise<void> {
    const { log, onEvent } = this.#state.options
    await this.look()
    if (!this.#rows.isExpiring || !this.#state.gate.admits('expiry')) return
    await this.#holds.prepare()
    const expired = await this.#count(await this.#groupsToDrop())
    for await (const group of this.#rows.expire(this.#whileExpired(expired))) {
      const { database, retentionPolicy, startNs, endNs, rowCount } = group
      const [from, to] = [startNs, endNs].map((ns) => new Date(Number(ns / NS_PER_MS)).toISOString())
      const place = { database, retentionPolicy, from, to }
      log.info('dropped a shard group that its policy no longer keeps', { ...place, rows: rowCount })
      onEvent?.({ kind: 'expiry', database, retentionPolicy, startNs })
      if (this.#isStopped) return
    }
  }

  /** The drops may take long, and an operator may make a policy longer again meanwhile. */
  *#whileExpired(groups: readonly CountedShardGroup[]): Generator<CountedShardGroup> {
    for (const group of this.#isStopped ? [] : groups) {
      const durationNs = this.#state.policy(group.database, group.retentionPolicy)?.durationNs ?? 0n
      if (durationNs === 0n || !this.#state.trustedClock.hasExpired(group, durationNs)) continue
      this.#state.feed.noteExpiry(group)
      yield group
    }
  }

  /** `enforce` drops no further shard group. */
  stop(): void {
    this.#isStopped = true
  }

  async #groupsToDrop(): Promise<readonly ShardGroup[]> {
    const { consensus } = this.#state.options
    const expired = (): ShardGroup[] => {
      const holds = this.#holds.list()
      return this.#expiredGroups({ isHeld: false }).filter((group) => !holds.some((needs) => needs(group)))
    }
    const due = expired()
    this.isWaiting = due.length > 0
    if (due.length === 0) return due
    const agreedNs = await consensus?.readTimeNs?.()
    const isInformed = !due.some((group) => this.#rollups.concerns(group)) || (await this.#rollups.awaitWrites())
    const isConfirmed = ({ database, retentionPolicy, endNs }: ShardGroup): boolean => {
      // A full disk may refuse the changes of the others until retention has made room.
      if (agreedNs === undefined || agreedNs === null) return agreedNs === undefined || this.#state.isReadOnly
      return endNs + this.#state.policy(database, retentionPolicy)!.durationNs <= agreedNs
    }
    // Policies, views and the clock may have changed meanwhile.
    const groups = expired()
    const ready = new Set(isInformed ? due : [])
    const confirmed = groups.filter(
      (group) => isConfirmed(group) && (ready.has(group) || !this.#rollups.concerns(group)),
    )
    this.#state.safety.enforce('expiry', this.#holds.check(confirmed))
    const released = await this.#rollups.release(confirmed)
    this.isWaiting = released.length < groups.length
    return released
  }

  /** Reads the clocks, finds the shard groups that have to wait, and saves the reading for the next start. */
  async look(): Promise<void> {
    const { log } = this.#state.options
    const held = await this.#count(this.#expiredGroups({ isHeld: true }))
    if (held.length > 0 && this.#held.length === 0) {
      log.warn(
        'the clock has jumped ahead; shard groups that expired because of the jump are kept until that time has really passed',
        {
          shardGroups: held.length,
          hint: 'if the clock is correct: hyperbyte debug retention --accept-clock',
        },
      )
    }
    this.#held = held
    // Go on when the disk is full, because retention makes room. The next look saves the note again.
    await this.#state.trustedClock.save().catch((error) => this.#state.logFault('save the state of the clock', error))
  }

  /** Shard groups that are expired by the wall clock. `isHeld`: the clock may be wrong, so the group waits. */
  #expiredGroups({ isHeld }: { readonly isHeld: boolean }): ShardGroup[] {
    const { meta, shardGroups, options, trustedClock } = this.#state
    const wallNs = options.nowNs()
    const expired: ShardGroup[] = []
    for (const { name: database, retentionPolicies } of meta.databases.values()) {
      for (const { name, durationNs } of retentionPolicies) {
        if (durationNs === 0n) continue
        const isMeant = (group: ShardGroup): boolean =>
          trustedClock.hasExpired(group, durationNs) ? !isHeld : isHeld && group.endNs + durationNs <= wallNs
        pushAll(expired, shardGroups.ofPolicy(database, name).filter(isMeant))
      }
    }
    return expired
  }

  async #count(groups: readonly ShardGroup[]): Promise<readonly CountedShardGroup[]> {
    const counts = groups.length === 0 ? [] : await this.#rows.countRows(groups)
    return groups.map((group, i) => ({ ...group, rowCount: counts[i] }))
  }
}

/**
 * A running query has chosen its cutoff and its rollup, and must keep their rows. So a shard group expires in three steps: the cutoff moves,
 * the queries that were reading the group end, and the group goes.
 */
class RollupExpiry {
  readonly #state: ViewState
  readonly #departures = new WeakMap<ShardGroup, Departure>()

  constructor(state: ViewState) {
    this.#state = state
  }

  /** Whether the group is of a rollup, or of its source. */
  concerns({ database, retentionPolicy }: ShardGroup): boolean {
    return (this.#state.database(database)?.views ?? []).some(
      ({ definition: { rollup, sourcePolicy, targetPolicy } }) =>
        rollup && [sourcePolicy, targetPolicy].includes(retentionPolicy),
    )
  }

  /** Waits until the rollups know of the writes that began before the groups were due. False: the other nodes do not answer. */
  async awaitWrites(): Promise<boolean> {
    const { holds, options, isReadOnly } = this.#state
    await holds.changes.released()
    // A full disk cannot take the rows of other nodes before retention has made room.
    if (isReadOnly || options.consensus === undefined) return true
    return await options.consensus.catchUp('all-rows', 'expiry').then(
      () => true,
      () => false,
    )
  }

  /** Moves the cutoffs past the groups without a pause. Returns those that may go now. */
  async release(groups: readonly ShardGroup[]): Promise<readonly ShardGroup[]> {
    const concerned = groups.filter((group) => this.concerns(group))
    if (concerned.length === 0) return groups
    await this.#state.changedBuckets.noteExpiry(concerned)
    const drained = concerned.map((group) => (this.#departures.get(group) ?? this.#depart(group)).drained)
    await Promise.race([Promise.all(drained), sleep(WAIT_MS_MAX, null, { ref: false })])
    return groups.filter((group) => this.#departures.get(group)?.isDrained ?? true)
  }

  #depart(group: ShardGroup): Departure {
    const { runtimes, locks } = this.#state
    const names = runtimes.get(group.database)?.fieldTypes.measurementsIn(group.retentionPolicy, group) ?? []
    const drained = locks.drain(Array.from(names, (measurement) => ({ measurement, ...group }))).then(() => {
      departure.isDrained = true
    })
    const departure: Departure = { drained, isDrained: false }
    this.#departures.set(group, departure)
    return departure
  }
}
