/**
 * Encodes the values of a column chunk as the pages of a Parquet file, without their levels. Each value has eight bytes. Those of a
 * string are the address of its UTF-8, and its length.
 */

import { areBytesEqual, copyWords, hashBytes, mixBits } from './bytes'
import { packDeltas, writeVarint } from './pack-deltas'
import { STRING } from './read-value'

// The kinds of values. The first five are the types of fields.
const FLOAT: u32 = 1
const UNSIGNED: u32 = 3
const BOOLEAN: u32 = 5
const TIME: u32 = 6
const SERIES: u32 = 7

const PLAIN: u32 = 0
const DELTA_BINARY_PACKED: u32 = 5
const DELTA_LENGTH_BYTE_ARRAY: u32 = 6
const RLE_DICTIONARY: u32 = 8
const BYTE_STREAM_SPLIT: u32 = 9

/** An index has at most two bytes. */
const ENTRIES_MAX: u32 = 65536
/** Integers with more distinct values are smaller as deltas. */
const INTEGER_ENTRIES_MAX: u32 = 64
/** Hostile values can have equal hashes. Then the chunk gets no dictionary. */
const PROBE_COUNT_MAX: u32 = 64
/** A run of equal indexes takes two or three bytes, and a packed index one or two. */
const RUN_LENGTH_MIN: u32 = 4

// The chunk that `beginChunk` has begun.
let chunkKind: u32 = 0
let chunkEncoding: u32 = 0
let chunkValues: usize = 0
let chunkWork: usize = 0
let chunkIndexes: usize = 0
let chunkEntryCount: u32 = 0

/**
 * Chooses the encoding, and writes the dictionary to `target`, if there is one. Returns its end.
 * `work` needs 26 bytes for each value and 64 more. `target` needs 16 for each value, the bytes of the strings, and 2 KiB.
 * `result` gets `| min u64 | max u64 | encoding u32 | entries u32 |`.
 */
export function beginChunk(kind: u32, values: usize, count: u32, work: usize, target: usize, result: usize): usize {
  if (count > 0 && kind !== STRING && kind !== BOOLEAN) findBounds(kind, values, count, result)
  chunkKind = kind
  chunkValues = values
  chunkWork = work
  chunkIndexes = work + ((count as usize) << 3)
  const table = (chunkIndexes + ((count as usize) << 1) + 7) & ~7
  chunkEntryCount = listEntries(
    kind === STRING,
    values,
    count,
    entryCountMaxOf(kind, values, count),
    table,
    work,
    chunkIndexes,
  )
  chunkEncoding = chunkEntryCount > 0 ? RLE_DICTIONARY : encodingOf(kind, values, count)
  store<u32>(result, chunkEncoding, 16)
  store<u32>(result, chunkEntryCount, 20)
  return kind === STRING ? writeTexts(work, chunkEntryCount, true, target) : writePlain(work, chunkEntryCount, target)
}

/** Encodes and overwrites `count` values from `first` on. Returns the end. For times and series, `result` gets their bounds. */
export function encodePage(first: u32, count: u32, target: usize, result: usize): usize {
  const values = chunkValues + ((first as usize) << 3)
  if (chunkKind === TIME || chunkKind === SERIES) findBounds(chunkKind, values, count, result)
  if (chunkEncoding === RLE_DICTIONARY)
    return writeIndexes(chunkIndexes + ((first as usize) << 1), count, chunkEntryCount, target)
  if (chunkEncoding === DELTA_BINARY_PACKED) return packDeltas(values, count, target)
  if (chunkEncoding === BYTE_STREAM_SPLIT) return splitBytes(values, count, target)
  if (chunkKind === BOOLEAN) return writeBits(values, count, target)
  if (chunkKind === FLOAT) return writePlain(values, count, target)
  for (let i: usize = 0; i < count; i++) store<u64>(chunkWork + (i << 3), load<u32>(values + (i << 3), 4) as u64)
  return writeTexts(values, count, false, packDeltas(chunkWork, count, target))
}

function encodingOf(kind: u32, values: usize, count: u32): u32 {
  if (kind === STRING) return DELTA_LENGTH_BYTE_ARRAY
  if (kind === FLOAT) return areDecimals(values, count) ? PLAIN : BYTE_STREAM_SPLIT
  return kind === BOOLEAN ? PLAIN : DELTA_BINARY_PACKED
}

/** Without a dictionary, a float with many digits takes about six bytes, and others about three. So it pays for more distinct values there. */
function entryCountMaxOf(kind: u32, values: usize, count: u32): u32 {
  if (kind === BOOLEAN || kind === TIME) return 0
  if (kind === SERIES) return min(ENTRIES_MAX, count)
  if (kind === STRING) return min(ENTRIES_MAX, count / 2)
  if (kind !== FLOAT) return min(INTEGER_ENTRIES_MAX, count >>> 6)
  return min(ENTRIES_MAX, areDecimals(values, count) || areSingles(values, count) ? count / 4 : (5 * count) / 8)
}

