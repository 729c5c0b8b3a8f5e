/** Compresses the pages of a column chunk, and writes each after its header. */

import { snappyCompress } from 'hyparquet-writer/src/snappy.js'
import type { ByteWriter } from '../../domain/collections/byte-writer.js'
import type { Compression } from '../compression.js'
import { CODEC, ENCODING, PAGE_KIND } from '../format.js'
import { openCodecs } from '../open-codecs.js'
import type { ChunkPages } from './encode-pages.js'
import { ThriftWriter } from './thrift-writer.js'

/** What the footer says about a chunk. Offsets count from the start of the file. */
export interface WrittenChunk extends Pick<ChunkPages, 'encoding' | 'nullCount' | 'bounds'> {
  readonly codec: number
  readonly offset: number
  /** After `offset` when the chunk begins with a dictionary. */
  readonly dataOffset: number
  readonly byteCount: number
  readonly unpackedByteCount: number
}

/** A smaller chunk stays as it is: Zstandard would save a few bytes, and takes some microseconds for each call. */
const PACKED_BYTES_MIN = 256
/** The event loop waits for each page, so it gets no higher level. */
const ZSTD_LEVEL_MAX = 3

export interface Packer {
  readonly codec: number
  /** The result is valid until the next call of any codec. */
  pack(bytes: Uint8Array): Uint8Array
}

export async function openPacker({ codec, level }: Compression): Promise<Packer> {
  if (codec === 'snappy') return { codec: CODEC.snappy, pack: snappyCompress }
  const { packZstd } = await openCodecs()
  return { codec: CODEC.zstd, pack: (bytes) => packZstd(bytes, Math.min(level, ZSTD_LEVEL_MAX)) }
}

export function writeChunk(file: ByteWriter, pages: ChunkPages, rowCount: number, packer: Packer): WrittenChunk {
  const { dictionary, data, encoding, nullCount, bounds } = pages
  const isPacked = data.length + (dictionary?.bytes.length ?? 0) >= PACKED_BYTES_MIN
  const thrift = new ThriftWriter(file)
  let savedBytes = 0
  const writePage = (kind: number, bytes: Uint8Array, writeHeader: () => void): void => {
    const packed = isPacked ? packer.pack(bytes) : bytes
    thrift.message(() => {
      thrift.i32(1, kind)
      thrift.i32(2, bytes.length)
      thrift.i32(3, packed.length)
      thrift.struct(kind === PAGE_KIND.data ? 5 : 7, writeHeader)
    })
    file.bytes(packed)
    savedBytes += bytes.length - packed.length
  }
  const offset = file.length
  if (dictionary !== null) {
    writePage(PAGE_KIND.dictionary, dictionary.bytes, () => {
      thrift.i32(1, dictionary.entryCount)
      thrift.i32(2, ENCODING.plain)
    })
  }
  const dataOffset = file.length
  writePage(PAGE_KIND.data, data, () => {
    thrift.i32(1, rowCount)
    thrift.i32(2, encoding)
    thrift.i32(3, ENCODING.rle)
    thrift.i32(4, ENCODING.rle)
  })
  const byteCount = file.length - offset
  const codec = isPacked ? packer.codec : CODEC.uncompressed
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
