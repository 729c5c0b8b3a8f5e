/**
 * Runs a SELECT. It normalises the statement, plans a scan for each table, and then returns rows or computes functions,
 * one measurement after the other. Subqueries run in the same way, and their answers are the rows of the outer select.
 */

import type { HyperbyteError } from '../domain/errors.js'
import { ALL_TIME } from '../domain/time-range.js'
import type { Pieces, Steps } from '../domain/work/steps.js'
import type { SelectStatement } from '../influxql/ast.js'
import { checkSelect } from '../influxql/check-select.js'
import type { Catalog } from './catalog.js'
import { mergeRows } from './operators/merge-rows.js'
import type { Rows } from './operators/rows.js'
import { normaliseSelect } from './plan/normalise-select.js'
import type { SelectPlan } from './plan/select-plan.js'
import { hasSeriesWith, planTableScan, type TableScan } from './plan/table-scan.js'
import type { SeriesFrame } from './result.js'
import type { TableName } from './scan.js'
import { cutShards } from './select/cut-shards.js'
import { collectedPieces, type GroupPiece, tablePieces } from './select/group-pieces.js'
import { countsRuns, limitRuns, withoutLimit } from './select/limit-runs.js'
import { pushedAggregates } from './select/push-aggregates.js'
import { aggregateFrames, reducedGroups } from './select/run-aggregate-select.js'
import { runRawSelect } from './select/run-raw-select.js'
import { selectedPieces } from './select/selected-pieces.js'
import { subqueryPieces } from './select/subquery-pieces.js'
import type { PlanContext, SelectContext } from './select-context.js'
import { seriesInTime } from './show/series-in-time.js'

/** Throws HyperbyteError with the text for `results[i].error`. Frames returned before the error stay valid. */
export async function* runSelect(statement: SelectStatement, context: SelectContext): AsyncGenerator<SeriesFrame> {
  yield* runPlan(await context.pace.run(planSelect(statement, context)), context)
}

/** Throws the errors that `runSelect` throws before its first frame. */
export function* planSelect(statement: SelectStatement, { catalog, request }: PlanContext): Steps<SelectPlan> {
  const plan = yield* normaliseSelect(checkSelect(statement), catalog, request)
  const fault = plan.fault === null && plan.subqueries.length === 0 ? null : yield* faultOf(plan, catalog)
  if (fault !== null) throw fault
  return plan
}

/**
 * A function that does not accept the type of its argument is an error only when a series has the field, or a subquery
 * the column. Parts that are not computed cause no error: subqueries without a column that is used, and groups that
 * SOFFSET skips, here or in an outer select.
 */
function* faultOf(
  plan: SelectPlan,
  catalog: Catalog,
  around: Pick<SelectPlan, 'seriesLimit' | 'seriesOffset'> = { seriesLimit: 0, seriesOffset: 0 },
): Steps<HyperbyteError | null> {
  const seriesLimit = plan.seriesLimit + around.seriesLimit
  const seriesOffset = plan.seriesOffset + around.seriesOffset
  for (const inner of plan.subqueries) {
    const fault =
      isComputed(inner, plan) || plan.fault !== null
        ? yield* faultOf(inner, catalog, { seriesLimit, seriesOffset })
        : null
    if (fault !== null) return fault
  }
  const { fault } = plan
  if (fault === null) return null
  if (plan.subqueries.length > 0) return fault.error
  if (seriesOffset > 0 && seriesLimit === 0) return null
  for (const table of plan.tables.flat()) {
    if (yield* hasSeriesWith({ ...plan, seriesOffset }, fault.field, table, catalog)) return fault.error
  }
  return null
}

/**
 * Without functions, the outer select reads every subquery. Functions read only subqueries that have their argument.
 */
function isComputed({ columns, ownDimensions }: SelectPlan, { refs, calls }: SelectPlan): boolean {
  if (calls.length === 0) return refs.length > 0
  const names = new Set([...columns.map(({ plainName }) => plainName), ...ownDimensions])
  return calls.some(({ input }) => names.has(refs[input.ref].name))
}

export async function* runPlan(plan: SelectPlan, context: SelectContext): AsyncGenerator<SeriesFrame> {
  if (plan.refs.length === 0 || (plan.fault !== null && plan.calls.length === 0)) return
  if (plan.subqueries.length > 0) return yield* runOverSubqueries(plan, context)
  for (const tables of plan.tables) {
    const scans = await planScans(plan, tables, context)
    if (scans.length > 0) yield* await runOverTables(plan, scans, context)
  }
}

