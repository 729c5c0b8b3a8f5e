/**
 * The state of an open data directory, and the changes that several parts of the engine make to it. Those parts
 * (flusher.ts, housekeeping.ts, metadata-changes.ts, replay-wal.ts) decide when to change it.
 */

import path from 'node:path'
import { FeedHistory } from './changes/feed-history.js'
import { DamageBook } from './damage/damage-book.js'
import { FileDamages } from './damage/file-damages.js'
import { DatabaseRuntime } from './database-runtime.js'
import type { Bucket } from './domain/bucket.js'
import { HyperbyteError } from './domain/errors.js'
import type { MeasurementBatch, PointBatch } from './domain/points/point-batch.js'
import type { RecordMark, RecordPlace } from './domain/record-mark.js'
import { StampClock } from './domain/stamp-clock.js'
import { withStamp } from './domain/stamp-field.js'
import { ALL_TIME, isInside, type TimeRange } from './domain/time-range.js'
import { MemoryBudget } from './domain/work/memory-budget.js'
import type { Duckdb } from './duckdb/duckdb.js'
import type { EngineOptions } from './engine-options.js'
import { FileCommits } from './file-commits.js'
import { REFUSAL_TEXTS } from './leveldb/disk-refusal.js'
import type { Reserve } from './leveldb/reserve.js'
import { StorePlace } from './leveldb/store-place.js'
import { makeCatalog } from './make-catalog.js'
import { checkBatch } from './metadata/check-batch.js'
import type { FieldTypes } from './metadata/field-types.js'
import { type Database, EMPTY_META_STATE, type MetaState, type RetentionPolicy } from './metadata/meta-state.js'
import { removalsAfter } from './metadata/row-removals.js'
import { MemorySeriesTable } from './metadata/series/memory-series-table.js'
import { SeriesHolds } from './metadata/series/series-holds.js'
import { type ShardGroup, ShardGroups } from './metadata/shard-groups.js'
import { typesInBatch } from './metadata/types-in-batch.js'
import { DEFAULT_COMPRESSION } from './parquet/compression.js'
import type { FileEntry } from './registry/file-entry.js'
import type { MetaChange, Registry } from './registry/registry.js'
import type { TombstoneEntry } from './registry/tombstone-entry.js'
import { leaveOutLate } from './replica/late-rows.js'
import { ReceivedPositions } from './replica/received-positions.js'
import type { RowStore } from './row-store.js'
import type { ColdOptions } from './storage/cold/cold-files.js'
import { dataFolderOf } from './storage/files/data-folder.js'
import { READ_LIMITS } from './storage/plan/read-limits.js'
import { Storage } from './storage/storage.js'
import { FEW_VALUES_MAX } from './storage/write/write-few-rows.js'
import { ObjectRequests } from './tier/object-requests.js'
import { ChangedBuckets } from './views/changed-buckets.js'
import type { Wal } from './wal/wal.js'

export interface EngineStores {
  readonly registry: Registry
  readonly wal: Wal
  readonly reserve: Reserve
  /** The DuckDB that answers queries. */
  readonly duckdb: Duckdb
  /** The DuckDB that writes Parquet files. */
  readonly writer: Duckdb
  readonly spare: Duckdb
}

