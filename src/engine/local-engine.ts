/**
 * Builds the parts of an engine on the open stores, starts and stops them in order, and passes each request to its part.
 *
 * Each part gets only the state that it needs. `state/engine-metadata.ts` is read-only and goes to all parts, and ClickHouse gets
 * nothing else. `state/file-state.ts` adds the files, and `state/engine-state.ts` the WAL. Checkpoints, merges on demand, the scrub,
 * tiering and the change feed are `engine.files` (`local-files.ts`). It is null with ClickHouse, and `requireFiles` then refuses. Such a
 * node still has a WAL and a flusher, for its drops and for a full disk.
 */

import { existsSync } from 'node:fs'
import { BackupNotes } from './backup/backup-notes.ts'
import { checkStorage } from './clickhouse/check-storage.ts'
import { ClickHouseRows } from './clickhouse/clickhouse-rows.ts'
import { withRowsInClickHouse } from './clickhouse/with-rows-in-clickhouse.ts'
import type { AskedConsistency } from './domain/consistency.ts'
import { HyperbyteError } from './domain/errors.ts'
import type { PointBatch } from './domain/points/point-batch.ts'
import type { FailedCheck } from './domain/safety-checks.ts'
import { EventLoopTicks } from './domain/work/event-loop-ticks.ts'
import type { MemoryBudget } from './domain/work/memory-budget.ts'
import type { Damages, Engine, StoredListener, StoredPoints } from './engine.ts'
import { FingerprintCache } from './influxql/fingerprint-cache.ts'
import { isNoSpace } from './leveldb/open-leveldb.ts'
import { printLines } from './line-protocol/print-lines.ts'
import { LocalFiles } from './local-files.ts'
import { ContinuousQueries } from './maintenance/continuous-queries.ts'
import { Flusher } from './maintenance/flusher.ts'
import { DiskRecovery } from './maintenance/full-disk/disk-recovery.ts'
import { Maintenance } from './maintenance/maintenance.ts'
import { type ExpiryHolds, Retention, type RetentionControl } from './maintenance/retention.ts'
import { requireDatabase } from './metadata/apply-meta-command.ts'
import type { ContinuousRun } from './metadata/continuous-run.ts'
import { type Database, GATES_LEVEL, type MetaCommand } from './metadata/meta-state.ts'
import type { MetadataShortage } from './metadata/metadata-room.ts'
import type { ShardGroups } from './metadata/shard-groups.ts'
import { catchUpWithAll, Moves } from './move/moves.ts'
import { acceptDamages } from './mutations/accept-damages.ts'
import { MetadataChanges } from './mutations/metadata-changes.ts'
import { RowDeletions } from './mutations/row-deletions.ts'
import { type EngineInsight, LocalInsight } from './observe/engine-insight.ts'
import { raftDirectoryOf } from './ports/consensus.ts'
import type { EngineOptions } from './ports/engine-options.ts'
import type { PauseStep } from './ports/pause-step.ts'
import type { ColumnWriteRequest, WriteOutcome, WriteRequest } from './ports/write-request.ts'
import type { Catalog, CatalogWriter, QueryRequest } from './query/catalog.ts'
import { MemoryGuard } from './query/memory-guard.ts'
import { narrowCatalog } from './query/narrow-catalog.ts'
import { QueryStarts } from './query/query-starts.ts'
import type { QueryEvent } from './query/result.ts'
import { type QueryInfo, RunningQueries } from './query/running-queries.ts'
import { StatementStatistics } from './query/statement-statistics.ts'
import { checkDataFolder } from './recovery/check-data-folder.ts'
import { loadState } from './recovery/load-state.ts'
import { giveToOwner } from './recovery/owners.ts'
import { replayLog } from './recovery/replay-wal.ts'
import { rollForward } from './recovery/roll-forward.ts'
import { guardWriter, recordingDeletes } from './repairs/guard-writer.ts'
import { RepairJobs } from './repairs/repair-jobs.ts'
import type { RepairDependencies } from './repairs/repair-parts.ts'
import { RepairStatements } from './repairs/repair-statements.ts'
import { holdsOfRepairs } from './repairs/save-buckets.ts'
import { LateWrites } from './replica/late-writes.ts'
import { LocalReplica } from './replica/local-replica.ts'
import type { Replica } from './replica/replica.ts'
import type { FluxRequest } from './requests/flux-request.ts'
import { FluxRunner } from './requests/flux-runner.ts'
import { makeCatalog } from './requests/make-catalog.ts'
import { type QueryStage, runQuery } from './requests/run-influxql.ts'
import { SQL_MACROS, SqlRunner } from './requests/run-sql.ts'
import { SqlProcesses } from './sql-process/sql-processes.ts'
import type { TrustedClock } from './state/clock/trusted-clock.ts'
import type { DatabaseRuntime } from './state/database-runtime.ts'
import { EngineState, type EngineStores } from './state/engine-state.ts'
import type { RowStore, StoreRefusals } from './state/row-store.ts'
import type { SliceLocks } from './state/slice-locks.ts'
import type { StateGate } from './state/state-gate.ts'
import type { WritePauses } from './state/write-pauses.ts'
import { TaskRunner } from './tasks/task-runner.ts'
import { checkExpiry } from './views/check-expiry.ts'
import { holdsOfViews } from './views/expiry-hold.ts'
import { explainRollup } from './views/explain-rollup.ts'
import { MaterializedViews } from './views/materialized-views.ts'
import { closedBefore } from './views/rollup-cutoffs.ts'
import { admittingWriter } from './write/admitting-writer.ts'
import { parquetRows } from './write/parquet-rows.ts'
import { SmallWrites } from './write/small-writes.ts'
import type { WritePath } from './write/store-points.ts'
import { writeInCluster } from './write/write-in-cluster.ts'
import { writeColumns } from './write/write-points.ts'
import { WriteProofs } from './write/write-proofs.ts'
import { writeSeriesRows } from './write/write-series-rows.ts'

