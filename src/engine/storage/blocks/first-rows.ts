/** Orders sources and cuts rows for a read that wants only the first rows of its answer, such as "the last point of every host". */

import { firstNotBelow } from '../../domain/collections/first-not-below.js'
import { type Column, isValid } from '../../domain/columns/column.js'
import type { ScanRequest } from '../../query/scan.js'
import { type Source, type SourceSet, spanOf } from '../source-set.js'
import { expandColumn } from './compact-column.js'
import type { SeriesSegment } from './series-segment.js'

/** Rows of a series from one source. `isCut`: the source may have more rows after these, in the order of the answer. */
export interface SeriesRead {
  readonly segment: SeriesSegment
  readonly isCut: boolean
}

export interface NearSource {
  readonly source: Source
  /** Position among all sources, where the oldest is 0. Values of newer sources replace those of older ones. */
  readonly age: number
  /** The source has no rows that come before this time in the answer. */
  readonly nearNs: bigint
}

export function sortByNearEnd({ sources }: SourceSet, { isDescending }: ScanRequest): NearSource[] {
  const near = sources.map((source, age): NearSource => {
    const { minNs, maxNs } = spanOf(source)
    return { source, age, nearNs: isDescending ? maxNs : minNs }
  })
  return near.sort((a, b) => (a.nearNs === b.nearNs ? 0 : a.nearNs < b.nearNs === isDescending ? 1 : -1))
}

/** Keeps the rows up to a time, in the order of the answer. */
export function keepUpTo(segment: SeriesSegment, timeNs: bigint, isDescending: boolean): SeriesSegment {
  const { times } = segment
  const cut = firstNotBelow((row) => times[row], 0, times.length, isDescending ? timeNs : timeNs + 1n)
  const [from, to] = isDescending ? [cut, times.length] : [0, cut]
  if (to - from === times.length) return segment
  return { times: times.slice(from, to), columns: segment.columns.map((column) => expandColumn(column, from, to)) }
}

/** Counts the rows that have a value in an output field. Without such fields, all rows count. Stops at `enough`. */
export function countPresent({ times, columns }: SeriesSegment, outputFieldCount: number, enough: number): number {
  if (outputFieldCount === 0) return Math.min(times.length, enough)
  const outputs = columns.slice(0, outputFieldCount)
  let count = 0
  for (let row = 0; row < times.length && count < enough; row++) if (isAnyValid(outputs, row)) count++
  return count
}

/** Whether one of the columns has a value in this row. */
export function isAnyValid(columns: readonly Column[], row: number): boolean {
  for (const { validity } of columns) if (isValid(validity, row)) return true
  return false
}