export class EngineState {
  readonly options: EngineOptions
  readonly stores: EngineStores
  readonly runtimes = new Map<string, DatabaseRuntime>()
  /** As `runtimes`, and with dropped databases until no work holds their series. */
  readonly latestRuntimes = new Map<string, DatabaseRuntime>()
  readonly holds = new SeriesHolds()
  readonly catalog = makeCatalog(this)
  /** Made at the first start. */
  ownInstanceId = ''
  /** Stored points that are lost or unreadable. */
  readonly damages: DamageBook
  readonly fileDamages: FileDamages
  meta: MetaState = EMPTY_META_STATE
  readonly shardGroups = new ShardGroups()
  readonly feed = new FeedHistory(this)
  readonly changedBuckets = new ChangedBuckets(this)
  readonly received = new ReceivedPositions()
  /** Index of the last change that the cluster agreed on and `meta` has; 0 on a single node. */
  appliedIndex = 0
  readonly clock = new StampClock()
  /** Rows have stamps: this is a node of a cluster, or what was restored from one. */
  hasStamps = false
  /** Shared by all queries. */
  readonly queryMemory: MemoryBudget
  storage: Storage
  /** The owner of the state sets it, because a row store needs the state. */
  rows!: RowStore
  readonly commits: FileCommits
  /** While it has a fault, no file may be written: the registry would list a file that is in another directory. */
  readonly registryPlace: StorePlace
  readonly #cold: ColdOptions | undefined
  /** The wall clock. */
  readonly nowMs = (): number => Number(this.options.nowNs() / 1_000_000n)

