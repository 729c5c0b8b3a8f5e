/** Decodes a page of numbers. */

import { isPacked, readRun, runLength } from './packed-runs'
import { place, readInteger, readVarint, startAt } from './thrift'

const PLAIN: i32 = 0
const PLAIN_DICTIONARY: i32 = 2
const RLE: i32 = 3
export const DELTA_BINARY_PACKED: i32 = 5
export const RLE_DICTIONARY: i32 = 8
const BYTE_STREAM_SPLIT: i32 = 9

/** So many bits are in eight bytes wherever they begin. */
const SHORT_BITS: u64 = 57

/** Bytes of a value in the file, unless it is a boolean. */
const WIDTH: usize = 8

const UNKNOWN_ENCODING: i32 = -1

/**
 * Writes the values of a page's first rows to `target`, each in `size` bytes; booleans, whose `size` is 0, take one. It may leave out those
 * before `firstRow`. Returns how many rows have a value, or a negative number when the encoding is unknown. Unless all do, the bits at
 * `presence` tell which.
 */
export function decodePage(
  page: usize,
  end: usize,
  encoding: i32,
  dictionary: usize,
  firstRow: i32,
  rowCount: i32,
  target: usize,
  size: i32,
  presence: usize,
): i32 {
  // The page begins with one bit for each row: whether it has a value. Missing values take no room after that.
  const levels = page + 4
  const start = levels + (load<u32>(page) as usize)
  const count = countPresent(levels, rowCount, 0)
  const isKnown = decodeValues(start, end, encoding, dictionary, count === rowCount ? firstRow : 0, count, target, size)
  if (!isKnown) return UNKNOWN_ENCODING
  if (count < rowCount) {
    memory.fill(presence, 0, ((rowCount + 31) >>> 5) << 2)
    countPresent(levels, rowCount, presence)
    spread(count, rowCount, target, size === 0 ? 1 : size, presence)
  }
  return count
}

/** Counts the rows that have a value. Sets their bits at `presence`, unless that is 0. */
export function countPresent(levels: usize, rowCount: i32, presence: usize): i32 {
  startAt(levels)
  let count: i32 = 0
  let at: i32 = 0
  while (at < rowCount) {
    const run = readRun(1)
    const end = min(at + runLength, rowCount)
    if (!isPacked && (presence === 0 || load<u8>(run) === 0)) {
      count += (end - at) * (load<u8>(run) as i32)
      at = end
      continue
    }
    for (let row = at; row < end; row++) {
      const bit = isPacked ? row - at : 0
      if (((load<u8>(run + ((bit >>> 3) as usize)) >>> ((bit & 7) as u8)) & 1) === 0) continue
      count++
      if (presence === 0) continue
      const word = presence + ((row >>> 3) as usize)
      store<u8>(word, load<u8>(word) | (1 << ((row & 7) as u8)))
    }
    at = end
  }
  return count
}

/** Moves `count` values to the rows that have one. Goes backwards, so that no value is overwritten before it has moved. */
function spread(count: i32, rowCount: i32, target: usize, size: i32, presence: usize): void {
  let next = count
  for (let row = rowCount - 1; row >= 0; row--) {
    const isPresent = ((load<u8>(presence + ((row >>> 3) as usize)) >>> ((row & 7) as u8)) & 1) === 1
    put(target, row, size, isPresent ? take(target, --next, size) : 0)
  }
}

function decodeValues(
  start: usize,
  end: usize,
  encoding: i32,
  dictionary: usize,
  first: i32,
  count: i32,
  target: usize,
  size: i32,
): boolean {
  if (encoding === PLAIN && size === 0) unpackBits(start, count, target)
  else if (encoding === RLE && size === 0) unpackBitRuns(start, count, target)
  else if (encoding === PLAIN) copyValues(start, count, target, size)
  else if (encoding === DELTA_BINARY_PACKED) unpackDeltas(start, count, target, size)
  else if (encoding === RLE_DICTIONARY || encoding === PLAIN_DICTIONARY)
    lookUp(start, dictionary, first, count, target, size)
  else if (encoding === BYTE_STREAM_SPLIT) joinBytes(start, end, first, count, target)
  else return false
  return true
}

function unpackBits(start: usize, count: i32, target: usize): void {
  for (let i = 0; i < count; i++) {
    store<u8>(target + (i as usize), (load<u8>(start + ((i >>> 3) as usize)) >>> ((i & 7) as u8)) & 1)
  }
}

/** The runs follow their length in four bytes. */
function unpackBitRuns(start: usize, count: i32, target: usize): void {
  startAt(start + 4)
  for (let at: i32 = 0; at < count; at += runLength) {
    const run = readRun(1)
    const length = min(runLength, count - at)
    if (isPacked) unpackBits(run, length, target + (at as usize))
    else memory.fill(target + (at as usize), load<u8>(run), length)
  }
}

function copyValues(start: usize, count: i32, target: usize, size: i32): void {
  if (size === 8) memory.copy(target, start, (count as usize) * WIDTH)
  else for (let i = 0; i < count; i++) put(target, i, size, load<i64>(start + (i as usize) * WIDTH))
}

/** All first bytes of the values, then all second bytes, and so on. */
function joinBytes(start: usize, end: usize, first: i32, count: i32, target: usize): void {
  const stride = (end - start) / WIDTH
  for (let i = first; i < count; i++) {
    let value: u64 = 0
    for (let part: usize = 0; part < WIDTH; part++) {
      value |= (load<u8>(start + part * stride + (i as usize)) as u64) << ((part << 3) as u64)
    }
    store<u64>(target + (i as usize) * WIDTH, value)
  }
}

