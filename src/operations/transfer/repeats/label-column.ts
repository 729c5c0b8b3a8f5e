/**
 * Decides whether a column is a label: whether it says which thing was measured, and not what was measured. It compares
 * the column's cells with the stored values that they would replace. Pure. Three signs count:
 *
 *   a word differs                                     room "hall"  →  room "shed"
 *   a whole number differs under an identifier's name  sensor_id 7  →  sensor_id 8
 *   a file repeats numbers that those points lack      boiler 1, 2, 1, 2  →  boiler 3, 4, 3, 4
 *
 * Any other difference is a correction, unless all rows are to be kept.
 */

import { upsert } from '../../../engine/client.js'
import { type FieldColumn, isValid } from '../../../engine/index.js'
import { isNoValue, KIND, kindOf } from '../table/values/read-number.js'
import { parseStart } from '../table/values/read-time.js'
import { type Conflict, NumberLabels } from './number-labels.js'
import { areFewForTag, isCode, isIdentifierName, isRevisionName, TAG_VALUES_MAX } from './tag-candidates.js'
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

export class LabelColumn {
  /** By file. */
  readonly #numbers = new Map<number, NumberLabels>()
  readonly #isRevision: boolean
  readonly #keepsAll: boolean
  #isIdentifier: boolean
  #hasStrings = false
  #cells = new TextCells()

  constructor(name: string, keepsAll: boolean) {
    this.#keepsAll = keepsAll
    this.#isIdentifier = isIdentifierName(name)
    this.#isRevision = isRevisionName(name)
  }

  /** False when no stored value could show a conflict with the cells that are held. */
  get isInDoubt(): boolean {
    if (this.#cells.count === 0) return false
    return this.#comparesPairs || [...this.#numbers.values()].some((each) => each.arePossible)
  }

  /**
   * Holds the cells unless they are known to be readings, and returns how many it took.
   * `isOnlyField`: the file has no other field, so this one has its readings.
   */
  add(field: FieldColumn, places: RowPlaces, file: number, isOnlyField: boolean): number {
    this.#isIdentifier &&= !isOnlyField && this.#cells.differentCount <= TAG_VALUES_MAX
    this.#hasStrings ||= field.type === 'string'
    const numbers = isOnlyField || this.#isRevision ? null : upsert(this.#numbers, file, () => new NumberLabels())
    numbers?.add(field, places.rowCount)
    if (!numbers?.arePossible && !this.#comparesPairs) return 0
    const countBefore = this.#cells.count
    eachText(field, places.rowCount, (text, row) => {
      this.#cells.add(places.seriesOf(row), places.halves, row, text, file)
    })
    return this.#cells.count - countBefore
  }

  /** Holds an empty cell for each of these rows, which a later `add` may fill. Any stored value differs from it. */
  reserve(rows: readonly number[], places: RowPlaces, file: number): void {
    for (const row of rows) this.#cells.add(places.seriesOf(row), places.halves, row, '', file)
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
      const pair = { file, ns: places.timestamps[row], own, stored }
      if (own !== stored && (this.#keepsAll || this.#areLabels([own, stored], field.type === 'string'))) found = pair
      else this.#numbers.get(file)?.compare(pair)
    })
    return found
  }

  /** Frees the cells after their comparison. */
  dropCells(): void {
    this.#cells = new TextCells()
  }

  /** Call it after all comparisons. Returns the first conflict that only a whole file shows. */
  findChangedNumbers(): Conflict | null {
    return [...this.#numbers.values()].map((each) => each.findConflict()).find((each) => each !== null) ?? null
  }

  /** A single pair of values may show a conflict. */
  get #comparesPairs(): boolean {
    return this.#keepsAll || this.#hasStrings || this.#isIdentifier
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

/** False for readings, times and remarks, which a corrected file may change. `areFew`: the column repeats its texts. */
function areWords(pair: readonly string[], areFew: boolean): boolean {
  const isReading = (text: string): boolean =>
    (kindOf(text) & KIND.code) === 0 && (READING.test(text) || parseStart(text) !== null)
  const isRemark = (text: string): boolean => !areFew && /\s/.test(text)
  return !pair.includes('') && !pair.every((text) => isNoValue(text) || isReading(text)) && !pair.some(isRemark)
}
