/**
 * Decides how many flushed records stay in the WAL. A cluster keeps records for its nodes, and the change feed for its consumers.
 * The WAL keeps what either of them needs, within the room that the disk has.
 */

import type { LevelStore } from '../leveldb/open-leveldb.js'
import { isSequenceKey, sequenceKey } from './sequence-key.js'
import { checkRecord, type RecordHead, readRecordHead, splitRecords } from './wal-record.js'

/** The first limit that is reached cuts. Each may be infinite. */
export interface KeepLimits {
  readonly ageMsMax: number
  readonly byteCountMax: number
}

export interface CutRequest {
  /** The records up to here are removed already. */
  readonly truncated: bigint
  readonly flushed: bigint
  readonly limits: readonly KeepLimits[]
  readonly roomBytes: number
  readonly nowNs: bigint
}

/** Returns the last record to remove, and about how many bytes of flushed records stay. */
export async function planCut(
  store: LevelStore,
  { truncated, flushed, limits, roomBytes, nowNs }: CutRequest,
): Promise<{ end: bigint; keptByteCount: number }> {
  const bytesBehind = (after: bigint): Promise<number> =>
    store.approximateSize(sequenceKey(after + 1n), sequenceKey(flushed + 1n))
  let end = flushed
  for (const { ageMsMax, byteCountMax } of limits) {
    const isOld = async (sequence: bigint): Promise<boolean> => {
      const head = ageMsMax === Number.POSITIVE_INFINITY ? null : await firstHead(store, sequence).catch(() => null)
      return head !== null && Number(nowNs - (head.timeNs ?? 0n)) / 1e6 > ageMsMax
    }
    const isSurplus = async (sequence: bigint): Promise<boolean> =>
      (await bytesBehind(sequence)) >= Math.min(byteCountMax, roomBytes) || (await isOld(sequence))
    end = await lastWhere(truncated, end, isSurplus)
  }
  // The oldest record reaches over the limit. Counting all of it would ask for the next cut at once.
  const keptBytesMax = Math.min(roomBytes, Math.max(...limits.map(({ byteCountMax }) => byteCountMax)))
  return { end, keptByteCount: Math.min(await bytesBehind(end), keptBytesMax) }
}

/** A binary search in `(after, last]`. Returns `after` when the test holds for none. */
async function lastWhere(after: bigint, last: bigint, test: (sequence: bigint) => Promise<boolean>): Promise<bigint> {
  if (after >= last || !(await test(after + 1n))) return after
  let [low, high] = [after + 1n, last]
  while (low < high) {
    const middle = (low + high + 1n) / 2n
    if (await test(middle)) low = middle
    else high = middle - 1n
  }
  return low
}

/** The first good record from `first` on; null when there is none. */
export async function firstHead(store: LevelStore, first: bigint): Promise<RecordHead | null> {
  for await (const [key, group] of store.iterator({ gte: sequenceKey(first) })) {
    if (!isSequenceKey(key)) continue
    for (const record of splitRecords(group)) if ((checkRecord(record) ?? 0n) >= first) return readRecordHead(record)
  }
  return null
}
