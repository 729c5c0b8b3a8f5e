/**
 * Parses floats from bytes directly into column arrays. The result is the double nearest to the decimal number, as that of `Number`.
 *
 * - Up to 15 digits, the mantissa and the power of ten are exact doubles, and only the division rounds (Clinger's fast path).
 * - Up to 30 digits, the mantissa is the exact sum of two doubles, and the remainder of the division corrects the quotient.
 * - `Number` converts all other floats, and those that lie almost in the middle between two doubles.
 *
 * The scan stops at the first byte that is no part of a number, so the caller must only make sure that a newline follows in the body.
 */

import { DOT, LOWER_E, MINUS, NINE, PLUS, UPPER_E, ZERO } from './bytes.js'

/** 10^22 is the last exact one. */
const POWERS_OF_TEN = Float64Array.from({ length: 23 }, (_, exponent) => Number(`1e${exponent}`))
/** A part of the mantissa takes another digit while it is below this, so it stays below 10^15 and exact. */
const PART_FULL = 1e14
const TAIL_DIGITS_MAX = 15
/** Splits a double into halves of 26 bits, whose products are exact (Veltkamp). */
const SPLITTER = 2 ** 27 + 1
/** The correction is rounded twice, each time by at most 2^-53 of it. */
const CORRECTION_ERROR = 2 ** -50

/** Returns the position after the number, or -1 when the exact parser has to read it. */
export function parseFloat64(floats: Float64Array, row: number, body: Buffer, start: number): number {
  const isNegative = body[start] === MINUS
  const digitsStart = isNegative ? start + 1 : start
  let head = 0
  let tail = 0
  let tailCount = 0
  let dot = -1
  let pos = digitsStart
  for (; ; pos++) {
    const digit = body[pos] - ZERO
    if (digit < 0 || digit > 9) {
      if (digit !== DOT - ZERO || dot >= 0) break
      dot = pos
    } else if (head < PART_FULL) head = head * 10 + digit
    else {
      tail = tail * 10 + digit
      tailCount++
    }
  }
  if (pos - digitsStart === (dot < 0 ? 0 : 1)) return -1
  if (body[pos] === LOWER_E || body[pos] === UPPER_E)
    return convertText(floats, row, body, start, skipExponent(body, pos))
  const fractionCount = dot < 0 ? 0 : pos - dot - 1
  if (fractionCount >= POWERS_OF_TEN.length || tailCount > TAIL_DIGITS_MAX)
    return convertText(floats, row, body, start, pos)

  const divisor = POWERS_OF_TEN[fractionCount]
  let value = head / divisor
  if (tailCount > 0) {
    // The mantissa is high + low. `low` is an integer below 2^51.
    const scale = POWERS_OF_TEN[tailCount]
    const high = head * scale
    const low = productError(head, scale) + tail
    const quotient = high / divisor
    // The remainder of a rounded division is an exact double.
    const correction = (high - quotient * divisor - productError(quotient, divisor) + low) / divisor
    value = quotient + correction * (1 + CORRECTION_ERROR)
    if (value !== quotient + correction * (1 - CORRECTION_ERROR)) return convertText(floats, row, body, start, pos)
  }
  floats[row] = isNegative ? -value : value
  return pos
}

/** The exact product minus the rounded one (Dekker). */
function productError(a: number, b: number): number {
  const aHigh = SPLITTER * a - (SPLITTER * a - a)
  const bHigh = SPLITTER * b - (SPLITTER * b - b)
  const aLow = a - aHigh
  const bLow = b - bHigh
  return aHigh * bHigh - a * b + aHigh * bLow + aLow * bHigh + aLow * bLow
}

function skipExponent(body: Uint8Array, letter: number): number {
  let pos = letter + 1
  if (body[pos] === MINUS || body[pos] === PLUS) pos++
  while (body[pos] >= ZERO && body[pos] <= NINE) pos++
  return pos
}

function convertText(floats: Float64Array, row: number, body: Buffer, start: number, end: number): number {
  const value = Number(body.toString('latin1', start, end))
  if (!Number.isFinite(value)) return -1
  floats[row] = value
  return end
}
