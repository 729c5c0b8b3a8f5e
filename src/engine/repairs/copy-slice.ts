/** Reads a locked slice, finds the rows that have to be rewritten, and copies them. The source does not change yet. */

import { HyperbyteError } from '../domain/errors.js'
import { ALL_TIME, intersection, isInside, rangeAround, type TimeRange } from '../domain/time-range.js'
import { quoteName, quoteString } from '../influxql/print-expr.js'
import { seriesMeant } from '../metadata/leave-out-removed.js'
import type { RemovedRows } from '../metadata/removed-rows.js'
import type { RepairCursor, SliceCopy } from '../metadata/repair.js'
import type { SeriesRows } from '../query/catalog.js'
import { actionsOf, CheckPass } from './check-pass.js'
import type { Unit } from './list-units.js'
import { type Piece, type PieceLength, readPieces, type Source, type SourceRows, sizeOf } from './read-pieces.js'
import type { RepairState } from './repair-parts.js'
import type { RepairContext, RepairedRows } from './repair-piece.js'
import { allRows, firstRow, isEmpty, lastRow, type Mask, only, rowsWhere } from './row-masks.js'

/** Each node of a cluster keeps the condition of a removal in its metadata for a while. */
const CONDITION_CHARACTERS_MAX = 4096
const MIB = 2 ** 20

export interface CopyOrder {
  readonly unit: Unit
  readonly sources: readonly Source[]
  /** From the oldest matching point to the newest. */
  readonly range: TimeRange
  readonly length: PieceLength
  /** Removes what an earlier attempt has copied for these times. */
  readonly clear: (range: TimeRange) => Promise<void>
  readonly write: (rows: readonly SeriesRows[]) => Promise<void>
}

export interface CopiedSlice {
  readonly cursor: RepairCursor
  /** Null when no point changes. */
  readonly copy: Omit<SliceCopy, 'stampNs'> | null
  /** The copied rows, if they are one piece. */
  readonly piece: Piece | null
  readonly rowCount: number
}

/** A whole unit is one slice. Otherwise the slice is the newest piece. Throws `invalid` and `no-space`. */
export async function copySlice(
  context: RepairContext & { readonly state: RepairState },
  order: CopyOrder,
): Promise<CopiedSlice> {
  const { plan, state } = context
  const { unit, sources, range } = order
  const pass = new CheckPass(context)
  const actions = actionsOf(context, sources)
  let box: Pick<Box, 'range' | 'removals'> = { range: null, removals: [] }
  let doneNs = unit.range.startNs
  let rowCount = 0
  let copied: Piece | null = null
  if (unit.isWhole) await order.clear(unit.range)
  for await (const piece of readPieces(context, sources, range, order.length)) {
    const repaired = await pass.add(piece, actions)
    if (plan.onConflict === null) pass.conflicts.refuse()
    const { rows, ...own } = await rowsToCopy(context, unit, sources, repaired)
    if (own.range !== null) {
      await checkRoom(state, 2 * 8 * rows.reduce((sum, each) => sum + sizeOf(each), 0))
      if (!unit.isWhole) await order.clear(own.range)
      await order.write(rows)
      copied = box.range === null ? { range: own.range, rows } : null
      box = { removals: own.removals, range: rangeAround(box.range ?? own.range, own.range) }
    }
    rowCount += piece.rows.reduce((sum, each) => sum + each.rowCount, 0)
    if (unit.isWhole) continue
    if (piece.range.startNs > range.startNs) doneNs = piece.range.startNs
    break
  }
  const cursor = { groupStartNs: unit.group.startNs, measurement: unit.name, endNs: doneNs }
  if (box.range === null && !unit.isWhole) return { cursor, copy: null, piece: null, rowCount }
  const copy = {
    range: box.range ?? { startNs: range.startNs, endNs: range.startNs },
    sources: sources.map(({ table, types }) => ({
      measurement: table.measurement,
      types: [...types].filter(([name]) => plan.mentions(name)),
    })),
    removals: unit.isWhole ? [removalOf(sources[0], intersection(unit.group, ALL_TIME), null)] : box.removals,
    pointCount: pass.pointCount,
    conflictCount: pass.conflicts.count,
    cursor,
  }
  return { cursor, copy, piece: copied, rowCount }
}

