/**
 * Joins row groups to a Parquet file, and hands out its bytes piece by piece.
 *
 *   | PAR1 | column chunks, by row group | footer | length of the footer u32 | PAR1 |
 */

import { createHash } from 'node:crypto'
import { ByteWriter } from '../../domain/collections/byte-writer.js'
import { earlier, later, type TimeSpan } from '../../domain/time-range.js'
import type { FileColumn } from '../../registry/file-entry.js'
import type { FileMembers } from '../../registry/file-members.js'
import { columnMetadata, type FileNotes } from '../column-metadata.js'
import { CODEC, ENCODING, PAGE_KIND } from '../format.js'
import { MEASUREMENT_COLUMN, nameColumns, SERIES_COLUMN, TIME_COLUMN } from '../name-columns.js'
import type { ChunkPages } from './encode-chunk.js'
import type { Packer } from './pack-pages.js'
import { ThriftWriter } from './thrift-writer.js'
import { type SchemaColumn, type WrittenChunk, type WrittenRowGroup, writeFooter } from './write-footer.js'

/** What the registry notes of a new file. */
export interface WrittenFile extends TimeSpan {
  readonly columns: readonly FileColumn[]
  readonly rowCount: number
  readonly byteCount: number
  readonly sha256: string
  /** Points in this span may have several rows. Absent: none has. */
  readonly repeats?: TimeSpan
  readonly members?: FileMembers
}

export type EncodedColumn = Omit<FileColumn, 'column'>

/** The piece is valid only during the call. */
export type WritePiece = (piece: Uint8Array) => void

const MAGIC = Buffer.from('PAR1')
const FIRST_COLUMNS: readonly SchemaColumn[] = [
  { column: TIME_COLUMN, type: 'time' },
  { column: SERIES_COLUMN, type: 'unsigned' },
]
/** A smaller chunk stays as it is: Zstandard would save a few bytes, and takes some microseconds for each call. */
const PACKED_BYTES_MIN = 256
const UNPACKED: Packer = { codec: CODEC.uncompressed, pack: (page) => page }

/** All encoders share it, because each piece is written without a pause. */
const piece = new ByteWriter(1 << 16)

export class ParquetEncoder {
  readonly #packer: Packer
  readonly #write: WritePiece
  readonly #groups: WrittenRowGroup[] = []
  readonly #hash = createHash('sha256')
  #byteCount = 0

  constructor(packer: Packer, write: WritePiece) {
    this.#packer = packer
    this.#write = write
    this.#addPiece(MAGIC)
  }

  /** `chunks`: the times, the series, and one for each column. They have at least one row. */
  addRowGroup(chunks: readonly ChunkPages[]): void {
    piece.clear()
    const written = chunks.map((chunk) => this.#writeChunk(chunk, isWorthPacking(chunk) ? this.#packer : UNPACKED))
    this.#groups.push({ rowCount: chunks[0].rowCount, chunks: written })
    this.#addPiece(piece.finish())
  }

  /** `all` has the measurement of a shared file, the tags, and the fields. The footer omits those of them that have no value. Call it after at least one row group. */
  finish(all: readonly EncodedColumn[], notes: FileNotes): WrittenFile {
    const isUsed = this.#groups[0].chunks.map((_, i) =>
      this.#groups.some(({ rowCount, chunks }) => chunks[i].nullCount < rowCount),
    )
    const used = all.filter((_, i) => isUsed[FIRST_COLUMNS.length + i])
    const tagKeys = used.filter(({ kind }) => kind === 'tag').map(({ name }) => name)
    const first = used[0]?.kind === 'measurement' ? [MEASUREMENT_COLUMN] : []
    const columns = [...first, ...nameColumns(tagKeys, used.slice(first.length + tagKeys.length), first)]
    const groups = this.#groups.map(({ rowCount, chunks }) => ({
      rowCount,
      chunks: chunks.filter((_, i) => isUsed[i]),
    }))
    piece.clear()
    writeFooter(piece, [...FIRST_COLUMNS, ...columns], groups, columnMetadata(columns, notes))
    piece.u32(piece.length)
    piece.bytes(MAGIC)
    this.#addPiece(piece.finish())
    const rowCount = groups.reduce((sum, group) => sum + group.rowCount, 0)
    const { minNs, maxNs } = spanOf(groups)
    return { columns, rowCount, byteCount: this.#byteCount, minNs, maxNs, sha256: this.#hash.digest('hex') }
  }

  #writeChunk(chunk: ChunkPages, { codec, pack }: Packer): WrittenChunk {
    const { encoding, rowCount, nullCount, entryCount, pages, bounds } = chunk
    const thrift = new ThriftWriter(piece)
    const offset = this.#byteCount + piece.length
    let dataOffset = offset
    let savedBytes = 0
    for (const [i, page] of pages.entries()) {
      const isData = i === pages.length - 1
      const stored = pack(page)
      dataOffset = this.#byteCount + piece.length
      thrift.message(() => {
        thrift.i32(1, isData ? PAGE_KIND.data : PAGE_KIND.dictionary)
        thrift.i32(2, page.length)
        thrift.i32(3, stored.length)
        thrift.struct(isData ? 5 : 7, () => {
          thrift.i32(1, isData ? rowCount : entryCount)
          thrift.i32(2, isData ? encoding : ENCODING.plain)
          if (!isData) return
          thrift.i32(3, ENCODING.rle)
          thrift.i32(4, ENCODING.rle)
        })
      })
      piece.bytes(stored)
      savedBytes += page.length - stored.length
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
    this.#hash.update(bytes)
    this.#byteCount += bytes.length
    this.#write(bytes)
  }
}

function isWorthPacking({ pages }: ChunkPages): boolean {
  return pages[0].length + (pages[1]?.length ?? 0) >= PACKED_BYTES_MIN
}

function spanOf(groups: readonly WrittenRowGroup[]): TimeSpan {
  const times = groups.map(({ chunks }) => chunks[0].bounds!)
  return {
    minNs: times.map(({ min }) => BigInt.asIntN(64, min)).reduce(earlier),
    maxNs: times.map(({ max }) => BigInt.asIntN(64, max)).reduce(later),
  }
}
