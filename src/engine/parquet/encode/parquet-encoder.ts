/**
 * Joins row groups to a Parquet file. The file has the same columns, types and metadata as one of `writeParquetFile`.
 *
 *   | PAR1 | column chunks, by row group | footer | length of the footer u32 | PAR1 |
 */

import { createHash } from 'node:crypto'
import { ByteWriter } from '../../domain/collections/byte-writer.js'
import type { FileColumn } from '../../registry/file-entry.js'
import { columnMetadata, type FileNotes } from '../column-metadata.js'
import { CODEC, ENCODING, PAGE_KIND } from '../format.js'
import { SERIES_COLUMN, TIME_COLUMN } from '../name-columns.js'
import type { ChunkPages } from './encode-chunk.js'
import type { Packer } from './pack-pages.js'
import { ThriftWriter } from './thrift-writer.js'
import { type SchemaColumn, type WrittenChunk, type WrittenRowGroup, writeFooter } from './write-footer.js'

export interface EncodedFile {
  readonly pieces: readonly Uint8Array[]
  readonly byteCount: number
  readonly sha256: string
}

const MAGIC = Buffer.from('PAR1')
const FIRST_COLUMNS: readonly SchemaColumn[] = [
  { column: TIME_COLUMN, type: 'time' },
  { column: SERIES_COLUMN, type: 'unsigned' },
]
/** A smaller chunk stays as it is: Zstandard would save a few bytes, and takes some microseconds for each call. */
const PACKED_BYTES_MIN = 256
/** The caller encodes the next row group while so many are being compressed. */
const PACKING_COUNT_MAX = 2

/** All encoders share it, because each piece is written without a pause. */
const piece = new ByteWriter(1 << 16)

export class ParquetEncoder {
  readonly #packer: Packer
  readonly #packing: { readonly chunks: readonly ChunkPages[]; readonly packed: Promise<readonly Uint8Array[]> }[] = []
  readonly #groups: WrittenRowGroup[] = []
  readonly #pieces: Uint8Array[] = []
  readonly #hash = createHash('sha256')
  #byteCount = 0

  constructor(packer: Packer) {
    this.#packer = packer
    this.#addPiece(MAGIC)
  }

  /** `chunks`: the times, the series, and one for each column. */
  async addRowGroup(chunks: readonly ChunkPages[]): Promise<void> {
    const packed = this.#packer.pack(chunks.filter(isWorthPacking).flatMap(({ pages }) => pages))
    // After another error, nobody waits for it.
    packed.catch(() => {})
    if (this.#packing.push({ chunks, packed }) > PACKING_COUNT_MAX) await this.#writeOldest()
  }

  async finish(columns: readonly FileColumn[], notes: FileNotes): Promise<EncodedFile> {
    while (this.#packing.length > 0) await this.#writeOldest()
    piece.clear()
    writeFooter(piece, [...FIRST_COLUMNS, ...columns], this.#groups, columnMetadata(columns, notes))
    piece.u32(piece.length)
    piece.bytes(MAGIC)
    this.#addPiece(piece.finish())
    return { pieces: this.#pieces, byteCount: this.#byteCount, sha256: this.#hash.digest('hex') }
  }

  async #writeOldest(): Promise<void> {
    const { chunks, packed } = this.#packing.shift()!
    const packedPages = (await packed).values()
    piece.clear()
    const written = chunks.map((chunk) =>
      isWorthPacking(chunk)
        ? this.#writeChunk(
            chunk,
            this.#packer.codec,
            chunk.pages.map(() => packedPages.next().value!),
          )
        : this.#writeChunk(chunk, CODEC.uncompressed, chunk.pages),
    )
    this.#groups.push({ rowCount: chunks[0].rowCount, chunks: written })
    this.#addPiece(piece.finish())
  }

  #writeChunk(chunk: ChunkPages, codec: number, stored: readonly Uint8Array[]): WrittenChunk {
    const { encoding, rowCount, nullCount, entryCount, pages, bounds } = chunk
    const thrift = new ThriftWriter(piece)
    const offset = this.#byteCount + piece.length
    let dataOffset = offset
    let savedBytes = 0
    for (const [i, page] of pages.entries()) {
      const isData = i === pages.length - 1
      dataOffset = this.#byteCount + piece.length
      thrift.message(() => {
        thrift.i32(1, isData ? PAGE_KIND.data : PAGE_KIND.dictionary)
        thrift.i32(2, page.length)
        thrift.i32(3, stored[i].length)
        thrift.struct(isData ? 5 : 7, () => {
          thrift.i32(1, isData ? rowCount : entryCount)
          thrift.i32(2, isData ? encoding : ENCODING.plain)
          if (!isData) return
          thrift.i32(3, ENCODING.rle)
          thrift.i32(4, ENCODING.rle)
        })
      })
      piece.bytes(stored[i])
      savedBytes += page.length - stored[i].length
    }
    const byteCount = this.#byteCount + piece.length - offset
    return {
      encoding,
      nullCount,
      bounds,
      codec,
      offset,
      dataOffset,
      byteCount,
      unpackedByteCount: byteCount + savedBytes,
    }
  }

  #addPiece(bytes: Uint8Array): void {
    this.#pieces.push(Buffer.from(bytes))
    this.#hash.update(bytes)
    this.#byteCount += bytes.length
  }
}

function isWorthPacking({ pages }: ChunkPages): boolean {
  return pages[0].length + (pages[1]?.length ?? 0) >= PACKED_BYTES_MIN
}
