/**
 * Appends typed arrays in bulk to in-memory DuckDB tables, one vector (2048 rows) at a time. This takes about 10 ns per
 * value, while appending single values takes microseconds each. The arrays stay the caller's.
 *
 * DuckDB takes the arrays on the event loop, and each column costs about 50 µs there, even with few rows. So thousands
 * of columns are split among several tables, with a pause after each table.
 */

import type { DuckDBAppender, DuckDBDataChunk } from '@duckdb/node-api'
import { type Column, type ColumnType, validityWordCount } from '../domain/columns/column.js'
import { duckdbBindings, duckdbLibrary } from './duckdb-library.js'
import { SQL_TYPE } from './sql-type.js'

export const VECTOR_ROWS = 2048

/** The rows of `column` from `start` on. Null = all these rows are null. */
export interface ColumnSlice {
  readonly column: Column | null
  readonly start: number
}

/**
 * How many vectors are appended between two flushes. By default, the appender flushes every 100 vectors, and with ten
 * columns that call blocks the event loop for 20 to 30 ms. But each flush also costs 0.5 ms, however little it has. So a
 * table of a few numbers flushes 128 columns of vectors at a time, which takes 3 ms.
 */
function vectorsPerFlush(types: readonly ColumnType[]): number {
  return types.includes('string') ? 4 : Math.max(4, Math.floor(128 / types.length))
}

export class ColumnAppender {
  readonly #parts: readonly PartAppender[]
  readonly #pause: () => Promise<void>

  constructor(parts: readonly PartAppender[], pause: () => Promise<void>) {
    this.#parts = parts
    this.#pause = pause
  }

  /**
   * `slices` has one slice per column, with at most VECTOR_ROWS rows. The caller must not change the arrays before this
   * resolves.
   */
  async append(slices: readonly ColumnSlice[], rowCount: number): Promise<void> {
    let start = 0
    for (const part of this.#parts) {
      part.append(slices.slice(start, start + part.columnCount), rowCount)
      start += part.columnCount
      await this.#pause()
    }
  }

  /** When this resolves, all rows are in their tables. */
  async flush(): Promise<void> {
    for (const part of this.#parts) {
      part.flush()
      await this.#pause()
    }
  }
}

/** Appends to one table. */
export class PartAppender {
  readonly columnCount: number
  readonly #appender: DuckDBAppender
  readonly #chunk: DuckDBDataChunk
  readonly #vectorsPerFlush: number
  #unflushedCount = 0
  readonly #scratch = new Uint32Array(VECTOR_ROWS / 32)

  constructor(appender: DuckDBAppender, types: readonly ColumnType[]) {
    this.columnCount = types.length
    this.#appender = appender
    this.#vectorsPerFlush = vectorsPerFlush(types)
    const library = duckdbLibrary()
    this.#chunk = library.DuckDBDataChunk.create(types.map((type) => library[SQL_TYPE[type]]))
  }

  append(slices: readonly ColumnSlice[], rowCount: number): void {
    this.#chunk.reset()
    for (let i = 0; i < slices.length; i++) this.#fill(i, slices[i], rowCount)
    this.#chunk.rowCount = rowCount
    this.#appender.appendDataChunk(this.#chunk)
    if (++this.#unflushedCount >= this.#vectorsPerFlush) this.flush()
  }

  flush(): void {
    this.#unflushedCount = 0
    this.#appender.flushSync()
  }

  close(): void {
    this.#appender.closeSync()
  }

  /** Closes an appender that has failed or is no longer needed. */
  discard(): void {
    try {
      this.#appender.closeSync()
    } catch {
      // DuckDB reports only that the transaction has failed. The caller knows the reason.
    }
  }

  #fill(index: number, { column, start }: ColumnSlice, rowCount: number): void {
    const duckdb = duckdbBindings()
    const vector = duckdb.data_chunk_get_vector(this.#chunk.chunk, index)
    const validity = column === null ? null : column.validity
    if (column === null) this.#scratch.fill(0)
    else if (validity !== null) copyBits(validity, start, this.#scratch, rowCount)
    if (column === null || validity !== null) {
      duckdb.vector_ensure_validity_writable(vector)
      const byteCount = ((rowCount + 63) >>> 6) * 8
      duckdb.copy_data_to_vector_validity(vector, 0, this.#scratch.buffer as ArrayBuffer, 0, byteCount)
    }
    if (column === null) return
    if (column.type === 'string') {
      for (let row = 0; row < rowCount; row++) {
        if (validity !== null && (this.#scratch[row >>> 5] & (1 << (row & 31))) === 0) continue
        duckdb.vector_assign_string_element(vector, row, column.values[start + row])
      }
      return
    }
    const { buffer, byteOffset, BYTES_PER_ELEMENT } = column.values
    const from = byteOffset + start * BYTES_PER_ELEMENT
    duckdb.copy_data_to_vector(vector, 0, buffer as ArrayBuffer, from, rowCount * BYTES_PER_ELEMENT)
  }
}

/** Copies bits `[from, from + count)` of `source` to the start of `target`. */
function copyBits(source: Uint32Array, from: number, target: Uint32Array, count: number): void {
  const shift = from & 31
  const first = from >>> 5
  const wordCount = validityWordCount(count)
  if (shift === 0) {
    for (let i = 0; i < wordCount; i++) target[i] = source[first + i]
    return
  }
  for (let i = 0; i < wordCount; i++) {
    const high = first + i + 1 < source.length ? source[first + i + 1] << (32 - shift) : 0
    target[i] = (source[first + i] >>> shift) | high
  }
}
