/** Restores a backup that ClickHouse has written: into an empty database of ClickHouse, whose metadata an empty data directory then adopts. */

import { randomBytes } from 'node:crypto'
import { readdir } from 'node:fs/promises'
import { shell } from '../../engine/client.ts'
import { type ClickHouseAccess, checkWritable, restoreTables } from '../../engine/index.ts'
import { BackupError } from '../backup/backup-error.ts'
import { doneBytesOf, placeOf } from '../backup/clickhouse-content.ts'
import { contentOf } from '../backup/content-of.ts'
import type { Manifest } from '../backup/repository/manifest.ts'
import { Repository } from '../backup/repository/repository.ts'
import { RepositoryLock } from '../backup/repository/repository-lock.ts'
import type { RestoreDirectoryOptions } from './restore-options.ts'
import type { RestoreOutcome } from './restore-outcome.ts'

export interface RestoreClickHouseOptions
  extends Pick<RestoreDirectoryOptions, 'store' | 'into' | 'isVerified' | 'isDryRun' | 'waitLockMs' | 'pace'> {
  readonly manifest: Manifest
  readonly access: ClickHouseAccess
  /** Fills `into` with the metadata in ClickHouse. */
  readonly adopt: () => Promise<void>
}

/** `rows` of the outcome counts values. */
export async function restoreClickHouse(options: RestoreClickHouseOptions): Promise<RestoreOutcome> {
  const { manifest, into, isDryRun } = options
  const { id, time } = manifest
  const { byteCount: bytes, fileCount: files } = contentOf(manifest)
  const startedMs = performance.now()
  await checkDirectory(into)
  const rows = await restoreUnderLock(options)
  if (!isDryRun) await options.adopt()
  return {
    ...{ set: id, time, files, bytes, rows, isRowCountExact: false },
    ...{ logRecords: 0, reusedFiles: 0, replaced: false, removedDatabases: [], missingFiles: [] },
    elapsedMs: performance.now() - startedMs,
  }
}

async function restoreUnderLock(options: RestoreClickHouseOptions): Promise<number> {
  const { store, manifest, access, isVerified, isDryRun, waitLockMs, pace } = options
  const { id } = manifest
  const layout = manifest.clickhouse!
  const { base, byteCount: bytes, checkFolder } = contentOf(manifest)
  await using _lock = await RepositoryLock.take(store, { mode: 'read', waitMs: waitLockMs, signal: pace.signal })
  const [fault] = await checkFolder(await Repository.open(store))
  if (fault !== undefined) {
    const hint = shell`hyperbyte backup verify --repo ${store.location} finds the backups that are intact`
    throw new BackupError('damaged', `${id} is damaged: ${fault.reason}`, { hint })
  }
  return await restoreTables(access, {
    ...{ place: placeOf(store, id), base: base && placeOf(store, base), layout, isDryRun },
    ...{ id: randomBytes(8).toString('hex'), isChecked: isVerified, signal: pace.signal },
    onProgress: (phase, tasks) => {
      if (phase !== pace.phase) pace.begin(phase, phase === 'restore' ? bytes : null, 0)
      pace.reach(doneBytesOf(tasks))
    },
  })
}

async function checkDirectory(into: string): Promise<void> {
  checkWritable(into)
  const names = await readdir(into).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return []
    throw error
  })
  if (names.every((name) => name === 'lost+found')) return
  throw new BackupError('conflict', `${into} is not empty`, { hint: 'name an empty directory with --into' })
}
