/**
 * The level of a cluster is the version of the protocol that all its members speak. What a later version has brought is not used yet. The
 * leader raises the level when all members are there and speak a newer version. From then on, nodes that do not speak it are refused. So
 * an upgrade goes one node after the other, in any order, and can be taken back until the last node has the new version.
 */

import type { MetaCommand, Replica } from '../engine/index.js'
import type { ClusterChanges } from './cluster-changes.js'
import type { Members, NodeId } from './raft/messages.js'

export interface ClusterLevelParts {
  readonly core: { readonly role: string; readonly members: Members }
  readonly replica: Pick<Replica, 'level' | 'instanceId'>
  readonly changes: Pick<ClusterChanges, 'propose'>
  /** The newest version that a member speaks; 0 = it is away. */
  readonly versionOf: (node: NodeId) => number
  readonly onFault: (action: string, error: unknown) => void
}

export class ClusterLevel {
  readonly #parts: ClusterLevelParts
  #isRaising = false

  constructor(parts: ClusterLevelParts) {
    this.#parts = parts
  }

  /** Call it whenever something has changed. */
  look(): void {
    const { core, replica, changes, versionOf, onFault } = this.#parts
    if (this.#isRaising || core.role !== 'leader') return
    const level = Math.min(...this.#members.map(versionOf))
    if (level <= replica.level) return
    this.#isRaising = true
    const command: MetaCommand = { kind: 'raise-level', level, instance: replica.instanceId }
    changes
      .propose(JSON.stringify(command))
      .catch((error) => onFault('use what the new version brings', error))
      .finally(() => {
        this.#isRaising = false
      })
  }

  get #members(): readonly NodeId[] {
    const { voters, learners } = this.#parts.core.members
    return [...voters, ...learners]
  }
}
