/**
 * In a cluster, each row has the stamp of its record, like the value of a field. No point can have a field with this name, and
 * queries do not see it. Rows of a single node have no stamps: there, the later record wins.
 */

import type { MeasurementBatch } from './points/point-batch.js'

export const STAMP_FIELD = { name: '', type: 'integer' } as const

export function isStampField({ name }: { readonly name: string }): boolean {
  return name === STAMP_FIELD.name
}

export function withStamp(batch: MeasurementBatch, stamp: bigint): MeasurementBatch {
  const values = new BigInt64Array(batch.rowCount).fill(stamp)
  return { ...batch, fields: [...batch.fields, { values, validity: null, ...STAMP_FIELD }] }
}
