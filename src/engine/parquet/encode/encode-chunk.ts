/**
 * Encodes a column chunk as uncompressed pages: a data page of version 1, and before it a dictionary page if the kernel chooses one.
 *
 *   | length u32 | which rows have a value, as bits or runs | the values that are there |
 */

import { ByteWriter } from '../../domain/collections/byte-writer.js'
import type { ColumnType } from '../../domain/columns/column.js'
import { NUMBERED_TYPES } from '../../domain/points/shape.js'
import { KERNEL_START, kernel, kernelBytes, place, placeAfter, placeValues } from '../../kernel/kernel.js'

export type ChunkKind = ColumnType | 'series'

export interface ChunkValues {
  readonly rowCount: number
  /** Of the rows that have a value. */
  readonly valueCount: number
  /** Is read only when some row has no value. */
  readonly validity: Uint32Array
  /** Two words for each value: its bits, or for a string its start in `texts` and its length. */
  readonly halves: Int32Array
  /** Several values may refer to the same bytes. */
  readonly texts: Uint8Array
}

export interface ChunkPages {
  readonly encoding: number
  readonly rowCount: number
  readonly nullCount: number
  /** 0 = there is no dictionary. */
  readonly entryCount: number
  /** The dictionary, if there is one, and the data. */
  readonly pages: readonly Uint8Array[]
  /** The bits of the smallest and of the largest number. */
  readonly bounds: { readonly min: bigint; readonly max: bigint } | null
}

/** By their numbers in the kernel, which begin with 1. */
const KINDS: readonly ChunkKind[] = [...NUMBERED_TYPES, 'time', 'series']
const RESULT_BYTES = 32
const TEXTS = KERNEL_START + RESULT_BYTES

/** With more rows for each value, runs are shorter than a bit for each row, and faster to compress and to read. */
const PACKED_ROWS_PER_VALUE_MAX = 48

const levels = new ByteWriter(4096)

/** Overwrites `halves`. */
export function encodeChunk(kind: ChunkKind, chunk: ChunkValues): ChunkPages {
  const { rowCount, valueCount, halves } = chunk
  let textBytes = 0
  if (kind === 'string') {
    for (let at = 0; at < 2 * valueCount; at += 2) {
      halves[at] += TEXTS
      textBytes += halves[at + 1]
    }
  }
  const values = kind === 'string' ? place(chunk.texts, TEXTS) : TEXTS
  const work = placeValues(halves, 0, 2 * valueCount, values)
  const target = placeAfter(work, 26 * valueCount + 64)
  placeAfter(target, 16 * valueCount + textBytes + 2048)
  kernel.encodeChunk(KINDS.indexOf(kind) + 1, values, valueCount, work, target, KERNEL_START)

  const memory = kernelBytes()
  const result = new DataView(memory.buffer, KERNEL_START, RESULT_BYTES)
  const [entryCount, dataStart] = [result.getUint32(4, true), result.getUint32(8, true)]
  const data = Buffer.concat([encodeLevels(chunk), memory.subarray(dataStart, result.getUint32(12, true))])
  const hasBounds = valueCount > 0 && kind !== 'string' && kind !== 'boolean'
  return {
    encoding: result.getUint32(0, true),
    rowCount,
    nullCount: rowCount - valueCount,
    entryCount,
    pages: entryCount === 0 ? [data] : [Buffer.from(memory.subarray(target, dataStart)), data],
    bounds: hasBounds ? { min: result.getBigUint64(16, true), max: result.getBigUint64(24, true) } : null,
  }
}

function encodeLevels({ rowCount, valueCount, validity }: ChunkValues): Uint8Array {
  levels.clear()
  levels.u32(0)
  if (valueCount === rowCount || valueCount === 0) {
    writeRun(rowCount, valueCount === 0 ? 0 : 1)
  } else if (rowCount > PACKED_ROWS_PER_VALUE_MAX * valueCount) {
    writeRuns(validity, rowCount)
  } else {
    const byteCount = Math.ceil(rowCount / 8)
    levels.varint(2 * byteCount + 1)
    levels.bytes(new Uint8Array(validity.buffer, validity.byteOffset, byteCount))
  }
  levels.reserve(0).setUint32(0, levels.length - 4, true)
  return levels.finish()
}

function writeRuns(validity: Uint32Array, rowCount: number): void {
  let start = 0
  let level = 0
  for (let word = 0; 32 * word < rowCount; word++) {
    // Each of these bits differs from the one before it.
    for (let edges = validity[word] ^ ((validity[word] << 1) | level); edges !== 0; edges &= edges - 1) {
      const row = Math.min(rowCount, 32 * word + 31 - Math.clz32(edges & -edges))
      writeRun(row - start, level)
      start = row
      level ^= 1
    }
  }
  writeRun(rowCount - start, level)
}

function writeRun(length: number, level: number): void {
  if (length === 0) return
  levels.varint(2 * length)
  levels.u8(level)
}
