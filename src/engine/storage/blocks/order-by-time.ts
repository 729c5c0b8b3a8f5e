/** A stable radix sort of timestamps. It skips the bits that all of them share, and makes no bigint. */

import { halvesOf } from '../../domain/columns/halves-of.js'
import { countUp } from '../../domain/work/sort-in-steps.js'
import { PIECE_ROWS, type Steps } from '../../domain/work/steps.js'

/** Returns the positions of the times in ascending order. Equal times keep their order. */
export function* orderByTime(times: BigInt64Array): Steps<Int32Array> {
  const halves = halvesOf(times)
  const isLong = times.length > PIECE_ROWS
  const starts = new Int32Array(isLong ? 2 ** 11 : 2 ** 8)
  let order = countUp(times.length)
  let spare: Int32Array = new Int32Array(times.length)
  for (const half of [0, 1]) {
    for (let bits = differingBits(halves, half); bits !== 0; ) {
      const shift = 31 - Math.clz32(bits & -bits)
      distribute(halves, half, shift, starts, order, spare)
      ;[order, spare] = [spare, order]
      bits &= ~((starts.length - 1) << shift)
      if (isLong) yield null
    }
  }
  return order
}

function differingBits(halves: Int32Array, half: number): number {
  let bits = 0
  for (let i = half; i < halves.length; i += 2) bits |= halves[i] ^ halves[half]
  return bits
}

/** One pass: moves `order` to `target`, sorted by the digit at `shift` of one half. */
function distribute(
  halves: Int32Array,
  half: number,
  shift: number,
  starts: Int32Array,
  order: Int32Array,
  target: Int32Array,
): void {
  const mask = starts.length - 1
  // With its sign bit flipped, the high half sorts as an unsigned number.
  const sign = half << 31
  starts.fill(0)
  for (let i = half; i < halves.length; i += 2) starts[((halves[i] ^ sign) >>> shift) & mask]++
  for (let digit = 0, start = 0; digit <= mask; digit++) {
    const count = starts[digit]
    starts[digit] = start
    start += count
  }
  for (let i = 0; i < order.length; i++) {
    const row = order[i]
    target[starts[((halves[2 * row + half] ^ sign) >>> shift) & mask]++] = row
  }
}
