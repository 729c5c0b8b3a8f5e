/**
 * A backup is one of two kinds. This program stores Parquet files, registry and WAL as blobs. ClickHouse writes its own files into
 * the folder of the backup. All commands ask `contentOf` about a backup, and only this file tells the kinds apart.
 */

import { counted, formatBytes, formatSeconds } from '../../client/text/format-number.ts'
import type { BackupContent } from './backup-content.ts'
import { clickhouseContent } from './clickhouse-content.ts'
import type { Manifest } from './repository/manifest.ts'

const READ_BACK = {
  none: 'nothing was read back',
  new: 'sha-256 of every new file read back',
  all: 'sha-256 of every file read back',
}

export function contentOf(manifest: Manifest): BackupContent {
  return manifest.clickhouse === undefined
    ? parquetContent(manifest)
    : clickhouseContent(manifest.id, manifest.clickhouse)
}

/** A backup of Parquet files, registry and WAL. All of them are blobs, so it has no folder and needs no other backup. */
function parquetContent({ files, registry, log, added, verified }: Manifest): BackupContent {
  return {
    writer: null,
    byteCount: bytesIn([...files, ...registry.segments, ...log.segments]),
    fileCount: files.length,
    base: null,
    folderFiles: () => new Map(),
    checkFolder: async () => [],
    describe: () => [
      `registry   ${formatBytes(registry.unpackedSize)}`,
      `WAL        ${counted(log.records, 'record')} after ${log.flushedSequence}, ${formatBytes(log.unpackedSize)}`,
    ],
    describeCreation: ({ newFiles, newFileBytes, newLogBytes, newRegistryBytes, elapsedMs }, isDryRun) => [
      `  registry     ${formatBytes(newRegistryBytes)}`,
      `  WAL          ${formatBytes(newLogBytes)}   (${counted(log.records, 'record')}, through ${log.lastSequence})`,
      `  parquet      new ${newFiles} of ${files.length} files   ${formatBytes(newFileBytes)} of ${formatBytes(bytesIn(files))}`,
      isDryRun
        ? `would write ${formatBytes(added.bytes)} before compression`
        : `done in ${formatSeconds(elapsedMs / 1000)} · ${formatBytes(added.bytes)} written · verify: ${READ_BACK[verified]}`,
    ],
  }
}

function bytesIn(blobs: readonly { readonly size: number }[]): number {
  return blobs.reduce((sum, { size }) => sum + size, 0)
}
