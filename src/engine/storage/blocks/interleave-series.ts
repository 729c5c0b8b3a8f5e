/**
 * Merges series that have the same times: row 1 of each, then row 2 of each. Points that are written at a fixed interval mostly are so,
 * and comparing the times of each two rows would take most of a small query's time.
 */

import { type Column, isValid, setValid, validityWordCount } from '../../domain/columns/column.js'
import { emptyValues } from '../../domain/columns/empty-column.js'
import { halvesOf } from '../../domain/columns/halves-of.js'

export function haveSameTimes(times: readonly BigInt64Array[]): boolean {
  const [first, ...others] = times.map((each) => Buffer.from(each.buffer, each.byteOffset, each.byteLength))
  return others.every((each) => each.equals(first))
}

/** The columns have the same type and length. */
export function interleaveColumns(columns: readonly Column[]): Column {
  const [{ type, values }] = columns
  const rowCount = values.length * columns.length
  const target = emptyValues(type, rowCount)
  const sources = columns.map(({ values }) => lanesOf(values))
  const width = sources[0].length / values.length
  interleave(sources, width, lanesOf(target))
  return { type, values: target, validity: interleaveValidity(columns, rowCount) } as Column
}

type Lanes = unknown[] | Int32Array | Uint8Array

function lanesOf(values: Column['values']): Lanes {
  if (Array.isArray(values) || values instanceof Uint8Array) return values
  return halvesOf(values)
}

function interleave(sources: readonly Lanes[], width: number, target: Lanes): void {
  const stride = sources.length * width
  for (const [s, source] of sources.entries()) {
    for (let lane = 0; lane < width; lane++) {
      for (let i = lane, at = s * width + lane; i < source.length; i += width, at += stride) target[at] = source[i]
    }
  }
}

function interleaveValidity(columns: readonly Column[], rowCount: number): Uint32Array | null {
  if (columns.every(({ validity }) => validity === null)) return null
  const validity = new Uint32Array(validityWordCount(rowCount))
  for (const [c, column] of columns.entries()) {
    for (let row = 0; row < column.values.length; row++) {
      if (isValid(column.validity, row)) setValid(validity, row * columns.length + c)
    }
  }
  return validity
}
