/**
 * Makes space for a start on a full disk without a reserve. The data directory comes from an older version, or the
 * server was killed while it recovered from a full disk. Removes files that nothing needs any more. If that is not
 * enough, the error says how many bytes are missing, and which files can be moved away.
 */

import { readdir, rm, stat, statfs } from 'node:fs/promises'
import path from 'node:path'
import { REFUSAL_TEXTS, refusalOf } from '../disk/disk-refusal.ts'
import { bytesText } from '../domain/collections/bytes-text.ts'
import { COLD_FOLDERS } from '../domain/disk/directory-names.ts'
import { HyperbyteError } from '../domain/errors.ts'
import { removeSpillFolders } from '../duckdb/spill-folders.ts'
import { isNoSpace } from '../leveldb/open-leveldb.ts'
import { readLevelDb, unusedFiles } from '../leveldb/read-leveldb.ts'
import { removeEmptyFolders } from '../maintenance/full-disk/remove-empty-folders.ts'
import { fileEntryOf, removedFileOf } from '../registry/registry-entry.ts'
import { dataFolderOf } from '../storage/files/data-folder.ts'
import { readWal } from '../wal/wal-folder.ts'
import { findUnregistered } from './unregistered-files.ts'
import { walDirectoryOf } from './wal-location.ts'

/** Bytes that LevelDB writes besides the content of its log. */
const OPENING_BYTES = 2 ** 16

/** Runs a step of a start. If the disk is full, removes files and runs it again. Throws `no-space` with advice. */
export async function withRoom<T>(dataDir: string, run: () => Promise<T>): Promise<T> {
  try {
    return await run()
  } catch (error) {
    if (!isFull(error)) throw error
    // No other process has the directory open, because LevelDB takes its lock before it writes.
    await removeLeftovers(dataDir)
  }
  try {
    return await run()
  } catch (cause) {
    if (!isFull(cause)) throw cause
    throw new HyperbyteError('no-space', await adviceFor(dataDir), { cause })
  }
}

/** A new folder fails with an error of Node's, a store with one of ours. */
function isFull(error: unknown): boolean {
  return isNoSpace(error) || refusalOf(error) === 'full'
}

async function removeLeftovers(dataDir: string): Promise<void> {
  const wal = walDirectoryOf(dataDir)
  await removeSpillFolders(dataDir)
  const copies = [COLD_FOLDERS.cache, COLD_FOLDERS.copies].map((name) => path.join(dataDir, name))
  for (const folder of [...copies, `${wal}.flushed`]) await rm(folder, { recursive: true, force: true })
  for (const directory of [wal, path.join(dataDir, 'meta')]) {
    for (const name of await unusedFiles(directory)) await rm(path.join(directory, name), { force: true })
  }
  const { entries, faults } = await readLevelDb(path.join(dataDir, 'meta'), isNeeded)
  // A damaged registry may have lost the entries of good files.
  if (faults.length > 0) return
  const flushed = entries.find(({ key }) => bytesText(key) === 'flushed')
  // See check-data-folder.ts.
  const mayHaveFlushed = entries.every(({ key }) => bytesText(key) !== 'unchecked')
  const data = dataFolderOf(dataDir)
  const flushedSequence = flushed === undefined ? 0n : BigInt(bytesText(flushed.value))
  const { leftovers } = await findUnregistered(data, {
    files: entries.flatMap((entry) => fileEntryOf(entry) ?? []),
    removed: entries.flatMap((entry) => removedFileOf(entry) ?? []),
    flushedSequence,
    records: mayHaveFlushed ? () => recordsIn(wal, flushedSequence) : async function* () {},
  })
  for (const name of leftovers) await rm(path.join(data, name), { force: true })
  await removeEmptyFolders(data)
}

async function adviceFor(dataDir: string): Promise<string> {
  const { bavail, bsize, files: inodeCount, ffree } = await statfs(dataDir)
  if (inodeCount > 0 && ffree === 0) {
    return `${REFUSAL_TEXTS['no-inodes']}, and a start needs about ten. Remove or move other files on the disk of ${dataDir}`
  }
  const logs = (await filesIn(path.join(dataDir, 'meta'))).filter(({ name }) => name.endsWith('.log'))
  const needed = logs.reduce((sum, { byteCount }) => sum + byteCount, OPENING_BYTES)
  const missing = Math.max(bsize, needed - bavail * bsize)
  const files = (await filesIn(dataFolderOf(dataDir))).filter(({ byteCount }) => byteCount >= missing)
  const [smallest] = files.sort((a, b) => a.byteCount - b.byteCount)
  const text = `the disk of ${dataDir} is full: the server needs ${missing} more bytes to start. Remove or move other files on this disk`
  if (smallest === undefined) return text
  return `${text}, or move ${smallest.name} to another disk, start the server, DROP data that you do not need, and move the file back. Until then its rows are missing`
}

async function filesIn(directory: string): Promise<{ readonly name: string; readonly byteCount: number }[]> {
  const names = await readdir(directory, { recursive: true }).catch(() => [] as string[])
  const files: { name: string; byteCount: number }[] = []
  for (const relative of names) {
    const name = path.join(directory, relative)
    const facts = await stat(name).catch(() => null)
    if (facts?.isFile()) files.push({ name, byteCount: facts.size })
  }
  return files
}

/** Keeps all records behind `after` in memory. */
async function* recordsIn(directory: string, after: bigint): AsyncGenerator<Uint8Array> {
  for (const item of (await readWal(directory, after)).items) if (item.kind === 'record') yield item.bytes
}

function isNeeded(key: Uint8Array): boolean {
  return /^(file\0|removed\0|flushed$|unchecked$)/.test(bytesText(key))
}
