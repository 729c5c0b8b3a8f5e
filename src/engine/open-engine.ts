/**
 * One data directory as a database:
 *
 *   {dataDir}/wal    WAL                      {dataDir}/meta   registry
 *   {dataDir}/data   Parquet files            {dataDir}/tmp*   DuckDB's temporary files
 *   {dataDir}/cache  parts of cold files      {dataDir}/cold   indexes of cold files
 *
 * The WAL may be on another disk instead (recovery/wal-place.ts).
 * Opening takes the lock, loads the registry and replays the WAL. Closing flushes the memtables, then closes the stores in
 * the opposite order.
 */

import { existsSync } from 'node:fs'
import path from 'node:path'
import { BackupNotes } from './backup/backup-notes.js'
import { type Checkpoint, openCheckpoint, ROWS_IN_CLICKHOUSE } from './backup/checkpoint.js'
import { type ChangesPage, type ChangesRequest, readChanges } from './changes/read-changes.js'
import { ClickHouseRows } from './clickhouse/clickhouse-rows.js'
import { withRowsInClickHouse } from './clickhouse/with-rows-in-clickhouse.js'
import { DamageBook } from './damage/damage-book.js'
import { acceptDamages } from './damage/file-damages.js'
import { FileWatch } from './damage/file-watch.js'
import type { DatabaseRuntime } from './database-runtime.js'
import type { AskedConsistency } from './domain/consistency.js'
import { makeDirectory } from './domain/disk/make-directory.js'
import { makePrivateDirectory } from './domain/disk/private-directory.js'
import { HyperbyteError } from './domain/errors.js'
import type { PointBatch } from './domain/points/point-batch.js'
import { EventLoopTurns } from './domain/work/event-loop-turns.js'
import { openDuckdbs } from './duckdb/open-duckdbs.js'
import type {
  ColumnWriteRequest,
  Damages,
  Engine,
  StoredListener,
  StoredPoints,
  WriteOutcome,
  WriteRequest,
} from './engine.js'
import type { EngineOptions } from './engine-options.js'
import { EngineState, type EngineStores } from './engine-state.js'
import { QueryShapes } from './influxql/query-shapes.js'
import { isLevelError, isNoSpace, translateLevelError } from './leveldb/open-leveldb.js'
import { Reserve } from './leveldb/reserve.js'
import { Witness } from './leveldb/witness.js'
import { printLines } from './line-protocol/print-lines.js'
import { loadState } from './load-state.js'
import type { ContinuousRun } from './metadata/continuous-run.js'
import type { Database, MetaCommand } from './metadata/meta-state.js'
import type { ShardGroups } from './metadata/shard-groups.js'
import { MetadataChanges } from './metadata-changes.js'
import { type EngineInsight, LocalInsight } from './observe/engine-insight.js'
import { parquetRows } from './parquet-rows.js'
import type { Catalog, CatalogWriter, QueryRequest } from './query/catalog.js'
import type { QueryEvent } from './query/result.js'
import { type QueryInfo, RunningQueries } from './query/running-queries.js'
import { StatementStatistics } from './query/statement-statistics.js'
import { checkDataFolder } from './recovery/check-data-folder.js'
import { DiskRecovery } from './recovery/disk-recovery.js'
import { withRoom } from './recovery/make-room.js'
import { missingRegistry, missingWal, olderWal } from './recovery/missing-stores.js'
import { followWal, movedMeanwhile, moveWal } from './recovery/move-wal.js'
import { checkWritable, giveToOwner } from './recovery/owners.js'
import { repairLogs } from './recovery/repair-stores.js'
import { walDirectoryOf } from './recovery/wal-place.js'
import { Registry } from './registry/registry.js'
import { replayLog } from './replay-wal.js'
import { raftDirectoryOf } from './replica/agreement.js'
import { LateWrites } from './replica/late-writes.js'
import { LocalReplica } from './replica/local-replica.js'
import type { Replica } from './replica/replica.js'
import { RowDeletions } from './row-deletions.js'
import type { RowStore } from './row-store.js'
import { type QueryStage, runQuery } from './run-influxql.js'
import { SqlRunner } from './run-sql.js'
import { dataFolderOf } from './storage/files/data-folder.js'
import { ContinuousQueries } from './upkeep/continuous-queries.js'
import { Flusher } from './upkeep/flusher.js'
import { Housekeeping } from './upkeep/housekeeping.js'
import type { DoneMerge, PlannedMerge } from './upkeep/planned-merge.js'
import type { RetentionControl } from './upkeep/retention.js'
import { RowDigests } from './upkeep/row-digests.js'
import { dropColdFeature } from './upkeep/tiering/bucket-upkeep.js'
import { Tiering } from './upkeep/tiering/tiering.js'
import { WarmUp } from './upkeep/warm-up.js'
import { MaterializedViews } from './views/materialized-views.js'
import { Wal } from './wal/wal.js'
import { SmallWrites } from './write/small-writes.js'
import type { WritePath } from './write/store-points.js'
import { writeColumns } from './write/write-columns.js'
import { writeInCluster } from './write/write-in-cluster.js'
import { WriteProofs } from './write/write-proofs.js'
import { writeSeriesRows } from './write/write-series-rows.js'

