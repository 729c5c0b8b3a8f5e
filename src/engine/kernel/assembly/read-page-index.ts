/** Reads the page index of a row group: the column indexes of its two key columns, and then the offset index of each column. */

import { nextField, place, readInteger, readLength, readListLength, skipField, startAt } from './thrift'

/** Where the next number is written. */
let target: usize = 0

/**
 * Writes `| the first location of each column, and the end f64… | minima i64… | maxima i64… | the same for series | locations |`.
 * A location is `| offset f64 | length f64 | first row f64 |`. Returns the end.
 */
export function readPageIndex(index: usize, columnCount: usize, result: usize): usize {
  startAt(index)
  target = result + ((columnCount + 1) << 3)
  readBounds()
  readBounds()
  let locationCount = 0
  for (let column: usize = 0; column <= columnCount; column++) {
    store<f64>(result + (column << 3), locationCount as f64)
    if (column < columnCount) locationCount += readLocations()
  }
  return target
}

function readBounds(): void {
  for (let field = nextField(0); field !== 0; field = nextField(field)) {
    if (field !== 2 && field !== 3) {
      skipField()
      continue
    }
    for (let count = readListLength(); count > 0; count--, target += 8) {
      const length = readLength()
      store<i64>(target, load<i64>(place()))
      startAt(place() + (length as usize))
    }
  }
}

function readLocations(): i32 {
  nextField(0)
  const count = readListLength()
  for (let i = 0; i < count; i++) {
    for (; nextField(0) !== 0; target += 8) store<f64>(target, readInteger() as f64)
  }
  nextField(0)
  return count
}
