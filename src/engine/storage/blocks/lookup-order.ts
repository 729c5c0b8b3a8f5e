/** The order in which a read looks up its series: one series after the other, and each in all sources. It tells what to read ahead. */

import type { ScanGroup } from '../../query/scan.js'
import { countSeries } from './choose-pages.js'

export interface Lookup {
  readonly ordinal: number
  /** The index of the source. */
  readonly age: number
}

export class LookupOrder {
  readonly #series: Uint32Array
  readonly #sourceCount: number
  #index = 0

  constructor(groups: readonly ScanGroup[], sourceCount: number) {
    this.#series = new Uint32Array(countSeries(groups))
    this.#sourceCount = sourceCount
    let count = 0
    for (const { series } of groups.flatMap(({ parts }) => parts)) {
      this.#series.set(series, count)
      count += series.length
    }
  }

  after({ ordinal, age }: Lookup, countMax: number): Lookup[] {
    const sourceCount = this.#sourceCount
    // A read in spans of time returns to the first series of its group.
    const ahead = this.#series.indexOf(ordinal, this.#index)
    this.#index = ahead >= 0 ? ahead : Math.max(0, this.#series.lastIndexOf(ordinal, this.#index))
    const first = this.#index * sourceCount + age + 1
    return Array.from({ length: Math.min(countMax, this.#series.length * sourceCount - first) }, (_, i) => ({
      ordinal: this.#series[Math.floor((first + i) / sourceCount)],
      age: (first + i) % sourceCount,
    }))
  }
}
