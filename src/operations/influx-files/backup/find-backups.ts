/**
 * Finds the runs of `influxd backup` in some folders. A portable backup is `STAMP.manifest`, which names `STAMP.meta` and an
 * archive for each shard. A legacy backup is `meta.NN` and the archives `DATABASE.POLICY.ID.NN`.
 */

import { basename, join, relative } from 'node:path'
import { INTERNAL, keyOf, type ShardName } from '../join-meta.js'
import { decodeMeta, type Meta } from '../read-meta.js'
import { LEGACY_META, MANIFEST, PORTABLE_ARCHIVE } from '../recognise-influx-files.js'
import { namesIn, readDocument } from '../source-disk.js'

const LEGACY_ARCHIVE = /^(.+)\.([^.]+)\.(\d{5,})\.(\d{2,})$/

export interface Backup {
  /** Its name for the user: the timestamp, or the path of `meta.NN` below the source. */
  readonly stamp: string
  /** Of the manifest, or of `meta.NN`. */
  readonly path: string
  /** Null if it is missing or damaged. */
  readonly meta: Meta | null
  /** Null if the manifest is missing or damaged. */
  readonly archives: readonly Archive[] | null
}

export interface Archive extends ShardName {
  readonly path: string
}

/** Oldest first. Legacy backups have no timestamp: the versions of their `meta.db` order them, before the portable ones. */
export function findBackups(source: string, folders: readonly string[]): Backup[] {
  const byVersion = (a: Backup, b: Backup): number => Number((a.meta?.version ?? 0n) - (b.meta?.version ?? 0n))
  const legacy = folders.flatMap((folder) => legacyBackupsIn(source, folder))
  if (legacy.every(({ meta }) => meta !== null)) legacy.sort(byVersion)
  const portable = folders.flatMap(portableBackupsIn).sort((a, b) => a.stamp.localeCompare(b.stamp) || byVersion(a, b))
  return [...legacy, ...portable]
}

function portableBackupsIn(folder: string): Backup[] {
  const stamps = namesIn(folder).flatMap((name) => (MANIFEST.exec(name) ?? PORTABLE_ARCHIVE.exec(name))?.[1] ?? [])
  return [...new Set(stamps)].map((stamp) => {
    const path = join(folder, `${stamp}.manifest`)
    const meta = decodeMeta(readDocument(join(folder, `${stamp}.meta`)), 'portable')
    return { stamp, path, meta, archives: archivesOf(readDocument(path).toString(), folder) }
  })
}

function archivesOf(manifest: string, folder: string): Archive[] | null {
  let files: unknown
  try {
    files = JSON.parse(manifest).files
  } catch {
    return null
  }
  if (files === null) return []
  if (!Array.isArray(files)) return null
  const archives: Archive[] = []
  for (const file of files) {
    const { database, policy, shardID: id, fileName } = file ?? {}
    if (![database, policy, fileName].every((name) => typeof name === 'string' && /^[^\0]+$/.test(name))) return null
    if (!Number.isSafeInteger(id) || basename(fileName) !== fileName) return null
    if (database !== INTERNAL) archives.push({ database, policy, id, path: join(folder, fileName) })
  }
  return archives
}

/**
 * influxd counts `NN` for each shard, so the archives of a younger shard have lower numbers than their `meta.NN`. An archive
 * belongs to one of the last backups that list its shard.
 */
function legacyBackupsIn(source: string, folder: string): Backup[] {
  const names = namesIn(folder).sort((a, b) => a.length - b.length)
  const backups = names
    .filter((name) => LEGACY_META.test(name))
    .map((name) => {
      const path = join(folder, name)
      const meta = decodeMeta(readDocument(path), 'legacy')
      return { stamp: relative(source, path), path, meta, archives: [] as Archive[], keys: new Set(keysOf(meta)) }
    })
  const ownersByKey = new Map<string, typeof backups>()
  for (const name of backups.length === 0 ? [] : names.toReversed()) {
    const [, database, policy, id] = LEGACY_ARCHIVE.exec(name) ?? []
    if (id === undefined || database === INTERNAL) continue
    const archive = { database, policy, id: Number(id), path: join(folder, name) }
    const key = keyOf(archive)
    const owners = ownersByKey.get(key) ?? backups.filter(({ meta, keys }) => meta === null || keys.has(key))
    ownersByKey.set(key, owners)
    const owner = owners.pop() ?? backups[0]
    owner.archives.unshift(archive)
  }
  return backups
}

function keysOf(meta: Meta | null): string[] {
  return (meta?.databases ?? []).flatMap(({ name: database, policies }) =>
    policies.flatMap(({ name: policy, shards }) => shards.map(({ id }) => keyOf({ database, policy, id }))),
  )
}
