/**
 * A new rollup may find points in its policy: those of a dropped rollup, a restore or an import. Shard groups cannot tell where their raw
 * data is gone, because one stray point makes a group. So this compares the counts of both sides, for each series and bucket.
 */

import { isValid } from '../../domain/columns/column.js'
import { type RangeSet, rangeSetOf } from '../../domain/range-set.js'
import { ALL_TIME, earlier, floorToInterval, later, type TimeRange } from '../../domain/time-range.js'
import type { SelectStatement } from '../../influxql/ast.js'
import { formatDuration } from '../../influxql/duration.js'
import { parseStatement } from '../../influxql/parse-query.js'
import { quoteName } from '../../influxql/print-expr.js'
import { runSelect } from '../run-select.js'
import type { TableName } from '../scan.js'
import type { SelectContext } from '../select-context.js'
import { ceilToInterval, type Rollup, tableIn } from './rollup.js'
import { groupsWith, lastTime } from './rollup-points.js'

/** The counts of so many rows are in memory at a time. */
const SLICE_ROWS_MAX = 200_000

export interface Adopted {
  /** Buckets in which the rollup counts more values than the raw data has. */
  readonly lacking: RangeSet
  /** The raw data has nothing before this time that the rollup lacks. */
  readonly wholeUpToNs: bigint
}

type NewRollup = Pick<Rollup, 'name' | 'intervalNs'>

/** The context must read stored points only. */
export async function compareAdopted(
  source: Omit<TableName, 'measurement'>,
  rollup: NewRollup,
  context: SelectContext,
): Promise<Adopted> {
  const { catalog } = context
  const adopted = catalog.measurementsOf(source.database, rollup.name)
  const raw = adopted.length === 0 ? [] : catalog.measurementsOf(source.database, source.retentionPolicy)
  let lacking: RangeSet = []
  let wholeUpToNs = ALL_TIME.endNs
  for (const measurement of new Set([...adopted, ...raw])) {
    const table = { measurement, ...source }
    for (const range of slicesOf(table, rollup, context)) {
      const found = await compareSlice(table, rollup, range, context)
      lacking = rangeSetOf([...lacking, ...found.lacking])
      wholeUpToNs = earlier(wholeUpToNs, found.wholeUpToNs)
      if (context.pace.isPauseDue) await context.pace.pause()
    }
  }
  return { lacking, wholeUpToNs }
}

/** Covers all times. Each shard group with raw points has its own slices, in which each field has one type. */
function* slicesOf(table: TableName, rollup: NewRollup, { catalog }: SelectContext): Generator<TimeRange> {
  const { intervalNs } = rollup
  let startNs = ALL_TIME.startNs
  for (const group of groupsWith(catalog, table, ALL_TIME)) {
    const firstNs = later(startNs, floorToInterval(group.startNs, intervalNs))
    const endNs = earlier(ceilToInterval(group.endNs, intervalNs), ALL_TIME.endNs)
    if (startNs < firstNs) yield { startNs, endNs: firstNs }
    const { fileRowCount, memoryRowCount } = catalog.tableFacts(tableIn(rollup, table), group)
    const sliceCount = BigInt(1 + Math.floor((fileRowCount + memoryRowCount) / SLICE_ROWS_MAX))
    const lengthNs = ceilToInterval((endNs - firstNs) / sliceCount, intervalNs)
    for (let at = firstNs; at < endNs; at += lengthNs) yield { startNs: at, endNs: earlier(at + lengthNs, endNs) }
    startNs = endNs
  }
  if (startNs < ALL_TIME.endNs) yield { startNs, endNs: ALL_TIME.endNs }
}

async function compareSlice(
  table: TableName,
  rollup: NewRollup,
  range: TimeRange,
  context: SelectContext,
): Promise<Adopted> {
  const { intervalNs } = rollup
  const own = tableIn(rollup, table)
  if (context.catalog.fieldTypes(table, range).size === 0) {
    const lastNs = await lastTime(own, range, context)
    const lacking = lastNs === null ? [] : [{ ...range, endNs: ceilToInterval(lastNs + 1n, intervalNs) }]
    return { lacking, wholeUpToNs: ALL_TIME.endNs }
  }
  if (context.catalog.fieldTypes(own, range).size === 0) return { lacking: [], wholeUpToNs: range.startNs }
  const clauses = `WHERE time >= ${range.startNs} AND time < ${range.endNs} GROUP BY time(${formatDuration(intervalNs)}), * fill(none)`
  const unmatched = new Map<string, Map<bigint, number>>()
  await eachCount(`SELECT sum(/^count_/) FROM ${printTable(own)} ${clauses}`, context, (series, timeNs, count) => {
    unmatched.set(series, (unmatched.get(series) ?? new Map()).set(timeNs, count))
  })
  let wholeUpToNs = ALL_TIME.endNs
  await eachCount(`SELECT count(*) FROM ${printTable(table)} ${clauses}`, context, (series, timeNs, count) => {
    const adoptedCount = unmatched.get(series)?.get(timeNs) ?? 0
    if (count > adoptedCount) wholeUpToNs = earlier(wholeUpToNs, timeNs)
    if (count >= adoptedCount) unmatched.get(series)?.delete(timeNs)
  })
  const starts = new Set([...unmatched.values()].flatMap((counts) => [...counts.keys()]))
  return { lacking: Array.from(starts, (startNs) => ({ startNs, endNs: startNs + intervalNs })), wholeUpToNs }
}

function printTable({ database, retentionPolicy, measurement }: TableName): string {
  return [database, retentionPolicy, measurement].map(quoteName).join('.')
}

/** Calls `take` with the sum of each row's columns. */
async function eachCount(
  text: string,
  context: SelectContext,
  take: (series: string, timeNs: bigint, count: number) => void,
): Promise<void> {
  for await (const { tags, columns, rowCount } of runSelect(parseStatement(text) as SelectStatement, context)) {
    const series = JSON.stringify((tags ?? []).filter(([, value]) => value !== ''))
    const [time, ...counts] = columns.map(({ column }) => column)
    for (let row = 0; row < rowCount; row++) {
      const count = counts.reduce(
        (sum, { values, validity }) => sum + (isValid(validity, row) ? Number(values[row]) : 0),
        0,
      )
      take(series, time.values[row] as bigint, count)
    }
  }
}