const INSTANCE_ID_BYTES = 16

export class LocalEngine implements Engine, WritePath {
  readonly ticks = new EventLoopTicks()
  readonly #state: EngineState
  readonly #changes: MetadataChanges
  readonly #deletions: RowDeletions
  readonly #writer: CatalogWriter
  readonly #flusher: Flusher
  readonly #sqlProcesses: SqlProcesses
  readonly #smallWrites = new SmallWrites(this)
  readonly pauses: WritePauses
  readonly gate: StateGate
  readonly moves: Moves
  readonly proofs: WriteProofs | null
  readonly clickhouse: ClickHouseRows | null
  readonly rows: RowStore
  readonly files: LocalFiles | null
  readonly #lateWrites: LateWrites
  readonly #disk: DiskRecovery
  readonly #maintenance: Maintenance
  readonly #storedListeners = new Set<StoredListener>()
  readonly #queries: RunningQueries
  readonly #fingerprints = new FingerprintCache()
  readonly #statistics: StatementStatistics
  readonly queryMemory: MemoryBudget
  readonly queryStarts: QueryStarts | undefined
  readonly catalog: Catalog
  /** It refuses the series and fields of a database whose state admits no lookup. */
  readonly #clientCatalog: Catalog
  readonly sql: SqlRunner
  readonly tasks: TaskRunner
  readonly flux = new FluxRunner((request) => ({
    statistics: this.#statistics,
    walTimeNs: this.#state.options.nowNs,
    ...this.#stage(request),
  }))
  readonly observe: EngineInsight
  readonly replica: Replica
  readonly continuousQueries: ContinuousQueries
  readonly views: MaterializedViews
  readonly repairs: RepairJobs
  readonly #repairStatements: RepairStatements
  readonly backups: BackupNotes
  readonly damages: Damages
  readonly #counts = { writtenCount: 0, rejectedCount: 0, parseMs: 0 }
  #closing: Promise<void> | null = null

