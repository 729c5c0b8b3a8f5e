/**
 * Reads the values and timestamps of line protocol. Each function returns the place behind what it has read, or 0 for text that only the
 * exact parser may judge. A newline must follow somewhere.
 */

import { bytesBefore, markByte } from './bytes'

/** JavaScript's `Number`. */
declare function convertFloat(start: usize, end: usize): f64

// As in the WAL.
const FLOAT: u32 = 1
const INTEGER: u32 = 2
const UNSIGNED: u32 = 3
export const STRING: u32 = 4
const BOOLEAN: u32 = 5

export const BACKSLASH: u8 = 0x5c
export const QUOTE: u8 = 0x22
const PLUS: u8 = 0x2b
const MINUS: u8 = 0x2d
const DOT: u8 = 0x2e
const LOWER_E: u8 = 0x65
const LOWER_F: u8 = 0x66
const LOWER_I: u8 = 0x69
const LOWER_T: u8 = 0x74
const LOWER_U: u8 = 0x75
/** Turns a capital letter into a small one. */
const LOWER_CASE: u8 = 0x20

/** 10^19 is the last power that a u64 holds, and 10^22 the last that a double holds exactly. */
const DIGITS_MAX: usize = 19
const EXPONENT_MAX: i32 = 22
const WHOLE_POWERS = memory.data(8 * 20)
const FLOAT_POWERS = memory.data(8 * 23)
/** Splits a double into halves of 26 bits, whose products are exact (Veltkamp). */
const SPLITTER: f64 = 134217729
/** 2^-50. The correction is rounded twice, each time by at most 2^-53 of it. */
const CORRECTION_ERROR: f64 = 1.0 / 1125899906842624.0

/** The bits of the last value. A string has its first byte in the lower half, and its closing quote in the upper half. */
export let value: u64 = 0
export let valueType: u32 = 0

let digits: u64 = 0
/** `digits` has overflowed. */
let isLong = false

/** Call it before the first read. */
export function computePowers(): void {
  let whole: u64 = 1
  let float: f64 = 1
  for (let i: usize = 0; i <= (EXPONENT_MAX as usize); i++, whole *= 10, float *= 10) {
    if (i <= DIGITS_MAX) store<u64>(WHOLE_POWERS + (i << 3), whole)
    store<f64>(FLOAT_POWERS + (i << 3), float)
  }
}

/** The caller checks the byte that follows. */
export function readValue(start: usize, end: usize): usize {
  const first = load<u8>(start)
  if (first === QUOTE) return readString(start + 1, end)
  if (first > 0x39) return readBoolean(start)
  const isNegative = first === MINUS
  const digitsStart = start + (isNegative as usize)
  const at = readNewDigits(digitsStart)
  const suffix = load<u8>(at)
  if (suffix !== LOWER_I && suffix !== LOWER_U) return readFloat(start, digitsStart, at)
  valueType = suffix === LOWER_I ? INTEGER : UNSIGNED
  if (at === digitsStart || isLong || (suffix === LOWER_I ? (digits as i64) < 0 : isNegative)) return 0
  value = isNegative ? -digits : digits
  return at + 1
}

/** Multiplies the time by `unitNs`, or for 0 by the unit that its size gives. Its magnitude may be `unitsMax` before that. */
export function readTime(start: usize, unitNs: u64, unitsMax: u64): usize {
  const isNegative = load<u8>(start) === MINUS
  const digitsStart = start + (isNegative as usize)
  const at = readNewDigits(digitsStart)
  if (at === digitsStart || isLong || digits > unitsMax) return 0
  if (unitNs === 0) {
    unitNs = 1_000_000_000
    for (let bound: u64 = 5_000_000_000; unitNs > 1 && digits >= bound; bound *= 1000) unitNs /= 1000
  }
  value = (isNegative ? -digits : digits) * unitNs
  return at
}

function readNewDigits(at: usize): usize {
  digits = 0
  isLong = false
  return readDigits(at)
}

/** Appends the digits at `at` to `digits`, eight in a step. */
function readDigits(at: usize): usize {
  for (let count: usize = 8; count === 8; at += count) {
    let word = load<u64>(at) ^ 0x3030303030303030
    count = bytesBefore(((word + 0x7676767676767676) | word) & ((0x0101010101010101 as u64) << 7))
    if (count === 0) return at
    word <<= ((8 - count) << 3) as u64
    word = (word * 10 + (word >>> 8)) & 0x00ff00ff00ff00ff
    word = (word * 100 + (word >>> 16)) & 0x0000ffff0000ffff
    word = (word * 10000 + (word >>> 32)) & 0x00000000ffffffff
    if (digits >= load<u64>(WHOLE_POWERS + ((DIGITS_MAX - count) << 3))) isLong = true
    digits = digits * load<u64>(WHOLE_POWERS + (count << 3)) + word
  }
  return at
}

