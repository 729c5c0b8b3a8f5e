/** Compares both sides of a backfill for the time in which a view of the source is frozen. Each check resolves with a problem, or with null. */

import { runStatement } from '../../client/run-statement.js'
import type { Target } from '../../client/target.js'
import { ALL_TIME, floorToInterval, formatTime, quoteName, type TimeRange } from '../../engine/client.js'
import { printMeasurement } from '../../engine/index.js'
import type { View } from './list-views.js'

export const COPY_AFRESH = 'run the backfill with a new --state and --to-database'

const DAY_NS = 86_400_000_000_000n

interface Side {
  readonly server: Target
  readonly database: string
}

type Sides = Readonly<Record<'source' | 'target', Side>>

/** A new rollup merges the target's own older points into its buckets, but a view cannot. */
export async function checkOwnPoints({ source, target }: Sides, statement: View['statement']): Promise<string | null> {
  if (statement.kind !== 'create-view' || statement.frozenNs === null || statement.frozenNs <= ALL_TIME.startNs)
    return null
  const from = statement.source.sources.flatMap((each) =>
    each.kind === 'measurement' ? printMeasurement({ ...each, database: '' }) : [],
  )
  const text = selectCounts(from.join(), { ...ALL_TIME, endNs: statement.frozenNs })
  const name = firstWithMore(await readCounts(target, text, false), await readCounts(source, text, false))
  return (
    name &&
    `the target has its own points of ${name} before ${formatTime(statement.frozenNs)}, which the view would not aggregate`
  )
}

/** A rollup of the target follows its own raw points, so it misses a late point that the source has only in a bucket. */
export async function checkExpiredPoints(
  { source, target }: Sides,
  statement: View['statement'],
  nowNs: bigint,
): Promise<string | null> {
  if (statement.kind !== 'create-rollup' || statement.frozenNs === null) return null
  const { retentionPolicy, intervalNs, durationNs, frozenNs } = statement
  const text = selectCounts(`${quoteName(retentionPolicy)}./.*/`, {
    startNs: durationNs === 0n ? ALL_TIME.startNs : floorToInterval(nowNs - durationNs + DAY_NS, DAY_NS),
    endNs: floorToInterval(frozenNs, intervalNs),
  })
  const name = firstWithMore(await readCounts(source, text, true), await readCounts(target, text, true))
  return (
    name &&
    `it lacks points of ${name} before ${formatTime(frozenNs)}, which have expired on the source; to get them, ${COPY_AFRESH}`
  )
}

function selectCounts(from: string, { startNs, endNs }: TimeRange): string {
  return `SELECT count(*) FROM ${from} WHERE time < ${endNs}${startNs > ALL_TIME.startNs ? ` AND time >= ${startNs}` : ''}`
}

/** Measurement → the number of its values. */
async function readCounts(
  { server, database }: Side,
  text: string,
  readsRollups: boolean,
): Promise<Map<string, number>> {
  const counts = new Map<string, number>()
  for (const { name = '', values = [] } of await runStatement(server, text, { database, readsRollups })) {
    for (const count of values.flatMap((row) => row.slice(1))) counts.set(name, (counts.get(name) ?? 0) + Number(count))
  }
  return counts
}

function firstWithMore(counts: ReadonlyMap<string, number>, others: ReadonlyMap<string, number>): string | null {
  return [...counts].find(([name, count]) => count > (others.get(name) ?? 0))?.[0] ?? null
}
