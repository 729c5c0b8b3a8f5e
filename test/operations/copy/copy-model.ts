/**
 * The model of the generated copies. It knows both sides value by value, and each change that the user has made on the target.
 * It judges what a command has done, and does not predict it: a run may stop where it cannot tell, as long as it names the time.
 */

import { expect } from 'vitest'
import type { MeasurementRange } from '../../../src/operations/backfill/backfill-options.ts'
import type { OpenSlice } from '../../../src/operations/backfill/copy-points.ts'

export interface Place {
  readonly measurement: string
  readonly host: string
  readonly field: string
  readonly timeNs: bigint
}

/** By `keyOf`. Each written value is a new number. */
export type Values = Map<string, number>

export const keyOf = ({ measurement, host, field, timeNs }: Place) => `${measurement} ${host} ${field} ${timeNs}`

export function placeOf(key: string): Place {
  const [measurement, host, field, time] = key.split(' ')
  return { measurement, host, field, timeNs: BigInt(time) }
}

export function isIn(ranges: readonly MeasurementRange[], key: string): boolean {
  const { measurement, timeNs } = placeOf(key)
  return ranges.some((range) => range.measurement === measurement && range.startNs <= timeNs && timeNs < range.endNs)
}

export interface RunFacts {
  /** The run has compared everything: it has ended, and did not resume another one. */
  readonly isWhole: boolean
  readonly open: readonly OpenSlice[]
  readonly redone: readonly MeasurementRange[]
  readonly kept: readonly MeasurementRange[]
}

export class CopyModel {
  readonly source: Values = new Map()
  target: Values = new Map()
  /** The places that the user has written or deleted on the target. No run may touch them. */
  readonly #guarded = new Set<string>()
  /** The places that a run has written, or that a whole run has found on both sides. Only there can a later one know that a value was deleted. */
  readonly #copied = new Set<string>()
  /** The user has given up the source's values at these places. */
  readonly #waived = new Set<string>()

  deleteOnSource(keys: readonly string[]): void {
    for (const key of keys) {
      this.source.delete(key)
      this.#copied.delete(key)
      // A later value at this place is a new point.
      if (!this.target.has(key) && this.#guarded.delete(key)) this.#waived.add(key)
    }
  }

  writeOnTarget(values: Values): void {
    for (const [key, value] of values) {
      this.target.set(key, value)
      if (this.source.get(key) === value) this.#guarded.delete(key)
      else this.#guarded.add(key)
    }
  }

  deleteOnTarget(keys: readonly string[]): void {
    for (const key of keys) {
      this.target.delete(key)
      if (this.#copied.has(key)) this.#guarded.add(key)
      else {
        this.#guarded.delete(key)
        this.#waived.add(key)
      }
    }
  }

  /** `found` is what the target has after a command. */
  judge(found: Values, { isWhole, open, redone, kept }: RunFacts): void {
    for (const key of new Set([...this.target.keys(), ...found.keys()])) {
      if (found.get(key) === this.target.get(key)) continue
      expect(found.get(key), `${key} has a value that the source has`).toBe(this.source.get(key) ?? 'none')
      expect(this.#guarded.has(key) && !isIn(redone, key), `the user's change of ${key} is undone`).toBe(false)
      this.#guarded.delete(key)
      this.#copied.add(key)
    }
    this.target = found
    for (const [key, value] of this.source) {
      const isEqual = found.get(key) === value
      if (!isEqual && isIn(kept, key)) this.#waived.add(key)
      if (!isWhole || isIn(open, key)) continue
      if (isEqual) this.#copied.add(key)
      if (isEqual) this.#waived.delete(key)
      const isExcused = !isIn(redone, key) && (this.#guarded.has(key) || this.#waived.has(key))
      expect(isEqual || isExcused, `${key} is copied or named`).toBe(true)
    }
  }
}
