/** Tells the group of a series by its ordinal, and its *position*, which counts the series of a request in the order of their groups. */

import type { ScanGroup } from '../../query/scan.js'
import { countSeries } from '../blocks/choose-pages.js'

/** The groups `[first, end)` of a request. */
export interface GroupRange {
  readonly first: number
  readonly end: number
}

export class WantedSeries {
  readonly count: number
  /** By ordinal, the group plus 1 and the position plus 1, or two zeros. One cache miss gets both. */
  readonly #numbers: Int32Array

  /** All ordinals are below `capacity`. */
  constructor(groups: readonly ScanGroup[], capacity: number) {
    const numbers = new Int32Array(2 * capacity)
    for (let group = 0, position = 0; group < groups.length; group++) {
      for (const { series } of groups[group].parts) {
        for (let i = 0; i < series.length; i++) {
          numbers[2 * series[i]] = group + 1
          numbers[2 * series[i] + 1] = ++position
        }
      }
    }
    this.count = countSeries(groups)
    this.#numbers = numbers
  }

  /** Replaces the ordinals of all series outside these groups by -1. Some may be newer than the request. */
  keep(ordinals: Int32Array, { first, end }: GroupRange): void {
    const groups = this.groupsOf(ordinals)
    for (let i = 0; i < groups.length; i++) ordinals[i] |= ((groups[i] - first) | (end - 1 - groups[i])) >> 31
  }

  /** Counts from the group `first`. The result is negative for the ordinal -1. */
  groupsOf(ordinals: Int32Array, first = 0): Int32Array {
    return this.#take(ordinals, 0, first + 1)
  }

  positionsOf(ordinals: Int32Array): Int32Array {
    return this.#take(ordinals, 1, 1)
  }

  #take(ordinals: Int32Array, offset: number, base: number): Int32Array {
    const [numbers, taken] = [this.#numbers, new Int32Array(ordinals.length)]
    for (let i = 0; i < taken.length; i++) {
      const at = 2 * ordinals[i]
      taken[i] = at < 0 || at >= numbers.length ? -1 : numbers[at + offset] - base
    }
    return taken
  }
}
