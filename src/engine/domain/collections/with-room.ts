/** Returns the array, or a larger copy if it has fewer than `length` entries. */
export function withRoom(array: Int32Array, length: number): Int32Array {
  if (length <= array.length) return array
  const larger = new Int32Array(Math.max(length, Math.ceil(1.5 * array.length)))
  larger.set(array)
  return larger
}
