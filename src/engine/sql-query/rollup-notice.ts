/** SQL reads stored points only. A notice tells the user when a rollup has more of the times that a statement reads. */

import { HyperbyteError } from '../domain/errors.js'
import type { TableName } from '../domain/table-name.js'
import type { TimeRange } from '../domain/time-range.js'
import { bucketsBeforeSeam, printSeam, type Rollup, tableIn } from '../query/rollups/rollup.js'
import { hasPoints, type PointsContext } from '../query/rollups/rollup-points.js'

/** Names the finest rollup with buckets in the range before its seam. Returns null when there is none. */
export async function rollupNotice(table: TableName, range: TimeRange, context: PointsContext): Promise<string | null> {
  for (const rollup of context.catalog.rollupsOf(table.database, table.retentionPolicy)) {
    const buckets = bucketsBeforeSeam(rollup, range)
    if (buckets === null) continue
    const hasBuckets = await hasPoints(tableIn(rollup, table), buckets, context).catch((error) => {
      // An unreadable file of the rollup must not cost the statement its rows.
      if (error instanceof HyperbyteError && !context.pace.signal.aborted) return true
      throw error
    })
    if (hasBuckets) return printNotice(rollup)
  }
  return null
}

export function printNotice(rollup: Rollup): string {
  return `${printSeam(rollup)}; SQL returns only the stored points, so use InfluxQL, or read the schema ${rollup.name}`
}
