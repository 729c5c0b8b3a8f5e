/**
 * A batch of points as columns. Parsers make it and the write path stores it. One `MeasurementBatch` holds rows of one
 * measurement in order of arrival. A very wide and sparse request may give several of one measurement, also in order of
 * arrival.
 *
 * Series are named by their ordinal in the database's `SeriesTable`. A row always has at least one field value.
 * A field that occurs with two types in one batch is two columns of the same name.
 */

import type { ColumnValues } from '../columns/column.js'
import type { FieldType } from '../field-type.js'

export type FieldColumn = {
  [T in FieldType]: {
    readonly name: string
    readonly type: T
    /** At least `rowCount` long; for `string` exactly one entry a row, '' where invalid. */
    readonly values: ColumnValues[T]
    /** Bitmap as in column.ts; null = every row has a value. */
    readonly validity: Uint32Array | null
  }
}[FieldType]

export interface MeasurementBatch {
  readonly measurement: string
  readonly rowCount: number
  /** Series ordinals, at least `rowCount` long. */
  readonly series: Uint32Array
  /** Nanoseconds, at least `rowCount` long. */
  readonly timestamps: BigInt64Array
  readonly fields: readonly FieldColumn[]
  /** When the writes of several clients were joined: who wrote the first rows, who the next ones, and so on. */
  readonly writers?: readonly WrittenRows[]
}

export interface WrittenRows {
  readonly client: string
  readonly rowCount: number
}

export interface PointBatch {
  readonly measurements: readonly MeasurementBatch[]
  readonly rowCount: number
}
