/** Finds out where the column chunks of one of our Parquet files are, which of them we can decode, and their bounds. */

import type { FileHandle } from 'node:fs/promises'
import { KERNEL_START, kernel, place, placeAfter } from './kernel/kernel.js'

/** The length of the footer, and the letters PAR1. */
const TAIL_BYTES = 8

/** See `readFooter` in the kernel. A chunk takes less room there than in the footer, but for a few. */
const CHUNK_BYTES = 64
const FOOTER_CHUNK_BYTES_MIN = 32

const BOOLEAN = 0
const INT64 = 2
const DOUBLE = 5
const BYTE_ARRAY = 6
const ZSTD = 6
/** PLAIN, PLAIN_DICTIONARY, RLE (of the bits that tell which rows have a value), DELTA_BINARY_PACKED, RLE_DICTIONARY, BYTE_STREAM_SPLIT. */
const NUMBER_ENCODINGS = maskOf([0, 2, 3, 5, 8, 9])
/** RLE, DELTA_LENGTH_BYTE_ARRAY, RLE_DICTIONARY. */
const TEXT_ENCODINGS = maskOf([3, 6, 8])
/** Longer chunks of texts would hold the event loop for more than a few milliseconds. */
const TEXT_BYTES_MAX = 2 * 2 ** 20

export interface ColumnChunks {
  /** Whether `decodeChunk` or `decodeTexts` can read all of them. */
  readonly isDecoded: boolean
  /** The first byte of each chunk, one for each row group. */
  readonly offsets: Float64Array
  readonly byteCounts: Uint32Array
  /** Of all chunks, before compression. */
  readonly unpackedByteCount: number
  /** The smallest and the largest value of each chunk, as 64 bits; null when one is not known. */
  readonly bounds: { readonly min: BigInt64Array; readonly max: BigInt64Array } | null
}

export interface FileLayout {
  readonly byteCount: number
  /** First row of each row group, and the file's row count at the end. */
  readonly groupStarts: Float64Array
  readonly columns: ReadonlyMap<string, ColumnChunks>
}

/** `byteCount`: the size of the file. */
export async function readLayout(file: FileHandle, byteCount: number): Promise<FileLayout> {
  const tail = Buffer.alloc(TAIL_BYTES)
  await file.read(tail, 0, TAIL_BYTES, byteCount - TAIL_BYTES)
  const footer = new Uint8Array(tail.readUInt32LE(0))
  await file.read(footer, 0, footer.length, byteCount - TAIL_BYTES - footer.length)
  return layoutOf(footer)
}

function layoutOf(footer: Uint8Array): FileLayout {
  const chunksAt = place(footer, KERNEL_START)
  placeAfter(chunksAt, (footer.length / FOOTER_CHUNK_BYTES_MIN) * CHUNK_BYTES)
  const chunks = new ChunkTable(chunksAt, kernel.readFooter(KERNEL_START, chunksAt))
  const names: string[] = []
  for (let chunk = 0; chunk < chunks.count && (chunk === 0 || chunks.name(chunk) !== names[0]); chunk++) {
    names.push(chunks.name(chunk))
  }
  const groupCount = names.length === 0 ? 0 : chunks.count / names.length
  const groupStarts = new Float64Array(groupCount + 1)
  for (let group = 0; group < groupCount; group++) {
    groupStarts[group + 1] = groupStarts[group] + chunks.rowCount(group * names.length)
  }
  const columns = new Map(names.map((name, i) => [name, chunks.column(i, names.length)]))
  return { byteCount: chunks.count * CHUNK_BYTES, groupStarts, columns }
}

/** What the kernel has found in a footer. Valid until the kernel is called again. */
class ChunkTable {
  readonly #view: DataView
  readonly count: number

  constructor(start: number, end: number) {
    this.#view = new DataView(kernel.memory.buffer, start, end - start)
    this.count = (end - start) / CHUNK_BYTES
  }

  rowCount(chunk: number): number {
    return Number(this.#view.getBigInt64(chunk * CHUNK_BYTES + 16, true))
  }

  name(chunk: number): string {
    const at = this.#view.getInt32(chunk * CHUNK_BYTES + 56, true)
    const length = this.#view.getInt32(chunk * CHUNK_BYTES + 60, true)
    return Buffer.from(kernel.memory.buffer, at, length).toString()
  }

  /** The chunks `first`, `first + step`, … */
  column(first: number, step: number): ColumnChunks {
    const groupCount = this.count / step
    const offsets = new Float64Array(groupCount)
    const byteCounts = new Uint32Array(groupCount)
    const min = new BigInt64Array(groupCount)
    const max = new BigInt64Array(groupCount)
    let unpackedByteCount = 0
    let isDecoded = true
    let isBounded = true
    for (let group = 0; group < groupCount; group++) {
      const at = (first + group * step) * CHUNK_BYTES
      offsets[group] = Number(this.#view.getBigInt64(at, true))
      byteCounts[group] = this.#view.getUint32(at + 8, true)
      min[group] = this.#view.getBigInt64(at + 24, true)
      max[group] = this.#view.getBigInt64(at + 32, true)
      const type = this.#view.getInt32(at + 40, true)
      const codec = this.#view.getInt32(at + 44, true)
      const encodings = this.#view.getInt32(at + 48, true)
      const unpacked = this.#view.getUint32(at + 12, true)
      unpackedByteCount += unpacked
      const isText = type === BYTE_ARRAY && unpacked <= TEXT_BYTES_MAX
      const known = isText ? TEXT_ENCODINGS : NUMBER_ENCODINGS
      isDecoded &&= codec === ZSTD && (isText || [BOOLEAN, INT64, DOUBLE].includes(type)) && (encodings & ~known) === 0
      isBounded &&= this.#view.getInt32(at + 52, true) === 1
    }
    return { isDecoded, offsets, byteCounts, unpackedByteCount, bounds: isBounded ? { min, max } : null }
  }
}

function maskOf(encodings: readonly number[]): number {
  return encodings.reduce((mask, encoding) => mask | (1 << encoding), 0)
}
