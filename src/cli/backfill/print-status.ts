/** Prints the status of a backfill as a table. Pure. */

import { listFirst } from '../../engine/client.ts'
import type { BackfillStatus } from '../../operations/backfill/backfill-status.ts'
import { renderTable } from '../output/render-table.ts'
import { formatCount } from '../progress/format-quantity.ts'

const COLUMNS = [
  { name: 'DATABASE', align: 'left' },
  { name: 'RP', align: 'left' },
  { name: 'MEASUREMENT', align: 'left' },
  { name: 'DONE', align: 'right' },
  { name: 'POINTS', align: 'right' },
  { name: 'VALUES', align: 'right' },
  { name: 'REJECTED', align: 'right' },
] as const

export function printStatus({ database, measurements, rowCount, rejectedCount }: BackfillStatus): string {
  const rows = measurements.map(({ retentionPolicy, measurement, fractionDone, ...one }) => [
    one.database,
    retentionPolicy,
    measurement,
    `${Math.floor(fractionDone * 100)}%`,
    formatCount(one.rowCount),
    formatCount(one.pointCount),
    String(one.rejectedCount),
  ])
  const doneCount = measurements.filter(({ isDone }) => isDone).length
  const name = database ?? `${new Set(measurements.map((each) => each.database)).size} databases`
  const summary = `${name}: ${doneCount} of ${measurements.length} measurements, ${formatCount(rowCount)} points, ${rejectedCount} rejected`
  const names = measurements.filter(({ hasGaps }) => hasGaps).map(({ measurement }) => measurement)
  const gaps =
    names.length === 0
      ? ''
      : `\nthe last run has left out parts of ${listFirst(names, 10)}; run the backfill again to see the reasons`
  return renderTable(COLUMNS, rows, { isHeaderShown: true }) + summary + gaps
}
