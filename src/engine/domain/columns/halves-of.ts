/** V8 keeps typed arrays of up to so many 64-bit values inside its heap. Using their `buffer` moves them out, which takes a microsecond. */
export const INLINE_VALUES_MAX = 8

/** Shows 64-bit values as two halves each, the low one first. So a loop moves integers without making an object of each. */
export function halvesOf(values: BigInt64Array | BigUint64Array | Float64Array): Int32Array {
  return new Int32Array(values.buffer, values.byteOffset, values.length * 2)
}

const FEW_FLOATS = new Float64Array(INLINE_VALUES_MAX)
const FEW_INTEGERS = new BigInt64Array(FEW_FLOATS.buffer)
const HALVES_OF_FEW = halvesOf(FEW_FLOATS)

/** As `halvesOf`, but leaves a short array in the heap. The result is valid only for reading, and until the next call. */
export function readHalves(values: BigInt64Array | BigUint64Array | Float64Array): Int32Array {
  if (values.length > INLINE_VALUES_MAX) return halvesOf(values)
  if (values instanceof Float64Array) FEW_FLOATS.set(values)
  else FEW_INTEGERS.set(values)
  return HALVES_OF_FEW
}

const ONE = new BigInt64Array(1)
const HALVES_OF_ONE = halvesOf(ONE)

/** Returns the halves of one integer. */
export function splitInteger(value: bigint): Int32Array {
  ONE[0] = value
  return HALVES_OF_ONE.slice()
}
