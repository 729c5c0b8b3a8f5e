/** Reads whole columns of a row group: most are decoded here. DuckDB reads chunks of long strings. */

import type { ColumnType, SparseColumn } from '../../domain/columns/column.js'
import { assert } from '../../domain/errors.js'
import { type CollectedColumn, ColumnCollector, roomFor } from '../../duckdb/column-collector.js'
import type { Duckdb } from '../../duckdb/duckdb.js'
import { literalPath } from '../../duckdb/literal-path.js'
import { quoteIdentifier } from '../../duckdb/quote-sql.js'
import { decodeChunk, type NumberValues } from '../../parquet/decode-chunk.js'
import { decodeSparse } from '../../parquet/decode-sparse.js'
import { decodeTexts } from '../../parquet/decode-texts.js'
import { SERIES_COLUMN, TIME_COLUMN } from '../../parquet/name-columns.js'
import { type Codecs, openCodecs } from '../../parquet/open-codecs.js'
import { PageIndex } from '../../parquet/page-index.js'
import { isCold } from '../../registry/file-entry.js'
import { chunksOf } from '../cold/cold-index.js'
import type { StoredFiles } from '../files/stored-files.js'
import { type BlockTimes, blockTimesIn, blockTimesOf } from './block-times.js'
import { CheckedReads, type OpenedFile } from './checked-reads.js'
import { type CompactColumn, compactColumn, type NarrowType, narrowTypeOf } from './compact-column.js'
import { type ChunkRead, decodeChunks } from './decode-chunks.js'
import { type SeriesRuns, seriesRunsIn, seriesRunsOf } from './series-runs.js'

export interface StoredColumn {
  /** Its name in the file. */
  readonly column: string
  readonly type: ColumnType
}

export const SERIES: StoredColumn = { column: SERIES_COLUMN, type: 'unsigned' }
export const TIME: StoredColumn = { column: TIME_COLUMN, type: 'time' }

/** The file's `literalPath` is a value of the statement. DuckDB then reads the footer once, see `joinSelection`. */
export const FILE_RELATION = 'read_parquet(?, hive_partitioning = false)'

export interface BlockPlace extends OpenedFile {
  /** Number of the row group. */
  readonly block: number
}

export type ReadSparse = (column: StoredColumn) => Promise<SparseColumn>

type Piece = CompactColumn | SeriesRuns | BlockTimes

interface ColumnRead {
  readonly column: StoredColumn
  /** Among the wanted columns. */
  readonly index: number
  /** Integers go to the narrowest array that holds them. */
  readonly narrow: NarrowType | undefined
  /** Null when DuckDB has to read it. */
  readonly chunk: ChunkRead<Piece> | null
}

/** The ways to the bytes of files. */
export interface FileAccess {
  readonly duckdb: Duckdb
  readonly files: Pick<StoredFiles, 'pathOf' | 'watch' | 'bytesOf' | 'disk'>
  readonly pause: () => Promise<void>
}

export class BlockLoader {
  /** Counts 8 bytes for each row of each decoded column. */
  decodedByteCount = 0
  readonly #reads: CheckedReads
  readonly #access: FileAccess
  #codecs: Codecs | null = null

  constructor(access: FileAccess) {
    this.#access = access
    this.#reads = new CheckedReads(access.files)
  }

