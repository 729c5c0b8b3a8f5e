/**
 * Lays the archives of one shard over each other, oldest first. The unpacked files get numbers as names, in a private folder.
 *
 * A tombstone file holds all deletes of its TSM file so far, and may arrive in a later archive than that file. Backups with
 * `-start` and `-end` have different parts of a TSM file under one name, so all versions of a name are kept.
 */

import { mkdtempSync, rmSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Readable } from 'node:stream'
import { assert, makeDirectorySync } from '../../../engine/index.ts'
import type { OpenShard } from '../influx-files.ts'
import { DamagedArchive } from '../read-tar.ts'
import type { OpenShardFile, SourceDamage } from '../shard.ts'
import { openFile } from '../source-disk.ts'
import { readArchive } from './read-archive.ts'

interface Unpacked {
  readonly stem: string
  readonly file: OpenShardFile
  tombstones: OpenShardFile | null
}

/** `input` has the bytes of a single archive that is no file. */
export async function unpackShard(
  archives: readonly string[],
  { scratch, signal, input }: { scratch: string; signal: AbortSignal; input?: Readable },
): Promise<Omit<OpenShard, 'layers'>> {
  makeDirectorySync(scratch)
  const folder = mkdtempSync(join(scratch, 'shard-'))
  using cleanup = new DisposableStack()
  cleanup.defer(() => rmSync(folder, { recursive: true, force: true }))
  let fileCount = 0
  const save = async (bytes: AsyncIterable<Uint8Array>, label: string): Promise<OpenShardFile> => {
    const path = join(folder, String(fileCount++))
    await writeFile(path, bytes, { signal })
    const file = cleanup.use(openFile(path))
    assert(file !== null, 'an unpacked file exists')
    return { ...file, path: label }
  }
  const unpacked = new Map<string, Unpacked>()
  const damages: SourceDamage[] = []
  for (const archive of archives) {
    signal.throwIfAborted()
    damages.push(...(await layArchive(archive, input, unpacked, save)))
  }
  const tsmFiles = [...unpacked.values()]
    .sort((a, b) => Number(a.stem > b.stem) - Number(a.stem < b.stem))
    .map(({ file, tombstones }) => ({ tombstones, ...file }))
  const owned = cleanup.move()
  return { files: { tsmFiles, walSegments: [], fieldsIndex: null }, damages, [Symbol.dispose]: () => owned.dispose() }
}

/** Adds the TSM files to `unpacked`, by identity, and gives the tombstones to theirs. */
async function layArchive(
  archive: string,
  input: Readable | undefined,
  unpacked: Map<string, Unpacked>,
  save: (bytes: AsyncIterable<Uint8Array>, label: string) => Promise<OpenShardFile>,
): Promise<SourceDamage[]> {
  const tombstones = new Map<string, OpenShardFile>()
  const damages: SourceDamage[] = []
  try {
    for await (const { stem, isTombstone, identity, bytes } of readArchive(archive, input)) {
      if (isTombstone) tombstones.set(stem, await save(bytes, `${archive}:${stem}.tombstone`))
      else if (!unpacked.has(identity)) {
        unpacked.set(identity, { stem, file: await save(bytes, `${archive}:${stem}.tsm`), tombstones: null })
      }
    }
  } catch (error) {
    if (!(error instanceof DamagedArchive)) throw error
    const reason = `the archive is truncated or damaged (${error.message}), and the points and deletes after that place are lost`
    damages.push({ path: archive, reason })
  }
  const orphans = new Set(damages.length > 0 ? [] : tombstones.keys())
  for (const tsm of unpacked.values()) {
    tsm.tombstones = tombstones.get(tsm.stem) ?? tsm.tombstones
    orphans.delete(tsm.stem)
  }
  for (const stem of orphans) {
    damages.push({ path: archive, reason: `it has deletes for ${stem}.tsm, but the backup with that file is missing` })
  }
  return damages
}
