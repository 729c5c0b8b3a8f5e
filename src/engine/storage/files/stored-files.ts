/**
 * The Parquet files on disk: their paths, whether they have the bytes that were written, and when they may be removed.
 * A file that is no longer needed stays until the last query that pinned it has ended. It also stays while all files
 * are held.
 *
 * A flipped bit in a Parquet file can change an answer without any error. So a file is hashed before its first use.
 * Before later uses, its size, time of change and inode are compared, and if one is different, it is hashed again.
 * Changes below the file system leave no such trace. The scrub finds them (file-scrub.ts).
 */

import { statSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import path from 'node:path'
import { HyperbyteError } from '../../domain/errors.js'
import { sha256OfFile } from '../../parquet/write-parquet-file.js'
import type { FileEntry } from '../../registry/file-entry.js'
import { Pins } from '../pins.js'

/** While a file is in use, its size, time of change and inode are read this often. This takes 5 µs. */
const LOOK_AGE_MS_MAX = 1000
/** How many files are looked at between two turns of the event loop. This takes a millisecond. */
const LOOKS_PER_TURN = 200

/** Keeps files on disk while they are copied. */
export interface FileHold {
  /** Releases all files but these. Call it once. */
  keepOnly(ids: readonly number[]): void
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
  /** The file is whole again, or no longer needed. */
  over(file: FileEntry): void
}

export interface StoredFilesOptions {
  readonly dataDir: string
  readonly monotonicMs: () => number
  readonly faults: FileFaults
  /** A member of a cluster replaces faulty files by itself. */
  readonly isMember: boolean
  /** Called when a file that is no longer needed has left the disk. */
  readonly onRemoved?: (file: FileEntry) => void
  /** Removes what the cache has of the file. */
  readonly forget: (file: FileEntry) => void
  readonly log: { error(message: string, fields?: Record<string, unknown>): void }
}

/** The size, time of change and inode of a file. A changed file has others. */
interface Look {
  readonly byteCount: number
  readonly text: string
}

interface FileCheck {
  /** Taken before the file was read; null = there was no file. */
  readonly look: Look | null
  lookedAtMs: number
  /** Rejects when the file does not have the bytes that were written. */
  readonly result: Promise<void>
}

/** Errors of a process that lacks resources. They do not mean that the file is damaged. */
const PASSING_ERRORS = new Set(['EMFILE', 'ENFILE', 'ENOMEM', 'EAGAIN'])

export class StoredFiles {
  readonly #options: StoredFilesOptions
  /** With a separator at its end. Joining paths anew for each file of each query takes too long. */
  readonly #folder: string
  /** By file id, because the registry's copy of an entry pins the same file. */
  readonly #pins = new Pins<number>()
  readonly #checks = new Map<number, FileCheck>()
  /** Files that are removed as soon as no query uses them. */
  readonly #leaving = new Set<number>()
  #holdCount = 0
  #heldBack: FileEntry[] = []

  constructor(options: StoredFilesOptions) {
    this.#options = options
    this.#folder = path.join(options.dataDir, path.sep)
  }

  absolute(file: FileEntry): string {
    return this.#folder + file.path
  }

  /** Keeps the files on disk until the returned function is called. */
  pin(files: readonly FileEntry[]): () => void {
    const ids = files.map(({ id }) => id)
    this.#pins.pin(ids)
    return () => this.#pins.unpin(ids)
  }

  /** No file is removed until the hold is released. */
  hold(): FileHold {
    this.#holdCount++
    let pinned: readonly number[] = []
    let isHolding = true
    const stopHolding = (): void => {
      if (!isHolding) return
      isHolding = false
      if (--this.#holdCount > 0) return
      for (const file of this.#heldBack.splice(0)) this.#removeUnpinned(file)
    }
    return {
      keepOnly: (ids) => {
        pinned = ids
        this.#pins.pin(pinned)
        stopHolding()
      },
      release: () => {
        stopHolding()
        this.#pins.unpin(pinned)
        pinned = []
      },
    }
  }

  /** Marks files as whole without reading them, because this process has hashed their bytes already. */
  trust(files: readonly FileEntry[]): void {
    for (const file of files) this.#remember(file, this.#lookAt(file), Promise.resolve())
  }

  /**
   * Throws `corrupt` for a missing or damaged file. The files must be pinned. If the last look at a file is older than
   * `lookAgeMsMax`, looks again.
   */
  async verify(files: readonly FileEntry[], lookAgeMsMax = LOOK_AGE_MS_MAX): Promise<void> {
    const newestMs = this.#options.monotonicMs() - lookAgeMsMax
    let lookCount = 0
    for (const file of files) {
      let check = this.#checks.get(file.id)
      if (check === undefined || check.lookedAtMs <= newestMs) {
        if (++lookCount % LOOKS_PER_TURN === 0) await new Promise((resolve) => setImmediate(resolve))
        check = this.#lookAgain(file)
      }
      await check.result
    }
  }

  /**
   * Like `verify`, but always reads the whole file, and remembers the result. Calls `pause` after each piece. An error
   * of `pause` ends the reading.
   */
  async readAndVerify(file: FileEntry, pause?: () => Promise<void>): Promise<void> {
    const look = this.#lookAt(file)
    const result = this.#read(file, look, pause)
    const error = await result.then(
      () => null,
      (reason: unknown) => reason,
    )
    if (error === null || isVerdict(error)) this.#remember(file, look, result)
    else this.#checks.delete(file.id)
    await result
  }

  /**
   * Like `readAndVerify`, but for background work. Ends early when the file is no longer needed. Throws only errors of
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
    await this.readAndVerify(file, pauseWhileWanted).catch(() => {})
    unpin()
    if (ended !== null) throw ended
  }

  /** Reads the file only when its size is not what was written, or when it has changed since the last look. */
  lookAt(file: FileEntry): void {
    const known = this.#checks.get(file.id)
    const look = this.#lookAt(file)
    const isAsWritten = look?.byteCount === file.byteCount
    if (isAsWritten && (known === undefined || known.look?.text === look.text)) return
    const unpin = this.pin([file])
    this.#lookAgain(file).result.then(unpin, unpin)
  }

  /**
   * Explains why a read of these files failed. Returns the fault of a file that is missing or has changed meanwhile,
   * else the error itself.
   */
  async explain(files: readonly FileEntry[], error: unknown): Promise<unknown> {
    try {
      await this.verify(files, 0)
      return error
    } catch (cause) {
      return cause
    }
  }

  /** Removes files that no new query will use. Each file goes when the last query that uses it has ended. */
  retire(files: readonly FileEntry[]): void {
    for (const file of files) {
      this.#checks.delete(file.id)
      this.#leaving.add(file.id)
      if (this.#options.faults.isFaulty(file)) this.#options.faults.over(file)
      if (this.#holdCount > 0) this.#heldBack.push(file)
      else this.#removeUnpinned(file)
    }
  }

  /** Removes files at once. Only for files that no query can be using. */
  async remove(files: readonly FileEntry[]): Promise<void> {
    for (const file of files) {
      try {
        await rm(this.absolute(file), { force: true })
        this.#options.onRemoved?.(file)
      } catch (error) {
        this.#options.log.error('could not remove a Parquet file', { error: (error as Error).message })
      }
    }
  }

  #removeUnpinned(file: FileEntry): void {
    this.#pins.retire(file.id, () => {
      this.#leaving.delete(file.id)
      // Not earlier, because the last reader may have opened the file again, and filled the cache.
      this.#options.forget(file)
      void this.remove([file])
    })
  }

  /** Returns the known result if the file has not changed. Else reads the file. */
  #lookAgain(file: FileEntry): FileCheck {
    const look = this.#lookAt(file)
    const known = this.#checks.get(file.id)
    if (known !== undefined && known.look?.text === look?.text) {
      known.lookedAtMs = this.#options.monotonicMs()
      return known
    }
    if (known !== undefined) this.#options.forget(file)
    const check = this.#remember(file, look, this.#read(file, look))
    check.result.catch((error) => {
      // The next try may succeed.
      if (!isVerdict(error) && this.#checks.get(file.id) === check) this.#checks.delete(file.id)
    })
    return check
  }

  #remember(file: FileEntry, look: Look | null, result: Promise<void>): FileCheck {
    const check = { look, lookedAtMs: this.#options.monotonicMs(), result }
    if (!this.#leaving.has(file.id)) this.#checks.set(file.id, check)
    return check
  }

  /** Null when there is no file. */
  #lookAt(file: FileEntry): Look | null {
    try {
      const found = statSync(this.absolute(file), { throwIfNoEntry: false })
      if (found === undefined) return null
      return { byteCount: found.size, text: `${found.size} ${found.mtimeMs} ${found.ino}` }
    } catch (error) {
      // Reading the file will show the actual fault.
      return { byteCount: file.byteCount, text: (error as Error).message }
    }
  }

  async #read(file: FileEntry, look: Look | null, pause?: () => Promise<void>): Promise<void> {
    const { faults, isMember } = this.#options
    const { fault, cause } = await this.#findFault(file, look, pause)
    if (fault === null) {
      if (faults.isFaulty(file)) faults.over(file)
      return
    }
    if (!this.#leaving.has(file.id)) faults.found(file, fault)
    const wayOut = isMember
      ? 'this node gets the rows from another one by itself: try again soon, or ask another node. If no other node has them: hyperbyte debug damage'
      : `restore it, or go on without its ${file.rowCount} rows: hyperbyte debug damage`
    throw new HyperbyteError('corrupt', `${fault.text}; ${wayOut}`, cause === undefined ? {} : { cause })
  }

  async #findFault(
    file: FileEntry,
    look: Look | null,
    pause?: () => Promise<void>,
  ): Promise<{ fault: FileFault | null; cause?: unknown }> {
    const name = `the Parquet file ${file.path}`
    if (look === null) return { fault: missingFile(file) }
    if (look.byteCount !== file.byteCount) {
      const text = `${name} is damaged: it has ${look.byteCount} bytes, and ${file.byteCount} were written`
      return { fault: { kind: 'damaged-file', text } }
    }
    try {
      const isWhole = (await sha256OfFile(this.absolute(file), pause)) === file.sha256
      const text = `${name} is damaged: its SHA-256 is not what was written`
      return { fault: isWhole ? null : { kind: 'damaged-file', text } }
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

export function missingFile({ path }: FileEntry): FileFault {
  return { kind: 'missing-file', text: `the Parquet file ${path} is missing` }
}

/** Whether the error says that the bytes are wrong, not that they could not be read. */
function isVerdict(error: unknown): boolean {
  return error instanceof HyperbyteError && error.code === 'corrupt' && error.cause === undefined
}
