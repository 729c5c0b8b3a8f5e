/**
 * Keeps a spreadsheet from computing the strings of a CSV file: it takes a cell that begins with an apostrophe as text. A formula
 * that already has apostrophes gets one more, so that `unescapeFormula` gives each string back.
 */

import { quoteCsv } from '../../engine/client.ts'

const AT_START = /^'*\s*[=+\-@]\s*\S/
const NUMBER = /^'*\s*[+-](\d+(\.\d*)?|\.\d+)(e[+-]?\d+)?$/i
/** In many countries a spreadsheet splits CSV at `;` or at tabs, so a formula can also begin there. */
const INSIDE = /([;\t]"?)('*=)/g

export function escapeFormula(text: string): string {
  return (beginsFormula(text) ? `'${text}` : text).replace(INSIDE, "$1'$2")
}

export function unescapeFormula(cell: string): string {
  if (!cell.includes("'")) return cell
  const text = cell.replace(INSIDE, (_, before, formula) => before + formula.replace("'", ''))
  return text.startsWith("'") && beginsFormula(text) ? text.slice(1) : text
}

function beginsFormula(text: string): boolean {
  return AT_START.test(text) && !NUMBER.test(text)
}

/** `warn` leaves the formulas as they are, like `exact`, and counts them. */
export type FormulaHandling = 'escape' | 'warn' | 'exact'

/** Prints the strings of one CSV output, and counts its formulas. */
export class CsvStrings {
  readonly #handling: FormulaHandling
  #count = 0

  constructor(handling: FormulaHandling) {
    this.#handling = handling
  }

  /** Returns the cell, in quotes if it needs them. `rowCount` rows will have it. */
  print(text: string, rowCount = 1): string {
    const escaped = this.#handling === 'exact' ? text : escapeFormula(text)
    if (escaped !== text) this.#count += rowCount
    return quoteCsv(this.#handling === 'escape' ? escaped : text)
  }

  get warnings(): string[] {
    const cells = this.#count === 1 ? '1 cell' : `${this.#count} cells`
    const text =
      this.#handling === 'escape'
        ? `${cells} got an apostrophe, so that a spreadsheet does not evaluate them as formulas; --exact-cells omits the apostrophe`
        : `a spreadsheet may take ${cells} of this CSV for a formula (=, +, -, @); --out or --format xlsx keeps text as text`
    return this.#count === 0 ? [] : [text]
  }
}
