/**
 * Parses integers from bytes directly into column arrays. It stops at the first byte that is no digit, so the caller must only make sure
 * that a newline follows somewhere in the body.
 */

import { MINUS, ZERO } from './bytes.js'

const POWERS_OF_TEN = Float64Array.from({ length: 11 }, (_, exponent) => 10 ** exponent)

/** Digits that always fit into an int32, and digits of the second run. Together they are 19, the most that an int64 has. */
const HEAD_DIGITS_MAX = 9
const TAIL_DIGITS_MAX = 10

const TWO_15 = 2 ** 15
const TWO_17 = 2 ** 17
const TWO_32 = 2 ** 32

/**
 * Reads an optional sign and up to 19 digits. Writes two's complement to `halves[index]` (low) and `halves[index + 1]`. Returns the
 * position after the number, or -1 when the exact parser has to read it.
 */
export function parseInt64Halves(halves: Int32Array, index: number, body: Uint8Array, start: number): number {
  let pos = start
  const isNegative = body[pos] === MINUS
  if (isNegative) pos++
  const digitsStart = pos

  let head = 0
  let digit = body[pos] - ZERO
  const headEnd = pos + HEAD_DIGITS_MAX
  while (digit >= 0 && digit <= 9 && pos < headEnd) {
    head = (head * 10 + digit) | 0
    digit = body[++pos] - ZERO
  }
  if (pos === digitsStart) return -1
  if (pos < headEnd || digit < 0 || digit > 9) {
    halves[index] = isNegative ? -head : head
    halves[index + 1] = isNegative && head !== 0 ? -1 : 0
    return pos
  }

  let tail = 0
  const tailEnd = pos + TAIL_DIGITS_MAX
  while (digit >= 0 && digit <= 9 && pos < tailEnd) {
    tail = tail * 10 + digit
    digit = body[++pos] - ZERO
  }
  if (digit >= 0 && digit <= 9) return -1
  return writeProductSum(halves, index, head, POWERS_OF_TEN[pos - headEnd], tail, isNegative) ? pos : -1
}

/**
 * Writes ±(head * power + tail), with head < 10^9, power <= 10^10 and tail < power. All products are doubles below 2^53, so
 * they are exact. Returns false when the magnitude does not fit into 63 bits. So the exact parser reads -2^63.
 */
function writeProductSum(
  halves: Int32Array,
  index: number,
  head: number,
  power: number,
  tail: number,
  isNegative: boolean,
): boolean {
  const upper = (head >>> 15) * power
  const lower = (head & 0x7fff) * power + tail
  const upperHigh = Math.floor(upper / TWO_17)
  const lowerHigh = Math.floor(lower / TWO_32)
  const lowSum = (upper - upperHigh * TWO_17) * TWO_15 + (lower - lowerHigh * TWO_32)
  const high = upperHigh + lowerHigh + (lowSum >= TWO_32 ? 1 : 0)
  if (high >= TWO_32 / 2) return false
  const low = lowSum | 0
  halves[index] = isNegative ? -low : low
  halves[index + 1] = isNegative ? ~high + (low === 0 ? 1 : 0) : high
  return true
}
