/** Searches, compares and hashes bytes, eight at a time. Each function may read up to seven bytes behind its input. */

const ONES: u64 = 0x0101010101010101
const HIGH_BITS: u64 = ONES << 7
const MULTIPLIER: u64 = 0x1e3779b97f4a7c15

/** The lowest bit that is set lies in the first byte of `word` that equals `byte`. 0: there is none. */
export function markByte(word: u64, byte: u8): u64 {
  const others = word ^ (ONES * (byte as u64))
  return (others - ONES) & ~others & HIGH_BITS
}

/** The bytes before the first mark; 8 when there is none. */
export function bytesBefore(marks: u64): usize {
  return (ctz(marks) >>> 3) as usize
}

export function mixBits(bits: u64): u64 {
  const product = bits * MULTIPLIER
  return product ^ (product >>> 32)
}

export function hashBytes(at: usize, count: usize): u32 {
  let hash = count as u64
  for (; count >= 8; count -= 8, at += 8) hash = mixBits(hash ^ load<u64>(at))
  return mixBits(mixBits(hash ^ (load<u64>(at) & maskOf(count)))) as u32
}

export function areBytesEqual(a: usize, b: usize, count: usize): bool {
  for (; count >= 8; count -= 8, a += 8, b += 8) if (load<u64>(a) !== load<u64>(b)) return false
  return ((load<u64>(a) ^ load<u64>(b)) & maskOf(count)) === 0
}

/** May write up to seven bytes too many. For short lengths, this is faster than `memory.copy`. */
export function copyWords(target: usize, source: usize, count: usize): void {
  for (let i: usize = 0; i < count; i += 8) store<u64>(target + i, load<u64>(source + i))
}

/** Keeps the first `count` bytes of a word, at most seven. */
function maskOf(count: usize): u64 {
  return ((1 as u64) << ((count << 3) as u64)) - 1
}
