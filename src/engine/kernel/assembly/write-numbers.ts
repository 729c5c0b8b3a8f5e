/**
 * Writes integers, floats and times as text. Each function returns the place after its text, and may overwrite up to 32 bytes after that.
 * `prepareNumbers` must run first.
 */

const ZEROS: u64 = 0x3030303030303030
const MINUS: u8 = 0x2d
const PLUS: u8 = 0x2b
const DOT: u8 = 0x2e
const UPPER_Z: u8 = 0x5a
const EIGHT_DIGITS: u64 = 100_000_000
const SECOND_NS: i64 = 1_000_000_000
const DAY_SECONDS: i64 = 86_400

/** A float from 1e-6 on has at most so many decimals. */
const DECIMALS_MAX: usize = 22
const POWERS_OF_FIVE = memory.data(8 * 23)
/** The digits of a float, with zeros before them up to a width of 24. */
const DIGITS = memory.data(48)

/** The last day that `writeTime` has seen, and its text: `YYYY-MM-` and `DDT`. */
let knownDay: i64 = i64.MIN_VALUE
let yearAndMonth: u64 = 0
let dayOfMonth: u32 = 0

export function prepareNumbers(): void {
  let power: u64 = 1
  for (let i: usize = 0; i <= DECIMALS_MAX; i++, power *= 5) store<u64>(POWERS_OF_FIVE + (i << 3), power)
}

export function writeSigned(at: usize, value: i64): usize {
  store<u8>(at, MINUS)
  return writeUnsigned(at + ((value < 0) as usize), (value < 0 ? -value : value) as u64)
}

export function writeUnsigned(at: usize, value: u64): usize {
  if (value < EIGHT_DIGITS) return writeShort(at, value as u32)
  const high = value / EIGHT_DIGITS
  at = high < EIGHT_DIGITS ? writeShort(at, high as u32) : writeUnsigned(at, high)
  store<u64>(at, splitDigits((value - high * EIGHT_DIGITS) as u32) | ZEROS)
  return at + 8
}

/** Writes the shortest digits that read back as the value. Returns 0 unless the value is zero, or its size is in [1e-6, 1e15). */
export function writeFloat(at: usize, signed: f64): usize {
  const value = abs<f64>(signed)
  if (!(value < 1e15) || (value < 1e-6 && value !== 0)) return 0
  store<u8>(at, MINUS)
  const whole = value as i64
  at = writeUnsigned(at + ((reinterpret<u64>(signed) >> 63) as usize), whole)
  if ((whole as f64) === value) return at
  // The value is `mantissa / 2^exponent`. With so many decimals, two neighbouring floats are 1 to 10 units of the last digit apart.
  const bits = reinterpret<u64>(value)
  const exponent = 1075 - ((bits >> 52) as u32)
  const decimals = ((exponent * 1262611) >> 22) + 1
  const mantissa = (bits & 0xfffffffffffff) | 0x10000000000000
  return writeDecimals(at, findShortest(mantissa, exponent, decimals), decimals)
}

/**
 * Returns the digits of `mantissa / 2^exponent * 10^decimals`, as in Giulietti's Schubfach, but from an exact product of 128 bits.
 * At most one multiple of ten reads back as the float. If none does, the nearest integer has the fewest digits.
 * A power of two is closer to the float below it. That does not matter here, because it is itself such a multiple of ten.
 */
function findShortest(mantissa: u64, exponent: u32, decimals: u32): u64 {
  // `gap` is the distance to the next float. It counts in units of 2^-shift, as `one`, `rest` and `overTens` do.
  const gap = load<u64>(POWERS_OF_FIVE + (decimals << 3))
  const shift = (exponent - decimals) as u64
  const one = (1 as u64) << shift
  const low = mantissa * gap
  const floor = (multiplyHigh(mantissa, gap) << (64 - shift)) | (low >> shift)
  const rest = low & (one - 1)
  const tens = (floor / 10) * 10
  const overTens = ((floor - tens) << shift) + rest
  const nearestEven = floor + ((2 * rest + (floor & 1) > one) as u64)
  return select<u64>(tens, select<u64>(tens + 10, nearestEven, 2 * (10 * one - overTens) < gap), 2 * overTens < gap)
}

/** The upper 64 bits of the product of two numbers below 2^53. */
function multiplyHigh(a: u64, b: u64): u64 {
  const aLow = a & 0xffffffff
  const bLow = b & 0xffffffff
  return (a >> 32) * (b >> 32) + (((a >> 32) * bLow + aLow * (b >> 32) + ((aLow * bLow) >> 32)) >> 32)
}

