/** Tells the cells of a heading from those of data, before the format of the times is known. Pure. */

import type { Cell } from '../cell.js'
import { isNoValue, KIND, kindOf } from '../values/read-number.js'
import { parseStart, parseTime } from '../values/read-time.js'

/** Whether the cell is a number, a boolean or a time. */
export function isValue(cell: Cell = null): boolean {
  if (isNoValue(cell)) return false
  return kindOf(cell) !== KIND.text || parseTime(String(cell)) !== null
}

/** Whether the cell is a text that is neither a value nor a mark such as N/A. */
export function isWord(cell: Cell = null): boolean {
  return !isNoValue(cell) && !isValue(cell)
}

const DATE_START = /^\s*(?:\d{1,4}[-/.]\d\d?[-/.]\d|\d{8})/

/** Whether the cell has a date, or enough digits for a Unix time. */
export function isDated(cell: Cell = null): boolean {
  return cell !== null && (DATE_START.test(String(cell)) || parseStart(String(cell))?.date != null)
}

export function isClock(cell: Cell): boolean {
  return typeof cell === 'string' && parseTime(cell)?.date === null
}

export function textOf(cell: Cell = null): string {
  return String(cell ?? '').trim()
}