/** What a piece adds to the copy, and what has to be deleted before its result is written. */
interface Box {
  /** Null when there are no rows. */
  readonly range: TimeRange | null
  readonly rows: readonly SourceRows[]
  readonly removals: readonly RemovedRows[]
}

/** A delete takes a range of time from some series. So the rows between those that change are copied too. */
export async function rowsToCopy(
  context: RepairContext,
  { isWhole }: Unit,
  sources: readonly Source[],
  repaired: readonly RepairedRows[],
): Promise<Box> {
  if (isWhole) {
    const range = changedRange(repaired.map(({ old }) => ({ old, changed: allRows(old.rowCount) })))
    return { range, rows: repaired.map(({ old }) => old), removals: [] }
  }
  const range = changedRange(repaired)
  const changing = repaired.filter(({ changed }) => !isEmpty(changed))
  if (range === null || context.plan.isInPlace) {
    return { range, rows: changing.map(({ old, changed }) => narrow(old, changed)), removals: [] }
  }
  const rows: SourceRows[] = []
  const removals: RemovedRows[] = []
  for (const source of sources) {
    const isOwn = ({ old }: RepairedRows): boolean => old.measurement === source.table.measurement
    const series = new Set(changing.filter(isOwn).map(({ old }) => old.ordinal))
    if (series.size === 0) continue
    const listed = series.size < source.series.length ? await listSeries(context, source, series) : null
    removals.push(removalOf(source, range, listed ?? context.plan.tagCondition))
    for (const { old } of repaired.filter(isOwn)) {
      if (listed !== null && !series.has(old.ordinal)) continue
      const isAllIn = isInside(range, old.timestamps[0]) && isInside(range, old.timestamps[old.rowCount - 1])
      const isIn = (row: number): boolean => isInside(range, old.timestamps[row])
      rows.push(isAllIn ? old : narrow(old, rowsWhere(allRows(old.rowCount), isIn)))
    }
  }
  return { range, rows, removals }
}

function narrow(rows: SourceRows, mask: Mask): SourceRows {
  return { ...only(rows, mask), matches: rows.matches.map((bits, word) => bits & mask[word]) }
}

export function changedRange(repaired: readonly Pick<RepairedRows, 'old' | 'changed'>[]): TimeRange | null {
  let range: TimeRange | null = null
  for (const { old, changed } of repaired) {
    if (isEmpty(changed)) continue
    const own = { startNs: old.timestamps[firstRow(changed)], endNs: old.timestamps[lastRow(changed)] + 1n }
    range = rangeAround(range ?? own, own)
  }
  return range
}

/** Throws `no-space`. */
export async function checkRoom(state: RepairState, byteCount: number): Promise<void> {
  if (state.isReadOnly) throw new HyperbyteError('no-space', state.refusalText)
  await state.reserve.look()
  const { freeByteCount } = state.reserve
  if (byteCount <= freeByteCount) return
  const sizes = `about ${Math.ceil(byteCount / MIB)} MiB, and the disk has ${Math.floor(freeByteCount / MIB)} MiB free`
  throw new HyperbyteError(
    'no-space',
    `the copy and the rewritten points need ${sizes}; free some space, or repair less at once`,
  )
}

function removalOf({ table }: Source, range: TimeRange, condition: string | null): RemovedRows {
  return { ...table, range, condition, isDrop: condition === null }
}

/** Returns a condition that chooses exactly these series on every node; null when there is no short one. */
async function listSeries(
  { catalog, pace }: RepairContext,
  { table }: Source,
  series: ReadonlySet<number>,
): Promise<string | null> {
  const index = catalog.seriesIndex(table.database)
  const tags = index.tagKeys(table.measurement).map((key) => ({ key, read: index.tagReader(table.measurement, key) }))
  let text = ''
  for (const ordinal of series) {
    const tests = tags.map(({ key, read }) => `${quoteName(key)}::tag = ${quoteString(read(ordinal))}`)
    text += `${text === '' ? '' : ' OR '}(${tests.join(' AND ')})`
    if (tests.length === 0 || text.length > CONDITION_CHARACTERS_MAX) return null
  }
  const meant = await pace.run(seriesMeant(index, table.measurement, text))
  return meant.length === series.size && meant.every((ordinal) => series.has(ordinal)) ? text : null
}
