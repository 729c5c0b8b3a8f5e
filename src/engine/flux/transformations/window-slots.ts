/**
 * Hands the rows of one table to a reducer, with a slot for each window, in the order of the rows.
 * After `group`, each series passes through the same windows. So each window remembers the one that has followed it, and only the
 * first series needs the calendar.
 */

import { intersects, type TimeRange } from '../../domain/time-range.js'
import { PIECE_ROWS, type Steps } from '../../domain/work/steps.js'
import { requireWithin } from '../limits.js'
import type { Reducer } from '../streams/stream.js'
import type { Chunk } from '../table.js'
import { columnAt, type TimeColumn } from '../tables/chunks.js'
import type { BoundedWindows } from '../time/windows.js'
import { endOfRun, type WindowRun, windowRunAt } from './window-runs.js'

export interface SlotOptions extends BoundedWindows {
  readonly reducer: Reducer
  /** Otherwise a row outside the bounds only makes its windows exist, if they overlap the bounds. */
  readonly addsRowsOutside: boolean
  /** Charges the memory of a new slot. */
  onSlot(): void
}

/** The times that are inside the bounds, and in only this window. */
interface Stretch extends TimeRange {
  readonly slot: number
  next: Stretch | null
}

/** Looking up a window takes as long as adding so many rows. */
const LOOKUP_ROWS = 32

export class WindowSlots {
  /** The slot of each window with rows, by its index. */
  readonly slots = new Map<bigint, number>()
  readonly #options: SlotOptions
  readonly #stretches: Stretch[] = []
  #last: Stretch = { startNs: 0n, endNs: 0n, slot: -1, next: null }

  constructor(options: SlotOptions) {
    this.#options = options
  }

  *add(chunk: Chunk, timeIndex: number): Steps<void> {
    const { windows, bounds, reducer, addsRowsOutside } = this.#options
    const times = columnAt(chunk, timeIndex) as TimeColumn
    let work = 0
    for (let from = this.#follow(chunk, times, 0); from < chunk.rowCount;) {
      const run = windowRunAt(times, from, chunk.rowCount, this.#options)
      for (let index = run.first; index < run.end; index++) {
        if (run.isInBounds || addsRowsOutside) reducer.add(this.#slotOf(index), chunk, from, run.to)
        else if (intersects(windows.at(index), bounds)) this.#slotOf(index)
        work += LOOKUP_ROWS + run.to - from
        if (work < PIECE_ROWS) continue
        work = 0
        yield null
      }
      if (run.isInBounds && run.end - run.first === 1n) this.#remember(run)
      from = this.#follow(chunk, times, run.to)
    }
  }

  /** Adds rows as long as each run is in the window that has followed before. Returns the first other row. */
  #follow(chunk: Chunk, times: TimeColumn, from: number): number {
    const { reducer } = this.#options
    for (let stretch = this.#last.next; stretch !== null; stretch = stretch.next) {
      const to = endOfRun(times, from, chunk.rowCount, stretch)
      if (to === from) break
      reducer.add(stretch.slot, chunk, from, to)
      this.#last = stretch
      from = to
    }
    return from
  }

  #remember({ first, startNs, endNs }: WindowRun): void {
    const slot = this.#slotOf(first)
    const stretch = (this.#stretches[slot] ??= { startNs, endNs, slot, next: null })
    if (stretch !== this.#last) this.#last.next = stretch
    this.#last = stretch
  }

  #slotOf(index: bigint): number {
    return this.slots.getOrInsertComputed(index, () => {
      requireWithin('distinct', this.slots.size)
      this.#options.onSlot()
      return this.slots.size
    })
  }
}
