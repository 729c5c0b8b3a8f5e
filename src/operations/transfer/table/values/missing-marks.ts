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

export const MARK_MAX = -99

/**
 * Whether the least number of a field may be a mark: it is three times as far below zero as the `next` one, and does not
 * look measured. Longitudes and signal levels lie between -100 and -200, and a mark has at most 15 digits.
 */
export function mayBeMark(least: number, next: number, isRepeated: boolean): boolean {
  const isLow = [MARK_MAX, -99.9, -99.99].includes(least) || (least <= -200 && least > -1e15)
  return isLow && least < 3 * next && (isRepeated || new Set(String(least).match(/\d/g)).size <= 2)
}
