/**
 * Aggregates numbers by bucket of time. Each call of a function has a total for each bucket:
 * `| count of values i64 | value i64 or f64 | high half of a sum of integers, or the time of the value, i64 |`.
 * A spread has its least and its greatest value there. A standard deviation has the mean and the sum of the squared differences from it.
 */

const COUNT: i32 = 0
const SUM: i32 = 1
const MEAN: i32 = 2
const MIN: i32 = 3
const MAX: i32 = 4
const FIRST: i32 = 5
const SPREAD: i32 = 7
const STDDEV: i32 = 8
const TIMED_MIN: i32 = 9
const TIMED_MAX: i32 = 10
/** Among equal times, false wins. */
const FIRST_BOOLEAN: i32 = 11

const TOTAL_BYTES: usize = 24
/** Eight bytes have so many bits from any bit of the first on. */
const WINDOW_BITS: i32 = 56

/** The times of the rows that were cut last: their place, or 0 and their equal steps. */
let rowTimes: usize = 0
let firstTime: i64 = 0
let timeStep: i64 = 0
/** The runs into which they were cut. */
export let runsStart: usize = 0
export let runsEnd: usize = 0

/**
 * Cuts ascending times into buckets, for the next calls of `foldRows`. No time is before the first of `starts`. Writes the number and the
 * end of each bucket to `runs`, in eight bytes, and returns the end of that list.
 */
export function findBuckets(times: usize, count: i32, starts: usize, bucketCount: i32, runs: usize): usize {
  rowTimes = times
  runsStart = runs
  for (let row = 0, bucket = 0; row < count; runs += 8) {
    bucket = inline.always(bucketOf(valueAt(times, row), starts, bucket, bucketCount))
    if (bucket + 1 === bucketCount) row = count
    else for (const end = valueAt(starts, bucket + 1); row < count && valueAt(times, row) < end;) row++
    store<i32>(runs, bucket++)
    store<i32>(runs, row, 4)
  }
  return (runsEnd = runs)
}

/** As `findBuckets`, for the times `first + (skipped + i) * step`. Its work depends on the buckets, and not on the rows. */
export function findStepBuckets(
  first: i64,
  step: u64,
  skipped: i32,
  count: i32,
  starts: usize,
  bucketCount: i32,
  runs: usize,
): usize {
  rowTimes = 0
  firstTime = first + (skipped as i64) * step
  timeStep = step
  runsStart = runs
  let length: u64 = 1
  for (let row = 0, bucket = 0, time = firstTime; row < count; runs += 8) {
    bucket = inline.always(bucketOf(time, starts, bucket, bucketCount))
    if (bucket + 1 === bucketCount || step === 0) row = count
    else {
      const room = (valueAt(starts, bucket + 1) - time - 1) as u64
      // Most buckets have as many rows as the one before, which spares a division.
      const covered = (length - 1) * step
      if (covered > room || room - covered >= step) length = room / step + 1
      row = length < ((count - row) as u64) ? row + (length as i32) : count
      time += length * step
    }
    store<i32>(runs, bucket++)
    store<i32>(runs, row, 4)
  }
  return (runsEnd = runs)
}

/**
 * As `findBuckets`, for rows of many groups in any order. A run has ascending times and the number of a cell, which is
 * `group * bucketCount + bucket`. Rows of a negative group join the next run, so `presence` gets a bit for each of the others.
 */
