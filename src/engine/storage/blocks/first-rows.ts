/**
 * Helps to find the first or last rows of a series ("the last point of every host") without reading all sources. Sources are
 * read in the order of their times, until enough rows are certain.
 */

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

/**
 * Removes the rows that may be incomplete, because a source that was cut or not read may have more values at their times.
 * `unreadNs` is the `nearNs` of the next source that was not read; null when all were read.
 */
export function dropUncertain(
  merged: SeriesSegment,
  reads: readonly SeriesRead[],
  unreadNs: bigint | null,
  isDescending: boolean,
): SeriesSegment {
  const { times } = merged
  const timeOf = (row: number): bigint => times[row]
  let from = 0
  let to = times.length
  for (const { segment, isCut } of reads) {
    if (!isCut) continue
    if (isDescending) from = Math.max(from, firstNotBelow(timeOf, 0, times.length, segment.times[0]))
    else to = Math.min(to, firstNotBelow(timeOf, 0, times.length, segment.times.at(-1)! + 1n))
  }
  if (unreadNs !== null && isDescending) from = Math.max(from, firstNotBelow(timeOf, 0, times.length, unreadNs + 1n))
  else if (unreadNs !== null) to = Math.min(to, firstNotBelow(timeOf, 0, times.length, unreadNs))
  return from === 0 && to === times.length ? merged : sliceSegment(merged, from, Math.max(from, to))
}

/** Whether a read was cut before this time, in the order of the answer. Then it has to go on before rows from that time can be certain. */
export function endsBefore({ segment: { times } }: SeriesRead, timeNs: bigint, isDescending: boolean): boolean {
  return isDescending ? times[0] > timeNs : times[times.length - 1] < timeNs
}

function sliceSegment({ times, columns }: SeriesSegment, from: number, to: number): SeriesSegment {
  return {
    times: times.slice(from, to),
    columns: columns.map((column) => expandColumn(column, from, to)),
  }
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
