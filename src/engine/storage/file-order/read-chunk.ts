/** Reads a field of all rows of a memtable chunk as a column. Strings stay where they are, so the column is valid only while the memtable is pinned. */

import { setValid, validityWordCount } from '../../domain/columns/column.js'
import { emptyValues } from '../../domain/columns/empty-column.js'
import { halvesOf } from '../../domain/columns/halves-of.js'
import { isNumeric } from '../../domain/field-type.js'
import { bytesOf } from '../../domain/points/point-batch.js'
import type { NumberedShapes } from '../../domain/points/shape-list.js'
import type { MemtableChunk } from '../../memtable/memtable-table.js'
import { PackedTexts } from '../../parquet/decode-texts.js'
import type { BlockColumn } from '../blocks/compact-column.js'

/** Rows whose entry in `counted` is negative have no value. */
export function readChunkField(
  shapes: NumberedShapes,
  chunk: MemtableChunk,
  field: number,
  counted: Int32Array,
): BlockColumn {
  const { type } = shapes.fields[field]
  const { words, starts, shapeOfRow } = chunk
  const numbers = emptyValues(isNumeric(type) ? type : 'integer', counted.length) as Float64Array
  const [halves, validity] = [halvesOf(numbers), new Uint32Array(validityWordCount(counted.length))]
  let validCount = 0
  for (let row = 0, shape = -1, slot = -1; row < counted.length; row++) {
    if (counted[row] < 0) continue
    if (shapeOfRow[row] !== shape) slot = slotOf(shapes.numbers, (shape = shapeOfRow[row]), field)
    if (slot < 0) continue
    const at = starts[row] + 2 * slot
    // A string has the distance to its bytes, and their number.
    halves[2 * row] = type === 'string' ? 4 * at + words[at] : words[at]
    halves[2 * row + 1] = type === 'string' ? halves[2 * row] + words[at + 1] : words[at + 1]
    setValid(validity, row)
    validCount++
  }
  const values =
    type === 'string'
      ? new PackedTexts(bytesOf(words), new Uint32Array(halves.buffer, halves.byteOffset, halves.length))
      : type === 'boolean'
        ? lowBytesOf(halves)
        : numbers
  return { type, values, validity: validCount === counted.length ? null : validity }
}

/** Of two equal fields of a shape, the later one counts. */
function slotOf(numbers: Int32Array, shape: number, field: number): number {
  let slot = numbers[shape] - 1
  while (slot >= 0 && numbers[shape + 1 + slot] !== field) slot--
  return slot
}

function lowBytesOf(halves: Int32Array): Uint8Array {
  const bytes = new Uint8Array(halves.length / 2)
  for (let row = 0; row < bytes.length; row++) bytes[row] = halves[2 * row]
  return bytes
}
