/**
 * Growing columns, in which parsers collect rows for a `PointBatch`. A parser sets the values of row `rowCount`, then commits
 * the row. To give up a row half-way, it calls `clearValue` for each value.
 *
 * The number of cells (rows times columns) is limited: a hostile or very sparse body would otherwise need far more memory
 * than it has bytes. When the columns of a measurement would exceed the limit, its rows so far become a batch and the next row
 * starts a new one. So a `PointBatch` may hold several batches of one measurement, in order.
 */

import { setValid, validityWordCount } from '../columns/column.js'
import { setBits } from '../columns/validity-bits.js'
import type { FieldType } from '../field-type.js'
import { allocateColumn } from './column-memory.js'
import type { FieldColumn, MeasurementBatch, PointBatch } from './point-batch.js'

const ROW_CAPACITY_MIN = 8

/** 32 Mi cells are 256 MiB: room for 300 k rows of 100 columns in one request, however sparse. */
const CELL_COUNT_MAX = 1 << 25

/** A column costs about half a KiB besides its cells. */
const COLUMN_COUNT_MAX = 1 << 16

/** Columns this small may always grow. */
const CELL_COUNT_FREE = 256

const NO_FLOATS = new Float64Array(0)
const NO_HALVES = new Int32Array(0)
const NO_BOOLEANS = new Uint8Array(0)

/** The values of one field of one type. Only the array of that type is in use; the others are empty. */
export class ColumnBuilder {
  readonly name: string
  readonly type: FieldType
  /** Among the columns of its builder. */
  readonly index: number
  floats: Float64Array = NO_FLOATS
  /** Integer and unsigned values as little-endian pairs: low word at `2 * row`, high word after it. */
  halves: Int32Array = NO_HALVES
  booleans: Uint8Array = NO_BOOLEANS
  readonly strings: string[] = []
  /** null as long as exactly the rows below `denseCount` have a value. */
  validity: Uint32Array | null = null
  denseCount = 0

  constructor(name: string, type: FieldType, index: number, rowCapacity: number) {
    this.name = name
    this.type = type
    this.index = index
    this.resize(rowCapacity)
  }

  get hasValues(): boolean {
    return this.validity === null ? this.denseCount > 0 : this.validity.some((word) => word !== 0)
  }

  resize(rowCapacity: number): void {
    if (this.type === 'float') this.floats = filled(allocateColumn(Float64Array, rowCapacity), this.floats)
    else if (this.type === 'boolean') this.booleans = filled(allocateColumn(Uint8Array, rowCapacity), this.booleans)
    else if (this.type !== 'string') this.halves = filled(allocateColumn(Int32Array, 2 * rowCapacity), this.halves)
    if (this.validity !== null) this.validity = filled(firstRowsValid(0, rowCapacity), this.validity)
  }

  setString(row: number, value: string): void {
    const { strings } = this
    while (strings.length < row) strings.push('')
    strings[row] = value
  }

  /** `value` is a safe integer. */
  setInteger(row: number, value: number): void {
    this.halves[2 * row] = value
    this.halves[2 * row + 1] = Math.floor(value / 2 ** 32)
  }

  setBigint(row: number, value: bigint): void {
    this.halves[2 * row] = Number(BigInt.asIntN(32, value))
    this.halves[2 * row + 1] = Number(BigInt.asIntN(32, value >> 32n))
  }

  markValid(row: number, rowCapacity: number): void {
    if (this.validity === null && row === this.denseCount) this.denseCount = row + 1
    else this.markSparse(row, rowCapacity)
  }

  /** As `markValid`, for a value that does not continue the dense rows. */
  markSparse(row: number, rowCapacity: number): void {
    if (this.validity === null) {
      if (row < this.denseCount) return
      this.validity = firstRowsValid(this.denseCount, rowCapacity)
    }
    setValid(this.validity, row)
  }

  /** As `markValid` for `count` rows from `from` on. */
  markRun(from: number, count: number, rowCapacity: number): void {
    if (this.validity === null && from <= this.denseCount) {
      this.denseCount = Math.max(this.denseCount, from + count)
      return
    }
    this.validity ??= firstRowsValid(this.denseCount, rowCapacity)
    setBits(this.validity, from, count)
  }