const INSTANCE_ID_BYTES = 16

/**
 * Throws `locked` when another process has the directory open, `corrupt` when its WAL or registry is damaged, `conflict`
 * when it is a member's and `options` names no other nodes.
 */
export async function openEngine(options: EngineOptions): Promise<Engine> {
  const { dataDir } = options
  // Alone, it would take writes that the other nodes never get.
  if (options.agreement === undefined && existsSync(raftDirectoryOf(dataDir))) {
    const text = `${dataDir} belongs to a node of a cluster: start it with --cluster, and use --host in other commands; hyperbyte cluster forget makes it a single node`
    throw new HyperbyteError('conflict', text, { hint: 'start the node with the same --cluster address as before' })
  }
  if (options.tier !== undefined && options.clickhouse !== undefined) {
    const hint = 'remove tier.url; ClickHouse has storage policies of its own for S3'
    throw new HyperbyteError('unsupported', 'tier.url moves Parquet files, and storage = clickhouse has none', { hint })
  }
  checkWritable(dataDir)
  await makePrivateDirectory(dataDir)
  await makeDirectory(dataFolderOf(dataDir))
  const opened: Closable[] = []
  try {
    await followWal(options)
    // A member's other nodes have what is damaged here.
    if (options.agreement === undefined) await repairLogs(dataDir, options.nowNs(), options.log)
    const { registry, wal, reserve } = await openStores(options, opened)
    const duckdbs = await openDuckdbs(options, (duckdb) => opened.push(duckdb))
    await checkStorage(options, registry)
    const agreement =
      options.clickhouse && options.agreement && withRowsInClickHouse(options.agreement, () => engine.clickhouse!)
    const state = new EngineState(
      { ...options, ...(agreement && { agreement }) },
      { registry, wal, reserve, ...duckdbs },
    )
    state.ownInstanceId = await registry.instanceId(() => options.randomBytes(INSTANCE_ID_BYTES))
    const engine: LocalEngine = new LocalEngine(state)
    if (engine.clickhouse !== null) opened.push(engine.clickhouse)
    await engine.start()
    await giveToOwner(dataDir)
    return engine
  } catch (error) {
    for (const part of opened.reverse()) await part.close()
    await giveToOwner(dataDir)
    throw withRepair(dataDir, error)
  }
}

/** Throws `conflict` when the directory has its rows in the other store. */
async function checkStorage({ dataDir, clickhouse }: EngineOptions, registry: Registry): Promise<void> {
  const isInClickHouse = (await registry.features()).includes('clickhouse')
  if (isInClickHouse && clickhouse === undefined) {
    const hint = 'start the server with --storage clickhouse, and use --host in other commands'
    throw new HyperbyteError('conflict', `the rows of ${dataDir} are in ClickHouse`, { hint })
  }
  if (
    !isInClickHouse &&
    clickhouse !== undefined &&
    ((await registry.metaState()) !== null || existsSync(raftDirectoryOf(dataDir)))
  ) {
    const hint =
      'to move them to ClickHouse, start with an empty data directory, then use hyperbyte backfill or restore --host'
    throw new HyperbyteError('conflict', `the rows of ${dataDir} are in Parquet files`, { hint })
  }
}

