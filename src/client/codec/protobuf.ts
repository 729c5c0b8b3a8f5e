/**
 * The wire format of Protocol Buffers, as far as Prometheus and InfluxDB use it. A message is a list of fields, each `| key varint | value |`. The key
 * is the number of the field, and in its low three bits the wire type.
 */

import { HyperbyteError } from '../../engine/client.ts'

const [VARINT, FIXED_64, DELIMITED, FIXED_32] = [0, 1, 2, 5]

export const integerKey = (field: number): number => (field << 3) | VARINT
export const doubleKey = (field: number): number => (field << 3) | FIXED_64
/** The key of a field that holds a string or a message. */
export const bytesKey = (field: number): number => (field << 3) | DELIMITED

/** Every method throws `invalid` when the bytes are not what it reads. */
export class ProtobufReader {
  pos = 0
  readonly #bytes: Buffer
  /** The offset at which the current message ends. */
  #end: number
  readonly #fault: string

  /** `fault` is the text of the error. */
  constructor(bytes: Buffer, fault = 'the body is not a Snappy-compressed protobuf message') {
    this.#fault = fault
    this.#bytes = bytes
    this.#end = bytes.length
  }

  /** The key of the next field; 0 at the end of the message. */
  key(): number {
    if (this.pos === this.#end) return 0
    const key = this.integer()
    if (key < 8 || key >= 2 ** 31) throw this.#damaged()
    return key
  }

  /** A signed 64-bit integer, exact up to 2^53. */
  integer(): number {
    let low = 0
    let high = 0
    for (let shift = 0; shift < 70; shift += 7) {
      const byte = this.#bytes[this.#take(1)]
      const bits = byte & 0x7f
      if (shift < 32) low |= bits << shift
      if (shift >= 28) high |= shift === 28 ? bits >>> 4 : bits << (shift - 32)
      if (byte < 0x80) return high * 2 ** 32 + (low >>> 0)
    }
    throw this.#damaged()
  }

  /** A signed 64-bit integer, exact. */
  bigint(): bigint {
    let value = 0n
    for (let shift = 0n; shift < 70n; shift += 7n) {
      const byte = this.#bytes[this.#take(1)]
      value |= BigInt(byte & 0x7f) << shift
      if (byte < 0x80) return BigInt.asIntN(64, value)
    }
    throw this.#damaged()
  }

  double(): number {
    return this.#bytes.readDoubleLE(this.#take(8))
  }

  /** Passes a string. Returns where it starts; it ends at `pos`. */
  span(): number {
    return this.#take(this.integer())
  }

  string(): string {
    return this.#bytes.toString('utf8', this.span(), this.pos)
  }

  /** Begins a nested message. When `key` has returned 0, pass the result to `leave`. */
  enter(): number {
    const outerEnd = this.#end
    const start = this.span()
    this.#end = this.pos
    this.pos = start
    return outerEnd
  }

  leave(outerEnd: number): void {
    this.#end = outerEnd
  }

  skip(key: number): void {
    const type = key & 7
    if (type === VARINT) this.integer()
    else if (type === DELIMITED) this.span()
    else if (type === FIXED_64 || type === FIXED_32) this.#take(type === FIXED_64 ? 8 : 4)
    else throw this.#damaged()
  }

  #take(count: number): number {
    if (count < 0 || count > this.#end - this.pos) throw this.#damaged()
    this.pos += count
    return this.pos - count
  }

  #damaged(): HyperbyteError {
    return new HyperbyteError('invalid', this.#fault)
  }
}

/** Each occurrence of a field with bytes, a string or a message. `fault` is the text of the error. */
export function partsOf(message: Buffer, field: number, fault?: string): Buffer[] {
  const reader = new ProtobufReader(message, fault)
  const parts: Buffer[] = []
  for (let key = reader.key(); key !== 0; key = reader.key()) {
    if (key === bytesKey(field)) parts.push(message.subarray(reader.span(), reader.pos))
    else reader.skip(key)
  }
  return parts
}

/** `value`: a safe integer. Needs room for 10 bytes; returns the position after it. */
export function putVarint(out: Buffer, start: number, value: number): number {
  let at = start
  let low = value >>> 0
  let high = Math.floor(value / 2 ** 32) >>> 0
  while (high > 0 || low >= 0x80) {
    out[at++] = low | 0x80
    low = ((low >>> 7) | (high << 25)) >>> 0
    high >>>= 7
  }
  out[at] = low
  return at + 1
}

/** A field with a string or a message, which is given in pieces. Returns pieces too, so that nesting copies nothing. */
export function delimited(field: number, pieces: readonly Buffer[]): Buffer[] {
  const head = Buffer.allocUnsafe(15)
  const length = pieces.reduce((sum, piece) => sum + piece.length, 0)
  return [head.subarray(0, putVarint(head, putVarint(head, 0, bytesKey(field)), length)), ...pieces]
}
