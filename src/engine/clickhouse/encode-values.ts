/** Turns the points of several writes into one block for the table `points`, which has a row for each value. */

import { ByteWriter } from '../domain/collections/byte-writer.js'
import { isValid } from '../domain/columns/column.js'
import { halvesOf, INLINE_VALUES_MAX } from '../domain/columns/halves-of.js'
import { allColumnSlices } from '../domain/points/column-slices.js'
import type { PointBatch } from '../domain/points/point-batch.js'
import type { FieldColumn } from '../domain/points/point-columns.js'
import type { CheckedRows } from '../row-store.js'
import { findReplaced } from './find-replaced.js'
import { encodeBlock, type NativeColumn, writeString } from './native-format.js'
import { fieldIdOf, TYPE_NUMBERS } from './schema.js'

/** Six numbers of eight bytes, and the type. */
export const VALUE_BYTES = 49

export function countValues({ measurements }: PointBatch): number {
  let count = 0
  for (const { shapes, shapeOfRow } of measurements)
    for (const shape of shapeOfRow) count += shapes[shape].fields.length
  return count
}

/** The block uses `memory`, which has `VALUE_BYTES` for each value. Of values with the same series, field and time it has the last. */
export function encodeValues(writes: readonly CheckedRows[], valueCount: number, memory: ArrayBuffer): Uint8Array[] {
  const [policy, field, series, time, f, i] = [0, 1, 2, 3, 4, 5].map(
    (k) => new BigInt64Array(memory, 8 * k * valueCount, valueCount),
  )
  const floats = new Float64Array(memory, f.byteOffset, valueCount).fill(0)
  const type = new Uint8Array(memory, 48 * valueCount, valueCount)
  const strings: string[] = []
  const used = new Set<FieldColumn['type']>()
  let at = 0
  i.fill(0n)
  for (const write of writes) {
    const from = at
    const { seriesTable } = write.runtime
    for (const { measurement, rowCount, series: ordinals, timestamps, fields } of allColumnSlices(
      write.batch.measurements,
    )) {
      const ids = new BigUint64Array(rowCount)
      for (let row = 0; row < rowCount; row++) ids[row] = seriesTable.idOf(ordinals[row])
      for (const column of fields) {
        const { validity } = column
        const end = copyValid(ids, validity, rowCount, series, at)
        copyValid(timestamps, validity, rowCount, time, at)
        field.fill(fieldIdOf(measurement, column.name), at, end)
        type.fill(TYPE_NUMBERS[column.type], at, end)
        used.add(column.type)
        if (column.type === 'string') copyStrings(column.values, validity, rowCount, strings)
        else if (column.type === 'boolean') copyBooleans(column, rowCount, i, at)
        else copyValid(column.values, validity, rowCount, column.type === 'float' ? floats : i, at)
        at = end
      }
    }
    policy.fill(write.policy.id!, from, at)
  }
  const replaced = findReplaced([policy, field, series, time])
  const kept = <T extends BigInt64Array | Uint8Array>(values: T): T =>
    replaced === null ? values : (values.filter((_, place) => replaced[place] === 0) as T)
  const types = kept(type)
  const columns: NativeColumn[] = [
    ['policy', 'UInt64', kept(policy)],
    ['field', 'UInt64', kept(field)],
    ['series', 'UInt64', kept(series)],
    ['time', 'Int64', kept(time)],
    ['type', 'UInt8', types],
  ]
  // ClickHouse fills a missing column with zeros.
  if (used.delete('float')) columns.push(['f', 'Float64', kept(f)])
  if (used.delete('string')) columns.push(['s', 'String', encodeStringValues(type, strings, replaced)])
  if (used.size > 0) columns.push(['i', 'Int64', kept(i)])
  return encodeBlock(types.length, columns)
}

type Numbers = BigInt64Array | BigUint64Array | Float64Array

/** Returns the end of the copied values in `target`. */
function copyValid(
  source: Numbers,
  validity: Uint32Array | null,
  rowCount: number,
  target: Numbers,
  at: number,
): number {
  if (rowCount <= 4 * INLINE_VALUES_MAX) {
    for (let row = 0; row < rowCount; row++) if (isValid(validity, row)) target[at++] = source[row]
    return at
  }
  const [from, to] = [halvesOf(source), halvesOf(target)]
  if (validity === null) {
    to.set(from.subarray(0, 2 * rowCount), 2 * at)
    return at + rowCount
  }
  for (let row = 0; row < rowCount; row++) {
    if (!isValid(validity, row)) continue
    to[2 * at] = from[2 * row]
    to[2 * at++ + 1] = from[2 * row + 1]
  }
  return at
}

function copyBooleans({ values, validity }: FieldColumn, rowCount: number, target: BigInt64Array, at: number): void {
  for (let row = 0; row < rowCount; row++) if (isValid(validity, row)) target[at++] = values[row] ? 1n : 0n
}

function copyStrings(
  source: readonly string[],
  validity: Uint32Array | null,
  rowCount: number,
  target: string[],
): void {
  for (let row = 0; row < rowCount; row++) if (isValid(validity, row)) target.push(source[row])
}

/** The rows of other types get empty strings, which are a zero each. */
function encodeStringValues(types: Uint8Array, strings: readonly string[], replaced: Uint8Array | null): Uint8Array {
  const writer = new ByteWriter(types.length + 16 * strings.length)
  for (let place = 0, next = 0; place < types.length; place++) {
    const value = types[place] === TYPE_NUMBERS.string ? strings[next++] : null
    if (replaced !== null && replaced[place] === 1) continue
    if (value === null) writer.varint(0)
    else writeString(writer, value)
  }
  return writer.finish()
}
