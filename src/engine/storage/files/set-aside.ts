/**
 * Moves Parquet files out of the database, to the folder `damaged` beside `data`. Nothing there is ever deleted or replaced:
 * an operator may still need the rows.
 */

import { existsSync } from 'node:fs'
import { copyFile, rename, rm } from 'node:fs/promises'
import path from 'node:path'
import { makeDirectory } from '../../domain/disk/make-directory.js'
import { syncPath } from '../../domain/disk/sync-path.js'
import { tableOfPath } from '../../parquet/file-path.js'
import type { FoundDamage } from '../../damage/damage.js'

function setAsideDirectory(dataDir: string): string {
  return path.resolve(dataDir, 'damaged')
}

/** `name` is relative to `data`. Returns the new path. */
export async function setAside(dataDir: string, name: string): Promise<string> {
  const source = path.join(dataDir, 'data', name)
  const wanted = path.join(setAsideDirectory(dataDir), name)
  await makeDirectory(path.dirname(wanted))
  let target = wanted
  for (let n = 2; existsSync(target); n++) target = wanted.replace(/(\.parquet)?$/, `~${n}$1`)
  try {
    await rename(source, target)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EXDEV') throw error
    // `data` is on another disk.
    await copyFile(source, target)
    await syncPath(target)
    await rm(source)
  }
  return target
}

/** The damage that files are which the registry does not know. `names` are relative to `data`; call it before they are set aside. */
export async function unknownFiles(dataDir: string, names: readonly string[], nowNs: bigint): Promise<FoundDamage> {
  let rowCount = 0
  for (const name of names) rowCount += await countRows(path.join(dataDir, 'data', name))
  const files = names.length === 1 ? 'a data file' : `${names.length} data files`
  const rows = rowCount === 1 ? '1 row' : `${rowCount} rows`
  const text = `the registry does not know ${files} with ${rows}, now in ${setAsideDirectory(dataDir)}; ${wayBack(dataDir, names)}`
  return { kind: 'unknown-files', fileCount: names.length, movedNs: nowNs, rowCount, text }
}

/** Returns 0 for a file that cannot be read. */
async function countRows(file: string): Promise<number> {
  // Loaded only here, because every command loads this file, and few need it.
  const { asyncBufferFromFile, parquetMetadataAsync } = await import('hyparquet')
  try {
    return Number((await parquetMetadataAsync(await asyncBufferFromFile(file))).num_rows)
  } catch {
    return 0
  }
}

/** What brings the rows of files back that were set aside. `names` are relative to `data`. */
function wayBack(dataDir: string, names: readonly string[]): string {
  const folders = new Map(names.map((name) => [name.split(/[\\/]/, 2).join('/'), name]))
  const [[folder, name]] = folders
  const { database, retentionPolicy } = tableOfPath(name) ?? { database: 'NAME', retentionPolicy: 'NAME' }
  const words = ['-d', database, '--rp', retentionPolicy, path.join(setAsideDirectory(dataDir), folder)]
  const command = `hyperbyte import --create-database ${words.map(quoteWord).join(' ')}`
  const more = folders.size === 1 ? '' : `, and the same for ${folders.size - 1} more of its folders`
  return `to bring the rows back, run ${command}${more}`
}

function quoteWord(word: string): string {
  return /^[\w./-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`
}
