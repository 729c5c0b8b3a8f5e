/**
 * Decides whether the numbers of one column in one file are labels, whatever the column's name. Pure. They are if they
 * repeat, and the stored values that they would replace are few too, and the two sets are disjoint:
 *
 *   47.4, 47.4, 47.4    →  46.9, 46.9, 46.9      another place
 *   101, 103, 101, 103  →  102, 104, 102, 104    other sensors
 *   40, 40, 41, 41      →  41, 41, 42, 42        a correction, because both have 41
 *   9001, 9500, 9900    →  0, 0, 0               a correction, because the stored values do not repeat
 */

import { type FieldColumn, isValid } from '../../../engine/index.js'
import { isCode, TAG_VALUES_MAX } from './tag-candidates.js'

/** A column with more different numbers counts as readings, so that its stored values need not be read. */
const LABELS_MAX = 32

/** A cell, and the stored value that it would replace. */
export interface Conflict {
  readonly file: number
  readonly ns: bigint
  readonly own: string
  readonly stored: string
}

export class NumberLabels {
  readonly #own = new Set<string>()
  readonly #replaced = new Set<string>()
  #rowCount = 0
  #replacedCount = 0
  #first: Conflict | null = null
  #arePossible = true

  get arePossible(): boolean {
    return this.#arePossible
  }

  add({ values, validity }: FieldColumn, rowCount: number): void {
    let previous: unknown
    for (let row = 0; row < rowCount && this.#arePossible; row++) {
      if (!isValid(validity, row)) continue
      this.#rowCount++
      if (values[row] !== previous) this.#addValue((previous = values[row]))
    }
  }

  /** Call it for each stored value that the file would replace, also for an equal one. */
  compare(pair: Conflict): void {
    if (this.#own.has(pair.stored)) this.#arePossible = false
    if (!this.#arePossible) return
    this.#first ??= pair
    this.#replacedCount++
    if (this.#replaced.size <= TAG_VALUES_MAX) this.#replaced.add(pair.stored)
  }

  /** Call it after all comparisons. */
  findConflict(): Conflict | null {
    if (!this.#arePossible || this.#own.size > this.#rowCount / 2) return null
    // One point shows a changed constant. Among varying numbers, it may be a count that the last export took too early.
    if (this.#replacedCount === 1 && this.#own.size > 1) return null
    const differentMax = Math.max(this.#own.size, this.#replacedCount / 2)
    return this.#replaced.size <= Math.min(TAG_VALUES_MAX, differentMax) ? this.#first : null
  }

  /** A constant may be any number, but several labels must be codes. */
  #addValue(value: unknown): void {
    const text = String(value)
    if (this.#own.has(text)) return
    this.#own.add(text)
    const isNumber = typeof value !== 'string' || isCode(text) || /^-?\d+\.\d+$/.test(text)
    const canBeLabels = this.#own.size === 1 ? isNumber : [...this.#own].every(isCode)
    this.#arePossible = canBeLabels && this.#own.size <= LABELS_MAX && !this.#replaced.has(text)
  }
}
