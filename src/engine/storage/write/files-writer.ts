/**
 * Writes the files of flushes and merges. Each file gets a number that no file had before. A separate DuckDB does the
 * large merges.
 */

import { rm } from 'node:fs/promises'
import { HyperbyteError } from '../../domain/errors.js'
import type { TableName } from '../../domain/table-name.js'
import { type Duckdb, isOutOfMemory } from '../../duckdb/duckdb.js'
import type { FileOrigin } from '../../parquet/column-metadata.js'
import type { Compression } from '../../parquet/compression.js'
import { filePath } from '../../parquet/file-path.js'
import { NewFiles } from '../../parquet/new-files.js'
import type { FileEntry } from '../../registry/file-entry.js'

export interface FilesWriterOptions {
  readonly pathOf: (file: Pick<FileEntry, 'path'>) => string
  /** Writes files, with its own memory. */
  readonly writer: Duckdb
  readonly spare: Duckdb
  readonly firstFileId: number
  /** DuckDB does the merges with more values. */
  readonly fewValuesMax: number
  readonly compression: Compression
  /** Returns a name for a table inside DuckDB. */
  readonly nextTableName: () => string
  readonly pause: () => Promise<void>
  readonly monotonicMs: () => number
  /** Whether another memtable waits for its flush. */
  readonly isFlushBehind: () => boolean
}

/** The names of a file that will be written. */
export interface NewFile {
  readonly id: number
  /** The path as in the registry. */
  readonly path: string
  readonly absolute: string
}

export interface WriteContext
  extends Pick<FilesWriterOptions, 'nextTableName' | 'pause' | 'fewValuesMax' | 'compression'> {
  /** Whether time matters more than the size of the files. */
  readonly isHurried: () => boolean
  readonly newFiles: NewFiles
  /** Where the rows of the new files come from. */
  readonly origin: FileOrigin
  readonly nextFile: (table: TableName, bucketStartNs: bigint) => NewFile
  /** Calls `work`. If DuckDB has too little memory for it, calls it once more with another DuckDB. */
  readonly withDuckdb: <T>(work: (duckdb: Duckdb) => Promise<T>) => Promise<T>
}

/** `isAwaited`: a flush, a merge or a stop waits for the end. */
export type Preparation = (isAwaited: () => boolean) => Promise<void>

/** A high level of Zstandard takes many seconds for a memtable of strings, and a stop waits for its flush. */
const UNHURRIED_MS_MAX = 2000

export class FilesWriter {
  readonly #options: FilesWriterOptions
  #nextFileId: number
  #isStopped = false
  #prepare: Preparation = async () => {}
  #isAwaited = false
  #prepared: Promise<void> = Promise.resolve()

  constructor(options: FilesWriterOptions) {
    this.#options = options
    this.#nextFileId = options.firstFileId
  }

  /**
   * When this resolves, the files that `work` makes are complete and on disk. When it rejects, none of them is left.
   */
  async write<T>(origin: FileOrigin, work: (context: WriteContext) => Promise<T>): Promise<T> {
    const { pathOf, nextTableName, isFlushBehind, monotonicMs, fewValuesMax, compression } = this.#options
    this.#isAwaited = true
    await (this.#prepared = this.#prepared.catch(() => this.#prepare(() => true)))
    const pause = async (): Promise<void> => {
      this.#checkOpen()
      await this.#options.pause()
    }
    const hurryAtMs = monotonicMs() + UNHURRIED_MS_MAX
    const isHurried = (): boolean => isFlushBehind() || monotonicMs() > hurryAtMs
    const newFiles = new NewFiles()
    const named: string[] = []
    const nextFile = (table: TableName, bucketStartNs: bigint): NewFile => {
      const id = this.#nextFileId++
      const relative = filePath(table, bucketStartNs, id)
      const absolute = pathOf({ path: relative })
      named.push(absolute)
      return { id, path: relative, absolute }
    }
    try {
      const withDuckdb = <R>(use: (duckdb: Duckdb) => Promise<R>): Promise<R> => this.#withDuckdb(use, named)
      const result = await work({
        nextTableName,
        pause,
        isHurried,
        fewValuesMax,
        compression,
        newFiles,
        origin,
        nextFile,
        withDuckdb,
      })
      await newFiles.settle()
      return result
    } catch (error) {
      await newFiles.discard()
      throw error
    }
  }

  /** Calls `prepare` now. No file is written until it has succeeded. If it fails, the next write calls it again. */
  writeAfter(prepare: Preparation): void {
    this.#prepare = prepare
    this.#prepared = prepare(() => this.#isAwaited)
    this.#prepared.catch(() => {})
  }

  /** Resolves when the function of `writeAfter` has ended, whatever its result. */
  async settle(): Promise<void> {
    this.#isAwaited = true
    await this.#prepared.catch(() => {})
  }

  /** Cancels running writes, and refuses new ones. Repeat it until they have ended, because DuckDB can miss a call. */
  stop(): void {
    this.#isStopped = true
    this.#options.writer.interrupt()
    this.#options.spare.interrupt()
  }

  #checkOpen(): void {
    if (this.#isStopped) throw new HyperbyteError('unavailable', 'the database is closing')
  }

  /** Rows with long strings can need more memory than the writer has. The spare one has more. `named` grows with each new file. */
  async #withDuckdb<T>(work: (duckdb: Duckdb) => Promise<T>, named: readonly string[]): Promise<T> {
    const { writer, spare } = this.#options
    this.#checkOpen()
    const earlierCount = named.length
    try {
      return await work(writer)
    } catch (error) {
      if (!isOutOfMemory(error)) throw error
      // The second try writes them again. A start would take these for files that the registry has lost.
      for (const file of named.slice(earlierCount)) await rm(file, { force: true })
      return await work(spare)
    }
  }
}
