/** A growing little-endian buffer for encoders. `finish` returns a view of the written bytes. */

const GROWTH = 2
const KEPT_BYTES_MAX = 4 * 2 ** 20
/** A loop copies so many characters in the time that a call of Node's encoder takes. */
const LOOPED_LENGTH_MAX = 32

export class ByteWriter {
  #bytes: Buffer
  #view: DataView
  #at = 0

  constructor(capacity: number) {
    this.#bytes = Buffer.alloc(capacity)
    this.#view = new DataView(this.#bytes.buffer)
  }

  /** Starts again in the same memory. A buffer that a very large record has made is replaced by a smaller one. */
  clear(): void {
    this.#at = 0
    if (this.#bytes.length <= KEPT_BYTES_MAX) return
    this.#bytes = Buffer.alloc(KEPT_BYTES_MAX)
    this.#view = new DataView(this.#bytes.buffer)
  }

  get length(): number {
    return this.#at
  }

  /**
   * For loops that write many values: makes room for `byteCount` more bytes and returns the view. After writing, call
   * `skip`.
   */
  reserve(byteCount: number): DataView {
    if (this.#at + byteCount > this.#bytes.length) {
      const bytes = Buffer.alloc(Math.max(this.#bytes.length * GROWTH, this.#at + byteCount))
      bytes.set(this.#bytes.subarray(0, this.#at))
      this.#bytes = bytes
      this.#view = new DataView(bytes.buffer)
    }
    return this.#view
  }

  skip(byteCount: number): void {
    this.#at += byteCount
  }

  u8(value: number): void {
    this.reserve(1).setUint8(this.#at, value)
    this.#at += 1
  }

  u32(value: number): void {
    this.reserve(4).setUint32(this.#at, value, true)
    this.#at += 4
  }

  u64(value: bigint): void {
    this.reserve(8).setBigUint64(this.#at, value, true)
    this.#at += 8
  }

  bytes(bytes: Uint8Array): void {
    this.reserve(bytes.length)
    this.#bytes.set(bytes, this.#at)
    this.#at += bytes.length
  }

  /** Seven bits in each byte, the lowest first. `value` is a safe integer, and not negative. */
  varint(value: number): void {
    for (; value >= 0x80; value = Math.floor(value / 0x80)) this.u8((value & 0x7f) | 0x80)
    this.u8(value)
  }

  utf8(text: string): void {
    // UTF-8 takes at most three bytes per UTF-16 unit.
    this.reserve(3 * text.length)
    const isCopied = text.length <= LOOPED_LENGTH_MAX && copyAscii(text, this.#bytes, this.#at)
    this.#at += isCopied ? text.length : this.#bytes.write(text, this.#at)
  }

  /** `| length u32 | UTF-8 |` */
  text(text: string): void {
    this.u32(0)
    const start = this.#at
    this.utf8(text)
    this.#view.setUint32(start - 4, this.#at - start, true)
  }

  finish(): Uint8Array {
    return new Uint8Array(this.#bytes.buffer, 0, this.#at)
  }
}

/** Returns false when the string has other characters. The bytes are wrong then. */
function copyAscii(text: string, target: Uint8Array, start: number): boolean {
  let bits = 0
  for (let i = 0; i < text.length; i++) {
    const code = text.charCodeAt(i)
    bits |= code
    target[start + i] = code
  }
  return bits < 0x80
}
