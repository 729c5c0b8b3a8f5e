/**
 * Remembers the fields of a measurement's lines in one request: how each is spelled, and which field followed it in the last
 * line. When a client always sends the same fields in the same order, the parser finds them without a lookup.
 */

import { haveSameBytes } from '../domain/collections/have-same-bytes.js'
import type { ColumnBuilder, MeasurementBuilder } from '../domain/points/point-batch-builder.js'
import { BACKSLASH, COMMA, EQUALS, NEWLINE, QUOTE, SPACE } from './bytes.js'

const SEED = 0x2545f491
const MULTIPLIER = 0x9e3779b1

/** Only the exact parser reads longer names. */
const NAME_BYTES_MAX = 8192

/** A hostile body can easily have many names with equal hashes. This limits the steps of a lookup. */
const PROBE_COUNT_MAX = 16

export class ShapeField {
  /** The name as the line spells it, with its `=`. */
  readonly spelling: Uint8Array
  readonly view: DataView
  readonly hash: number
  column: ColumnBuilder
  next: ShapeField | null = null

  constructor(spelling: Uint8Array, hash: number, column: ColumnBuilder) {
    this.spelling = spelling
    this.view = new DataView(spelling.buffer, spelling.byteOffset, spelling.length)
    this.hash = hash
    this.column = column
  }
}

export class LineShape {
  readonly builder: MeasurementBuilder
  first: ShapeField | null = null
  /** Columns that the current line has set so far. Giving up the line clears them. */
  readonly touched: ColumnBuilder[] = []
  #count = 0
  #slots: (ShapeField | null)[] = new Array(32).fill(null)

  constructor(builder: MeasurementBuilder) {
    this.builder = builder
  }

  /** The field whose spelling starts at `pos`, or null. */
  find(body: Uint8Array, pos: number): ShapeField | null {
    const end = nameEnd(body, pos)
    if (end < 0) return null
    const hash = hashName(body, pos, end)
    const mask = this.#slots.length - 1
    for (let probe = 0; probe < PROBE_COUNT_MAX; probe++) {
      const field = this.#slots[(hash + probe) & mask]
      if (field === null) return null
      if (field.hash === hash && startsWith(body, pos, field.spelling)) return field
    }
    return null
  }

  /** Remembers that `body[start, end)`, followed by `=`, names this column. */
  learn(body: Uint8Array, start: number, end: number, column: ColumnBuilder): void {
    if (nameEnd(body, start) !== end) return
    const field = this.find(body, start)
    if (field !== null) {
      field.column = column
      return
    }
    if (this.#count * 2 >= this.#slots.length) this.#grow()
    this.#count++
    this.#occupy(new ShapeField(new Uint8Array(body.subarray(start, end + 1)), hashName(body, start, end), column))
  }

  #occupy(field: ShapeField): void {
    const mask = this.#slots.length - 1
    for (let probe = 0; probe < PROBE_COUNT_MAX; probe++) {
      const slot = (field.hash + probe) & mask
      if (this.#slots[slot] !== null) continue
      this.#slots[slot] = field
      return
    }
  }

  #grow(): void {
    const old = this.#slots
    this.#slots = new Array(old.length * 2).fill(null)
    for (const field of old) if (field !== null) this.#occupy(field)
  }
}

export function startsWith(body: Uint8Array, pos: number, spelling: Uint8Array): boolean {
  for (let i = 0; i < spelling.length; i++) if (body[pos + i] !== spelling[i]) return false
  return true
}

/** As `startsWith`, but faster. `view` shows the body. */
export function isSpelled(body: Uint8Array, view: DataView, pos: number, field: ShapeField): boolean {
  const { length } = field.spelling
  return pos + length <= body.length && haveSameBytes(field.view, 0, view, pos, length)
}

/**
 * Position of the `=` that ends a plainly spelled name, or -1. Plain means: no newline, no quote, and a backslash only before a
 * space, comma or `=`. Only for such names do all of InfluxDB's scanners find the same end.
 */
function nameEnd(body: Uint8Array, start: number): number {
  const limit = Math.min(body.length, start + NAME_BYTES_MAX)
  for (let pos = start; pos < limit; pos++) {
    const byte = body[pos]
    if (byte === EQUALS) return pos === start ? -1 : pos
    if (byte === SPACE || byte === COMMA || byte === NEWLINE || byte === QUOTE) return -1
    if (byte === BACKSLASH) {
      const escaped = body[++pos]
      if (escaped !== SPACE && escaped !== COMMA && escaped !== EQUALS) return -1
    }
  }
  return -1
}

function hashName(body: Uint8Array, start: number, end: number): number {
  let hash = SEED
  for (let pos = start; pos < end; pos++) hash = Math.imul(hash ^ body[pos], MULTIPLIER)
  return (hash ^ (hash >>> 15)) & 0x3fffffff
}
