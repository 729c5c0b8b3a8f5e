/**
 * The newest timestamp of each series of one table (database, policy, measurement), over all rows that were ever stored
 * in it. A row that is newer than all earlier memtables (generations) cannot repeat one of their points, and queries need
 * not compare it with files. All other rows are `late`.
 *
 * For each series it keeps the newest time of all, and the newest of the generations before the current one. Both are 32-bit
 * halves, because comparing BigInts from a BigInt64Array takes ten times as long.
 */

import { PAGE_ENTRY_MASK, PagedInt32 } from './paged-int32.js'

export class NewestTimes {
  /** Four entries for each series: the newest time (low, high), and the newest of earlier generations (low, high). */
  readonly #halves = new PagedInt32(0)
  /** The last generation with rows of the series; -1 = no row since the start. */
  readonly #generation = new PagedInt32(-1)
  /** For series without a row since the start: the newest time in the table's files at the start. */
  readonly #floorLow: number
  readonly #floorHigh: number
  /** Rows up to this time are late in any case. */
  #raisedLow = 0
  #raisedHigh = -(2 ** 31)

  constructor(floorNs: bigint) {
    this.#floorLow = Number(BigInt.asIntN(32, floorNs))
    this.#floorHigh = Number(floorNs >> 32n)
  }

  get byteCount(): number {
    return this.#halves.byteCount + this.#generation.byteCount
  }

  /** Files that do not come from these rows now have rows up to this time. */
  raise(timeNs: bigint): void {
    const [low, high] = [Number(BigInt.asIntN(32, timeNs)), Number(timeNs >> 32n)]
    if (!isAfter(low, high, this.#raisedLow, this.#raisedHigh)) return
    this.#raisedLow = low
    this.#raisedHigh = high
  }

  /** Forgets series that have no visible row, so that other series can get their ordinals. */
  forget(isGone: (series: number) => boolean): void {
    this.#generation.reset(isGone)
    this.#halves.reset((at) => isGone(at >>> 2))
  }

  /**
   * Records the time of a row, given as two 32-bit halves. Returns true when the row is late: generations before
   * `generation` may have a row of the same time or a newer one.
   */
  observe(series: number, timeLow: number, timeHigh: number, generation: number): boolean {
    const generations = this.#generation.page(series)
    const generationAt = series & PAGE_ENTRY_MASK
    const at = series << 2
    const halves = this.#halves.page(at)
    const base = at & PAGE_ENTRY_MASK
    const seen = generations[generationAt]
    if (seen !== generation) {
      halves[base + 2] = seen === -1 ? this.#floorLow : halves[base]
      halves[base + 3] = seen === -1 ? this.#floorHigh : halves[base + 1]
      if (seen === -1) {
        halves[base] = this.#floorLow
        halves[base + 1] = this.#floorHigh
      }
      generations[generationAt] = generation
    }
    if (isAfter(timeLow, timeHigh, halves[base], halves[base + 1])) {
      halves[base] = timeLow
      halves[base + 1] = timeHigh
    }
    return (
      !isAfter(timeLow, timeHigh, halves[base + 2], halves[base + 3]) ||
      !isAfter(timeLow, timeHigh, this.#raisedLow, this.#raisedHigh)
    )
  }
}

function isAfter(aLow: number, aHigh: number, bLow: number, bHigh: number): boolean {
  return aHigh !== bHigh ? aHigh > bHigh : aLow >>> 0 > bLow >>> 0
}
