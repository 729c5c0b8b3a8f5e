/**
 * Rows of one measurement as columns, with the names of tags. Bulk transfers write and read rows in this form, without text in
 * between. Inside the engine the same rows are a `MeasurementBatch`, where series are ordinals.
 */

import type { FieldColumn } from './point-batch.js'

/** In any order, keys unique, no empty values. */
export type TagSet = readonly (readonly [key: string, value: string])[]

export interface PointColumns {
  readonly measurement: string
  /** The tags of each series that occurs. */
  readonly series: readonly TagSet[]
  /** For each row its index in `series`; null: all rows belong to the first. */
  readonly seriesOfRow: Uint32Array | null
  readonly rowCount: number
  /** Nanoseconds, at least `rowCount` long. */
  readonly timestamps: BigInt64Array
  /** Names are unique; floats are finite where valid. The engine skips a row without any value. */
  readonly fields: readonly FieldColumn[]
}
