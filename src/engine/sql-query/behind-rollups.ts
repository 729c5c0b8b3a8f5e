/**
 * SQL reads raw points only. Where a rollup has more of the times that a statement reads, a computed value would be wrong. So only a
 * statement that lists rows may run there.
 */

import { HyperbyteError } from '../domain/errors.js'
import type { TableName } from '../domain/table-name.js'
import type { TimeRange } from '../domain/time-range.js'
import { formatTime } from '../influxql/print-expr.js'
import { bucketsBeforeSeam, printSeam, type Rollup, tableIn } from '../query/rollups/rollup.js'
import { firstTime, hasPoints, type PointsContext } from '../query/rollups/rollup-points.js'
import type { PlanNode } from './lossy-casts.js'
import { isOrderedByTime } from './read-demand.js'
import type { StatementFacts, TableUse } from './read-statement.js'
import { nodesOf } from './read-tree.js'
import { SqlError } from './sql.js'

/** A statement reads this table at times that only this rollup has. */
export interface Shortfall {
  readonly use: TableUse
  readonly rollup: Rollup
}

/** These operators of a plan combine no rows. A table without rows is a dummy scan. */
const ROW_OPERATOR = /^LOGICAL_(PROJECTION|FILTER|ORDER_BY|LIMIT|UNION|UNNEST|DUMMY_SCAN|MATERIALIZED_CTE|CTE_REF)$/

/** The finest rollup with buckets of these series in the range, before its seam. `series` null = all. */
export async function findExpired(
  { table, range, series }: { table: TableName; range: TimeRange; series: Uint32Array | null },
  context: PointsContext,
): Promise<Rollup | null> {
  for (const rollup of context.catalog.rollupsOf(table.database, table.retentionPolicy)) {
    const [own, buckets] = [tableIn(rollup, table), bucketsBeforeSeam(rollup, range)]
    if (buckets === null) continue
    try {
      if (series ? (await firstTime(own, buckets, context, series)) !== null : await hasPoints(own, buckets, context))
        return rollup
    } catch (error) {
      // An unreadable file of the rollup must not cost a list its rows.
      if (error instanceof HyperbyteError && !context.pace.signal.aborted) return rollup
      throw error
    }
  }
  return null
}

/** Throws `SqlError` unless the statement only lists rows. One with a wrong name passes, and reports that when it runs. */
export function requireListing(
  plan: { readonly error_type?: string },
  { queries }: StatementFacts,
  { use, rollup }: Shortfall,
): void {
  if (/^(binder|catalog)$/.test(plan.error_type ?? '')) return
  const operators = nodesOf<PlanNode>(plan).flatMap(({ type }) => (/^LOGICAL_/.test(`${type}`) ? [type!] : []))
  // The first rows by a value are extremes.
  const isRanking = operators.includes('LOGICAL_LIMIT') && !queries.every((query) => isOrderedByTime(use, query))
  if (plan.error_type === undefined && !isRanking && operators.every((type) => ROW_OPERATOR.test(type))) return
  const advice = `${adviceOn(rollup)}, add WHERE time >= '${formatTime(rollup.seamNs)}'`
  const off = 'ask for raw points only with rollups=off (PostgreSQL: SET hyperbyte.rollups = off)'
  throw new SqlError('invalid', '55000', `this statement needs raw points; ${advice}, or ${off}`)
}

export function adviceOn(rollup: Rollup): string {
  return `${printSeam(rollup)}, and SQL does not switch to it; use InfluxQL or the schema ${rollup.name}`
}
