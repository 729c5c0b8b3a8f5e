/** Writes CSV into a buffer. Numbers and times go there directly, and the constant text between them is encoded once for each table. */

import { type Column, isValid } from '../../domain/columns/column.js'
import { halvesOf } from '../../domain/columns/halves-of.js'
import { TIME_BYTES_MAX, TimeText } from '../../domain/text/time-text.js'
import { writeFloat, writeInt64, writeUint64 } from '../../domain/text/write-number.js'
import { formatFloat } from '../tables/cells.js'

/** A column outside the key, and the text up to the next one. */
export interface Field {
  readonly column: Column
  readonly halves: Int32Array | null
  readonly suffix: Buffer
}

const FULL_BYTES = 64 * 1024
/** Node takes a buffer of this size from its pool. */
const FIRST_BYTES = 4000
/** A loop copies so many characters faster than a call into Node does. */
const SHORT_TEXT_MAX = 32
const NEEDS_QUOTES = /["\r\n]|^\s|^\\\.$/
const PART_OF_VALUES = /[\w.:+-]/

const ONE_VALUE = new BigInt64Array(1)
const ONE_TIME = fieldOf({ type: 'time', values: ONE_VALUE, validity: null }, Buffer.alloc(0))

export function fieldOf(column: Column, suffix: Buffer): Field {
  return {
    column,
    halves:
      column.type === 'integer' || column.type === 'unsigned' || column.type === 'time'
        ? halvesOf(column.values)
        : null,
    suffix,
  }
}

export class CsvWriter {
  readonly #delimiter: string
  readonly #quotesValues: boolean
  readonly #times: TimeText[] = []
  #bytes = Buffer.allocUnsafe(FIRST_BYTES)
  #at = 0

  constructor(delimiter: string) {
    this.#delimiter = delimiter
    this.#quotesValues = PART_OF_VALUES.test(delimiter)
  }

  get isFull(): boolean {
    return this.#at >= FULL_BYTES
  }

  /** The caller owns the result. */
  take(): Buffer {
    const taken = this.#bytes.subarray(0, this.#at)
    this.#bytes = this.#bytes.subarray(this.#at)
    this.#at = 0
    return taken
  }

  quote(text: string): string {
    return NEEDS_QUOTES.test(text) || text.includes(this.#delimiter)
      ? `"${text.replaceAll('"', '""').replace(/\r?\n/g, '\r\n')}"`
      : text
  }

  line(cells: readonly string[]): void {
    this.text(`${cells.map((cell) => this.quote(cell)).join(this.#delimiter)}\r\n`)
  }

  /** Each column keeps the text of its last day. */
  time(timeNs: bigint, columnIndex: number): void {
    ONE_VALUE[0] = timeNs
    this.#cell(ONE_TIME, 0, this.#timesOf(columnIndex))
  }

  /** Writes the text as it is, without quotes. */
  text(text: string): void {
    this.#reserve(3 * text.length)
    const bytes = this.#bytes
    const at = this.#at
    let count = 0
    if (text.length <= SHORT_TEXT_MAX)
      for (; count < text.length && text.charCodeAt(count) < 0x80; count++) bytes[at + count] = text.charCodeAt(count)
    this.#at += count === text.length ? count : bytes.write(text, at)
  }

  /** Writes rows until the buffer is full. Returns the next row. */
  rows(prefix: Buffer, fields: readonly Field[], from: number, to: number): number {
    const last = fields.length - 1
    // One copy ends a row and begins the next one.
    const between = last < 0 || to - from < 2 ? null : Buffer.concat([fields[last].suffix, prefix])
    let row = from
    for (; row < to && !this.isFull; row++) {
      if (between === null || row === from) this.#copy(prefix)
      for (let i = 0; i <= last; i++) {
        const field = fields[i]
        if (isValid(field.column.validity, row)) this.#cell(field, row, this.#timesOf(i))
        this.#copy(i === last && between !== null ? between : field.suffix)
      }
    }
    if (between !== null && row > from) this.#at -= prefix.length
    return row
  }

  #timesOf(columnIndex: number): TimeText {
    while (this.#times.length <= columnIndex) this.#times.push(new TimeText())
    return this.#times[columnIndex]
  }

  #cell({ column, halves }: Field, row: number, times: TimeText): void {
    this.#reserve(TIME_BYTES_MAX)
    const at = this.#at
    if (halves !== null) {
      const low = halves[2 * row] >>> 0
      const high = halves[2 * row + 1]
      if (column.type === 'time') this.#at = times.write(this.#bytes, at, low, high)
      else
        this.#at =
          column.type === 'integer'
            ? writeInt64(this.#bytes, at, low, high)
            : writeUint64(this.#bytes, at, low, high >>> 0)
    } else if (column.type === 'float') {
      const value = column.values[row]
      if (value === 0 || (Math.abs(value) >= 1e-6 && Math.abs(value) < 1e21))
        this.#at = writeFloat(this.#bytes, at, value)
      else this.text(formatFloat(value))
    } else this.text(column.type === 'string' ? this.quote(column.values[row]) : String(column.values[row] !== 0))
    if (!this.#quotesValues || column.type === 'string') return
    const written = this.#bytes.toString('latin1', at, this.#at)
    this.#at = at
    this.text(this.quote(written))
  }

  #copy(bytes: Buffer): void {
    this.#reserve(bytes.length)
    if (bytes.length === 1) this.#bytes[this.#at] = bytes[0]
    else this.#bytes.set(bytes, this.#at)
    this.#at += bytes.length
  }

  #reserve(byteCount: number): void {
    if (this.#at + byteCount <= this.#bytes.length) return
    const larger = Buffer.allocUnsafe(Math.max(FULL_BYTES + FIRST_BYTES, 2 * this.#at + byteCount))
    this.#bytes.copy(larger, 0, 0, this.#at)
    this.#bytes = larger
  }
}
