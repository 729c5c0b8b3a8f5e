/**
 * The database as a library, used by the daemon and by the offline commands. An engine opens one data directory and takes
 * writes and queries.
 */

import type { BackupNotes } from './backup/backup-notes.ts'
import type { Checkpoint } from './backup/checkpoint.ts'
import type { LogSource } from './backup/log-source.ts'
import type { ChangesPage, ChangesRequest } from './changes/read-changes.ts'
import type { AddedShards } from './clickhouse/add-shards.ts'
import type { TableBackups } from './clickhouse/back-up-tables.ts'
import type { ClickHouseStatus } from './clickhouse/clickhouse-rows.ts'
import type { Damage } from './damage/damage.ts'
import type { FailedCheck } from './domain/safety-checks.ts'
import type { MemoryBudget } from './domain/work/memory-budget.ts'
import type { LinePiece } from './line-protocol/print-lines.ts'
import type { ContinuousQueryInfo } from './maintenance/continuous-queries.ts'
import type { ScrubProgress } from './maintenance/file-scrub.ts'
import type { DoneMerge, PlannedMerge } from './maintenance/planned-merge.ts'
import type { RetentionControl } from './maintenance/retention.ts'
import type { MetadataShortage } from './metadata/metadata-room.ts'
import type { Moves } from './move/moves.ts'
import type { AcceptedDamage } from './mutations/accept-damages.ts'
import type { EngineInsight } from './observe/engine-insight.ts'
import type { ColumnWriteRequest, WriteOutcome, WriteRequest } from './ports/write-request.ts'
import type { Catalog, CatalogWriter, QueryRequest } from './query/catalog.ts'
import type { QueryStarts } from './query/query-starts.ts'
import type { QueryEvent } from './query/result.ts'
import type { QueryInfo } from './query/running-queries.ts'
import type { ViewStatus } from './query/show/show-views.ts'
import type { FileEntry } from './registry/file-entry.ts'
import type { RepairStatus } from './repairs/repair-status.ts'
import type { Replica } from './replica/replica.ts'
import type { FluxEngine } from './requests/flux-request.ts'
import type { PanelClient } from './requests/panel-replay.ts'
import type { SqlEngine } from './sql-query/sql.ts'
import type { StoreRefusals } from './state/row-store.ts'
import type { StateGate } from './state/state-gate.ts'
import type { WritePauses } from './state/write-pauses.ts'
import type { TaskRunner } from './tasks/task-runner.ts'
import type { Tier } from './tier/tier-options.ts'

/** Points that a write has just stored. They are as durable as the WAL's mode says, and queries see them. */
export interface StoredPoints {
  readonly database: string
  readonly retentionPolicy: string
  readonly rowCount: number
  /** Estimate of the memory that these points take while a listener holds them. */
  readonly byteCount: number
  /** The points as line protocol with timestamps in nanoseconds. Each call prints them anew. */
  lines(): Iterable<LinePiece>
}

/** Runs inside the write: it must be quick and must not throw. */
export type StoredListener = (points: StoredPoints) => void

export interface ContinuousQueryRunner {
  /**
   * Runs the continuous queries that are due. Resolves when they are done or `signal` aborts. Call it again only after
   * that.
   */
  runDue(nowNs: bigint, signal: AbortSignal): Promise<void>
  /** In order of creation. */
  list(): readonly ContinuousQueryInfo[]
}

/** Jobs that are in the metadata, and that the leader runs in turns: materialized views and repairs. */
export interface JobRunner<Status> {
  /**
   * Works for about a second. Returns true when more is left and clients need no rest: then call it again at once. Otherwise call
   * it after a rest, also on the followers of a cluster. Calls must not overlap.
   */
  runRound(signal: AbortSignal): Promise<boolean>
  /** In order of creation. */
  list(): readonly Status[]
}

export interface Damages {
  /** Oldest first. */
  list(): readonly Damage[]
  /** Gives up these rows, so that queries that needed them answer again. Returns the damages that it found under `ids`. */
  accept(ids: ReadonlySet<number>): Promise<readonly AcceptedDamage[]>
}

