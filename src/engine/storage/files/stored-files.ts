/**
 * The Parquet files on disk: their paths, whether they have the bytes that were written, and when they may be removed.
 * A reader pins its files first, and verifies each before it reads it. A file that is no longer needed stays until its last reader has released it. It also
 * stays while all files are held.
 *
 * A flipped bit in a Parquet file can change an answer without any error. So a file is hashed before its first use.
 * Before later uses, its size, modification time and inode are compared, and if one is different, it is hashed again.
 * Changes below the file system leave no such trace. The scrub finds them (file-scrub.ts).
 *
 * A cold file is in the bucket. It is pinned and retired like a local one, and storage/cold reads and checks its bytes.
 */

import { createHash } from 'node:crypto'
import { createReadStream, statSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import path from 'node:path'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { HyperbyteError } from '../../domain/errors.js'
import type { EndSignal } from '../../domain/work/ending.js'
import { sha256OfFile } from '../../parquet/write-parquet-file.js'
import { throwIfEnded } from '../../query/pace.js'
import { type FileEntry, isCold } from '../../registry/file-entry.js'
import { ColdFiles, type ColdOptions } from '../cold/cold-files.js'
import { wholeOf } from '../cold/cold-index.js'
import type { FileNeeds, OpenedFiles } from '../cold/cold-reads.js'
import { Pins } from '../pins.js'
import type { QuickReads } from './read-bytes.js'

/** While a file is in use, its size, modification time and inode are read this often. This takes 5 µs. */
const STAT_AGE_MS_MAX = 1000
/** How many files get a stat between two turns of the event loop. This takes a millisecond. */
const STATS_PER_TURN = 200

const READ_BYTES = 2 ** 20
/** Reading and hashing this many bytes takes less than 0.1 ms. */
const SMALL_BYTES_MAX = 64 * 1024

/** A small file is read in one piece, and is not kept open. */
export function isSmall({ byteCount }: FileEntry): boolean {
  return byteCount <= SMALL_BYTES_MAX
}

/** Keeps files on disk while they are copied. */
export interface FileHold {
  /** Releases all files but these. Call it once. */
  keepOnly(files: readonly FileEntry[]): void
  /** Returns the bytes of a kept file as they are; null for any other id. The reader checks the hash. */
  read(id: number): AsyncIterable<Uint8Array> | null
  release(): void
}

export interface FileFault {
  readonly kind: 'missing-file' | 'damaged-file'
  /** A sentence that names the file. */
  readonly text: string
}

/** Gets the results of checks of files, and remembers them. */
export interface FileFaults {
  isFaulty(file: FileEntry): boolean
  found(file: FileEntry, fault: FileFault): void
  /** The file is intact again, or no longer needed. */
  over(file: FileEntry): void
}

export interface StoredFilesOptions {
  readonly dataDir: string
  readonly monotonicMs: () => number
  readonly reads: QuickReads
  readonly faults: FileFaults
  /** A member of a cluster replaces faulty files by itself. */
  readonly isMember: boolean
  /** Called when a file that is no longer needed has left the disk. */
  readonly onRemoved?: (file: FileEntry) => void
  /** Removes what the cache has of the file. */
  readonly forget: (file: FileEntry) => void
  /** Absent: no file is cold. */
  readonly cold?: ColdOptions | undefined
  readonly log: { error(message: string, fields?: Record<string, unknown>): void }
}

/** The size, modification time and inode of a file. A changed file has others. */
interface FileStat {
  readonly byteCount: number
  readonly text: string
}

interface FileCheck {
  /** Taken before the file was read; null = there was no file. */
  readonly stat: FileStat | null
  checkedAtMs: number
  /** Rejects when the file does not have the bytes that were written. */
  readonly result: Promise<void>
}

const INTACT = Promise.resolve()

/** Errors of a process that lacks resources. They do not mean that the file is damaged. */
const PASSING_ERRORS = new Set(['EMFILE', 'ENFILE', 'ENOMEM', 'EAGAIN'])

export class StoredFiles {
  readonly #options: StoredFilesOptions
  /** With a separator at its end. Joining paths again for each file of each query takes too long. */
  readonly #folder: string
  /** By `placeOf`, because the registry's copy of an entry pins the same file. */
  readonly #pins = new Pins<number>()
  readonly #checks = new Map<number, FileCheck>()
  /** By `placeOf`: files that are removed as soon as no query uses them. */
  readonly #leaving = new Map<number, FileEntry>()
  readonly cold: ColdFiles | null
  readonly #removals = new Set<Promise<void>>()
  #holdCount = 0
  #heldBack: FileEntry[] = []

  constructor(options: StoredFilesOptions) {
    this.#options = options
    this.#folder = path.join(options.dataDir, path.sep)
    this.cold = options.cold ? new ColdFiles(options.cold, (file, fault) => this.#report(file, fault)) : null
  }

  /** A local file may be opened at this path only while it is acquired. A cold one is not there, see `open`. */
  pathOf(file: Pick<FileEntry, 'path'>): string {
    return this.#folder + file.path
  }

  /**
   * Keeps the files on the local disk until the returned function is called. Throws `corrupt` for a missing or damaged file. Pins them
   * before it first waits, so a merge cannot remove a file between its selection and this call.
   */
  async acquire(files: readonly FileEntry[], signal: EndSignal | null = null): Promise<() => void> {
    const release = this.pin(files)
    try {
      await this.verify(files, signal)
    } catch (error) {
      release()
      throw error
    }
    return release
  }

  /** The first half of `acquire`, for a reader that may need only some of the files. */
  pin(files: readonly FileEntry[]): () => void {
    const places = files.map(placeOf)
    this.#pins.pin(places)
    return () => this.#pins.unpin(places)
  }

  /** The second half of `acquire`. */
  verify(files: readonly FileEntry[], signal: EndSignal | null = null): Promise<void> {
    return this.#verify(files, STAT_AGE_MS_MAX, signal)
  }

  /** Makes pinned files readable for DuckDB: verifies the local ones, and fetches the cold ones. */
  async open(files: readonly FileEntry[], needs: FileNeeds): Promise<OpenedFiles> {
    if (needs.isRechecked) for (const file of files) await (isCold(file) ? null : this.#rehash(file))
    else await this.verify(files, needs.signal)
    const cold = files.some(isCold) ? await this.cold!.open(files.filter(isCold), needs) : null
    return { pathOf: (file) => (isCold(file) ? cold! : this).pathOf(file), release: () => cold?.release() }
  }

  /** Returns all bytes of a pinned file that `isSmall`, and verifies these very bytes. */
  async readSmall(file: FileEntry): Promise<Uint8Array> {
    // The copy has a buffer of its own.
    if (isCold(file)) return new Uint8Array(await this.cold!.read(file, wholeOf(file)))
    return (await this.#rehash(file))!
  }

  /** Calls `work` with the files acquired. */
  async withAcquired<T>(files: readonly FileEntry[], work: () => Promise<T>): Promise<T> {
    const release = await this.acquire(files)
    try {
      return await work()
    } finally {
      release()
    }
  }

  /** Like `withAcquired`, but hashes the files again, whatever is known about them. */
  async withRehashed<T>(files: readonly FileEntry[], work: (opened: OpenedFiles) => Promise<T>): Promise<T> {
    const release = this.pin(files)
    try {
      const opened = await this.open(files, { isRechecked: true })
      return await work(opened).finally(opened.release)
    } finally {
      release()
    }
  }

  /** Reads a cold file from the bucket, past the cache. Throws `corrupt` and `unavailable`. */
  async checkCold(file: FileEntry): Promise<void> {
    await this.cold!.objects.check(file).finally(this.pin([file]))
    if (this.#options.faults.isFaulty(file)) this.#options.faults.over(file)
  }

  /** Whether the file has the bytes that were written. Hashes it if it has changed since the last check. */
  async isIntact(file: FileEntry): Promise<boolean> {
    const release = this.pin([file])
    return await (isCold(file) ? this.checkCold(file) : this.#verify([file], 0, null))
      .then(
        () => true,
        () => false,
      )
      .finally(release)
  }

  /** Returns the files that are not on the disk, without reading any. */
  async findMissing(files: readonly FileEntry[]): Promise<FileEntry[]> {
    const missing: FileEntry[] = []
    for (const [i, file] of files.entries()) {
      if (this.#stat(file) === null) missing.push(file)
      if (i % STATS_PER_TURN === STATS_PER_TURN - 1) await nextTurn()
    }
    return missing
  }

  /** No file is removed until the hold is released. */
  hold(): FileHold {
    this.#holdCount++
    const kept = new Map<number, FileEntry>()
    const read = (file: FileEntry): AsyncIterable<Uint8Array> =>
      isCold(file) ? this.cold!.objects.stream(file) : readWhole(this.pathOf(file))
    let isHolding = true
    const stopHolding = (): void => {
      if (!isHolding) return
      isHolding = false
      if (--this.#holdCount > 0) return
      for (const file of this.#heldBack.splice(0)) this.#removeUnpinned(file)
    }
    return {
      keepOnly: (files) => {
        for (const file of files) kept.set(file.id, file)
        this.#pins.pin([...kept.values()].map(placeOf))
        stopHolding()
      },
      read: (id) => (kept.has(id) ? read(kept.get(id)!) : null),
      release: () => {
        stopHolding()
        this.#pins.unpin([...kept.values()].map(placeOf))
        kept.clear()
      },
    }
  }

  /** Marks files as intact without reading them, because this process has hashed their bytes already. */
  trust(files: readonly FileEntry[]): void {
    for (const file of files) this.#remember(file, this.#stat(file), INTACT)
  }

  /**
   * Hashes the file in the background. Ends early when the file is no longer needed. Throws only errors of
   * `pause`.
   */
  async scrub(file: FileEntry, pause: () => Promise<void>): Promise<void> {
    const unpin = this.pin([file])
    let ended: unknown = null
    const pauseWhileWanted = async (): Promise<void> => {
      await pause().catch((error) => {
        ended = error
        throw error
      })
      if (this.#leaving.has(file.id)) throw new Error('the file is no longer needed')
    }
    await this.#rehash(file, pauseWhileWanted).catch(() => {})
    unpin()
    if (ended !== null) throw ended
  }

  /** Reads the file only when its size is not what was written, or when it has changed since the last check. */
  checkForChange(file: FileEntry): void {
    if (isCold(file)) return
    const known = this.#checks.get(file.id)
    const stat = this.#stat(file)
    const isAsWritten = stat?.byteCount === file.byteCount
    if (isAsWritten && (known === undefined || known.stat?.text === stat.text)) return
    const unpin = this.pin([file])
    this.#checkAgain(file).result.then(unpin, unpin)
  }

  /**
   * Explains why a read of these files failed. Returns the fault of a file that is missing or has changed meanwhile,
   * else the error itself. The read cannot have touched a file that was never verified.
   */
  async explain(files: readonly FileEntry[], error: unknown): Promise<unknown> {
    try {
      const verified = files.filter(({ id }) => this.#checks.has(id))
      await this.#verify(verified, 0, null)
      return error
    } catch (cause) {
      return cause
    }
  }

  /** Removes files that no new query will use. Each file goes when the last query that uses it has ended. */
  retire(files: readonly FileEntry[]): void {
    for (const file of files) {
      this.#leaving.set(placeOf(file), file)
      if (this.#options.faults.isFaulty(file)) this.#options.faults.over(file)
      if (this.#holdCount > 0) this.#heldBack.push(file)
      else this.#removeUnpinned(file)
    }
  }

  /** Whether an earlier place of the file is still in use. Until then, the file must not move there again. */
  isLeaving({ id }: FileEntry): boolean {
    return this.#leaving.has(id) || this.#leaving.has(-id)
  }

  /** Resolves when the removals that have begun are done. */
  async settle(): Promise<void> {
    await Promise.all(this.#removals)
  }

  /** The retired files that are still in use. */
  leaving(): Iterable<FileEntry> {
    return this.#leaving.values()
  }

  /** Removes files at once. Only for files that no query can be using. */
  async remove(files: readonly FileEntry[]): Promise<void> {
    for (const file of files) {
      try {
        await (isCold(file) ? this.cold!.forget(file) : rm(this.pathOf(file), { force: true }))
        // A query or an upload may still read the local copy.
        if (!isCold(file) || this.#stat(file) === null) this.#options.onRemoved?.(file)
      } catch (error) {
        this.#options.log.error('could not remove a Parquet file', { error: (error as Error).message })
      }
    }
  }

  /** Throws `corrupt` for a missing or damaged file. Repeats each stat that is older than `statAgeMsMax`. */
  async #verify(files: readonly FileEntry[], statAgeMsMax: number, signal: EndSignal | null): Promise<void> {
    const newestMs = this.#options.monotonicMs() - statAgeMsMax
    let statCount = 0
    for (const file of files) {
      if (isCold(file)) continue
      let check = this.#checks.get(file.id)
      if (check === undefined || check.checkedAtMs <= newestMs) {
        if (++statCount % STATS_PER_TURN === 0) await nextTurn()
        if (signal !== null) throwIfEnded(signal)
        check = this.#checkAgain(file)
      }
      await check.result
    }
  }

  /**
   * Hashes the file, and remembers the result. Returns the bytes of a small file. Calls `pause` after each piece. An error
   * of `pause` ends the reading.
   */
  async #rehash(file: FileEntry, pause?: () => Promise<void>): Promise<Uint8Array | null> {
    const stat = this.#stat(file)
    try {
      const bytes = await this.#read(file, stat, pause)
      this.#remember(file, stat, INTACT)
      return bytes
    } catch (error) {
      if (isVerdict(error)) this.#remember(file, stat, Promise.reject(error)).result.catch(() => {})
      else this.#checks.delete(file.id)
      throw error
    }
  }

  #removeUnpinned(file: FileEntry): void {
    this.#pins.retire(placeOf(file), () => {
      if (!isCold(file)) this.#checks.delete(file.id)
      // Not earlier, because the last reader may have opened the file again, and filled the cache.
      this.#options.forget(file)
      const removal: Promise<void> = this.remove([file]).then(() => {
        this.#leaving.delete(placeOf(file))
        this.#removals.delete(removal)
      })
      this.#removals.add(removal)
    })
  }

  /** Returns the known result if the file has not changed. Else reads the file. */
  #checkAgain(file: FileEntry): FileCheck {
    const stat = this.#stat(file)
    const known = this.#checks.get(file.id)
    if (known !== undefined && known.stat?.text === stat?.text) {
      known.checkedAtMs = this.#options.monotonicMs()
      return known
    }
    if (known !== undefined) this.#options.forget(file)
    // The check must not keep the bytes.
    const result = this.#read(file, stat).then(() => {})
    const check = this.#remember(file, stat, result)
    check.result.catch((error) => {
      // The next try may succeed.
      if (!isVerdict(error) && this.#checks.get(file.id) === check) this.#checks.delete(file.id)
    })
    return check
  }

  #remember(file: FileEntry, stat: FileStat | null, result: Promise<void>): FileCheck {
    const check = { stat, checkedAtMs: this.#options.monotonicMs(), result }
    this.#checks.set(file.id, check)
    return check
  }

  /** Null when there is no file. */
  #stat(file: FileEntry): FileStat | null {
    try {
      const found = statSync(this.pathOf(file), { throwIfNoEntry: false })
      if (found === undefined) return null
      return { byteCount: found.size, text: `${found.size} ${found.mtimeMs} ${found.ino}` }
    } catch (error) {
      // Reading the file will show the actual fault.
      return { byteCount: file.byteCount, text: (error as Error).message }
    }
  }

  async #read(file: FileEntry, stat: FileStat | null, pause?: () => Promise<void>): Promise<Uint8Array | null> {
    const { faults } = this.#options
    const { fault, cause, bytes = null } = await this.#findFault(file, stat, pause)
    if (fault === null) {
      if (faults.isFaulty(file)) faults.over(file)
      return bytes
    }
    throw this.#report(file, fault, cause)
  }

  /** Returns the error for the reader. */
  #report(file: FileEntry, fault: FileFault, cause?: unknown): HyperbyteError {
    const { faults, isMember } = this.#options
    if (!this.#leaving.has(placeOf(file))) faults.found(file, fault)
    const wayOut = isMember
      ? 'this node gets the rows from another one automatically: try again soon, or use another node. If no other node has them: hyperbyte debug damage'
      : `restore it, or continue without its ${file.rowCount} rows: hyperbyte debug damage`
    return new HyperbyteError('corrupt', `${fault.text}; ${wayOut}`, cause === undefined ? {} : { cause })
  }

  async #findFault(
    file: FileEntry,
    stat: FileStat | null,
    pause?: () => Promise<void>,
  ): Promise<{ fault: FileFault | null; cause?: unknown; bytes?: Uint8Array | null }> {
    const name = `the Parquet file ${file.path}`
    if (stat === null) return { fault: missingFile(file) }
    if (stat.byteCount !== file.byteCount) {
      const text = `${name} is damaged: it has ${stat.byteCount} bytes, and ${file.byteCount} were written`
      return { fault: { kind: 'damaged-file', text } }
    }
    try {
      const path = this.pathOf(file)
      const bytes = isSmall(file) ? await this.#options.reads.whole(path, file.byteCount) : null
      if (bytes !== null) await pause?.()
      const sha256 = bytes === null ? await sha256OfFile(path, pause) : createHash('sha256').update(bytes).digest('hex')
      if (sha256 === file.sha256) return { fault: null, bytes }
      return { fault: { kind: 'damaged-file', text: `${name} is damaged: its SHA-256 is not what was written` } }
    } catch (cause) {
      const { code, message } = cause as NodeJS.ErrnoException
      // The error comes from `pause`, not from the file system.
      if (code === undefined) throw cause
      if (code === 'ENOENT') return { fault: missingFile(file), cause }
      if (PASSING_ERRORS.has(code))
        throw new HyperbyteError('unavailable', `cannot read ${name}: ${message}`, { cause })
      return { fault: { kind: 'damaged-file', text: `cannot read ${name}: ${message}` }, cause }
    }
  }
}

/** A file that has moved is in two places until its last reader in the old one has ended. */
function placeOf(file: FileEntry): number {
  return isCold(file) ? -file.id : file.id
}

async function* readWhole(file: string): AsyncGenerator<Uint8Array> {
  try {
    yield* createReadStream(file, { highWaterMark: READ_BYTES })
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException
    const what = code === 'ENOENT' ? 'it is missing' : message
    throw new HyperbyteError('corrupt', `${what}; restore it, or continue without its rows: hyperbyte debug damage`, {
      cause,
    })
  }
}

export function missingFile({ path }: FileEntry): FileFault {
  return { kind: 'missing-file', text: `the Parquet file ${path} is missing` }
}

/** Whether the error says that the bytes are wrong, not that they could not be read. */
function isVerdict(error: unknown): boolean {
  return error instanceof HyperbyteError && error.code === 'corrupt' && error.cause === undefined
}
