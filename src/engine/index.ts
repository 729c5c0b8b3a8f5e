/** The public interface of the engine. Code outside of `src/engine` imports only from this file and from `client.ts`. */

export type { Checkpoint, CheckpointInfo } from './backup/checkpoint.js'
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
} from './backup/inspect-data-directory.js'
export { LOG_PAGE_BYTES, type LogSource, type LogState, openSurvivingWal } from './backup/log-source.js'
export { MetadataReplay } from './backup/metadata-replay.js'
export { openRestored, restoreDataDirectory, rewriteRegistry } from './backup/restore-data-directory.js'
export { metadataOf, withMetadata } from './backup/restored-metadata.js'
export { describeRunningRepairs, endRepairs } from './backup/restored-repairs.js'
export { UploadDirectory } from './backup/upload-directory.js'
export { becomeMember } from './become-member.js'
export { type Change, type PointChange, parseHeader, printHeader, type RemovalChange } from './changes/change-header.js'
export type { ChangesPage } from './changes/read-changes.js'
export type { AddedShards } from './clickhouse/add-shards.js'
export type { BackupOrigin, BackupStep, TableBackups } from './clickhouse/back-up-tables.js'
export { type ExaminedServer, examineServers } from './clickhouse/examine-servers.js'
export { restoreTables } from './clickhouse/restore-tables.js'
export { type Damage, isFileDamage } from './damage/damage.js'
export { readDiskSpace } from './disk/read-disk-space.js'
export { firstNotBelow } from './domain/collections/first-not-below.js'
export { freeIfLarge } from './domain/collections/free-buffers.js'
export { pushAll } from './domain/collections/push-all.js'
export type { Column } from './domain/columns/column.js'
export { isValid, setValid, validityWordCount } from './domain/columns/column.js'
export { setBits } from './domain/columns/validity-bits.js'
export { compileRegex } from './domain/compile-regex.js'
export type { AskedConsistency, Consistency } from './domain/consistency.js'
export type { CounterRow, CounterValues } from './domain/counter-row.js'
export { filesBelow } from './domain/disk/files-below.js'
export { makeDirectory, makeDirectorySync } from './domain/disk/make-directory.js'
export {
  makePrivateDirectory,
  type PrivateModes,
  privateModesIn,
  withPrivateFiles,
} from './domain/disk/private-directory.js'
export { nameReplacedCopy, REPLACED_DAYS, removeExpiredCopies } from './domain/disk/replaced-copies.js'
export { SWITCH_RECORD, SWITCH_STAGE } from './domain/disk/switch-names.js'
export { flushDriveCache, syncPath, syncPathSync } from './domain/disk/sync-path.js'
export { assert, type ErrorCode, HyperbyteError } from './domain/errors.js'
export type { FieldType } from './domain/field-type.js'
export { INT64_MAX } from './domain/integer-limits.js'
export type { Layout } from './domain/layout.js'
export type { PastRestore } from './domain/past-restore.js'
export { TAG_COUNT_MAX, TOO_MANY_TAGS } from './domain/points/field-limit.js'
export type { FieldColumn, PointColumns, TagSet } from './domain/points/point-columns.js'
export type { Precision, WritePrecision } from './domain/points/precision.js'
export { shardGroupOf } from './domain/shard-group.js'
export type {
  SqlChunk,
  SqlColumn,
  SqlInterval,
  SqlParameter,
  SqlType,
  SqlValues,
  SqlVector,
} from './domain/sql-values.js'
export { isStampField } from './domain/stamp-field.js'
export { sharedTableOf, shownMeasurement, type TableName, tableKey } from './domain/table-name.js'
export { type TableShard, tableShardKey } from './domain/table-shard.js'
export { formatFloat } from './domain/text/format-float.js'
export { ALL_TIME, earlier, later, type TimeRange } from './domain/time-range.js'
export { DAY_MS, DAY_NS, HOUR_NS, MINUTE_NS, NS_PER_MS, SECOND_NS, WEEK_NS } from './domain/time-units.js'
export { collectGarbage } from './domain/work/collect-garbage.js'
export { Ending } from './domain/work/ending.js'
export { MemoryBudget } from './domain/work/memory-budget.js'
export { SharedRounds } from './domain/work/shared-rounds.js'
export { POOL_SHARES } from './domain/work/thread-pool.js'
export { trimAllocator } from './domain/work/trim-allocator.js'
export { zoneOffsetOf } from './domain/zone-offset.js'
export { createDuckdb, duckdbLibrary } from './duckdb/duckdb-library.js'
export { literalPath, readParquetSql } from './duckdb/literal-path.js'
export { quoteIdentifier, quoteString } from './duckdb/quote-sql.js'
export { SQL_TYPE } from './duckdb/sql-type.js'
export type {
  ContinuousQueryRunner,
  Damages,
  Engine,
  JobRunner,
  StoredPoints,
} from './engine.js'
export type { FluxEvent } from './flux/table.js'
export type { Expr, MeasurementRef, Privilege, SelectStatement, Statement } from './influxql/ast.js'
export type { BindValue, BindValues } from './influxql/bind-value.js'
export { formatDuration, formatGoDuration, parseDuration } from './influxql/duration.js'
export { parseExpr, parseQuery } from './influxql/parse-query.js'
export { formatTime, printExpr } from './influxql/print-expr.js'
export { printMeasurement, printStatement } from './influxql/print-statement.js'
export { requiredPrivileges } from './influxql/required-privileges.js'
export { splitTime, withTime } from './influxql/split-time.js'
export { rewriteExpr, walkExpr } from './influxql/walk-expr.js'
export { DEFLATE_BYTES_MAX, deflateBlock } from './kernel/deflate-block.js'
export { RowEncoder, type RowLayout, type RowSyntax, TILE_ROWS, writeText } from './kernel/row-encoder.js'
export { printTime, VALUE_BYTES_MAX, writeFloat, writeInteger } from './kernel/text-kernel.js'
export { type LevelStore, openLevelDb, translateLevelError } from './leveldb/open-leveldb.js'
export { decodeBytes } from './line-protocol/decode-bytes.js'
export { unescapeName } from './line-protocol/parse-fields.js'
export { checkLine } from './line-protocol/parse-line.js'
export { lengthOfWholeLines } from './line-protocol/scan-line.js'
export { openColumnCollector, openEngine } from './load-engine.js'
export type { BackupNote } from './metadata/backup-note.js'
export { bucketIdsIn, bucketOfScope } from './metadata/buckets/bucket-scopes.js'
export {
  type BucketAlias,
  type ChangeBucket,
  isVersion2,
  ORGANIZATION_ID,
  organizationOf,
  type Place as BucketPlace,
  type StoredMapping,
} from './metadata/buckets/bucket-state.js'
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
} from './metadata/buckets/find-bucket.js'
export {
  implicitNameOf,
  isStoredName,
  listMappings,
  type Mapping,
  mappingsIn,
  resolvePlace,
} from './metadata/buckets/mappings.js'
export { freeDatabaseName, placeOfBucket } from './metadata/buckets/place-bucket.js'
export { closeViews, type FrozenView } from './metadata/close-views.js'
export type { RemovalBounds } from './metadata/cluster-state.js'
export { makeLoginSecrets } from './metadata/login-secrets.js'
export type {
  Database,
  MetaCommand,
  MetaState,
  RetentionPolicy,
  Scope,
  Subscription,
  Token,
  User,
} from './metadata/meta-state.js'
export {
  EMPTY_META_STATE,
  hasAdmin,
  JWT_TOLERANCE_MS,
  unfinishedRestoresIn,
} from './metadata/meta-state.js'
export { DECOY_HASH, decoyOf, hashPassword, SALT_BYTES, verifyPassword } from './metadata/password-hash.js'
export { COPIES_DATABASE } from './metadata/repair.js'
export { hasCopies } from './metadata/repair-changes.js'
export { isOfRepair, rowsRemovedBy } from './metadata/row-removals.js'
export {
  makeScramVerifier,
  parseScramVerifier,
  SCRAM_ITERATION_COUNT,
  type ScramVerifier,
} from './metadata/scram-verifier.js'
export type { AllowedTag } from './metadata/series/allowed-tag.js'
export { decodeSeriesKey } from './metadata/series/series-key.js'
export { isSetupAllowed, requireSetupAllowed } from './metadata/setup.js'
export { heirOf, isSameOwner, loginsOf, tokenAsOwner, userAsOwner } from './metadata/task-owners.js'
export type { Task, TaskDefinition, TaskOwner, TaskRun } from './metadata/tasks.js'
export { checkTelegrafRoom, type TelegrafConfig } from './metadata/telegraf-configs.js'
export { findToken, hasAdminLogin, hasToken, needsLogins } from './metadata/tokens.js'
export type { MoveReport } from './move/describe-move.js'
export type { PolicyLayout, TableLayout } from './move/move-layout.js'
export type { MoveStep } from './move/moves.js'
export { type RestoredDatabase, resumeScopes } from './mutations/end-access.js'
export { ENGINE_COUNTERS, type EngineStats } from './observe/engine-counters.js'
export type { DatabaseInsight, EngineInsight, StorageInsight } from './observe/engine-insight.js'
export type { FileFacts, Inspection, LogFacts } from './observe/inspection.js'
export { listColumns } from './observe/list-columns.js'
export { parseColumnMetadata } from './parquet/column-metadata.js'
export { isDataFile, tableOfPath } from './parquet/file-path.js'
export { SERIES_COLUMN } from './parquet/name-columns.js'
export { type Agreement, type CatchUpScope, type QueryNeeds, raftDirectoryOf } from './ports/agreement.js'
export {
  type ClickHouseAccess,
  type ClickHouseOptions,
  type HttpPost,
  ROWS_IN_CLICKHOUSE,
} from './ports/clickhouse-options.js'
export type { EngineEvent } from './ports/engine-event.js'
export type { EngineFaults, EngineLog, EngineOptions } from './ports/engine-options.js'
export type { PausedSlice, PauseStep } from './ports/pause-step.js'
export type { WriteFormat, WriteOutcome, WriteRequest } from './ports/write-request.js'
export type { Catalog, QueryAuthorizer, QueryLimits, QueryObserver, QueryRequest } from './query/catalog.js'
export { NO_LIMITS } from './query/catalog.js'
export { selectOver } from './query/continuous/due-statement.js'
export { type PastQuery, readPastQuery } from './query/continuous/past-query.js'
export { checkBucketName, planBucket } from './query/ddl/plan-bucket.js'
export { narrowCatalog } from './query/narrow-catalog.js'
export { sliceColumn } from './query/operators/column-slice.js'
export { groupWindow } from './query/plan/group-window.js'
export type { QueryEvent, ResultColumn, ResultMessage, SeriesFrame } from './query/result.js'
export { ResultReader } from './query/result-reader.js'
export { RestoredBuckets } from './query/rollups/restored-buckets.js'
export { AGGREGATES, bucketsBeforeSeam, parseRollupField } from './query/rollups/rollup.js'
export type { QueryInfo } from './query/running-queries.js'
export type { ScanRequest } from './query/scan.js'
export { type Diagnostic, SelfReports, type Statistic } from './query/self-report.js'
export type { ViewStatus } from './query/show/show-views.js'
export type { StatementInfo } from './query/statement-statistics.js'
export { type Continuation, continueView, type StoredTypes } from './query/views/continue-view.js'
export { keptName, withKeptNames } from './query/views/keep-names.js'
export { printView } from './query/views/view-query.js'
export { adviseSharing } from './recovery/advise-sharing.js'
export { inspectWal } from './recovery/inspect-wal.js'
export { leaveCluster } from './recovery/leave-cluster.js'
export { missingRegistry } from './recovery/missing-stores.js'
export { copyOuterWal } from './recovery/move-wal.js'
export { checkWritable, userName } from './recovery/owners.js'
export { type RepairOutcome, repairStores } from './recovery/repair-stores.js'
export { storesVersion2 } from './recovery/stored-version.js'
export { abandonWal, walDirectoryOf } from './recovery/wal-place.js'
export { bytesIn, type FileEntry, hasRowsOf, rowsIn, tablesIn } from './registry/file-entry.js'
export { parseJson, printJson } from './registry/json-with-bigint.js'
export { decodeRegistry, encodeRegistry } from './registry/registry-dump.js'
export { fileEntryOf, type RegistryEntry } from './registry/registry-entry.js'
export { type RegistrySelection, selectEntries } from './registry/select-entries.js'
export type { HeldShards, LogPiece, Replica, ShardFiles, ShardSource } from './replica/replica.js'
export { decodeShards, encodeShards } from './replica/shard-lines.js'
export type { FluxAuthorizer } from './requests/flux-request.js'
export { loadFlux } from './requests/flux-runner.js'
export { trySqlProcess } from './sql-process/try-sql-process.js'
export { foldCase } from './sql-query/column-names.js'
export { isContinuousQuantile } from './sql-query/interpolation.js'
export { lexSql, type SqlToken } from './sql-query/lex-sql.js'
export {
  type ListedTable,
  type SqlEngine,
  SqlError,
  type SqlNames,
  type SqlRequest,
  type SqlResult,
  type SqlTable,
  type SqlTranslation,
} from './sql-query/sql.js'
export { refuseInfluxql } from './sql-query/sql-errors.js'
export type { LogPosition, Run } from './state/feed/position.js'
export { parsePosition } from './state/feed/position.js'
export { type Destruction, isMetadataNote, type RedoNote, redoNoteOf } from './state/redo/redo-note.js'
export { describeRefusal } from './state/state-gate.js'
export { cutBefore, cutFrom } from './state/views/bucket-cuts.js'
export { DIGEST_VERSION } from './storage/digest/digest-rows.js'
export { dataFolderOf } from './storage/files/data-folder.js'
export type { OpenRun } from './tasks/open-runs.js'
export type { TaskContext } from './tasks/run-task.js'
export { loadTaskReader } from './tasks/task-runner.js'
export { catalogKeyOf } from './tier/bucket-keys.js'
export {
  type ObjectFault,
  type ObjectStore,
  ObjectStoreError,
  type Tier,
  type TierOptions,
  type TierStatus,
} from './tier/tier-options.js'
export type { ContinuousQueryInfo } from './upkeep/continuous-queries.js'
export type { DayDigest, DayDigests, DigestScope, DigestSum, ScopeDigest } from './upkeep/digests/digest-tree.js'
export { hashSums } from './upkeep/digests/digest-tree.js'
export type { ScrubProgress } from './upkeep/file-scrub.js'
export type { ShardGroupFacts } from './upkeep/housekeeping.js'
export type { RunningMerge } from './upkeep/merge-runner.js'
export { type DoneMerge, type PlannedMerge, reasonOf } from './upkeep/planned-merge.js'
export type { HeldShardGroup } from './upkeep/retention.js'
export { NO_SERIES } from './wal/series-keys.js'
export { shownHeadOf } from './wal/wal-note.js'
export {
  checkRecord,
  decodeRecord,
  placeholderRecord,
  type RecordHead,
  readReceived,
  readRecordHead,
  splitRecords,
} from './wal/wal-record.js'
export { describeUncounted, joinOutcomes } from './write/write-outcomes.js'
