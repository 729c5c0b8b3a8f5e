/**
 * The fast parser. It reads lines whose fields were spelled the same way before, whose values have the same types as before, and which use
 * only simple syntax. It writes values from bytes into columns and allocates only strings. For any other line it clears what it has set
 * and leaves the line to the exact parser, the only place that knows all of InfluxDB's rules.
 *
 * Every scan here stops at a newline, so a newline must follow somewhere in the body.
 */

import { haveSameBytes } from '../domain/collections/have-same-bytes.js'
import type { ColumnBuilder, MeasurementBuilder } from '../domain/points/point-batch-builder.js'
import { decodeMeasurement, measurementEnd } from '../metadata/series/series-key.js'
import { COMMA, HASH, LOWER_I, LOWER_U, MINUS, NEWLINE, SPACE, skipBlanks } from './bytes.js'
import type { LineContext } from './line-context.js'
import type { ShapeField } from './line-shape.js'
import { parseFloat64 } from './parse-float.js'
import { parseInt64Halves } from './parse-int64-halves.js'
import { canonicalKey, checkKey, learnSpelling } from './parse-series-key.js'
import { parseString } from './parse-string.js'
import { type KeySpans, LineFault, scanKey } from './scan-point.js'
import { isPlainSpelling, SPELLING_BYTES_MAX, scanSpelling } from './scan-spelling.js'

/** Room for an eighth more rows than in the last request: it costs less than growing every column. */
const ROW_COUNT_SLACK = 1.125
/** `a=1,` */
const FIELD_BYTES_MIN = 4
const NO_FIELDS: readonly never[] = []

/**
 * Commits the row and returns the start of the next line. -1: only the exact parser can read the line, and the batch has no part of it.
 */
export function parseKnownLine(context: LineContext, start: number): number {
  const { body, view, table } = context
  const { spellings } = table
  let keyEnd = start + spellings.expectedLength
  let series = keyEnd < body.length && body[keyEnd] === SPACE ? spellings.findExpected(view, start) : -1
  if (series < 0) {
    keyEnd = scanSpelling(context, body, view, start)
    if (keyEnd < 0) return -1
    series = spellings.find(context.hash, view, start, keyEnd - start)
    if (series < 0) return parseLineWithNewKey(context, start, keyEnd)
  }
  const builder = openRow(context, table.measurementOf(series), start)
  return builder === null ? -1 : parseRow(context, builder, series, keyEnd + 1)
}

/** The table gets the series only when the rest of the line is good. */
function parseLineWithNewKey(context: LineContext, start: number, keyEnd: number): number {
  const { body, table } = context
  const spans = table.spellings.hasRoomFor(keyEnd - start) ? scanPlainKey(body, start, keyEnd) : null
  if (spans === null) return -1
  const key = canonicalKey(body, spans)
  const builder = openRow(context, decodeMeasurement(key.subarray(0, measurementEnd(key))), start)
  if (builder === null) return -1
  const next = parseRow(context, builder, 0, keyEnd + 1)
  if (next < 0) return -1
  const series = table.internKey(key)
  builder.series[builder.rowCount - 1] = series
  learnSpelling(context, series, start, keyEnd)
  return next
}

/** Null when the key is wrong or unusual. */
function scanPlainKey(body: Buffer, start: number, keyEnd: number): KeySpans | null {
  if (skipBlanks(body, start, keyEnd + 1) > start || body[start] === HASH) return null
  if (keyEnd - start > SPELLING_BYTES_MAX || !isPlainSpelling(body, start, keyEnd)) return null
  try {
    const spans = scanKey(body, start, keyEnd + 1)
    return spans.keyEnd === keyEnd && checkKey(body, spans) === null ? spans : null
  } catch (error) {
    if (error instanceof LineFault) return null
    throw error
  }
}