/** Writes a point and the last `count` of up to 17 digits, without trailing zeros. */
function writeDecimals(at: usize, digits: u64, count: usize): usize {
  const high = (digits / EIGHT_DIGITS) as u32
  const first = high / (EIGHT_DIGITS as u32)
  const middle = splitDigits(high - first * (EIGHT_DIGITS as u32))
  const last = splitDigits((digits - (high as u64) * EIGHT_DIGITS) as u32)
  store<u64>(DIGITS, ((first as u64) << 56) | ZEROS)
  store<u64>(DIGITS, middle | ZEROS, 8)
  store<u64>(DIGITS, last | ZEROS, 16)
  const start = DIGITS + 24 - count
  store<u8>(at, DOT)
  store<u64>(at, load<u64>(start), 1)
  store<u64>(at, load<u64>(start, 8), 9)
  store<u64>(at, load<u64>(start, 16), 17)
  const zeroBits = last !== 0 ? clz(last) : 64 + clz(middle)
  return at + 1 + count - ((zeroBits >> 3) as usize)
}

/** Writes RFC3339 without trailing zeros, such as `2020-01-01T00:00:00.5+01:00`. An offset of 0 is `Z`. */
export function writeTime(at: usize, timeNs: i64, offsetSeconds: i32): usize {
  const seconds = floorDivide(timeNs, SECOND_NS)
  const nanos = (timeNs - seconds * SECOND_NS) as u32
  const day = floorDivide(seconds + offsetSeconds, DAY_SECONDS)
  if (day !== knownDay) learnDay(day)
  store<u64>(at, yearAndMonth)
  store<u32>(at, dayOfMonth, 8)
  store<u64>(at, clockText((seconds + offsetSeconds - day * DAY_SECONDS) as u32), 11)
  at += 19
  if (nanos !== 0) at = writeDecimals(at, nanos, 9)
  store<u8>(at, offsetSeconds === 0 ? UPPER_Z : offsetSeconds < 0 ? MINUS : PLUS)
  if (offsetSeconds === 0) return at + 1
  store<u64>(at, clockText(abs(offsetSeconds)), 1)
  return at + 6
}

export function floorDivide(value: i64, divisor: i64): i64 {
  const quotient = value / divisor
  return quotient - ((quotient * divisor > value) as i64)
}

/** `hh:mm:ss`. */
function clockText(seconds: u32): u64 {
  const minutes = seconds / 60
  return splitDigits((minutes / 60) * 1_000_000 + (minutes % 60) * 1000 + (seconds % 60)) | 0x30303a30303a3030
}

/** Hinnant's `civil_from_days`, whose years start in March. */
function learnDay(day: i64): void {
  const shifted = (day + 719468) as u32
  const dayOfEra = shifted % 146097
  const yearOfEra = (dayOfEra - dayOfEra / 1460 + dayOfEra / 36524 - dayOfEra / 146096) / 365
  const dayOfYear = dayOfEra - (365 * yearOfEra + yearOfEra / 4 - yearOfEra / 100)
  const marchMonth = (5 * dayOfYear + 2) / 153
  const month = marchMonth < 10 ? marchMonth + 3 : marchMonth - 9
  const year = yearOfEra + (shifted / 146097) * 400 + ((month <= 2) as u32)
  const digits = splitDigits(year * 10_000 + month * 100 + dayOfYear - (153 * marchMonth + 2) / 5 + 1) | ZEROS
  knownDay = day
  yearAndMonth = (digits & 0xffffffff) | ((digits << 8) & 0x00ffff0000000000) | 0x2d00002d00000000
  dayOfMonth = ((digits >> 48) as u32) | 0x540000
}

/** `value` is below 10^8. */
function writeShort(at: usize, value: u32): usize {
  const digits = splitDigits(value)
  const zeroBits = ctz(digits | 0x0100000000000000) & 56
  store<u64>(at, (digits | ZEROS) >> zeroBits)
  return at + 8 - ((zeroBits >> 3) as usize)
}

/** Returns the eight digits of a value below 10^8, the first in the lowest byte. Each step divides all parts of the word at once (SWAR). */
function splitDigits(value: u32): u64 {
  const high = value / 10_000
  const fours = (high as u64) | (((value - high * 10_000) as u64) << 32)
  const hundreds = ((fours * 10486) >> 20) & 0x0000007f0000007f
  const twos = ((fours - 100 * hundreds) << 16) + hundreds
  const tens = ((twos * 103) >> 10) & 0x000f000f000f000f
  return ((twos - 10 * tens) << 8) + tens
}
