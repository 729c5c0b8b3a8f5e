/**
 * Finds the heading of a table: it is below titles and details of an export, and above units and rows of numbers. Pure.
 */

import { type Cell, TableFault } from '../cell.js'
import { KIND, kindOf } from '../values/read-number.js'
import { parseTime } from '../values/read-time.js'
import { isDayHeading } from './day-rows.js'

export interface FoundHeading {
  /** Index of the heading in the given rows; -1 = the table has none and begins with its first row. */
  readonly index: number
  readonly names: readonly string[]
  /** Those of the names that only tell the position of the column. */
  readonly unnamed: readonly string[]
}

/** `isTimeName`: whether a column of this name is the time, by our list or the user's flags. */
export function findHeading(rows: readonly (readonly Cell[])[], isTimeName: (name: string) => boolean): FoundHeading {
  // Rows may end with empty cells, in which some have a remark.
  const width = Math.min(usualWidth(rows), Math.max(...rows.map(widthOf)))
  const usual = Math.min(width, usualWidth(rows.map((row) => row.slice(0, widthOf(row)))))
  const hasTime = (row: readonly Cell[]): boolean =>
    countFilled(row) > 1 &&
    row.some((cell) => typeof cell === 'string' && isTimeName(cell.trim())) &&
    !row.some(isValue)
  const named = rows.findIndex(hasTime)
  if (named !== -1) return headingIn(rows, named)
  const ofDays = rows.findIndex((row, at) => isDayHeading(row, rows[at + 1] ?? []))
  if (ofDays !== -1) return headingIn(rows, ofDays)
  const firstData = rows.findIndex((row) => widthOf(row) >= usual && widthOf(row) <= width && row.some(isValue))
  const above = rows.slice(0, firstData === -1 ? 1 : firstData)
  // Rows of group names or units have fewer different texts than the heading.
  const counts = above.map((row) => (widthOf(row) >= usual - 1 ? new Set(row.filter((cell) => cell !== null)).size : 0))
  const index = counts.indexOf(Math.max(...counts))
  if (index !== -1 && counts[index] > 0) return headingIn(rows, index)
  const names = Array.from({ length: width }, (_, column) => `column${column}`)
  return { index: -1, names, unnamed: names }
}

/** Throws when there is no such row. */
export function headingIn(rows: readonly (readonly Cell[])[], index: number): FoundHeading {
  if (rows[index] === undefined) throw new TableFault('the line of --header-line is empty, or too far down')
  const names = namesOf(rows[index])
  return { index, names, unnamed: names.filter((_, column) => isBlank(rows[index][column])) }
}

/** Names of the columns, also of those behind the last name; a column without a name is named by its position. */
export function namesOf(row: readonly Cell[]): string[] {
  return row.map(nameOf)
}

function nameOf(cell: Cell, index: number): string {
  const name = cell === null ? '' : String(cell).trim()
  return name === '' ? `column${index}` : name
}

export function isNameOf(cell: Cell, name: string, index: number): boolean {
  return nameOf(cell, index) === name
}

/** Number of cells, without empty and blank ones at the end. */
export function widthOf(row: readonly Cell[]): number {
  let width = row.length
  while (width > 0 && isBlank(row[width - 1])) width--
  return width
}

function isBlank(cell: Cell): boolean {
  return cell === null || (typeof cell === 'string' && cell.trim() === '')
}

function countFilled(row: readonly Cell[]): number {
  return row.filter((cell) => cell !== null && cell !== '').length
}

export function usualWidth(rows: readonly (readonly Cell[])[]): number {
  const counts = new Map<number, number>()
  for (const row of rows) counts.set(row.length, (counts.get(row.length) ?? 0) + 1)
  let usual = 0
  for (const [width, count] of counts) {
    const best = counts.get(usual) ?? 0
    if (count > best || (count === best && width > usual)) usual = width
  }
  return usual
}

/** Whether the cell is a number, a boolean or a time, and so no name of a column. */
export function isValue(cell: Cell): boolean {
  if (cell === null || cell === '') return false
  if (typeof cell !== 'string') return true
  const kind = kindOf(cell)
  return (kind !== KIND.text && kind !== KIND.none) || parseTime(cell) !== null
}
