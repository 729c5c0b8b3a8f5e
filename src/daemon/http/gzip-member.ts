/**
 * Compresses the pieces of a response to one gzip member (RFC 1952). Its blocks of DEFLATE do not depend on each other, so text that was
 * compressed for an earlier response goes in as it is. Such text leaves a gap of zeros in its piece.
 *
 *     | header | block … | empty final block | crc32 u32 | length u32 |
 */

import { crc32 } from 'node:zlib'
import { DEFLATE_BYTES_MAX, deflateBlock } from '../../engine/index.js'
import { ByteWriter, type DeflatedText, type Piece } from './encode/byte-writer.js'

/** DEFLATE, no name, no time, the fastest algorithm, Unix. */
const HEADER = Uint8Array.of(0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 4, 3)
const FINAL_BLOCK = Uint8Array.of(3, 0)

/** `text` has 1 to `DEFLATE_BYTES_MAX` bytes. The result shares no memory with it. */
export function deflateText(text: Uint8Array): DeflatedText {
  const crcChange = crc32(text) ^ crc32(Buffer.allocUnsafe(text.length).fill(0))
  return { block: deflateBlock(text).slice(), length: text.length, crcChange }
}

export class GzipMember {
  readonly #packed = new ByteWriter()
  #crc = 0
  #length = 0
  #hasHeader = false

  /** Returns the next bytes of the member. The piece is not needed afterwards. */
  pack(piece: Piece, isLast: boolean): Buffer {
    const packed = this.#packed
    if (!this.#hasHeader) packed.copy(HEADER)
    this.#hasHeader = true
    let at = 0
    for (const { start, text } of piece.gaps ?? []) {
      this.#deflate(piece, at, start)
      packed.copy(text.block)
      this.#crc = (crc32(piece.subarray(at, start + text.length), this.#crc) ^ text.crcChange) >>> 0
      at = start + text.length
    }
    this.#deflate(piece, at, piece.length)
    // zlib takes an empty array without memory for a request to start again.
    if (at < piece.length) this.#crc = crc32(piece.subarray(at), this.#crc)
    this.#length = (this.#length + piece.length) >>> 0
    if (isLast) this.#writeTrailer()
    return packed.take()
  }

  #deflate(piece: Buffer, start: number, end: number): void {
    for (let at = start; at < end; at += DEFLATE_BYTES_MAX)
      this.#packed.copy(deflateBlock(piece.subarray(at, Math.min(end, at + DEFLATE_BYTES_MAX))))
  }

  #writeTrailer(): void {
    const packed = this.#packed
    packed.copy(FINAL_BLOCK)
    packed.reserve(8)
    packed.length = packed.bytes.writeUInt32LE(this.#length, packed.bytes.writeUInt32LE(this.#crc, packed.length))
  }
}
