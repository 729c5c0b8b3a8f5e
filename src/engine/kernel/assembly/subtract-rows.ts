/**
 * Differences and derivatives of neighbouring points. The state between two calls is
 * `| whether a point has counted i32 | first row with a result i32 | last one i32 | - | its time i64 | its value i64 or f64 |`.
 */

/**
 * Replaces the first times and values by the results, and returns their number. `presence` has a bit for each row, or is 0. `unit` has the
 * nanoseconds of a derivative's unit, and is 0 for a difference. Integers and times wrap at 64 bits, as in InfluxDB.
 */
export function subtractRows(
  times: usize,
  values: usize,
  hasFloats: bool,
  presence: usize,
  count: i32,
  unit: f64,
  isNonNegative: bool,
  state: usize,
): i32 {
  return hasFloats
    ? subtract<f64>(times, values, presence, count, unit, isNonNegative, state)
    : subtract<i64>(times, values, presence, count, unit, isNonNegative, state)
}

function subtract<T extends number>(
  times: usize,
  values: usize,
  presence: usize,
  count: i32,
  unit: f64,
  isNonNegative: bool,
  state: usize,
): i32 {
  let isKnown = load<i32>(state) === 1
  let lastTime = load<i64>(state, 16)
  let lastValue = load<T>(state, 24)
  let elapsed: i64 = 0
  let units: f64 = 0
  let found: usize = 0
  for (let row: usize = 0; row < (count as usize); row++) {
    if (presence !== 0 && ((load<u8>(presence + (row >>> 3)) >>> ((row & 7) as u8)) & 1) === 0) continue
    const time = load<i64>(times + (row << 3))
    if (isKnown && time === lastTime) continue
    const value = load<T>(values + (row << 3))
    const change = value - lastValue
    // NaN is not negative.
    if (isKnown && !(isNonNegative && change < 0)) {
      if (time - lastTime !== elapsed) {
        elapsed = time - lastTime
        units = (elapsed as f64) / unit
      }
      if (unit === 0) store<T>(values + (found << 3), change)
      else store<f64>(values + (found << 3), (change as f64) / units)
      store<i64>(times + (found << 3), time)
      if (found++ === 0) store<i32>(state, row, 4)
      store<i32>(state, row, 8)
    }
    isKnown = true
    lastTime = time
    lastValue = value
  }
  store<i32>(state, isKnown ? 1 : 0)
  store<i64>(state, lastTime, 16)
  store<T>(state, lastValue, 24)
  return found as i32
}