export function findCells(
  times: usize,
  groups: usize,
  count: i32,
  starts: usize,
  bucketCount: i32,
  presence: usize,
  runs: usize,
): usize {
  rowTimes = times
  runsStart = runs
  memory.fill(presence, 0, (((count + 31) >>> 5) as usize) << 2)
  const base = valueAt(starts, 0)
  const last = bucketCount - 1
  const scale = last === 0 ? 0 : (last as f64) / ((valueAt(starts, last) - base) as u64 as f64)
  let openGroup = -1
  let previous: i64 = 0
  let end: i64 = 0
  for (let row = 0; row < count; row++) {
    const group = load<i32>(groups + ((row as usize) << 2))
    if (group < 0) continue
    const time = valueAt(times, row)
    if (group !== openGroup || time <= previous || time >= end) {
      // Interpolation search: all buckets have about the same length.
      let bucket = min<f64>(last, ((time - base) as u64 as f64) * scale) as i32
      while (bucket > 0 && valueAt(starts, bucket) > time) bucket--
      while (bucket < last && valueAt(starts, bucket + 1) <= time) bucket++
      end = bucket === last ? i64.MAX_VALUE : valueAt(starts, bucket + 1)
      openGroup = group
      store<i32>(runs, group * bucketCount + bucket)
      runs += 8
    }
    previous = time
    store<i32>(runs - 4, row + 1)
    const bits = presence + ((row >>> 3) as usize)
    store<u8>(bits, load<u8>(bits) | (1 << ((row & 7) as u8)))
  }
  return (runsEnd = runs)
}

/** A binary search from the bucket `first` on, which mostly is the result. */
function bucketOf(time: i64, starts: usize, first: i32, bucketCount: i32): i32 {
  let bucket = first
  for (let after = bucketCount, middle = bucket + 1; bucket + 1 < after; middle = (bucket + after) >>> 1) {
    if (valueAt(starts, middle) <= time) bucket = middle
    else after = middle
  }
  return bucket
}

function valueAt(values: usize, index: i32): i64 {
  return load<i64>(values + ((index as usize) << 3))
}

function timeOf(row: i32): i64 {
  return rowTimes === 0 ? firstTime + (row as i64) * timeStep : valueAt(rowTimes, row)
}

/**
 * Adds values to the totals of their buckets. `size`: bytes of an integer or a boolean, 0 for floats, -8 for unsigned integers.
 * `presence` has a bit for each row, or is 0.
 */
export function foldRows(kind: i32, values: usize, size: i32, presence: usize, totals: usize): void {
  if (size === 0) foldRuns<f64, f64>(kind, values, presence, totals)
  else if (size === 1) foldRuns<i8, i64>(kind, values, presence, totals)
  else if (size === 2) foldRuns<i16, i64>(kind, values, presence, totals)
  else if (size === 4) foldRuns<i32, i64>(kind, values, presence, totals)
  else if (size === 8) foldRuns<i64, i64>(kind, values, presence, totals)
  else foldRuns<u64, u64>(kind, values, presence, totals)
}

/** The usual functions get loops of their own, because a bucket often has only a few rows. */
function foldRuns<Stored, Wide>(kind: i32, values: usize, presence: usize, totals: usize): void {
  if (presence !== 0) foldEach<Stored, Wide>(kind, values, presence, totals)
  else if (kind === SUM || kind === MEAN) inline.always(foldEach<Stored, Wide>(SUM, values, 0, totals))
  else if (kind === MAX) inline.always(foldEach<Stored, Wide>(MAX, values, 0, totals))
  else foldEach<Stored, Wide>(kind, values, 0, totals)
}

function foldEach<Stored, Wide>(kind: i32, values: usize, presence: usize, totals: usize): void {
  let from: i32 = 0
  for (let run = runsStart, last = runsEnd; run < last; run += 8) {
    const total = totals + (load<i32>(run) as usize) * TOTAL_BYTES
    const end = load<i32>(run, 4)
    if (presence === 0) inline.always(fold<Stored, Wide>(kind, values, from, end, total))
    else foldPresent<Stored, Wide>(kind, values, presence, from, end, total)
    from = end
  }
}

