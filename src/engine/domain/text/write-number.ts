/**
 * Writes numbers as text directly into bytes. Integers are exact. Floats are printed like float64 in Go's
 * encoding/json: the shortest digits that read back as the same value, with an exponent below 1e-6 and from 1e21 on.
 * JavaScript's `toString` changes to exponents at the same values; only -0 differs. Every function returns the position
 * behind its text. The caller has reserved `NUMBER_BYTES_MAX`.
 */

/** Shortest float64: at most 25 characters; int64: 20. */
export const NUMBER_BYTES_MAX = 32

const ZERO = 48
const MINUS = 45
const DOT = 46

const TWO_TO_32 = 4294967296
const POWERS_OF_TEN = Float64Array.from({ length: 18 }, (_, exponent) => Number(`1e${exponent}`))
/** Splits a double into two halves of 26 bits. */
const SPLITTER = 2 ** 27 + 1
/** The last digits are computed with errors below 10^-13. */
const DOUBT = 1e-9
const FLOAT = new Float64Array(1)
const FLOAT_HALVES = new Int32Array(FLOAT.buffer)

/** Two ASCII digits for each of 0..99. */
const DIGIT_PAIRS = new Uint8Array(200)
for (let i = 0; i < 100; i++) {
  DIGIT_PAIRS[2 * i] = ZERO + Math.floor(i / 10)
  DIGIT_PAIRS[2 * i + 1] = ZERO + (i % 10)
}

/** `value`: an integer, 0 <= value < 2^53. */
export function writeDigits(bytes: Uint8Array, at: number, value: number): number {
  if (value < 10) {
    bytes[at] = ZERO + value
    return at + 1
  }
  const end = at + digitCount(value)
  let back = end
  // Whole doubles until the rest fits 32-bit arithmetic, which is several times faster.
  while (value >= 4294967295) {
    const rest = Math.floor(value / 100)
    const pair = (value - rest * 100) * 2
    bytes[--back] = DIGIT_PAIRS[pair + 1]
    bytes[--back] = DIGIT_PAIRS[pair]
    value = rest
  }
  let small = value >>> 0
  while (small >= 100) {
    const rest = (small / 100) >>> 0
    const pair = (small - rest * 100) << 1
    bytes[--back] = DIGIT_PAIRS[pair + 1]
    bytes[--back] = DIGIT_PAIRS[pair]
    small = rest
  }
  if (small >= 10) {
    bytes[--back] = DIGIT_PAIRS[(small << 1) + 1]
    bytes[--back] = DIGIT_PAIRS[small << 1]
  } else {
    bytes[--back] = ZERO + small
  }
  return end
}

function digitCount(value: number): number {
  if (value < 1e5) return value < 100 ? 2 : value < 1e3 ? 3 : value < 1e4 ? 4 : 5
  if (value < 1e10) return value < 1e6 ? 6 : value < 1e7 ? 7 : value < 1e8 ? 8 : value < 1e9 ? 9 : 10
  let count = 11
  for (let bound = 1e11; value >= bound; bound *= 10) count++
  return count
}

/** The int64 whose 32-bit halves are `low` (unsigned) and `high` (signed). */
export function writeInt64(bytes: Buffer, at: number, low: number, high: number): number {
  // -2^52 <= value < 2^53: exact as a double.
  if (high < 0x200000 && high >= -0x100000) {
    const value = high * TWO_TO_32 + low
    if (value >= 0) return writeDigits(bytes, at, value)
    bytes[at] = MINUS
    return writeDigits(bytes, at + 1, -value)
  }
  return writeText(bytes, at, ((BigInt(high) << 32n) | BigInt(low)).toString())
}

/** The uint64 whose 32-bit halves are `low` and `high`, both unsigned. */
export function writeUint64(bytes: Buffer, at: number, low: number, high: number): number {
  if (high < 0x200000) return writeDigits(bytes, at, high * TWO_TO_32 + low)
  return writeText(bytes, at, ((BigInt(high) << 32n) | BigInt(low)).toString())
}

