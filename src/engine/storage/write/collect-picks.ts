/** Collects the values of one column from the rows that a merge has picked, for the encoder. The later value of a point wins. */

import { ByteWriter } from '../../domain/collections/byte-writer.js'
import { setValid, validityWordCount } from '../../domain/columns/column.js'
import type { ChunkValues } from '../../parquet/encode/encode-chunk.js'
import type { WordColumn } from '../../parquet/row-group-reader.js'
import { hasValue } from './merge-input.js'
import type { Picks } from './pick-rows.js'
import { LINK } from './plan-file.js'

/** For each of the picks' groups. Null: its file lacks the column. */
export type GroupColumns = readonly (WordColumn | null)[]

export interface ColumnRule {
  /** A value replaces the one before it, unless a link up to this one lies between them. */
  readonly apart: number
  readonly isText: boolean
  /** The same field in its other numeric types. A query converts these, so a later value of theirs replaces this one. */
  readonly rivals: readonly GroupColumns[]
}

// All merges share these, because a column is collected and encoded without a pause.
let halves = new Int32Array(0)
let validity = new Uint32Array(0)
const texts = new ByteWriter(1 << 16)

export interface CountedPicks extends Picks {
  /** Of the new row group. */
  readonly rowCount: number
  readonly pointCount: number
}

export function countPicks(picks: Picks): CountedPicks {
  const { groups, sources, rows, links } = picks
  const counts = [0, 0, 0]
  for (let pick = 0; pick < links.length; pick++) counts[links[pick]]++
  return {
    groups,
    sources,
    rows,
    links,
    rowCount: links.length - counts[LINK.sameRow],
    pointCount: counts[LINK.newPoint],
  }
}

/** The result is valid until the next call. */
export function collectPicks(picks: CountedPicks, columns: GroupColumns, rule: ColumnRule): ChunkValues {
  const { rowCount } = picks
  if (halves.length < 2 * rowCount) {
    halves = new Int32Array(4 * rowCount)
    validity = new Uint32Array(validityWordCount(2 * rowCount))
  }
  const isDense = picks.pointCount === picks.rows.length && columns.every((column) => column?.validity === null)
  validity.fill(0, 0, validityWordCount(rowCount))
  const valueCount = isDense ? locateAll(rowCount, halves) : locateNewest(picks, columns, rule, halves, validity)
  texts.clear()
  if (rule.isText) copyTexts(picks, columns, valueCount, halves)
  else copyNumbers(picks, columns, valueCount, halves)
  return { rowCount, valueCount, validity, halves, texts: texts.finish() }
}

function locateAll(count: number, target: Int32Array): number {
  for (let pick = 0; pick < count; pick++) target[2 * pick] = pick
  return count
}

/** Writes each pick whose value counts to every other place of `target`, and returns their number. */
function locateNewest(
  { sources, rows, links }: Picks,
  columns: GroupColumns,
  { apart, rivals }: ColumnRule,
  target: Int32Array,
  valid: Uint32Array,
): number {
  let count = 0
  for (let pick = 0, row = -1, holder = -1; pick < links.length; pick++) {
    if (links[pick] !== LINK.sameRow) row++
    if (links[pick] <= apart) holder = -1
    const isHere = hasValue(columns[sources[pick]], rows[pick])
    if (holder >= 0 && (isHere || (holder === row && hasRival(rivals, sources[pick], rows[pick])))) {
      valid[holder >>> 5] &= ~(1 << (holder & 31))
      holder = -1
      count--
    }
    if (!isHere) continue
    setValid(valid, row)
    target[2 * count++] = pick
    holder = row
  }
  return count
}

function hasRival(rivals: readonly GroupColumns[], source: number, row: number): boolean {
  return rivals.some((columns) => hasValue(columns[source], row))
}

function copyNumbers({ sources, rows }: Picks, columns: GroupColumns, count: number, target: Int32Array): void {
  for (let at = 0; at < 2 * count; at += 2) {
    const pick = target[at]
    const source = columns[sources[pick]]!.halves
    target[at] = source[2 * rows[pick]]
    target[at + 1] = source[2 * rows[pick] + 1]
  }
}

/** Neighbours with the same entry of a dictionary share its bytes. */
function copyTexts({ sources, rows }: Picks, columns: GroupColumns, count: number, target: Int32Array): void {
  for (let at = 0, lastSource = -1, lastStart = 0, lastEnd = 0; at < 2 * count; at += 2) {
    const pick = target[at]
    const column = columns[sources[pick]]!
    const start = column.halves[2 * rows[pick]]
    const end = column.halves[2 * rows[pick] + 1]
    if (sources[pick] !== lastSource || start !== lastStart || end !== lastEnd) {
      texts.bytes(column.texts.subarray(start, end))
      lastSource = sources[pick]
      lastStart = start
      lastEnd = end
    }
    target[at] = texts.length - (end - start)
    target[at + 1] = end - start
  }
}
