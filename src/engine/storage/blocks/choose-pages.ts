/** Chooses whether a read takes single pages of a file, or whole row groups, which cost less for each row. */

import type { TimeRange } from '../../domain/time-range.js'
import { PAGE_ROWS_MIN } from '../../parquet/encode/page-size.js'
import type { FileLayout } from '../../parquet/file-layout.js'
import type { ScanGroup } from '../../query/scan.js'
import { isCold } from '../../registry/file-entry.js'
import { coveredShare, type FileSource, rowCountOf, spanOf } from '../source-set.js'

export interface PageDemand {
  readonly seriesCount: number
  readonly tableSeriesCount: number
  /** Null: only the first or last rows. */
  readonly range: TimeRange | null
  /** See `READ_LIMITS`. */
  readonly pagedShareMax: number
}

/** Returns the rows in the pages of one series, as if all series had equally many. Returns null when row groups are better. */
export function choosePages(source: FileSource, layout: FileLayout, demand: PageDemand): number | null {
  // A request to the bucket costs more than a whole row group.
  if (!layout.hasPageIndex || isCold(source.file)) return null
  const { seriesCount, tableSeriesCount, range, pagedShareMax } = demand
  const share = range === null ? 0 : coveredShare(spanOf(source), range)
  const wantedRows = (share * rowCountOf(source)) / Math.max(1, tableSeriesCount)
  const groupRows = Math.min(source.file.rowCount, seriesCount * (wantedRows + layout.groupStarts[1]))
  const pageRows = wantedRows + PAGE_ROWS_MIN
  return seriesCount * pageRows <= pagedShareMax * groupRows ? pageRows : null
}

export function countSeries(groups: readonly ScanGroup[]): number {
  let count = 0
  for (const { parts } of groups) for (const { series } of parts) count += series.length
  return count
}
