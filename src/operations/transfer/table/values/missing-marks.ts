/** `--missing MARK`: cells that stand for no value, such as the -999 of weather services. Pure. */

import type { Cell } from '../cell.js'

export type IsMark = (cell: Cell) => boolean

/** A mark that is a number matches it in every spelling: -999 also matches -999.0 and -999,00. null = there are no marks. */
export function markTestOf(marks: readonly string[]): IsMark | null {
  if (marks.length === 0) return null
  const texts = new Set(marks.map((mark) => mark.trim()))
  // A float of 32 bits holds only a neighbour of -999.9.
  const numbers = new Set([...texts].flatMap((text) => [numberOf(text), nearFloat(numberOf(text))]))
  numbers.delete(Number.NaN)
  return (cell) => {
    if (typeof cell === 'number') return numbers.has(cell)
    const text = String(cell).trim()
    return cell !== null && (texts.has(text) || numbers.has(numberOf(text)))
  }
}

function numberOf(text: string): number {
  return /^[-+]? *\d{1,15}(?:[.,]\d*)?$/.test(text) ? Number(text.replace(',', '.').replaceAll(' ', '')) : Number.NaN
}

function nearFloat(value: number): number {
  return Number.isInteger(value) ? value : Math.fround(value)
}

/** Whether the least number of a field looks like a mark. */
export function mayBeMark(least: number): boolean {
  return /^-9{3,}(?:\.9+)?$/.test(String(least))
}
