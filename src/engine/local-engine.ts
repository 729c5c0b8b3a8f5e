/**
 * Builds the parts of an engine on the open stores, starts and stops them in order, and passes each request to its part.
 *
 * Each part gets only the state that it needs. `state/engine-metadata.ts` is read-only and goes to all parts, and ClickHouse gets
 * nothing else. `state/file-state.ts` adds the files, and `state/engine-state.ts` the WAL. Checkpoints, merges on demand, the scrub,
 * tiering and the change feed are `engine.files` (`local-files.ts`). It is null with ClickHouse, and `requireFiles` then refuses. Such a
 * node still has a WAL and a flusher, for its drops and for a full disk.
 */

import { existsSync } from 'node:fs'
import { BackupNotes } from './backup/backup-notes.js'
import { checkStorage } from './clickhouse/check-storage.js'
import { ClickHouseRows } from './clickhouse/clickhouse-rows.js'
import { withRowsInClickHouse } from './clickhouse/with-rows-in-clickhouse.js'
import type { AskedConsistency } from './domain/consistency.js'
import { HyperbyteError } from './domain/errors.js'
import type { PointBatch } from './domain/points/point-batch.js'
import type { FailedCheck } from './domain/safety-checks.js'
import { EventLoopTurns } from './domain/work/event-loop-turns.js'
import type { MemoryBudget } from './domain/work/memory-budget.js'
import type { Damages, Engine, StoredListener, StoredPoints } from './engine.js'
import { QueryShapes } from './influxql/query-shapes.js'
import { isNoSpace } from './leveldb/open-leveldb.js'
import { printLines } from './line-protocol/print-lines.js'
import { LocalFiles } from './local-files.js'
import type { ContinuousRun } from './metadata/continuous-run.js'
import type { Database, MetaCommand } from './metadata/meta-state.js'
import type { MetadataShortage } from './metadata/metadata-room.js'
import type { ShardGroups } from './metadata/shard-groups.js'
import { catchUpWithAll, Moves } from './move/moves.js'
import { acceptDamages } from './mutations/accept-damages.js'
import { MetadataChanges } from './mutations/metadata-changes.js'
import { RowDeletions } from './mutations/row-deletions.js'
import { type EngineInsight, LocalInsight } from './observe/engine-insight.js'
import { raftDirectoryOf } from './ports/agreement.js'
import type { EngineOptions } from './ports/engine-options.js'
import type { PauseStep } from './ports/pause-step.js'
import type { ColumnWriteRequest, WriteOutcome, WriteRequest } from './ports/write-request.js'
import type { Catalog, CatalogWriter, QueryRequest } from './query/catalog.js'
import { MemoryGuard } from './query/memory-guard.js'
import { narrowCatalog } from './query/narrow-catalog.js'
import { QueryStarts } from './query/query-starts.js'
import type { QueryEvent } from './query/result.js'
import { type QueryInfo, RunningQueries } from './query/running-queries.js'
import { StatementStatistics } from './query/statement-statistics.js'
import { checkDataFolder } from './recovery/check-data-folder.js'
import { loadState } from './recovery/load-state.js'
import { giveToOwner } from './recovery/owners.js'
import { replayLog } from './recovery/replay-wal.js'
import { rollForward } from './recovery/roll-forward.js'
import { guardWriter, recordingDeletes } from './repairs/guard-writer.js'
import { RepairJobs } from './repairs/repair-jobs.js'
import type { RepairParts } from './repairs/repair-parts.js'
import { RepairStatements } from './repairs/repair-statements.js'
import { holdsOfRepairs } from './repairs/save-buckets.js'
import { LateWrites } from './replica/late-writes.js'
import { LocalReplica } from './replica/local-replica.js'
import type { Replica } from './replica/replica.js'
import type { FluxRequest } from './requests/flux-request.js'
import { FluxRunner } from './requests/flux-runner.js'
import { makeCatalog } from './requests/make-catalog.js'
import { type QueryStage, runQuery } from './requests/run-influxql.js'
import { SQL_MACROS, SqlRunner } from './requests/run-sql.js'
import { SqlProcesses } from './sql-process/sql-processes.js'
import type { TrustedClock } from './state/clock/trusted-clock.js'
import type { DatabaseRuntime } from './state/database-runtime.js'
import { EngineState, type EngineStores } from './state/engine-state.js'
import type { RowStore, StoreRefusals } from './state/row-store.js'
import type { SliceLocks } from './state/slice-locks.js'
import type { StateGate } from './state/state-gate.js'
import type { WritePauses } from './state/write-pauses.js'
import { TaskRunner } from './tasks/task-runner.js'
import { ContinuousQueries } from './upkeep/continuous-queries.js'
import { Flusher } from './upkeep/flusher.js'
import { DiskRecovery } from './upkeep/full-disk/disk-recovery.js'
import { Housekeeping } from './upkeep/housekeeping.js'
import { type ExpiryHolds, Retention, type RetentionControl } from './upkeep/retention.js'
import { checkExpiry } from './views/check-expiry.js'
import { holdsOfViews } from './views/expiry-hold.js'
import { explainRollup } from './views/explain-rollup.js'
import { MaterializedViews } from './views/materialized-views.js'
import { closedBefore } from './views/rollup-seams.js'
import { admittingWriter } from './write/admitting-writer.js'
import { parquetRows } from './write/parquet-rows.js'
import { SmallWrites } from './write/small-writes.js'
import type { WritePath } from './write/store-points.js'
import { writeColumns } from './write/write-columns.js'
import { writeInCluster } from './write/write-in-cluster.js'
import { WriteProofs } from './write/write-proofs.js'
import { writeSeriesRows } from './write/write-series-rows.js'

