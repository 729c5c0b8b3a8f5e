/**
 * The time by which a node lets rows expire: the clocks of more than half of the voters have passed it. So one wrong clock drops
 * nothing. The node first applies the changes that these voters know, because a policy may have become longer while it was away.
 */

import type { ClusterNodeView } from '../client/documents/cluster-documents.js'
import type { Condition } from './condition.js'
import { majorityOf } from './raft/majority.js'
import type { NodeId } from './raft/messages.js'

const CHANGES_MS_MAX = 3000
const NS_PER_MS = 1_000_000n

export interface AgreedTimeParts {
  readonly voters: readonly NodeId[]
  /** Of this node and of the others that have answered. */
  readonly views: readonly Pick<ClusterNodeView, 'node' | 'clock_ms' | 'raft'>[]
  readonly condition: Condition
  readonly appliedIndex: () => number
}

/** Null when too few voters have answered, or their changes do not arrive. */
export async function agreedTimeNs({
  voters,
  views,
  condition,
  appliedIndex,
}: AgreedTimeParts): Promise<bigint | null> {
  const timeMs = majorityOf(voters.map((voter) => views.find(({ node }) => node === voter)?.clock_ms ?? 0))
  if (timeMs === 0) return null
  const index = Math.max(...views.map(({ raft }) => raft.last_index))
  return (await condition.wait(() => appliedIndex() >= index, CHANGES_MS_MAX)) ? BigInt(timeMs) * NS_PER_MS : null
}
