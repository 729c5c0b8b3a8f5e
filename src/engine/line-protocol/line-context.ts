/** The state that all lines of one body share, in the fast parser and in the exact one. */

import { splitInteger } from '../domain/columns/halves-of.js'
import {
  type ColumnBuilder,
  type MeasurementBuilder,
  type NewField,
  PointBatchBuilder,
} from '../domain/points/point-batch-builder.js'
import { floorToInterval } from '../domain/time-range.js'
import type { MemorySeriesTable } from '../metadata/series/memory-series-table.js'
import { NEWLINE } from './bytes.js'
import { type LineShape, LineShapes } from './line-shape.js'

const SHAPES = new WeakMap<MemorySeriesTable, LineShapes>()

export class LineContext {
  readonly body: Buffer
  readonly view: DataView
  /** Lines that start before this position have a newline ahead. */
  readonly lastNewline: number
  readonly table: MemorySeriesTable
  readonly shapes: LineShapes
  readonly batch = new PointBatchBuilder()
  readonly nanosecondsPerUnit: bigint
  #nowNs: bigint
  #buildersOfPart: MeasurementBuilder[] | null = null
  #defaultTimestamp: Int32Array | null = null
  /** Those of the last line that the fast parser has read. The exact parser may replace them, so it sets `builder` to null. */
  builder: MeasurementBuilder | null = null
  shape: LineShape | null = null
  /** Columns that the current line has set so far. Giving up the line clears them. */
  readonly touched: ColumnBuilder[] = []
  /** Result of `scanSpelling`. */
  hash = 0
  /** The timestamp of the previous line: the position of its text, with the newline, and its value. */
  timeStart = 0
  timeLength = 0
  readonly timestamp = new Int32Array(2)

  constructor(body: Buffer, table: MemorySeriesTable, nanosecondsPerUnit: bigint, nowNs: bigint) {
    this.body = body
    this.view = new DataView(body.buffer, body.byteOffset, body.length)
    this.lastNewline = body.lastIndexOf(NEWLINE)
    this.table = table
    if (!SHAPES.has(table)) SHAPES.set(table, new LineShapes())
    this.shapes = SHAPES.get(table)!
    this.nanosecondsPerUnit = nanosecondsPerUnit
    this.#nowNs = nowNs
  }

  /** For lines without a timestamp, as two 32-bit halves. */
  get defaultTimestamp(): Int32Array {
    this.#defaultTimestamp ??= splitInteger(floorToInterval(this.#nowNs, this.nanosecondsPerUnit))
    return this.#defaultTimestamp
  }

  /** Returns a list, which gets the builders of the following lines. A builder may be in it several times. */
  beginPart(nowNs: bigint): readonly MeasurementBuilder[] {
    this.#nowNs = nowNs
    this.#defaultTimestamp = null
    this.builder = null
    this.#buildersOfPart = []
    return this.#buildersOfPart
  }

  /** As `PointBatchBuilder.builderFor`. */
  builderFor(measurement: string, rowCountHint: number, fields: readonly NewField[]): MeasurementBuilder | null {
    const builder = this.batch.builderFor(measurement, rowCountHint, fields)
    if (builder !== null) this.#buildersOfPart?.push(builder)
    return builder
  }
}
