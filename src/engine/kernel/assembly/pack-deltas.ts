/** Encodes integers as DELTA_BINARY_PACKED, the reverse of `unpackDeltas`. Differences wrap around at 64 bits. */

const MINIBLOCK_LENGTH: i32 = 32
const MINIBLOCK_COUNT: i32 = 4
const BLOCK_LENGTH: i32 = MINIBLOCK_LENGTH * MINIBLOCK_COUNT

/** Overwrites `values`. `target` needs room for nine bytes a value, and for one block more. Returns the end. */
export function packDeltas(values: usize, count: i32, target: usize): usize {
  target = writeVarint(target, BLOCK_LENGTH)
  target = writeVarint(target, MINIBLOCK_COUNT)
  target = writeVarint(target, count)
  target = writeInteger(target, count === 0 ? 0 : load<i64>(values))
  for (let i = 1; i < count; i++) {
    const at = values + ((i as usize) << 3)
    store<i64>(at - 8, load<i64>(at) - load<i64>(at - 8))
  }
  for (let from = 0; from < count - 1; from += BLOCK_LENGTH) {
    target = packBlock(values + ((from as usize) << 3), min(BLOCK_LENGTH, count - 1 - from), target)
  }
  return target
}

function packBlock(deltas: usize, count: i32, target: usize): usize {
  let least = load<i64>(deltas)
  for (let i = 1; i < count; i++) least = min(least, load<i64>(deltas + ((i as usize) << 3)))
  let widths = writeInteger(target, least)
  store<u32>(widths, 0)
  target = widths + (MINIBLOCK_COUNT as usize)
  for (let from = 0; from < count; from += MINIBLOCK_LENGTH) {
    const first = deltas + ((from as usize) << 3)
    const length = min(MINIBLOCK_LENGTH, count - from)
    let bits: u64 = 0
    for (let i = 0; i < length; i++) bits |= (load<i64>(first + ((i as usize) << 3)) - least) as u64
    const width = (64 - clz(bits)) as usize
    store<u8>(widths++, width as u8)
    packBits(first, length, least, width, target)
    target += (width * (MINIBLOCK_LENGTH as usize)) >>> 3
  }
  return target
}

/** Fills a whole miniblock, and may write zeros to the nine bytes after it. */
function packBits(deltas: usize, count: i32, least: i64, width: usize, target: usize): void {
  memory.fill(target, 0, ((width * (MINIBLOCK_LENGTH as usize)) >>> 3) + 9)
  for (let i: usize = 0; i < (count as usize); i++) {
    const value = (load<i64>(deltas + (i << 3)) - least) as u64
    const at = target + ((i * width) >>> 3)
    const shift = ((i * width) & 7) as u64
    store<u64>(at, (load<u8>(at) as u64) | (value << shift))
    if (shift + width > 64) store<u8>(at + 8, (value >>> (64 - shift)) as u8)
  }
}

function writeInteger(target: usize, value: i64): usize {
  return writeVarint(target, ((value << 1) ^ (value >> 63)) as u64)
}

export function writeVarint(target: usize, value: u64): usize {
  for (; value >= 0x80; value >>>= 7) store<u8>(target++, (value | 0x80) as u8)
  store<u8>(target, value as u8)
  return target + 1
}
