/**
 * Keeps rows in ClickHouse. The WAL, the memtables and the data folder stay empty, and so do the log pulls, copies and comparisons of a
 * cluster. The data directory has only the metadata. Once a second the node probes the servers and reads the names of other nodes.
 *
 * A write passes `inserts.ts`, `placement.ts` for its shard, and `name-listing.ts`. Other nodes learn its names in `name-mirror.ts`.
 * `clickhouse-reader.ts` reads, and `removals.ts` deletes.
 */

import pLimit from 'p-limit'
import { HyperbyteError } from '../domain/errors.ts'
import { ALL_TIME } from '../domain/time-range.ts'
import { makePolicyId, policyIdsOf } from '../metadata/clickhouse-changes.ts'
import type { MetaCommand } from '../metadata/meta-state.ts'
import { allRowsOf, withFreedTypes } from '../metadata/row-removals.ts'
import type { ShardGroup } from '../metadata/shard-groups.ts'
import type { MetadataChanges } from '../mutations/metadata-changes.ts'
import { rowsOfGroup } from '../mutations/row-deletions.ts'
import { ROWS_IN_CLICKHOUSE } from '../ports/clickhouse-options.ts'
import type { Metadata } from '../state/engine-metadata.ts'
import type { CheckedRows, RowStore, StoreRefusals } from '../state/row-store.ts'
import { numberedGroupOf, numberShardGroups } from '../write/catalog-writers.ts'
import { type AddedShards, addShards, printMidnight } from './add-shards.ts'
import { type TableBackups, tableBackupsOf } from './back-up-tables.ts'
import { ClickHouseReader } from './clickhouse-reader.ts'
import { DeletedMasks } from './deleted-masks.ts'
import { type InsertCounts, Inserts } from './inserts.ts'
import { NameListing } from './name-listing.ts'
import { NameMirror } from './name-mirror.ts'
import { Placement, startOfShare } from './placement.ts'
import type { ServerFacts } from './read-facts.ts'
import { Removals } from './removals.ts'
import { FIRST_SHARD } from './schema.ts'
import { problemOf, Servers } from './servers.ts'
import { firstShardCountOf } from './shard-layout.ts'
import { isInRange } from './sql-text.ts'
import { StoredMeta } from './stored-meta.ts'
import type { SharedNames } from './with-rows-in-clickhouse.ts'

const TICK_MS = 1000
/** With older names, a query looks first. */
const STALE_MS = 2000

const USER_COMMANDS: readonly MetaCommand['kind'][] = [
  'set-up',
  'become-version-2',
  'create-user',
  'drop-user',
  'set-password',
  'set-admin',
  'grant',
  'revoke',
  'create-tokens',
  'change-token',
  'change-user',
  'revoke-token',
  'create-telegraf',
  'replace-telegraf',
  'drop-telegraf',
  'mark-move',
  'install-metadata',
]

const REFUSALS: StoreRefusals = {
  files: ROWS_IN_CLICKHOUSE,
  rollups: 'rollups need storage = parquet; with ClickHouse, use a continuous query',
  views: 'materialized views need storage = parquet; with ClickHouse, use a continuous query',
  repairs: 'REPAIR needs storage = parquet; with ClickHouse, use SELECT INTO and DELETE',
  archive: 'the archive needs the WAL, and storage = clickhouse has no rows in it',
  feed: 'the change feed reads the WAL, and storage = clickhouse has no rows in it',
}

export interface ClickHouseStatus extends InsertCounts {
  readonly database: string
  /** Why writes and queries fail; null = they do not. */
  readonly fault: string | null
  readonly waitingBytes: number
  readonly servers: readonly {
    readonly url: string
    readonly fault: string | null
    readonly facts: ServerFacts | null
    /** Its shard gets no points until it is added. */
    readonly isSpare: boolean
    /** The time of RFC 3339 from which its shard gets current points of all policies; null = it does now, or is spare. */
    readonly pointsFrom: string | null
  }[]
}