function withRepair(dataDir: string, cause: unknown): unknown {
  // LevelDB reads its tables only when it needs them.
  const error = isLevelError(cause) ? translateLevelError(cause, `cannot read the registry of ${dataDir}`) : cause
  if (!(error instanceof HyperbyteError) || error.code !== 'corrupt') return error
  const command = `hyperbyte debug wal --data-dir ${dataDir} --repair`
  return new HyperbyteError('corrupt', `${error.message}; to keep everything that is still good, run ${command}`, {
    cause,
  })
}

type Closable = { close(): Promise<void> }

/** Adds each store to `opened` as soon as it is open, so that the caller can close them after an error. */
async function openStores(
  options: EngineOptions,
  opened: Closable[],
): Promise<Pick<EngineStores, 'registry' | 'wal' | 'reserve'>> {
  const { dataDir, durability, nowNs, monotonicMs, bootId = '', keptLogBytesMax: keptBytesMax, log } = options
  const loss = await missingRegistry(dataDir)
  if (loss !== null) throw new HyperbyteError('corrupt', `${loss}; put its directory back, or restore a backup`)
  await moveWal(options)
  const directory = walDirectoryOf(dataDir)
  const missing = missingWal(dataDir)
  await withRoom(dataDir, () => makeDirectory(directory))
  const reserve = new Reserve(dataDir, path.dirname(directory))
  const witness = Witness.open(directory, bootId)
  opened.push(witness)
  const registry = await withRoom(dataDir, () => Registry.open(path.join(dataDir, 'meta'), { reserve, witness }))
  opened.push(registry)
  if (walDirectoryOf(dataDir) !== directory) throw movedMeanwhile(dataDir)
  const flushedSequence = await registry.flushedSequence()
  const counts = { wal: witness.startCount, registry: await registry.startCount() }
  const walLoss = missing ?? olderWal(dataDir, counts)
  if (walLoss !== null && !(await registry.isNew())) {
    // Before a new WAL hides the loss from the next start.
    const damages = new DamageBook({ store: registry, nowNs, log })
    await damages.load()
    const firstSequence = flushedSequence + 1n
    await damages.report([{ kind: 'lost-records', firstSequence, lastSequence: null, rowCount: null, text: walLoss }])
  }
  const isSpared = options.isFeedSpared === true && (await registry.feedNote()) !== null
  const wal = await Wal.open({
    directory,
    durability,
    nowNs,
    monotonicMs,
    flushedSequence,
    reserve,
    witness,
    keptBytesMax,
    feedLimits: options.changeFeed ?? (isSpared ? { ageMsMax: Infinity, byteCountMax: Infinity } : undefined),
  })
  opened.push(wal)
  return { registry, wal, reserve }
}

class LocalEngine implements Engine, WritePath {
  readonly turns = new EventLoopTurns()
  readonly #state: EngineState
  readonly #changes: MetadataChanges
  readonly #deletions: RowDeletions
  readonly #writer: CatalogWriter
  readonly #flusher: Flusher
  readonly #smallWrites = new SmallWrites(this)
  readonly proofs: WriteProofs | null
  readonly clickhouse: ClickHouseRows | null
  tier: Tiering | null = null
  readonly #lateWrites: LateWrites
  readonly #disk: DiskRecovery
  readonly #housekeeping: Housekeeping
  readonly #fileWatch: FileWatch
  readonly #warmUp: WarmUp
  readonly #digests: RowDigests
  readonly #storedListeners = new Set<StoredListener>()
  readonly #queries: RunningQueries
  readonly #shapes = new QueryShapes()
  readonly #statistics: StatementStatistics
  readonly catalog: Catalog
  readonly sql: SqlRunner
  readonly observe: EngineInsight
  readonly replica: Replica
  readonly continuousQueries: ContinuousQueries
  readonly views: MaterializedViews
  readonly backups: BackupNotes
  readonly damages: Damages
  readonly #rows = { writtenCount: 0, rejectedCount: 0, parseMs: 0 }
  #closing: Promise<void> | null = null

