/**
 * The stable 64-bit id of a series: the first eight bytes, big-endian, of the SHA-256 of its canonical key. The `_series`
 * column of Parquet files contains it, so that files have the same meaning on any node. The series table refuses a second
 * key with the same id.
 */

import { hash } from 'node:crypto'

declare const brand: unique symbol
export type SeriesId = bigint & { readonly [brand]: 'SeriesId' }

const digestStart = new DataView(new ArrayBuffer(8))

export function seriesIdOf(canonicalKey: Uint8Array): SeriesId {
  // A string with one character per byte takes 0.4 µs. A Buffer for the digest takes 1.1 µs.
  const digest = hash('sha256', canonicalKey, 'binary')
  for (let i = 0; i < 8; i++) digestStart.setUint8(i, digest.charCodeAt(i))
  return digestStart.getBigUint64(0) as SeriesId
}