  /** The file must have a page index. */
  async loadIndex(place: BlockPlace): Promise<PageIndex> {
    const { offset, byteCount } = place.layout.pageIndexOf(place.block)
    return await this.#reads.read(
      place,
      offset,
      byteCount,
      (bytes) => new PageIndex(bytes, place.layout.columnCount, rowCountOf(place)),
    )
  }

  /** Of the series, returns where each one begins, and of the times runs of equal steps. */
  async load(place: BlockPlace, wanted: readonly StoredColumn[]): Promise<Piece[]> {
    const rowCount = rowCountOf(place)
    this.decodedByteCount += 8 * rowCount * wanted.length
    const reads = wanted.map((column, index) => planRead(column, index, place, rowCount))
    const others = reads.filter(({ chunk }) => chunk === null)
    const ours = reads.filter(({ chunk }) => chunk !== null).sort((a, b) => a.chunk!.offset - b.chunk!.offset)
    const pieces: Piece[] = []
    for (const some of [ours, others]) {
      if (some.length === 0) continue
      const loaded = await (some === ours
        ? this.#decode(
            place,
            some.map(({ chunk }) => chunk!),
          )
        : this.#collect(place, rowCount, some))
      for (let i = 0; i < some.length; i++) pieces[some[i].index] = loaded[i]
    }
    return pieces
  }

  /** As `load` for one column. Returns undefined when that would have to wait: for the file to open, for a slow disk, for a cold file, or for DuckDB. */
  loadAtOnce(place: BlockPlace, column: StoredColumn): Piece | undefined {
    const { chunk } = planRead(column, 0, place, rowCountOf(place))
    const piece = chunk === null ? undefined : this.#decodeAtOnce(place, chunk)
    if (piece !== undefined) this.decodedByteCount += 8 * rowCountOf(place)
    return piece
  }

  /** Returns a function that decodes the values of one of these columns. If all lie within `heldBytesMax`, one read gets their bytes. */
  async openSparse(place: BlockPlace, columns: readonly StoredColumn[], heldBytesMax: number): Promise<ReadSparse> {
    const { file, layout } = place
    const chunks = columns.map((column) => planSparseRead(column, place))
    const start = chunks.reduce((min, { offset }) => Math.min(min, offset), file.byteCount)
    const end = chunks.reduce((max, { offset, byteCount }) => Math.max(max, offset + byteCount), start)
    const isHeld = layout.content === null && !isCold(file) && end > start && end - start <= heldBytesMax
    const held = isHeld ? await this.#reads.withReader(place, (read) => read(start, end - start)) : null
    const codecs = (this.#codecs ??= await openCodecs())
    return async (column) => {
      const chunk = planSparseRead(column, place)
      if (held === null) return this.#decodeAtOnce(place, chunk) ?? (await this.#decode(place, [chunk]))[0]
      return chunk.decode(held.subarray(chunk.offset - start, chunk.offset - start + chunk.byteCount), codecs)
    }
  }

  #decodeAtOnce<T>(place: BlockPlace, chunk: ChunkRead<T>): T | undefined {
    const codecs = this.#codecs
    if (codecs === null) return undefined
    return this.#reads.atOnce(place, chunk.offset, chunk.byteCount, (bytes) => chunk.decode(bytes, codecs))
  }

  async #decode<T>(place: BlockPlace, chunks: readonly ChunkRead<T>[]): Promise<T[]> {
    this.#codecs ??= await openCodecs()
    return await this.#reads.withReader(place, (read) => decodeChunks(read, chunks, this.#access.pause))
  }

  async #collect(
    { file, layout, block }: BlockPlace,
    rowCount: number,
    reads: readonly ColumnRead[],
  ): Promise<Piece[]> {
    const first = layout.groupStarts[block]
    const names = reads.map(({ column, narrow }) => {
      const name = quoteIdentifier(column.column)
      return narrow === undefined ? name : `${name}::${narrow.sqlType}`
    })
    const empty = () => reads.map(({ column, narrow }) => roomForRead(column, narrow, rowCount))
    const collector = new ColumnCollector(empty, rowCount)
    // A column of this name hides DuckDB's number of the row.
    const isNumberHidden = [...layout.names].some((name) => name.toLowerCase() === 'file_row_number')
    const rows = isNumberHidden
      ? `LIMIT ${rowCount} OFFSET ${first}`
      : `WHERE file_row_number BETWEEN ${first} AND ${first + rowCount - 1}`
    const sql = `SELECT ${names.join(', ')} FROM ${FILE_RELATION} ${rows}`
    const { duckdb, files } = this.#access
    const columns = reads.map(({ column }) => column.column)
    const ranges = () => chunksOf(layout, columns, isNumberHidden ? null : block)
    await files.bytesOf(file).withRanges(file, ranges, (path) => duckdb.collect(sql, [literalPath(path)], collector))
    assert(collector.rowCount === rowCount, 'a row group has the rows its file says')
    return collector.take().columns.map((column, i) => pieceOf(reads[i].column, column))
  }
}

function rowCountOf({ layout, block }: BlockPlace): number {
  return layout.groupStarts[block + 1] - layout.groupStarts[block]
}

export function narrowTypeAt({ layout, block }: BlockPlace, { column, type }: StoredColumn): NarrowType | undefined {
  const bounds = type === 'integer' ? layout.column(column).bounds : null
  return bounds === null ? undefined : narrowTypeOf(bounds.min[block], bounds.max[block])
}

function planRead(column: StoredColumn, index: number, place: BlockPlace, rowCount: number): ColumnRead {
  const { layout, block } = place
  const { isDecoded, offsets, byteCounts, codecs } = layout.column(column.column)
  const narrow = narrowTypeAt(place, column)
  if (!isDecoded) return { column, index, narrow, chunk: null }
  const decode = (bytes: Uint8Array, opened: Codecs): Piece => {
    const unpack = opened.unpack[codecs[block]]
    if (column.type === 'string') return compactColumn(decodeTexts(bytes, unpack, rowCount))
    const runsIn = column === SERIES ? seriesRunsIn : column === TIME ? blockTimesIn : undefined
    const room = runsIn === undefined ? roomForRead(column, narrow, rowCount) : scratchFor(column, rowCount)
    const decoded = { values: room.values as NumberValues, validity: null }
    return decodeChunk<Piece>(bytes, unpack, decoded, runsIn) ?? pieceOf(column, { type: column.type, ...decoded })
  }
  return { column, index, narrow, chunk: { offset: offsets[block], byteCount: byteCounts[block], decode } }
}

function planSparseRead({ column, type }: StoredColumn, place: BlockPlace): ChunkRead<SparseColumn> {
  const { layout, block } = place
  const { offsets, byteCounts, codecs } = layout.column(column)
  return {
    offset: offsets[block],
    byteCount: byteCounts[block],
    decode: (bytes, { unpack }) => decodeSparse(bytes, unpack[codecs[block]], type, rowCountOf(place)),
  }
}

export function roomForRead({ type }: StoredColumn, narrow: NarrowType | undefined, rowCount: number): CollectedColumn {
  if (narrow === undefined) return roomFor(type, rowCount)
  return { type, values: new narrow.Values(rowCount), validity: null }
}

function pieceOf(column: StoredColumn, collected: CollectedColumn): Piece {
  if (column === SERIES) return seriesRunsOf(collected.values as BigUint64Array)
  return column === TIME ? blockTimesOf(collected.values as BigInt64Array) : compactColumn(collected)
}

let scratch = new ArrayBuffer(0)

/** For the series ids and the times of rows, of which only runs are kept. */
export function scratchFor({ type }: StoredColumn, rowCount: number): CollectedColumn {
  if (scratch.byteLength < rowCount * 8) scratch = new ArrayBuffer(rowCount * 8)
  const Values = type === 'time' ? BigInt64Array : BigUint64Array
  return { type, values: new Values(scratch, 0, rowCount), validity: null }
}