  clearValue(row: number): void {
    if (row < this.strings.length) this.strings[row] = ''
    if (this.validity !== null) this.validity[row >>> 5] &= ~(1 << (row & 31))
    else if (this.denseCount > row) this.denseCount = row
  }

  finish(rowCount: number): FieldColumn {
    const { name, type, halves } = this
    const isDense = this.validity === null && this.denseCount === rowCount
    const validity = isDense ? null : (this.validity ?? firstRowsValid(this.denseCount, rowCount))
    switch (type) {
      case 'float':
        return { name, type, values: this.floats, validity }
      case 'integer':
        return { name, type, values: new BigInt64Array(halves.buffer, halves.byteOffset, halves.length / 2), validity }
      case 'unsigned':
        return { name, type, values: new BigUint64Array(halves.buffer, halves.byteOffset, halves.length / 2), validity }
      case 'boolean':
        return { name, type, values: this.booleans, validity }
      case 'string':
        while (this.strings.length < rowCount) this.strings.push('')
        this.strings.length = rowCount
        return { name, type, values: this.strings, validity }
    }
  }
}

function filled<Values extends Float64Array | Int32Array | Uint32Array | Uint8Array>(
  target: Values,
  source: Values,
): Values {
  if (source.length > 0) target.set(source)
  return target
}

function firstRowsValid(count: number, rowCapacity: number): Uint32Array {
  const words = allocateColumn(Uint32Array, validityWordCount(rowCapacity))
  words.fill(0xffffffff, 0, count >>> 5)
  if ((count & 31) !== 0) words[count >>> 5] = (1 << (count & 31)) - 1
  return words
}

let builderCount = 0

export class MeasurementBuilder {
  /** No other builder has it. */
  readonly id = builderCount++
  readonly measurement: string
  rowCount = 0
  rowCapacity: number
  series: Uint32Array
  /** As `ColumnBuilder.halves`. */
  timestampHalves: Int32Array
  readonly columns: ColumnBuilder[] = []
  readonly #columnsByType = new Map<FieldType, Map<string, ColumnBuilder>>()

  constructor(measurement: string, rowCapacity: number) {
    this.measurement = measurement
    this.rowCapacity = rowCapacity
    this.series = allocateColumn(Uint32Array, rowCapacity)
    this.timestampHalves = allocateColumn(Int32Array, 2 * rowCapacity)
  }

  /** The whole capacity. */
  get timestamps(): BigInt64Array {
    return new BigInt64Array(this.timestampHalves.buffer, this.timestampHalves.byteOffset, this.rowCapacity)
  }

  has(name: string, type: FieldType): boolean {
    return this.#columnsByType.get(type)?.has(name) ?? false
  }

  /** The column of this name and type, new if need be. */
  column(name: string, type: FieldType): ColumnBuilder {
    let byName = this.#columnsByType.get(type)
    if (byName === undefined) this.#columnsByType.set(type, (byName = new Map()))
    let column = byName.get(name)
    if (column === undefined) {
      column = new ColumnBuilder(name, type, this.columns.length, this.rowCapacity)
      byName.set(name, column)
      this.columns.push(column)
    }
    return column
  }

  commitRow(series: number, timestampLow: number, timestampHigh: number): void {
    const row = this.rowCount
    this.series[row] = series
    this.timestampHalves[2 * row] = timestampLow
    this.timestampHalves[2 * row + 1] = timestampHigh
    this.rowCount = row + 1
  }

  /** Commits `count` rows of one series whose times are set already. */
  commitRun(series: number, count: number): void {
    this.series.fill(series, this.rowCount, this.rowCount + count)
    this.rowCount += count
  }

  resize(rowCapacity: number): void {
    this.series = filled(allocateColumn(Uint32Array, rowCapacity), this.series)
    this.timestampHalves = filled(allocateColumn(Int32Array, 2 * rowCapacity), this.timestampHalves)
    for (const column of this.columns) column.resize(rowCapacity)
    this.rowCapacity = rowCapacity
  }

  finish(columns: readonly ColumnBuilder[] = this.columns): MeasurementBatch {
    return {
      measurement: this.measurement,
      rowCount: this.rowCount,
      series: this.series,
      timestamps: this.timestamps,
      fields: columns.map((column) => column.finish(this.rowCount)),
    }
  }
}

export interface NewField {
  readonly name: string
  readonly type: FieldType
}