/** Parquet wants -0 as the smallest zero, and 0 as the largest. */
function findBounds(kind: u32, values: usize, count: u32, bounds: usize): void {
  const end = values + ((count as usize) << 3)
  if (kind === FLOAT) {
    let least = load<f64>(values)
    let most = least
    for (; values < end; values += 8) {
      if (load<f64>(values) < least) least = load<f64>(values)
      if (load<f64>(values) > most) most = load<f64>(values)
    }
    store<f64>(bounds, least === 0 ? -0.0 : least)
    store<f64>(bounds, most === 0 ? 0.0 : most, 8)
    return
  }
  // With its highest bit flipped, an unsigned value compares like a signed one.
  const flip: i64 = kind === UNSIGNED || kind === SERIES ? i64.MIN_VALUE : 0
  let low = i64.MAX_VALUE
  let high = i64.MIN_VALUE
  for (; values < end; values += 8) {
    low = min(low, load<i64>(values) ^ flip)
    high = max(high, load<i64>(values) ^ flip)
  }
  store<i64>(bounds, low ^ flip)
  store<i64>(bounds, high ^ flip, 8)
}

/** Writes the distinct values to `entries`, and the index of each value. Returns their number, or 0 when it is above `countMax`. */
function listEntries(
  isText: bool,
  values: usize,
  count: u32,
  countMax: u32,
  table: usize,
  entries: usize,
  indexes: usize,
): u32 {
  if (countMax === 0) return 0
  const mask: u32 = u32.MAX_VALUE >>> clz(2 * countMax - 1)
  memory.fill(table, 0, (mask + 1) << 2)
  let entryCount: u32 = 0
  let number: u32 = 0
  for (let i: usize = 0; i < count; i++) {
    const value = load<u64>(values + (i << 3))
    if (i === 0 || !areEqual(isText, value, load<u64>(values + (i << 3) - 8))) {
      let slot = isText ? hashBytes(value as usize, (value >>> 32) as usize) : (mixBits(mixBits(value)) as u32)
      for (let probe: u32 = 0; ; probe++, slot++) {
        number = load<u32>(table + ((slot & mask) << 2))
        if (number === 0 || areEqual(isText, value, load<u64>(entries + ((number - 1) << 3)))) break
        if (probe === PROBE_COUNT_MAX) return 0
      }
      if (number === 0) {
        if (entryCount === countMax) return 0
        store<u64>(entries + (entryCount << 3), value)
        number = ++entryCount
        store<u32>(table + ((slot & mask) << 2), number)
      }
    }
    store<u16>(indexes + (i << 1), number - 1)
  }
  return entryCount
}

function areEqual(isText: bool, a: u64, b: u64): bool {
  return a === b || (isText && a >>> 32 === b >>> 32 && areBytesEqual(a as usize, b as usize, (a >>> 32) as usize))
}

/** Indexes take whole bytes, which Zstandard compresses better than bits. */
function writeIndexes(indexes: usize, count: u32, entryCount: u32, target: usize): usize {
  const width: usize = entryCount <= 256 ? 1 : 2
  const end = indexes + ((count as usize) << 1)
  store<u8>(target++, width << 3)
  let runCount: u32 = 1
  for (let at = indexes + 2; at < end; at += 2) runCount += (load<u16>(at) !== load<u16>(at - 2)) as u32
  if (runCount * RUN_LENGTH_MIN > count) {
    const groupCount = (count + 7) >>> 3
    target = writeVarint(target, 2 * groupCount + 1)
    memory.fill(target, 0, (groupCount << 3) * width)
    for (let i: usize = 0; i < count; i++) store<u16>(target + i * width, load<u16>(indexes + (i << 1)))
    return target + (groupCount << 3) * width
  }
  for (let from = indexes, to = indexes; from < end; from = to) {
    while (to < end && load<u16>(to) === load<u16>(from)) to += 2
    target = writeVarint(target, to - from)
    store<u16>(target, load<u16>(from))
    target += width
  }
  return target
}

function writePlain(values: usize, count: u32, target: usize): usize {
  memory.copy(target, values, count << 3)
  return target + (count << 3)
}

function writeTexts(texts: usize, count: u32, hasLengths: bool, target: usize): usize {
  for (let i: usize = 0; i < count; i++) {
    const length = load<u32>(texts + (i << 3), 4)
    store<u32>(target, length)
    if (hasLengths) target += 4
    copyWords(target, load<u32>(texts + (i << 3)), length)
    target += length
  }
  return target
}

function writeBits(values: usize, count: u32, target: usize): usize {
  memory.fill(target, 0, (count + 7) >>> 3)
  for (let i: usize = 0; i < count; i++) {
    store<u8>(target + (i >>> 3), (load<u8>(target + (i >>> 3)) as u32) | (load<u32>(values + (i << 3)) << (i & 7)))
  }
  return target + ((count + 7) >>> 3)
}

/** Whether most of some values have at most three decimals. The bytes of such floats repeat, which a split would hide. */
function areDecimals(values: usize, count: u32): bool {
  let balance = 0
  for (let i: usize = 0; i < count; i += 1 + (count >>> 5)) {
    const value = load<f64>(values + (i << 3))
    if (value !== nearest(value)) balance += nearest(value * 1000) / 1000 === value ? 1 : -1
  }
  return balance > 0 || count < 64
}

/** Whether some values all fit into 32 bits, as those of many controllers do. Three of their bytes are zero then. */
function areSingles(values: usize, count: u32): bool {
  for (let i: usize = 0; i < count; i += 1 + (count >>> 5)) {
    const value = load<f64>(values + (i << 3))
    if ((value as f32 as f64) !== value) return false
  }
  return true
}

/** All first bytes of the values, then all second bytes, and so on. */
function splitBytes(values: usize, count: u32, target: usize): usize {
  for (let part: usize = 0; part < 8; part++) {
    for (let i: usize = 0; i < count; i++) store<u8>(target++, load<u8>(values + (i << 3) + part))
  }
  return target
}
