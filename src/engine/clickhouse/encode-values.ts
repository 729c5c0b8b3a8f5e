/** Turns the points of several writes into one block for the table `points`, which has a row for each value. */

import { ByteWriter } from '../domain/collections/byte-writer.js'
import { isValid } from '../domain/columns/column.js'
import { halvesOf } from '../domain/columns/halves-of.js'
import { takeValues } from '../domain/columns/take-values.js'
import type { FieldColumn, PointBatch } from '../domain/points/point-batch.js'
import type { CheckedRows } from '../row-store.js'
import { encodeBlock, writeString } from './native-format.js'
import { fieldIdOf, TYPE_NUMBERS } from './schema.js'

/** Seven numbers and the length of a string. */
export const VALUE_BYTES = 50

export function countValues({ measurements }: PointBatch): number {
  let count = 0
  for (const { fields, rowCount } of measurements) {
    for (const { validity } of fields) count += validity === null ? rowCount : validRows(validity, rowCount).length
  }
  return count
}

/** Values keep their order, so that ClickHouse keeps the last of two with the same series, field and time. */
export function encodeValues(writes: readonly CheckedRows[], valueCount: number): Uint8Array[] {
  const [policy, field, series] = [0, 1, 2].map(() => new BigUint64Array(valueCount))
  const [time, i] = [0, 1].map(() => new BigInt64Array(valueCount))
  const type = new Uint8Array(valueCount)
  const f = new Float64Array(valueCount)
  const s = new ByteWriter(valueCount)
  let at = 0
  for (const write of writes) {
    const from = at
    const { seriesTable } = write.runtime
    for (const { measurement, rowCount, series: ordinals, timestamps, fields } of write.batch.measurements) {
      const ids = new BigUint64Array(rowCount)
      for (let row = 0; row < rowCount; row++) ids[row] = seriesTable.idOf(ordinals[row])
      for (const column of fields) {
        const rows = column.validity && validRows(column.validity, rowCount)
        const count = rows?.length ?? rowCount
        field.fill(fieldIdOf(measurement, column.name), at, at + count)
        type.fill(TYPE_NUMBERS[column.type], at, at + count)
        copyRows(ids, rows, count, series, at)
        copyRows(timestamps, rows, count, time, at)
        if (column.type === 'string') writeStrings(s, column, rows)
        else {
          if (column.type === 'boolean') copyBooleans(column.values, rows, count, halvesOf(i), at)
          else copyRows(column.values, rows, count, column.type === 'float' ? f : i, at)
          s.reserve(count)
          s.skip(count)
        }
        at += count
      }
    }
    policy.fill(write.policy.id!, from, at)
  }
  return encodeBlock(valueCount, [
    ['policy', 'UInt64', policy],
    ['field', 'UInt64', field],
    ['series', 'UInt64', series],
    ['time', 'Int64', time],
    ['type', 'UInt8', type],
    ['f', 'Float64', f],
    ['i', 'Int64', i],
    ['s', 'String', s.finish()],
  ])
}

function validRows(validity: Uint32Array, rowCount: number): number[] {
  const rows: number[] = []
  for (let row = 0; row < rowCount; row++) if (isValid(validity, row)) rows.push(row)
  return rows
}

type Numbers = BigInt64Array | BigUint64Array | Float64Array

/** `rows` null = the first `count`. */
function copyRows(source: Numbers, rows: readonly number[] | null, count: number, target: Numbers, at: number): void {
  const [from, to] = [halvesOf(source), halvesOf(target)]
  if (rows === null) to.set(from.subarray(0, 2 * count), 2 * at)
  for (let k = 0; rows !== null && k < count; k++) {
    to[2 * (at + k)] = from[2 * rows[k]]
    to[2 * (at + k) + 1] = from[2 * rows[k] + 1]
  }
}

function copyBooleans(
  source: Uint8Array,
  rows: readonly number[] | null,
  count: number,
  halves: Int32Array,
  at: number,
): void {
  for (let k = 0; k < count; k++) halves[2 * (at + k)] = source[rows === null ? k : rows[k]]
}

function writeStrings(writer: ByteWriter, column: FieldColumn, rows: readonly number[] | null): void {
  for (const value of (rows === null ? column : takeValues(column, rows)).values as string[]) writeString(writer, value)
}