/** Goes through the bitmap in windows, and finds the runs of set bits in each by counting trailing zeros. */
function foldPresent<Stored, Wide>(kind: i32, values: usize, presence: usize, from: i32, end: i32, total: usize): void {
  for (; from < end; from += WINDOW_BITS) {
    const wanted = ((1 as u64) << (min(WINDOW_BITS, end - from) as u64)) - 1
    let bits = (load<u64>(presence + ((from >>> 3) as usize)) >>> ((from & 7) as u64)) & wanted
    while (bits !== 0) {
      // The carry of this sum clears the lowest run, and sets the bit after it.
      const carried = bits + (bits & -bits)
      inline.always(fold<Stored, Wide>(kind, values, from + (ctz(bits) as i32), from + (ctz(carried) as i32), total))
      bits &= carried
    }
  }
}

/** All rows `[from, to)` have a value, and there is at least one. */
function fold<Stored, Wide>(kind: i32, values: usize, from: i32, to: i32, total: usize): void {
  const isNew = load<i64>(total) === 0
  store<i64>(total, load<i64>(total) + ((to - from) as i64))
  if (kind === COUNT) return
  const step = sizeof<Stored>()
  const start = values + (from as usize) * step
  const end = values + (to as usize) * step
  if (kind === SUM || kind === MEAN) {
    inline.always(add<Stored>(start, end, total))
    return
  }
  if (kind === STDDEV) {
    addSquares<Stored>(start, end, (load<i64>(total) - ((to - from) as i64)) as f64, total)
    return
  }
  let best = isNew ? (load<Stored>(start) as Wide) : load<Wide>(total, 8)
  if (kind === MIN) {
    for (let at = start; at < end; at += step) {
      const value = load<Stored>(at) as Wide
      best = select<Wide>(value, best, value < best)
    }
  } else if (kind === MAX) {
    for (let at = start; at < end; at += step) {
      const value = load<Stored>(at) as Wide
      best = select<Wide>(value, best, value > best)
    }
  } else if (kind === SPREAD) {
    let greatest = isNew ? best : load<Wide>(total, 16)
    for (let at = start; at < end; at += step) {
      const value = load<Stored>(at) as Wide
      best = select<Wide>(value, best, value < best)
      greatest = select<Wide>(value, greatest, value > greatest)
    }
    store<Wide>(total, greatest, 16)
  } else if (kind === TIMED_MIN || kind === TIMED_MAX) {
    const row = from + peakOf<Stored>(kind === TIMED_MAX, start, end)
    const value = load<Stored>(values + (row as usize) * step) as Wide
    const isBetter = kind === TIMED_MAX ? value > best : value < best
    if (!(isNew || isBetter || (value === best && timeOf(row) < load<i64>(total, 16)))) return
    best = value
    store<i64>(total, timeOf(row), 16)
  } else {
    const isFirst = kind === FIRST || kind === FIRST_BOOLEAN
    const value = load<Stored>(isFirst ? start : end - step) as Wide
    const time = timeOf(isFirst ? from : to - 1)
    const known = load<i64>(total, 16)
    const isNearer = isFirst ? time < known : time > known
    if (!(isNew || isNearer || (time === known && (kind === FIRST_BOOLEAN ? value < best : value > best)))) return
    best = value
    store<i64>(total, time, 16)
  }
  store<Wide>(total, best, 8)
}

/** Returns the position of the first of the greatest or least values. */
export function peakOf<Stored>(isMax: bool, start: usize, end: usize): i32 {
  let best = load<Stored>(start)
  let found = start
  for (let at = start; at < end; at += sizeof<Stored>()) {
    const value = load<Stored>(at)
    if (isMax ? value <= best : value >= best) continue
    best = value
    found = at
  }
  return ((found - start) / sizeof<Stored>()) as i32
}

/** Welford's algorithm. The total has `count` values so far. No division waits for the mean. */
function addSquares<Stored>(start: usize, end: usize, count: f64, total: usize): void {
  let mean = load<f64>(total, 8)
  let squares = load<f64>(total, 16)
  for (let at = start; at < end; at += sizeof<Stored>()) {
    const value = load<Stored>(at) as f64
    const difference = value - mean
    mean += difference * (1 / ++count)
    squares += difference * (value - mean)
  }
  store<f64>(total, mean, 8)
  store<f64>(total, squares, 16)
}