async function planScans(
  plan: SelectPlan,
  tables: readonly TableName[],
  context: SelectContext,
): Promise<readonly TableScan[]> {
  const { catalog, request, pace } = context
  const scans: TableScan[] = []
  for (const table of tables) {
    const counted = plan.seriesLimit + plan.seriesOffset > 0 ? await countedSeries(table, context) : null
    const scan = await pace.run(planTableScan(plan, table, catalog, request.limits, counted))
    if (scan !== null) scans.push(scan)
  }
  return scans
}

/**
 * SLIMIT and SOFFSET count only groups of the policy that the query reads, but the index has the series of all
 * policies. If other policies have the measurement too, this reads which series have points in the right one. Null =
 * every series counts.
 */
async function countedSeries(table: TableName, { catalog, pace }: SelectContext): Promise<ReadonlySet<number> | null> {
  const policies = catalog.database(table.database)?.retentionPolicies ?? []
  const isElsewhere = policies.some(
    ({ name }) =>
      name !== table.retentionPolicy && catalog.measurementsOf(table.database, name).includes(table.measurement),
  )
  if (!isElsewhere) return null
  const all = catalog.seriesIndex(table.database).ordinalsOf(table.measurement)
  return new Set(await seriesInTime(catalog, [table], all, ALL_TIME, pace))
}

/** `scans` are the tables of one measurement name. */
async function runOverTables(
  plan: SelectPlan,
  scans: readonly TableScan[],
  context: SelectContext,
): Promise<AsyncIterable<SeriesFrame>> {
  const pushed = plan.calls.length === 0 ? null : await pushedAggregates(plan, scans, context)
  if (pushed !== null) return aggregateFrames(plan, pushed, context.pace)
  const pieces = scans.map((scan) => scannedPieces(plan, scan, context))
  const merge = (rows: readonly Rows[]): Pieces<Rows> =>
    mergeRows(plan.isDescending ? [...rows].reverse() : rows, plan.isDescending)
  const all = pieces.length === 1 ? pieces[0] : collectedPieces(plan, pieces, merge, context.pace)
  return runOverPieces(plan, all, context)
}

function scannedPieces(plan: SelectPlan, scan: TableScan, context: SelectContext): AsyncIterable<GroupPiece> {
  if (plan.rowsPerShardMax === 0) return selectedPieces(plan, scan, context) ?? tablePieces(plan.refs, scan, context)
  const pieces = tablePieces(plan.refs, scan, context)
  const { database, retentionPolicy } = scan.request.table
  const policy = context.catalog.database(database)?.retentionPolicies.find(({ name }) => name === retentionPolicy)
  if (policy === undefined) return pieces
  const cut = { rowCountMax: plan.rowsPerShardMax, shardDurationNs: policy.shardGroupDurationNs }
  return cutShards(pieces, cut, context.pace)
}

async function* runOverSubqueries(plan: SelectPlan, context: SelectContext): AsyncGenerator<SeriesFrame> {
  const scans = await planScans(plan, plan.tables.flat(), context)
  const pieces = [
    ...scans.map((scan) => scannedPieces(plan, scan, context)),
    ...plan.subqueries.map((inner) => subqueryPieces(plan, inner, runSubquery(inner, context))),
  ]
  yield* runOverPieces(
    plan,
    collectedPieces(plan, pieces, (rows) => mergeSubqueryRows(plan, rows), context.pace),
    context,
  )
}

function runSubquery(inner: SelectPlan, context: SelectContext): AsyncIterable<SeriesFrame> {
  if (!countsRuns(inner)) return runPlan(inner, context)
  return limitRuns(inner, runPlan(withoutLimit(inner), context), context.pace)
}

/**
 * When the subqueries forecast, rows keep the order of their series. Otherwise rows are in time order, and rows with
 * the same time are in the order of their series.
 */
function* mergeSubqueryRows(plan: SelectPlan, rows: readonly Rows[]): Pieces<Rows> {
  if (plan.calls.some(({ input }) => input.kind === 'reduce')) return yield* mergeRows(rows, plan.isDescending)
  const ascending = plan.isDescending ? [...rows].reverse() : rows
  if (plan.subqueries.every(keepsSeriesOrder)) yield* ascending
  else yield* mergeRows(ascending, plan.isDescending)
}

function keepsSeriesOrder({ calls }: SelectPlan): boolean {
  return calls.some(({ transforms }) => transforms.some(({ kind }) => kind === 'forecast'))
}

function runOverPieces(
  plan: SelectPlan,
  pieces: AsyncIterable<GroupPiece>,
  context: SelectContext,
): AsyncIterable<SeriesFrame> {
  if (plan.calls.length === 0) return runRawSelect(plan, pieces, context)
  return aggregateFrames(plan, reducedGroups(plan, pieces, context), context.pace)
}
