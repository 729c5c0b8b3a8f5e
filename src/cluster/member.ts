/** A cluster member. It forwards metadata changes to the leader, waits for writes to replicate, and serves its peers' requests. */

import type { ClusterDiff, NodeServer, RepairOutcome } from '../client/documents/cluster-documents.ts'
import {
  type AskedConsistency,
  type CatchUpScope,
  type Consensus,
  type Consistency,
  type EngineLog,
  HyperbyteError,
  isOfRepair,
  type MetaCommand,
  type PauseStep,
  parseJson,
  printJson,
  type QueryNeeds,
  type Replica,
  rowsRemovedBy,
} from '../engine/index.ts'
import { ShardAdoption } from './adopt-shards.ts'
import { agreedTimeNs } from './agreed-time.ts'
import { NodeAnswers } from './answer-nodes.ts'
import { CatchUp } from './catch-up.ts'
import { ClusterChanges } from './cluster-changes.ts'
import { ClusterLevel } from './cluster-level.ts'
import { ClusterView } from './cluster-view.ts'
import { NodeComparison } from './compare-nodes.ts'
import { ConditionVariable } from './condition.ts'
import { Departures } from './departures.ts'
import { Forgetting } from './forget-removals.ts'
import { Gate, type GateSettings } from './gate.ts'
import type { ClusterFacts } from './node/describe-cluster.ts'
import { sourcesOf } from './node/pull-plan.ts'
import { nodesNeeded, WriteAcks } from './node/write-acks.ts'
import { Outbox } from './outbox.ts'
import { pauseNodes } from './pause-nodes.ts'
import { PeerBook } from './peer-book.ts'
import { Promotion } from './promotion.ts'
import { Proofs } from './proofs.ts'
import { LogPuller } from './pull-logs.ts'
import type { Entry, Members, NodeId } from './raft/messages.ts'
import type { NodeIdentity, RaftStore, StoredNode } from './raft/raft-store.ts'
import { ClaimRelease } from './release-claims.ts'
import { RaftRunner } from './run-raft.ts'
import { SettledChanges } from './settled-changes.ts'
import type { NodeClient } from './transport/node-client.ts'
import { OLDEST_VERSION, type Peer, PROTOCOL_VERSION, type Sender, type StorageEngine } from './transport/requests.ts'

/** Telegraf times out after 5 s. */
const WRITE_MS_MAX = 4000
/** On shutdown, a node waits this long for its peers to replicate its WAL. Docker kills a process after 10 s. */
const STOP_MS_MAX = 5000
const ACK_WAIT_MS = 60_000
const REWRITE_RETRY_MS = 1000
const INTRODUCE_MS = 1000

export interface MemberSettings extends GateSettings {
  /** The name that this node tells the others. Absent: they name it after its address. */
  readonly name?: string | undefined
  /** The default for queries. */
  readonly readConsistency: Consistency
  /** The time between comparisons with the peers; 0 = none. */
  readonly intervalMs: number
  readonly isSelfRepairing: boolean
  /** Absent: `parquet`. */
  readonly storage?: StorageEngine
}

export interface MemberDependencies extends MemberSettings {
  readonly identity: NodeIdentity
  readonly stored: StoredNode
  readonly store: Pick<RaftStore, 'save' | 'saveAddresses'>
  readonly replica: Replica
  /** This node's advertised address. */
  readonly address: string
  /** Creates the client for peers. Each request carries the result of `sender`. */
  readonly connect: (sender: () => Sender) => NodeClient
  readonly version: string
  /** The newest protocol version that this node supports. It defaults to `PROTOCOL_VERSION`. */
  readonly protocolVersion?: number
  readonly dataDir: string
  /** Returns the free disk space in bytes. */
  readonly readRoom: () => Promise<number>
  /** The size at which the Raft log is compacted. See run-raft.ts for the default. */
  readonly raftLogBytesMax?: number
  /** The minimum time between garbage collections of removals. */
  readonly forgettingMs: number
  /** Returns null until the HTTP server listens. */
  readonly server: () => NodeServer | null
  readonly log: EngineLog
  readonly nowMs: () => number
  readonly random: () => number
}

