/**
 * Computes the functions that need all values of a bucket. The values of a group arrive series by series, each with the number of its
 * bucket. A counting sort then puts those of each bucket together, so the series are never merged by time.
 */

import { partition } from 'es-toolkit'
import { type Column, isValid, setValid, validityWordCount } from '../../domain/columns/column.js'
import { pooledValues } from '../../domain/columns/pooled-values.js'
import { selectInSteps } from '../../domain/work/select-in-steps.js'
import { sortInSteps } from '../../domain/work/sort-in-steps.js'
import { PIECE_ROWS, type Steps } from '../../domain/work/steps.js'
import { standardDeviation } from '../../query/operators/accumulate.js'
import { ENTRY_BYTES } from '../../query/operators/bucket-fold.js'
import { gatherColumn } from '../../query/operators/column-slice.js'
import { percentileRank } from '../../query/operators/reducers/collecting-reducers.js'
import { meanOfMiddles } from '../../query/operators/reducers/deviation-reducers.js'
import type { AggregateCall, GroupAggregates, PushableFunction } from '../../query/scan.js'

export const GATHERED_FUNCTIONS: readonly PushableFunction[] = ['stddev', 'median', 'percentile']

const ENTRY_WORDS = ENTRY_BYTES / 4
/** An entry, and the sorted value. */
const VALUE_BYTES = ENTRY_BYTES + 8
/** The entries take up to twice their size, and three times while they grow. */
export const GATHERED_BYTES_MAX = 3 * VALUE_BYTES
const VALUES_PER_STEP = 8 * PIECE_ROWS

/** Throws `limit-exceeded`. */
export type TakeMemory = (byteCount: number) => void

type Numbers = Float64Array | BigInt64Array

/** The values of one field in the open group. */
export class GatheredValues {
  readonly #type: 'float' | 'integer'
  readonly #bucketCount: number
  readonly #takeMemory: TakeMemory
  #entries = new Int32Array(0)
  #end = 0

  constructor(type: 'float' | 'integer', bucketCount: number, takeMemory: TakeMemory) {
    this.#type = type
    this.#bucketCount = bucketCount
    this.#takeMemory = takeMemory
  }

  add(entries: Int32Array): void {
    const end = this.#end + entries.length
    if (end > this.#entries.length) {
      this.#takeMemory(((2 * end - this.#entries.length) / ENTRY_WORDS) * VALUE_BYTES)
      const grown = new Int32Array(2 * end)
      grown.set(this.#entries)
      this.#entries = grown
    }
    this.#entries.set(entries, this.#end)
    this.#end = end
  }

  /** Ends the group, and returns a column for each call. `counts` has the number of values in each of the group's buckets. */
  *finish(calls: readonly AggregateCall[], counts: BigInt64Array): Steps<Column[]> {
    const sorted = yield* this.#sortByBucket()
    const columns = calls.map((call) => {
      const type = call.function === 'percentile' ? this.#type : 'float'
      return {
        type,
        values: pooledValues(type, counts.length),
        validity: new Uint32Array(validityWordCount(counts.length)),
      }
    })
    // A rank reorders the values, which the last digits of `stddev` would show.
    const order = partition([...calls.keys()], (call) => calls[call].function === 'stddev').flat()
    for (let row = 0, from = 0, pausedAt = 0; row < counts.length; row++) {
      const values = sorted.subarray(from, (from += Number(counts[row])))
      if (values.length === 0) continue
      for (const call of order) {
        const result = yield* compute(calls[call], values)
        if (result === null) continue
        columns[call].values[row] = columns[call].type === 'integer' ? BigInt(result) : result
        setValid(columns[call].validity, row)
      }
      if ((from - pausedAt) * calls.length < VALUES_PER_STEP) continue
      pausedAt = from
      yield null
    }
    return columns as Column[]
  }

  *#sortByBucket(): Steps<Numbers> {
    const [entries, end, step] = [this.#entries, this.#end, ENTRY_WORDS * VALUES_PER_STEP]
    this.#end = 0
    const places = new Int32Array(this.#bucketCount + 1)
    for (let at = 0; at < end; at += step) {
      countEntries(entries, at, Math.min(end, at + step), places)
      if (end > step) yield null
    }
    for (let bucket = 1; bucket < places.length; bucket++) places[bucket] += places[bucket - 1]
    const sorted = pooledValues(this.#type, end / ENTRY_WORDS)
    const halves = new Int32Array(sorted.buffer, sorted.byteOffset, 2 * sorted.length)
    for (let at = 0; at < end; at += step) {
      placeEntries(entries, at, Math.min(end, at + step), places, halves)
      if (end > step) yield null
    }
    return this.#type === 'integer' && areExactFloats(halves) ? toFloatsInPlace(halves) : sorted
  }
}

function areExactFloats(halves: Int32Array): boolean {
  for (let at = 1; at < halves.length; at += 2) if (halves[at] >= 2 ** 21 || halves[at] < -(2 ** 21)) return false
  return true
}

/** Selecting among floats is several times as fast as sorting integers of 64 bits. */
function toFloatsInPlace(halves: Int32Array): Float64Array {
  const floats = new Float64Array(halves.buffer, halves.byteOffset, halves.length / 2)
  for (let i = 0; i < floats.length; i++) floats[i] = halves[2 * i + 1] * 2 ** 32 + (halves[2 * i] >>> 0)
  return floats
}

/** A bucket's count goes into the place of the next one. */
function countEntries(entries: Int32Array, from: number, to: number, counts: Int32Array): void {
  for (let at = from; at < to; at += ENTRY_WORDS) counts[entries[at] + 1]++
}

function placeEntries(entries: Int32Array, from: number, to: number, places: Int32Array, halves: Int32Array): void {
  for (let at = from; at < to; at += ENTRY_WORDS) {
    const place = 2 * places[entries[at]]++
    halves[place] = entries[at + 1]
    halves[place + 1] = entries[at + 2]
  }
}

function* compute({ function: name, argument }: AggregateCall, values: Numbers): Steps<number | bigint | null> {
  const count = values.length
  if (name === 'stddev')
    return standardDeviation(values instanceof Float64Array ? values : Float64Array.from(values, Number), count)
  const rank = name === 'median' ? count >>> 1 : percentileRank(count, argument)
  if (rank === null) return null
  const value = yield* select(values, rank)
  if (name === 'percentile') return value
  return count % 2 === 1 ? Number(value) : meanOfMiddles(yield* select(values, rank - 1), value)
}

function* select(values: Numbers, rank: number): Steps<number | bigint> {
  return values instanceof Float64Array ? yield* selectInSteps(values, rank) : (yield* sortInSteps(values))[rank]
}

/** A percentile may have no value, although its bucket has rows. Returns null if no bucket is left. */
export function withoutEmptyBuckets(aggregates: GroupAggregates): GroupAggregates | null {
  const { rowCount, buckets, values } = aggregates
  const kept: number[] = []
  for (let row = 0; row < rowCount; row++) if (values.some(({ validity }) => isValid(validity, row))) kept.push(row)
  if (kept.length === rowCount) return aggregates
  if (kept.length === 0) return null
  return {
    ...aggregates,
    rowCount: kept.length,
    buckets: BigInt64Array.from(kept, (row) => buckets[row]),
    values: values.map((column) => gatherColumn(column, Int32Array.from(kept))),
  }
}
