/**
 * Makes the rows of a view equal to its SELECT, for one measurement and adjacent buckets. It deletes stale rows, and writes only rows
 * that differ. So buckets that are computed twice do not change, and do not wake the views that read them. Rows whose raw data is
 * missing stay, see find-kept-rows.ts.
 */

import { HyperbyteError } from '../domain/errors.js'
import type { FieldType } from '../domain/field-type.js'
import { type RangeSet, rangeAt } from '../domain/range-set.js'
import { ALL_TIME, intersection, type TimeRange } from '../domain/time-range.js'
import { finishWith } from '../domain/work/steps.js'
import { quoteIdent, quoteString } from '../influxql/print-expr.js'
import { hasNode } from '../influxql/walk-expr.js'
import { type BucketList, type BucketRun, NO_BUCKETS } from '../metadata/bucket-list.js'
import type { CatalogWriter, SeriesRows } from '../query/catalog.js'
import { selectOver } from '../query/continuous/due-statement.js'
import type { ResultColumn, SeriesFrame } from '../query/result.js'
import { sumFields } from '../query/rollups/rollup.js'
import { BATCH_ROW_COUNT, seriesOf } from '../query/run-into.js'
import { checkDistinctNames, keptName, withKeptNames } from '../query/views/keep-names.js'
import { measurementRef } from '../query/views/view-query.js'
import { wholeBuckets } from './bucket-cuts.js'
import { changedRows, compareRows, planChanges, type RowChanges } from './compare-rows.js'
import { findKeptRows } from './find-kept-rows.js'
import { selectAllTypes } from './outranked-types.js'
import {
  printRemedy,
  printTarget,
  refusingGroups,
  sourceTypes,
  targetTypes,
  type ViewPlace,
  withFloats,
} from './target-types.js'

export interface ComputeContext extends ViewPlace {
  readonly nowNs: bigint
  /** A rollup follows its raw data from this bucket on. `ALL_TIME.startNs` for other views. */
  readonly seamNs: bigint
  /** Runs a statement in the view's database, and throws its error. */
  readonly ask: (text: string, passedTypes?: readonly FieldType[]) => Promise<readonly SeriesFrame[]>
  readonly writeRows: CatalogWriter['writeRows']
  /** Throws when these buckets may no longer change: their raw data has expired meanwhile, or the view is gone. */
  readonly checkStillDue: (range: TimeRange) => void
  /** What this node knows at the moment. */
  readonly missingIn: (measurement: string) => { readonly deleted: RangeSet; readonly kept: BucketList }
}

/** Returns the kept list of these buckets. `isFirstLook`: see `KeptFacts`. */
export async function computeBuckets(
  run: BucketRun,
  isFirstLook: boolean,
  context: ComputeContext,
): Promise<BucketList> {
  const { state, view, ask, seamNs } = context
  const { measurement, range } = run
  const { pause } = state.storage
  const wanted = await selectRows(run, context)
  const stored = await storedRows(run, context)
  // After the SELECT, so that it has each delete that the SELECT has seen.
  const missing = context.missingIn(measurement)
  const isDeleted = (timeNs: bigint): boolean => rangeAt(missing.deleted, timeNs) !== null
  const differences = await finishWith(compareRows(stored, wanted, isDeleted), pause)
  const changed = changedRows(differences)
  let kept = null
  if (changed.length > 0) {
    const around = await rowsAround(run, { stored, wanted, isFirstLook }, context)
    kept = await finishWith(
      findKeptRows({ view, measurement, changed, isFirstLook, seamNs, ...around, ...missing }),
      pause,
    )
  }
  const isKept = kept !== null && kept.list.size > 0 ? kept.has : null
  const { stale, written } = await finishWith(planChanges(stored, wanted, differences, isKept), pause)
  context.checkStillDue(range)
  for (const rows of stale) await ask(`DELETE FROM ${printTarget(run, context)} WHERE ${conditionOf(rows)}`)
  await write(written, run, context)
  return kept?.list ?? NO_BUCKETS
}

function selectRows(run: BucketRun, context: ComputeContext): Promise<SeriesRows[]> {
  return selectAllTypes(sourceTypes(run, context), (passedTypes) => selectOnce(run, context, passedTypes))
}

async function selectOnce(
  { measurement, range }: BucketRun,
  context: ComputeContext,
  passedTypes?: readonly FieldType[],
): Promise<SeriesRows[]> {
  const { view, nowNs, ask } = context
  const { statement, keepsNames, sourcePolicy, rollup } = view
  const sums = rollup === undefined ? [] : sumFields(sourceTypes({ measurement, range }, context))
  const fields = [...(keepsNames ? withKeptNames(statement.fields) : statement.fields), ...sums]
  const sources = [measurementRef(measurement, sourcePolicy)]
  const frames = await ask(
    selectOver({ ...statement, fields, sources, fill: { kind: 'none' } }, range, nowNs),
    passedTypes,
  )
  return frames.flatMap((frame) => {
    const [time, ...rest] = frame.columns
    const columns = rest.map(
      (each): ResultColumn => (rollup === undefined ? { ...each, name: keptName(each.name) } : withoutInfinity(each)),
    )
    checkDistinctNames(columns.map(({ name }) => name))
    return seriesOf({ ...frame, columns: [time, ...columns] }, view.targetOf(measurement))
  })
}

