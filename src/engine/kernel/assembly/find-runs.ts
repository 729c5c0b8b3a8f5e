/** Finds where equal neighbours begin: the series of rows that are sorted by series. */

/** Writes the value of each run of `values` and its first row, four bytes each, to `runs`. Returns the number of runs. */
export function findRuns(values: usize, count: i32, runs: usize, starts: usize): i32 {
  let found: i32 = 0
  let last: u64 = 0
  for (let row = 0; row < count; row++) {
    const value = load<u64>(values + ((row as usize) << 3))
    if (row > 0 && value === last) continue
    last = value
    store<u64>(runs + ((found as usize) << 3), value)
    store<i32>(starts + ((found as usize) << 2), row)
    found++
  }
  return found
}
