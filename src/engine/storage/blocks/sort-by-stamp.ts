/**
 * Joins what the sources of a cluster's node have of one series, so that of rows with the same time the one with the highest stamp is
 * last. Rows from before the cluster have no stamp and come first, in the order of their sources.
 */

import { isValid } from '../../domain/columns/column.js'
import { takeTimes, takeValues } from '../../domain/columns/take-values.js'
import { mapColumnsInSteps, type Steps } from '../../domain/work/steps.js'
import { joinSegments, type SeriesSegment } from './series-segment.js'

/** The last column of `segments`, the oldest source first, has the stamps. The result is without it. */
export function* sortByStamp(segments: readonly SeriesSegment[]): Steps<SeriesSegment> {
  const joined = joinSegments(segments)
  const { times } = joined
  const columns = joined.columns.slice(0, -1)
  if (isAscending(times)) return { times, columns }
  const { values, validity } = joined.columns.at(-1)!
  const stamps = values as BigInt64Array
  const rankOf = (row: number): bigint => (isValid(validity, row) ? stamps[row] : 0n)
  const rows = Uint32Array.from(times, (_, row) => row).sort((a, b) => {
    if (times[a] !== times[b]) return times[a] < times[b] ? -1 : 1
    const [first, second] = [rankOf(a), rankOf(b)]
    return first === second ? a - b : first < second ? -1 : 1
  })
  return {
    times: takeTimes(times, rows),
    columns: yield* mapColumnsInSteps(columns, rows.length, (column) => takeValues(column, rows)),
  }
}

function isAscending(times: BigInt64Array): boolean {
  for (let i = 1; i < times.length; i++) if (times[i] <= times[i - 1]) return false
  return true
}
