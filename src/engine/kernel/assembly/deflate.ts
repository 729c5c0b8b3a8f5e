/**
 * Compresses bytes to one block of DEFLATE (RFC 1951) that refers to nothing before it and ends at a whole byte. So blocks can be joined
 * in any order. The first pass finds matches with one probe of a hash table, as LZ4 does, and counts the symbols. The second pass writes
 * them with Huffman codes for these counts. A sequence between the passes is `| literal count u32 | length u16 | distance u16 |`.
 */

import { buildCodes, HUFFMAN_WORK_BYTES, reverseBits } from './huffman'

/** Shorter repeats are common among digits by chance, and take as many bits as their literals. */
const MATCH_MIN: usize = 6
const MATCH_MAX: usize = 258
const DISTANCE_MAX: usize = 32_768
const HASH_BITS: u64 = 12
const HASH_MULTIPLIER: u64 = 0x9e3779b185eb0000
const FIRST_SIX: u64 = 0xffffffffffff

const END_OF_BLOCK: usize = 256
const LITERAL_SYMBOLS: usize = 286
const DISTANCE_SYMBOLS: usize = 30
const SYMBOLS: usize = LITERAL_SYMBOLS + DISTANCE_SYMBOLS

// The parts of the work area. A symbol has first its count, and then its code: `| bits u16 | length u16 |`.
const DISTANCES: usize = 4 * LITERAL_SYMBOLS
const TABLE: usize = 4 * SYMBOLS
const HUFFMAN_WORK: usize = TABLE + (2 << (HASH_BITS as usize))
const SEQUENCES: usize = HUFFMAN_WORK + HUFFMAN_WORK_BYTES

let output: usize = 0
let pending: u64 = 0
let pendingCount: u64 = 0

/** `count` is at least 1. `work` and `target` each need 16 KiB and twice the bytes of the source. Returns the end of the block. */
export function deflateBlock(source: usize, count: usize, work: usize, target: usize): usize {
  memory.fill(work, 0, HUFFMAN_WORK)
  const sequencesEnd = findMatches(source, source + count, work)
  // Some decoders refuse a code with fewer than two symbols.
  countSymbol(work, END_OF_BLOCK)
  countSymbol(work + DISTANCES, 0)
  countSymbol(work + DISTANCES, 1)
  buildCodes(work, LITERAL_SYMBOLS, work + HUFFMAN_WORK)
  buildCodes(work + DISTANCES, DISTANCE_SYMBOLS, work + HUFFMAN_WORK)
  output = target
  pending = pendingCount = 0
  putHeader(work)
  for (let sequence = work + SEQUENCES; sequence < sequencesEnd; sequence += 8) {
    const length = load<u16>(sequence, 4) as u32
    putLiterals(source, source + load<usize>(sequence), work)
    if (length > 0) putMatch(length, load<u16>(sequence, 6), work)
    source += load<usize>(sequence) + length
  }
  putSymbol(work, END_OF_BLOCK, 0, 0)
  // An empty stored block fills the last byte, like zlib's Z_SYNC_FLUSH.
  putBits(0, 3)
  putBits(0, -pendingCount & 7)
  putBits(0xffff0000, 32)
  return output
}

/** Returns the end of the sequences. The last one has no match. */
function findMatches(start: usize, end: usize, work: usize): usize {
  let sequence = work + SEQUENCES
  let literals = start
  for (let at = start + 1; at + 8 <= end;) {
    const word = load<u64>(at)
    // A slot has the lower 16 bits of a place. An outdated one gives a wrong distance, which the comparison rejects.
    const slot = work + ((((word * HASH_MULTIPLIER) >> (64 - HASH_BITS)) as usize) << 1)
    const distance = ((at - start - load<u16>(slot, TABLE) - 1) & (DISTANCE_MAX - 1)) + 1
    store<u16>(slot, at - start, TABLE)
    if (((word ^ load<u64>(at - distance)) & FIRST_SIX) !== 0) {
      // Digits seldom repeat, so the steps grow. A match that is found late is extended backwards.
      at += 1 + min<usize>((at - literals) >> 2, 3)
      continue
    }
    let matchEnd = at + MATCH_MIN
    while (at > literals && at - distance > start && matchEnd - at < MATCH_MAX) {
      if (load<u8>(at - 1) !== load<u8>(at - 1 - distance)) break
      at--
    }
    matchEnd = findMatchEnd(matchEnd, min(end, at + MATCH_MAX), distance)
    addSequence(sequence, literals, at, work)
    store<u32>(sequence, (matchEnd - at) | (distance << 16), 4)
    countSymbol(work, lengthSymbol((matchEnd - at - 3) as u32))
    countSymbol(work + DISTANCES, distanceSymbol((distance - 1) as u32))
    sequence += 8
    literals = at = matchEnd
  }
  addSequence(sequence, literals, end, work)
  return sequence + 8
}

