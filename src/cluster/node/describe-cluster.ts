/** Makes the document of `/api/v1/cluster` from what one node knows. */

import type { ClusterDocument, ClusterNodeDocument, ClusterReader } from '../../client/documents/cluster-documents.js'
import type { Consistency } from '../../engine/index.js'
import type { NodeId } from '../raft/messages.js'
import type { RaftCore } from '../raft/raft-core.js'
import { sourcesOf } from './pull-plan.js'
import { nodesNeeded, type WriteAcks } from './write-acks.js'

export interface ClusterFacts {
  readonly cluster: string
  readonly node: NodeId
  readonly core: Pick<RaftCore, 'leader' | 'term' | 'members'>
  readonly addresses: ReadonlyMap<NodeId, string>
  readonly acks: WriteAcks
  /** Why nodes refuse to talk to this one. */
  readonly refusals: ReadonlyMap<NodeId, string>
  /** Whether the node answers calls of this one. */
  readonly canReach: (node: NodeId) => boolean
  /** Why the node takes no part; null = it does. */
  readonly exclusion: 'removed' | 'needs-files' | null
  /** Of writes that name none. */
  readonly writeConsistency: Consistency
  readonly nowMs: number
}

export function describeCluster(facts: ClusterFacts): Omit<ClusterDocument, 'views'> {
  const { cluster, node, core, addresses, acks, refusals, exclusion, writeConsistency, nowMs } = facts
  const { term, members } = core
  // A leader that has left still leads until the others have elected another one.
  const leader = core.leader !== null && members.voters.includes(core.leader) ? core.leader : null
  const stateOf = (id: NodeId): ClusterNodeDocument['state'] => {
    if (id === node && exclusion !== null) return exclusion
    if (acks.isStuck(id)) return 'needs-files'
    if (!acks.isInContact(id, nowMs)) return 'away'
    return members.learners.includes(id) ? 'joining' : 'active'
  }
  const nodeOf = (id: NodeId): ClusterNodeDocument => {
    const [state, refusal] = [stateOf(id), refusals.get(id)]
    return {
      id,
      address: addresses.get(id) ?? null,
      role: id === leader ? 'leader' : members.learners.includes(id) ? 'learner' : 'follower',
      state,
      silent_s: id === node ? 0 : secondsOf(acks.msSilent(id, nowMs)),
      ...(state === 'away' && refusal !== undefined && { refusal }),
    }
  }
  return {
    schema: 'hyperbyte.cluster/1',
    cluster,
    node,
    leader,
    term,
    write_needs: nodesNeeded(members.voters, writeConsistency),
    nodes: [...members.voters, ...members.learners].sort((a, b) => a - b).map(nodeOf),
    removed: members.removed ?? [],
  }
}

/** How far the other nodes have the log of this one. */
export function describeReaders({ node, core, acks, nowMs }: ClusterFacts, logEnd: bigint): ClusterReader[] {
  return sourcesOf(core.members, node).map((id) => {
    const position = acks.positionOf(id)
    const records = position === null ? null : String(logEnd > position ? logEnd - position : 0n)
    return { node: id, records, seconds: secondsOf(acks.msBehind(id, nowMs)) }
  })
}

function secondsOf(ms: number | null): number | null {
  return ms === null ? null : Math.round(ms / 100) / 10
}