  constructor(given: EngineOptions, stores: EngineStores) {
    const { clickhouse, consensus: cluster, monotonicMs } = given
    const consensus = clickhouse && cluster ? withRowsInClickHouse(cluster, () => this.clickhouse!) : cluster
    const state = new EngineState({ ...given, ...(consensus && { consensus }) }, stores)
    this.#state = state
    const { pauses, gate } = state
    this.pauses = pauses
    this.gate = gate
    const deletions = new RowDeletions(state)
    const changes = new MetadataChanges(state, deletions, { isIndexMirrored: clickhouse !== undefined })
    const flusher = new Flusher(state)
    const disk = new DiskRecovery({ state, flusher, changes, deletions })
    this.#deletions = deletions
    this.#changes = changes
    this.#flusher = flusher
    this.#disk = disk
    this.clickhouse = clickhouse ? new ClickHouseRows(state, changes) : null
    this.rows = this.clickhouse ?? parquetRows({ state, changes, deletions, disk }, flusher)
    this.catalog = makeCatalog(state, this.rows, () => {})
    this.#clientCatalog = makeCatalog(state, this.rows, (database) => gate.check('lookup', database))
    const holds: ExpiryHolds = {
      prepare: () => this.repairs.saveBuckets(),
      list: () => [holdsOfViews(state), holdsOfRepairs(state)],
      check: (groups) => checkExpiry(state, groups),
    }
    const maintenance = new Maintenance(state, flusher, disk, new Retention(state, this.rows, holds))
    const { queryMemory } = state
    const processes = new SqlProcesses({ ...given, queryMemory, duckdb: state.sqlOptions, macros: SQL_MACROS })
    this.#sqlProcesses = processes
    const { systemMemory: own } = state.options
    const systemMemory = own && { ...own, usedBytes: () => own.usedBytes() + processes.usedBytes }
    const guard = systemMemory && new MemoryGuard(systemMemory)
    const starts = systemMemory && new QueryStarts(systemMemory, monotonicMs)
    const queries = new RunningQueries(monotonicMs, queryMemory, state.holds.queries, guard, starts)
    this.queryStarts = starts
    this.queryMemory = queryMemory
    this.#maintenance = maintenance
    this.#queries = queries
    const unlisted = new RunningQueries(monotonicMs, queryMemory, state.holds.queries, guard)
    const replayStage = () => ({ ...this.#stage({}), consensus: undefined, queries: unlisted })
    const fileParts = { state, changes, flusher, maintenance, queries, replayStage }
    this.files = this.rows.refusals === null ? new LocalFiles(fileParts) : null
    const makeDurable = async (): Promise<void> => {
      await state.wal.syncAcknowledged()
      await consensus?.confirm(state.wal.sharedSequence, 'quorum')
    }
    const repairParts: RepairDependencies = {
      state,
      catalog: this.catalog,
      resources: queries,
      rows: this.rows,
      writeRows: (target, rows, rules) =>
        writeSeriesRows(this, target, rows, state.options.nowNs(), rules).finally(() => flusher.flushIfDue()),
      // Without a WAL, only files are durable.
      makeDurable: () => (state.wal.isKept ? makeDurable() : flusher.flushLog()),
      enforceRetention: () => maintenance.retention.enforce(),
      writtenCount: () => this.#counts.writtenCount,
    }
    this.repairs = new RepairJobs(repairParts)
    this.#repairStatements = new RepairStatements(repairParts, this.repairs)
    if (given.rollForward === undefined) changes.onChange = () => this.repairs.look()
    const writer: CatalogWriter = {
      ...guardWriter(repairParts, this.repairs),
      writeRows: (target, rows, nowNs) => {
        const write = () => this.#confirmed(async () => this.#count(await writeSeriesRows(this, target, rows, nowNs)))
        // A view can compute its rows again, so the pause of a restore need not make it fail.
        return target.isView ? pauses.admitChange('view', write) : pauses.admit(target.database, write)
      },
    }
    this.#writer = admittingWriter(recordingDeletes(repairParts, writer), pauses, 'delete')
    const viewWriter = admittingWriter(writer, pauses, 'view')
    const pauseWrites = (step: PauseStep) => consensus?.pauseWrites(step) ?? pauses.take(step)
    this.proofs = consensus === undefined ? null : new WriteProofs(state, consensus)
    const lateWrites = new LateWrites(state, this)
    const digests = this.files?.digests ?? null
    this.#lateWrites = lateWrites
    this.replica = new LocalReplica({ state, lateWrites, changes, flusher, disk, digests, pauses, ticks: this.ticks })
    this.damages = {
      list: () => state.damages.list(),
      accept: async (ids) => {
        await this.files?.tier?.takeLocalCopies()
        return await acceptDamages(state, deletions, ids)
      },
    }
    this.#statistics = new StatementStatistics(state.nowMs)
    this.sql = new SqlRunner({
      consensus,
      queries,
      resources: queries,
      statistics: this.#statistics,
      gate,
      catalog: this.#clientCatalog,
      locks: state.locks,
      processes,
      openRelation: (request, signal) => this.rows.reader.openRelation(request, signal),
    })
    this.observe = new LocalInsight({
      state,
      wal: state.wal,
      catalog: this.catalog,
      flusher,
      maintenance,
      rows: this.#counts,
      lateRows: this.#lateWrites.counts,
      sql: this.sql.counts,
      sqlProcesses: processes,
      flux: this.flux.counts,
      statistics: this.#statistics,
    })
    this.backups = new BackupNotes({
      store: state.registry,
      meta: () => state.meta,
      propose: this.#isInCluster ? (command) => this.#changes.propose(command) : null,
    })
    this.views = new MaterializedViews({
      state,
      propose: (command) => this.#changes.propose(command),
      // The statistics of statements are for those of clients.
      query: (asked) => {
        const request = { ...asked, isMaintenance: true }
        return runQuery(request, { ...this.#stage(request), writer: viewWriter })
      },
      writeRows: this.#writer.writeRows,
      castToFloats: (...field) => this.#repairStatements.castToFloats(...field),
      pauseWrites,
      makeDurable,
      writtenCount: () => this.#counts.writtenCount,
    })
    this.tasks = new TaskRunner({
      state,
      catalog: this.catalog,
      flux: this.flux,
      apply: (command) => this.applyMeta(command),
    })
    this.continuousQueries = new ContinuousQueries({
      state,
      query: (request) => runQuery(request, { statistics: this.#statistics, ...this.#stage(request) }),
      saveRun: (run) => this.#saveRun(run),
    })
    pauses.finishViews = () => catchUpWithAll(state).then(() => this.views.finish())
    this.moves = new Moves({
      state,
      writer: this.rows.writer,
      pauseWrites,
      views: () => this.views.list(),
      continuousQueries: () => this.continuousQueries.list(),
    })
  }

  async start(): Promise<void> {
    const { options, reserve, registry } = this.#state
    await checkStorage(options, registry)
    this.#state.ownInstanceId = await registry.instanceId(() => options.randomBytes(INSTANCE_ID_BYTES))
    const files = await loadState(this.#state)
    await this.#lateWrites.load()
    if (this.#isInCluster && !this.#state.hasStamps) await this.#beginStamps()
    await checkDataFolder(this.#state, files)
    await this.#changes.finishDrops()
    await replayLog(this.#state, this.#changes, this.#deletions, this.#flusher, this.#disk.pending)
    // On a full disk the next write saves them.
    await this.#state.saveShardGroups().catch((error) => {
      if (!isNoSpace(error)) throw error
    })
    if (options.rollForward !== undefined) {
      const parts = { state: this.#state, changes: this.#changes, deletions: this.#deletions, flusher: this.#flusher }
      return await rollForward(parts, options.rollForward)
    }
    await this.#state.feed.begin(await registry.startCount())
    // A full disk keeps its last room for changes that free some.
    if (await reserve.restore()) {
      await this.#state.commits.recordOwed()
      await registry.countStart()
      await registry.sweepNames()
    }
    await this.#state.redo.resume()
    await this.rows.open()
    await this.continuousQueries.load()
    await this.backups.load()
    await this.files?.load()
    await this.repairs.start()
    this.#state.metadataMemory.warnIfNear()
    if (options.hasMaintenance === false) return
    this.#maintenance.start()
    this.files?.start()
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
    return this.#maintenance.retention
  }

  write(request: WriteRequest): Promise<WriteOutcome> {
    const write = () => this.#smallWrites.write(request).then(this.#count)
    return this.#admit(request, () => this.#confirmed(write, request.consistency))
  }

  writeColumns(request: ColumnWriteRequest): Promise<WriteOutcome> {
    return this.#admit(request, () => this.#confirmed(() => writeColumns(this, request).then(this.#count)))
  }

  #admit(
    { database, isCopy }: WriteRequest | ColumnWriteRequest,
    write: () => Promise<WriteOutcome>,
  ): Promise<WriteOutcome> {
    return this.#state.reserve.stalls.guard(() => this.pauses.admit(database, write, isCopy ? 'copy' : 'write'))
  }

  #confirmed(write: () => Promise<WriteOutcome>, consistency?: AskedConsistency): Promise<WriteOutcome> {
    const { consensus } = this.#state.options
    this.#state.idleness.wake()
    return consensus === undefined ? write() : writeInCluster(consensus, this.#state, write, consistency)
  }

  readonly #count = (outcome: WriteOutcome): WriteOutcome => {
    this.#counts.writtenCount += outcome.writtenCount
    this.#counts.rejectedCount += outcome.rejectedCount
    this.#flusher.flushIfDue()
    return outcome
  }

  query(request: QueryRequest): AsyncIterable<QueryEvent> {
    return runQuery(request, {
      statistics: this.#statistics,
      walTimeNs: this.#state.options.nowNs,
      onStatement: (statement, database) => this.#state.redo.logStatement(statement, database),
      onCopy: (select, nowNs) => this.continuousQueries.noteCopy(select, nowNs),
      ...this.#stage(request),
    })
  }

  #stage({ authorizer, isMaintenance }: Partial<QueryRequest | FluxRequest>): QueryStage {
    const { options, idleness } = this.#state
    idleness.wake()
    return {
      consensus: options.consensus,
      rows: this.rows,
      log: options.log,
      gate: this.gate,
      catalog: narrowCatalog(isMaintenance ? this.catalog : this.#clientCatalog, authorizer?.tag),
      writer: this.#writer,
      queries: this.#queries,
      views: this.views,
      repairs: this.#repairStatements,
      explainRollup: async (statement, context) => {
        // A full disk is a common reason to ask.
        if (!this.#state.isReadOnly) await this.flush()
        return await explainRollup(this.#state, statement, context)
      },
      locks: this.#state.locks,
      fingerprints: this.#fingerprints,
      panels: isMaintenance ? undefined : this.files?.panels,
      randomBytes: options.randomBytes,
      self: { reports: this.observe.reports, indexBytes: () => this.#indexBytes() },
    }
  }

  whenAwake(resume: () => void): void {
    this.#state.idleness.whenAwake(resume)
  }

  requireFiles(feature: keyof StoreRefusals = 'files'): LocalFiles {
    if (this.files === null) throw new HyperbyteError('unsupported', this.rows.refusals![feature])
    return this.files
  }

  onStored(listener: StoredListener): () => void {
    this.#storedListeners.add(listener)
    return () => void this.#storedListeners.delete(listener)
  }

  #indexBytes(): number {
    let sum = 0
    for (const { seriesTable } of this.#state.runtimes.values()) sum += seriesTable.byteCount
    return sum
  }

  runningQueries(): readonly QueryInfo[] {
    return this.#queries.list()
  }

  metadataShortage(): MetadataShortage | null {
    return this.#state.metadataMemory.shortage
  }

  failedChecks(): readonly FailedCheck[] {
    return this.#state.safety.list()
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

  async markRestoring(database: string, isRestoring: boolean): Promise<void> {
    // A node of a cluster may lag, so only a single server can tell that nothing changes.
    if (this.#isInCluster || isRestoring || this.database(database)?.isRestoring)
      await this.applyMeta({ kind: 'mark-restoring', database, isRestoring })
  }

  async markDeletes(database: string, mark: string): Promise<string | null> {
    const state = this.#state
    const markOf = () => requireDatabase(state.meta.databases, database).deleteMark ?? null
    if (markOf() === null && state.hasLevel(GATES_LEVEL))
      await this.applyMeta({ kind: 'set-delete-mark', database, mark })
    return markOf()
  }

  get #isInCluster(): boolean {
    return this.#state.options.consensus !== undefined
  }

  #saveRun(run: ContinuousRun): Promise<void> {
    const { database, name } = run
    if (this.#isInCluster) return this.#changes.propose({ kind: 'run-continuous-query', database, run })
    return this.#state.registry.apply([{ kind: 'put-run', database, name, run }])
  }

  flush(): Promise<void> {
    return this.#flusher.flushLog()
  }

  freeSeries(): Promise<void> {
    return this.#maintenance.seriesSweep.sweepAll()
  }

  close(): Promise<void> {
    this.#closing ??= this.#close()
    return this.#closing
  }

  async #close(): Promise<void> {
    await this.#sqlProcesses.close()
    await this.repairs.stop()
    await this.rows.close()
    await this.files?.stop()
    const release = this.#flusher.limitStop()
    await this.#maintenance.stop()
    await this.#flusher.flushLast()
    release()
    const { storage, wal, registry } = this.#state
    if (!this.#state.isReadOnly)
      await this.#state.feed
        .noteStop()
        .catch((error) => this.#state.logFault('note the stop for the change feed', error))
    await storage.close()
    await wal.close()
    await registry.close()
    await giveToOwner(this.#state.options.dataDir)
  }

  // The methods of `WritePath`.

  get shardGroups(): ShardGroups {
    return this.#state.shardGroups
  }

  get trustedClock(): TrustedClock {
    return this.#state.trustedClock
  }

  get locks(): SliceLocks {
    return this.#state.locks
  }

  closedBefore(database: string, retentionPolicy: string): bigint {
    return closedBefore(this.#state, database, retentionPolicy)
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
    this.#counts.parseMs += monotonicMs() - startedMs
    return result
  }

  tellStored(runtime: DatabaseRuntime, retentionPolicy: string, batch: PointBatch): void {
    if (this.#storedListeners.size === 0) return
    // A listener may print the points when their series are dropped and freed.
    const { keys } = runtime.seriesTable
    const points: StoredPoints = {
      database: runtime.name,
      retentionPolicy,
      rowCount: batch.rowCount,
      // A row has 20 bytes besides its values.
      byteCount: batch.measurements.reduce((sum, { rowCount, words }) => sum + 20 * rowCount + words.byteLength, 0),
      lines: () => printLines(batch.measurements, (series) => keys.keyOf(series)),
    }
    for (const listener of this.#storedListeners) listener(points)
  }
}