export class PointBatchBuilder {
  readonly columnCountMax: number
  readonly #cellCountMax: number
  readonly #builders = new Map<string, MeasurementBuilder>()
  readonly #finished: MeasurementBatch[] = []
  /** Cells of the finished batches and of the growing ones. */
  #cellCount = 0
  #columnCount = 0

  constructor(cellCountMax = CELL_COUNT_MAX, columnCountMax = COLUMN_COUNT_MAX) {
    this.#cellCountMax = cellCountMax
    this.columnCountMax = columnCountMax
  }

  /**
   * Returns the builder for the next row of `measurement`, with room for the row and for its new fields. Returns null when
   * there are too many columns. `rowCountHint`: the expected number of rows.
   */
  builderFor(measurement: string, rowCountHint: number, fields: readonly NewField[]): MeasurementBuilder | null {
    const current = this.#builders.get(measurement)
    if (current?.rowCount === 0) {
      // Its first row was given up. Measurements stay in the order of their first committed rows.
      this.#builders.delete(measurement)
      this.#builders.set(measurement, current)
    }
    const builder = current === undefined ? null : this.#withRoom(current, fields)
    if (builder !== null) return builder
    if (this.#columnCount + fields.length > this.columnCountMax) return null
    if (current !== undefined) finishInto(this.#finished, current)
    return this.#start(measurement, current === undefined ? rowCountHint : 0, fields.length)
  }

  /** Returns the column of a field in a builder of this batch. Returns null when a new column would exceed a limit. */
  columnFor(builder: MeasurementBuilder, { name, type }: NewField): ColumnBuilder | null {
    const isAtLimit =
      this.#columnCount >= this.columnCountMax || this.#cellCount + builder.rowCapacity > this.#cellCountMax
    if (isAtLimit && !builder.has(name, type)) return null
    const { length } = builder.columns
    const column = builder.column(name, type)
    if (column.index === length) {
      this.#columnCount++
      this.#cellCount += builder.rowCapacity
    }
    return column
  }

  get rowCount(): number {
    let rowCount = 0
    for (const batch of this.#finished) rowCount += batch.rowCount
    for (const builder of this.#builders.values()) rowCount += builder.rowCount
    return rowCount
  }

  finish(): PointBatch {
    const measurements = [...this.#finished]
    for (const builder of this.#builders.values()) finishInto(measurements, builder)
    return { measurements, rowCount: this.rowCount }
  }

  /** Grows the builder as needed. Returns null when it would exceed a limit. */
  #withRoom(builder: MeasurementBuilder, fields: readonly NewField[]): MeasurementBuilder | null {
    const isFull = builder.rowCount === builder.rowCapacity
    const newCount = countNew(builder, fields)
    if (!isFull && newCount === 0) return builder
    const rowCapacity = isFull ? builder.rowCapacity * 2 : builder.rowCapacity
    const columnCount = builder.columns.length + 1
    const cellCount = rowCapacity * (columnCount + newCount)
    const addedCount = cellCount - builder.rowCapacity * columnCount
    if (this.#columnCount + newCount > this.columnCountMax) return null
    if (cellCount > CELL_COUNT_FREE && this.#cellCount + addedCount > this.#cellCountMax) return null
    this.#cellCount += addedCount
    this.#columnCount += newCount
    if (isFull) builder.resize(rowCapacity)
    return builder
  }

  #start(measurement: string, rowCountHint: number, columnCount: number): MeasurementBuilder {
    const isAffordable = this.#cellCount + rowCountHint * (columnCount + 1) <= this.#cellCountMax / 8
    const rowCapacity = Math.max(ROW_CAPACITY_MIN, isAffordable ? rowCountHint : 0)
    const builder = new MeasurementBuilder(measurement, rowCapacity)
    this.#cellCount += rowCapacity * (columnCount + 1)
    this.#columnCount += columnCount
    this.#builders.set(measurement, builder)
    return builder
  }
}

/** A row that was given up may have left a column without values, or a builder without rows. The batch gets neither. */
function finishInto(measurements: MeasurementBatch[], builder: MeasurementBuilder): void {
  if (builder.rowCount > 0) measurements.push(builder.finish(builder.columns.filter((column) => column.hasValues)))
}

function countNew(builder: MeasurementBuilder, fields: readonly NewField[]): number {
  let count = 0
  for (const { name, type } of fields) if (!builder.has(name, type)) count++
  return count
}