export class ClickHouseRows implements RowStore, SharedNames {
  readonly refusals = REFUSALS
  readonly reader: ClickHouseReader
  readonly writer: RowStore['writer']
  readonly backups: TableBackups
  readonly addShards: (isDryRun: boolean) => Promise<AddedShards>
  readonly #state: Metadata
  readonly #changes: MetadataChanges
  readonly #servers: Servers
  readonly #meta: StoredMeta
  readonly #mirror: NameMirror
  readonly #listing: NameListing
  readonly #inserts: Inserts
  readonly #removals: Removals
  readonly #masks: DeletedMasks
  /** Background work that runs, and the last error of each. */
  readonly #chores = new Map<string, Promise<void>>()
  readonly #lastErrors = new Map<string, string>()
  #timer: NodeJS.Timeout | undefined
  #loggedFault: string | null = null

  constructor(state: Metadata, changes: MetadataChanges) {
    const servers = new Servers(state.options.clickhouse!, () => state.meta.clickhouse?.shardCount ?? 1)
    const meta = new StoredMeta(servers, () => state.meta)
    const mirror = new NameMirror(state, servers)
    const removals = new Removals({ state, changes, servers, meta, mirror })
    this.#state = state
    this.#changes = changes
    this.#servers = servers
    this.#meta = meta
    this.#mirror = mirror
    this.#listing = new NameListing(state, servers, meta, mirror)
    this.#inserts = new Inserts(state, servers, this.#listing, new Placement({ state, changes, servers, meta }))
    this.#removals = removals
    this.#masks = new DeletedMasks(servers, state.options.monotonicMs)
    this.reader = new ClickHouseReader(state, servers)
    this.backups = tableBackupsOf({ state, servers, meta })
    const growing = pLimit(1)
    this.addShards = (isDryRun) => growing(() => addShards({ state, changes, servers, meta }, isDryRun))
    const applyMeta = (command: MetaCommand) => this.#applyMeta(command)
    this.writer = {
      applyMeta,
      numberShardGroups: () => numberShardGroups(state, applyMeta),
      dropMeasurement: (database, measurement, retentionPolicy = '') =>
        removals.remove({ ...allRowsOf(database), retentionPolicy, measurement }),
      deleteRows: (each, everywhere) => {
        if (state.options.consensus === undefined) return removals.delete(each)
        return removals.remove(withFreedTypes(everywhere()))
      },
      dropShard: async (id) => {
        const group = numberedGroupOf(state, Number(id))
        if (group !== undefined) await removals.remove(rowsOfGroup(group))
      },
    }
  }

  /** Throws `unavailable` when ClickHouse cannot be reached, and `conflict` when its database does not belong to this directory. */
  async open(): Promise<void> {
    const { meta, options } = this.#state
    const { ifOwned, database } = options.clickhouse!
    await this.#servers.probe()
    await this.#servers.createTables(ifOwned !== 'adopt' && meta.databases.size === 0)
    this.#servers.checkCurrent(FIRST_SHARD)
    for (const { creationFault } of this.#servers.states) {
      if (creationFault !== null)
        options.log.warn('could not create the tables on a ClickHouse replica, so the server does not use it for now', {
          error: creationFault,
        })
    }
    const isNew = meta.databases.size === 0 && meta.users.size === 0 && !meta.tokens
    if (ifOwned === 'adopt' && isNew) await this.#changes.begin(await this.#meta.adopt(this.#newId()), 'clickhouse')
    else if (meta.clickhouse === undefined) {
      const clickhouse = { owner: this.#newId(), revision: 0, renewals: [], droppedPolicies: [] }
      await this.#changes.begin({ ...meta, clickhouse }, 'clickhouse')
    }
    await this.#meta.read()
    const isBehind = options.consensus === undefined && this.#meta.revision > this.#state.meta.clickhouse!.revision
    const fault = this.#meta.fault ?? (isBehind ? `ClickHouse has newer metadata than ${options.dataDir}` : null)
    if (fault !== null && !(ifOwned === 'join' && isNew)) {
      const hint = `check clickhouse.url and clickhouse.database ("${database}"); only if its nodes are lost, start one with --adopt and an empty data directory: that locks them out`
      throw new HyperbyteError('conflict', fault, { hint })
    }
    await this.#mirror.look()
    this.#timer = setInterval(() => this.#tick(), TICK_MS).unref()
  }

  async close(): Promise<void> {
    // The probes go on, and end the inserts that wait for a silent server.
    await this.#inserts.settle()
    clearInterval(this.#timer)
    this.#servers.close()
    await Promise.all(this.#chores.values())
  }

  get status(): ClickHouseStatus {
    return {
      ...this.#inserts.counts,
      database: this.#state.options.clickhouse!.database,
      fault: this.#fault,
      waitingBytes: this.#inserts.waitingBytes,
      servers: this.#servers.states.map((each) => ({
        url: each.server.url,
        fault: problemOf(each),
        facts: each.facts,
        ...this.#shareOf(each.facts),
      })),
    }
  }

