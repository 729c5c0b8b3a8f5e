/** Rows from one or several batches or chunks, in any order. It reads one field of all of them as a column. */

import { type Column, setValid, validityWordCount } from '../columns/column.js'
import { emptyValues } from '../columns/empty-column.js'
import { halvesOf, INLINE_VALUES_MAX } from '../columns/halves-of.js'
import type { FieldType } from '../field-type.js'
import type { Slots } from './field-slots.js'
import { bytesOf, type PackedRows } from './point-batch.js'
import type { Shape } from './shape.js'

/** By row: the word at which its value begins, or -1. All lists share it, because no read pauses. */
let places = new Int32Array(1024)

/** Short columns are filled here and copied, see `INLINE_VALUES_MAX`. */
const FEW = new ArrayBuffer(8 * INLINE_VALUES_MAX)
const FEW_HALVES = new Int32Array(FEW)
const FEW_VALUES = { float: new Float64Array(FEW), integer: new BigInt64Array(FEW), unsigned: new BigUint64Array(FEW) }

export class RowList {
  /** For each row, the words that hold it. */
  readonly words: Int32Array[] = []
  readonly shapes: Shape[] = []
  readonly #starts: number[] = []

  get rowCount(): number {
    return this.#starts.length
  }

  add({ words, starts, shapes, shapeOfRow }: PackedRows, row: number): void {
    this.words.push(words)
    this.shapes.push(shapes[shapeOfRow[row]])
    this.#starts.push(starts[row])
  }

  #locate(slots: Slots): Int32Array {
    const { shapes } = this
    const starts = this.#starts
    if (places.length < starts.length) places = new Int32Array(2 * starts.length)
    const found = places
    let slot = -1
    for (let row = 0; row < starts.length; row++) {
      if (row === 0 || shapes[row] !== shapes[row - 1]) slot = slots.get(shapes[row]) ?? -1
      found[row] = slot < 0 ? -1 : starts[row] + 2 * slot
    }
    return found
  }

  /** Null when no row has the field. */
  read(type: FieldType, slots: Slots): Column | null {
    const { rowCount, words } = this
    const found = this.#locate(slots)
    let count = 0
    for (let row = 0; row < rowCount; row++) if (found[row] >= 0) count++
    if (count === 0) return null
    const validity = count === rowCount ? null : validityOf(found, rowCount)
    if (type === 'string') return { type, values: readTexts(words, found), validity }
    if (type === 'boolean') return { type, values: readBooleans(words, found), validity }
    const isFew = rowCount <= INLINE_VALUES_MAX
    if (isFew) readNumbers(words, found, FEW_HALVES.fill(0))
    const values = isFew ? FEW_VALUES[type].slice(0, rowCount) : (emptyValues(type, rowCount) as Float64Array)
    if (!isFew) readNumbers(words, found, halvesOf(values))
    return { type, values, validity } as Column
  }
}

function validityOf(found: Int32Array, rowCount: number): Uint32Array {
  const validity = new Uint32Array(validityWordCount(rowCount))
  for (let row = 0; row < rowCount; row++) if (found[row] >= 0) setValid(validity, row)
  return validity
}

function readNumbers(words: readonly Int32Array[], found: Int32Array, halves: Int32Array): void {
  for (let row = 0; row < words.length; row++) {
    if (found[row] < 0) continue
    halves[2 * row] = words[row][found[row]]
    halves[2 * row + 1] = words[row][found[row] + 1]
  }
}

function readBooleans(words: readonly Int32Array[], found: Int32Array): Uint8Array {
  const values = new Uint8Array(words.length)
  for (let row = 0; row < words.length; row++) if (found[row] >= 0) values[row] = words[row][found[row]]
  return values
}

function readTexts(words: readonly Int32Array[], found: Int32Array): string[] {
  const texts: string[] = []
  let bytes = bytesOf(words[0])
  for (let row = 0; row < words.length; row++) {
    if (row > 0 && words[row] !== words[row - 1]) bytes = bytesOf(words[row])
    const at = found[row]
    const start = at < 0 ? 0 : 4 * at + words[row][at]
    texts.push(at < 0 ? '' : bytes.toString('utf8', start, start + words[row][at + 1]))
  }
  return texts
}
