/** What an engine asks of the other nodes of its cluster. A single node has no agreement and asks nobody. */

import path from 'node:path'
import type { MetaCommand } from './metadata/meta-state.js'

/** How many of a cluster's nodes have a write on disk when it ends: this one, more than half, or all. */
export type Consistency = 'one' | 'quorum' | 'all'

export interface QueryNeeds {
  readonly needsRows: boolean
}

export interface Agreement {
  /** Number of this node in the cluster, below 1000; 0 while it joins. */
  readonly node: number
  /** One node at most is the leader, and does what must be done once. */
  readonly isLeader: boolean
  /** Resolves when the cluster has agreed on the change and this node has applied it. Throws what applying it throws. */
  change(command: MetaCommand): Promise<void>
  /** Resolves when this node has the records that the others had at the call, as far as they are there. */
  catchUp(): Promise<void>
  /**
   * A time that the clocks of more than half of the nodes have passed. This node has applied their changes by then. Null when too few
   * answer. Absent: the own clock decides.
   */
  readTimeNs?(): Promise<bigint | null>
  /** Throws `unavailable` while this node is no full member, or has only a part of the data that the query needs. */
  checkQuery(needs?: QueryNeeds): void
  /**
   * Throws `unavailable` when too few nodes are there to confirm a write. Nothing is stored then. Without `consistency`, the
   * cluster's own applies, here and in `confirm`.
   */
  checkWrite(consistency?: Consistency): void
  /**
   * Resolves when this node has applied the changes that others have told it of. Otherwise a DELETE that is over for its client could
   * remove what the client writes now. Throws `unavailable` when that takes long.
   */
  learnChanges(): Promise<void>
  /**
   * Resolves when enough nodes have this node's log up to `sequence` on disk, and this node has applied the changes that they knew then.
   * Throws `write-timeout`.
   */
  confirm(sequence: bigint, consistency?: Consistency): Promise<void>
}

/** What the nodes agreed on, in the data directory of a cluster's member. Other directories have no such folder. */
export function raftDirectoryOf(dataDir: string): string {
  return path.join(dataDir, 'raft')
}
