/**
 * The binary format of `numeric`: `| digit count i16 | weight i16 | sign u16 | scale i16 | digits i16 … |`. The digits are in base 10,000,
 * and the first one counts 10,000^weight. The scale is the number of decimal places.
 */

const NEGATIVE = 0x4000
const SPECIAL_OF_SIGN: Readonly<Record<number, string>> = { 49152: 'NaN', 53248: 'Infinity', 61440: '-Infinity' }
const SIGN_OF_SPECIAL = new Map(Object.entries(SPECIAL_OF_SIGN).map(([sign, name]) => [name, Number(sign)]))
/** More than any type of DuckDB holds. A few bytes could otherwise ask for 130,000 zeros. */
const DECIMAL_COUNT_MAX = 400

/** `text`: decimal digits without an exponent. */
export function encodeNumeric(text: string): Buffer {
  const special = SIGN_OF_SPECIAL.get(text)
  if (special !== undefined) return Buffer.from(Uint16Array.of(0, 0, special, 0).buffer).swap16()
  const [whole, fraction = ''] = text.replace('-', '').split('.')
  const wholeCount = Math.ceil(whole.length / 4)
  const padded = whole.padStart(wholeCount * 4, '0') + fraction.padEnd(Math.ceil(fraction.length / 4) * 4, '0')
  const all = (padded.match(/..../g) ?? []).map(Number)
  const first = all.findIndex((digit) => digit !== 0)
  const digits = first === -1 ? [] : all.slice(first, all.findLastIndex((digit) => digit !== 0) + 1)
  const weight = first === -1 ? 0 : wholeCount - 1 - first
  const words = Int16Array.of(digits.length, weight, text.startsWith('-') ? NEGATIVE : 0, fraction.length, ...digits)
  return Buffer.from(words.buffer).swap16()
}

/** Null when the bytes are no such number. */
export function decodeNumeric(bytes: Buffer): string | null {
  if (bytes.length < 8 || bytes.length !== 8 + 2 * bytes.readUInt16BE(0)) return null
  const [weight, sign, scale] = [bytes.readInt16BE(2), bytes.readUInt16BE(4), bytes.readUInt16BE(6)]
  if (sign !== 0 && sign !== NEGATIVE) return SPECIAL_OF_SIGN[sign] ?? null
  if (weight * 4 > DECIMAL_COUNT_MAX || scale > DECIMAL_COUNT_MAX) return null
  let [whole, fraction] = ['0', '']
  for (let power = Math.max(weight, -1); power * 4 > -scale - 4; power--) {
    const at = 8 + 2 * (weight - power)
    const digit = at >= 8 && at < bytes.length ? bytes.readUInt16BE(at) : 0
    if (digit > 9999) return null
    if (power >= 0) whole += String(digit).padStart(4, '0')
    else fraction += String(digit).padStart(4, '0')
  }
  return `${sign === NEGATIVE ? '-' : ''}${BigInt(whole)}${scale > 0 ? `.${fraction.slice(0, scale)}` : ''}`
}
