/** Returns the first place in `[from, to)` whose value is not below `value`, or `to` when there is none. The values are ascending. */
export function firstNotBelow<T extends bigint | number | string>(
  valueAt: (place: number) => T,
  from: number,
  to: number,
  value: T,
): number {
  let start = from
  let end = to
  while (start < end) {
    const middle = (start + end) >>> 1
    if (valueAt(middle) < value) start = middle + 1
    else end = middle
  }
  return start
}