const INSTANCE_ID_BYTES = 16

export class LocalEngine implements Engine, WritePath {
  readonly turns = new EventLoopTurns()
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
  readonly #housekeeping: Housekeeping
  readonly #storedListeners = new Set<StoredListener>()
  readonly #queries: RunningQueries
  readonly #shapes = new QueryShapes()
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
    const { clickhouse, agreement: cluster, monotonicMs } = given
    const agreement = clickhouse && cluster ? withRowsInClickHouse(cluster, () => this.clickhouse!) : cluster
    const state = new EngineState({ ...given, ...(agreement && { agreement }) }, stores)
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
    const housekeeping = new Housekeeping(state, flusher, disk, new Retention(state, this.rows, holds))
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
    this.#housekeeping = housekeeping
    this.#queries = queries
    const unlisted = new RunningQueries(monotonicMs, queryMemory, state.holds.queries, guard)
    const replayStage = () => ({ ...this.#stage({}), agreement: undefined, queries: unlisted })
    const fileParts = { state, changes, flusher, housekeeping, queries, replayStage }
    this.files = this.rows.refusals === null ? new LocalFiles(fileParts) : null
    const makeDurable = async (): Promise<void> => {
      await state.wal.syncAcknowledged()
      await agreement?.confirm(state.wal.sharedSequence, 'quorum')
    }
    const repairParts: RepairParts = {
      state,
      catalog: this.catalog,
      resources: queries,
      rows: this.rows,
      writeRows: (target, rows, rules) =>
        writeSeriesRows(this, target, rows, state.options.nowNs(), rules).finally(() => flusher.flushIfDue()),
      // Without a WAL, only files are durable.
      makeDurable: () => (state.wal.isKept ? makeDurable() : flusher.flushLog()),
      enforceRetention: () => housekeeping.retention.enforce(),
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
    const pauseWrites = (step: PauseStep) => agreement?.pauseWrites(step) ?? pauses.take(step)
    this.proofs = agreement === undefined ? null : new WriteProofs(state, agreement)
    const lateWrites = new LateWrites(state, this)
    const digests = this.files?.digests ?? null
    this.#lateWrites = lateWrites
    this.replica = new LocalReplica({ state, lateWrites, changes, flusher, disk, digests, pauses, turns: this.turns })
    this.damages = {
      list: () => state.damages.list(),
      accept: async (ids) => {
        await this.files?.tier?.takeLocalCopies()
        return await acceptDamages(state, deletions, ids)
      },
    }
    this.#statistics = new StatementStatistics(state.nowMs)
    this.sql = new SqlRunner({
      agreement,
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
      housekeeping,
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
    if (options.hasHousekeeping === false) return
    this.#housekeeping.start()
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
    return this.#housekeeping.retention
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
    const { agreement } = this.#state.options
    this.#state.idleness.wake()
    return agreement === undefined ? write() : writeInCluster(agreement, this.#state, write, consistency)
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
      agreement: options.agreement,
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
      shapes: this.#shapes,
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

  get #isInCluster(): boolean {
    return this.#state.options.agreement !== undefined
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
    return this.#housekeeping.seriesSweep.sweepAll()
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
    await this.#housekeeping.stop()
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
