/** The public interface of the engine. Code outside of `src/engine` imports only from this file and from `client.ts`. */

export type { Checkpoint, CheckpointInfo } from './backup/checkpoint.ts'
export {
  countRegisteredFiles,
  type DirectoryContent,
  inspectDataDirectory,
  isDataDirectory,
  peekDataDirectory,
  RESTORE_STAGE,
  RESTORE_STATE,
  readTokenNames,
  unfinishedRestore,
  unfinishedSwitch,
} from './backup/inspect-data-directory.ts'
export { LOG_PAGE_BYTES, type LogSource, type LogState, openSurvivingWal } from './backup/log-source.ts'
export { MetadataReplay } from './backup/metadata-replay.ts'
export { openRestored, restoreDataDirectory, rewriteRegistry } from './backup/restore-data-directory.ts'
export { metadataOf, withMetadata } from './backup/restored-metadata.ts'
export { describeRunningRepairs, endRepairs } from './backup/restored-repairs.ts'
export { UploadDirectory } from './backup/upload-directory.ts'
export { becomeMember } from './become-member.ts'
export {
  type FeedChange,
  type PointChange,
  parseHeader,
  printHeader,
  type RemovalChange,
} from './changes/change-header.ts'
export type { ChangesPage } from './changes/read-changes.ts'
export type { AddedShards } from './clickhouse/add-shards.ts'
export type { BackupOrigin, BackupStep, TableBackups } from './clickhouse/back-up-tables.ts'
export { type ExaminedServer, examineServers } from './clickhouse/examine-servers.ts'
export { restoreTables } from './clickhouse/restore-tables.ts'
export { type Damage, isFileDamage } from './damage/damage.ts'
export { readDiskSpace } from './disk/read-disk-space.ts'
export { compareBytewise } from './domain/collections/compare-bytewise.ts'
export { firstNotBelow } from './domain/collections/first-not-below.ts'
export { pushAll } from './domain/collections/push-all.ts'
export { freeIfLarge } from './domain/collections/typed-arrays.ts'
export { castColumn } from './domain/columns/cast-column.ts'
export type { Column } from './domain/columns/column.ts'
export { isValid, setValid, validityWordCount } from './domain/columns/column.ts'
export { emptyColumn } from './domain/columns/empty-column.ts'
export { setBits } from './domain/columns/validity-bits.ts'
export { compileRegex } from './domain/compile-regex.ts'
export type { AskedConsistency, Consistency } from './domain/consistency.ts'
export type { CounterRow, CounterValues } from './domain/counter-row.ts'
export { SWITCH_RECORD, SWITCH_STAGE } from './domain/disk/directory-names.ts'
export { filesBelow } from './domain/disk/files-below.ts'
export { makeDirectory, makeDirectorySync } from './domain/disk/make-directory.ts'
export {
  makePrivateDirectory,
  type PrivateModes,
  privateModesIn,
  withPrivateFiles,
} from './domain/disk/private-directory.ts'
export { nameReplacedCopy, REPLACED_DAYS, removeExpiredCopies } from './domain/disk/replaced-copies.ts'
export { flushDriveCache, syncPath, syncPathSync } from './domain/disk/sync-path.ts'
export { assert, type ErrorCode, HyperbyteError } from './domain/errors.ts'
export type { FieldType } from './domain/field-type.ts'
export { INT64_MAX } from './domain/integer-limits.ts'
export type { Layout } from './domain/layout.ts'
export type { PastRestore } from './domain/past-restore.ts'
export { TAG_COUNT_MAX, TOO_MANY_TAGS } from './domain/points/field-limit.ts'
export type { FieldColumn, PointColumns, TagSet } from './domain/points/point-columns.ts'
export type { Precision, WritePrecision } from './domain/points/precision.ts'
export { shardGroupOf } from './domain/shard-group.ts'
export type {
  SqlChunk,
  SqlColumn,
  SqlInterval,
  SqlParameter,
  SqlType,
  SqlValues,
  SqlVector,
} from './domain/sql-values.ts'
export { isStampField } from './domain/stamp-field.ts'
export { sharedTableOf, shownMeasurement, type TableName, tableKey } from './domain/table-name.ts'
export { type TableShard, tableShardKey } from './domain/table-shard.ts'
export { formatFloat } from './domain/text/go-formats.ts'
export { ALL_TIME, earlier, later, type TimeRange } from './domain/time-range.ts'
export { DAY_MS, DAY_NS, HOUR_NS, MINUTE_NS, NS_PER_MS, SECOND_NS, WEEK_NS } from './domain/time-units.ts'
export { Cancellation } from './domain/work/cancellation.ts'
export { collectGarbage, trimAllocator } from './domain/work/free-memory.ts'
export { MemoryBudget } from './domain/work/memory-budget.ts'
export { SharedRounds } from './domain/work/shared-rounds.ts'
export { POOL_SHARES } from './domain/work/thread-pool.ts'
export { momentsAt, zoneOffsetOf } from './domain/zone-offset.ts'
export { createDuckdb, duckdbLibrary } from './duckdb/duckdb-library.ts'
export { literalPath, quoteIdentifier, quoteString, readParquetSql, SQL_TYPE } from './duckdb/sql-text.ts'
export type {
  ContinuousQueryRunner,
  Damages,
  Engine,
  JobRunner,
  StoredPoints,
} from './engine.ts'
export type { FluxEvent } from './flux/table.ts'
export type { Expr, MeasurementRef, Privilege, SelectStatement, Statement } from './influxql/ast.ts'
export type { BindValue, BindValues } from './influxql/bind-value.ts'
export { formatDuration, formatGoDuration, parseDuration } from './influxql/duration.ts'
export { parseExpr, parseQuery } from './influxql/parse-query.ts'
export { formatTime, printExpr } from './influxql/print-expr.ts'
export { printMeasurement, printStatement } from './influxql/print-statement.ts'
export { requiredPrivileges } from './influxql/required-privileges.ts'
export { splitTime, withTime } from './influxql/split-time.ts'
export { rewriteExpr, walkExpr } from './influxql/walk-expr.ts'
export { DEFLATE_BYTES_MAX, deflateBlock } from './kernel/deflate-block.ts'
export { RowEncoder, type RowLayout, type RowSyntax, TILE_ROWS, writeText } from './kernel/row-encoder.ts'
export { printTime, VALUE_BYTES_MAX, writeFloat, writeInteger } from './kernel/text-kernel.ts'
export { type LevelStore, openLevelDb, translateLevelError } from './leveldb/open-leveldb.ts'
export { decodeBytes } from './line-protocol/decode-bytes.ts'
export { unescapeName } from './line-protocol/parse-fields.ts'
export { checkLine } from './line-protocol/parse-line.ts'
export { lengthOfWholeLines } from './line-protocol/scan-line.ts'
export { openColumnCollector, openEngine } from './load-engine.ts'
export type { ContinuousQueryInfo } from './maintenance/continuous-queries.ts'
export type { DayDigest, DayDigests, DigestScope, DigestSum, ScopeDigest } from './maintenance/digests/digest-tree.ts'
export { hashSums } from './maintenance/digests/digest-tree.ts'
export type { ScrubProgress } from './maintenance/file-scrub.ts'
export type { ShardGroupFacts } from './maintenance/maintenance.ts'
export type { RunningMerge } from './maintenance/merge-runner.ts'
export { type DoneMerge, type PlannedMerge, reasonOf } from './maintenance/planned-merge.ts'
export type { HeldShardGroup } from './maintenance/retention.ts'
export type { BackupNote } from './metadata/backup-note.ts'
export { bucketIdsIn, bucketOfScope } from './metadata/buckets/bucket-scopes.ts'
export {
  type BucketAlias,
  type ChangeBucket,
  isVersion2,
  ORGANIZATION_ID,
  organizationOf,
  type PolicyNamespace as BucketPlace,
  type StoredMapping,
} from './metadata/buckets/bucket-state.ts'
export {
  aliasesOf,
  type Bucket as NamedBucket,
  bucketIdOf,
  bucketsIn,
  findBucket,
  findBucketById,
  findRenamed,
  idOfBucketName,
  isAlias,
  isBucket,
  listBuckets,
  placeOf,
  withMainName,
} from './metadata/buckets/find-bucket.ts'
export {
  implicitNameOf,
  isStoredName,
  listMappings,
  type Mapping,
  mappingsIn,
  resolvePlace,
} from './metadata/buckets/mappings.ts'
export { freeDatabaseName, placeOfBucket } from './metadata/buckets/place-bucket.ts'
export { closeViews, type FrozenView } from './metadata/close-views.ts'
export type { RemovalBounds } from './metadata/cluster-state.ts'
export { makeLoginSecrets } from './metadata/login-secrets.ts'
export type {
  Database,
  MetaCommand,
  MetaState,
  RetentionPolicy,
  Subscription,
  Token,
  TokenScope,
  User,
} from './metadata/meta-state.ts'
export {
  EMPTY_META_STATE,
  hasAdmin,
  JWT_TOLERANCE_MS,
  unfinishedRestoresIn,
} from './metadata/meta-state.ts'
export { DECOY_HASH, decoyOf, hashPassword, SALT_BYTES, verifyPassword } from './metadata/password-hash.ts'
export { COPIES_DATABASE } from './metadata/repair.ts'
export { hasCopies } from './metadata/repair-changes.ts'
export { isOfRepair, rowsRemovedBy } from './metadata/row-removals.ts'
export {
  makeScramVerifier,
  parseScramVerifier,
  SCRAM_ITERATION_COUNT,
  type ScramVerifier,
} from './metadata/scram-verifier.ts'
export type { AllowedTag } from './metadata/series/allowed-tag.ts'
export { reservedTagKeys } from './metadata/series/reserved-tag-keys.ts'
export { decodeSeriesKey } from './metadata/series/series-key.ts'
export { isSetupAllowed, requireSetupAllowed } from './metadata/setup.ts'
export { heirOf, isSameOwner, loginsOf, tokenAsOwner, userAsOwner } from './metadata/task-owners.ts'
export type { Task, TaskDefinition, TaskOwner, TaskRun } from './metadata/tasks.ts'
export { checkTelegrafRoom, type TelegrafConfig } from './metadata/telegraf-configs.ts'
export { findToken, hasAdminLogin, hasToken, needsLogins } from './metadata/tokens.ts'
export type { MoveReport } from './move/describe-move.ts'
export type { PolicyLayout, TableLayout } from './move/move-layout.ts'
export type { MoveStep } from './move/moves.ts'
export { type RestoredDatabase, resumeScopes } from './mutations/end-access.ts'
export { ENGINE_COUNTERS, type EngineStats } from './observe/engine-counters.ts'
export type { DatabaseInsight, EngineInsight, StorageInsight } from './observe/engine-insight.ts'
export type { FileFacts, Inspection, WalFacts } from './observe/inspection.ts'
export { listColumns } from './observe/list-columns.ts'
export { parseColumnMetadata } from './parquet/column-metadata.ts'
export { isDataFile, tableOfPath } from './parquet/file-path.ts'
export { numberAlike, SERIES_COLUMN, unescapeColumn } from './parquet/name-columns.ts'
export {
  type ClickHouseAccess,
  type ClickHouseOptions,
  type HttpPost,
  ROWS_IN_CLICKHOUSE,
} from './ports/clickhouse-options.ts'
export { type CatchUpScope, type Consensus, type QueryNeeds, raftDirectoryOf } from './ports/consensus.ts'
export type { EngineEvent } from './ports/engine-event.ts'
export type { EngineFaults, EngineLog, EngineOptions } from './ports/engine-options.ts'
export type { PausedSlice, PauseStep } from './ports/pause-step.ts'
export type { WriteFormat, WriteOutcome, WriteRequest } from './ports/write-request.ts'
export type { Catalog, QueryAuthorizer, QueryLimits, QueryObserver, QueryRequest } from './query/catalog.ts'
export { NO_LIMITS } from './query/catalog.ts'
export { selectOver } from './query/continuous/due-statement.ts'
export { type PastQuery, readPastQuery } from './query/continuous/past-query.ts'
export { checkBucketName, planBucket } from './query/ddl/plan-bucket.ts'
export { shardGroupDurationNs } from './query/ddl/policy-durations.ts'
export { narrowCatalog } from './query/narrow-catalog.ts'
export { sliceColumn } from './query/operators/column-slice.ts'
export { groupWindow } from './query/plan/group-window.ts'
export type { SelectPlan } from './query/plan/select-plan.ts'
export type { QueryEvent, ResultColumn, ResultMessage, SeriesFrame } from './query/result.ts'
export { ResultReader } from './query/result-reader.ts'
export { RestoredBuckets } from './query/rollups/restored-buckets.ts'
export { AGGREGATES, bucketsBeforeCutoff, parseRollupField } from './query/rollups/rollup.ts'
export type { QueryInfo } from './query/running-queries.ts'
export type { ScanRequest } from './query/scan.ts'
export { type Diagnostic, SelfReports, type Statistic } from './query/self-report.ts'
export type { ViewStatus } from './query/show/show-views.ts'
export type { StatementInfo } from './query/statement-statistics.ts'
export { type Continuation, continueView, type StoredTypes } from './query/views/continue-view.ts'
export { keptName, withKeptNames } from './query/views/keep-names.ts'
export { printView } from './query/views/view-query.ts'
export { adviseSharing } from './recovery/advise-sharing.ts'
export { inspectWal } from './recovery/inspect-wal.ts'
export { leaveCluster } from './recovery/leave-cluster.ts'
export { missingRegistry } from './recovery/missing-stores.ts'
export { copyOuterWal } from './recovery/move-wal.ts'
export { checkWritable, userName } from './recovery/owners.ts'
export { repairStores, type StoreRepairOutcome } from './recovery/repair-stores.ts'
export { storesVersion2 } from './recovery/stored-version.ts'
export { abandonWal, walDirectoryOf } from './recovery/wal-location.ts'
export { bytesIn, type FileEntry, hasRowsOf, rowsIn, tablesIn } from './registry/file-entry.ts'
export { parseJson, printJson } from './registry/json-with-bigint.ts'
export { decodeRegistry, encodeRegistry } from './registry/registry-dump.ts'
export { fileEntryOf, type RegistryEntry } from './registry/registry-entry.ts'
export { type RegistrySelection, selectEntries } from './registry/select-entries.ts'
export type { HeldShards, LogExcerpt, Replica, ReplicaShard, ShardSource } from './replica/replica.ts'
export { decodeShards, encodeShards } from './replica/shard-lines.ts'
export type { FluxAuthorizer } from './requests/flux-request.ts'
export { loadFlux } from './requests/flux-runner.ts'
export { trySqlProcess } from './sql-process/try-sql-process.ts'
export { foldCase } from './sql-query/column-names.ts'
export { isContinuousQuantile } from './sql-query/interpolation.ts'
export { lexSql, type SqlToken } from './sql-query/lex-sql.ts'
export {
  type ListedTable,
  type SqlEngine,
  SqlError,
  type SqlNames,
  type SqlRequest,
  type SqlResult,
  type SqlTable,
  type SqlTranslation,
} from './sql-query/sql.ts'
export { refuseInfluxql } from './sql-query/sql-errors.ts'
export { ownerOfStoredTime } from './sql-query/stored-times.ts'
export type { LogPosition, WalEpoch } from './state/feed/position.ts'
export { parsePosition } from './state/feed/position.ts'
export { type Destruction, isMetadataNote, type RedoNote, redoNoteOf } from './state/redo/redo-note.ts'
export { describeRefusal } from './state/state-gate.ts'
export { cutBefore, cutFrom } from './state/views/bucket-cuts.ts'
export { concatColumns } from './storage/concat-columns.ts'
export { DIGEST_VERSION } from './storage/digest/digest-rows.ts'
export { dataFolderOf } from './storage/files/data-folder.ts'
export type { OpenRun } from './tasks/open-runs.ts'
export type { TaskContext } from './tasks/run-task.ts'
export { loadTaskReader } from './tasks/task-runner.ts'
export { catalogKeyOf } from './tier/bucket-keys.ts'
export {
  type ObjectFault,
  type ObjectStore,
  ObjectStoreError,
  type Tier,
  type TierOptions,
  type TierStatus,
} from './tier/tier-options.ts'
export { NO_SERIES } from './wal/series-keys.ts'
export { shownHeadOf } from './wal/wal-note.ts'
export {
  checkRecord,
  decodeRecord,
  placeholderRecord,
  type RecordHead,
  readReceived,
  readRecordHead,
  splitRecords,
} from './wal/wal-record.ts'
export { describeUncounted, joinOutcomes } from './write/write-outcomes.ts'