function add<Stored>(start: usize, end: usize, total: usize): void {
  if (isFloat<Stored>()) {
    let sum = load<f64>(total, 8)
    for (let at = start; at < end; at += 8) sum += load<f64>(at)
    store<f64>(total, sum, 8)
  } else if (sizeof<Stored>() === 8) {
    for (let at = start; at < end; at += 8) addExactly(load<i64>(at), isSigned<Stored>(), total)
  } else {
    let sum: i64 = 0
    for (let at = start; at < end; at += sizeof<Stored>()) sum += load<Stored>(at) as i64
    addExactly(sum, true, total)
  }
}

function addExactly(value: i64, hasSign: bool, total: usize): void {
  const low = load<u64>(total, 8) + (value as u64)
  store<u64>(total, low, 8)
  store<i64>(total, load<i64>(total, 16) + (hasSign ? value >> 63 : 0) + (low < (value as u64) ? 1 : 0), 16)
}

/** Writes the numbers and the start times of the buckets in which any call has a value. Returns how many there are. */
export function listBuckets(
  totals: usize,
  callCount: i32,
  bucketCount: i32,
  allStarts: usize,
  numbers: usize,
  starts: usize,
): i32 {
  let found: usize = 0
  for (let bucket = 0; bucket < bucketCount; bucket++) {
    let call = 0
    while (call < callCount && load<i64>(totals + ((call * bucketCount + bucket) as usize) * TOTAL_BYTES) === 0) call++
    if (call === callCount) continue
    store<i32>(numbers + (found << 2), bucket)
    store<i64>(starts + (found << 3), valueAt(allStarts, bucket))
    found++
  }
  return found as i32
}

/** Writes the result of a call for each listed bucket, and a bit for each that has one. Returns how many have. */
export function finishTotals(
  kind: i32,
  hasFloats: bool,
  totals: usize,
  numbers: usize,
  count: i32,
  target: usize,
  presence: usize,
): i32 {
  memory.fill(presence, 0xff, (((count + 31) >>> 5) as usize) << 2)
  let presentCount = count
  for (let row: usize = 0; row < (count as usize); row++) {
    const total = totals + (load<i32>(numbers + (row << 2)) as usize) * TOTAL_BYTES
    const valueCount = load<i64>(total)
    store<i64>(target + (row << 3), kind === COUNT ? valueCount : load<i64>(total, 8))
    if (valueCount === 0) {
      presentCount--
      store<u8>(presence + (row >>> 3), load<u8>(presence + (row >>> 3)) & ~(1 << ((row & 7) as u8)))
    } else if (kind === SPREAD) {
      if (hasFloats) store<f64>(target + (row << 3), load<f64>(total, 16) - load<f64>(total, 8))
      else store<i64>(target + (row << 3), load<i64>(total, 16) - load<i64>(total, 8))
    } else if (kind === STDDEV) {
      store<f64>(target + (row << 3), sqrt(load<f64>(total, 16) / ((valueCount - 1) as f64)))
    } else if (kind === MEAN) {
      const sum = hasFloats ? load<f64>(total, 8) : nearestFloat(load<u64>(total, 8), load<i64>(total, 16))
      store<f64>(target + (row << 3), sum / (valueCount as f64))
    }
  }
  return presentCount
}

/** Rounds an integer of 128 bits only once: the lowest of its 64 leading bits also stands for all behind them. */
function nearestFloat(low: u64, high: i64): f64 {
  if (high < 0) return -nearestFloat(~low + 1, ~high + (low === 0 ? 1 : 0))
  if (high === 0) return low as f64
  const room = clz<u64>(high as u64)
  const leading = ((high as u64) << room) | (low >>> (64 - room)) | (low << room === 0 ? 0 : 1)
  return (leading as f64) * (((1 as u64) << (64 - room)) as f64)
}
