/** Prints the result of `backup create`: as text, and as the document of `--json`. */

import { dataBytes, fileCountOf } from '../../operations/backup/repository/manifest.js'
import { formatBytes, formatSeconds } from '../progress/format-quantity.js'
import { clickhouseDocument, missingDocument } from './backup-documents.js'
import type { Created, CreateFlags } from './run-create-command.js'

type PrintFlags = Pick<CreateFlags, 'dry-run' | 'repo' | 'verify'>

export function describeCreated({ created, pruned }: Created, flags: PrintFlags): string {
  const { manifest } = created
  const { type, parent, id, clickhouse } = manifest
  const parentText = parent === null ? '' : `  ${clickhouse ? 'base' : 'parent'} ${parent}`
  const lines = [
    `backup ${flags['dry-run'] ? '(dry run)' : id}  ${type}${parentText}`,
    ...(clickhouse ? describeTables(created, flags) : describeFiles(created, flags)),
  ]
  for (const { path, reason } of manifest.missing ?? []) lines.push(`lacks ${path}, which ${reason}`)
  if (pruned !== null) lines.push(`removed ${pruned.removed.length} old sets, ${formatBytes(pruned.removedBytes)}`)
  if (pruned !== null && pruned.otherCount > 0) {
    const others = `${pruned.otherCount} of other databases, of copies, or from before a restore`
    lines.push(`other sets stay: ${others}; see hyperbyte backup list --repo ${flags.repo}`)
  }
  return lines.join('\n')
}

function describeTables({ manifest, newFiles, elapsedMs }: Created['created'], flags: PrintFlags): string[] {
  const size = formatBytes(dataBytes(manifest))
  if (flags['dry-run']) return [`ClickHouse would write ${manifest.parent === null ? 'about' : 'at most'} ${size}`]
  return [
    `  ClickHouse   ${size} in its tables; it wrote ${newFiles} files`,
    `done in ${formatSeconds(elapsedMs / 1000)} · ${formatBytes(manifest.added.bytes)} written · verify: nothing was read back`,
  ]
}

function describeFiles(created: Created['created'], flags: PrintFlags): string[] {
  const { manifest, newFiles, newFileBytes, newLogBytes, newRegistryBytes, elapsedMs } = created
  const { files, log } = manifest
  const isDryRun = flags['dry-run']
  const allBytes = files.reduce((sum, { size }) => sum + size, 0)
  const verifyText = {
    none: 'nothing was read back',
    new: 'sha-256 of every new file read back',
    all: 'sha-256 of every file read back',
  }
  return [
    `  registry     ${formatBytes(newRegistryBytes)}`,
    `  WAL          ${formatBytes(newLogBytes)}   (${log.records} records, through ${log.lastSequence})`,
    `  parquet      new ${newFiles} of ${files.length} files   ${formatBytes(newFileBytes)} of ${formatBytes(allBytes)}`,
    isDryRun
      ? `would write ${formatBytes(manifest.added.bytes)} before compression`
      : `done in ${formatSeconds(elapsedMs / 1000)} · ${formatBytes(manifest.added.bytes)} written · verify: ${verifyText[flags.verify]}`,
  ]
}

export function createdDocument({ created, pruned }: Created, flags: PrintFlags) {
  const { manifest, newFiles, newFileBytes, newLogBytes, newRegistryBytes, elapsedMs } = created
  return {
    schema: 'hyperbyte.backup.create/1',
    id: flags['dry-run'] ? null : manifest.id,
    dry_run: flags['dry-run'],
    repo: flags.repo,
    type: manifest.type,
    parent: manifest.parent,
    time: manifest.time,
    instance: manifest.instance,
    node: manifest.node,
    labels: manifest.labels,
    verified: manifest.verified,
    files: fileCountOf(manifest),
    clickhouse: clickhouseDocument(manifest),
    missing_files: missingDocument(manifest),
    silent_nodes: manifest.silentNodes ?? [],
    new_files: newFiles,
    size_bytes: String(dataBytes(manifest)),
    new_file_bytes: String(newFileBytes),
    new_log_bytes: String(newLogBytes),
    new_registry_bytes: String(newRegistryBytes),
    added_bytes: String(manifest.added.bytes),
    log: { flushed: manifest.log.flushedSequence, last: manifest.log.lastSequence, records: manifest.log.records },
    pruned: pruned === null ? null : { sets: pruned.removed, bytes: String(pruned.removedBytes) },
    elapsed_s: Number((elapsedMs / 1000).toFixed(3)),
  }
}
