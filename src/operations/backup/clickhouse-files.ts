/**
 * The files that ClickHouse has written for a set, below `clickhouse/ID/`. The manifest has their sizes and no hashes, because no row
 * passes through this program.
 */

import { createHash } from 'node:crypto'
import { rm } from 'node:fs/promises'
import type { BlobStore, StoredBlob } from '../../client/store/blob-store.js'
import { runParallel } from '../run-parallel.js'
import { BackupError } from './backup-error.js'
import type { BytePace } from './byte-pace.js'
import type { Manifest } from './repository/manifest.js'
import type { Repository } from './repository/repository.js'

const ROOT = 'clickhouse/'
const JOB_COUNT = 8

export function folderOf(id: string): string {
  return `${ROOT}${id}/`
}

/** The folder of a set, as ClickHouse reaches it. */
export function placeOf(store: BlobStore, id: string): string {
  const key = ROOT + id
  return store.fileOf(key) ?? store.urlOf!(key)
}

export function doneBytesOf(tasks: readonly { readonly doneBytes: number }[]): number {
  return tasks.reduce((sum, { doneBytes }) => sum + doneBytes, 0)
}

/** By the id of their set; null = of all sets. */
export async function listFiles(store: BlobStore, id: string | null): Promise<Map<string, StoredBlob[]>> {
  const sets = new Map<string, StoredBlob[]>()
  for await (const file of store.list(id === null ? ROOT : folderOf(id))) {
    const [, set] = file.key.split('/')
    if (!sets.has(set)) sets.set(set, [])
    sets.get(set)!.push(file)
  }
  return sets
}

/** Says which files of the set and of its base are missing or have another size. */
export async function fileFaults(
  repository: Repository,
  manifest: Manifest,
): Promise<{ name: string; reason: string }[]> {
  const { id, clickhouse } = manifest
  const { base, files } = clickhouse!
  const stored = (await listFiles(repository.store, id)).get(id) ?? []
  const sizes = new Map(stored.map(({ key, byteCount }) => [key, byteCount]))
  const faults = Object.entries(files).flatMap(([file, size]) => {
    const name = folderOf(id) + file
    const found = sizes.get(name)
    if (found === size) return []
    return {
      name,
      reason: found === undefined ? `${name} is missing` : `${name} has ${found} bytes instead of ${size}`,
    }
  })
  if (base === null) return faults
  try {
    return [...faults, ...(await fileFaults(repository, await repository.manifest(base)))]
  } catch (error) {
    if (!(error instanceof BackupError)) throw error
    return [...faults, { name: `sets/${base}.json`, reason: `its base cannot be read: ${error.message}` }]
  }
}

export async function removeFiles(store: BlobStore, id: string): Promise<void> {
  const directory = store.fileOf(ROOT + id)
  if (directory !== null) return await rm(directory, { recursive: true, force: true })
  await runParallel((await listFiles(store, id)).get(id) ?? [], JOB_COUNT, ({ key }) => store.remove(key))
}

/** Returns false when the target has returned other bytes than were written. */
export async function copyFile(
  key: string,
  { from, to, isReadBack, pace }: { from: BlobStore; to: BlobStore; isReadBack: boolean; pace: BytePace },
): Promise<boolean> {
  const [written, read] = [createHash('sha256'), createHash('sha256')]
  async function* hashed(): AsyncGenerator<Uint8Array> {
    for await (const piece of pace.pass(from.read(key))) {
      written.update(piece)
      yield piece
    }
  }
  await to.write(key, hashed())
  if (!isReadBack) return true
  for await (const piece of to.read(key)) {
    await pace.limit(piece.length)
    read.update(piece)
  }
  return written.digest('hex') === read.digest('hex')
}