  constructor(options: EngineOptions, stores: EngineStores) {
    this.options = options
    this.stores = stores
    this.registryPlace = new StorePlace('the registry', path.join(options.dataDir, 'meta'))
    this.queryMemory = new MemoryBudget(options.queryMemoryBytesMax ?? Number.POSITIVE_INFINITY)
    this.damages = new DamageBook({ store: stores.registry, nowNs: options.nowNs, log: options.log })
    const logFault = (action: string, error: unknown): void => this.logFault(action, error)
    this.fileDamages = new FileDamages(this.damages, logFault)
    this.commits = new FileCommits({ registry: stores.registry, wal: stores.wal, holds: this.holds.changes, logFault })
    const { tier, dataDir: directory } = options
    this.#cold = tier && {
      requests: new ObjectRequests(tier, this.nowMs),
      directory,
      cacheBytesMax: tier.cacheBytesMax,
    }
    this.storage = this.makeStorage([], [])
  }

  /** Which database this is: the same on all nodes of a cluster, and in what is restored from a backup. */
  get instanceId(): string {
    return this.meta.instance ?? this.ownInstanceId
  }

  database(name: string): Database | undefined {
    return this.meta.databases.get(name)
  }

  policy(database: string, name: string): RetentionPolicy | undefined {
    return this.database(database)?.retentionPolicies.find((policy) => policy.name === name)
  }

  /** Throws `database-not-found`. */
  runtime(database: string): DatabaseRuntime {
    const runtime = this.runtimes.get(database)
    if (runtime === undefined) throw new HyperbyteError('database-not-found', `database not found: ${database}`)
    return runtime
  }

  addRuntime(name: string): void {
    const { maxSeriesPerDatabase, maxMeasurementsPerDatabase = 0, maxValuesPerTag } = this.options
    // A query of a dropped database of this name may still run. In a new table, its ordinals would mean other series.
    const seriesTable = this.latestRuntimes.get(name)?.seriesTable ?? new MemorySeriesTable()
    const runtime = new DatabaseRuntime(name, seriesTable, this.holds, {
      seriesCountMax: maxSeriesPerDatabase,
      measurementCountMax: maxMeasurementsPerDatabase,
      valuesPerTagMax: maxValuesPerTag,
    })
    this.runtimes.set(name, runtime)
    this.latestRuntimes.set(name, runtime)
  }

  /** Call it before there are rows. */
  async beginStamps(): Promise<void> {
    await this.stores.registry.apply([await this.stores.registry.withFeature('stamps')])
    this.hasStamps = true
  }

  /** Rows are refused, because the disk has refused a write. disk-recovery.ts ends that. */
  get isReadOnly(): boolean {
    return this.stores.wal.isReadOnly || this.stores.registry.isBroken || this.registryPlace.fault !== null
  }

  /** Why a store is no longer at its path; null while both are there. */
  get placeFault(): string | null {
    return this.registryPlace.fault ?? this.stores.wal.placeFault
  }

  /** Why rows are refused, while `isReadOnly`. */
  get refusalText(): string {
    return this.placeFault ?? REFUSAL_TEXTS[this.stores.reserve.refusal]
  }

  /** For the next record of this node. */
  mark(): RecordMark {
    const { nowNs, agreement } = this.options
    const timeNs = this.hasStamps ? this.clock.next(nowNs(), agreement?.node ?? 0) : nowNs()
    return { timeNs, agreedIndex: BigInt(this.appliedIndex) }
  }

  /**
   * Puts the rows of a WAL record into the memtable; call it in the order of the WAL. Returns false when the database or
   * policy was dropped, or dropped and created again, while the WAL was being written. `client` wrote the rows; null in a
   * replay.
   */
  store(
    runtime: DatabaseRuntime,
    retentionPolicy: string,
    written: PointBatch,
    { sequence, timeNs, agreedIndex }: RecordPlace,
    client: string | null,
  ): boolean {
    const policy = this.policy(runtime.name, retentionPolicy)
    if (this.runtimes.get(runtime.name) !== runtime || policy === undefined) return false
    // A write has recorded its field types and shard groups already. In a replay, or after a drop in between, they are
    // missing: find them again as the write did.
    const shardGroupAt = (timeNs: bigint): TimeRange => this.shardGroups.spanAt(runtime.name, policy, timeNs)
    const removals = this.hasStamps ? removalsAfter(this.meta, agreedIndex, runtime.name, retentionPolicy) : []
    let batch = written
    if (removals.length > 0) {
      const left = leaveOutLate(runtime, { retentionPolicy, written, removals, shardGroupAt })
      batch = left.batch
      this.commits.owe(left.changes)
      const shortened = written.measurements.filter((part) => !left.batch.measurements.includes(part))
      this.changedBuckets.noteRows(runtime.name, retentionPolicy, shortened, 'deleted')
    }
    const checked = this.hasStamps
      ? typesInBatch(policy.name, batch, shardGroupAt)
      : checkBatch(runtime.fieldTypes, { name: policy.name, durationNs: 0n, shardGroupAt }, batch, 0n)
    runtime.fieldTypes.record(checked.newTypes)
    for (const span of checked.shardGroups) this.shardGroups.open(runtime.name, policy.name, span)
    if (runtime.fieldTypes.dormantCount > 0) wakeTypes(runtime.fieldTypes, policy.name, batch, checked.shardGroups)
    this.changedBuckets.noteRows(runtime.name, retentionPolicy, batch.measurements)
    for (const part of batch.measurements) {
      this.indexSeries(runtime, part, client)
      this.storage.append(runtime.name, retentionPolicy, this.hasStamps ? withStamp(part, timeNs) : part, sequence)
    }
    return true
  }

  /** Adds the series of stored rows to the index, and notes which client has created them. */
  indexSeries(
    { seriesIndex, origins, warnings }: DatabaseRuntime,
    part: MeasurementBatch,
    client: string | null,
  ): void {
    const { measurement, series } = part
    const atMs = this.options.monotonicMs()
    const countBefore = seriesIndex.count
    let row = 0
    for (const { client: writer, rowCount } of part.writers ?? [{ client, rowCount: part.rowCount }]) {
      const { count } = seriesIndex
      for (const end = row + rowCount; row < end; row++) seriesIndex.add(series[row])
      if (writer !== null)
        origins.add({ measurement, client: writer, rowCount, createdCount: seriesIndex.count - count, atMs })
    }
    const createdCount = seriesIndex.count - countBefore
    if (createdCount === 0) return
    for (const { text, fields } of warnings.afterGrowth(measurement, createdCount, atMs)) {
      this.options.log.warn(text, fields)
    }
  }

  async saveShardGroups(): Promise<void> {
    const { unsaved, lastId } = this.shardGroups
    if (unsaved.length === 0) return
    await this.stores.registry.apply(unsaved.map((group) => ({ kind: 'put-shard-group', id: group.id, group, lastId })))
    this.shardGroups.markSaved(unsaved)
  }

  /** Removes the groups that `isMeant` chooses from memory. Returns the changes that the registry must record. */
  forgetShardGroups(isMeant: (group: ShardGroup) => boolean): MetaChange[] {
    return this.shardGroups.remove(isMeant).map(({ id }) => ({ kind: 'remove-shard-group', id }))
  }

  /** Records that files hold all rows up to this record of the WAL. */
  recordFlushed(sequence: bigint): Promise<void> {
    return this.commits.takeTurn(() => this.commits.record(this.flushedTo(sequence)))
  }

  /** The changes of the registry that say: files hold all rows up to this record of the WAL. */
  flushedTo(sequence: bigint): MetaChange[] {
    const changes: MetaChange[] = [{ kind: 'set-flushed', sequence }, ...this.changedBuckets.toStore()]
    const positions = this.received.upTo(sequence, this.stores.wal.truncatedSequence)
    if (positions !== null) changes.push({ kind: 'set-positions', positions })
    if (this.hasStamps) changes.push({ kind: 'set-stamp', stamp: this.clock.read(0n) })
    return changes
  }

  logFault(action: string, error: unknown): void {
    this.options.log.error(`could not ${action}`, { error: error instanceof Error ? error.message : String(error) })
  }

  /** With the durability `none`, the WAL lacks the rows. */
  logFlushFault(action: string, error: unknown): void {
    this.logFault(this.options.durability === 'none' ? action : `${action}; the WAL has the rows`, error)
  }

  /** Makes the shard group of these rows, if there is none. */
  openShardGroup({ table: { database, retentionPolicy }, bucketStartNs }: Bucket): void {
    const policy = this.policy(database, retentionPolicy)
    if (policy === undefined) return
    const timeNs = bucketStartNs > ALL_TIME.startNs ? bucketStartNs : ALL_TIME.startNs
    this.shardGroups.open(database, retentionPolicy, this.shardGroups.spanAt(database, policy, timeNs))
  }

  makeStorage(files: readonly FileEntry[], tombstones: readonly TombstoneEntry[]): Storage {
    const { columnCacheBytesMax, readLimits, fewValuesMax = FEW_VALUES_MAX, monotonicMs, log } = this.options
    const { duckdb, writer, spare } = this.stores
    return new Storage(
      {
        dataDir: dataFolderOf(this.options.dataDir),
        duckdb,
        writer,
        spare,
        columnCacheBytesMax,
        queryMemory: this.queryMemory,
        readLimits: { ...READ_LIMITS, ...readLimits },
        fewValuesMax,
        compression: this.options.compression ?? DEFAULT_COMPRESSION,
        monotonicMs,
        nowMs: this.nowMs,
        cold: this.#cold,
        log,
        fileFaults: this.fileDamages,
        isMember: Boolean(this.options.agreement),
        onRemoved: (file) => this.commits.noteGone(file),
        seriesTableOf: (database) => this.runtime(database).seriesTable,
        seriesCountOf: (database, measurement) => this.runtime(database).seriesIndex.seriesCount(measurement),
        shardGroupsOf: (database, retentionPolicy) => this.shardGroups.ofPolicy(database, retentionPolicy),
      },
      files,
      tombstones,
    )
  }
}

/**
 * Shows the batch's measurements again in the shard groups that get rows from it, after a delete had hidden their field
 * types.
 */
function wakeTypes(types: FieldTypes, policy: string, batch: PointBatch, shardGroups: readonly TimeRange[]): void {
  for (const { measurement, timestamps, rowCount } of batch.measurements) {
    for (const group of shardGroups) {
      for (let row = 0; row < rowCount; row++) {
        if (!isInside(group, timestamps[row])) continue
        types.setDormant(policy, group.startNs, measurement, false)
        break
      }
    }
  }
}
