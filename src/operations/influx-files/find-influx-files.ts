/**
 * Finds what InfluxDB left in a directory or a tar, and accounts for every file with points. It reads `meta.db`, manifests
 * and the first header of each archive, but no points.
 */

import { globSync, linkSync, renameSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { basename, dirname, join, sep } from 'node:path'
import { shell } from '../../engine/client.ts'
import { makeDirectorySync } from '../../engine/index.ts'
import { BackupError } from '../backup/backup-error.ts'
import type { ProgressSink } from '../progress.ts'
import { directoryOfFile, joinAndAccount } from './account-for-files.ts'
import { listBackup } from './backup/list-backup.ts'
import type { InfluxFiles, InfluxPlace, InfluxShard } from './influx-files.ts'
import { INFLUXDB3_ADVICE, influxdb3FoldersOf } from './influxdb3-files.ts'
import { type Found, INTERNAL, listSome } from './join-meta.ts'
import { listDirectory } from './list-directory.ts'
import { DamagedArchive, readTar, type TarEntry } from './read-tar.ts'
import {
  findRivalBolt,
  influxFilesAround,
  isOfBackup,
  isVersion2Backup,
  LEGACY_ARCHIVE,
  layoutOf,
  recogniseInfluxFiles,
  STAMPED_ARCHIVE,
} from './recognise-influx-files.ts'
import { readDocument, statOf } from './source-disk.ts'
import type { SourceFile } from './source-file.ts'
import { tarFormOf } from './tar-form.ts'
import { isBolt } from './version2/bolt-file.ts'
import { listVersion2 } from './version2/list-version2.ts'
import { TAR_NAME, walkSource } from './walk-source.ts'

interface UnpackOptions {
  /** An existing folder, which the caller removes when it has read the source. */
  readonly scratch: string
  readonly progress: ProgressSink
  readonly signal: AbortSignal
}

interface Unpacking {
  readonly archive: string
  /** For messages. */
  readonly name: string
  readonly folder: string
  readonly isInner: boolean
}

/** Without `unpacking`, the source must be a directory. */
export async function findInfluxFiles(place: InfluxPlace, unpacking?: UnpackOptions): Promise<InfluxFiles> {
  const { path, walPath, metaPath } = place
  checkExists('--source', path)
  checkExists('--source-wal', walPath)
  checkExists('--source-meta', metaPath)
  if (!statOf(path)?.isFile()) return await listFolder(place, [...walkSource(path)])
  const isPart = isOfBackup(basename(path)) || LEGACY_ARCHIVE.test(basename(path))
  if (unpacking !== undefined && !isPart && tarFormOf(path) !== null) return await listTar(place, unpacking)
  throw new BackupError('usage', shell`--source ${path} is a file`, {
    hint: "give InfluxDB's data directory, the directory of its backup, or a tar of either; hyperbyte backfill load reads dumps and exports",
  })
}

/** A tar may have the data directory anywhere. */
async function listTar(place: InfluxPlace, unpacking: UnpackOptions): Promise<InfluxFiles> {
  const folder = await unpackSource(place.path, unpacking)
  const rename = (text: string) => text.replaceAll(folder + sep, `${place.path}:`).replaceAll(folder, place.path)
  const files = [...walkSource(folder)]
  const all = directoriesOf(folder, files)
  const readable = all.filter((path) => recogniseInfluxFiles(path) === 'directory')
  const rivals = readable.flatMap((path) => [path, findRivalBolt(path) ?? []].flat())
  if (rivals.length > 1) {
    throw new BackupError('usage', rename(`${folder} has several data directories: ${listSome(rivals)}`), {
      hint: 'unpack it, and name one of them with --source',
    })
  }
  const hasBackup = backupFoldersOf(files).length > 0 || (all.length === 0 && hasVersion2Backup(files))
  if (all.length === 0 && !hasBackup) {
    throw new BackupError('missing', `${place.path} has no files of InfluxDB`, {
      hint: 'a backup of Home Assistant must include the InfluxDB add-on; unpack any other inner archive yourself',
    })
  }
  const path = hasBackup && (readable.length === 0 || place.backup !== undefined) ? folder : (readable[0] ?? all[0])
  try {
    return renamePaths(await listFolder({ ...place, path }, files), rename)
  } catch (error) {
    if (error instanceof BackupError) error.message = rename(error.message)
    throw error
  }
}

async function listFolder(place: InfluxPlace, files: readonly SourceFile[]): Promise<InfluxFiles> {
  const { path, walPath, backup } = place
  const layout = layoutOf(path)
  const folders = backupFoldersOf(files)
  const account = (kind: InfluxFiles['kind'], found: Found) => joinAndAccount(kind, found, files, place)
  const hasBolt =
    place.metaPath !== undefined && (place.metaPath.endsWith('.bolt') || isBolt(readDocument(place.metaPath)))
  if (hasBolt || layout?.kind === '2.x' || (layout === null && folders.length === 0 && hasVersion2Backup(files))) {
    return await listVersion2(place, files)
  }
  if (place.org !== undefined) throw needless('--source-org', `${path} has no files of InfluxDB 2.x`)
  if (layout?.kind === 'directory' && (backup === undefined || folders.length === 0)) {
    if (backup !== undefined) throw needless('--source-backup', `${path} is a data directory`)
    return account('directory', listDirectory(place, layout))
  }
  const isUnclear = layout === null && backup === undefined && directoriesOf(path, files).length > 0
  if (folders.length === 0 || isUnclear) throw notFound(path, files)
  if (walPath !== undefined) throw needless('--source-wal', `${path} is a backup`)
  return account('backup', await listBackup(place, folders))
}

function backupFoldersOf(files: readonly SourceFile[]): string[] {
  const folders = files.filter(({ kind }) => kind === 'archive' || kind === 'listing').map(({ path }) => dirname(path))
  return [...new Set(folders)].filter((folder) => recogniseInfluxFiles(folder) !== '2.x')
}

function hasVersion2Backup(files: readonly SourceFile[]): boolean {
  return files.some(({ kind, path }) => kind === 'listing' && isVersion2Backup(dirname(path)))
}

/** The data directories at or below `root`. */
function directoriesOf(root: string, files: readonly SourceFile[]): string[] {
  const ofShards = files.filter(({ kind }) => kind === 'tsm' || kind === 'wal')
  const oneOfEach = new Map(ofShards.map((file) => [join(file.path, '../../../..'), file]))
  const found = [...oneOfEach.values()].flatMap((file) => directoryOfFile(file) ?? [])
  return [...new Set(found)].filter((path) => join(path, sep).startsWith(join(root, sep)))
}

function notFound(path: string, files: readonly SourceFile[]): BackupError {
  if (influxdb3FoldersOf(globSync('**/*.{parquet,wal}', { cwd: path }).map((file) => join(path, file))).length > 0) {
    const message = `${path} has files of InfluxDB 3, which a backfill reads only through its server`
    return new BackupError('usage', message, { hint: INFLUXDB3_ADVICE })
  }
  const below = [...directoriesOf(path, files), ...backupFoldersOf(files)]
  const around = below.length > 0 ? null : influxFilesAround(path)
  const tars = files.map((file) => file.path).filter((name) => TAR_NAME.test(name))
  const named = tars.filter((name) => /influx/i.test(basename(name)))
  const places = [below, around === null ? [] : [around.path], named, tars].find(({ length }) => length > 0)
  return new BackupError('missing', `${path} is neither a data directory nor a backup of InfluxDB`, {
    hint:
      places === undefined
        ? 'name the directory that contains meta, data and wal, such as /var/lib/influxdb, or that of influxd backup; for a server, write http://HOST:8086'
        : `use ${listSome(
            places.map((place) => shell`--source ${place}`),
            ' or ',
          )}`,
  })
}

function checkExists(flag: string, path: string | undefined): void {
  if (path === undefined || statOf(path) !== null) return
  throw new BackupError('missing', `${path} does not exist`, { hint: `check the path of ${flag}` })
}

function needless(flag: string, reason: string): BackupError {
  return new BackupError('usage', `${flag} does not apply, because ${reason}`, { hint: `leave out ${flag}` })
}

/** Makes the messages about an unpacked tar name its entries, and not the temporary files. */
function renamePaths(files: InfluxFiles, rename: (text: string) => string): InfluxFiles {
  const renamed = <T extends { readonly path: string }>(item: T): T => ({ ...item, path: rename(item.path) })
  const shardOf = (shard: InfluxShard): InfluxShard => ({
    ...shard,
    open: async (options) => {
      const opened = await shard.open(options)
      const { tsmFiles, walSegments, fieldsIndex } = opened.files
      return {
        ...opened,
        damages: opened.damages.map(renamed),
        files: {
          ...opened.files,
          tsmFiles: tsmFiles.map((file) => ({
            ...renamed(file),
            tombstones: file.tombstones && renamed(file.tombstones),
          })),
          walSegments: walSegments.map(renamed),
          fieldsIndex: fieldsIndex && renamed(fieldsIndex),
        },
      }
    },
  })
  return {
    ...files,
    warnings: files.warnings.map(rename),
    damages: files.damages.map((damage) => {
      const reason = rename(damage.reason)
      return { ...renamed(damage), reason: reason === damage.reason ? reason : `${reason} (unpack the tar first)` }
    }),
    databases: files.databases.map((database) => ({
      ...database,
      policies: database.policies.map((policy) => ({ ...policy, shards: policy.shards.map(shardOf) })),
    })),
  }
}

/**
 * Unpacks a tar that was named as the source. A backup of Home Assistant is a tar with one archive for each add-on:
 *
 *   backup.json   homeassistant.tar.gz   a0d7b954_influxdb.tar.gz → data/influxdb/{meta,data,wal}
 *
 * An inner archive with "influx" in its name becomes a folder of that name. It may lack gzip, or be encrypted. Other inner
 * archives become placeholders, so that the account names them. No entry can leave the folder, and symbolic links are left out.
 * Resolves with the folder.
 */
async function unpackSource(archive: string, { scratch, progress, signal }: UnpackOptions): Promise<string> {
  let done = 0

  async function unpack({ archive, name, folder, isInner }: Unpacking): Promise<void> {
    makeDirectorySync(folder)
    try {
      for await (const entry of readTar(archive, tarFormOf(archive) === 'gzip')) {
        signal.throwIfAborted()
        const path = inside(folder, entry.header.name)
        if (entry.header.name.split('/').includes(INTERNAL)) continue
        const isTar = entry.header.type === 'file' && TAR_NAME.test(path) && !STAMPED_ARCHIVE.test(basename(path))
        const isOpened = isTar && !isInner && /influx/i.test(basename(path))
        makeDirectorySync(entry.header.type === 'directory' ? path : dirname(path))
        if (isTar && !isOpened) writeFileSync(path, 'not unpacked')
        else await save(entry, path, folder)
        if (isOpened) await unpackInner(path, `${name}:${path.slice(folder.length + 1)}`)
      }
    } catch (cause) {
      if (!(cause instanceof DamagedArchive)) throw cause
      throw new BackupError('damaged', `${name} is not a tar file, or is truncated or damaged: ${cause.message}`, {
        cause,
        hint: 'get an intact copy, or unpack what is left with tar, and name that folder with --source',
      })
    }
  }

  async function save({ header, bytes }: TarEntry, path: string, folder: string): Promise<void> {
    if (header.type === 'link') {
      const original = inside(folder, header.linkname ?? '')
      if (statOf(original)?.isFile() && statOf(path) === null) linkSync(original, path)
    }
    if (header.type !== 'file') return
    await writeFile(path, bytes, { signal })
    // A later run knows unchanged files by their times.
    utimesSync(path, header.mtime, header.mtime)
    done += header.size
    progress.update({ phase: 'unpack', done, total: null, unit: 'bytes', details: [] })
  }

  async function unpackInner(folder: string, name: string): Promise<void> {
    if (tarFormOf(folder) === null) {
      throw new BackupError('usage', `${name} is encrypted, or is not a tar file`, {
        hint: 'download the backup in Home Assistant under Settings > System > Backups, which decrypts it, or make one without encryption',
      })
    }
    const archive = join(scratch, 'inner')
    renameSync(folder, archive)
    await unpack({ archive, name, folder, isInner: true })
    rmSync(archive)
  }

  const folder = join(scratch, 'source')
  await unpack({ archive, name: archive, folder, isInner: false })
  return folder
}

function inside(folder: string, name: string): string {
  return join(folder, join('/', name))
}
