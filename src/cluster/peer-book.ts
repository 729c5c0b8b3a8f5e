/** What other nodes say of themselves with each request: where they are, what they speak, their clocks and their state of Raft. */

import type { NodeId } from './raft/messages.js'
import type { RaftStore } from './raft/raft-store.js'
import type { Peer, Sender } from './transport/requests.js'

export class PeerBook {
  readonly #store: Pick<RaftStore, 'saveAddresses'>
  readonly #addresses: Map<NodeId, string>
  /** Of the last request of each node. */
  readonly #senders = new Map<NodeId, Sender>()
  /** The wall clock of each node minus this node's monotonic clock. So a jump of this node's wall clock shows at once. */
  readonly #clockBasesMs = new Map<NodeId, number>()
  /** Some node has applied the Raft log up to here. */
  highestApplied = 0

  constructor(store: Pick<RaftStore, 'saveAddresses'>, addresses: ReadonlyMap<NodeId, string>) {
    this.#store = store
    this.#addresses = new Map(addresses)
  }

  get addresses(): ReadonlyMap<NodeId, string> {
    return this.#addresses
  }

  /** Null while nobody has told where the node is. */
  peerOf(node: NodeId): Peer | null {
    const address = this.#addresses.get(node)
    return address === undefined ? null : { node, address }
  }

  /** The node has all records whose writers had not applied the Raft log up to here; 0 = it has not said so since this node started. */
  settledIndexOf(node: NodeId): number {
    return this.#senders.get(node)?.settledIndex ?? 0
  }

  /** The newest version of the protocol that the node speaks; 0 = it has not said so since this node started. */
  versionOf(node: NodeId): number {
    return this.#senders.get(node)?.version ?? 0
  }

  hasApplied(node: NodeId, index: number): boolean {
    return (this.#senders.get(node)?.appliedIndex ?? 0) >= index
  }

  /** The leader that the node heard last; 0 = none. */
  leaderOf(node: NodeId): NodeId {
    return this.#senders.get(node)?.leader ?? 0
  }

  /** What the wall clock of the node shows at `nowMs` of the monotonic clock; null = it has not said so since this node started. */
  wallClockMsOf(node: NodeId, nowMs: number): number | null {
    const baseMs = this.#clockBasesMs.get(node)
    return baseMs === undefined ? null : baseMs + nowMs
  }

  /** Call it also for a node whose request is refused because of its clock. */
  hearClock({ node, wallClockMs }: Sender, nowMs: number): void {
    this.#clockBasesMs.set(node, wallClockMs - nowMs)
  }

  /** Resolves when a new address is stored: after a start, a node asks the others where it left them. */
  async hear(sender: Sender): Promise<void> {
    const { node, address, appliedIndex } = sender
    this.#senders.set(node, sender)
    if (appliedIndex > this.highestApplied) this.highestApplied = appliedIndex
    await this.setAddress(node, address)
  }

  async setAddress(node: NodeId, address: string): Promise<void> {
    if (this.#addresses.get(node) === address) return
    this.#addresses.set(node, address)
    await this.#store.saveAddresses(this.#addresses)
  }
}
