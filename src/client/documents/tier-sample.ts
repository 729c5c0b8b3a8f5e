/** Where the files of one node are, and its requests to the bucket. `tier status`, `top`, `/metrics` and the verdict read it. */

import { count, flag, listOf, object, optional, type Shape, text } from './read-shape.js'

export const PLACES = ['local', 'waiting', 'cold'] as const

const total = object({ fileCount: count, byteCount: count })

const policy = object({
  database: text,
  retentionPolicy: text,
  /** Null: its files never move. */
  afterSeconds: optional(count),
  local: total,
  /** Local, and due. */
  waiting: total,
  cold: total,
  cachedBytes: count,
})

export const readTierSample = object({
  location: text,
  /** Null before the first upload. */
  owner: optional(text),
  isForeign: flag,
  policies: listOf(policy),
  cacheBytes: count,
  cacheBytesMax: count,
  garbageCount: count,
  unknownCount: count,
  lastError: optional(object({ text, time: text })),
  /** Since the start. */
  counts: object({
    getCount: count,
    putCount: count,
    headCount: count,
    listCount: count,
    deleteCount: count,
    failedCount: count,
    hedgedCount: count,
    downloadedBytes: count,
    uploadedBytes: count,
    cacheHitCount: count,
    cacheMissCount: count,
  }),
})

export type TierSample = Shape<typeof readTierSample>
export type PolicySample = Shape<typeof policy>

/** Sums over all policies. */
export function totalIn(policies: readonly PolicySample[], place: (typeof PLACES)[number]): Shape<typeof total> {
  return {
    fileCount: policies.reduce((sum, each) => sum + each[place].fileCount, 0),
    byteCount: policies.reduce((sum, each) => sum + each[place].byteCount, 0),
  }
}
