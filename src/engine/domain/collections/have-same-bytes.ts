/**
 * Compares bytes of two views, eight at a time. Most of a line of line protocol is names that the parser has seen before, so this is
 * where it spends its time. Both views must have the bytes.
 */
export function haveSameBytes(a: DataView, aStart: number, b: DataView, bStart: number, length: number): boolean {
  let i = 0
  if (length >= 8) {
    // The last eight bytes overlap those before them.
    for (const last = length - 8; ; i = Math.min(i + 8, last)) {
      // A float is the only number of eight bytes that needs no object. Equal floats have equal bytes, except for 0 and -0. The
      // loop below decides about those, and about NaN, which equals nothing.
      const word = a.getFloat64(aStart + i, true)
      if (word !== b.getFloat64(bStart + i, true) || word === 0) break
      if (i === last) return true
    }
  }
  for (; i < length; i++) if (a.getUint8(aStart + i) !== b.getUint8(bStart + i)) return false
  return true
}
