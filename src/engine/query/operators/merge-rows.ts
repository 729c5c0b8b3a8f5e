/** Merges the rows of several inputs into one sequence, and returns it in pieces. */

import { firstNotBelow } from '../../domain/collections/first-not-below.js'
import { type Column, isValid, setValid, validityWordCount } from '../../domain/columns/column.js'
import { emptyColumn } from '../../domain/columns/empty-column.js'
import { countUp, sortInSteps } from '../../domain/work/sort-in-steps.js'
import { type Pieces, pieceRows, type Steps } from '../../domain/work/steps.js'
import type { Rows } from './rows.js'

/** Sorts by time. Rows with equal times keep the order of the inputs. */
export function* mergeRows(inputs: readonly Rows[], isDescending: boolean): Pieces<Rows> {
  if (yield* areInOrder(inputs, isDescending)) return yield* inputs
  const starts = startsOf(inputs)
  const times = new BigInt64Array(starts[inputs.length])
  // A view of a short array would move it out of V8's heap, which takes a microsecond.
  for (const [i, { times: own, rowCount }] of inputs.entries())
    times.set(own.length === rowCount ? own : own.subarray(0, rowCount), starts[i])
  const order = yield* sortInSteps(countUp(times.length), (a, b) => {
    const isBefore = isDescending ? times[a] > times[b] : times[a] < times[b]
    return isBefore ? -1 : times[a] === times[b] ? a - b : 1
  })
  const rowCountMax = pieceRows(inputs[0].columns.length)
  for (let from = 0; from < order.length; from += rowCountMax) {
    yield gatherRows(inputs, starts, order.subarray(from, from + rowCountMax))
  }
}

function* areInOrder(inputs: readonly Rows[], isDescending: boolean): Steps<boolean> {
  let previousNs: bigint | null = null
  for (const { times, rowCount } of inputs) {
    for (let row = 0; row < rowCount; row++) {
      const timeNs = times[row]
      if (previousNs !== null && (isDescending ? timeNs > previousNs : timeNs < previousNs)) return false
      previousNs = timeNs
    }
    yield null
  }
  return true
}

/**
 * Numbers the rows of all inputs, and returns the number of each input's first row. The last element is the count of
 * all rows.
 */
function startsOf(inputs: readonly Rows[]): Int32Array {
  const starts = new Int32Array(inputs.length + 1)
  for (let i = 0; i < inputs.length; i++) starts[i + 1] = starts[i] + inputs[i].rowCount
  return starts
}

/** `numbers` are the numbers of rows, counted through all inputs. */
function gatherRows(inputs: readonly Rows[], starts: Int32Array, numbers: Int32Array): Rows {
  const inputOf = numbers.map((number) => inputAt(starts, number))
  const times = new BigInt64Array(numbers.length)
  for (let i = 0; i < numbers.length; i++) times[i] = inputs[inputOf[i]].times[numbers[i] - starts[inputOf[i]]]
  return {
    rowCount: numbers.length,
    times,
    columns: inputs[0].columns.map(({ type }, c): Column => {
      const out = emptyColumn(type, numbers.length)
      const validity = new Uint32Array(validityWordCount(numbers.length))
      for (let i = 0; i < numbers.length; i++) {
        const column = inputs[inputOf[i]].columns[c]
        const row = numbers[i] - starts[inputOf[i]]
        if (!isValid(column.validity, row)) continue
        out.values[i] = column.values[row]
        setValid(validity, i)
      }
      return { ...out, validity } as Column
    }),
  }
}

function inputAt(starts: Int32Array, number: number): number {
  return firstNotBelow((input) => starts[input], 1, starts.length - 1, number + 1) - 1
}
