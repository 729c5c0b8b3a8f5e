/**
 * A *cell* is the unit in which a merge decides: either an extent of the journal, or a gap between two extents. The journal has only a
 * checksum of an extent, the *base*. The base of a gap is empty. A pass over a cell looks up each value of the source on the target, by
 * series, field and time, and sums what it finds into further checksums. Those tell which side has changed, as in a three-way merge.
 */

import { chunk } from 'es-toolkit/array'
import {
  firstNotBelow,
  isQuotable,
  type PointColumns,
  rangeAround,
  type TagSet,
  type TimeRange,
} from '../../engine/client.ts'
import { type Checksum, Digest, digestOf, findEdgeRows, isSameChecksum, NO_CHECKSUM } from '../rows/digest.ts'
import { keepTimes, valueCountOf } from '../rows/keep-values.ts'
import { printConditions, TAG_VALUE_COUNT_MAX } from '../rows/read-by-tags.ts'
import { byStart, clipRanges, subtractRanges } from '../rows/time-ranges.ts'
import { ValueSet } from '../rows/value-set.ts'
import { pickRows } from '../transfer/pick-rows.ts'
import type { Slice } from './batch.ts'
import type { TargetTables } from './copy-target.ts'
import type { Extent } from './journal.ts'

export interface MergeCell extends Slice {
  /** Null for a gap. */
  readonly extent: Extent | null
}

/** The extents, and the gaps between them. The gaps are cut at the borders. */
export function planCells(slice: Slice, extents: readonly Extent[], borders: readonly bigint[]): MergeCell[] {
  let gaps = subtractRanges([slice], extents)
  for (const timeNs of borders) {
    const before = { startNs: slice.startNs, endNs: timeNs }
    gaps = [...clipRanges(gaps, before), ...subtractRanges(gaps, [before])]
  }
  return [
    ...gaps.map(({ startNs, endNs }) => ({ ...slice, startNs, endNs, extent: null })),
    ...extents.map((extent) => ({ ...slice, startNs: extent.startNs, endNs: extent.endNs, extent })),
  ].sort(byStart)
}

export function splitByCell(columns: PointColumns, cells: readonly MergeCell[]): [MergeCell, PointColumns][] {
  const { timestamps, rowCount } = columns
  const cellAt = (row: number) => cells[firstNotBelow((at) => cells[at].endNs, 0, cells.length, timestamps[row] + 1n)]
  if (rowCount === 0) return []
  let cell = cellAt(0)
  if (keepTimes(columns, cell) === columns) return [[cell, columns]]
  const rowsOfCell = new Map<MergeCell, number[]>()
  for (let row = 0; row < rowCount; row++) {
    if (timestamps[row] < cell.startNs || timestamps[row] >= cell.endNs) cell = cellAt(row)
    rowsOfCell.getOrInsertComputed(cell, () => []).push(row)
  }
  return Array.from(rowsOfCell, ([each, rows]) => [each, pickRows(columns, rows)])
}

/** What one pass has found in a cell. */
export class CellPass {
  readonly #cell: MergeCell
  readonly #target: TargetTables
  readonly #signal: AbortSignal
  /** The number of values that the target had in the cell when the pass began. */
  #heldCount: number | null
  #waiting: PointColumns[] = []
  /** All values of the source. */
  readonly source = new Digest()
  /** Those of them at whose series, field and time the target has a value. */
  readonly shared = new Digest()
  /** The target's values at those places. */
  readonly held = new Digest()
  /** The other values of the source, unless they have expired. */
  readonly lacking = new Digest()

  constructor(
    cell: MergeCell,
    target: TargetTables,
    { signal, isKnownEmpty }: { signal: AbortSignal; isKnownEmpty: boolean },
  ) {
    this.#heldCount = isKnownEmpty ? 0 : null
    this.#cell = cell
    this.#target = target
    this.#signal = signal
  }

  get base(): Checksum {
    return this.#cell.extent?.checksum ?? NO_CHECKSUM
  }

  get isSourceUnchanged(): boolean {
    return isSameChecksum(this.source.checksum, this.base)
  }

  /**
   * Whether the target has the copied values as they were copied, and no value of its own at a place of the source. If the source has
   * deleted some, only the whole cell of the target can show that.
   */
  async mayOverwrite(): Promise<boolean> {
    if (isSameChecksum(this.held.checksum, this.base)) return true
    return isSameChecksum((await digestOf(this.#target.read(this.#cell, this.#signal))).checksum, this.base)
  }

  /** The shared values are exactly those that were copied. So the lacking ones are new, and each differing one is the target's change. */
  get isLackingNew(): boolean {
    return isSameChecksum(this.shared.checksum, this.base)
  }

  get agrees(): boolean {
    return isSameChecksum(this.shared.checksum, this.held.checksum)
  }

  /** Whether the target has no value in the cell. It is asked once, before the pass writes there. */
  async isTargetEmpty(): Promise<boolean> {
    this.#heldCount ??= await this.#target.count(this.#cell, this.#signal)
    return this.#heldCount === 0
  }

  /** Keeps the columns until `lookUp`. */
  gather(columns: PointColumns): void {
    this.#waiting.push(columns)
  }

  /** Looks up the gathered values on the target, and returns the lacking ones. `isByValue`: a differing one counts as lacking. */
  async lookUp(kept: TimeRange, { isByValue }: { readonly isByValue: boolean }): Promise<PointColumns[]> {
    const parts = this.#waiting.splice(0)
    const unseen = new ValueSet({ isByValue })
    for (const columns of parts) unseen.add(columns)
    if (unseen.size === 0) return []
    const slice = { ...this.#cell, ...parts.map(spanOf).reduce(rangeAround) }
    // Reading the whole cell for each few series would take quadratic time.
    for (const where of this.#heldCount! <= 2 * unseen.size ? [''] : conditionsFor(parts)) {
      for await (const columns of this.#target.read(slice, this.#signal, where)) this.held.add(unseen.take(columns))
    }
    for (const columns of parts) this.shared.add(unseen.outside(columns))
    const lacking = parts.map((columns) => unseen.inside(columns))
    for (const columns of lacking) this.lacking.add(keepTimes(columns, kept))
    return lacking.filter((columns) => valueCountOf(columns) > 0)
  }
}

function spanOf({ timestamps, rowCount }: PointColumns): TimeRange {
  const [first, last] = findEdgeRows(timestamps, null, 0, rowCount)
  return { startNs: timestamps[first], endNs: timestamps[last] + 1n }
}

/** Conditions that together select at least the series of these columns. */
function conditionsFor(parts: readonly PointColumns[]): string[] {
  const series = new Map(parts.flatMap(({ series }) => series.map((tags) => [JSON.stringify(tags), tags] as const)))
  return chunk([...series.values()], TAG_VALUE_COUNT_MAX).map(conditionFor)
}

function conditionFor(series: readonly TagSet[]): string {
  const keys = new Set(series.flatMap((tags) => tags.map(([key]) => key)))
  const conditions = Array.from(keys, (key) => ({
    key,
    values: [...new Set(series.map((tags) => tags.find(([each]) => each === key)?.[1] ?? ''))],
  }))
  return printConditions(conditions.filter(({ key, values }) => [key, ...values].every(isQuotable)))
}
