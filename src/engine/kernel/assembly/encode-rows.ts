/**
 * Writes rows as text: a prefix, and then each cell with the suffix of its column. `row-encoder.ts` puts the columns into the memory:
 *
 *     | kind u32 | values u32 | validity u32 | suffix u32 | suffix length u32 | unused u32 | nanoseconds of a unit i64 |
 *
 * A validity of 0 means that each row has a value. Rows count from the first one in the memory.
 */

import { copyWords } from './bytes'
import { floorDivide, writeFloat, writeSigned, writeTime, writeUnsigned } from './write-numbers'

/** Writes a string, or a float that `writeFloat` does not take. Returns 0 if the format cannot express the value. */
declare function writeOtherCell(at: usize, columnIndex: usize, row: usize): usize
/** The offset of the time zone in seconds, in a quarter of an hour that counts from 1970. */
declare function findOffset(quarter: i32): i32

// As in `row-encoder.ts`.
const FLOAT: u32 = 0
const INTEGER: u32 = 1
const UNSIGNED: u32 = 2
const BOOLEAN: u32 = 3
const TIME: u32 = 4
const EPOCH: u32 = 5
const COLUMN_BYTES: usize = 32

const QUOTE: u8 = 0x22
const NULL_TEXT: u32 = 0x6c6c756e
const TRUE_TEXT: u64 = 0x65757274
const FALSE_TEXT: u64 = 0x65736c6166
const MILLISECOND_NS: i64 = 1_000_000
const QUARTER_NS: i64 = 900_000_000_000

let columns: usize = 0
let columnsEnd: usize = 0
/** The bit of the first row in each validity. */
let firstBit: usize = 0
let isJson = false
let hasZone = false
let knownQuarter: i64 = 0
let knownOffset: i32 = 0

export function beginRows(start: usize, columnCount: usize, bit: usize, json: bool, zone: bool): void {
  columns = start
  columnsEnd = start + columnCount * COLUMN_BYTES
  firstBit = bit
  isJson = json
  hasZone = zone
  knownQuarter = i64.MIN_VALUE
}

/**
 * Writes the rows `[row, to)`. It stops after the row that reaches `limit`, or before a row that the format cannot express.
 * Returns the next row, and stores the end of the text at `result`.
 */
export function encodeRows(
  row: usize,
  to: usize,
  prefix: usize,
  prefixLength: usize,
  at: usize,
  limit: usize,
  result: usize,
): usize {
  store<usize>(result, at)
  for (; row < to && at < limit; row++) {
    copyWords(at, prefix, prefixLength)
    at += prefixLength
    for (let column = columns; column < columnsEnd; column += COLUMN_BYTES) {
      at = writeCell(at, column, row)
      if (at === 0) return row
      copyWords(at, load<usize>(column, 12), load<usize>(column, 16))
      at += load<usize>(column, 16)
    }
    store<usize>(result, at)
  }
  return row
}

function writeCell(at: usize, column: usize, row: usize): usize {
  if (!hasValue(column, row)) {
    store<u32>(at, NULL_TEXT)
    return isJson ? at + 4 : at
  }
  const values = load<usize>(column, 4)
  const value = values + (row << 3)
  switch (load<u32>(column)) {
    case FLOAT: {
      const end = writeFloat(at, load<f64>(value))
      if (end !== 0) return end
      break
    }
    case INTEGER:
      return writeSigned(at, load<i64>(value))
    case UNSIGNED:
      return writeUnsigned(at, load<u64>(value))
    case BOOLEAN: {
      const isTrue = load<u8>(values + row) !== 0
      store<u64>(at, isTrue ? TRUE_TEXT : FALSE_TEXT)
      return at + (isTrue ? 4 : 5)
    }
    case TIME:
      return writeTimeCell(at, load<i64>(value))
    case EPOCH: {
      // The division by a constant is a multiplication, and Grafana asks for this unit.
      const unitNs = load<i64>(column, 24)
      return writeSigned(at, unitNs === MILLISECOND_NS ? load<i64>(value) / MILLISECOND_NS : load<i64>(value) / unitNs)
    }
  }
  return writeOtherCell(at, (column - columns) / COLUMN_BYTES, row)
}

function hasValue(column: usize, row: usize): bool {
  const validity = load<usize>(column, 8)
  const bit = firstBit + row
  return validity === 0 || ((load<u32>(validity + ((bit >> 5) << 2)) >> (bit as u32)) & 1) !== 0
}

function writeTimeCell(at: usize, timeNs: i64): usize {
  store<u8>(at, QUOTE)
  at = writeTime(at + (isJson as usize), timeNs, hasZone ? offsetAt(timeNs) : 0)
  store<u8>(at, QUOTE)
  return at + (isJson as usize)
}

function offsetAt(timeNs: i64): i32 {
  const quarter = floorDivide(timeNs, QUARTER_NS)
  if (quarter !== knownQuarter) knownOffset = findOffset(quarter as i32)
  knownQuarter = quarter
  return knownOffset
}

/**
 * Returns the first row of the next tile in `[row, to)`, or `to`. A tile is `count` rows whose times, in the first column, are at equal
 * steps. Its first time is a multiple of `count` steps. `count` is a power of two.
 */
export function findTile(row: usize, to: usize, count: usize): usize {
  const times = load<usize>(columns, 4)
  while (row + count <= to) {
    const step = stepAt(times, row)
    const skipped = step > 0 ? (-(load<i64>(times + (row << 3)) / step) as usize) & (count - 1) : 1
    const start = row
    row += skipped
    if (skipped > 0) continue
    while (row + 1 < start + count && stepAt(times, row) === step) row++
    if (row + 1 === start + count) return start
  }
  return to
}

function stepAt(times: usize, row: usize): i64 {
  return load<i64>(times + (row << 3), 8) - load<i64>(times + (row << 3))
}

/**
 * Writes all the bits that the text of a tile depends on, and returns their end: its first time and its step, and for each other column
 * the validity and the values. All columns have values of 8 bytes, and `count` is a multiple of 64.
 */
export function writeTileBits(row: usize, count: usize, at: usize): usize {
  const times = load<usize>(columns, 4)
  store<i64>(at, load<i64>(times + (row << 3)))
  store<i64>(at, stepAt(times, row), 8)
  at += 16
  for (let column = columns + COLUMN_BYTES; column < columnsEnd; column += COLUMN_BYTES) {
    const values = at + (count >> 3)
    memory.fill(at, 0, count >> 3)
    memory.copy(values, load<usize>(column, 4) + (row << 3), count << 3)
    if (load<usize>(column, 8) !== 0) markNulls(column, row, count, at, values)
    at = values + (count << 3)
  }
  return at
}

/** The value of a null is unspecified, so it becomes 0. */
function markNulls(column: usize, row: usize, count: usize, marks: usize, values: usize): void {
  for (let i: usize = 0; i < count; i++) {
    if (hasValue(column, row + i)) continue
    store<u8>(marks + (i >> 3), load<u8>(marks + (i >> 3)) | (1 << ((i & 7) as u8)))
    store<u64>(values + (i << 3), 0)
  }
}