/** A write skips a row with an infinite value. One sum that overflows must not cost a rollup its other values. */
function withoutInfinity({ name, column }: ResultColumn): ResultColumn {
  if (column.type !== 'float' || column.values.every(Number.isFinite)) return { name, column }
  const values = column.values.map((value) =>
    Number.isFinite(value) ? value : (Math.sign(value) || 1) * Number.MAX_VALUE,
  )
  return { name, column: { ...column, values } }
}

async function storedRows(run: BucketRun, context: ComputeContext): Promise<SeriesRows[]> {
  if (targetTypes(run, context).size === 0) return []
  const frames = await context.ask(
    `SELECT *::field FROM ${printTarget(run, context)} WHERE ${during(run.range)} GROUP BY *`,
  )
  return frames.flatMap((frame) => seriesOf(frame, context.view.targetOf(run.measurement)))
}

/** The `stored` and `raw` of `KeptFacts`. A first look includes the bucket before the run and the one after it. */
async function rowsAround(
  { measurement, range }: BucketRun,
  own: { readonly stored: SeriesRows[]; readonly wanted: SeriesRows[]; readonly isFirstLook: boolean },
  context: ComputeContext,
): Promise<Record<'stored' | 'raw', SeriesRows[]>> {
  const { state, database, view } = context
  const { statement, sourcePolicy, window } = view
  const fields = state.fieldTypes({ database, retentionPolicy: sourcePolicy, measurement }, ALL_TIME)
  // A point that fails a condition on fields is not missing.
  const hasFilter =
    statement.condition !== null &&
    hasNode(statement.condition, (node) => node.kind === 'varref' && fields.has(node.name))
  const unfiltered = hasFilter
    ? { ...context, view: { ...view, statement: { ...statement, condition: null } } }
    : context
  let { stored } = own
  let raw = hasFilter ? await selectRows({ measurement, range }, unfiltered) : own.wanted
  for (const timeNs of own.isFirstLook ? [range.startNs - 1n, range.endNs] : []) {
    if (timeNs < ALL_TIME.startNs) continue
    const bucket = intersection(wholeBuckets(window, { startNs: timeNs, endNs: timeNs + 1n }), ALL_TIME)
    const rows = await storedRows({ measurement, range: bucket }, context)
    stored = stored.concat(rows)
    if (rows.length > 0) raw = raw.concat(await selectRows({ measurement, range: bucket }, unfiltered))
  }
  return { stored, raw }
}

export function during({ startNs, endNs }: TimeRange): string {
  return `time >= ${startNs} AND time < ${endNs}`
}

/** GROUP BY * has returned all tag keys for each series, so each term chooses exactly one series. */
function conditionOf({ range, series }: RowChanges['stale'][number]): string {
  if (series === null || series[0].length === 0) return during(range)
  const terms = series.map((tags) =>
    tags.map(([key, value]) => `${quoteIdent(key)}::tag = ${quoteString(value)}`).join(' AND '),
  )
  return `${during(range)} AND (${terms.join(' OR ')})`
}

async function write(changed: readonly SeriesRows[], run: BucketRun, context: ComputeContext): Promise<void> {
  const { database, view, nowNs, ask, writeRows } = context
  const sampling = { ...context, view: { ...view, statement: { ...view.statement, limit: 1 } } }
  const rows = await withFloats(changed, run, context, (range) => selectOnce({ ...run, range }, sampling))
  for (const range of refusingGroups(rows, run, context)) {
    // The group has no rows left, and this frees its types.
    const isEmpty = targetTypes({ ...run, range }, context).size === 0
    if (isEmpty) await ask(`DELETE FROM ${printTarget(run, context)} WHERE ${during(range)}`)
  }
  let batch: SeriesRows[] = []
  let rowCount = 0
  for (const [i, part] of rows.entries()) {
    batch.push(part)
    rowCount += part.rowCount
    if (rowCount < BATCH_ROW_COUNT && i < rows.length - 1) continue
    const { message } = await writeRows({ database, retentionPolicy: view.targetPolicy, isView: true }, batch, nowNs)
    if (message !== null) {
      const remedies = refusingGroups(batch, run, context).map((group) => printRemedy(group, run, context))
      throw new HyperbyteError('invalid', [message, ...remedies.slice(0, 1)].join('; '))
    }
    batch = []
    rowCount = 0
  }
}
