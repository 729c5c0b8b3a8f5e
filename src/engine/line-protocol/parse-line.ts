/**
 * The exact parser. It follows every rule of InfluxDB, and makes objects and strings for that. It also remembers how the series
 * key and the fields are spelled, so that the fast parser can read the next line like this one.
 */

import { splitInteger } from '../domain/columns/halves-of.js'
import type { MeasurementBuilder } from '../domain/points/point-batch-builder.js'
import type { PointDrops } from '../domain/points/point-drops.js'
import { TIMESTAMP_NS_MAX, TIMESTAMP_NS_MIN } from '../domain/time-range.js'
import { SERIES_KEY_BYTES_MAX } from '../metadata/series/series-key.js'
import { decodeBytes, isValidUtf8 } from './decode-bytes.js'
import type { LineContext } from './line-context.js'
import { type FieldSpan, parseFields, unescapeString } from './parse-fields.js'
import { parseInt64, parseUint64 } from './parse-integer-text.js'
import { canonicalKey, checkKey, learnSpelling } from './parse-series-key.js'
import {
  checkRest,
  keyTooLong,
  LineFault,
  type PointSpans,
  parseTimestamp,
  scanPoint,
  scanTimestamp,
} from './scan-point.js'
import { scanSpelling } from './scan-spelling.js'

/** Length of the separator between series key and field name in InfluxDB's files. The limit of the key length includes it. */
const FIELD_SEPARATOR_BYTES = 4

/** `start` is the first byte that is not blank, `end` the end of the line. Throws `LineFault`. */
export function parseLine(context: LineContext, drops: PointDrops, start: number, end: number): void {
  const { body, view, batch, shapes } = context
  context.builder = null
  const spans = scanPoint(body, start, end, SERIES_KEY_BYTES_MAX)
  const fields = parseFields(body, spans.fieldsStart, spans.fieldsEnd, batch.columnCountMax)
  const keyBytes = spans.keyEnd - start
  for (const { nameStart, nameEnd } of fields) {
    // InfluxDB refuses it only after a space or comma. After a tab it accepts a field without a name.
    if (nameStart === nameEnd) throw new LineFault('missing field key')
    const byteCount = keyBytes + FIELD_SEPARATOR_BYTES + nameEnd - nameStart
    if (byteCount > SERIES_KEY_BYTES_MAX) throw keyTooLong(byteCount, SERIES_KEY_BYTES_MAX)
  }
  const timestamp = timestampOf(context, spans.fieldsEnd, end)

  const series = seriesOf(context, drops, spans)
  if (series < 0) return
  const measurement = context.table.measurementOf(series)
  const storable = fields.filter((field) => field.name !== 'time')
  if (storable.length === 0) {
    drops.add('field', `invalid field name: input field "time" on measurement "${measurement}" is invalid`)
    return
  }
  const invalid = storable.find(({ nameStart, nameEnd }) => !isValidUtf8(body, nameStart, nameEnd))
  if (invalid !== undefined) {
    drops.add('field', `key contains invalid unicode: "${invalid.name}"`)
    return
  }
  const builder = context.builderFor(measurement, 0, storable)
  if (builder === null) throw new LineFault(`too many fields: more than ${batch.columnCountMax} in one request`)
  for (const field of storable) {
    setField(builder, body, field)
    shapes.learn(measurement, body, view, field)
  }
  builder.commitRow(series, timestamp[0], timestamp[1])
}

function timestampOf(context: LineContext, fieldsEnd: number, end: number): Int32Array {
  const { body } = context
  const time = scanTimestamp(body, fieldsEnd, end)
  if (time.start === time.end) return context.defaultTimestamp
  const value = parseTimestamp(decodeBytes(body, time.start, time.end)) * context.nanosecondsPerUnit
  if (value < TIMESTAMP_NS_MIN || value > TIMESTAMP_NS_MAX) {
    throw new LineFault(`time outside range ${TIMESTAMP_NS_MIN} - ${TIMESTAMP_NS_MAX}`)
  }
  checkRest(body, time.end, end)
  return splitInteger(value)
}

/** Returns the ordinal of the line's series. Returns -1 when it may not be stored, and counts the point in `drops`. */
function seriesOf(context: LineContext, drops: PointDrops, spans: PointSpans): number {
  const { body, table } = context
  const { keyStart, keyEnd } = spans
  // A known spelling has passed all checks before.
  if (scanSpelling(context, body, context.view, keyStart) === keyEnd) {
    const known = table.spellings.find(context.hash, context.view, keyStart, keyEnd - keyStart)
    if (known >= 0) return known
  }
  const reason = checkKey(body, spans)
  if (reason !== null) {
    drops.add('key', reason)
    return -1
  }
  const series = table.internKey(canonicalKey(body, spans))
  learnSpelling(context, series, keyStart, keyEnd)
  return series
}

function setField(builder: MeasurementBuilder, body: Buffer, field: FieldSpan): void {
  const row = builder.rowCount
  const column = builder.column(field.name, field.type)
  const text = decodeBytes(body, field.valueStart, field.valueEnd)
  switch (field.type) {
    case 'float':
      column.floats[row] = Number(text)
      break
    case 'integer':
      column.setBigint(row, parseInt64(text) ?? 0n)
      break
    case 'unsigned':
      column.setBigint(row, parseUint64(text) ?? 0n)
      break
    case 'boolean':
      column.booleans[row] = text[0] === 't' || text[0] === 'T' ? 1 : 0
      break
    case 'string':
      column.setString(row, unescapeString(text))
  }
  column.markValid(row, builder.rowCapacity)
}
