/**
 * Writes the result of a query (SELECT … INTO). Its rows become one batch of points and go the same way as those of any
 * write. Columns are copied into columns, without line protocol in between.
 */

import { isValid } from '../domain/columns/column.js'
import { HyperbyteError } from '../domain/errors.js'
import type { FieldType } from '../domain/field-type.js'
import { type ParsedPoints, withoutFaults } from '../domain/points/parsed-points.js'
import { type ColumnBuilder, type NewField, PointBatchBuilder } from '../domain/points/point-batch-builder.js'
import { PointDrops } from '../domain/points/point-drops.js'
import type { MemorySeriesTable } from '../metadata/series/memory-series-table.js'
import { encodeSeriesKey, SERIES_KEY_BYTES_MAX } from '../metadata/series/series-key.js'
import type { SeriesRows, WriteTarget } from '../query/catalog.js'
import type { ResultColumn } from '../query/result.js'
import { storePoints, type WritePath } from './store-points.js'
import type { WriteOutcome } from './write-request.js'

/**
 * Throws `database-not-found`, `retention-policy-not-found`, `unavailable`, `no-space`, and `invalid` for names that
 * cannot be stored.
 */
export async function writeSeriesRows(
  path: WritePath,
  target: WriteTarget,
  rows: readonly SeriesRows[],
  nowNs: bigint,
): Promise<WriteOutcome> {
  const database = path.database(target.database)
  // InfluxDB does not quote the name here.
  if (database === undefined) {
    throw new HyperbyteError('database-not-found', `database not found: ${target.database}`)
  }
  const order = { retentionPolicy: target.retentionPolicy, nowNs, isView: target.isView ?? false }
  return await storePoints(path, database, order, ({ seriesTable }) => toPoints(seriesTable, rows))
}

function toPoints(table: MemorySeriesTable, rows: readonly SeriesRows[]): ParsedPoints {
  const builder = new PointBatchBuilder()
  const drops = new PointDrops()
  for (const part of rows) {
    const series = admit(table, part, drops)
    if (series >= 0) appendRows(builder, series, part)
  }
  return withoutFaults(builder.finish(), drops)
}

/** Returns the ordinal of the series. Returns -1 when its rows may not be stored, and counts them in `drops`. */
function admit(
  table: MemorySeriesTable,
  { measurement, tags, fields, rowCount }: SeriesRows,
  drops: PointDrops,
): number {
  if (fields.some(({ name }) => name === 'time')) {
    drops.add('field', `invalid field name: input field "time" on measurement "${measurement}" is invalid`)
    drops.addCount(rowCount - 1)
    return -1
  }
  const key = encodeSeriesKey(
    measurement,
    tags.filter(([, value]) => value !== ''),
  )
  if (key.length > SERIES_KEY_BYTES_MAX) {
    throw new HyperbyteError('invalid', `max key length exceeded: ${key.length} > ${SERIES_KEY_BYTES_MAX}`)
  }
  return table.internKey(key)
}

function appendRows(batch: PointBatchBuilder, series: number, part: SeriesRows): void {
  const { measurement, rowCount, timestamps } = part
  // A wildcard over many measurements gives each of them the columns of all.
  const fields = part.fields.filter(({ column }) => column.validity?.some((bits) => bits !== 0) ?? true)
  const halves = new Int32Array(timestamps.buffer, timestamps.byteOffset, rowCount * 2)
  const newFields = fields.map(({ name, column }): NewField => ({ name, type: fieldTypeOf(column.type) }))
  for (let row = 0; row < rowCount; row++) {
    if (!isStorable(fields, row)) continue
    const builder = batch.builderFor(measurement, rowCount, newFields)
    if (builder === null) throw new HyperbyteError('limit-exceeded', 'too many fields in one result')
    for (let i = 0; i < fields.length; i++) {
      const { column } = fields[i]
      // The batch counts a field as new in each row, until it has a column.
      const target = builder.column(newFields[i].name, newFields[i].type)
      if (!isValid(column.validity, row)) continue
      setValue(target, builder.rowCount, column, row)
      target.markValid(builder.rowCount, builder.rowCapacity)
    }
    builder.commitRow(series, halves[2 * row], halves[2 * row + 1])
  }
}

function fieldTypeOf(type: ResultColumn['column']['type']): FieldType {
  return type === 'time' ? 'integer' : type
}

/** Whether the row has a value and no infinite one. InfluxDB also skips points with an infinite value. */
export function isStorable(fields: readonly ResultColumn[], row: number): boolean {
  let valueCount = 0
  for (const { column } of fields) {
    if (!isValid(column.validity, row)) continue
    if (column.type === 'float' && !Number.isFinite(column.values[row])) return false
    valueCount++
  }
  return valueCount > 0
}

function setValue(target: ColumnBuilder, targetRow: number, column: ResultColumn['column'], row: number): void {
  switch (column.type) {
    case 'float':
      target.floats[targetRow] = column.values[row]
      break
    case 'string':
      target.setString(targetRow, column.values[row])
      break
    case 'boolean':
      target.booleans[targetRow] = column.values[row]
      break
    default:
      target.setBigint(targetRow, column.values[row])
  }
}
