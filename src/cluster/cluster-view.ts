/** Builds the cluster status for operators, from this node's state and each peer's own report. */

import { statfsSync } from 'node:fs'
import type {
  ClusterDifference,
  ClusterDocument,
  ClusterNodeView,
  RaftEntryDocument,
} from '../client/documents/cluster-documents.js'
import type { Replica } from '../engine/index.js'
import { type ClusterFacts, describeCluster, describeReaders } from './node/describe-cluster.js'
import { describeEntry } from './node/describe-entries.js'
import { sourcesOf } from './node/pull-plan.js'
import type { NodeId } from './raft/messages.js'
import type { RaftRunner } from './run-raft.js'
import type { NodeClient } from './transport/node-client.js'
import type { Peer } from './transport/requests.js'

const DAY_MS = 86_400_000
const ELECTION_COUNT_MAX = 100
const DIFFERENCE_COUNT_MAX = 20

export interface ClusterViewParts {
  readonly raft: RaftRunner
  readonly replica: Replica
  readonly client: NodeClient
  readonly peerOf: (node: NodeId) => Peer | null
  readonly facts: () => ClusterFacts
  /** Returns null while no copy runs. */
  readonly copiedPercent: () => number | null
  /** Returns why the node has excluded itself, or null. */
  readonly fault: () => string | null
  readonly differences: () => readonly ClusterDifference[]
  readonly version: string
  readonly dataDir: string
  /** Returns the HTTP server's status. */
  readonly server: () => Promise<unknown>
}

type QuickView = Omit<ClusterNodeView, 'server'>

export class ClusterView {
  readonly #parts: ClusterViewParts
  #elections: ClusterNodeView['elections'] = []
  #ledTerm = 0

  constructor(parts: ClusterViewParts) {
    this.#parts = parts
  }

  /** Call this after each Raft step. */
  noteLeader(): void {
    const { leader, term } = this.#parts.raft.core
    if (leader === null || term === this.#ledTerm) return
    this.#ledTerm = term
    this.#elections = [...this.#recentElections(), { time: new Date().toISOString(), term, leader }]
  }

  #recentElections(): ClusterNodeView['elections'] {
    const recent = this.#elections.filter(({ time }) => Date.now() - Date.parse(time) < DAY_MS)
    return recent.slice(-ELECTION_COUNT_MAX)
  }

  quickView(): QuickView {
    const { raft, replica, facts, copiedPercent, fault, differences, version, dataDir } = this.#parts
    const { lastIndex, commitIndex, snapshotIndex } = raft.core
    const { bavail, bsize } = statfsSync(dataDir)
    const known = facts()
    const [copied, reason] = [copiedPercent(), fault()]
    return {
      node: known.node,
      version,
      clock_ms: Date.now(),
      disk_free_bytes: bavail * bsize,
      log_kept_bytes: replica.keptLogByteCount,
      ...(copied === null ? {} : { copied_percent: copied }),
      ...(reason === null ? {} : { fault: reason }),
      differing_days: differences().length,
      differences: differences().slice(0, DIFFERENCE_COUNT_MAX),
      elections: this.#recentElections(),
      raft: {
        last_index: lastIndex,
        commit_index: commitIndex,
        applied_index: raft.appliedIndex,
        snapshot_index: snapshotIndex,
      },
      readers: describeReaders(known, replica.sharedEnd),
      unreachable: sourcesOf(known.core.members, known.node).filter((node) => !known.canReach(node)),
    }
  }

  async view(): Promise<ClusterNodeView> {
    return { ...this.quickView(), server: await this.#parts.server() }
  }

  overview(): Omit<ClusterDocument, 'views'> {
    return describeCluster(this.#parts.facts())
  }

  /** Returns the last entries after the snapshot. */
  raftLog(count: number): readonly RaftEntryDocument[] {
    return this.#parts.raft.core.lastEntries(count).map(describeEntry)
  }

  async document(): Promise<ClusterDocument> {
    const { client, peerOf, facts } = this.#parts
    const { core, node, acks, canReach, nowMs } = facts()
    const peers = sourcesOf(core.members, node)
      .filter((id) => canReach(id) || acks.isHeard(id, nowMs))
      .map(peerOf)
      .filter((peer) => peer !== null)
    const answers = await Promise.all([this.view(), ...peers.map((peer) => client.view(peer).catch(() => null))])
    const views = answers.filter((view) => view !== null)
    return { ...this.overview(), views: views.sort((a, b) => a.node - b.node) }
  }
}
