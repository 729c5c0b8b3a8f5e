/** Numbers that go on in equal steps, as times do that were measured at a fixed interval. */

/**
 * Finds runs of equal steps in `values`. Writes the first value, the step and the first row of each one to `firsts`, `steps` and `starts`.
 * Returns the number of runs, or -1 when there are more than `runCountMax`.
 */
export function findSteps(
  values: usize,
  count: i32,
  firsts: usize,
  steps: usize,
  starts: usize,
  runCountMax: i32,
): i32 {
  let found: i32 = 0
  for (let row = 0; row < count;) {
    if (found === runCountMax) return -1
    const first = valueAt(values, row)
    const step = row + 1 < count ? valueAt(values, row + 1) - first : 0
    store<i64>(firsts + ((found as usize) << 3), first)
    store<i64>(steps + ((found as usize) << 3), step)
    store<i32>(starts + ((found as usize) << 2), row)
    found++
    let next = first
    while (row < count && valueAt(values, row) === next) {
      row++
      next += step
    }
  }
  return found
}

function valueAt(values: usize, row: i32): i64 {
  return load<i64>(values + ((row as usize) << 3))
}

/** Writes `first`, `first + step`, … to `target`. */
export function fillSteps(target: usize, count: i32, first: i64, step: i64): void {
  for (let row = 0; row < count; row++) {
    store<i64>(target + ((row as usize) << 3), first)
    first += step
  }
}
