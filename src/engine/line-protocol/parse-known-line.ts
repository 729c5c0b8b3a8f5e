/**
 * The fast parser. It reads lines whose series key and fields were spelled the same way before, whose values have the types of
 * their columns, and which use only simple syntax. It writes values from bytes into columns and allocates only strings. For any
 * other line it clears what it has set and leaves the line to the exact parser, the only place that knows all of InfluxDB's
 * rules.
 *
 * Every scan here stops at a newline, so a newline must follow somewhere in the body.
 */

import { haveSameBytes } from '../domain/collections/have-same-bytes.js'
import { splitInteger } from '../domain/columns/halves-of.js'
import type { ColumnBuilder } from '../domain/points/point-batch-builder.js'
import { floorToInterval } from '../domain/time-range.js'
import type { MemorySeriesTable } from '../metadata/series/memory-series-table.js'
import { BodyStrings } from './body-strings.js'
import { BACKSLASH, COMMA, LOWER_I, LOWER_U, MINUS, NEWLINE, NINE, QUOTE, SPACE, ZERO } from './bytes.js'
import { isSpelled, type LineShape, type ShapeField, startsWith } from './line-shape.js'
import { parseFloatSimple, parseInt64Halves } from './parse-decimal.js'
import { scanSpelling } from './scan-spelling.js'

/** The state that all lines of one body share. */
export class LineContext {
  readonly body: Buffer
  readonly view: DataView
  readonly table: MemorySeriesTable
  readonly strings: BodyStrings
  readonly nanosecondsPerUnit: bigint
  #nowNs: bigint
  #defaultTimestamp: Int32Array | null = null
  /** By measurement number. */
  readonly shapes = new Map<number, LineShape>()
  lastShape: LineShape | null = null
  lastMeasurement = -1
  /** Result of `scanSpelling`. */
  hash = 0
  /** The timestamp of the previous line: the position of its text, with the newline, and its value. */
  timeStart = 0
  timeLength = 0
  readonly timestamp = new Int32Array(2)

  constructor(body: Buffer, table: MemorySeriesTable, nanosecondsPerUnit: bigint, nowNs: bigint) {
    this.body = body
    this.view = new DataView(body.buffer, body.byteOffset, body.length)
    this.table = table
    this.strings = new BodyStrings(body)
    this.nanosecondsPerUnit = nanosecondsPerUnit
    this.#nowNs = nowNs
  }

  /** For lines without a timestamp, as two 32-bit halves. */
  get defaultTimestamp(): Int32Array {
    this.#defaultTimestamp ??= splitInteger(floorToInterval(this.#nowNs, this.nanosecondsPerUnit))
    return this.#defaultTimestamp
  }

  setNow(nowNs: bigint): void {
    this.#nowNs = nowNs
    this.#defaultTimestamp = null
  }
}

/**
 * Commits the row and returns the start of the next line. -1: only the exact parser can read the line, and nothing has
 * changed.
 */
export function parseKnownLine(context: LineContext, start: number): number {
  const { body, view } = context
  const { spellings } = context.table
  let keyEnd = start + spellings.expectedLength
  let ordinal = keyEnd < body.length && body[keyEnd] === SPACE ? spellings.findExpected(view, start) : -1
  if (ordinal < 0) {
    keyEnd = scanSpelling(context, body, view, start)
    if (keyEnd < 0) return -1
    ordinal = spellings.find(context.hash, view, start, keyEnd - start)
    if (ordinal < 0) return -1
  }
  const shape = shapeOf(context, ordinal)
  if (shape === null || shape.builder.rowCount === shape.builder.rowCapacity) return -1

  const { builder, touched } = shape
  const row = builder.rowCount
  let touchedCount = 0
  let previous: ShapeField | null = null
  let pos = keyEnd + 1
  for (;;) {
    let field: ShapeField | null = previous === null ? shape.first : previous.next
    if (field === null || !isSpelled(body, view, pos, field)) {
      field = shape.find(body, pos)
      if (field === null) return giveUp(touched, touchedCount, row)
      if (previous === null) shape.first = field
      else previous.next = field
    }
    const { column } = field
    pos = parseValue(context, column, row, pos + field.spelling.length)
    if (pos < 0) return giveUp(touched, touchedCount, row)
    if (column.validity === null && column.denseCount === row) column.denseCount = row + 1
    else column.markSparse(row, builder.rowCapacity)
    touched[touchedCount++] = column
    previous = field
    const delimiter = body[pos]
    if (delimiter !== COMMA) break
    pos++
  }

  let timestamp: Int32Array = context.timestamp
  if (body[pos] === SPACE) {
    pos = parseTimestampText(context, pos + 1)
    if (pos < 0) return giveUp(touched, touchedCount, row)
  } else if (body[pos] === NEWLINE) timestamp = context.defaultTimestamp
  else return giveUp(touched, touchedCount, row)
  builder.commitRow(ordinal, timestamp[0], timestamp[1])
  return pos + 1
}

