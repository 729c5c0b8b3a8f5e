/** Prints the result of `restore`: as text, and as the document of `--json`. */

import { pushAll, shell } from '../../engine/client.ts'
import type { RestoreRowsOutcome } from '../../operations/restore/restore-outcome.ts'
import { listTokens } from '../../operations/restore/restore-users.ts'
import { formatBytes, formatCount, formatCounted, formatSeconds } from '../progress/format-quantity.ts'
import type { Restored } from './restored.ts'

/** Whether some data of the set was left out. */
export function isPartial({ rowOutcome, missingFiles, shortfall, endedRepairs = [] }: Restored): boolean {
  if (endedRepairs.length > 0) return true
  if (missingFiles.length > 0 || shortfall?.isFailure) return true
  return rowOutcome !== null && (rowOutcome.expiredRows > 0 || rowOutcome.leftOut.length > 0)
}

/** The losses that only the result tells. The restore itself warns of the others. */
export function describeLosses({ removedDatabases, rowOutcome }: Restored): string[] {
  const { expiredRows = 0 } = rowOutcome ?? {}
  return [
    ...removedDatabases.map((name) => `removed the database ${name}, because the backup does not contain it`),
    ...(expiredRows === 0
      ? []
      : [`left out ${formatCounted(expiredRows, 'row')} older than the retention policy allows`]),
  ]
}

export function describeRestored(restored: Restored, isDryRun: boolean): string {
  if (restored.clickhouseDatabase !== undefined) return describeTables(restored, isDryRun)
  const { set, files, bytes, rows, logRecords, replaced, removedDatabases, elapsedMs, place, rowOutcome } = restored
  const log = logRecords === 0 ? '' : `, and ${formatCounted(logRecords, 'record')} of the WAL`
  const bound = restored.isRowCountExact ? '' : 'at most '
  // The set's count includes rows that the restore did not select, so the count of written rows replaces it.
  const count = rowOutcome === null || isDryRun ? `${bound}${formatCounted(rows, 'row')} in ` : ''
  const size = `${count}${formatCounted(files, 'file')}, ${formatBytes(bytes)}${log}`
  if (isDryRun) return describePlan(restored, size)
  const lines = [
    `restored ${set} into ${place} in ${formatSeconds(elapsedMs / 1000)}: ${size}`,
    ...describeMoment(restored),
  ]
  if (rowOutcome !== null) pushAll(lines, describeRows(rowOutcome))
  pushAll(lines, describeLacks(restored))
  if (restored.tierUrl) lines.push(shell`  start the server with --tier ${restored.tierUrl}`)
  if (restored.archivedRecords)
    lines.push(`  first archived ${formatCounted(restored.archivedRecords, 'record')} of the old database`)
  if (replaced) lines.push('  the old database has been replaced')
  if (removedDatabases.length > 0)
    lines.push(`  removed, because the backup does not contain them: ${removedDatabases.join(', ')}`)
  return lines.join('\n')
}

function describeMoment({ time, timeline }: Restored): string[] {
  return [`  as of ${time}`, ...(timeline === undefined ? [] : [`  on the timeline of ${timeline}`])]
}

function describeTables(
  { set, time, bytes, rows, elapsedMs, place, clickhouseDatabase }: Restored,
  isDryRun: boolean,
): string {
  const target = `${set} into ${place} and ClickHouse's database ${clickhouseDatabase}`
  if (isDryRun) return `would restore ${target}: ${formatBytes(bytes)}\n  as of ${time}`
  return [
    `restored ${target} in ${formatSeconds(elapsedMs / 1000)}: at most ${formatCount(rows)} values, ${formatBytes(bytes)}`,
    `  as of ${time}`,
    `  start one server on this directory with --storage clickhouse and clickhouse.database = "${clickhouseDatabase}"`,
    '  other nodes join it with empty directories',
  ].join('\n')
}

function describeLacks({ missingFiles, isFromTier, newerArchive }: Restored): string[] {
  const lines = missingFiles.map((file) => `  missing from the ${isFromTier ? 'bucket' : 'backup'}: ${file}`)
  if (newerArchive) lines.push(`  the archive has later changes, up to ${newerArchive}; --at latest restores them too`)
  return lines
}