/** `value`: finite. */
export function writeFloat(bytes: Buffer, at: number, value: number): number {
  if (value < 0) {
    bytes[at++] = MINUS
    value = -value
  }
  if (value < 1e15) {
    const whole = Math.floor(value)
    if (whole === value) {
      if (value === 0 && 1 / value < 0) bytes[at++] = MINUS
      return writeDigits(bytes, at, value)
    }
    if (value >= 1e-3) {
      const point = writeDigits(bytes, at, whole)
      bytes[point] = DOT
      const wholeDigits = whole > 0 ? point - at : value >= 0.1 ? 0 : value >= 0.01 ? -1 : -2
      const end = writeFraction(bytes, point + 1, value, 15 - wholeDigits)
      if (end >= 0) return end
    }
  }
  return writeText(bytes, at, String(value))
}

/**
 * Writes the shortest fraction that reads back as `value`, whose 15th digit is at so many decimals. Returns -1 when two choices are
 * too close to tell apart. `String` takes several times as long, and its result goes to the old generation.
 */
function writeFraction(bytes: Uint8Array, at: number, value: number, decimals: number): number {
  const whole = Math.floor(value)
  // With m < 10^15, m / 10^k is the double nearest to that decimal. If it is `value`, no other text of up to 15 digits gives it.
  const thousandths = Math.round(value * 1e3)
  if (decimals >= 3 && thousandths / 1e3 === value)
    return trimZeros(bytes, writePadded(bytes, at, thousandths - whole * 1e3, 3))
  const unit = POWERS_OF_TEN[decimals]
  const nearest = Math.round(value * unit)
  if (nearest / unit === value) return trimZeros(bytes, writePadded(bytes, at, nearest - whole * unit, decimals))
  const excess = value * unit - nearest + productError(value, unit)
  const borrow = excess < 0 ? 1 : 0
  const end = writePadded(bytes, at, nearest - borrow - whole * unit, decimals)
  // A 16th digit is enough if it comes closer than half the distance to the next double. The 17th always does.
  const tenths = 10 * (excess + borrow)
  const margin = 10 * unit * halfUlp(value) - Math.abs(tenths - Math.round(tenths))
  const rest = margin > 0 ? tenths : 10 * tenths
  if (Math.abs(margin) < DOUBT || Math.abs(rest - Math.round(rest)) > 0.5 - DOUBT) return -1
  return writePadded(bytes, end, Math.round(rest), margin > 0 ? 1 : 2)
}

/** Dekker's algorithm: returns exactly what the rounded `a * b` lacks. */
function productError(a: number, b: number): number {
  const aHigh = a * SPLITTER - (a * SPLITTER - a)
  const bHigh = b * SPLITTER - (b * SPLITTER - b)
  return aHigh * bHigh - a * b + aHigh * (b - bHigh) + (a - aHigh) * bHigh + (a - aHigh) * (b - bHigh)
}

function halfUlp(value: number): number {
  FLOAT[0] = value
  FLOAT_HALVES[0] = 0
  FLOAT_HALVES[1] &= 0x7ff0_0000
  return FLOAT[0] * 2 ** -53
}

/** Writes exactly `width` digits of an integer below 10^15. */
function writePadded(bytes: Uint8Array, at: number, value: number, width: number): number {
  const high = Math.floor(value / 1e8)
  for (let i = 1, digits = (value - high * 1e8) | 0; i <= width; i++) {
    const rest = (digits / 10) | 0
    bytes[at + width - i] = ZERO + digits - rest * 10
    digits = i === 8 ? high | 0 : rest
  }
  return at + width
}

function trimZeros(bytes: Uint8Array, end: number): number {
  while (bytes[end - 1] === ZERO) end--
  return end
}

function writeText(bytes: Uint8Array, at: number, text: string): number {
  for (let i = 0; i < text.length; i++) bytes[at + i] = text.charCodeAt(i)
  return at + text.length
}

/** `value` with exactly two digits. */
export function writeTwoDigits(bytes: Uint8Array, at: number, value: number): number {
  bytes[at] = DIGIT_PAIRS[2 * value]
  bytes[at + 1] = DIGIT_PAIRS[2 * value + 1]
  return at + 2
}
