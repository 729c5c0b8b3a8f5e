/**
 * Restores a set into a data directory that no server has open. The restore builds the database in `DIR/restoring` and
 * moves it into place at the end. It moves the registry last, because a directory with a registry counts as a database.
 * A restore that was cut off goes on where it stopped: a file that has its final name is complete.
 *
 *   DIR/restoring/restore.json   which set, which parts     DIR/replaced-TIME   the old database, until the end
 */

import { randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import { open, readdir, readFile, rename, rm, stat, writeFile } from 'node:fs/promises'
import path from 'node:path'
import {
  abandonWal,
  addDatabases,
  COPIES_DATABASE,
  type DirectoryContent,
  decodeRegistry,
  type Engine,
  HyperbyteError,
  inspectDataDirectory,
  inspectWal,
  makeDirectory,
  makePrivateDirectory,
  openRestored,
  type PastRestore,
  RESTORE_STAGE,
  RESTORE_STATE,
  type RegistrySelection,
  raftDirectoryOf,
  restoreDataDirectory,
  rewriteRegistry,
  type StoredDatabase,
  selectEntries,
  shownMeasurement,
  storedDatabasesOf,
  syncPath,
  type TierOptions,
  UploadDirectory,
  unfinishedSwitch,
  withEndedRepairs,
  withPastRestores,
} from '../../engine/index.js'
import type { BlobStore } from '../../object-store/blob-store.js'
import { BackupError } from '../backup/backup-error.js'
import type { BytePace } from '../backup/byte-pace.js'
import type { History } from '../backup/history.js'
import { writtenRows } from '../backup/log-records.js'
import type { Manifest, ManifestFile, Selection } from '../backup/repository/manifest.js'
import { Repository } from '../backup/repository/repository.js'
import { withLock } from '../backup/repository/repository-lock.js'
import { readSegments } from '../backup/repository/segments.js'
import { isDatabaseIn, isFileIn, NO_RENAMES, type Renames, toRegistrySelection } from '../backup/selection.js'
import { formatTimeNs, parseTimeNs } from '../backup/set-id.js'
import { bytesBelow, freeBytesAt } from '../disk-space.js'
import { runParallel } from '../run-parallel.js'
import { chooseSet, type SetChoice } from './choose-set.js'
import { countRows, type RowCount } from './count-rows.js'
import { type LogEnd, RestoredLog } from './read-log.js'
import { isOld, type RestoreTier, uploadOldFiles } from './upload-old-files.js'

export type IfExists = 'fail' | 'merge' | 'replace'

export interface RestoreDirectoryOptions {
  readonly store: BlobStore
  readonly into: string
  readonly choice: SetChoice
  readonly selection: Selection | null
  readonly renames: Renames
  readonly ifExists: Exclude<IfExists, 'merge'>
  /** Go on with the set of the restore that was cut off, even if there is a newer one. */
  readonly isResumed: boolean
  /** Go on without files that are damaged in the repository, as without those that the set lacks. */
  readonly isSkippingDamaged: boolean
  readonly isVerified: boolean
  readonly isDryRun: boolean
  readonly jobCount: number
  readonly waitLockMs: number
  readonly pace: BytePace
  /**
   * What happens with files that the set lacks. `listed`, the default: the restored database knows them as missing, so
   * queries that need them fail. `forgotten`: it answers without their rows.
   */
  readonly missingFiles?: 'listed' | 'forgotten'
  /** Nothing will run in the restored directory, so no repair goes on. */
  readonly isStage?: boolean
  /** Present: old files go into this bucket, under a new owner. */
  readonly tier?: RestoreTier
  /** Opens the restored directory, which replays its WAL, and closes it. */
  readonly withEngine: <T>(dataDir: string, run: (engine: Engine) => Promise<T>, tier?: TierOptions) => Promise<T>
}

export interface RestoreOutcome extends RowCount {
  readonly set: string
  /** RFC 3339: the moment that the restored data is from. */
  readonly time: string
  readonly files: number
  readonly bytes: number
  readonly logRecords: number
  /** Files that an earlier, unfinished restore had copied. */
  readonly reusedFiles: number
  readonly replaced: boolean
  /** Databases of a replaced directory that the set does not hold. */
  readonly removedDatabases: readonly string[]
  /** Files that the set lacks, because the server could not read them, or they are damaged in the repository. */
  readonly missingFiles: readonly string[]
  readonly elapsedMs: number
}

/** The restore moves them in this order, so that a directory with a registry holds a whole database. */
export const PARTS = ['data', 'cold', 'wal', 'meta'] as const

export async function restoreDirectory(options: RestoreDirectoryOptions): Promise<RestoreOutcome> {
  const { store, waitLockMs, pace } = options
  store.stopOn?.(pace.signal)
  const repository = await Repository.open(store)
  try {
    return await withLock(store, { mode: 'read', waitMs: waitLockMs, signal: pace.signal }, () =>
      new DirectoryRestore(options, repository).run(),
    )
  } catch (error) {
    if (!(error instanceof BackupError) || error.kind !== 'damaged' || error.hint !== null) throw error
    const hint = `restore another set with --set ID: hyperbyte backup list --repo ${store.location}`
    throw new BackupError('damaged', error.message, { hint, cause: error })
  }
}

interface StageParts {
  readonly manifest: Manifest
  readonly files: readonly ManifestFile[]
  readonly log: RestoredLog
  readonly end: LogEnd
  /** Databases and policies that records of the WAL need and the set's registry does not have. */
  readonly laterDatabases: readonly StoredDatabase[]
}

interface StageState {
  readonly set: string
  readonly atNs: string | null
  /** The history to follow up to `atNs`. Absent in the stage of an earlier version. */
  readonly history?: History
  readonly selection: Selection | null
  readonly renames: Renames
  /** The bucket of the old files. */
  readonly tier?: string | undefined
  /** True once the stage holds everything, checked; all that remains is to move it into place. */
  readonly isWhole: boolean
  /** Name of the folder that the old database moves to; null when there is none. */
  readonly replacedAs: string | null
  /** True once the old database has moved away completely: what lies in its place is new. */
  readonly isOldAside: boolean
}

class DirectoryRestore {
  readonly #options: RestoreDirectoryOptions
  readonly #repository: Repository
  readonly #into: string
  readonly #stage: string
  readonly #uploads: UploadDirectory
  readonly #startedMs = performance.now()
  #reusedFiles = 0
  #removedDatabases: readonly string[] = []
  #missingFiles: readonly ManifestFile[] = []
  /** Null while the restored database has not been opened. */
  #rowCount: RowCount | null = null

  constructor(options: RestoreDirectoryOptions, repository: Repository) {
    this.#options = options
    this.#repository = repository
    this.#into = path.resolve(options.into)
    this.#stage = path.join(this.#into, RESTORE_STAGE)
    this.#uploads = new UploadDirectory(path.join(this.#stage, 'uploading'))
  }

  async run(): Promise<RestoreOutcome> {
    const { choice, isDryRun, isResumed } = this.#options
    const unfinished = await this.#readState()
    const isGoingOn = isResumed && unfinished !== null
    const chosen = await chooseSet(this.#repository, isGoingOn ? { kind: 'id', id: unfinished.set } : choice)
    const { manifest, beforeRestore } = chosen
    const history = isGoingOn ? (unfinished.history ?? chosen.history) : chosen.history
    if (beforeRestore !== null) {
      const copies = `the newest set ${manifest.id} and the earlier set ${beforeRestore} may be of different copies`
      this.#options.pace.warn(`${copies}: the database was restored between them`)
    }
    const atText = choice.kind === 'at' ? String(choice.timeNs) : null
    const atNs = isGoingOn ? unfinished.atNs : atText
    const { selection, renames } = this.#options
    const request = { set: manifest.id, atNs, selection, renames, tier: this.#options.tier?.options.store.location }
    const resumed = unfinished !== null && isSame(unfinished, request) ? unfinished : null
    const wholeStage = resumed?.isWhole === true ? resumed : null
    const goal = atNs === null ? null : { atNs: BigInt(atNs), history, selection }
    const log = await RestoredLog.open(this.#repository, manifest, goal)
    const { laterDatabases, end, hasGap, repairIds } = await log.plan()
    const files = await this.#presentFiles(manifest, this.#checkParts(manifest, laterDatabases))
    await this.#checkPolicies(manifest, laterDatabases)
    const replacedAs = wholeStage === null ? await this.#checkTarget(manifest, laterDatabases) : wholeStage.replacedAs
    const isReplacing = replacedAs !== null
    if (wholeStage === null) await this.#checkRoom(files, log)
    if (resumed === null && !isDryRun) await rm(this.#stage, { recursive: true, force: true })
    const emptyStage = { ...request, history, isWhole: false, replacedAs, isOldAside: replacedAs === null }
    const parts = { manifest, files, log, end, laterDatabases }
    const stage = isDryRun ? null : (wholeStage ?? (await this.#fillStage(parts, emptyStage)))
    const rowCount = this.#rowCount ?? (await this.#storedRows(files, log))
    if (stage !== null) await this.#moveIn(stage)
    const outcome = { ...this.#outcome(manifest, files, end, isReplacing), ...rowCount }
    if (goal !== null && hasGap) this.#tellGap(goal.atNs, outcome.time, log.narrowSet)
    for (const id of repairIds) {
      const risk = 'the restored data may end in the middle of one of its slices, and lack those points'
      this.#options.pace.warn(
        `repair ${id} ran between the set and that moment: ${risk}; ${COPIES_DATABASE}."${id}" has them as they were before`,
      )
    }
    return outcome
  }

  async #fillStage(parts: StageParts, state: StageState): Promise<StageState> {
    const { manifest, files } = parts
    await makePrivateDirectory(this.#into)
    await makePrivateDirectory(this.#stage)
    await this.#writeState(state)
    this.#options.pace.begin('copy', bytesOf(files), files.length)
    const { old, local } = this.#placesOf(files)
    if (old.length > 0) await this.#upload(parts, old)
    await this.#copyFiles(manifest, local, this.#stage)
    await this.#writeStores(parts)
    await openRestored(this.#stage).sync()
    await this.#settle(this.#restored(files))
    const whole = { ...state, isWhole: true }
    await this.#writeState(whole)
    return whole
  }

  #placesOf(files: readonly ManifestFile[]): Record<'old' | 'local', readonly ManifestFile[]> {
    const { tier } = this.#options
    const isMoved = (file: ManifestFile): boolean => tier !== undefined && isOld(tier, file)
    return { old: files.filter(isMoved), local: files.filter((file) => !isMoved(file)) }
  }

  async #upload({ manifest }: StageParts, files: readonly ManifestFile[]): Promise<void> {
    const { tier, pace, withEngine } = this.#options
    const { dataDir } = this.#uploads
    await uploadOldFiles(files, {
      tier: tier!,
      directory: this.#uploads,
      readRegistry: () => decodeRegistry(readSegments(this.#repository, manifest.registry)),
      copy: (batch) => this.#copyFiles(manifest, batch, dataDir).then(() => this.#restored(batch)),
      onReused: ({ size }) => {
        this.#reusedFiles++
        pace.count(size)
        pace.endFile()
      },
      withEngine: (run, options) => withEngine(dataDir, run, options),
    })
    // These are the indexes. The server fetches any that are missing.
    const indexes = path.join(this.#stage, 'cold')
    if (!existsSync(indexes)) await moveIfThere(path.join(dataDir, 'cold'), indexes)
  }

  async #copyFiles({ id }: Manifest, files: readonly ManifestFile[], dataDir: string): Promise<void> {
    const { pace, jobCount } = this.#options
    const directory = openRestored(dataDir)
    const damaged: ManifestFile[] = []
    try {
      await runParallel(files, jobCount, async (file) => {
        try {
          await this.#copyFile(file, await directory.filePath(file.path))
        } catch (error) {
          if (!(error instanceof BackupError) || error.kind !== 'damaged') throw error
          damaged.push(file)
          this.#tellDamage(file, error)
        }
        pace.endFile()
      })
    } finally {
      if (damaged.length > 0) await this.#noteDamage(id, damaged)
    }
    this.#missingFiles = [...this.#missingFiles, ...damaged]
    await directory.sync()
  }

  async #copyFile(file: ManifestFile, target: string): Promise<void> {
    const { sha256, size } = file
    const { pace } = this.#options
    const repository = this.#repository
    const found = await stat(target).catch(() => null)
    if (found?.size === size) {
      this.#reusedFiles++
      return await pace.take(size)
    }
    const isHere = repository.fileOfBlob(sha256) !== null && !pace.isLimited
    await durably(target, (temporary) =>
      isHere
        ? repository.copyBlobTo(temporary, file, pace.take)
        : writeSynced(temporary, pace.pass(repository.readBlob(sha256, size))),
    )
  }

  /** Warns when the restore may go on without the file. Otherwise throws, and says how it could. */
  #tellDamage(file: ManifestFile, error: BackupError): void {
    const { isSkippingDamaged, pace } = this.#options
    const message = `${error.message}; it is ${describeMissing(file)}`
    if (!isSkippingDamaged) {
      const hint =
        '--skip-damaged restores everything else; if the server still has the file, the next backup repairs all sets'
      throw new BackupError('damaged', message, { hint, cause: error })
    }
    pace.warn(message)
  }

  /** The next backup copies noted files again. A repository may be read-only. */
  async #noteDamage(id: string, files: readonly ManifestFile[]): Promise<void> {
    const hashes = files.map(({ sha256 }) => sha256)
    await this.#repository
      .noteDamage(id, hashes)
      .catch((error: Error) => this.#options.pace.warn(`the damage could not be recorded: ${error.message}`))
  }

  #restored(files: readonly ManifestFile[]): ManifestFile[] {
    return files.filter((file) => !this.#missingFiles.includes(file))
  }

  async #writeStores({ manifest, log, end, laterDatabases }: StageParts): Promise<void> {
    const { selection, pace } = this.#options
    for (const part of ['meta', 'wal']) await rm(path.join(this.#stage, part), { recursive: true, force: true })
    pace.begin('registry and log', null, 0)
    const stored = decodeRegistry(pace.pass(readSegments(this.#repository, manifest.registry)))
    const decoded = addDatabases(stored, laterDatabases)
    // Renaming comes last (`#settle`): records of the WAL have the old names, and by then it is empty.
    const isForgetting = this.#options.missingFiles === 'forgotten' && this.#missingFiles.length > 0
    const selected =
      selection === null && !isForgetting ? decoded : selectEntries(decoded, this.#registrySelection(isForgetting))
    const isAsItWas =
      manifest.selection === null &&
      selection === null &&
      end.sequence === BigInt(manifest.log.lastSequence) &&
      this.#missingFiles.length === 0
    const settled =
      isAsItWas && !this.#options.isStage ? selected : withEndedRepairs(selected, (text) => pace.warn(text))
    const local = withPastRestores(settled, [...end.history, this.#toPastRestore(manifest, end)])
    const entries = existsSync(this.#uploads.dataDir) ? this.#uploads.withPlaces(local) : local
    await restoreDataDirectory(this.#stage, { entries, records: pace.pass(log.records(selection)) })
  }

  #toPastRestore({ node, time: setTime, selection }: Manifest, { sequence }: LogEnd): PastRestore {
    const isWhole = selection === null && this.#options.selection === null
    return {
      id: randomBytes(16).toString('hex'),
      time: new Date().toISOString(),
      setTime: isWhole ? setTime : null,
      lastSequence: isWhole && node === 0 ? String(sequence) : null,
    }
  }

  #registrySelection(isForgetting: boolean): RegistrySelection {
    const selected = toRegistrySelection(this.#options.selection, NO_RENAMES)
    if (!isForgetting) return selected
    const missing = new Set(this.#missingFiles.map(({ id }) => id))
    return { ...selected, isFileIn: (file) => !missing.has(file.id) && selected.isFileIn(file) }
  }

  /** Leaves out the files that the set lacks, and warns. */
  async #presentFiles(manifest: Manifest, files: readonly ManifestFile[]): Promise<ManifestFile[]> {
    const missing = new Set((await this.#repository.missingFiles(manifest)).map(({ sha256 }) => sha256))
    this.#missingFiles = files.filter(({ sha256 }) => missing.has(sha256))
    for (const file of this.#missingFiles) {
      this.#options.pace.warn(`the set ${manifest.id} lacks ${describeMissing(file)}: the server could not read it`)
    }
    return files.filter(({ sha256 }) => !missing.has(sha256))
  }

  /** Opens the staged database, which replays its WAL, and gives databases and policies their new names. */
  async #settle(files: readonly ManifestFile[]): Promise<void> {
    const { isVerified, renames, selection, withEngine, pace, tier } = this.#options
    const isRenamed = renames.database !== null || renames.retentionPolicy !== null
    if (!isVerified && !isRenamed && tier === undefined) return
    pace.begin('open', null, 0)
    const expected = files.length
    const check = async (engine: Engine): Promise<void> => {
      // The catalog in the bucket is still that of the upload directory, which has no tombstones.
      await engine.files?.tier?.settle()
      const { parquetFileCount } = engine.observe.stats()
      if (parquetFileCount < expected) {
        throw new BackupError('damaged', `the restored database has ${parquetFileCount} files instead of ${expected}`)
      }
      const missingIds = this.#missingFiles.map(({ id }) => id)
      // The restore is worth more than the number.
      this.#rowCount = await countRows(engine, missingIds, pace.signal).catch((error: Error) => {
        pace.signal.throwIfAborted()
        pace.warn(`the restored rows could not be counted: ${error.message}`)
        return null
      })
    }
    await withEngine(this.#stage, check, tier?.options)
    if (isRenamed) {
      const registrySelection = toRegistrySelection(selection, renames)
      await rewriteRegistry(this.#stage, (entries) => selectEntries(entries, registrySelection))
    }
  }

  /** A restore that is cut off between any two of these steps can run them again. */
  async #moveIn(state: StageState): Promise<void> {
    const replaced = state.replacedAs === null ? null : path.join(this.#into, state.replacedAs)
    if (replaced !== null && !state.isOldAside) {
      await makeDirectory(replaced)
      // The registry goes first: without it, what remains is no database.
      for (const part of [...PARTS].reverse()) await moveIfThere(path.join(this.#into, part), path.join(replaced, part))
      await syncPath(this.#into)
      await abandonWal(this.#into)
      await this.#writeState({ ...state, isOldAside: true })
    }
    for (const part of PARTS) await moveIfThere(path.join(this.#stage, part), path.join(this.#into, part))
    await syncPath(this.#into)
    if (replaced !== null) await rm(replaced, { recursive: true, force: true })
    // The state file goes last: while it exists, the same restore can finish its work.
    for (const name of await readdir(this.#stage)) {
      if (name !== RESTORE_STATE) await rm(path.join(this.#stage, name), { recursive: true, force: true })
    }
    await rm(this.#stage, { recursive: true, force: true })
  }

  /** The files to restore. Throws `missing` when the set does not hold a database that the flags name. */
  #checkParts({ id, files, databases }: Manifest, laterDatabases: readonly StoredDatabase[]): ManifestFile[] {
    const { selection, renames } = this.#options
    for (const name of selection?.databases ?? []) {
      if (databases.includes(name) || laterDatabases.some((each) => each.name === name)) continue
      throw new BackupError('missing', `the set ${id} does not hold the database ${name}`, {
        hint: `it holds ${databases.join(', ') || 'none'}`,
      })
    }
    if (renames.database !== null && selection?.databases?.length !== 1) {
      throw new BackupError('usage', '--to-database renames one database: name it with --database', {
        hint: '--database OLD --to-database NEW',
      })
    }
    if (renames.retentionPolicy !== null && selection?.retentionPolicies?.length !== 1) {
      throw new BackupError('usage', '--to-rp renames one retention policy: name it with --rp', {
        hint: '--rp OLD --to-rp NEW',
      })
    }
    return files.filter((file) => isFileIn(selection, file))
  }

  #tellGap(askedNs: bigint, reached: string, narrowSet: string | null): void {
    const advice =
      narrowSet === null
        ? 'To reach any moment, back up more often than the server flushes (data.flush-age-max)'
        : `The later set ${narrowSet} has only some of the databases or retention policies; to use it, restore only those with --database or --rp`
    this.#options.pace.warn(
      `the restored data is from an earlier moment, ${reached}: no backup has the WAL from then up to ${formatTimeNs(askedNs)}. ${advice}`,
    )
  }

  /** The rows in the files and in the WAL, without opening the database. */
  async #storedRows(files: readonly ManifestFile[], log: RestoredLog): Promise<RowCount> {
    let rows = this.#restored(files).reduce((sum, file) => sum + file.rows, 0)
    for await (const written of writtenRows(log.records(this.#options.selection))) rows += written.rows
    return { rows, isRowCountExact: rows === 0 }
  }

  /** Throws `missing` when a policy that the flags name is in none of the selected databases. */
  async #checkPolicies({ id, registry }: Manifest, laterDatabases: readonly StoredDatabase[]): Promise<void> {
    const { selection } = this.#options
    if (selection === null || selection.retentionPolicies === null) return
    for await (const entry of decodeRegistry(readSegments(this.#repository, registry))) {
      const databases = storedDatabasesOf(entry)
      if (databases === null) continue
      const names = [...databases.values(), ...laterDatabases]
        .filter(({ name }) => isDatabaseIn(selection, name))
        .flatMap(({ retentionPolicies }) => retentionPolicies.map(({ name }) => name))
      for (const name of selection.retentionPolicies) {
        if (names.includes(name)) continue
        throw new BackupError('missing', `the set ${id} does not hold the retention policy ${name}`, {
          hint: `it holds ${[...new Set(names)].join(', ') || 'none'}`,
        })
      }
      return
    }
  }

  /** Throws `no-space` before anything is written. What an unfinished restore has written is used or removed. */
  async #checkRoom(files: readonly ManifestFile[], log: RestoredLog): Promise<void> {
    const { old, local } = this.#placesOf(files)
    const batchBytes = old.reduce((max, { size }) => Math.max(max, size), 0) + (this.#options.tier?.batchBytes ?? 0)
    const fileBytes = bytesOf(local) + Math.min(bytesOf(old), batchBytes)
    const needed = Math.ceil(fileBytes + (await log.diskBytes(this.#options.selection)))
    const room = freeBytesAt(this.#into) + bytesBelow(this.#stage)
    if (room >= needed) return
    throw new HyperbyteError('no-space', `${this.#into} has ${room} bytes free; files and WAL need ${needed}`)
  }

  /**
   * Name of the folder that the old database will move to; null when there is none. Throws `conflict`, or `locked` when
   * a server has the directory open.
   */
  async #checkTarget(manifest: Manifest, laterDatabases: readonly StoredDatabase[]): Promise<string | null> {
    const names = (await readdir(this.#into).catch(() => [] as string[])).filter(
      (name) => name !== RESTORE_STAGE && name !== 'lost+found' && !name.startsWith('replaced-'),
    )
    if (names.length === 0) return null
    // The copy would later resume over the restored data.
    const unfinished = unfinishedSwitch(this.#into)
    if (unfinished !== null) throw new HyperbyteError('conflict', unfinished)
    const content = await inspectDataDirectory(this.#into)
    if (content === null) {
      throw new BackupError('conflict', `${this.#into} is not empty: it holds ${names[0]}`, {
        hint: 'name an empty directory with --into',
      })
    }
    // The other nodes would have more of its log than the node itself.
    if (existsSync(raftDirectoryOf(this.#into))) {
      throw new BackupError('conflict', `${this.#into} belongs to a node of a cluster`, {
        hint: 'restore into the running cluster with --host, or into another directory',
      })
    }
    if (this.#options.ifExists === 'replace') {
      this.#removedDatabases = this.#checkRemoved(content, manifest, laterDatabases)
      return `replaced-${new Date().toISOString().replace(/[-:]|\.\d+/g, '')}`
    }
    const hint = 'restore into another directory, or replace this one with --if-exists replace'
    if (content === 'damaged') throw new BackupError('conflict', `${this.#into} holds a damaged database`, { hint })
    const inWal = new Set<string>()
    await inspectWal(this.#into, ({ kind, database, isFlushed }) => {
      if (kind === 'points' && !isFlushed) inWal.add(database)
    })
    const lines = content.map(
      ({ database, rowCount }) =>
        `${database} ${rowCount} rows${inWal.has(database) ? ' in files and more in the WAL' : ''}`,
    )
    throw new BackupError('conflict', `${this.#into} holds a database: ${lines.join(', ') || 'empty'}`, { hint })
  }

  /**
   * The databases that go with the old directory and do not come back. Throws `conflict` when only a part of a server's
   * databases is restored: whoever names one of them does not mean to remove the others.
   */
  #checkRemoved(
    content: readonly DirectoryContent[] | 'damaged',
    { id, databases, selection: setSelection }: Manifest,
    laterDatabases: readonly StoredDatabase[],
  ): string[] {
    const { selection, renames } = this.#options
    const isWhole = selection === null && setSelection === null
    if (content === 'damaged') {
      if (isWhole) return []
      throw new BackupError('conflict', `${this.#into} holds a damaged database, and only a part would be restored`, {
        hint: 'restore a whole set, or restore into another directory',
      })
    }
    const restored = [...databases, ...laterDatabases.map(({ name }) => name)]
      .filter((name) => isDatabaseIn(selection, name))
      .map((name) => renames.database ?? name)
    const removed = content.map(({ database }) => database).filter((name) => !restored.includes(name))
    if (isWhole || removed.length === 0) return removed
    const what = `--into replaces the whole directory: ${this.#into} also holds ${removed.join(', ')}`
    throw new BackupError('conflict', `${what}, which this restore of ${id} would remove`, {
      hint: `--data-dir ${this.#into} instead of --into replaces only ${restored.join(', ')}; so does --host with a running server`,
    })
  }

  #outcome(
    manifest: Manifest,
    chosen: readonly ManifestFile[],
    end: LogEnd,
    isReplacing: boolean,
  ): Omit<RestoreOutcome, keyof RowCount> {
    const { choice } = this.#options
    const files = this.#restored(chosen)
    const reachedNs = end.timeNs
    const isLater = choice.kind === 'at' && reachedNs !== null && reachedNs > parseTimeNs(manifest.time)
    return {
      set: manifest.id,
      time: isLater ? formatTimeNs(reachedNs) : manifest.time,
      files: files.length,
      bytes: bytesOf(files),
      logRecords: Number(end.sequence - BigInt(manifest.log.flushedSequence)),
      reusedFiles: this.#reusedFiles,
      replaced: isReplacing,
      removedDatabases: this.#removedDatabases,
      missingFiles: this.#missingFiles.map(describeMissing),
      elapsedMs: performance.now() - this.#startedMs,
    }
  }

  async #readState(): Promise<StageState | null> {
    try {
      return JSON.parse(await readFile(path.join(this.#stage, RESTORE_STATE), 'utf8')) as StageState
    } catch {
      return null
    }
  }

  async #writeState(state: StageState): Promise<void> {
    const file = path.join(this.#stage, RESTORE_STATE)
    await writeFile(`${file}.tmp`, `${JSON.stringify(state)}\n`, { flush: true })
    await rename(`${file}.tmp`, file)
    // The next step relies on the state being on disk.
    await syncPath(this.#stage)
  }
}

function bytesOf(files: readonly ManifestFile[]): number {
  return files.reduce((sum, { size }) => sum + size, 0)
}

/** `data/…parquet (120 rows of db.autogen.cpu from 2026-11-19 to 2026-11-20)` */
export function describeMissing({
  path: name,
  rows,
  database,
  retentionPolicy,
  measurement,
  ...times
}: ManifestFile): string {
  const [from, to] = [times.minTime, times.maxTime].map((ns) => formatTimeNs(BigInt(ns)))
  return `${name} (${rows} rows of ${database}.${retentionPolicy}.${shownMeasurement({ measurement })}, ${from} to ${to})`
}

function isSame(
  { set, atNs, selection, renames, tier }: StageState,
  request: Pick<StageState, 'set' | 'atNs' | 'selection' | 'renames' | 'tier'>,
): boolean {
  return JSON.stringify({ set, atNs, selection, renames, tier }) === JSON.stringify(request)
}

/** `make` writes the file under a temporary name and syncs it. */
async function durably(target: string, make: (temporary: string) => Promise<void>): Promise<void> {
  const temporary = `${target}.tmp`
  await make(temporary)
  await rename(temporary, target)
}

async function writeSynced(file: string, pieces: AsyncIterable<Uint8Array>): Promise<void> {
  const handle = await open(file, 'w')
  try {
    for await (const piece of pieces) await handle.writeFile(piece)
    await handle.sync()
  } finally {
    await handle.close()
  }
}

async function moveIfThere(from: string, to: string): Promise<void> {
  const isThere = await stat(from).catch(() => null)
  if (isThere !== null) await rename(from, to)
}