export class Member implements Consensus {
  /** Handles the peers' requests. */
  readonly answers: NodeAnswers
  readonly settled: SettledChanges
  readonly #deps: MemberDependencies
  readonly #id: NodeId
  readonly #peers: PeerBook
  readonly #condition = new ConditionVariable()
  readonly #client: NodeClient
  readonly #acks: WriteAcks
  readonly #raft: RaftRunner
  readonly #puller: LogPuller
  readonly #adoption: ShardAdoption
  readonly #comparison: NodeComparison
  readonly #outbox: Outbox
  readonly #changes: ClusterChanges
  readonly #gate: Gate
  readonly #departures: Departures
  readonly #view: ClusterView
  readonly #promotion: Promotion
  readonly #forgetting: Forgetting
  readonly #level: ClusterLevel
  readonly #proofs: Proofs
  readonly #claimRelease: ClaimRelease
  readonly #rewriting: Promise<void>
  readonly #startedMs: number
  #toldIndex = 0

  constructor(deps: MemberDependencies) {
    const { identity, stored, store, replica, nowMs } = deps
    this.#deps = deps
    this.#id = identity.node
    this.#startedMs = nowMs()
    this.#peers = new PeerBook(store, stored.addresses)
    this.#acks = new WriteAcks(this.#id)
    this.#client = deps.connect(() => this.#sender())
    const peerOf = (node: NodeId): Peer | null => this.#peers.peerOf(node)
    const isInContact = (node: NodeId): boolean => this.#isInContact(node)
    const onFault = (action: string, error: unknown): void => this.#logFault(action, error)
    this.#raft = this.#makeRaft()
    const client = this.#client
    const shared = {
      id: this.#id,
      client,
      condition: this.#condition,
      appliedIndex: () => this.#raft.appliedIndex,
      peerOf,
    }
    const onGone = (node: NodeId): void => this.#raft.take({ kind: 'gone', node })
    const mayStore = (): boolean => this.#mayStore()
    this.#puller = new LogPuller({ ...shared, replica, mayStore, nowMs, onGone, onFault })
    const canReach = (node: NodeId): boolean => this.#puller.canReach(node)
    this.#outbox = new Outbox({
      client: this.#client,
      peerOf,
      onAnswer: (message) => this.#raft.take({ kind: 'message', message }),
      onSnapshotSent: (to) => this.#raft.take({ kind: 'snapshot-sent', to }),
    })
    this.#changes = new ClusterChanges({
      ...shared,
      raft: this.#raft,
      nowMs,
      isInContact,
      canVote: (node) => node === this.#id || this.#acks.isHeard(node, nowMs()),
      hasApplied: (node, index) => this.#peers.hasApplied(node, index),
      awaitSpread: (voters) => this.#proofs.awaitSpread(voters),
    })
    const { core } = this.#raft
    this.settled = new SettledChanges({ id: this.#id, core, replica, puller: this.#puller, peers: this.#peers })
    this.#gate = this.#makeGate()
    const sources = {
      voters: () => core.members.voters,
      // Peers that wait for files count too: two nodes may each have what the other lacks.
      peers: () =>
        core.members.voters.filter((node) => node !== this.#id && this.#acks.isHeard(node, nowMs())).map(peerOf),
      members: () => core.members,
    }
    this.#adoption = new ShardAdoption({ ...deps, ...shared, ...sources, puller: this.#puller })
    this.#comparison = new NodeComparison({
      ...deps,
      ...shared,
      ...sources,
      adoption: this.#adoption,
    })
    const gate = this.#gate
    const handOver = (timeoutMs: number): Promise<boolean> => this.#handOver(timeoutMs)
    const changes = this.#changes
    this.#departures = new Departures({ id: this.#id, core, client, changes, gate, isInContact, peerOf, handOver })
    this.#view = this.#makeView()
    this.answers = this.#makeAnswers()
    this.#promotion = new Promotion({ ...shared, address: deps.address, core, puller: this.#puller })
    this.#forgetting = new Forgetting({
      core,
      changes,
      countRemovals: (index) => replica.countRemovals(index),
      settledIndex: () => this.settled.indexEverywhere(),
      restMs: deps.forgettingMs,
      nowMs,
      onFault,
    })
    const versionOf = (node: NodeId): number => {
      if (node === this.#id) return deps.protocolVersion ?? PROTOCOL_VERSION
      return isInContact(node) ? this.#peers.versionOf(node) : OLDEST_VERSION
    }
    this.#level = new ClusterLevel({ core, replica, changes, versionOf, onFault })
    const catchUp = new CatchUp({ ...shared, core, replica, puller: this.#puller, nowMs })
    this.#proofs = new Proofs({ ...shared, core, replica, catchUp, canReach, nowMs })
    this.#claimRelease = new ClaimRelease({ id: this.#id, core, replica, catchUp, changes, canReach, onFault })
    replica.watchLog(() => {
      this.#acks.grow(replica.sharedEnd, nowMs())
      this.#condition.changed()
    })
    this.#look()
    void this.#waitForMajority()
    void this.#introduce()
    this.#rewriting = this.#rewriteLateRows()
  }

  #makeRaft(): RaftRunner {
    const { store, stored, replica, raftLogBytesMax, nowMs, random } = this.#deps
    return new RaftRunner({
      id: this.#id,
      store,
      stored,
      appliedIndex: replica.appliedIndex,
      ...(raftLogBytesMax !== undefined && { logBytesMax: raftLogBytesMax }),
      nowMs,
      random,
      send: (messages) => this.#outbox.send(messages),
      apply: (entry) => this.#apply(entry),
      readState: () => replica.readState(),
      takeState: (state, index) => replica.takeState(state, index),
      onChange: () => this.#look(),
      onFault: (action, error) => this.#logFault(action, error),
    })
  }

  #makeGate(): Gate {
    const { replica, nowMs } = this.#deps
    return new Gate({
      ...this.#deps,
      id: this.#id,
      members: () => this.#raft.core.members,
      isInContact: (node) => this.#isInContact(node),
      canReach: (node) => this.#puller.canReach(node),
      leaderOf: (node) => this.#peers.leaderOf(node),
      msWithoutLeader: () => nowMs() - this.#raft.currentMs,
      clockAheadMs: (node) => replica.wallClockMs - (this.#peers.wallClockMsOf(node, nowMs()) ?? replica.wallClockMs),
      needsFiles: () => this.#puller.cut.size > 0,
      hasLostRecords: () => this.#adoption.isRefilling,
      msBehind: (node) => this.#puller.msBehind(node),
      copiedPercent: () => this.#adoption.percent,
    })
  }

  #makeView(): ClusterView {
    return new ClusterView({
      ...this.#deps,
      raft: this.#raft,
      client: this.#client,
      peerOf: (node) => this.#peers.peerOf(node),
      facts: () => this.#facts(),
      copiedPercent: () => this.#adoption.percent,
      fault: () => this.#gate.fault,
      differences: () => this.#comparison.differences,
    })
  }

  #makeAnswers(): NodeAnswers {
    return new NodeAnswers({
      ...this.#deps,
      raft: this.#raft,
      peers: this.#peers,
      acks: this.#acks,
      condition: this.#condition,
      gate: this.#gate,
      outbox: this.#outbox,
      changes: this.#changes,
      departures: this.#departures,
      clusterView: this.#view,
      comparison: this.#comparison,
      puller: this.#puller,
      onFault: (action, error) => this.#logFault(action, error),
    })
  }

  /** See late-writes.ts. Runs until the node closes. */
  async #rewriteLateRows(): Promise<void> {
    const { lateWrites } = this.#deps.replica
    let lastFault = ''
    while (!this.#condition.isClosed) {
      if (!(await this.#condition.wait(() => lateWrites.isDue, ACK_WAIT_MS))) continue
      try {
        await lateWrites.rewrite(() => this.#condition.isClosed)
        lastFault = ''
      } catch (error) {
        const fault = (error as Error).message
        if (fault !== lastFault && !this.#condition.isClosed) this.#logFault('keep late writes; trying again', error)
        lastFault = fault
        await this.#condition.wait(() => false, REWRITE_RETRY_MS)
      }
      this.#condition.changed()
    }
  }

  /**
   * A new node knows no configuration until the leader sends it entries. The leader that admitted it may have stepped down, and the
   * next may not know its address. So the node announces itself to every peer that it knows.
   */
  async #introduce(): Promise<void> {
    const isKnown = (): boolean => this.#members.voters.length > 0
    while (!isKnown() && !this.#condition.isClosed) {
      for (const node of this.#peers.addresses.keys()) if (node !== this.#id) this.#outbox.deliver(node, [])
      await this.#condition.wait(isKnown, INTRODUCE_MS)
    }
  }

  /**
   * A node whose directory was rolled back has forgotten its votes. Peers that replicated its WAL know how long it was, and report a
   * shorter one. So the node votes only after a majority, including itself, has requested its WAL.
   */
  async #waitForMajority(): Promise<void> {
    const hasAcknowledged = (node: NodeId): boolean => node === this.#id || this.#acks.positionOf(node) !== null
    const hasMajority = (): boolean => {
      const { voters } = this.#members
      return voters.filter(hasAcknowledged).length >= nodesNeeded(voters)
    }
    while (!this.#condition.isClosed) {
      if (await this.#condition.wait(hasMajority, ACK_WAIT_MS)) return this.#raft.allowVote()
    }
  }

  /**
   * Peers detect a rolled-back directory by a WAL that is shorter than they remember. Received records would lengthen the WAL and hide
   * that. So the node stores none until another voter has requested its WAL.
   */
  #mayStore(): boolean {
    if (this.#gate.fault !== null) return false
    const others = this.#members.voters.filter((node) => node !== this.#id)
    return others.length === 0 || others.some((node) => this.#acks.positionOf(node) !== null)
  }

  /** Waits until the nodes in contact have this node's WAL, so that no write is unavailable while it is down. */
  async close(): Promise<void> {
    await this.#handOver(STOP_MS_MAX)
    this.#forgetting.close()
    this.#claimRelease.close()
    const adopting = this.#adoption.close()
    const comparing = this.#comparison.close()
    const promotion = this.#promotion.close()
    this.#condition.close()
    await this.#raft.close()
    const reading = this.#puller.close()
    await this.#client.close()
    await reading
    await this.#rewriting
    await adopting
    await comparing
    this.answers.close()
    await promotion
  }

  /** Resolves to true when the nodes in contact have this node's whole WAL, and to false after `timeoutMs`. */
  #handOver(timeoutMs: number): Promise<boolean> {
    const { replica } = this.#deps
    const hasLog = (id: NodeId): boolean => (this.#acks.positionOf(id) ?? 0n) >= replica.sharedEnd
    const others = (): NodeId[] => sourcesOf(this.#members, this.#id).filter((id) => this.#isInContact(id))
    const isOver = (): boolean => others().every(hasLog) && (others().length === 0 || !replica.lateWrites.isDue)
    return this.#condition.wait(isOver, timeoutMs)
  }

  get #members(): Members {
    return this.#raft.core.members
  }

  #isInContact(node: NodeId): boolean {
    return this.#acks.isInContact(node, this.#deps.nowMs())
  }

  // The engine calls these methods.

  get node(): NodeId {
    return this.#id
  }

  get isLeader(): boolean {
    return this.#raft.core.role === 'leader'
  }

  get voters(): readonly NodeId[] {
    return this.#members.voters
  }

  get readConsistency(): Consistency {
    return this.#deps.readConsistency
  }

  async change(command: MetaCommand, purpose = 'this change'): Promise<void> {
    const isBounded = rowsRemovedBy(command) !== null && !isOfRepair(command)
    if (isBounded) this.#gate.checkClock()
    const complete = isBounded ? { ...command, bounds: await this.#proofs.readBounds() } : command
    await this.#changes.make(printJson(complete), purpose, command.kind === 'claim-types')
  }

  catchUp(scope: CatchUpScope, purpose: string): Promise<readonly NodeId[]> {
    return this.#proofs.catchUp(scope, purpose)
  }

  async readTimeNs(): Promise<bigint | null> {
    const { views } = await this.#view.document()
    const appliedIndex = (): number => this.#raft.appliedIndex
    return await agreedTimeNs({ voters: this.#members.voters, views, condition: this.#condition, appliedIndex })
  }

  /** See `ClusterControl`. */
  async gather(): Promise<readonly NodeId[]> {
    this.#gate.checkQuery()
    return await this.#proofs.gather()
  }

  /** See `ClusterControl`. */
  pauseWrites(step: PauseStep): Promise<void> {
    const isPresent = (node: NodeId) => node === this.#id || (this.#isInContact(node) && this.#puller.canReach(node))
    const voters = this.#members.voters.filter((node) => !step.sparesAbsent || isPresent(node))
    return pauseNodes(step, {
      id: this.#id,
      voters,
      replica: this.#deps.replica,
      peers: this.#peers,
      client: this.#client,
    })
  }

  checkQuery(needs?: QueryNeeds): void {
    this.#gate.checkQuery(needs)
  }

  /** Throws the reason why this node is not ready. */
  checkReady(use: 'writes' | 'queries'): void {
    if (use === 'writes') this.#gate.checkWrite()
    else this.#gate.checkQuery()
    this.#gate.checkCurrent()
    if (use === 'writes') this.#gate.checkLeader()
    else if (this.readConsistency !== 'one') this.#gate.checkQuorum()
  }

  get mayLackChanges(): boolean {
    return this.#gate.mayLackChanges
  }

  /** The maximum age of a change or row that this node may lack. Before the first leader, it counts from the node's start. */
  get msStale(): number {
    return Math.min(this.#gate.msStale, this.#deps.nowMs() - this.#startedMs)
  }

  checkWrite(asked?: AskedConsistency): Consistency {
    return this.#gate.checkWrite(asked)
  }

  async learnChanges(): Promise<void> {
    if (await this.#hasLearned()) return
    throw new HyperbyteError(
      'unavailable',
      `node ${this.#id} has not received the latest metadata changes from the other nodes; try again, or use another node`,
    )
  }

  /** Waits for the highest applied index that any peer has reported so far; false on timeout. */
  async #hasLearned(): Promise<boolean> {
    const index = this.#peers.highestApplied
    return await this.#condition.wait(() => this.#raft.appliedIndex >= index, WRITE_MS_MAX)
  }

  /** Resolves when this node has the cluster's databases, users and privileges. */
  async learnNames(): Promise<void> {
    const isRemoved = (): boolean => this.#gate.exclusion === 'removed'
    if (this.#members.voters.includes(this.#id) && !isRemoved() && this.#gate.fault === null) {
      await this.catchUp('metadata', 'a check of databases and users').catch((error) => {
        if (!isRemoved()) throw error
      })
    }
    this.#gate.checkQuery({ needsRows: false })
  }

  async confirm(sequence: bigint, consistency: Consistency): Promise<void> {
    const holders = (): number => this.#acks.countHolders(this.#members.voters, sequence)
    const needed = (): number => nodesNeeded(this.#members.voters, consistency)
    if (!(await this.#condition.wait(() => holders() >= needed(), WRITE_MS_MAX))) {
      throw new HyperbyteError(
        'write-timeout',
        `timeout: stored on ${holders()} of the ${needed()} nodes that the write needs`,
      )
    }
    if (await this.#hasLearned()) return
    throw new HyperbyteError(
      'write-timeout',
      'timeout: the points are stored, but this node has not received the latest metadata changes from the other nodes',
    )
  }

  // Operators call these methods.

  get view(): ClusterView {
    return this.#view
  }

  takeOut(node: NodeId, isForced: boolean): Promise<void> {
    return this.#departures.remove(node, isForced)
  }

  /** Compares and repairs `node`, or all nodes in turn. */
  async repair(node: NodeId | null, from: NodeId | null): Promise<readonly RepairOutcome[]> {
    const outcomes: RepairOutcome[] = []
    for (const each of node === null ? this.#members.voters : [node]) {
      const peer = this.#peers.peerOf(each)
      if (each === this.#id) outcomes.push(await this.#comparison.repair(from))
      else if (peer === null || !this.#isInContact(each))
        throw new HyperbyteError('conflict', `node ${each} is unreachable`)
      else outcomes.push(await this.#client.repair(peer, { from }))
    }
    return outcomes
  }

  diff(nodes: readonly NodeId[]): Promise<ClusterDiff> {
    return this.#comparison.diff(nodes)
  }

  #facts(): ClusterFacts {
    const { identity, address, writeConsistency, nowMs } = this.#deps
    return {
      ...identity,
      writeConsistency,
      core: this.#raft.core,
      addresses: new Map([...this.#peers.addresses, [this.#id, address]]),
      nameOf: (node) => (node === this.#id ? this.#deps.name : this.#peers.nameOf(node)),
      acks: this.#acks,
      refusals: this.#puller.refusals,
      canReach: (node) => this.#puller.canReach(node),
      exclusion: this.#gate.exclusion,
      nowMs: nowMs(),
    }
  }

  // The node runs these in the background.

  async #apply(entry: Entry): Promise<void> {
    if (entry.kind !== 'change') return
    await this.#deps.replica.applyChange(parseJson(entry.data) as MetaCommand, entry.index)
  }

  /** The leader waits for this node's applied index before it responds. Every request carries it, so this sends one immediately. */
  #tellApplied(): void {
    const { leader } = this.#raft.core
    if (leader === null || this.#toldIndex >= this.#raft.appliedIndex) return
    this.#toldIndex = this.#raft.appliedIndex
    if (leader !== this.#id) this.#outbox.deliver(leader, [])
  }

  #look(): void {
    this.#condition.changed()
    this.#tellApplied()
    this.#view.noteLeader()
    this.#puller.follow(this.#membersAndNewcomers())
    this.#promotion.look()
    this.#level.look()
  }

  /**
   * A node may have joined while this one was down. It votes only once enough peers replicate its WAL, and without its vote there may be
   * no leader to send this node the new configuration.
   */
  #membersAndNewcomers(): Members {
    const members = this.#members
    const { voters, learners, removed = [] } = members
    const last = Math.max(this.#id, ...voters, ...learners, ...removed)
    const newcomers = [...this.#peers.addresses.keys()].filter((node) => node > last && this.#isInContact(node))
    return newcomers.length === 0 || voters.length === 0
      ? members
      : { ...members, learners: [...learners, ...newcomers] }
  }

  #sender(): Sender {
    const { identity, address, replica } = this.#deps
    const { appliedIndex } = this.#raft
    return {
      cluster: identity.cluster,
      node: this.#id,
      address,
      name: this.#deps.name,
      appliedIndex,
      settledIndex: this.settled.indexHere(),
      clock: replica.clock,
      wallClockMs: Math.round(replica.wallClockMs),
      leader: this.#raft.core.leader ?? 0,
      version: this.#deps.protocolVersion ?? PROTOCOL_VERSION,
      level: Math.max(replica.level, OLDEST_VERSION),
    }
  }

  #logFault(action: string, error: unknown): void {
    // Peers respond with `forbidden` only to a removed node.
    if (error instanceof HyperbyteError && error.code === 'forbidden') {
      this.#gate.noteRemoval()
      this.#condition.changed()
    } else this.#deps.log.warn(`could not ${action}`, { error: error instanceof Error ? error.message : String(error) })
  }
}
