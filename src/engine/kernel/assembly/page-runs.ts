/** Reads runs straight from a page, without writing a value for each row. Both functions return -1 when the page has to be decoded. */

import { bitsAt, countPresent, DELTA_BINARY_PACKED, entryAt, RLE_DICTIONARY } from './decode-page'
import { isPacked, readRun, runLength } from './packed-runs'
import { place, readInteger, readVarint, startAt } from './thrift'

/** Goes to the values. Returns false when a row has none. */
function skipLevels(page: usize, rowCount: i32): boolean {
  const isFull = countPresent(page + 4, rowCount, 0) === rowCount
  startAt(page + 4 + (load<u32>(page) as usize))
  return isFull
}

/** As `findRuns`. */
export function findPageRuns(
  page: usize,
  encoding: i32,
  dictionary: usize,
  count: i32,
  runs: usize,
  starts: usize,
): i32 {
  if (encoding !== RLE_DICTIONARY || !skipLevels(page, count)) return -1
  const width = load<u8>(place()) as u64
  startAt(place() + 1)
  let found: i32 = 0
  let last: i64 = 0
  for (let at: i32 = 0; at < count;) {
    const run = readRun(width)
    const end = min(at + runLength, count)
    for (let row = at; row < end; row = isPacked ? row + 1 : end) {
      const value = entryAt(dictionary, run, (row - at) * (width as i32), width)
      if (row > 0 && value === last) continue
      last = value
      store<i64>(runs + ((found as usize) << 3), value)
      store<i32>(starts + ((found as usize) << 2), row)
      found++
    }
    at = end
  }
  return found
}

/** As `findSteps`. A miniblock without bits has equal steps, and is passed over. */
export function findPageSteps(
  page: usize,
  encoding: i32,
  count: i32,
  firsts: usize,
  steps: usize,
  starts: usize,
  runCountMax: i32,
): i32 {
  if (encoding !== DELTA_BINARY_PACKED || !skipLevels(page, count)) return -1
  const blockLength = readVarint() as i32
  const miniblockCount = readVarint() as i32
  const length = blockLength / miniblockCount
  readVarint()
  let value = readInteger()
  let step: i64 = 0
  let run: usize = 0
  /** The row that sets the step of the run. */
  let second: i32 = 1
  store<i64>(firsts, value)
  store<i32>(starts, 0)
  for (let row: i32 = 1; row < count;) {
    const least = readInteger()
    const widths = place()
    let packed = widths + (miniblockCount as usize)
    for (let miniblock: i32 = 0; miniblock < miniblockCount && row < count; miniblock++) {
      const width = load<u8>(widths + (miniblock as usize)) as u64
      const end = min(row + length, count)
      if (width === 0 && least === step && row > second) {
        value += step * ((end - row) as i64)
        row = end
      }
      for (let bit: usize = 0; row < end; row++, bit += width as usize) {
        const delta = least + (bitsAt(packed, bit, width) as i64)
        value += delta
        if (row === second) step = delta
        if (delta === step) continue
        store<i64>(steps + (run << 3), step)
        if (++run === (runCountMax as usize)) return -1
        store<i64>(firsts + (run << 3), value)
        store<i32>(starts + (run << 2), row)
        second = row + 1
        step = 0
      }
      packed += ((width as usize) * (length as usize)) >>> 3
    }
    startAt(packed)
  }
  store<i64>(steps + (run << 3), step)
  return (run as i32) + 1
}