/** Values are places in the dictionary: runs of one place, and runs of places packed in a fixed number of bits. */
function lookUp(start: usize, dictionary: usize, first: i32, count: i32, target: usize, size: i32): void {
  const width = load<u8>(start) as u64
  startAt(start + 1)
  let at: i32 = 0
  while (at < count) {
    const run = readRun(width)
    const end = min(at + runLength, count)
    if (isPacked) {
      for (let i = max(at, first); i < end; i++)
        put(target, i, size, entryAt(dictionary, run, (i - at) * (width as i32), width))
    } else {
      const value = entryAt(dictionary, run, 0, width)
      for (let i = max(at, first); i < end; i++) put(target, i, size, value)
    }
    at = end
  }
}

/** Returns the value of the dictionary whose place is in the `width` bits from `bit` on. */
export function entryAt(dictionary: usize, places: usize, bit: i32, width: u64): i64 {
  return load<i64>(dictionary + (bitsAt(places, bit as usize, width) as usize) * WIDTH)
}

/**
 * A first value, then the differences between neighbours, less the smallest of their block, packed in as many bits as the largest of a
 * miniblock needs.
 */
function unpackDeltas(start: usize, count: i32, target: usize, size: i32): void {
  startAt(start)
  const blockLength = readVarint() as i32
  const miniblockCount = readVarint() as i32
  const length = blockLength / miniblockCount
  readVarint()
  let value = readInteger()
  if (count > 0) put(target, 0, size, value)
  let at: i32 = 1
  while (at < count) {
    const least = readInteger()
    const widths = place()
    let packed = widths + (miniblockCount as usize)
    for (let miniblock: i32 = 0; miniblock < miniblockCount && at < count; miniblock++) {
      const width = load<u8>(widths + (miniblock as usize)) as u64
      const end = min(at + length, count)
      if (width <= SHORT_BITS) {
        value = addShort(packed, width, least, value, target + (at as usize) * (size as usize), end - at, size)
        at = end
      }
      for (let bit: usize = 0; at < end; at++) {
        value += least + (bitsAt(packed, bit, width) as i64)
        bit += width as usize
        put(target, at, size, value)
      }
      packed += ((width as usize) * (length as usize)) >>> 3
    }
    startAt(packed)
  }
}

/** Writes `count` sums, and returns the last one. Has a loop for each of the usual sizes, because all integers and times pass here. */
function addShort(packed: usize, width: u64, least: i64, value: i64, target: usize, count: i32, size: i32): i64 {
  const mask = ((1 as u64) << width) - 1
  const step = width as usize
  const end = target + (count as usize) * (size as usize)
  let bit: usize = 0
  if (size === 1) {
    // Eight differences are in one word, and begin at a whole byte.
    for (; width <= 8 && target + 8 <= end; target += 8, packed += step) {
      let word = load<u64>(packed)
      store<i8>(target, (value += least + ((word & mask) as i64)) as i8, 0)
      store<i8>(target, (value += least + (((word >>>= width) & mask) as i64)) as i8, 1)
      store<i8>(target, (value += least + (((word >>>= width) & mask) as i64)) as i8, 2)
      store<i8>(target, (value += least + (((word >>>= width) & mask) as i64)) as i8, 3)
      store<i8>(target, (value += least + (((word >>>= width) & mask) as i64)) as i8, 4)
      store<i8>(target, (value += least + (((word >>>= width) & mask) as i64)) as i8, 5)
      store<i8>(target, (value += least + (((word >>>= width) & mask) as i64)) as i8, 6)
      store<i8>(target, (value += least + (((word >>>= width) & mask) as i64)) as i8, 7)
    }
    for (; target < end; target++, bit += step) {
      value += least + (((load<u64>(packed + (bit >>> 3)) >>> ((bit & 7) as u64)) & mask) as i64)
      store<i8>(target, value as i8)
    }
  } else if (size === 8) {
    for (; target < end; target += 8, bit += step) {
      value += least + (((load<u64>(packed + (bit >>> 3)) >>> ((bit & 7) as u64)) & mask) as i64)
      store<i64>(target, value)
    }
  } else {
    for (; target < end; target += size as usize, bit += step) {
      value += least + (((load<u64>(packed + (bit >>> 3)) >>> ((bit & 7) as u64)) & mask) as i64)
      put(target, 0, size, value)
    }
  }
  return value
}

/** Reads up to 64 bits, the lowest first. It may look at 8 bytes behind them. */
export function bitsAt(start: usize, bit: usize, width: u64): u64 {
  const at = start + (bit >>> 3)
  const shift = (bit & 7) as u64
  let value = load<u64>(at) >>> shift
  if (shift + width > 64) value |= (load<u8>(at + 8) as u64) << (64 - shift)
  return width === 64 ? value : value & (((1 as u64) << width) - 1)
}

function put(target: usize, index: i32, size: i32, value: i64): void {
  if (size === 8) store<i64>(target + ((index as usize) << 3), value)
  else if (size === 4) store<i32>(target + ((index as usize) << 2), value as i32)
  else if (size === 2) store<i16>(target + ((index as usize) << 1), value as i16)
  else store<i8>(target + (index as usize), value as i8)
}

function take(target: usize, index: i32, size: i32): i64 {
  if (size === 8) return load<i64>(target + ((index as usize) << 3))
  if (size === 4) return load<i32>(target + ((index as usize) << 2))
  if (size === 2) return load<i16>(target + ((index as usize) << 1))
  return load<i8>(target + (index as usize))
}
