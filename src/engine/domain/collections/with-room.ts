/** Returns the array, or a larger copy if it has fewer than `length` entries. */
export function withRoom<Words extends Uint8Array | Int32Array | Uint32Array | BigInt64Array | BigUint64Array>(
  array: Words,
  length: number,
): Words {
  if (length <= array.length) return array
  const larger = new (array.constructor as new (length: number) => Words)(
    Math.max(length, Math.ceil(1.5 * array.length)),
  )
  larger.set(array as never)
  return larger
}
