/** Applies the action to a piece, and lets the moved values meet those that are at their target. This only reads. */

import { compareBytewise } from '../domain/collections/compare-bytewise.js'
import { firstNotBelow } from '../domain/collections/first-not-below.js'
import { groupBy } from '../domain/collections/group-by.js'
import { takeTimes, takeValues } from '../domain/columns/take-values.js'
import type { FieldType } from '../domain/field-type.js'
import type { Metadata } from '../engine-metadata.js'
import { seriesIdOf } from '../metadata/series/series-id.js'
import { encodeSeriesKey } from '../metadata/series/series-key.js'
import type { SeriesRows } from '../query/catalog.js'
import type { Action, Outcome } from './actions.js'
import { type Piece, type Reader, readSeries, type SourceRows } from './read-pieces.js'
import { printSeries } from './refusal.js'
import type { RepairPlan } from './repair-plan.js'
import { allRows, forEachRow, isEmpty, only } from './row-masks.js'
import { type Conflicts, settleConflicts } from './settle-conflicts.js'

export interface RepairContext extends Reader {
  readonly state: Metadata
  readonly plan: RepairPlan
}

export interface RepairedRows extends Outcome {
  readonly old: SourceRows
}

export interface PieceResult {
  /** For the policy of the source. */
  readonly kept: readonly SeriesRows[]
  /** For the policy of the target. */
  readonly moved: readonly SeriesRows[]
}

/** The values that land in one series. */
interface Landing {
  readonly moved: { readonly rows: SeriesRows; readonly origin: string }[]
  /** Of the piece. */
  readonly kept: SeriesRows[]
  /** Of a series outside the piece. They are not written again. */
  readonly there: SeriesRows[]
  /** Two values may have the same place, although all are of one series. */
  isMixed: boolean
}

/** `actions`: by measurement. Throws `invalid` for a point that cannot be changed. */
export async function applyActions(
  { pace }: Reader,
  piece: Piece,
  actions: ReadonlyMap<string, Action>,
): Promise<RepairedRows[]> {
  const repaired: RepairedRows[] = []
  for (const old of piece.rows) {
    const outcome = isEmpty(old.matches)
      ? { changed: old.matches, kept: old, moved: [] }
      : actions.get(old.measurement)!(old, old.matches)
    repaired.push({ ...outcome, moved: outcome.moved.filter(({ fields }) => fields.length > 0), old })
    if (pace.isPauseDue) await pace.pause()
  }
  return repaired
}

export async function landRows(
  context: RepairContext,
  piece: Piece,
  repaired: readonly RepairedRows[],
  conflicts: Conflicts,
): Promise<PieceResult> {
  const { plan, pace } = context
  const landings = new Map<string, Landing>()
  for (const { old, moved } of repaired) {
    const origin = moved.length === 0 ? '' : printSeries(old)
    for (const rows of moved) {
      const key = printSeries(rows)
      const landing =
        landings.get(key) ?? landings.set(key, { moved: [], kept: [], there: [], isMixed: false }).get(key)!
      landing.isMixed ||= moved.length > 1 || (landing.moved[0]?.origin ?? origin) !== origin
      landing.moved.push({ rows, origin })
    }
    if (pace.isPauseDue) await pace.pause()
  }
  const kept: SeriesRows[] = []
  const mayLandInSource = landings.size > 0 && plan.sourcePolicy === plan.targetPolicy
  for (const { kept: rows } of repaired) ((mayLandInSource && landings.get(printSeries(rows))?.kept) || kept).push(rows)
  await readTargets(
    context,
    piece,
    [...landings.values()].filter((landing) => landing.kept.length === 0),
  )
  const moved: SeriesRows[] = []
  for (const landing of landings.values()) {
    const arriving = landing.moved.sort((a, b) => compareBytewise(a.origin, b.origin)).map(({ rows }) => rows)
    const present = [...landing.kept, ...landing.there].filter(({ fields }) => fields.length > 0)
    const parts = plan.onConflict === 'REPLACE' ? [...arriving, ...present] : [...present, ...arriving]
    const settled = present.length === 0 && !landing.isMixed ? parts : await pace.run(settleConflicts(parts, conflicts))
    const start = plan.onConflict === 'REPLACE' ? 0 : present.length
    for (const [i, rows] of settled.entries()) {
      if (i >= start && i < start + arriving.length) moved.push(rows)
      else if (landing.kept.length > 0) kept.push(rows)
    }
  }
  return { kept, moved }
}

/** Returns the ordinal of the series if it exists in the repair's database, else -1. */
export function findSeries({ state, plan }: RepairContext, { measurement, tags }: SeriesRows): number {
  const { seriesTable, seriesIndex } = state.runtime(plan.database)
  const ordinal = seriesTable.ordinalOfId(seriesIdOf(encodeSeriesKey(measurement, tags)))
  return ordinal >= 0 && seriesIndex.has(ordinal) ? ordinal : -1
}

/** Fills `there` with the rows at the times at which values land. */
async function readTargets(context: RepairContext, { range }: Piece, landings: readonly Landing[]): Promise<void> {
  const { database, targetPolicy: retentionPolicy } = context.plan
  for (const [measurement, own] of groupBy(landings, ({ moved }) => moved[0].rows.measurement)) {
    const table = { database, retentionPolicy, measurement }
    const stored = context.catalog.fieldTypes(table, range)
    if (stored.size === 0) continue
    const byOrdinal = new Map<number, Landing>()
    const fields = new Map<string, { name: string; type: FieldType }>()
    for (const landing of own) {
      const ordinal = findSeries(context, landing.moved[0].rows)
      if (context.pace.isPauseDue) await context.pace.pause()
      if (ordinal < 0) continue
      byOrdinal.set(ordinal, landing)
      for (const { name, column } of landing.moved.flatMap(({ rows }) => rows.fields)) {
        const type = column.type as FieldType
        if (stored.get(name)?.has(type)) fields.set(`${type} ${name}`, { name, type })
      }
    }
    const times = new Map<Landing, BigInt64Array>()
    for await (const rows of readSeries(
      context,
      table,
      Uint32Array.from(byOrdinal.keys()),
      [...fields.values()],
      range,
    )) {
      const landing = byOrdinal.get(rows.ordinal)!
      if (!times.has(landing)) times.set(landing, sortedTimesOf(landing))
      const part = atTimes(rows, times.get(landing)!)
      if (part.rowCount > 0) landing.there.push(part)
    }
  }
}

function sortedTimesOf({ moved }: Landing): BigInt64Array {
  const times = new BigInt64Array(moved.reduce((sum, { rows }) => sum + rows.rowCount, 0))
  let count = 0
  for (const { rows } of moved) {
    times.set(rows.timestamps.subarray(0, rows.rowCount), count)
    count += rows.rowCount
  }
  return times.sort()
}

function atTimes(rows: SeriesRows, times: BigInt64Array): SeriesRows {
  const taken: number[] = []
  forEachRow(allRows(rows.rowCount), (row) => {
    const timeNs = rows.timestamps[row]
    if (times[firstNotBelow((i) => times[i], 0, times.length, timeNs)] === timeNs) taken.push(row)
  })
  const fields = rows.fields.map(({ name, column }) => ({ name, column: takeValues(column, taken) }))
  return only(
    { ...rows, fields, rowCount: taken.length, timestamps: takeTimes(rows.timestamps, taken) },
    allRows(taken.length),
  )
}
