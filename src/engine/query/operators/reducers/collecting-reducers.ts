/** Percentile and sample. They keep all values of the bucket, and the rows of these values. */

import { isValid } from '../../../domain/columns/column.js'
import { countUp, sortInSteps } from '../../../domain/work/sort-in-steps.js'
import type { Steps } from '../../../domain/work/steps.js'
import type { Rows } from '../rows.js'
import type { SeriesBuilder, Value } from '../series-builder.js'
import { appendRow, type BucketReducer, type ReduceSpec } from './bucket-reducer.js'

/** For a value, its piece and row, its position in an order, and its share of the rows that are kept because of it. */
const POINT_BYTES = 64

/** Collects the values of the open bucket and their rows, for functions that need all of them. */
export abstract class CollectingReducer implements BucketReducer {
  protected readonly spec: ReduceSpec
  protected values: Value[] = []
  /** The piece of each value, and the row in that piece. */
  #pieces: Rows[] = []
  #rowNumbers: number[] = []

  constructor(spec: ReduceSpec) {
    this.spec = spec
  }

  get byteCount(): number {
    return this.values.length * POINT_BYTES
  }

  add(rows: Rows, from: number, to: number): void {
    const column = rows.columns[this.spec.column]
    for (let row = from; row < to; row++) {
      if (!isValid(column.validity, row)) continue
      this.values.push(column.values[row])
      this.#pieces.push(rows)
      this.#rowNumbers.push(row)
    }
  }

  *prepare(): Steps<void> {
    if (this.arrange !== undefined && this.values.length > 0) yield* this.arrange()
  }

  close(series: SeriesBuilder, bucketStartNs: bigint): void {
    if (this.values.length === 0) return
    this.emit(series, bucketStartNs)
    this.values = []
    this.#pieces = []
    this.#rowNumbers = []
  }

  /** The slow work that `emit` depends on. */
  protected arrange?(): Steps<void>

  protected abstract emit(series: SeriesBuilder, bucketStartNs: bigint): void

  /** Returns the positions of the collected values, sorted by value. Equal values stay in time order. */
  protected byValue(): Steps<Int32Array> {
    const { values } = this
    return sortInSteps(countUp(values.length), (a, b) =>
      values[a] < values[b] ? -1 : values[a] > values[b] ? 1 : a - b,
    )
  }

  /** Appends the point with its own time and auxiliary values. */
  protected appendAt(series: SeriesBuilder, position: number): void {
    const { rows, row } = this.originOf(position)
    series.appendFrom(rows.times[row], this.values[position], rows, row)
  }

  protected originOf(position: number): { readonly rows: Rows; readonly row: number } {
    return { rows: this.#pieces[position], row: this.#rowNumbers[position] }
  }

  protected timeOf(position: number): bigint {
    return this.#pieces[position].times[this.#rowNumbers[position]]
  }
}

export class PercentileReducer extends CollectingReducer {
  #order: Int32Array = new Int32Array(0)

  protected override *arrange(): Steps<void> {
    this.#order = yield* this.byValue()
  }

  protected emit(series: SeriesBuilder, bucketStartNs: bigint): void {
    const rank = Math.floor((this.values.length * this.spec.argument) / 100 + 0.5) - 1
    if (rank < 0 || rank >= this.values.length) return
    const { rows, row } = this.originOf(this.#order[rank])
    appendRow(series, this.spec, rows, row, bucketStartNs)
  }
}

/** Returns N points with their own times, evenly spread over the points of the bucket. The choice is not random. */
export class SampleReducer extends CollectingReducer {
  protected emit(series: SeriesBuilder): void {
    const count = Math.min(this.spec.argument, this.values.length)
    for (let i = 0; i < count; i++) this.appendAt(series, Math.floor((i * this.values.length) / count))
  }
}
