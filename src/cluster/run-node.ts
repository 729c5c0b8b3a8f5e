/** Starts this server as a cluster node: it resumes the membership in its data directory, bootstraps a new cluster, or joins one. */

import { randomUUID } from 'node:crypto'
import { existsSync } from 'node:fs'
import { statfs } from 'node:fs/promises'
import type { ClusterDiff, NodeServer, RepairOutcome } from '../client/documents/cluster-documents.ts'
import {
  type AskedConsistency,
  becomeMember,
  type CatchUpScope,
  type Consensus,
  type Consistency,
  type EngineLog,
  type EngineOptions,
  HyperbyteError,
  isDataDirectory,
  type MetaCommand,
  type PauseStep,
  type QueryNeeds,
  type Replica,
  raftDirectoryOf,
} from '../engine/index.ts'
import type { ClusterView } from './cluster-view.ts'
import { findCluster } from './find-cluster.ts'
import { joiningError } from './gate.ts'
import { Member, type MemberSettings } from './member.ts'
import type { NodeId } from './raft/messages.ts'
import { type NodeIdentity, RaftStore } from './raft/raft-store.ts'
import { type ListenOptions, listenForNodes, type NodeListener } from './transport/listener.ts'
import { NodeClient } from './transport/node-client.ts'
import { newcomerAt, PROTOCOL_VERSION } from './transport/requests.ts'

const FIRST_NODE = 1
const FORGETTING_MS = 600_000

export interface ClusterOptions extends ListenOptions, MemberSettings {
  readonly dataDir: string
  readonly version: string
  /** The nodes to contact; if empty, this node bootstraps a cluster. The first may be this node itself: see `findCluster`. */
  readonly join: readonly string[]
  readonly log: EngineLog
  /** Reads a monotonic clock. */
  readonly nowMs: () => number
  readonly random: () => number
}

export class ClusterNode implements Consensus {
  readonly #options: ClusterOptions
  #store: RaftStore | null = null
  #listener: NodeListener | null = null
  #member: Member | null = null
  #joining: Promise<void> | null = null
  /** Whether this node is still looking for a cluster. */
  #isNew = false
  /** Exists only while the node joins. */
  #client: NodeClient | null = null
  #server: NodeServer | null = null
  #isClosed = false
  /** Why the node has not joined a cluster yet. */
  #obstacle = ''

  constructor(options: ClusterOptions) {
    this.#options = options
  }

  /** Converts a single server's data for the first member. Call this before the engine opens, with a single server's options. Returns whether it did. */
  async prepare(options: EngineOptions): Promise<boolean> {
    const { dataDir, join, log } = this.#options
    if (join.length > 0 || !isDataDirectory(dataDir) || existsSync(raftDirectoryOf(dataDir))) return false
    log.info("converting a single server's data for the first node of a cluster")
    await becomeMember(options)
    return true
  }

