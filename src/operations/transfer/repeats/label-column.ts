/**
 * Decides whether a column is a label: whether it says which thing was measured, and not what was measured. It compares
 * the column's cells with the stored values that they would replace. Pure. Three signs count:
 *
 *   a word differs                                     room "hall"  →  room "shed"
 *   a whole number differs under an identifier's name  sensor_id 7  →  sensor_id 8
 *   a file's only number differs in all those points   lat 47.4, 47.4, 47.4  →  lat 46.9, 46.9, 46.9
 *
 * Any other difference is a correction.
 */

import { type FieldColumn, isValid } from '../../../engine/index.js'
import { isNoValue, KIND, kindOf } from '../table/values/read-number.js'
import { parseStart } from '../table/values/read-time.js'
import { areFewForTag, isIdentifierName, isRevisionName, TAG_VALUES_MAX } from './tag-candidates.js'
import { TextCells } from './text-cells.js'

/** A number with at most a unit, or JSON. */
const READING = /^(?:[-+]?\p{Sc}?[\d.,]+(?:e[-+]?\d+|\s\S{1,6}|[%°]\p{L}?)?|\{.*\}|\[.*\])$/isu

/** The series and time of each row of a batch. */
export interface RowPlaces {
  readonly rowCount: number
  readonly timestamps: BigInt64Array
  /** The timestamps as pairs of 32 bits. */
  readonly halves: Int32Array
  seriesOf(row: number): number
}

/** A cell, and the stored value of another thing that it would replace. */
export interface Conflict {
  readonly file: number
  readonly ns: bigint
  readonly own: string
  readonly stored: string
}

/** The number that all rows of a file have so far, and the stored values that it would replace. */
interface Constant {
  readonly value: unknown
  readonly replaced: Set<string>
  rowCount: number
  replacedCount: number
  first: Conflict | null
}

export class LabelColumn {
  /** By file. null = the file has several values, or agrees with a stored point. */
  readonly #constants = new Map<number, Constant | null>()
  readonly #isRevision: boolean
  #isIdentifier: boolean
  #hasStrings = false
  #cells = new TextCells()

  constructor(name: string) {
    this.#isIdentifier = isIdentifierName(name)
    this.#isRevision = isRevisionName(name)
  }

  /** False when no stored value could show a conflict with the cells that are held. */
  get isInDoubt(): boolean {
    if (this.#cells.count === 0) return false
    return this.#hasStrings || this.#isIdentifier || [...this.#constants.values()].some((each) => each !== null)
  }

  /**
   * Holds the cells unless they are known to be readings, and returns how many it took.
   * `isOnlyField`: the file has no other field, so this one has its readings.
   */
  add(field: FieldColumn, places: RowPlaces, file: number, isOnlyField: boolean): number {
    if (isOnlyField || this.#isRevision) this.#constants.set(file, null)
    this.#isIdentifier &&= !isOnlyField && this.#cells.differentCount <= TAG_VALUES_MAX
    this.#hasStrings ||= field.type === 'string'
    const isConstant = this.#followConstant(field, places.rowCount, file)
    if (!isConstant && !this.#isIdentifier && !this.#hasStrings) return 0
    const countBefore = this.#cells.count
    eachText(field, places.rowCount, (text, row) => {
      this.#cells.add(places.seriesOf(row), places.halves, row, text, file)
    })
    return this.#cells.count - countBefore
  }

  /** Compares stored values with the cells that are held. Returns the first conflict that a single pair shows. */
  compare(field: FieldColumn, places: RowPlaces): Conflict | null {
    const cells = this.#cells
    let found: Conflict | null = null
    eachText(field, places.rowCount, (stored, row) => {
      const cell = found === null ? cells.find(places.seriesOf(row), places.halves, row) : -1
      if (cell === -1) return
      const file = cells.fileOf(cell)
      const own = cells.textOf(cell)
      if (own === stored) {
        this.#constants.set(file, null)
        return
      }
      const conflict = { file, ns: places.timestamps[row], own, stored }
      if (this.#areLabels([own, stored], field.type === 'string')) found = conflict
      else this.#noteReplaced(conflict)
    })
    return found
  }

  /** Frees the cells after their comparison. */
  dropCells(): void {
    this.#cells = new TextCells()
  }

  /** Call it after all comparisons. A constant that replaces ever-changing values corrects them, as zeros replace spikes. */
  findChangedConstant(): Conflict | null {
    for (const constant of this.#constants.values()) {
      if (constant === null || constant.first === null || constant.rowCount < 2) continue
      const { replaced, replacedCount, first } = constant
      if (replaced.size <= Math.min(TAG_VALUES_MAX, Math.max(1, replacedCount / 2))) return first
    }
    return null
  }

  /** Returns whether the file still has only one number. */
  #followConstant({ values, validity }: FieldColumn, rowCount: number, file: number): boolean {
    let constant = this.#constants.get(file)
    for (let row = 0; row < rowCount && constant !== null; row++) {
      if (!isValid(validity, row)) continue
      constant ??= constantOf(values[row])
      if (constant?.value === values[row]) constant.rowCount++
      else constant = null
    }
    if (constant === undefined) return false
    this.#constants.set(file, constant)
    return constant !== null
  }

  #noteReplaced(conflict: Conflict): void {
    const constant = this.#constants.get(conflict.file)
    if (constant == null) return
    constant.first ??= conflict
    constant.replacedCount++
    if (constant.replaced.size <= TAG_VALUES_MAX) constant.replaced.add(conflict.stored)
  }

  #areLabels(pair: readonly string[], areStrings: boolean): boolean {
    const areFew = areFewForTag(this.#cells.differentCount, this.#cells.count)
    if (this.#isIdentifier && areFew && pair.every(isCode)) return true
    return areStrings && areWords(pair, areFew)
  }
}

/** Visits the valid rows. A run of equal numbers is printed once. */
function eachText({ values, validity }: FieldColumn, rowCount: number, visit: (text: string, row: number) => void) {
  let value: unknown
  let text = ''
  for (let row = 0; row < rowCount; row++) {
    if (!isValid(validity, row)) continue
    if (values[row] !== value) text = String((value = values[row]))
    visit(text, row)
  }
}

/** null unless the value is a number, or a string of digits such as "101" or "10.0.0.7". */
function constantOf(value: unknown): Constant | null {
  if (typeof value === 'string' && !isCode(value) && !/^-?\d+\.\d+$/.test(value)) return null
  return { value, replaced: new Set(), rowCount: 0, replacedCount: 0, first: null }
}

/** A whole number, or a dotted one such as an IPv4 or KNX address. */
function isCode(text: string): boolean {
  return /^(?:\d+|\d{1,3}(?:\.\d{1,3}){2,})$/.test(text)
}

/** False for readings, times and remarks, which a corrected file may change. `areFew`: the column repeats its texts. */
function areWords(pair: readonly string[], areFew: boolean): boolean {
  const isReading = (text: string): boolean =>
    (kindOf(text) & KIND.code) === 0 && (READING.test(text) || parseStart(text) !== null)
  const isRemark = (text: string): boolean => !areFew && /\s/.test(text)
  return !pair.includes('') && !pair.every((text) => isNoValue(text) || isReading(text)) && !pair.some(isRemark)
}
