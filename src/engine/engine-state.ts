/**
 * The state of an open data directory, and the changes that several parts of the engine make to it. Those parts
 * (flusher.ts, housekeeping.ts, metadata-changes.ts, replay-wal.ts) decide when to change it.
 */

import path from 'node:path'
import { DamageBook } from './damage/damage-book.js'
import { FileDamages } from './damage/file-damages.js'
import { DatabaseRuntime } from './database-runtime.js'
import type { Bucket } from './domain/bucket.js'
import { HyperbyteError } from './domain/errors.js'
import type { PointBatch } from './domain/points/point-batch.js'
import type { RecordMark, RecordPlace } from './domain/record-mark.js'
import { StampClock } from './domain/stamp-clock.js'
import { withStamp } from './domain/stamp-field.js'
import type { TableName } from './domain/table-name.js'
import { ALL_TIME, isInside, type TimeRange } from './domain/time-range.js'
import { MemoryBudget } from './domain/work/memory-budget.js'
import { SerialQueue } from './domain/work/serial-queue.js'
import type { Duckdb } from './duckdb/duckdb.js'
import type { EngineOptions } from './engine.js'
import type { Reserve } from './leveldb/reserve.js'
import { checkBatch } from './metadata/check-batch.js'
import type { FieldTypeEntry, FieldTypes } from './metadata/field-types.js'
import { type Database, EMPTY_META_STATE, type MetaState, type RetentionPolicy } from './metadata/meta-state.js'
import { removalsAfter } from './metadata/row-removals.js'
import { MemorySeriesTable } from './metadata/series/memory-series-table.js'
import { SeriesHolds } from './metadata/series/series-holds.js'
import { type ShardGroup, ShardGroups } from './metadata/shard-groups.js'
import { withNumbers } from './metadata/shard-numbers.js'
import { typesInBatch } from './metadata/types-in-batch.js'
import type { Catalog } from './query/catalog.js'
import type { FileEntry } from './registry/file-entry.js'
import type { MetaChange, Registry } from './registry/registry.js'
import type { TombstoneEntry } from './registry/tombstone-entry.js'
import { leaveOutLate } from './replica/late-rows.js'
import { ReceivedPositions } from './replica/received-positions.js'
import { missingFile } from './storage/files/stored-files.js'
import { READ_LIMITS } from './storage/plan/read-limits.js'
import { Storage } from './storage/storage.js'
import type { FileChange, FileRemoval } from './storage/write/file-change.js'
import { databaseOfTypesKey } from './stored-facts.js'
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
  readonly catalog: Catalog
  /** Made at the first start. */
  ownInstanceId = ''
  /** Stored points that are lost or unreadable. */
  readonly damages: DamageBook
  readonly fileDamages: FileDamages
  meta: MetaState = EMPTY_META_STATE
  readonly shardGroups = new ShardGroups()
  readonly received = new ReceivedPositions()
  /** Index of the last change that the cluster agreed on and `meta` has; 0 on a single node. */
  appliedIndex = 0
  readonly clock = new StampClock()
  /** Rows have stamps: this is a node of a cluster, or what was restored from one. */
  hasStamps = false
  /** Shared by all queries. */
  readonly queryMemory: MemoryBudget
  storage: Storage
  /** Called after each drop, delete and expiry. */
  onRemoval: () => void = () => {}
  readonly #turns = new SerialQueue()
  /** Changes that are in force already but that the registry does not have yet. */
  #owed: readonly MetaChange[] = []
  /** Removed files that are no longer on the disk. The next change tells the registry. */
  readonly #goneIds: number[] = []

  constructor(options: EngineOptions, stores: EngineStores) {
    this.options = options
    this.stores = stores
    this.queryMemory = new MemoryBudget(options.queryMemoryBytesMax ?? Number.POSITIVE_INFINITY)
    this.damages = new DamageBook({ store: stores.registry, nowNs: options.nowNs, log: options.log })
    this.fileDamages = new FileDamages(this.damages, (action, error) => this.logFault(action, error))
    this.storage = this.#makeStorage([], [])
    this.catalog = this.#makeCatalog()
  }

  /** Loads metadata, series, field types and files from the registry. */
  async load(): Promise<void> {
    const { registry } = this.stores
    await this.damages.load()
    this.received.load(await registry.positions(), await registry.flushedSequence())
    this.appliedIndex = await registry.appliedIndex()
    this.hasStamps = await registry.hasStamps()
    this.clock.hear(await registry.highestStamp())
    const state = await registry.metaState()
    if (state !== null) this.meta = state as MetaState
    for (const name of this.meta.databases.keys()) this.addRuntime(name)
    await this.#loadSeriesAndTypes()
    await this.#loadShardGroups()
    const files = await this.#loadFiles()
    // Files from an older version, which did not number groups, have none yet.
    for (const file of files) this.openShardGroup(file)
    this.storage = this.#makeStorage(files, await this.#loadTombstones())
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
    await this.stores.registry.apply([{ kind: 'begin-stamps' }])
    this.hasStamps = true
  }

  /** Rows are refused, because the disk has refused a write. disk-recovery.ts ends that. */
  get isReadOnly(): boolean {
    return this.stores.wal.isReadOnly || this.stores.registry.isBroken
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
      this.#owed = [...this.#owed, ...left.changes]
    }
    const checked = this.hasStamps
      ? typesInBatch(policy.name, batch, shardGroupAt)
      : checkBatch(runtime.fieldTypes, { name: policy.name, durationNs: 0n, shardGroupAt }, batch, 0n)
    runtime.fieldTypes.record(checked.newTypes)
    for (const span of checked.shardGroups) this.shardGroups.open(runtime.name, policy.name, span)
    if (runtime.fieldTypes.dormantCount > 0) wakeTypes(runtime.fieldTypes, policy.name, batch, checked.shardGroups)
    const { seriesIndex, origins, warnings } = runtime
    for (const part of batch.measurements) {
      const { measurement, rowCount } = part
      let createdCount = 0
      for (let row = 0; row < rowCount; row++) {
        if (seriesIndex.has(part.series[row])) continue
        seriesIndex.add(part.series[row])
        createdCount++
      }
      const rows = this.hasStamps ? withStamp(part, timeNs) : part
      this.storage.append(runtime.name, retentionPolicy, rows, sequence)
      const atMs = this.options.monotonicMs()
      if (client !== null) origins.add({ measurement, client, rowCount, createdCount, atMs })
      if (createdCount === 0) continue
      for (const { text, fields } of warnings.afterGrowth(measurement, createdCount, atMs)) {
        this.options.log.warn(text, fields)
      }
    }
    return true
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

  /** Runs changes of the set of files, and deletes of rows, one after the other. The task may keep ordinals of series. */
  takeTurn<T>(task: () => Promise<T>): Promise<T> {
    return this.holds.changes.during(() => this.#turns.run(task))
  }

  /**
   * Records a change of the set of files and what `more` returns, then makes the change visible. Calls `more` inside its
   * turn.
   */
  applyChange(change: FileChange, more: () => readonly MetaChange[]): Promise<void> {
    return this.takeTurn(() => this.applyInTurn(change, more))
  }

  /** As `applyChange`, for a caller that is inside `takeTurn`. */
  async applyInTurn(change: FileChange, more: () => readonly MetaChange[]): Promise<void> {
    const tombstones = change.begin()
    if (tombstones === null) return
    const further = more()
    try {
      await this.#record([...changesOfFiles(change.added, change.removed), ...tombstones, ...further])
    } catch (error) {
      // `more` returns new series only once, so they must not get lost. Field types come again with the next attempt.
      const series = further.filter(({ kind }) => kind === 'put-series')
      this.#owed = [...this.#owed, ...change.undo(), ...series]
      throw error
    }
    this.#owed = [...this.#owed, ...changesOfFiles([], change.finish())]
    // The change is done and must not be repeated: if the disk refuses this record, the next change records it too.
    await this.#record([]).catch((error) => this.logFault('remove dropped files from the registry', error))
  }

  /** Records changes that are in force already. If the disk refuses them, the next change records them too. */
  recordRemoval(removal: FileRemoval, facts: readonly MetaChange[]): Promise<void> {
    return this.takeTurn(() => this.recordInTurn(removal, facts))
  }

  /** As `recordRemoval`, for a caller that is inside `takeTurn`. */
  async recordInTurn({ removed, tombstones, finish }: FileRemoval, facts: readonly MetaChange[]): Promise<void> {
    this.#owed = [...this.#owed, ...changesOfFiles([], removed), ...tombstones, ...facts]
    try {
      await this.#record([])
    } finally {
      // Delete files after the registry has dropped them, or it would list files that are gone. Delete them also when the
      // registry cannot be written: a full disk needs their space.
      finish()
    }
    this.onRemoval()
  }

  /** Records the changes that the disk has refused before. */
  async recordOwed(): Promise<void> {
    if (this.#owed.length > 0) await this.takeTurn(() => this.#record([]))
  }

  /** Records that files hold all rows up to this record of the WAL. */
  recordFlushed(sequence: bigint): Promise<void> {
    return this.takeTurn(() => this.#record(this.flushedTo(sequence)))
  }

  /** The changes of the registry that say: files hold all rows up to this record of the WAL. */
  flushedTo(sequence: bigint): MetaChange[] {
    const changes: MetaChange[] = [{ kind: 'set-flushed', sequence }]
    const positions = this.received.upTo(sequence, this.stores.wal.truncatedSequence)
    if (positions !== null) changes.push({ kind: 'set-positions', positions })
    if (this.hasStamps) changes.push({ kind: 'set-stamp', stamp: this.clock.read(0n) })
    return changes
  }

  async #record(changes: readonly MetaChange[]): Promise<void> {
    const owedCount = this.#owed.length
    const all = [...this.#owed, ...changes]
    const gone = this.#goneIds.map((id): MetaChange => ({ kind: 'forget-removed', id }))
    if (all.length > 0) {
      await this.stores.wal.syncAcknowledged()
      // Last, because a removal that the disk refused before may be among the others.
      await this.stores.registry.apply([...all, ...gone])
      this.#goneIds.splice(0, gone.length)
    }
    this.#owed = this.#owed.slice(owedCount)
  }

  dataPath(...parts: readonly string[]): string {
    return path.join(this.options.dataDir, 'data', ...parts)
  }

  logFault(action: string, error: unknown): void {
    this.options.log.error(`could not ${action}`, { error: error instanceof Error ? error.message : String(error) })
  }

  async #forgetFiles(files: readonly FileEntry[]): Promise<void> {
    if (files.length > 0) await this.stores.registry.apply(changesOfFiles([], files))
  }

  /** Removes what a crash in the middle of a database's drop has left: the next database of that name would get it. */
  async #loadSeriesAndTypes(): Promise<void> {
    const { registry } = this.stores
    const left: MetaChange[] = []
    for await (const { database, keys } of registry.series()) {
      const runtime = this.runtimes.get(database)
      if (runtime === undefined) {
        left.push({ kind: 'remove-series', database, keys })
        continue
      }
      for (const key of keys) {
        const ordinal = runtime.seriesTable.internKey(key)
        runtime.seriesIndex.add(ordinal)
        runtime.setStored(ordinal, true)
      }
    }
    for await (const { key, types } of registry.types()) {
      const runtime = this.runtimes.get(databaseOfTypesKey(key))
      if (runtime === undefined) left.push({ kind: 'remove-types', key })
      else runtime.fieldTypes.record(types as FieldTypeEntry[])
    }
    await this.#record(left)
  }

  async #loadFiles(): Promise<FileEntry[]> {
    const files: FileEntry[] = []
    const droppedFiles: FileEntry[] = []
    for await (const file of this.stores.registry.files()) {
      const { database, retentionPolicy } = file.table
      if (this.policy(database, retentionPolicy) === undefined) droppedFiles.push(file)
      else files.push(file)
    }
    await this.#forgetFiles(droppedFiles)
    await this.fileDamages.forgetOthers(files)
    // A missing file stays in the list: a query that needs its rows has to fail.
    const missing = await this.storage.findMissing(files)
    await this.fileDamages.report(missing.map((file) => ({ file, fault: missingFile(file) })))
    return files
  }

  async #loadShardGroups(): Promise<void> {
    const { groups, lastId } = await this.stores.registry.shardGroups()
    this.shardGroups.load(groups as ShardGroup[], lastId)
    const isGone = ({ database, retentionPolicy }: ShardGroup): boolean =>
      this.policy(database, retentionPolicy) === undefined
    const changes = this.forgetShardGroups(isGone)
    if (changes.length > 0) await this.#record(changes)
  }

  /** Makes the shard group of these rows, if there is none. */
  openShardGroup({ table: { database, retentionPolicy }, bucketStartNs }: Bucket): void {
    const policy = this.policy(database, retentionPolicy)
    if (policy === undefined) return
    const timeNs = bucketStartNs > ALL_TIME.startNs ? bucketStartNs : ALL_TIME.startNs
    this.shardGroups.open(database, retentionPolicy, this.shardGroups.spanAt(database, policy, timeNs))
  }

  async #loadTombstones(): Promise<TombstoneEntry[]> {
    const registeredIds = new Set<number>()
    for await (const { id } of this.stores.registry.files()) registeredIds.add(id)
    const tombstones: TombstoneEntry[] = []
    const obsolete: TombstoneEntry[] = []
    for await (const tombstone of this.stores.registry.tombstones()) {
      const { database, retentionPolicy } = tombstone.table
      const hasFiles = [...tombstone.fileIds].some((id) => registeredIds.has(id))
      const isGone = !hasFiles || this.policy(database, retentionPolicy) === undefined
      ;(isGone ? obsolete : tombstones).push(tombstone)
    }
    if (obsolete.length > 0) await this.#record(obsolete.map((tombstone) => ({ kind: 'remove-tombstone', tombstone })))
    return tombstones
  }

  #makeStorage(files: readonly FileEntry[], tombstones: readonly TombstoneEntry[]): Storage {
    const { columnCacheBytesMax, readLimits, monotonicMs, log } = this.options
    const { duckdb, writer, spare } = this.stores
    return new Storage(
      {
        dataDir: this.dataPath(),
        duckdb,
        writer,
        spare,
        columnCacheBytesMax,
        queryMemory: this.queryMemory,
        readLimits: { ...READ_LIMITS, ...readLimits },
        monotonicMs,
        log,
        fileFaults: this.fileDamages,
        isMember: Boolean(this.options.agreement),
        onRemoved: ({ id }) => this.#goneIds.push(id),
        seriesTableOf: (database) => this.runtime(database).seriesTable,
        seriesCountOf: (database, measurement) => this.runtime(database).seriesIndex.seriesCount(measurement),
        shardGroupsOf: (database, retentionPolicy) => this.shardGroups.ofPolicy(database, retentionPolicy),
      },
      files,
      tombstones,
    )
  }

  #makeCatalog(): Catalog {
    const state = this
    return {
      get meta() {
        return state.meta
      },
      database: (name) => state.database(name),
      seriesTable: (database) => state.runtime(database).seriesTable,
      seriesIndex: (database) => state.runtime(database).seriesIndex,
      measurementsOf: (database, retentionPolicy) =>
        [...state.runtime(database).fieldTypes.measurementsOf(retentionPolicy)].sort(),
      fieldTypes: (table: TableName, range: TimeRange) =>
        state.runtime(table.database).fieldTypes.typesIn(table.retentionPolicy, table.measurement, range),
      tableFacts: (table: TableName, range: TimeRange) => ({
        shardGroupCount: state
          .runtime(table.database)
          .fieldTypes.shardGroupCount(table.retentionPolicy, table.measurement, range),
        ...state.storage.reader.sourceCounts(table, range),
      }),
      shardGroups: (database, retentionPolicy) => state.shardGroups.ofPolicy(database, retentionPolicy),
      numberedShardGroups: (database, retentionPolicy) => {
        const groups = state.shardGroups.ofPolicy(database, retentionPolicy)
        return state.hasStamps ? withNumbers(groups, state.meta) : groups
      },
      get scanner() {
        return state.storage.reader
      },
    }
  }
}

/** Only `ENOENT` means missing. After any other error, a later read of the file reports what is wrong. */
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

function changesOfFiles(added: readonly FileEntry[], removed: readonly FileEntry[]): MetaChange[] {
  return [
    ...added.map((file): MetaChange => ({ kind: 'put-file', file })),
    ...removed.map(({ id, sha256 }): MetaChange => ({ kind: 'remove-file', id, sha256 })),
  ]
}