/** What an engine offers only when its rows are in Parquet files. */
export interface FileStore {
  /** Merges files until no shard group needs a merge. */
  compact(): Promise<void>
  /** Returns the wanted local files that would gain pages and checksums from a rewrite. Reads the end of each file. */
  findOldFiles(isWanted: (file: FileEntry) => boolean): Promise<FileEntry[]>
  /**
   * Does one planned merge that `isWanted` accepts, even when clients still write to its shard group. Returns null when there
   * is none. Does not flush memtables. It also rewrites each of the `oldFiles` that needs no merge.
   */
  mergeNext(isWanted: (merge: PlannedMerge) => boolean, oldFiles?: readonly FileEntry[]): Promise<DoneMerge | null>
  /**
   * The whole database as it is now, to be copied while writes go on. `silentNodes`: nodes of the cluster that may have rows which
   * this one lacks. `repository`: the id of the repository that gets all of it. The WAL then keeps the later records for its archive.
   */
  checkpoint(silentNodes?: readonly number[], repository?: string | null): Promise<Checkpoint>
  readonly log: LogSource
  /** When an archive last had all records of this node; null when none has reported for 30 days. */
  readonly archivedNs: bigint | null
  /** One page of the change feed. Throws `unsupported` when there is no feed. */
  readChanges(request: ChangesRequest): Promise<ChangesPage>
  /** Decodes the newest files, and replays recent panels as `client`, at full speed for about this long. Queries go first. Never rejects. */
  warmUp(durationMs: number, client?: PanelClient): Promise<void>
  scrubProgress(): ScrubProgress
  /** Null without tiering. */
  readonly tier: Tier | null
}

export interface Engine extends Pick<CatalogWriter, 'applyMeta'> {
  readonly catalog: Catalog
  /** Throws `database-not-found`, `retention-policy-not-found`, `unavailable`, `no-space`; see `WriteOutcome` for the rest. */
  write(request: WriteRequest): Promise<WriteOutcome>
  /** As `write`; also throws `invalid` for columns that break their contract. The arrays must not be changed afterwards. */
  writeColumns(request: ColumnWriteRequest): Promise<WriteOutcome>
  /** Throws `invalid` with `error parsing query: …` before the first event; statement errors are events. */
  query(request: QueryRequest): AsyncIterable<QueryEvent>
  readonly sql: SqlEngine
  readonly flux: FluxEngine
  readonly tasks: TaskRunner
  /** Calls `listener` for all points written from now on, by requests and by queries. The returned function ends this. */
  onStored(listener: StoredListener): () => void
  readonly continuousQueries: ContinuousQueryRunner
  readonly views: JobRunner<ViewStatus>
  readonly repairs: JobRunner<RepairStatus>
  /** Calls `resume` at once, or when the engine is no longer idle. An idle engine has no continuous query, view, repair or task. */
  whenAwake(resume: () => void): void
  /** For what queries and their responses hold. */
  readonly queryMemory: MemoryBudget
  /** Other large responses start like queries. Absent when the engine does not know the memory of its process. */
  readonly queryStarts?: QueryStarts | undefined
  /** In order of their start. */
  runningQueries(): readonly QueryInfo[]
  /** Clears the statistics of statements. */
  forgetStatements(): void
  /** As KILL QUERY: throws `invalid` or `conflict` with InfluxDB's words. */
  killQuery(id: number): void
  /** Writes all memtables to Parquet files. Resolves when the registry lists them. */
  flush(): Promise<void>
  /**
   * Frees the memory of all series that do not exist; the background does that only when there are many. It may flush, and waits
   * for the writes and queries that are running.
   */
  freeSeries(): Promise<void>
  /** The write pauses of this node. A restore pauses the writes to the databases that it replaces. */
  readonly pauses: Pick<WritePauses, 'take' | 'list'>
  /** Says what the states of this server and its databases admit. */
  readonly gate: StateGate
  /** Puts a database into the state `being-restored`, or ends that state. */
  markRestoring(database: string, isRestoring: boolean): Promise<void>
  /** Returns the database's mark of `metadata/delete-mark.ts`, after setting `mark` if it has none. Throws `database-not-found`. */
  markDeletes(database: string, mark: string): Promise<string | null>
  readonly moves: Pick<Moves, 'report' | 'layout' | 'tables' | 'metadata' | 'take'>
  /** Notes of the last backups, left by the programs that made them. */
  readonly backups: Pick<BackupNotes, 'add' | 'list'>
  /** Rows that are lost or unreadable, until an operator accepts their loss. */
  readonly damages: Damages
  /** Null while the metadata is well below its limit of memory. */
  metadataShortage(): MetadataShortage | null
  /** The jobs that a safety check has stopped since the start. */
  failedChecks(): readonly FailedCheck[]
  /** Shard groups whose expiry waits because the clock has jumped. */
  readonly retention: RetentionControl
  /** What other nodes of a cluster read from this one and bring to it. */
  readonly replica: Replica
  /** Facts about the running database, for metrics, the dashboard and inspections. */
  readonly observe: EngineInsight
  /** Null when the rows are elsewhere. */
  readonly files: FileStore | null
  /** Returns `files`, or throws `unsupported` with the reason why this engine lacks the feature. */
  requireFiles(feature?: keyof StoreRefusals): FileStore
  /** Null when the rows are in Parquet files. */
  readonly clickhouse: {
    readonly status: ClickHouseStatus
    readonly backups: TableBackups
    addShards(isDryRun: boolean): Promise<AddedShards>
  } | null
  /** Flushes and closes; idempotent. */
  close(): Promise<void>
}