/** The whole part has been read up to `at`. */
function readFloat(start: usize, digitsStart: usize, at: usize): usize {
  const wholeEnd = at
  let exponent: i32 = 0
  if (load<u8>(at) === DOT) {
    at = readDigits(at + 1)
    exponent = (wholeEnd + 1 - at) as i32
  }
  if (wholeEnd === digitsStart && exponent === 0) return 0
  const mantissa = digits
  let isHard = isLong
  if ((load<u8>(at) | LOWER_CASE) === LOWER_E) {
    const sign = load<u8>(++at)
    const exponentStart = at + ((sign === MINUS || sign === PLUS) as usize)
    at = readNewDigits(exponentStart)
    if (at === exponentStart) return 0
    isHard = isHard || isLong || digits > 1000
    exponent += sign === MINUS ? -(digits as i32) : (digits as i32)
  }
  let float = isHard ? NaN : scale(mantissa, exponent)
  if (start < digitsStart) float = -float
  if (isNaN(float)) float = convertFloat(start, at)
  value = reinterpret<u64>(float)
  valueType = FLOAT
  return isFinite(float) ? at : 0
}

/**
 * The double nearest to `mantissa` × 10^`exponent`, or NaN when that takes more than doubles. Up to 2^53, both factors are exact, and
 * only one operation rounds (Clinger). Above it, the mantissa is the sum of two doubles, and the remainder of the division corrects the quotient.
 */
function scale(mantissa: u64, exponent: i32): f64 {
  if (abs(exponent) > EXPONENT_MAX) return NaN
  const power = load<f64>(FLOAT_POWERS + ((abs(exponent) as usize) << 3))
  if (mantissa >>> 53 === 0) return exponent < 0 ? (mantissa as i64 as f64) / power : (mantissa as i64 as f64) * power
  if (exponent > 0) return NaN
  const high = ((mantissa >>> 11) as i64 as f64) * 2048
  const low = (mantissa & 2047) as i64 as f64
  const sum = high + low
  const quotient = sum / power
  // The remainder of a rounded division is an exact double.
  const correction = (sum - quotient * power - productError(quotient, power) + (high - sum + low)) / power
  const nearest = quotient + correction * (1 + CORRECTION_ERROR)
  return nearest === quotient + correction * (1 - CORRECTION_ERROR) ? nearest : NaN
}

/** The exact product minus the rounded one (Dekker). */
function productError(a: f64, b: f64): f64 {
  const aHigh = SPLITTER * a - (SPLITTER * a - a)
  const bHigh = SPLITTER * b - (SPLITTER * b - b)
  const aLow = a - aHigh
  const bLow = b - bHigh
  return aHigh * bHigh - a * b + aHigh * bLow + aLow * bHigh + aLow * bLow
}

/** t, T, true, True, TRUE, and the same for false. */
function readBoolean(at: usize): usize {
  const first = load<u8>(at)
  const isCapital = (first & LOWER_CASE) === 0
  const rest = load<u32>(at + 1)
  valueType = BOOLEAN
  value = ((first | LOWER_CASE) === LOWER_T) as u64
  // "rue" and "RUE"
  if (value === 1) return at + ((rest & 0xffffff) === 0x657572 || (isCapital && (rest & 0xffffff) === 0x455552) ? 4 : 1)
  if ((first | LOWER_CASE) !== LOWER_F) return 0
  // "alse" and "ALSE"
  return at + (rest === 0x65736c61 || (isCapital && rest === 0x45534c41) ? 5 : 1)
}

function readString(start: usize, end: usize): usize {
  for (let at = start; at < end;) {
    const word = load<u64>(at)
    const count = bytesBefore(markByte(word, QUOTE) | markByte(word, BACKSLASH))
    at += count
    if (count === 8 || at >= end) continue
    if (load<u8>(at) === QUOTE) {
      value = (start as u64) | ((at as u64) << 32)
      valueType = STRING
      return at + 1
    }
    at += 2
  }
  return 0
}

/**
 * Copies a string's `value` without its escapes, and returns the end. A backslash escapes a quote or a backslash, and is part of the
 * string before any other byte. May write seven bytes too many.
 */
export function copyString(bounds: u64, target: usize): usize {
  const end = (bounds >>> 32) as usize
  for (let at = bounds as usize; at < end;) {
    const word = load<u64>(at)
    const count = min(bytesBefore(markByte(word, BACKSLASH)), end - at)
    store<u64>(target, word)
    at += count
    target += count
    if (count === 8 || at === end) continue
    const next = load<u8>(at + 1)
    if (next === QUOTE || next === BACKSLASH) at++
    store<u8>(target++, load<u8>(at++))
  }
  return target
}
