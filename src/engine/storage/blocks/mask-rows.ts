/** Evaluates comparisons of fields in the kernel. The result is a bitmap, which takes the place of a column's validity. */

import { validityWordCount } from '../../domain/columns/column.js'
import { kernel, kernelWords, placeAfter, placeValues } from '../../kernel/kernel.js'
import { sizeOf } from '../../query/operators/bucket-fold.js'
import { sliceValidity } from '../../query/operators/column-slice.js'
import type { ScanField } from '../../query/scan.js'
import type { Comparison, Comparisons } from '../plan/read-comparisons.js'
import { castRows } from './compact-column.js'
import type { RowSlice } from './row-slice.js'

/** The outcomes that pass, in the bits of `compareRows`. */
const PASSING = { '<': 0b0010, '>': 0b0100, '=': 0b1000, '<=': 0b1010, '>=': 0b1100, '!=': 0b0111 }

export interface MaskedRows extends Pick<RowSlice, 'columns' | 'from' | 'to'> {
  readonly fields: readonly ScanField[]
  /** The kernel's memory is free from this place on. */
  readonly freeAt: number
}

/** Returns a bit for each row. No bit behind the last row is set. */
export function maskRows(condition: Comparisons, rows: MaskedRows): Uint32Array {
  if (!('operands' in condition)) return compare(condition, rows)
  const [mask, ...others] = condition.operands.map((operand) => maskRows(operand, rows))
  for (const other of others) {
    if (condition.op === 'AND') intersectMasks(mask, other)
    else for (let word = 0; word < mask.length; word++) mask[word] |= other[word]
  }
  return mask
}

function compare({ op, field, literal }: Comparison, { columns, from, to, fields, freeAt }: MaskedRows): Uint32Array {
  const mask = new Uint32Array(validityWordCount(to - from))
  const [stored, { type }] = [columns[field], fields[field]]
  if (stored === null) return mask
  const [column, first] = stored.type === type ? [stored, from] : [castRows(stored, from, to, type), 0]
  const [values, end] = [column.values as Float64Array, first + to - from]
  const maskAt = placeValues(values, first, end, freeAt)
  placeAfter(maskAt, mask.byteLength)
  kernel.compareRows(PASSING[op], freeAt, sizeOf(type, values), to - from, literal, maskAt)
  const words = kernelWords()
  for (let word = 0; word < mask.length; word++) mask[word] = words[maskAt / 4 + word]
  const validity = sliceValidity(column.validity, first, end)
  if (validity !== null) intersectMasks(mask, validity)
  return mask
}

function intersectMasks(mask: Uint32Array, other: Uint32Array): void {
  for (let word = 0; word < mask.length; word++) mask[word] &= other[word]
}