  sourceCounts() {
    const none = { memoryRowCount: 0, fileCount: 0, fileRowCount: 0, rowGroupCount: 0, fileByteCount: 0 }
    return { otherStore: 'clickhouse', ...none }
  }

  checkReadable(): void {
    const fault = this.#fault
    if (fault !== null) throw new HyperbyteError('unavailable', fault)
  }

  async waitForRoom(): Promise<void> {
    this.checkReadable()
    if (this.#inserts.waitingBytes > this.#state.options.memoryBytesMax) {
      throw new HyperbyteError('unavailable', 'too many points are waiting to be inserted into ClickHouse; try again')
    }
    // The types of a dropped measurement must not let a point pass.
    if (this.#mirror.isBehind) await this.#mirror.look()
  }

  put(rows: CheckedRows): Promise<void> {
    return this.#inserts.put(rows)
  }

  /** Counts values, because a point is not a row here. */
  async countRows(groups: readonly ShardGroup[]): Promise<readonly number[]> {
    const counts: number[] = []
    for (const group of groups) {
      const policy = this.#state.policy(group.database, group.retentionPolicy)?.id ?? 0n
      const sql = `SELECT count() AS count FROM ${this.#servers.tables.points} WHERE policy = ${policy} AND ${isInRange(group)}`
      const [{ count }] = await this.#servers.use(null, (server) => server.rows<{ count: string }>(sql))
      counts.push(Number(count))
    }
    return counts
  }

  get isExpiring(): boolean {
    return this.#fault === null && (this.#state.options.consensus?.isLeader ?? true)
  }

  /** The oldest groups of a policy go in one step, with all time before them: a partition may be longer than a group. */
  async *expire<Group extends ShardGroup>(groups: Iterable<Group>): AsyncGenerator<Group> {
    for (const own of Map.groupBy(groups, ({ database, retentionPolicy }) =>
      JSON.stringify([database, retentionPolicy]),
    ).values()) {
      const all = this.#state.shardGroups.ofPolicy(own[0].database, own[0].retentionPolicy)
      const oldest = own.filter(({ startNs }, i) => all[i]?.startNs === startNs)
      const last = oldest.at(-1)
      if (last !== undefined) await this.#removals.remove(rowsOfGroup({ ...last, startNs: ALL_TIME.startNs }))
      yield* oldest
      for (const group of own.slice(oldest.length)) {
        await this.#removals.remove(rowsOfGroup(group))
        yield group
      }
    }
  }

  async lookAtNames(): Promise<void> {
    await this.#mirror.look()
    if (this.#mirror.isSweepShort) await this.#mirror.sweep()
  }

  get hasStaleNames(): boolean {
    return this.#mirror.isBehind || this.#state.options.monotonicMs() - this.#mirror.lookedAtMs > STALE_MS
  }

  get #fault(): string | null {
    return this.#servers.fault ?? this.#meta.fault
  }

  #shareOf(facts: ServerFacts | null): { isSpare: boolean; pointsFrom: string | null } {
    const { meta, options } = this.#state
    const { shard = 0, layout = null } = facts ?? {}
    const { claims = [], shardCount = 0 } = meta.clickhouse ?? {}
    const isLater = shard > (layout === null ? this.#servers.shardCount : firstShardCountOf(layout))
    if (!isLater || shard > shardCount) return { isSpare: isLater, pointsFrom: null }
    const starts = policyIdsOf(meta).flatMap(
      (id) => printMidnight(startOfShare(claims, id, shard, options.nowNs())) ?? [],
    )
    return { isSpare: false, pointsFrom: starts.sort().at(-1) ?? null }
  }

  #newId(): string {
    return Buffer.from(this.#state.options.randomBytes(16)).toString('hex')
  }

  /**
   * Policies change while ClickHouse is away. The first database must wait, because it makes the tables ours. So must a change of users,
   * because an adoption would bring back a revoked privilege or an old password.
   */
  async #applyMeta(command: MetaCommand): Promise<void> {
    if (this.#meta.fault !== null) throw new HyperbyteError('unavailable', this.#meta.fault)
    const isNewDatabase = command.kind === 'create-database' || command.kind === 'set-up'
    if (isNewDatabase && this.#meta.revision < 0) await this.#meta.save()
    const isOfUsers = USER_COMMANDS.includes(command.kind)
    if (isOfUsers) this.checkReadable()
    await this.#changes.propose(this.#withPolicyId(command))
    if (isOfUsers) return await this.#meta.save()
    if (this.#fault !== null) return
    // The next tick repeats what fails here.
    await Promise.allSettled([this.#meta.save(), this.#mirror.isBehind && this.#follow()])
  }

  #withPolicyId(command: MetaCommand): MetaCommand {
    if (command.kind !== 'create-database' && command.kind !== 'create-retention-policy' && command.kind !== 'set-up')
      return command
    const id = makePolicyId(command.policy, this.#state.options.randomBytes(8))
    return { ...command, policy: { ...command.policy, id } }
  }

  async #follow(): Promise<void> {
    await this.#mirror.look()
    await this.#mirror.sweep()
  }

  #tick(): void {
    const { consensus, log } = this.#state.options
    this.#listing.forgetUnused()
    void this.#servers.probe()
    const fault = this.#fault
    // A node that joins does not know the owner yet.
    if (fault !== this.#loggedFault && consensus?.node !== 0) {
      if (fault === null) log.info('ClickHouse is back')
      else log.warn('writes and queries fail, because ClickHouse is not usable', { error: fault })
      this.#loggedFault = fault
    }
    if (this.#servers.fault !== null) return
    this.#begin('read the owner of the tables', () => this.#meta.read())
    if (fault !== null) return
    this.#begin('read the names of other nodes', () => this.#mirror.look())
    this.#begin('remove deleted series from the index', () => this.#mirror.sweep())
    if (!(consensus?.isLeader ?? true) || this.#meta.revision < 0) return
    this.#begin('save the metadata in ClickHouse', () => this.#meta.save())
    this.#begin('remove the rows of dropped policies', () => this.#removals.purge())
    this.#begin('free the disk space of deleted values', () => this.#masks.apply())
  }

  /** Logs an error once, and not while ClickHouse is known to be away. */
  #begin(action: string, work: () => Promise<void>): void {
    if (this.#chores.has(action)) return
    const fail = (error: Error): void => {
      if (this.#fault === null && this.#lastErrors.get(action) !== error.message) this.#state.logFault(action, error)
      this.#lastErrors.set(action, error.message)
    }
    const chore = work().then(() => void this.#lastErrors.delete(action), fail)
    this.#chores.set(
      action,
      chore.finally(() => this.#chores.delete(action)),
    )
  }
}
