/**
 * A node has lost rows, and no other one has all that it had. Then any voter may be the last one with an acknowledged row. So the node
 * adds the rows of each to its own before it gives up the rest.
 */

import type { NodeId } from '../raft/messages.js'

export class Gathering {
  readonly #otherVoters: () => readonly NodeId[]
  readonly #added = new Set<NodeId>()
  #subject = ''

  constructor(otherVoters: () => readonly NodeId[]) {
    this.#otherVoters = otherVoters
  }

  /** Begins anew when other rows are lost than before. */
  seek(subject: string): void {
    if (subject !== this.#subject) this.#added.clear()
    this.#subject = subject
  }

  /** When the last missing voter was removed meanwhile, any node will do. */
  needs(node: NodeId): boolean {
    return !this.#added.has(node) || this.isLast(node)
  }

  /** Whether the rows of all voters but this one are here. */
  isLast(node: NodeId): boolean {
    return this.#otherVoters().every((voter) => voter === node || this.#added.has(voter))
  }

  add(node: NodeId): void {
    this.#added.add(node)
  }
}