  constructor(state: EngineState) {
    this.#state = state
    this.catalog = state.catalog
    this.#deletions = new RowDeletions(state)
    this.#changes = new MetadataChanges(state, this.#deletions)
    this.#flusher = new Flusher(state)
    this.#disk = new DiskRecovery({
      state,
      flusher: this.#flusher,
      changes: this.#changes,
      deletions: this.#deletions,
    })
    this.#housekeeping = new Housekeeping(state, this.#flusher, this.#disk)
    this.#digests = new RowDigests(state, state.options.digestRestMs ?? 0)
    const { agreement } = state.options
    const parts = { state, changes: this.#changes, deletions: this.#deletions, disk: this.#disk }
    this.clickhouse = state.options.clickhouse ? new ClickHouseRows(state, this.#changes) : null
    state.rows = this.clickhouse ?? parquetRows(parts, this.#flusher)
    this.#writer = {
      ...state.rows.writer,
      writeRows: (target, rows, nowNs) =>
        this.#confirmed(async () => this.#count(await writeSeriesRows(this, target, rows, nowNs))),
    }
    this.proofs = agreement === undefined ? null : new WriteProofs(state, agreement)
    this.#lateWrites = new LateWrites(state, this)
    this.replica = new LocalReplica({
      state,
      lateWrites: this.#lateWrites,
      changes: this.#changes,
      flusher: this.#flusher,
      disk: this.#disk,
      digests: this.#digests,
      turns: this.turns,
    })
    const { monotonicMs, log } = state.options
    this.#queries = new RunningQueries(monotonicMs, state.queryMemory, state.holds.queries)
    this.#fileWatch = new FileWatch(
      state,
      () => this.#isBusy(),
      () => this.#takeLocalCopies(),
    )
    this.#warmUp = new WarmUp(state, () => this.#queries.isBusy)
    this.damages = {
      list: () => state.damages.list(),
      accept: async (ids) => {
        await this.tier?.takeLocalCopies()
        return await acceptDamages(state, this.#deletions, ids)
      },
      scrubProgress: () => this.#fileWatch.scrubProgress(),
    }
    this.#statistics = new StatementStatistics(() => Number(state.options.nowNs() / 1_000_000n))
    this.sql = new SqlRunner({
      agreement,
      queries: this.#queries,
      statistics: this.#statistics,
      catalog: this.catalog,
      duckdb: state.stores.duckdb,
      openRelation: (request, signal) => state.rows.reader.openRelation(request, signal),
    })
    this.observe = new LocalInsight({
      state,
      flusher: this.#flusher,
      housekeeping: this.#housekeeping,
      rows: this.#rows,
      lateRows: this.#lateWrites.counts,
      sql: this.sql.counts,
      statistics: this.#statistics,
    })
    this.backups = new BackupNotes({
      store: state.stores.registry,
      meta: () => state.meta,
      propose: this.#isInCluster ? (command) => this.#changes.propose(command) : null,
    })
    this.views = new MaterializedViews({
      state,
      propose: (command) => this.#changes.propose(command),
      // The statistics of statements are for those of clients.
      query: (request) => runQuery(request, this.#stage()),
      writeRows: this.#writer.writeRows,
      writtenCount: () => this.#rows.writtenCount,
    })
    this.continuousQueries = new ContinuousQueries({
      meta: () => state.meta,
      store: state.stores.registry,
      query: (request) => runQuery(request, { statistics: this.#statistics, ...this.#stage() }),
      monotonicMs,
      log,
      saveRun: (run) => this.#saveRun(run),
      agreement: state.options.agreement,
    })
  }

  async start(): Promise<void> {
    const files = await loadState(this.#state)
    await this.#lateWrites.load()
    if (this.#isInCluster && !this.#state.hasStamps) await this.#beginStamps()
    await checkDataFolder(this.#state, files)
    await this.#changes.finishDrops()
    await replayLog(this.#state, this.#changes, this.#deletions, this.#flusher, this.#disk.pending)
    const { reserve, registry } = this.#state.stores
    // On a full disk the next write saves them.
    await this.#state.saveShardGroups().catch((error) => {
      if (!isNoSpace(error)) throw error
    })
    await this.#state.feed.begin(await registry.startCount())
    // A full disk keeps its last room for changes that free some.
    if (await reserve.restore()) {
      await this.#state.commits.recordOwed()
      await registry.countStart()
    }
    await this.clickhouse?.open()
    await this.continuousQueries.load()
    await this.backups.load()
    await this.#fileWatch.load()
    await this.#openTier()
    if (this.#state.options.hasHousekeeping === false) return
    this.tier?.start()
    this.#housekeeping.start()
    this.#fileWatch.start()
    this.#warmUp.start()
    this.#digests.start()
  }

  async #openTier(): Promise<void> {
    // A crash may have come between the last recall and this change. A full disk puts it off.
    if (this.#state.options.tier === undefined) return await dropColdFeature(this.#state).catch(() => {})
    const { merges } = this.#housekeeping
    this.tier = new Tiering(
      this.#state,
      (file) => merges.running.some(({ files }) => files.includes(file)),
      (files) => this.#digests.prepareMove(files),
    )
    await this.#digests.load()
    await this.tier.load()
    await this.#takeLocalCopies()
  }

  async #takeLocalCopies(): Promise<void> {
    await this.tier
      ?.takeLocalCopies()
      .catch((error) => this.#state.logFault('use the local copy of a cold file', error))
  }

  /** Only of an empty directory: `becomeMember` has prepared that of a single node before. */
  async #beginStamps(): Promise<void> {
    const { dataDir } = this.#state.options
    if (this.replica.isEmpty) await this.#state.beginStamps()
    else if (existsSync(raftDirectoryOf(dataDir))) {
      const text = `${dataDir} is of a cluster of an earlier version, which was for tests`
      throw new HyperbyteError('unsupported', `${text}: start all nodes with empty directories`)
    }
  }

  get retention(): RetentionControl {
    return this.#housekeeping.retention
  }

  async write(request: WriteRequest): Promise<WriteOutcome> {
    return await this.#confirmed(async () => this.#count(await this.#smallWrites.write(request)), request.consistency)
  }

  async writeColumns(request: ColumnWriteRequest): Promise<WriteOutcome> {
    return await this.#confirmed(async () => this.#count(await writeColumns(this, request)))
  }

  #confirmed(write: () => Promise<WriteOutcome>, consistency?: AskedConsistency): Promise<WriteOutcome> {
    const { agreement } = this.#state.options
    return agreement === undefined ? write() : writeInCluster(agreement, this.#state, write, consistency)
  }

  #count(outcome: WriteOutcome): WriteOutcome {
    this.#rows.writtenCount += outcome.writtenCount
    this.#rows.rejectedCount += outcome.rejectedCount
    this.#flusher.flushIfDue()
    return outcome
  }

  query(request: QueryRequest): AsyncIterable<QueryEvent> {
    return runQuery(request, {
      statistics: this.#statistics,
      onCopy: (select, nowNs) => this.continuousQueries.noteCopy(select, nowNs),
      ...this.#stage(),
    })
  }

  #stage(): QueryStage {
    const { options, stores } = this.#state
    return {
      agreement: options.agreement,
      rows: this.rows,
      log: options.log,
      catalog: this.catalog,
      writer: this.#writer,
      queries: this.#queries,
      views: this.views,
      shapes: this.#shapes,
      watchSql: (signal, onSql) => stores.duckdb.onStatement(signal, onSql),
      randomBytes: options.randomBytes,
      self: { reports: this.observe.reports, indexBytes: () => this.#indexBytes() },
    }
  }

  readChanges(request: ChangesRequest): Promise<ChangesPage> {
    return readChanges(this.#state, request)
  }

  onStored(listener: StoredListener): () => void {
    this.#storedListeners.add(listener)
    return () => void this.#storedListeners.delete(listener)
  }

  #isBusy(): boolean {
    return this.#flusher.isBusy || this.#housekeeping.merges.running.length > 0 || this.#queries.list().length > 0
  }

  #indexBytes(): number {
    let sum = 0
    for (const { seriesTable } of this.#state.runtimes.values()) sum += seriesTable.byteCount
    return sum
  }

  runningQueries(): readonly QueryInfo[] {
    return this.#queries.list()
  }

  warmUp(durationMs: number): Promise<void> {
    return this.#warmUp.hurry(durationMs)
  }

  forgetStatements(): void {
    this.#statistics.clear()
  }

  killQuery(id: number): void {
    this.#queries.kill(BigInt(id))
  }

  applyMeta(command: MetaCommand): Promise<void> {
    return this.#writer.applyMeta(command)
  }

  get #isInCluster(): boolean {
    return this.#state.options.agreement !== undefined
  }

  #saveRun(run: ContinuousRun): Promise<void> {
    const { database, name } = run
    if (this.#isInCluster) return this.#changes.propose({ kind: 'run-continuous-query', database, run })
    return this.#state.stores.registry.apply([{ kind: 'put-run', database, name, run }])
  }

  flush(): Promise<void> {
    return this.#flusher.flushLog()
  }

  freeSeries(): Promise<void> {
    return this.#housekeeping.seriesSweep.sweepAll()
  }

  async compact(): Promise<void> {
    await this.flush()
    await this.#housekeeping.compactAll()
  }

  mergeNext(isWanted: (merge: PlannedMerge) => boolean): Promise<DoneMerge | null> {
    return this.#housekeeping.mergeNext(isWanted)
  }

  async checkpoint(silentNodes: readonly number[] = []): Promise<Checkpoint> {
    if (this.clickhouse !== null) throw new HyperbyteError('unsupported', ROWS_IN_CLICKHOUSE)
    // Without a WAL a checkpoint contains only the rows in Parquet files.
    if (this.#state.options.durability === 'none') await this.flush()
    return await openCheckpoint(this.#state, silentNodes)
  }

  close(): Promise<void> {
    this.#closing ??= this.#close()
    return this.#closing
  }

  async #close(): Promise<void> {
    await this.clickhouse?.close()
    await this.tier?.stop()
    await this.#warmUp.stop()
    await this.#digests.stop()
    await this.#fileWatch.stop()
    const release = this.#flusher.limitStop()
    await this.#housekeeping.stop()
    await this.#flusher.flushLast()
    release()
    await this.views.dropFeature().catch((error) => this.#state.logFault('update the format of the directory', error))
    await this.#state.storage.close()
    const { duckdb, writer, spare, wal, registry } = this.#state.stores
    for (const store of [spare, writer, duckdb, wal, registry]) await store.close()
    await giveToOwner(this.#state.options.dataDir)
  }

  // The methods of `WritePath`.

  get shardGroups(): ShardGroups {
    return this.#state.shardGroups
  }

  saveShardGroups(): Promise<void> {
    return this.#state.saveShardGroups()
  }

  database(name: string): Database | undefined {
    return this.#state.database(name)
  }

  runtime(database: string): DatabaseRuntime {
    return this.#state.runtime(database)
  }

  timeParsing<T>(parse: () => T): T {
    const { monotonicMs } = this.#state.options
    const startedMs = monotonicMs()
    const result = parse()
    this.#rows.parseMs += monotonicMs() - startedMs
    return result
  }

  get rows(): RowStore {
    return this.#state.rows
  }

  tellStored(runtime: DatabaseRuntime, retentionPolicy: string, batch: PointBatch): void {
    if (this.#storedListeners.size === 0) return
    // A listener may print the points when their series are dropped and freed.
    const { keys } = runtime.seriesTable
    const points: StoredPoints = {
      database: runtime.name,
      retentionPolicy,
      rowCount: batch.rowCount,
      // A time, a series and each value take eight bytes. Short texts take no more.
      byteCount: batch.measurements.reduce((sum, { rowCount, fields }) => sum + rowCount * (fields.length + 2) * 8, 0),
      lines: () => printLines(batch.measurements, (series) => keys.keyOf(series)),
    }
    for (const listener of this.#storedListeners) listener(points)
  }
}
