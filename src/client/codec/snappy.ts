/**
 * Snappy's block format: `| length varint | element … |`. The low two bits of an element's first byte say whether it is a literal, or a
 * copy of earlier bytes with an offset of 1, 2 or 4 bytes.
 *
 * The decoder that reads our Parquet files trusts its input: a literal with a length above 2^31 makes it loop forever. This one reads
 * the bodies of clients.
 */

import { HyperbyteError } from '../../engine/client.js'
import { ProtobufReader, putVarint } from './protobuf.js'

const [LITERAL, COPY_1, COPY_2] = [0, 1, 2]
/** Three bytes make at most 64. */
const INFLATION_MAX = 22
const COPY_BYTES_MAX = 64
const OFFSET_MAX = 0xffff
const HASH_BITS = 14

/** Throws `invalid`, and `body-too-large` before it allocates more than `bytesMax`. */
export function decodeSnappy(packed: Buffer, bytesMax: number): Buffer {
  const head = new ProtobufReader(packed)
  const length = packed.length === 0 ? -1 : head.integer()
  if (length < 0 || length > packed.length * INFLATION_MAX) throw corrupt()
  if (length > bytesMax) throw new HyperbyteError('body-too-large', 'Request Entity Too Large')
  const out = Buffer.allocUnsafe(length)
  let at = 0
  for (let pos = head.pos; pos < packed.length; ) {
    const kind = packed[pos] & 3
    const high = packed[pos++] >>> 2
    const extraCount = extraCountOf(kind, high)
    if (pos + extraCount > packed.length) throw corrupt()
    const extra = extraCount === 0 ? high : packed.readUIntLE(pos, extraCount)
    pos += extraCount
    const count = countOf(kind, high, extra)
    const end = at + count
    if (end > length) throw corrupt()
    if (kind === LITERAL) {
      if (pos + count > packed.length) throw corrupt()
      while (at < end) out[at++] = packed[pos++]
    } else {
      const offset = kind === COPY_1 ? ((high >>> 3) << 8) | extra : extra
      if (offset === 0 || offset > at) throw corrupt()
      for (; at < end; at++) out[at] = out[at - offset]
    }
  }
  if (at !== length) throw corrupt()
  return out
}

/** Whether the bytes start with all elements of a block. It does not check what they copy. */
export function startsWithSnappy(bytes: Buffer): boolean {
  let pos = bytes.subarray(0, 5).findIndex((byte) => byte < 0x80) + 1
  if (pos === 0) return false
  let missing = new ProtobufReader(bytes).integer()
  while (missing > 0 && pos < bytes.length) {
    const kind = bytes[pos] & 3
    const high = bytes[pos++] >>> 2
    const extraCount = extraCountOf(kind, high)
    if (pos + extraCount > bytes.length) return false
    const count = countOf(kind, high, extraCount === 0 ? high : bytes.readUIntLE(pos, extraCount))
    pos += extraCount + (kind === LITERAL ? count : 0)
    missing -= count
  }
  return missing === 0 && pos <= bytes.length
}

/** The bytes after the first one of an element, with a literal's length or a copy's offset. */
function extraCountOf(kind: number, high: number): number {
  return kind === LITERAL ? Math.max(0, high - 59) : 1 << (kind - 1)
}

/** The bytes that an element makes. */
function countOf(kind: number, high: number, extra: number): number {
  return kind === LITERAL ? extra + 1 : kind === COPY_1 ? (high & 7) + 4 : high + 1
}

function corrupt(): HyperbyteError {
  return new HyperbyteError('invalid', 'snappy: corrupt input')
}

export function encodeSnappy(bytes: Buffer): Buffer {
  // A literal costs up to five bytes more than it has, and the copy after it saves at least one.
  const out = Buffer.allocUnsafe(32 + bytes.length + Math.ceil(bytes.length / 6))
  const lastSeen = new Int32Array(1 << HASH_BITS)
  let at = putVarint(out, 0, bytes.length)
  let literalStart = 0
  for (let pos = 1; pos + 4 <= bytes.length; ) {
    const word = bytes.readInt32LE(pos)
    const hash = Math.imul(word, 0x1e35a7bd) >>> (32 - HASH_BITS)
    const offset = pos - lastSeen[hash]
    lastSeen[hash] = pos
    if (offset > OFFSET_MAX || bytes.readInt32LE(pos - offset) !== word) {
      pos++
      continue
    }
    let count = 4
    while (count < COPY_BYTES_MAX && pos + count < bytes.length && bytes[pos + count] === bytes[pos + count - offset])
      count++
    at = putLiteral(out, at, bytes, literalStart, pos)
    out[at] = ((count - 1) << 2) | COPY_2
    at = out.writeUInt16LE(offset, at + 1)
    literalStart = pos += count
  }
  return out.subarray(0, putLiteral(out, at, bytes, literalStart, bytes.length))
}

function putLiteral(out: Buffer, start: number, bytes: Buffer, from: number, to: number): number {
  if (from === to) return start
  const isShort = to - from <= 60
  out[start] = (isShort ? to - from - 1 : 63) << 2
  let at = isShort ? start + 1 : out.writeUInt32LE(to - from - 1, start + 1)
  for (let pos = from; pos < to; pos++) out[at++] = bytes[pos]
  return at
}
