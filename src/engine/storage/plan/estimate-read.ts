/** Guesses from the footers of files what a read without SQL would cost. */

import type { TimeRange } from '../../domain/time-range.js'
import type { SeriesTable } from '../../metadata/series/series-table.js'
import { SERIES_COLUMN, TIME_COLUMN } from '../../parquet/name-columns.js'
import type { FileLayout } from '../../parquet/read-layout.js'
import type { ScanRequest } from '../../query/scan.js'
import { blocksOf } from '../blocks/file-reader.js'
import { coveredShare, rowCountOf, type Source, type SourceSet, spanOf } from '../source-set.js'

export interface ReadEstimate {
  /** Rows that the read returns. Of a block with several series it counts one row for each: the footer tells no more. */
  readonly readCount: number
  /** Rows of the blocks that it needs. */
  readonly decodedCount: number
}

export interface FullReadEstimate extends ReadEstimate {
  /** As `decodedCount`, but a block counts once for each series that needs it. So much is decoded when no block can be kept. */
  readonly visitedCount: number
}

/** The part of the measurement's series that a request asks for. */
export function shareOf(asked: { readonly seriesCount: number }, all: { readonly seriesCount: number }): number {
  return Math.min(1, asked.seriesCount / Math.max(1, all.seriesCount))
}

/** Rows of all series in the range, as if they were evenly spread over time. */
export function estimateRows(sources: readonly Source[], range: TimeRange): number {
  return sources.reduce((sum, source) => sum + rowCountOf(source) * coveredShare(spanOf(source), range), 0)
}

/** As `estimateRows`, for the times at which a point may have several rows. */
export function estimateDirtyRows({ sources, dirtySpans }: SourceSet): number {
  return dirtySpans.reduce(
    (sum, { minNs, maxNs }) => sum + estimateRows(sources, { startNs: minNs, endNs: maxNs + 1n }),
    0,
  )
}

/** For all rows of the request's series. */
export function estimateRead(
  layouts: readonly FileLayout[],
  { groups, range }: ScanRequest,
  seriesTable: SeriesTable,
): FullReadEstimate {
  const ids: bigint[] = []
  for (const { parts } of groups) {
    for (const { series } of parts) for (const ordinal of series) ids.push(seriesTable.idOf(ordinal))
  }
  let readCount = 0
  let visitedCount = 0
  let decodedCount = 0
  for (const layout of layouts) {
    const series = layout.columns.get(SERIES_COLUMN)?.bounds ?? null
    const times = layout.columns.get(TIME_COLUMN)?.bounds ?? null
    const touched = new Set<number>()
    for (const id of ids) {
      for (const block of blocksOf(layout, id, range)) {
        const rowCount = layout.groupStarts[block + 1] - layout.groupStarts[block]
        if (!touched.has(block)) decodedCount += rowCount
        touched.add(block)
        visitedCount += rowCount
        if (series !== null && series.min[block] !== series.max[block]) readCount++
        else if (times === null) readCount += rowCount
        else readCount += rowCount * coveredShare({ minNs: times.min[block], maxNs: times.max[block] }, range)
      }
    }
  }
  return { readCount, decodedCount, visitedCount }
}

/** For the first rows of each series. Mostly one block of one file has them. This takes the largest file. */
export function estimateFirstRows(
  layouts: readonly FileLayout[],
  { rowLimitPerGroup }: ScanRequest,
  seriesCount: number,
): ReadEstimate {
  let storedCount = 0
  let decodedCount = 0
  for (const { groupStarts } of layouts) {
    const blockCount = groupStarts.length - 1
    const rowCount = groupStarts[blockCount]
    storedCount += rowCount
    decodedCount = Math.max(decodedCount, rowCount * Math.min(1, seriesCount / blockCount))
  }
  return { readCount: Math.min(storedCount, seriesCount * rowLimitPerGroup), decodedCount }
}
