/**
 * Compares the rows that a view has with those that it should have. A write can only add and overwrite values. So a stored row is
 * stale, and must be deleted, when the new result lacks it or one of its fields.
 */

import { isValid } from '../domain/columns/column.js'
import { takeTimes } from '../domain/columns/take-values.js'
import { isInside, rangeAround, type TimeRange } from '../domain/time-range.js'
import type { Steps } from '../domain/work/steps.js'
import type { Tag } from '../metadata/series/series-table.js'
import type { SeriesRows } from '../query/catalog.js'
import { gatherColumn } from '../query/operators/column-slice.js'
import { isStorable } from '../write/write-series-rows.js'

/** A DELETE names at most so many series. Beyond that, it takes all. */
const NAMED_SERIES_MAX = 200

export interface RowChanges {
  /** To delete first. `series` null = all. */
  readonly stale: { readonly range: TimeRange; readonly series: readonly (readonly Tag[])[] | null } | null
  /** The rows that are new, have changed, or are deleted together with the stale ones. */
  readonly written: readonly SeriesRows[]
}

interface StoredRow {
  readonly part: SeriesRows
  readonly row: number
}

export function* compareRows(stored: readonly SeriesRows[], wanted: readonly SeriesRows[]): Steps<RowChanges> {
  if (stored.length === 0) return { stale: null, written: wanted }
  const unmatched = new Map<string, Map<bigint, StoredRow>>()
  for (const part of stored) {
    const rows = unmatched.get(keyOf(part)) ?? new Map<bigint, StoredRow>()
    unmatched.set(keyOf(part), rows)
    for (let row = 0; row < part.rowCount; row++) rows.set(part.timestamps[row], { part, row })
    yield null
  }
  const equalRows: Set<number>[] = []
  for (const part of wanted) {
    equalRows.push(matchRows(part, unmatched.get(keyOf(part)) ?? new Map()))
    yield null
  }
  const stale = staleOf(unmatched)
  const written: SeriesRows[] = []
  for (const [i, part] of wanted.entries()) {
    const isDeleted = stale !== null && (stale.series === null || Boolean(unmatched.get(keyOf(part))?.size))
    const rows = Array.from({ length: part.rowCount }, (_, row) => row).filter(
      (row) => !equalRows[i].has(row) || (isDeleted && isInside(stale.range, part.timestamps[row])),
    )
    if (rows.length > 0) written.push(takeRows(part, rows))
    yield null
  }
  return { stale, written }
}

/** Removes the stored rows that a write of `part` corrects from `unmatched`. Returns the rows of `part` that need no write. */
function matchRows(part: SeriesRows, unmatched: Map<bigint, StoredRow>): Set<number> {
  const columns = new Map(part.fields.map(({ name, column }) => [name, column]))
  const equal = new Set<number>()
  for (let row = 0; row < part.rowCount; row++) {
    const stored = unmatched.get(part.timestamps[row])
    if (stored === undefined || !isStorable(part.fields, row)) continue
    const values = stored.part.fields.filter(({ column }) => isValid(column.validity, stored.row))
    if (!values.every(({ name }) => columns.has(name) && isValid(columns.get(name)!.validity, row))) continue
    unmatched.delete(part.timestamps[row])
    const isEqual =
      values.length === part.fields.filter(({ column }) => isValid(column.validity, row)).length &&
      values.every(({ name, column }) => column.values[stored.row] === columns.get(name)!.values[row])
    if (isEqual) equal.add(row)
  }
  return equal
}

function staleOf(unmatched: ReadonlyMap<string, ReadonlyMap<bigint, StoredRow>>): RowChanges['stale'] {
  const series: (readonly Tag[])[] = []
  let range: TimeRange | null = null
  for (const rows of unmatched.values()) {
    const [first] = rows.values()
    if (first !== undefined) series.push(first.part.tags)
    for (const timeNs of rows.keys()) {
      const own = { startNs: timeNs, endNs: timeNs + 1n }
      range = rangeAround(range ?? own, own)
    }
  }
  return range && { range, series: series.length > NAMED_SERIES_MAX ? null : series }
}

function takeRows(part: SeriesRows, rows: readonly number[]): SeriesRows {
  const taken = Int32Array.from(rows)
  const fields = part.fields.map((field) => ({ ...field, column: gatherColumn(field.column, taken) }))
  return { ...part, rowCount: rows.length, timestamps: takeTimes(part.timestamps, rows), fields }
}

function keyOf({ tags }: SeriesRows): string {
  return JSON.stringify(tags.filter(([, value]) => value !== '').sort(([a], [b]) => (a < b ? -1 : 1)))
}
