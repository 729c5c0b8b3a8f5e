/** Leaves rows out of a batch that came in after their removal, see row-removals.ts. */

import { timeBoundsOf } from '../domain/columns/time-bounds.js'
import { batchOf, type MeasurementBatch, type PointBatch } from '../domain/points/point-batch.js'
import { selectRows } from '../domain/points/select-rows.js'
import { isInside } from '../domain/time-range.js'
import { finish, type Steps } from '../domain/work/steps.js'
import { parseExpr } from '../influxql/parse-query.js'
import type { RowRemoval } from './row-removals.js'
import type { SeriesTable } from './series/series-table.js'
import type { SeriesIndex } from './tag-index/series-index.js'
import { TagSeriesIndex } from './tag-index/tag-series-index.js'

export function leaveOutRemoved(
  batch: PointBatch,
  removals: readonly RowRemoval[],
  seriesTable: SeriesTable,
): PointBatch {
  const measurements = batch.measurements.flatMap((part) => {
    const kept = keptRows(part, removals, seriesTable)
    if (kept.length === part.rowCount) return [part]
    return kept.length === 0 ? [] : [selectRows(part, Uint32Array.from(kept))]
  })
  return batchOf(measurements)
}

function keptRows(part: MeasurementBatch, removals: readonly RowRemoval[], seriesTable: SeriesTable): number[] {
  const { measurement, rowCount, series, timestamps } = part
  const { minNs, maxNs } = timeBoundsOf(timestamps, rowCount)
  const index = new TagSeriesIndex(seriesTable)
  for (let row = 0; row < rowCount; row++) index.add(series[row])
  let kept = Array.from({ length: rowCount }, (_, row) => row)
  for (const { measurement: name, range, condition } of removals) {
    if ((name !== '' && name !== measurement) || range.startNs > maxNs || range.endNs <= minNs) continue
    const meant = condition === null ? null : new Set(finish(seriesMeant(index, measurement, condition)))
    kept = kept.filter((row) => !isInside(range, timestamps[row]) || meant?.has(series[row]) === false)
  }
  return kept
}

/** The series that the condition of a removal chooses. Each one is decided by its own tags, so all nodes choose the same. */
export function* seriesMeant(index: SeriesIndex, measurement: string, condition: string): Steps<Uint32Array> {
  const selections = yield* index.select(measurement, parseExpr(condition), () => false)
  return Uint32Array.from(selections.flatMap(({ series, residual }) => (residual === null ? [...series] : [])))
}