function findMatchEnd(at: usize, limit: usize, distance: usize): usize {
  for (; at < limit; at += 8) {
    const difference = load<u64>(at) ^ load<u64>(at - distance)
    if (difference !== 0) return min(limit, at + ((ctz(difference) >> 3) as usize))
  }
  return limit
}

function addSequence(sequence: usize, start: usize, end: usize, counts: usize): void {
  store<u64>(sequence, end - start)
  for (let at = start; at < end; at++) countSymbol(counts, load<u8>(at))
}

function countSymbol(counts: usize, symbol: usize): void {
  store<u32>(counts + (symbol << 2), load<u32>(counts + (symbol << 2)) + 1)
}

/** `excess` is the length less 3. The longest match has a symbol of its own. */
function lengthSymbol(excess: u32): u32 {
  const extraCount = lengthExtraCount(excess)
  return excess === 255 ? 285 : 257 + 4 * extraCount + (excess >> extraCount)
}

function lengthExtraCount(excess: u32): u32 {
  return excess === 255 ? 0 : 29 - clz(excess | 4)
}

/** `excess` is the distance less 1. */
function distanceSymbol(excess: u32): u32 {
  const extraCount = distanceExtraCount(excess)
  return 2 * extraCount + (excess >> extraCount)
}

function distanceExtraCount(excess: u32): u32 {
  return 30 - clz(excess | 2)
}

/** Writes the lengths of all codes. Their own code is always the same: 4 bits for the lengths 0 to 12, and 5 bits for the other symbols. */
function putHeader(codes: usize): void {
  const dynamicBlock: u64 = 0b100
  putBits(dynamicBlock | ((LITERAL_SYMBOLS - 257) << 3) | ((DISTANCE_SYMBOLS - 1) << 8) | (15 << 13), 17)
  // Three bits for each symbol, from right to left: 16 17 18 0 8 7 9 6 10 5, and 11 4 12 3 13 2 14 1 15.
  putBits(0o4444444555, 30)
  putBits(0o545454444, 27)
  for (let symbol: usize = 0; symbol < SYMBOLS;) {
    let zeroCount: usize = 0
    while (zeroCount < 138 && symbol + zeroCount < SYMBOLS && load<u32>(codes + ((symbol + zeroCount) << 2)) === 0)
      zeroCount++
    if (zeroCount >= 11) putLengthSymbol(18, zeroCount - 11, 7)
    else if (zeroCount >= 3) putLengthSymbol(17, zeroCount - 3, 3)
    else putLengthSymbol(load<u16>(codes + (symbol << 2), 2), 0, 0)
    symbol += zeroCount >= 3 ? zeroCount : 1
  }
}

function putLengthSymbol(symbol: u32, extra: u64, extraCount: u64): void {
  const length: u32 = symbol < 13 ? 4 : 5
  putBits(reverseBits(symbol < 13 ? symbol : symbol + 13, length) | (extra << length), length + extraCount)
}

/** Takes three literals at a time, which have at most 45 bits. */
function putLiterals(at: usize, end: usize, codes: usize): void {
  for (; at + 3 <= end; at += 3) {
    const first = codes + ((load<u8>(at) as usize) << 2)
    const second = codes + ((load<u8>(at, 1) as usize) << 2)
    const third = codes + ((load<u8>(at, 2) as usize) << 2)
    const one = load<u16>(first, 2) as u64
    const two = one + load<u16>(second, 2)
    const bits = (load<u16>(first) as u64) | ((load<u16>(second) as u64) << one) | ((load<u16>(third) as u64) << two)
    putBits(bits, two + load<u16>(third, 2))
  }
  for (; at < end; at++) putSymbol(codes, load<u8>(at), 0, 0)
}

function putMatch(length: u32, distance: u32, codes: usize): void {
  putSymbol(codes, lengthSymbol(length - 3), length - 3, lengthExtraCount(length - 3))
  putSymbol(codes + DISTANCES, distanceSymbol(distance - 1), distance - 1, distanceExtraCount(distance - 1))
}

/** The lowest `extraCount` bits of `extra` follow the code. */
function putSymbol(codes: usize, symbol: usize, extra: u32, extraCount: u32): void {
  const length = load<u16>(codes + (symbol << 2), 2) as u32
  putBits(load<u16>(codes + (symbol << 2)) | ((extra & ((1 << extraCount) - 1)) << length), length + extraCount)
}

/** Takes at most 56 bits. */
function putBits(bits: u64, count: u64): void {
  const all = pending | (bits << pendingCount)
  const allCount = pendingCount + count
  store<u64>(output, all)
  output += (allCount >> 3) as usize
  pending = all >> (allCount & 56)
  pendingCount = allCount & 7
}