function describePlan(restored: Restored, size: string): string {
  const { set, bytes, replaced, removedDatabases, place, rowOutcome } = restored
  const lines = [`would restore ${set} into ${place}: ${size}`, ...describeMoment(restored)]
  pushAll(lines, describeLacks(restored))
  if (rowOutcome === null) {
    if (replaced) lines.push('  the old database would be replaced')
    if (removedDatabases.length > 0) {
      lines.push(`  would be removed, because the backup does not contain them: ${removedDatabases.join(', ')}`)
    }
    return lines.join('\n')
  }
  lines.push(`  needs ${formatBytes(bytes)} in --temp-dir while it runs`)
  const { databases, existing } = rowOutcome
  if (databases.length > 0) lines.push(`  would write into ${databases.join(', ')}`)
  if (existing !== '') lines.push(`  exists and would be ${replaced ? 'replaced' : 'merged with'}: ${existing}`)
  return lines.join('\n')
}

function describeRows(rows: RestoreRowsOutcome): string[] {
  const { databases, writtenRows, skippedSlices, expiredRows, keptBuckets, leftOut } = rows
  const lines = [`  wrote ${formatCounted(writtenRows, 'row')} into ${databases.join(', ')}`]
  if (skippedSlices > 0) lines.push('  continued an interrupted restore')
  if (expiredRows > 0)
    lines.push(
      `  left out ${formatCounted(expiredRows, 'row')} older than the retention policy allows; to get them, increase the duration of the policy and restore with --if-exists merge`,
    )
  if (keptBuckets > 0) {
    const buckets = formatCounted(keptBuckets, 'rollup bucket')
    lines.push(`  kept ${buckets} of the target, whose values the backup does not cover`)
  }
  for (const text of rows.grants) lines.push(`  gave back a privilege: ${text}`)
  if (rows.resumedTokens.length > 0)
    lines.push(
      `  gave back the scopes of ${formatCounted(rows.resumedTokens.length, 'token')}: ${listTokens(rows.resumedTokens)}`,
    )
  for (const text of leftOut) lines.push(`  left out ${text}`)
  return lines
}

export function restoredDocument({ place, rowOutcome, elapsedMs, ...outcome }: Restored, isDryRun: boolean) {
  return {
    schema: 'hyperbyte.restore/1',
    dry_run: isDryRun,
    target: place,
    clickhouse_database: outcome.clickhouseDatabase ?? null,
    set: outcome.set,
    time: outcome.time,
    is_time_reached: outcome.shortfall === undefined,
    timeline: outcome.timeline ?? null,
    archived_records: outcome.archivedRecords ?? 0,
    newer_archive: outcome.newerArchive ?? null,
    files: outcome.files,
    bytes: String(outcome.bytes),
    rows: String(outcome.rows),
    rows_exact: outcome.isRowCountExact,
    log_records: outcome.logRecords,
    reused_files: outcome.reusedFiles,
    replaced: outcome.replaced,
    replaced_copy: outcome.replacedCopy ?? null,
    removed_databases: outcome.removedDatabases,
    missing_files: outcome.missingFiles,
    ended_repairs: outcome.endedRepairs ?? [],
    databases: rowOutcome?.databases ?? null,
    written_rows: rowOutcome === null ? null : String(rowOutcome.writtenRows),
    expired_rows: rowOutcome === null ? null : String(rowOutcome.expiredRows),
    kept_buckets: rowOutcome === null ? null : String(rowOutcome.keptBuckets),
    left_out: rowOutcome?.leftOut ?? null,
    safety_set: rowOutcome?.safetySet ?? null,
    tokens: outcome.tokens ?? null,
    grants: rowOutcome?.grants ?? null,
    resumed_tokens: rowOutcome?.resumedTokens ?? null,
    suggested_statements: rowOutcome?.suggestions ?? null,
    resumed: rowOutcome === null ? null : rowOutcome.skippedSlices > 0,
    elapsed_s: Number((elapsedMs / 1000).toFixed(3)),
  }
}
