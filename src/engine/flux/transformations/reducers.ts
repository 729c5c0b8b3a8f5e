/** The running states of aggregates and selectors. All but `count` skip nulls. */

import type { Reducer } from '../streams/stream.js'
import type { Cell, Chunk } from '../table.js'
import { cellAt, rowAt } from '../tables/chunks.js'

type Numeric = number | bigint

const ZEROS = { float: 0, integer: 0n, unsigned: 0n, time: 0n, string: '', boolean: false }

/** For two floats, or two integers. Integers wrap when they are stored in a column. */
export const plus = (a: Numeric, b: Numeric): Numeric => (a as number) + (b as number)
export const minus = (a: Numeric, b: Numeric): Numeric => (a as number) - (b as number)

export function eachValue(
  chunk: Chunk,
  index: number,
  visit: (value: Numeric, row: number) => void,
  from = 0,
  to = chunk.rowCount,
): void {
  for (let row = from; row < to; row++) {
    const cell = cellAt(chunk, index, row)
    if (cell !== null) visit(cell as Numeric, row)
  }
}

/** `add` also gets the number of values so far, with the new one. Without values the result is null. */
function reducer(
  index: number,
  add: (value: Numeric, count: number) => unknown,
  result: (count: number) => Cell,
): Reducer {
  let count = 0
  return {
    add: (chunk, from, to) => eachValue(chunk, index, (value) => add(value, ++count), from, to),
    result: () => [count === 0 ? null : result(count)],
  }
}

export function countReducer(): Reducer {
  let count = 0
  return { add: (_, from, to) => (count += to - from), result: () => [BigInt(count)] }
}

export function sumReducer(index: number): Reducer {
  let sum: Numeric = 0
  return reducer(
    index,
    (value, count) => (sum = count === 1 ? value : plus(sum, value)),
    () => sum,
  )
}

export function meanReducer(index: number): Reducer {
  let sum = 0
  return reducer(
    index,
    (value) => (sum += Number(value)),
    (count) => sum / count,
  )
}

export function spreadReducer(index: number): Reducer {
  let least: Numeric = 0
  let greatest: Numeric = 0
  const add = (value: Numeric, count: number) => {
    if (count === 1 || value < least) least = value
    if (count === 1 || value > greatest) greatest = value
  }
  return reducer(index, add, () => minus(greatest, least))
}

/** Sums the squares and cubes of the distances from the mean, by Welford's algorithm. */
export function momentReducer(
  index: number,
  result: (count: number, squares: number, cubes: number) => number,
): Reducer {
  let [mean, squares, cubes] = [0, 0, 0]
  const add = (value: Numeric, count: number) => {
    const distance = Number(value) - mean
    const shift = distance / count
    mean += shift
    cubes += distance * shift * (count - 1) * shift * (count - 2) - 3 * shift * squares
    squares += distance * (Number(value) - mean)
  }
  return reducer(index, add, (count) => result(count, squares, cubes))
}

/** In Flux, `min`, `max` and `last` turn the nulls in the other columns of their row into zeros, and `first` keeps them. */
export function selectorReducer(
  index: number,
  isBetter: (value: Numeric, best: Numeric) => boolean,
  keepsNulls: boolean,
): Reducer {
  let best: Numeric | null = null
  let cells: Cell[] | null = null
  return {
    add(chunk, from, to) {
      let bestRow = -1
      const visit = (value: Numeric, row: number) => {
        if (best !== null && !isBetter(value, best)) return
        best = value
        bestRow = row
      }
      eachValue(chunk, index, visit, from, to)
      if (bestRow >= 0)
        cells = rowAt(chunk, bestRow).map((cell, i) => cell ?? (keepsNulls ? null : ZEROS[chunk.table.schema[i].type]))
    },
    result: () => cells,
  }
}
