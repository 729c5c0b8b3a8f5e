/** Compares digests to find where nodes differ. The majority's digest counts as correct. */

import { type Bucket, bucketKey, type DayDigest, type DayDigests } from '../../engine/index.js'
import type { NodeId } from '../raft/messages.js'
import { nodesNeeded } from './write-acks.js'

/** A day on which nodes have different points of a table. */
export interface Difference extends Bucket {
  readonly startNs: bigint
  /** Each node's digest; '' = no points. Nodes that are writing to this day are omitted. */
  readonly digests: ReadonlyMap<NodeId, string>
}

export function findDifferences(known: ReadonlyMap<NodeId, DayDigests>): Difference[] {
  const days = new Map<string, DayDigest>()
  const digests = new Map<string, Map<NodeId, string>>()
  for (const [node, { days: ofNode }] of known) {
    for (const day of ofNode) {
      const key = keyOf(day)
      days.set(key, day)
      const ofDay = digests.get(key) ?? new Map<NodeId, string>()
      digests.set(key, ofDay.set(node, day.digest))
    }
  }
  return [...days].flatMap(([key, { table, bucketStartNs, startNs }]) => {
    const ofDay = digests.get(key)!
    if (ofDay.size === known.size && new Set(ofDay.values()).size === 1) return []
    for (const [node, { unsure }] of known) {
      // A digest does not cover rows that are still in memory.
      const isUnsure = unsure.some((range) => isSameTable(range.table, table) && overlapsDay(range, startNs))
      if (isUnsure) ofDay.delete(node)
      else if (!ofDay.has(node)) ofDay.set(node, '')
    }
    return new Set(ofDay.values()).size < 2 ? [] : { table, bucketStartNs, startNs, digests: ofDay }
  })
}

/** Returns the differences in `later` that each node already had in `earlier`. */
export function confirmDifferences(earlier: readonly Difference[], later: readonly Difference[]): Difference[] {
  const before = new Map(earlier.map((difference) => [keyOf(difference), difference.digests]))
  return later.flatMap((difference) => {
    const same = [...difference.digests].filter(([node, digest]) => before.get(keyOf(difference))?.get(node) === digest)
    return new Set(same.map(([, digest]) => digest)).size < 2 ? [] : { ...difference, digests: new Map(same) }
  })
}

/** Returns the nodes of the majority; none if there is no majority. */
export function nodesInTheRight({ digests }: Difference, voters: readonly NodeId[]): NodeId[] {
  for (const digest of new Set(digests.values())) {
    const agreeing = voters.filter((node) => digests.get(node) === digest)
    if (agreeing.length >= nodesNeeded(voters)) return agreeing
  }
  return []
}

function keyOf(day: Bucket & { readonly startNs: bigint }): string {
  return `${bucketKey(day)} ${day.startNs}`
}

export const DAY_NS = 86_400_000_000_000n

export function overlapsDay({ startNs, endNs }: DayDigests['unsure'][number], dayNs: bigint): boolean {
  return startNs < dayNs + DAY_NS && dayNs < endNs
}

function isSameTable(a: Bucket['table'], b: Bucket['table']): boolean {
  return a.measurement === b.measurement && a.retentionPolicy === b.retentionPolicy && a.database === b.database
}