/** Returns a builder with room for a row, and puts the measurement's shape into the context. Null when there is no shape. */
function openRow(context: LineContext, measurement: string, start: number): MeasurementBuilder | null {
  const last = context.builder
  if (last !== null && last.measurement === measurement && last.rowCount < last.rowCapacity) return last
  const shape = context.shapes.get(measurement)
  if (shape === undefined) return null
  const rowCountMax = (context.body.length - start) / (FIELD_BYTES_MIN * shape.fieldCount)
  const rowCountHint = Math.ceil(Math.min(ROW_COUNT_SLACK * shape.lastRowCount, rowCountMax))
  context.shape = shape
  context.builder = context.builderFor(measurement, rowCountHint, NO_FIELDS)
  return context.builder
}

/** Reads the fields from `start` on, and the timestamp. Returns as `parseKnownLine` does. */
function parseRow(context: LineContext, builder: MeasurementBuilder, series: number, start: number): number {
  const { body, view, touched } = context
  const shape = context.shape!
  const { id, columns, rowCount: row } = builder
  let touchedCount = 0
  let previous: ShapeField | null = null
  let pos = start
  for (;;) {
    let field: ShapeField | null = previous === null ? shape.first : previous.next
    if (field === null || !shape.isSpelled(body, view, pos, field)) {
      field = shape.find(body, view, pos)
      if (field === null) return giveUp(touched, touchedCount, row)
      if (previous === null) shape.first = field
      else previous.next = field
    }
    if (field.builderId !== id && !bindField(context, builder, field)) return giveUp(touched, touchedCount, row)
    const column = columns[field.columnIndex]
    pos = parseValue(context, column, row, pos + field.length)
    if (pos < 0) return giveUp(touched, touchedCount, row)
    if (column.validity === null && column.denseCount === row) column.denseCount = row + 1
    else column.markSparse(row, builder.rowCapacity)
    touched[touchedCount++] = column
    previous = field
    if (body[pos] !== COMMA) break
    pos++
  }

  let timestamp: Int32Array = context.timestamp
  if (body[pos] === SPACE) {
    pos = parseTimestampText(context, pos + 1)
    if (pos < 0) return giveUp(touched, touchedCount, row)
  } else if (body[pos] === NEWLINE) timestamp = context.defaultTimestamp
  else return giveUp(touched, touchedCount, row)
  builder.commitRow(series, timestamp[0], timestamp[1])
  return pos + 1
}

/** Returns false when the batch has no room for another column. */
function bindField(context: LineContext, builder: MeasurementBuilder, field: ShapeField): boolean {
  const column = context.batch.columnFor(builder, field)
  if (column === null) return false
  field.builderId = builder.id
  field.columnIndex = column.index
  return true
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
    case 'float':
      return parseFloat64(column.floats, row, body, start)
    case 'unsigned': {
      if (body[start] === MINUS) return -1
      const end = parseInt64Halves(column.halves, 2 * row, body, start)
      return end >= 0 && body[end] === LOWER_U ? end + 1 : -1
    }
    case 'string':
      return parseString(context, column, row, start)
    case 'boolean':
      return parseBoolean(column.booleans, row, body, start)
  }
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

function startsWith(body: Uint8Array, pos: number, text: Uint8Array): boolean {
  for (let i = 0; i < text.length; i++) if (body[pos + i] !== text[i]) return false
  return true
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

const SCALED = new BigInt64Array(1)
const SCALED_HALVES = new Int32Array(SCALED.buffer)

/** Converts the timestamp to nanoseconds. Returns false when the result is outside InfluxDB's range or near its ends. */
function scaleTimestamp(timestamp: Int32Array, nanosecondsPerUnit: bigint): boolean {
  const high = timestamp[1]
  if (nanosecondsPerUnit === 1n) return high !== 0x7fffffff && high !== -0x80000000
  SCALED_HALVES[0] = timestamp[0]
  SCALED_HALVES[1] = high
  const scaled = SCALED[0] * nanosecondsPerUnit
  if (BigInt.asIntN(63, scaled) !== scaled) return false
  SCALED[0] = scaled
  timestamp[0] = SCALED_HALVES[0]
  timestamp[1] = SCALED_HALVES[1]
  return true
}
