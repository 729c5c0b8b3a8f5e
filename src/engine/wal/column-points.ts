/**
 * The points of a WAL record of kind 1, as columns. Backups have them, and a cluster writes them while it has a node of an earlier version.
 *
 *   | measurement count u32 | measurement… |
 *   measurement: | name text | rows u32 | series count u32 | series key… | series index packed | timestamps packed |
 *                | field count u32 | field… |
 *   field:       | name text | type u8 | has validity u8 | validity words u32… | values |
 *   values:      integer and unsigned packed, see packed-integers.ts; float f64…; boolean u8…; string text…
 */

import type { ByteWriter } from '../domain/collections/byte-writer.js'
import { validityWordCount } from '../domain/columns/column.js'
import { halvesOf } from '../domain/columns/halves-of.js'
import { assert } from '../domain/errors.js'
import type { FieldType } from '../domain/field-type.js'
import { allColumnSlices } from '../domain/points/column-slices.js'
import { packColumns } from '../domain/points/pack-columns.js'
import type { MeasurementBatch } from '../domain/points/point-batch.js'
import type { ColumnBatch, FieldColumn } from '../domain/points/point-columns.js'
import { NUMBERED_TYPES } from '../domain/points/shape.js'
import type { ByteReader } from './byte-reader.js'
import { packedWidth, readPacked, writePacked } from './packed-integers.js'
import { numberSeries, readKeys, type SeriesKeys, writeKeys } from './series-keys.js'

export function writeColumnPoints(writer: ByteWriter, parts: readonly MeasurementBatch[], keys: SeriesKeys): void {
  const slices = [...allColumnSlices(parts)]
  writer.u32(slices.length)
  for (const slice of slices) writeMeasurement(writer, slice, keys)
}

export function readColumnPoints(reader: ByteReader, keys: SeriesKeys): MeasurementBatch[] {
  return Array.from({ length: reader.u32() }, () => packColumns(readMeasurement(reader, keys)) ?? []).flat()
}

function writeMeasurement(writer: ByteWriter, batch: ColumnBatch, keys: SeriesKeys): void {
  const { ordinals, numbers } = numberSeries([batch])
  const indexHalves = new Int32Array(2 * batch.rowCount)
  for (let row = 0; row < batch.rowCount; row++) indexHalves[2 * row] = numbers[batch.series[row]]
  writer.text(batch.measurement)
  writer.u32(batch.rowCount)
  writeKeys(writer, ordinals, keys)
  writeIntegers(writer, indexHalves, batch.rowCount)
  writeIntegers(writer, halvesOf(batch.timestamps), batch.rowCount)
  writer.u32(batch.fields.length)
  for (const field of batch.fields) writeField(writer, field, batch.rowCount)
}

function writeField(writer: ByteWriter, field: FieldColumn, rowCount: number): void {
  writer.text(field.name)
  writer.u8(NUMBERED_TYPES.indexOf(field.type) + 1)
  writer.u8(field.validity === null ? 0 : 1)
  if (field.validity !== null) {
    const wordCount = validityWordCount(rowCount)
    for (let i = 0; i < wordCount; i++) writer.u32(field.validity[i])
  }
  switch (field.type) {
    case 'integer':
    case 'unsigned':
      writeIntegers(writer, halvesOf(field.values), rowCount)
      break
    case 'float': {
      const { buffer, byteOffset } = field.values
      writer.bytes(new Uint8Array(buffer, byteOffset, 8 * rowCount))
      break
    }
    case 'boolean':
      writer.bytes(field.values.subarray(0, rowCount))
      break
    case 'string':
      for (let i = 0; i < rowCount; i++) writer.text(field.values[i])
  }
}

function writeIntegers(writer: ByteWriter, halves: Int32Array, count: number): void {
  const width = packedWidth(halves, count)
  writer.u8(width)
  const view = writer.reserve(count * width)
  writePacked(view, writer.length, halves, count, width)
  writer.skip(count * width)
}

function readMeasurement(reader: ByteReader, keys: SeriesKeys): ColumnBatch {
  const measurement = reader.text()
  const rowCount = reader.u32()
  assert(rowCount > 0, 'a measurement in a record has rows')
  const ordinals = readKeys(reader, keys)
  const indexHalves = readIntegers(reader, rowCount)
  const rowSeries = new Uint32Array(rowCount)
  for (let i = 0; i < rowCount; i++) rowSeries[i] = ordinals[indexHalves[2 * i]]
  const timestamps = new BigInt64Array(readIntegers(reader, rowCount).buffer)
  const fields = Array.from({ length: reader.u32() }, () => readField(reader, rowCount))
  return { measurement, rowCount, series: rowSeries, timestamps, fields }
}

function readField(reader: ByteReader, rowCount: number): FieldColumn {
  const name = reader.text()
  const type = NUMBERED_TYPES[reader.u8() - 1]
  const validity =
    reader.u8() === 0 ? null : Uint32Array.from({ length: validityWordCount(rowCount) }, () => reader.u32())
  return { name, type, validity, values: readValues(reader, type, rowCount) } as FieldColumn
}

function readValues(reader: ByteReader, type: FieldType, rowCount: number): FieldColumn['values'] {
  switch (type) {
    case 'integer':
      return new BigInt64Array(readIntegers(reader, rowCount).buffer)
    case 'unsigned':
      return new BigUint64Array(readIntegers(reader, rowCount).buffer)
    case 'float':
      return new Float64Array(reader.copy(8 * rowCount).buffer)
    case 'boolean':
      return reader.copy(rowCount)
    case 'string':
      return Array.from({ length: rowCount }, () => reader.text())
  }
}

function readIntegers(reader: ByteReader, count: number): Int32Array<ArrayBuffer> {
  const width = reader.u8()
  const halves = new Int32Array(2 * count)
  readPacked(reader.view, reader.take(count * width), halves, count, width)
  return halves
}
