/** The block format of LZ4. Both directions may touch up to seven bytes behind what they read and write. */

import { copyWords } from './bytes'

const HASH_BITS: u64 = 12
const MATCH_BYTES_MIN: usize = 4
const DISTANCE_MAX: usize = 65535
/** The format ends each block with five literals, and begins no match in its last twelve bytes. */
const LAST_LITERALS: usize = 5
const LAST_UNMATCHED: usize = 12
/** A token has four bits for a length. Further bytes extend this value. */
const EXTENDED: usize = 15

/** `table` needs 16 KiB, and `target` room for `count + count / 255 + 16` bytes. Returns the end of the block. */
export function compressBlock(source: usize, count: usize, table: usize, target: usize): usize {
  const end = source + count
  let literals = source
  let missCount: usize = 0
  memory.fill(table, 0, 4 << (HASH_BITS as usize))
  for (let at = source + 1; at + LAST_UNMATCHED <= end;) {
    const slot = table + ((hashOfFive(at) as usize) << 2)
    const distance = at - source - load<u32>(slot)
    store<u32>(slot, at - source)
    if (distance > DISTANCE_MAX || load<u32>(at - distance) !== load<u32>(at)) {
      // The steps grow in bytes that do not repeat.
      at += 1 + (missCount++ >>> 6)
      continue
    }
    const matchEnd = endOfMatch(at + MATCH_BYTES_MIN, distance, end - LAST_LITERALS)
    while (at > literals && at - distance > source && load<u8>(at - 1) === load<u8>(at - distance - 1)) at--
    const length = matchEnd - at - MATCH_BYTES_MIN
    target = writeLiterals(target, literals, at - literals, min(length, EXTENDED))
    store<u16>(target, distance as u16)
    target = writeExtension(target + 2, length)
    at = literals = matchEnd
    missCount = 0
  }
  return writeLiterals(target, literals, end - literals, 0)
}

function hashOfFive(at: usize): u64 {
  return ((load<u64>(at) << 24) * 889523592379) >>> (64 - HASH_BITS)
}

function endOfMatch(at: usize, distance: usize, limit: usize): usize {
  for (; at + 8 <= limit; at += 8) {
    const difference = load<u64>(at) ^ load<u64>(at - distance)
    if (difference !== 0) return at + ((ctz(difference) >>> 3) as usize)
  }
  while (at < limit && load<u8>(at) === load<u8>(at - distance)) at++
  return at
}

function writeLiterals(target: usize, literals: usize, count: usize, matchBits: usize): usize {
  store<u8>(target, ((min(count, EXTENDED) << 4) | matchBits) as u8)
  target = writeExtension(target + 1, count)
  copyWords(target, literals, count)
  return target + count
}

function writeExtension(target: usize, length: usize): usize {
  if (length < EXTENDED) return target
  for (length -= EXTENDED; length >= 255; length -= 255) store<u8>(target++, 255)
  store<u8>(target, length as u8)
  return target + 1
}

/** Returns whether the block has exactly `count` bytes. A damaged block writes nothing outside of these. */
export function decompressBlock(block: usize, end: usize, target: usize, count: usize): bool {
  const targetEnd = target + count
  for (let at = target; block < end;) {
    const token = load<u8>(block++) as usize
    let length = token >>> 4
    for (let byte: usize = length === EXTENDED ? 255 : 0; byte === 255 && block < end; length += byte) {
      byte = load<u8>(block++)
    }
    if (length > end - block || length > targetEnd - at) return false
    copyWords(at, block, length)
    at += length
    block += length
    if (end - block < 2) return block === end && at === targetEnd

    const distance = load<u16>(block) as usize
    block += 2
    length = token & EXTENDED
    for (let byte: usize = length === EXTENDED ? 255 : 0; byte === 255 && block < end; length += byte) {
      byte = load<u8>(block++)
    }
    length += MATCH_BYTES_MIN
    if (distance === 0 || distance > at - target || length > targetEnd - at) return false
    if (distance >= 8) copyWords(at, at - distance, length)
    else for (let i: usize = 0; i < length; i++) store<u8>(at + i, load<u8>(at + i - distance))
    at += length
  }
  return false
}
