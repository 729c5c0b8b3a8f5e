/** Computes the functions that compare strings, which the kernel cannot do. */

import { type Column, isValid } from '../../domain/columns/column.js'
import { type Candidate, IS_BETTER } from '../../query/operators/choose-row.js'
import { timeReader } from './block-times.js'
import { STRING_BYTES } from './compact-column.js'
import type { TakeMemory } from './gathered-values.js'
import type { RowSlice } from './row-slice.js'

/** What a kept string takes besides its characters. */
const ENTRY_BYTES = 64 + STRING_BYTES

export interface TextCollector {
  /** `runs` are those of `BucketFold`. They and the mask count rows from `from` on. */
  add(slice: RowSlice, field: number, from: number, mask: Uint32Array | null, runs: Int32Array): void
  /** Ends the group with these cells. `counts` has the number of values in each row of its result. Returns the values and their times. */
  take(firstCell: number, endCell: number, counts: Column): [Column, BigInt64Array | null]
}

/** `first` or `last`. It decodes at most one string of each run of rows. */
export class ChosenTexts implements TextCollector {
  readonly #name: 'first' | 'last'
  readonly #takeMemory: TakeMemory
  readonly #byCell = new Map<number, Candidate & { readonly value: string }>()

  constructor(name: 'first' | 'last', takeMemory: TakeMemory) {
    this.#name = name
    this.#takeMemory = takeMemory
  }

  add({ columns, times }: RowSlice, field: number, from: number, mask: Uint32Array | null, runs: Int32Array): void {
    const column = columns[field]
    if (column?.type !== 'string') return
    const [isLast, timeOf] = [this.#name === 'last', timeReader(times)]
    let byteCount = 0
    for (let at = 0, start = 0; at < runs.length; start = runs[at + 1], at += 2) {
      const end = runs[at + 1]
      let row = isLast ? end - 1 : start
      while (row >= start && row < end && !(isValid(mask, row) && isValid(column.validity, from + row)))
        row += isLast ? -1 : 1
      if (row < start || row === end) continue
      const [timeNs, known] = [timeOf(from + row), this.#byCell.get(runs[at])]
      if (known !== undefined && (isLast ? timeNs < known.timeNs : timeNs > known.timeNs)) continue
      const found = { timeNs, value: column.values.at(from + row) as string }
      if (known !== undefined && !IS_BETTER[this.#name](found, known)) continue
      this.#byCell.set(runs[at], found)
      byteCount += found.value.length - (known?.value.length ?? -ENTRY_BYTES)
    }
    this.#takeMemory(byteCount)
  }

  take(firstCell: number, endCell: number, { validity, values: counts }: Column): [Column, BigInt64Array] {
    const [values, times] = [new Array<string>(counts.length).fill(''), new BigInt64Array(counts.length)]
    for (const [row, { value, timeNs }] of takeCells(this.#byCell, firstCell, endCell, validity)) {
      values[row] = value
      times[row] = timeNs
      this.#takeMemory(-ENTRY_BYTES - value.length)
    }
    return [{ type: 'string', values, validity }, times]
  }
}

interface CellTexts {
  readonly texts: Set<string>
  byteCount: number
}

/** `count(distinct())`. */
export class DistinctTexts implements TextCollector {
  readonly #takeMemory: TakeMemory
  readonly #byCell = new Map<number, CellTexts>()

  constructor(takeMemory: TakeMemory) {
    this.#takeMemory = takeMemory
  }

  add({ columns }: RowSlice, field: number, from: number, mask: Uint32Array | null, runs: Int32Array): void {
    const column = columns[field]
    if (column?.type !== 'string') return
    let addedBytes = 0
    for (let at = 0, row = 0; at < runs.length; at += 2) {
      for (let cell: CellTexts | undefined; row < runs[at + 1]; row++) {
        if (!isValid(mask, row) || !isValid(column.validity, from + row)) continue
        cell ??= this.#byCell.getOrInsertComputed(runs[at], () => ({ texts: new Set(), byteCount: 0 }))
        const [text, count] = [column.values.at(from + row) as string, cell.texts.size]
        if (cell.texts.add(text).size === count) continue
        cell.byteCount += ENTRY_BYTES + text.length
        addedBytes += ENTRY_BYTES + text.length
      }
    }
    this.#takeMemory(addedBytes)
  }

  take(firstCell: number, endCell: number, counts: Column): [Column, null] {
    for (const [row, { texts, byteCount }] of takeCells(this.#byCell, firstCell, endCell, counts.validity)) {
      counts.values[row] = BigInt(texts.size)
      this.#takeMemory(-byteCount)
    }
    return [counts, null]
  }
}

/** Removes the entries of some cells, and returns each with the next valid row of a result. */
function* takeCells<T>(
  byCell: Map<number, T>,
  firstCell: number,
  endCell: number,
  validity: Uint32Array | null,
): Generator<[number, T]> {
  for (let cell = firstCell, row = 0; cell < endCell; cell++) {
    const entry = byCell.get(cell)
    if (entry === undefined) continue
    byCell.delete(cell)
    while (!isValid(validity, row)) row++
    yield [row++, entry]
  }
}
