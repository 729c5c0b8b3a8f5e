/**
 * Rebuilds a lost data directory from the catalog in its bucket. The cold files stay there. The files that were local are missing,
 * and the database lists them as damages.
 */

import { randomBytes } from 'node:crypto'
import { readdir, rename, rm } from 'node:fs/promises'
import path from 'node:path'
import { counted } from '../../client/text/format-number.ts'
import {
  catalogKeyOf,
  decodeRegistry,
  describeRunningRepairs,
  endRepairs,
  type FileEntry,
  fileEntryOf,
  makePrivateDirectory,
  metadataOf,
  type PastRestore,
  RESTORE_STAGE,
  restoreDataDirectory,
  syncPath,
  withMetadata,
} from '../../engine/index.ts'
import { bytesOf, piecesOf } from '../../object-store/bytes-of.ts'
import type { S3Store } from '../../object-store/s3-store.ts'
import { listOwners } from '../../object-store/tier-owners.ts'
import { BackupError } from '../backup/backup-error.ts'
import { NO_RENAMES, toManifestFile } from '../backup/selection.ts'
import { describeMissing, PARTS } from './restore-directory.ts'
import type { RestoreOutcome } from './restore-outcome.ts'

export interface FromTierOptions {
  readonly bucket: S3Store
  /** Null: the only one in the bucket. */
  readonly owner: string | null
  readonly into: string
  readonly isDryRun: boolean
  readonly signal: AbortSignal
  readonly warn: (text: string) => void
  /** Throws unless the user agrees. */
  readonly confirm: (what: string) => Promise<void>
  /** Opens the directory with the bucket, claims the token, and fetches the indexes. */
  readonly claim: (dataDir: string) => Promise<void>
}

export async function restoreFromTier(options: FromTierOptions): Promise<RestoreOutcome> {
  const { bucket, isDryRun, signal } = options
  const startedMs = performance.now()
  const into = path.resolve(options.into)
  const name = (await readdir(into).catch(() => [])).find((each) => each !== RESTORE_STAGE && each !== 'lost+found')
  if (name !== undefined) {
    throw new BackupError('conflict', `${into} is not empty: it contains ${name}`, {
      hint: 'name an empty directory with --into',
    })
  }
  bucket.stopOn(signal)
  const owner = options.owner ?? (await onlyOwner(bucket, signal))
  const place = `${bucket.location}/${owner}`
  const { catalog, time } = await readCatalog(bucket, owner)
  const files: FileEntry[] = []
  const restores: PastRestore[] = []
  for await (const entry of decodeRegistry(piecesOf(catalog))) {
    const file = fileEntryOf(entry)
    if (file !== null) files.push(file)
    restores.push(...(metadataOf(entry)?.restores ?? []))
  }
  let endedRepairs: string[] = []
  if (!isDryRun) {
    await options.confirm(`take ${place} from the data directory that has it now`)
    // The lost disk may have had later WAL records, so no earlier backup continues into this directory's WAL.
    restores.push({
      id: randomBytes(16).toString('hex'),
      time: new Date().toISOString(),
      setTime: null,
      lastSequence: null,
    })
    await fillDirectory(
      into,
      withMetadata(decodeRegistry(piecesOf(catalog)), (meta) => {
        endedRepairs = describeRunningRepairs(meta, NO_RENAMES)
        return { ...endRepairs(meta, false), restores }
      }),
      options,
    )
  }
  for (const text of endedRepairs) options.warn(text)
  const cold = files.filter((file) => file.cold !== undefined)
  return {
    ...{ set: place, time, files: cold.length, logRecords: 0, reusedFiles: 0, replaced: false, removedDatabases: [] },
    bytes: cold.reduce((sum, { byteCount }) => sum + byteCount, 0),
    rows: cold.reduce((sum, { rowCount }) => sum + rowCount, 0),
    isRowCountExact: false,
    endedRepairs,
    missingFiles: files.filter((file) => file.cold === undefined).map((file) => describeMissing(toManifestFile(file))),
    elapsedMs: performance.now() - startedMs,
  }
}

async function onlyOwner(bucket: S3Store, signal: AbortSignal): Promise<string> {
  const owners = await listOwners(bucket, signal)
  if (owners.length === 1) return owners[0].owner
  if (owners.length === 0)
    throw new BackupError('missing', `${bucket.location} has no cold files`, { hint: "give the server's tier.url" })
  const list = owners.map(({ owner, objects }) => `${owner} (${counted(objects, 'object')})`).join(', ')
  throw new BackupError('usage', `${bucket.location} has several owners: ${list}`, {
    hint: 'name the lost one with --owner',
  })
}

async function readCatalog(bucket: S3Store, owner: string): Promise<{ catalog: Uint8Array; time: string }> {
  for await (const { key, modifiedMs } of bucket.list(catalogKeyOf(owner))) {
    return { catalog: await bytesOf(bucket.read(key)), time: new Date(modifiedMs).toISOString() }
  }
  throw new BackupError('missing', `${bucket.location} has no ${catalogKeyOf(owner)}`, {
    hint: 'restore a backup with --repo',
  })
}

async function fillDirectory(
  into: string,
  entries: ReturnType<typeof decodeRegistry>,
  { claim, signal }: FromTierOptions,
): Promise<void> {
  const stage = path.join(into, RESTORE_STAGE)
  await makePrivateDirectory(into)
  await rm(stage, { recursive: true, force: true })
  await makePrivateDirectory(stage)
  await (await restoreDataDirectory(stage, { entries, records: piecesOf(new Uint8Array(0)) })).sync()
  signal.throwIfAborted()
  await claim(stage)
  const present = await readdir(stage)
  for (const part of PARTS) if (present.includes(part)) await rename(path.join(stage, part), path.join(into, part))
  await syncPath(into)
  await rm(stage, { recursive: true })
}
