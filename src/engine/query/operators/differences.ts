/**
 * derivative, difference and their non-negative forms. Among points with the same time, only the first one counts. Integers and times
 * are subtracted in halves of 32 bits, and wrap at 64 bits as in InfluxDB. So no row needs a BigInt.
 */

import type { Column } from '../../domain/columns/column.js'
import { halvesOf, readHalves } from '../../domain/columns/halves-of.js'
import type { Pieces } from '../../domain/work/steps.js'
import { sliceValues } from './column-slice.js'
import type { Series } from './rows.js'

export interface DifferenceSpec {
  /** The nanoseconds of a derivative's unit, negative in descending order. Null for a difference. */
  readonly unit: number | null
  /** Negative changes give no point. NaN is not negative. */
  readonly isNonNegative: boolean
}

/** The last point that counted. An integer has its value in the halves, and a float in `value`. */
class Previous {
  isKnown = false
  timeLow = 0
  timeHigh = 0
  low = 0
  high = 0
  value = 0
}

const TWO_32 = 2 ** 32

/** The points are numbers. Null points are skipped. */
export function* differencePoints(points: Pieces<Series>, spec: DifferenceSpec): Pieces<Series> {
  const previous = new Previous()
  for (const piece of points) yield piece && differencesOf(piece, previous, spec)
}

function differencesOf(piece: Series, previous: Previous, spec: DifferenceSpec): Series | null {
  // Short columns share Node's pool, because making a buffer takes longer than filling it.
  const { buffer, byteOffset } = Buffer.allocUnsafe(8 * piece.count)
  const floats = new Float64Array(buffer, byteOffset, piece.count)
  const rows = rowsFor(piece.count)
  const count = subtractNeighbours(piece, previous, spec, floats, rows)
  if (count === 0) return null
  const type = spec.unit === null ? piece.column.type : 'float'
  const Values = type === 'float' ? Float64Array : type === 'integer' ? BigInt64Array : BigUint64Array
  const column = { type, values: new Values(buffer, byteOffset, count), validity: null } as Column
  return { count, times: timesAt(piece.times, rows, count), column, auxiliary: [] }
}

/** Writes each result to `floats`, or into its halves, and the row that it belongs to into `rows`. Returns their number. */
function subtractNeighbours(
  { count, times, column }: Series,
  previous: Previous,
  { unit, isNonNegative }: DifferenceSpec,
  floats: Float64Array,
  rows: Int32Array,
): number {
  const { validity } = column
  const values = column.type === 'float' ? column.values : null
  const halves = values === null ? halvesOf(column.values as BigInt64Array) : null
  const integers = values === null && unit === null ? halvesOf(floats) : null
  const timeHalves = readHalves(times)
  let { isKnown, timeLow, timeHigh, low, high, value } = previous
  let [found, since, units] = [0, Number.NaN, 1]
  for (let row = 0; row < count; row++) {
    if (validity !== null && (validity[row >>> 5] & (1 << (row & 31))) === 0) continue
    const elapsed = subtract(timeHalves[2 * row], timeHalves[2 * row + 1], timeLow, timeHigh)
    if (isKnown && elapsed === 0) continue
    const change = halves === null ? values![row] - value : subtract(halves[2 * row], halves[2 * row + 1], low, high)
    if (isKnown && !(isNonNegative && change < 0)) {
      if (unit !== null && elapsed !== since) units = (since = elapsed) / unit
      if (integers === null) floats[found] = change / units
      else {
        integers[2 * found] = halves![2 * row] - low
        integers[2 * found + 1] = highDifference(halves![2 * row], halves![2 * row + 1], low, high)
      }
      rows[found++] = row
    }
    isKnown = true
    timeLow = timeHalves[2 * row]
    timeHigh = timeHalves[2 * row + 1]
    if (halves === null) value = values![row]
    else {
      low = halves[2 * row]
      high = halves[2 * row + 1]
    }
  }
  Object.assign(previous, { isKnown, timeLow, timeHigh, low, high, value })
  return found
}

/** The difference of two integers, rounded once. */
function subtract(low: number, high: number, otherLow: number, otherHigh: number): number {
  return highDifference(low, high, otherLow, otherHigh) * TWO_32 + ((low - otherLow) >>> 0)
}

function highDifference(low: number, high: number, otherLow: number, otherHigh: number): number {
  return (high - otherHigh - (low >>> 0 < otherLow >>> 0 ? 1 : 0)) | 0
}

/** Rows without a gap need no copy. */
function timesAt(times: BigInt64Array, rows: Int32Array, count: number): BigInt64Array {
  if (rows[count - 1] - rows[0] === count - 1) return sliceValues(times, rows[0], rows[0] + count)
  const taken = new BigInt64Array(count)
  for (let i = 0; i < count; i++) taken[i] = times[rows[i]]
  return taken
}

let rowNumbers = new Int32Array(0)

/** Valid until the next call. */
function rowsFor(count: number): Int32Array {
  if (rowNumbers.length < count) rowNumbers = new Int32Array(count)
  return rowNumbers
}