  /** Call this once the engine is open. Joining continues in the background. */
  async start(replica: Replica): Promise<void> {
    const { dataDir, join, log } = this.#options
    const directory = raftDirectoryOf(dataDir)
    if (!existsSync(directory) && join.length > 0 && !replica.isEmpty) {
      const text = `${dataDir} already has data, but a node can join a cluster only with an empty directory`
      const found = 'to bootstrap a cluster with this data, start this node once without --join (cluster.join)'
      const copy = 'to bring the data into a running cluster: hyperbyte backup, then restore --host'
      throw new HyperbyteError('conflict', text, { hint: `${found}; ${copy}` })
    }
    // The listener starts first: if it failed later, the new Raft store would already mark the directory as a member's.
    this.#listener = await listenForNodes(this.#options, () => (this.#isNew ? null : this.#requireMember().answers))
    this.#store = await RaftStore.open(directory, () => replica.giveRoom())
    const { identity } = await this.#store.load()
    if (identity !== null) await this.#begin(replica, identity)
    else if (join.length === 0) await this.#found(replica)
    else this.#joining = this.#join(replica)
    log.info('listening for nodes', { address: this.#listener.address })
  }

  /** Null while the node joins. */
  get view(): ClusterView | null {
    return this.#member?.view ?? null
  }

  describeServer(server: NodeServer): void {
    this.#server = server
  }

  /** Resolves when `node` is no longer a member. A forced removal works for a node that is down, and loses what only that node has. */
  remove(node: NodeId, isForced: boolean): Promise<void> {
    return this.#requireMember().takeOut(node, isForced)
  }

  /** Compares and repairs one node, or all. `from` is the node with the correct data; null = the majority. */
  repair(node: NodeId | null, from: NodeId | null): Promise<readonly RepairOutcome[]> {
    return this.#requireMember().repair(node, from)
  }

  /** Returns where these nodes have different points. */
  diff(nodes: readonly NodeId[]): Promise<ClusterDiff> {
    return this.#requireMember().diff(nodes)
  }

  gather(): Promise<readonly NodeId[]> {
    return this.#requireMember().gather()
  }

  pauseWrites(step: PauseStep): Promise<void> {
    return this.#requireMember().pauseWrites(step)
  }

  /** Returns why this node is not ready, or null if it is. */
  refusalOf(use: 'writes' | 'queries'): string | null {
    try {
      this.#requireMember().checkReady(use)
      return null
    } catch (error) {
      return (error as Error).message
    }
  }

  async learnNames(): Promise<string | null> {
    try {
      await this.#requireMember().learnNames()
      return null
    } catch (error) {
      return (error as Error).message
    }
  }

  get mayLackChanges(): boolean {
    return this.#member?.mayLackChanges ?? true
  }

  get msStale(): number {
    return this.#member?.msStale ?? 0
  }

  get readConsistency(): Consistency {
    return this.#options.readConsistency
  }

  get node(): number {
    return this.#member?.node ?? 0
  }

  get voters(): readonly number[] {
    return this.#member?.voters ?? []
  }

  get isLeader(): boolean {
    return this.#member?.isLeader ?? false
  }

  change(command: MetaCommand, purpose?: string): Promise<void> {
    return this.#requireMember().change(command, purpose)
  }

  async catchUp(scope: CatchUpScope, purpose: string): Promise<readonly number[]> {
    return await this.#requireMember().catchUp(scope, purpose)
  }

  async readTimeNs(): Promise<bigint | null> {
    return (await this.#member?.readTimeNs()) ?? null
  }

  checkQuery(needs?: QueryNeeds): void {
    this.#requireMember().checkQuery(needs)
  }

  checkWrite(asked?: AskedConsistency): Consistency {
    return this.#requireMember().checkWrite(asked)
  }

  learnChanges(): Promise<void> {
    return this.#requireMember().learnChanges()
  }

  confirm(sequence: bigint, consistency: Consistency): Promise<void> {
    return this.#requireMember().confirm(sequence, consistency)
  }

  async close(): Promise<void> {
    this.#isClosed = true
    // Closing the client aborts a pending join request.
    await this.#client?.close()
    await this.#joining
    await this.#member?.close()
    await this.#listener?.close()
    await this.#store?.close()
  }

  #requireMember(): Member {
    if (this.#member === null) throw joiningError(this.#obstacle)
    return this.#member
  }

  async #found(replica: Replica): Promise<void> {
    const identity = { cluster: randomUUID(), node: FIRST_NODE }
    const index = replica.appliedIndex + 1
    await replica.applyChange({ kind: 'raise-level', level: PROTOCOL_VERSION, instance: replica.instanceId }, index)
    await replica.beginLayout()
    const members = { voters: [FIRST_NODE], learners: [] }
    // Other nodes receive the existing metadata as a snapshot.
    await this.#store!.saveIdentity(identity, new Map(), { index, term: 0, members, data: replica.readState() })
    this.#options.log.info('bootstrapped a cluster', identity)
    await this.#begin(replica, identity)
  }

  async #begin(replica: Replica, identity: NodeIdentity): Promise<void> {
    const store = this.#store!
    const { address } = this.#listener!
    const server = () => this.#server
    const stored = await store.load()
    const { dataDir } = this.#options
    this.#member = new Member({
      ...this.#options,
      identity,
      stored,
      store,
      replica,
      address,
      server,
      forgettingMs: FORGETTING_MS,
      connect: (sender) => new NodeClient(sender, this.#options),
      readRoom: async () => {
        const { bavail, bsize } = await statfs(dataDir)
        return bavail * bsize
      },
    })
  }

  async #join(replica: Replica): Promise<void> {
    const { join, log, storage = 'parquet' } = this.#options
    const { address } = this.#listener!
    const client = new NodeClient(() => newcomerAt(address), this.#options)
    this.#client = client
    this.#isNew = true
    const onWait = (reason: string): void => {
      this.#obstacle = reason
    }
    const found = await findCluster({ client, address, join, storage, isClosed: () => this.#isClosed, log, onWait })
    this.#isNew = false
    if (found === 'founder') await this.#found(replica)
    else if (found !== null) {
      const identity = { cluster: found.cluster, node: found.node }
      await replica.beginLayout(found.layout)
      await this.#store!.saveIdentity(identity, new Map(found.addresses), null)
      log.info('joined the cluster', identity)
      await this.#begin(replica, identity)
    }
    this.#client = null
    await client.close()
  }
}
