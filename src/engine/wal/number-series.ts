/** Numbers the series of a batch in order of appearance, so that a record names each key once. */

import { allocateColumn } from '../domain/points/column-memory.js'
import type { MeasurementBatch } from '../domain/points/point-batch.js'

/** By ordinal: its number in the last batch that had it. An entry is valid only if `keys` confirms it, so nothing is ever cleared. */
let numbers = new Uint32Array(1024)

/** `keys` are the distinct ordinals. `indexHalves` has each row's index among them, as a 64-bit integer. */
export function numberSeries({ series, rowCount }: MeasurementBatch): { keys: number[]; indexHalves: Int32Array } {
  const keys: number[] = []
  const indexHalves = allocateColumn(Int32Array, 2 * rowCount)
  for (let row = 0; row < rowCount; row++) {
    const ordinal = series[row]
    if (ordinal >= numbers.length) grow(ordinal)
    let index = numbers[ordinal]
    if (index >= keys.length || keys[index] !== ordinal) {
      index = keys.push(ordinal) - 1
      numbers[ordinal] = index
    }
    indexHalves[2 * row] = index
  }
  return { keys, indexHalves }
}

function grow(ordinal: number): void {
  const grown = new Uint32Array(2 * ordinal)
  grown.set(numbers)
  numbers = grown
}