function shapeOf(context: LineContext, ordinal: number): LineShape | null {
  const measurement = context.table.measurementNumberOf(ordinal)
  if (measurement === context.lastMeasurement) return context.lastShape
  const shape = context.shapes.get(measurement) ?? null
  context.lastMeasurement = measurement
  context.lastShape = shape
  return shape
}

function giveUp(touched: readonly ColumnBuilder[], count: number, row: number): -1 {
  for (let i = 0; i < count; i++) touched[i].clearValue(row)
  return -1
}

/** Position after the value, or -1. The caller checks the byte that follows. */
function parseValue(context: LineContext, column: ColumnBuilder, row: number, start: number): number {
  const { body } = context
  switch (column.type) {
    case 'integer': {
      const end = parseInt64Halves(column.halves, 2 * row, body, start)
      return end >= 0 && body[end] === LOWER_I ? end + 1 : -1
    }
    case 'float': {
      const end = parseFloatSimple(column.floats, row, body, start)
      return end >= 0 ? end : parseFloatText(column.floats, row, body, start)
    }
    case 'unsigned': {
      if (body[start] === MINUS) return -1
      const end = parseInt64Halves(column.halves, 2 * row, body, start)
      return end >= 0 && body[end] === LOWER_U ? end + 1 : -1
    }
    case 'string':
      return parsePlainString(context, column, row, start)
    case 'boolean':
      return parseBoolean(column.booleans, row, body, start)
  }
}

/** Converts a float with `Number`, because it has too many digits for `parseFloatSimple`. */
function parseFloatText(floats: Float64Array, row: number, body: Buffer, start: number): number {
  let pos = start
  if (body[pos] === MINUS) pos++
  let digitCount = 0
  let dotCount = 0
  for (; ; pos++) {
    const byte = body[pos]
    if (byte >= ZERO && byte <= NINE) digitCount++
    else if (byte === 0x2e) dotCount++
    else break
  }
  if (digitCount === 0 || dotCount > 1) return -1
  const value = Number(body.toString('latin1', start, pos))
  if (!Number.isFinite(value)) return -1
  floats[row] = value
  return pos
}

function parsePlainString(context: LineContext, column: ColumnBuilder, row: number, start: number): number {
  const { body } = context
  if (body[start] !== QUOTE) return -1
  let pos = start + 1
  for (; ; pos++) {
    const byte = body[pos]
    if (byte === QUOTE) break
    if (byte === BACKSLASH || byte === NEWLINE) return -1
  }
  column.setString(row, context.strings.read(start + 1, pos))
  return pos + 1
}

const TRUE_TEXTS = ['true', 'True', 'TRUE', 't', 'T'].map((text) => Buffer.from(text))
const FALSE_TEXTS = ['false', 'False', 'FALSE', 'f', 'F'].map((text) => Buffer.from(text))

function parseBoolean(booleans: Uint8Array, row: number, body: Uint8Array, start: number): number {
  for (const text of TRUE_TEXTS) {
    if (!startsWith(body, start, text)) continue
    booleans[row] = 1
    return start + text.length
  }
  for (const text of FALSE_TEXTS) {
    if (!startsWith(body, start, text)) continue
    booleans[row] = 0
    return start + text.length
  }
  return -1
}

/** Puts the timestamp into the context and returns the position of the newline after it; -1 for anything unusual. */
function parseTimestampText(context: LineContext, start: number): number {
  const { body, view, timeStart, timeLength } = context
  if (timeLength > 0 && start + timeLength <= body.length && haveSameBytes(view, timeStart, view, start, timeLength)) {
    return start + timeLength - 1
  }
  const { timestamp } = context
  // The next call overwrites the value, so forget the text that it belongs to.
  context.timeLength = 0
  const end = parseInt64Halves(timestamp, 0, body, start)
  if (end < 0 || body[end] !== NEWLINE || !scaleTimestamp(timestamp, context.nanosecondsPerUnit)) return -1
  context.timeStart = start
  context.timeLength = end + 1 - start
  return end
}

/** Converts the timestamp to nanoseconds. Returns false when the result is outside InfluxDB's range or near its ends. */
function scaleTimestamp(timestamp: Int32Array, nanosecondsPerUnit: bigint): boolean {
  const high = timestamp[1]
  if (nanosecondsPerUnit === 1n) return high !== 0x7fffffff && high !== -0x80000000
  const value = new BigInt64Array(timestamp.buffer)
  const scaled = value[0] * nanosecondsPerUnit
  if (BigInt.asIntN(63, scaled) !== scaled) return false
  value[0] = scaled
  return true
}
