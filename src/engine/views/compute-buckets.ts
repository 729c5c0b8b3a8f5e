/**
 * Makes the rows of a view equal to its SELECT, for one measurement and adjacent buckets. It deletes stale rows, and writes only rows
 * that differ. So buckets that are computed twice do not change, and do not wake the views that read them.
 */

import { HyperbyteError } from '../domain/errors.js'
import type { TimeRange } from '../domain/time-range.js'
import { finishWith } from '../domain/work/steps.js'
import type { EngineState } from '../engine-state.js'
import { quoteIdent, quoteString } from '../influxql/print-expr.js'
import type { BucketRun } from '../metadata/bucket-list.js'
import type { CatalogWriter, SeriesRows } from '../query/catalog.js'
import { selectOver } from '../query/continuous/due-statement.js'
import type { ResultColumn, SeriesFrame } from '../query/result.js'
import { BATCH_ROW_COUNT, seriesOf } from '../query/run-into.js'
import { checkDistinctNames, keptName, withKeptNames } from '../query/views/keep-names.js'
import { measurementRef, type ViewQuery } from '../query/views/view-query.js'
import { compareRows, type RowChanges } from './compare-rows.js'

export interface ComputeContext {
  readonly state: EngineState
  readonly database: string
  readonly view: ViewQuery
  readonly nowNs: bigint
  /** Runs a statement in the view's database, and throws its error. */
  readonly ask: (text: string) => Promise<readonly SeriesFrame[]>
  readonly writeRows: CatalogWriter['writeRows']
  /** Throws when these buckets may no longer change: their raw data has expired meanwhile, or the view is gone. */
  readonly checkStillDue: (range: TimeRange) => void
}

export async function computeBuckets(run: BucketRun, context: ComputeContext): Promise<void> {
  const { state, database, view, ask } = context
  const { range } = run
  const measurement = view.targetOf(run.measurement)
  const types = state.catalog.fieldTypes({ database, retentionPolicy: view.targetPolicy, measurement }, range)
  const isFloat = (field: string): boolean => types.get(field)?.has('float') ?? false
  const wanted = (await ask(selectOf(run, context))).flatMap((frame) => rowsOf(frame, measurement, isFloat))
  const target = `${quoteIdent(view.targetPolicy)}.${quoteIdent(measurement)}`
  const frames = types.size === 0 ? [] : await ask(`SELECT *::field FROM ${target} WHERE ${during(range)} GROUP BY *`)
  const stored = frames.flatMap((frame) => seriesOf(frame, measurement))
  const { stale, written } = await finishWith(compareRows(stored, wanted), state.storage.pause)
  context.checkStillDue(range)
  if (stale !== null) await ask(`DELETE FROM ${target} WHERE ${conditionOf(stale)}`)
  await write(written, context)
}

function selectOf({ measurement, range }: BucketRun, { view, nowNs }: ComputeContext): string {
  const { statement, keepsNames, sourcePolicy } = view
  const fields = keepsNames ? withKeptNames(statement.fields) : statement.fields
  const sources = [measurementRef(measurement, sourcePolicy)]
  return selectOver({ ...statement, fields, sources, fill: { kind: 'none' } }, range, nowNs)
}

/** A field that was an integer before it became a float is a float in a SELECT over both times. So it is one in the view. */
function rowsOf(frame: SeriesFrame, measurement: string, isFloat: (field: string) => boolean): SeriesRows[] {
  const [time, ...rest] = frame.columns
  const columns = rest.map((each): ResultColumn => {
    const name = keptName(each.name)
    const { type, values, validity } = each.column
    if (type !== 'integer' || !isFloat(name)) return { ...each, name }
    return { name, column: { type: 'float', values: Float64Array.from(values, Number), validity } }
  })
  checkDistinctNames(columns.map(({ name }) => name))
  return seriesOf({ ...frame, columns: [time, ...columns] }, measurement)
}

function during({ startNs, endNs }: TimeRange): string {
  return `time >= ${startNs} AND time < ${endNs}`
}

/** GROUP BY * has returned all tag keys for each series, so each term chooses exactly one series. */
function conditionOf({ range, series }: NonNullable<RowChanges['stale']>): string {
  if (series === null || series[0].length === 0) return during(range)
  const terms = series.map((tags) =>
    tags.map(([key, value]) => `${quoteIdent(key)}::tag = ${quoteString(value)}`).join(' AND '),
  )
  return `${during(range)} AND (${terms.join(' OR ')})`
}

async function write(rows: readonly SeriesRows[], { database, view, nowNs, writeRows }: ComputeContext): Promise<void> {
  let batch: SeriesRows[] = []
  let rowCount = 0
  for (const [i, part] of rows.entries()) {
    batch.push(part)
    rowCount += part.rowCount
    if (rowCount < BATCH_ROW_COUNT && i < rows.length - 1) continue
    const { message } = await writeRows({ database, retentionPolicy: view.targetPolicy }, batch, nowNs)
    if (message !== null) throw new HyperbyteError('invalid', message)
    batch = []
    rowCount = 0
  }
}
