/**
 * Remembers the fields of each measurement's lines from one request to the next: how each is spelled, its last type, and which field
 * followed it in the last line. When a client always sends the same fields in the same order, the parser finds them without a lookup.
 *
 * Shapes are only guesses, which the parser checks against the bytes. So a drop need not touch them, and they can all be forgotten when
 * they take too much memory.
 */

import type { FieldType } from '../domain/field-type.js'
import type { NewField } from '../domain/points/point-batch-builder.js'
import { KeyArena } from '../metadata/series/key-arena.js'
import { BACKSLASH, COMMA, EQUALS, NEWLINE, QUOTE, SPACE } from './bytes.js'

const SEED = 0x2545f491
const MULTIPLIER = 0x9e3779b1

/** Only the exact parser reads longer names. */
const NAME_BYTES_MAX = 8192

/** A hostile body can easily have many names with equal hashes. This limits the steps of a lookup. */
const PROBE_COUNT_MAX = 16

const NO_BUILDER = -1

/** Room for about 100,000 fields, which is more than one request may have. */
const BYTES_MAX = 16 * 2 ** 20
/** Besides the name. */
const FIELD_BYTES = 128
const SHAPE_BYTES = 256

/** The shapes of one database. */
export class LineShapes {
  readonly #byMeasurement = new Map<string, LineShape>()
  #spellings = new KeyArena()
  #byteCount = 0

  get(measurement: string): LineShape | undefined {
    return this.#byMeasurement.get(measurement)
  }

  /** Remembers how a line of the measurement spells a field. */
  learn(measurement: string, body: Uint8Array, view: DataView, field: SpelledField): void {
    if (this.#byteCount > BYTES_MAX) {
      this.#byMeasurement.clear()
      this.#spellings = new KeyArena()
      this.#byteCount = 0
    }
    let shape = this.#byMeasurement.get(measurement)
    if (shape === undefined) {
      shape = new LineShape(this.#spellings)
      this.#byMeasurement.set(measurement, shape)
      this.#byteCount += SHAPE_BYTES + measurement.length
    }
    if (shape.learn(body, view, field)) this.#byteCount += FIELD_BYTES + 2 * (field.nameEnd - field.nameStart)
  }
}

/** `[nameStart, nameEnd)` of the body, followed by `=`, spells the name. */
interface SpelledField extends NewField {
  readonly nameStart: number
  readonly nameEnd: number
}

export interface ShapeField {
  readonly name: string
  type: FieldType
  /** The name as the line spells it, with its `=`: its place in the arena, and its bytes. */
  readonly ref: number
  readonly length: number
  readonly hash: number
  next: ShapeField | null
  /** In the builder with this id, the field is the column with this index. Numbers keep no finished request in memory. */
  builderId: number
  columnIndex: number
}

export class LineShape {
  first: ShapeField | null = null
  fieldCount = 0
  /** Rows of the measurement in the last request that had any. */
  lastRowCount = 0
  readonly #spellings: KeyArena
  #slots: (ShapeField | null)[] = new Array(8).fill(null)

  constructor(spellings: KeyArena) {
    this.#spellings = spellings
  }

  /** Whether the spelling of the field starts at `pos`. `view` shows the body. */
  isSpelled(body: Uint8Array, view: DataView, pos: number, { ref, length }: ShapeField): boolean {
    return pos + length <= body.length && this.#spellings.equals(ref, length, view, pos)
  }

  /** The field whose spelling starts at `pos`, or null. */
  find(body: Uint8Array, view: DataView, pos: number): ShapeField | null {
    const end = findNameEnd(body, pos)
    if (end < 0) return null
    const hash = hashName(body, pos, end)
    const mask = this.#slots.length - 1
    for (let probe = 0; probe < PROBE_COUNT_MAX; probe++) {
      const field = this.#slots[(hash + probe) & mask]
      if (field === null) return null
      if (field.hash === hash && this.isSpelled(body, view, pos, field)) return field
    }
    return null
  }

  /** Returns true when the spelling is new. */
  learn(body: Uint8Array, view: DataView, { name, type, nameStart, nameEnd }: SpelledField): boolean {
    if (findNameEnd(body, nameStart) !== nameEnd) return false
    const known = this.find(body, view, nameStart)
    if (known !== null) {
      if (known.type !== type) known.builderId = NO_BUILDER
      known.type = type
      return false
    }
    if (this.fieldCount * 2 >= this.#slots.length) this.#grow()
    this.fieldCount++
    const ref = this.#spellings.append(body, nameStart, nameEnd + 1)
    const hash = hashName(body, nameStart, nameEnd)
    const length = nameEnd + 1 - nameStart
    this.#occupy({ name, type, ref, length, hash, next: null, builderId: NO_BUILDER, columnIndex: 0 })
    return true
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

/**
 * Position of the `=` that ends a plainly spelled name, or -1. Plain means: no newline, no quote, and a backslash only before a
 * space, comma or `=`. Only for such names do all of InfluxDB's scanners find the same end.
 */
function findNameEnd(body: Uint8Array, start: number): number {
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
