/**
 * Reads the logs of the other nodes, each in a loop of its own, and stores their records here. The next request for a log
 * tells its owner that everything before is on this node's disk.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { SerialQueue } from '../engine/domain/work/serial-queue.js'
import { HyperbyteError, type Replica } from '../engine/index.js'
import type { Condition } from './condition.js'
import { sourcesOf } from './node/pull-plan.js'
import { CONTACT_MS, nodesNeeded } from './node/write-acks.js'
import type { Members, NodeId } from './raft/messages.js'
import type { NodeClient } from './transport/node-client.js'
import { reasonOfTls } from './transport/node-tls.js'
import type { LogAnswer, LogRequest, Peer } from './transport/requests.js'

const PIECE_BYTES_MAX = 8 * 2 ** 20
/** How long a node without new records waits before it says so. */
const WAIT_MS = 1500
const RETRY_MS = 250
/** Another node may have kept more of a log, or come back. */
const CUT_RETRY_MS = 1000
/** A node that is silent for this long is away, and the others are asked for what they have of its log. */
const SILENCE_MS_MAX = 5000
/** A change of databases that takes longer to arrive is waited for in the next request. */
const SCHEMA_MS_MAX = 2000
const NS_PER_MS = 1_000_000n

export interface PullParts {
  readonly id: NodeId
  readonly replica: Replica
  readonly client: NodeClient
  /** Changes with `appliedIndex`. */
  readonly condition: Condition
  readonly appliedIndex: () => number
  /** False while this node's own log must not grow. Changes with `condition`. */
  readonly mayStore: () => boolean
  readonly nowMs: () => number
  /** Null while nobody has told where the node is. */
  readonly peerOf: (node: NodeId) => Peer | null
  /** Nobody listens where the node did. */
  readonly onGone: (node: NodeId) => void
  readonly onFault: (action: string, error: unknown) => void
}

/** What an answer has left of a log. */
interface Rest {
  /** So many records; null when the asked node no longer has those that come next. */
  readonly left: bigint | null
  /** The asked node gets no more of them. */
  readonly isFinal: boolean
}

export class LogPuller {
  readonly #parts: PullParts
  readonly #loops = new Map<NodeId, Promise<void>>()
  #members: Members = { voters: [], learners: [] }
  /** Removed nodes of whose log nobody has more than this one. */
  readonly #inherited = new Set<NodeId>()
  /** Nodes whose records may still come from themselves. */
  readonly #direct = new Set<NodeId>()
  readonly #unread = new Map<NodeId, bigint>()
  readonly #cut = new Set<NodeId>()
  readonly #refusals = new Map<NodeId, string>()
  readonly #settled = new Map<NodeId, number>()
  /** This node had all that each node had written until then. */
  readonly #currentMs = new Map<NodeId, number>()
  readonly #unansweredSinceMs = new Map<NodeId, number>()
  readonly #fetches = new Map<NodeId, Promise<void>>()
  /** Records of a log may come from two nodes at once, and are stored in their order. */
  readonly #storing = new Map<NodeId, SerialQueue>()
  #isClosed = false

  constructor(parts: PullParts) {
    this.#parts = parts
  }

  /** Records of each node's log that were left at its last answer. */
  get unread(): ReadonlyMap<NodeId, bigint> {
    return this.#unread
  }

  /** This node has all records of each node whose writer had not applied the Raft log up to there. */
  get settled(): ReadonlyMap<NodeId, number> {
    return this.#settled
  }

  /** How old the oldest record is that this node may lack of `node`; null = nothing was heard of it since this node started. */
  msBehind(node: NodeId): number | null {
    const currentMs = this.#currentMs.get(node)
    return currentMs === undefined ? null : this.#parts.nowMs() - currentMs
  }

  /** Nodes that no longer have the part of their log that this one lacks. */
  get cut(): ReadonlySet<NodeId> {
    return this.#cut
  }

  /** Why nodes do not answer. Those that are only silent are not in it. */
  get refusals(): ReadonlyMap<NodeId, string> {
    return this.#refusals
  }

  /** Whether `node` was removed, and all that it had sent to this one is stored. */
  hasLeft(node: NodeId): boolean {
    return this.#members.removed?.includes(node) === true && !this.#direct.has(node)
  }

  get #sources(): NodeId[] {
    return sourcesOf(this.#members, this.#parts.id)
  }

  /** Nodes of which records may still come. */
  get #origins(): NodeId[] {
    const { removed = [] } = this.#members
    return [...this.#sources, ...removed.filter((node) => !this.#inherited.has(node))]
  }

  /** Begins to read the logs of new members, and what these have of the logs of removed ones. */
  follow(members: Members): void {
    if (this.#isClosed) return
    this.#members = members
    for (const node of this.#origins) {
      if (!this.#loops.has(node)) this.#loops.set(node, this.#read(node))
    }
  }

  /** Whether the node answers calls. It may call this one all the same: a firewall can close one direction. */
  canReach(node: NodeId): boolean {
    const sinceMs = this.#unansweredSinceMs.get(node)
    return sinceMs === undefined || this.#parts.nowMs() - sinceMs < CONTACT_MS
  }

  /** Asks `holder` at once for what it has of the log of `origin`. The loop of `origin` does that only after a long silence. */
  fetch(origin: NodeId, holder: NodeId): void {
    const { id, peerOf } = this.#parts
    const peer = peerOf(holder)
    if (origin === id || peer === null || this.#isClosed || this.#fetches.has(origin)) return
    const end = (): void => void this.#fetches.delete(origin)
    this.#fetches.set(origin, this.#readPiece(peer, origin).then(end, end))
  }

  /** The client has to be closed before: it ends requests that wait for records. */
  async close(): Promise<void> {
    this.#isClosed = true
    await Promise.all([...this.#loops.values(), ...this.#fetches.values()])
  }

  /** A new leader may take back a change of members. So a node can leave the list and come back, with or without a removal. */
  async #read(node: NodeId): Promise<void> {
    do {
      if (this.#sources.includes(node)) await this.#readMember(node)
      else await this.#readRemoved(node)
    } while (!this.#isClosed && this.#origins.includes(node))
    this.#cut.delete(node)
    this.#loops.delete(node)
  }

  async #readMember(node: NodeId): Promise<void> {
    const { nowMs, peerOf, onFault } = this.#parts
    let lastFault = ''
    let heardMs = nowMs()
    this.#direct.add(node)
    this.#inherited.delete(node)
    this.#settled.delete(node)
    this.#unread.delete(node)
    while (!this.#isClosed && this.#sources.includes(node)) {
      try {
        const peer = peerOf(node)
        if (peer === null) await sleep(RETRY_MS)
        else {
          const { left } = await this.#readPiece(peer, node)
          heardMs = nowMs()
          if (left !== null) {
            this.#unread.set(node, left)
            this.#cut.delete(node)
          } else {
            this.#cut.add(node)
            await sleep(CUT_RETRY_MS)
            await this.#readElsewhere(node, true)
          }
        }
        lastFault = ''
      } catch (error) {
        // A node that is away is no news each time, nor is another time in the same sentence.
        const fault = (error as Error).message.replace(/\d+/g, '')
        if (fault !== lastFault && !this.#isClosed) onFault(`read the log of node ${node}; trying again`, error)
        lastFault = fault
        if ((error as NodeJS.ErrnoException).code === 'ECONNREFUSED') this.#parts.onGone(node)
        await sleep(RETRY_MS)
        const isAway = nowMs() - heardMs > SILENCE_MS_MAX
        // What only that node has, nobody can read now.
        if (isAway) await this.#readElsewhere(node, false)
      }
    }
    this.#direct.delete(node)
  }

  async #readRemoved(node: NodeId): Promise<void> {
    if (!(await this.#readElsewhere(node, false))) return await sleep(RETRY_MS)
    this.#unread.set(node, 0n)
    this.#inherited.add(node)
    this.#settled.set(node, Number.POSITIVE_INFINITY)
  }

  /**
   * What a node had given to only one other before it failed, or has cut before others have, reaches all in this way.
   * Returns true when all others have answered, and none has more or will get more.
   */
  async #readElsewhere(node: NodeId, isThere: boolean): Promise<boolean> {
    const { id, replica, peerOf } = this.#parts
    const { voters } = this.#members
    const start = replica.positionOf(node)
    const others = this.#sources.filter((other) => other !== node)
    /** What each one that has answered still has. */
    const rests = new Map<NodeId, Rest>()
    for (const other of others) {
      const peer = this.#isClosed ? null : peerOf(other)
      // The loop of that node tells of its faults.
      const rest = peer === null ? undefined : await this.#readPiece(peer, node).catch(() => undefined)
      if (rest !== undefined) rests.set(other, rest)
    }
    const answers = [...rests.values()]
    const isDone = answers.every(({ left }) => left === 0n)
    // Otherwise only the node itself knows whether it still has what comes next.
    if (!isThere) {
      // Another node may be away for good. What a quorum has, one of so many nodes has.
      const heardCount = voters.filter((voter) => voter === id || rests.has(voter)).length
      if (isDone && heardCount + nodesNeeded(voters) > voters.length) this.#unread.set(node, 0n)
      if (answers.some(({ left }) => left === null) && replica.positionOf(node) === start) this.#cut.add(node)
      else this.#cut.delete(node)
    }
    return isDone && rests.size === others.length && answers.every(({ isFinal }) => isFinal)
  }

  async #readPiece(peer: Peer, origin: NodeId): Promise<Rest> {
    const { replica, condition, appliedIndex, mayStore, nowMs } = this.#parts
    const after = replica.positionOf(origin)
    const waitMs = peer.node === origin ? WAIT_MS : 0
    const answer = await this.#ask(peer, { origin, after, byteCountMax: PIECE_BYTES_MAX, waitMs })
    if (answer === null) return { left: null, isFinal: false }
    const rest = (position: bigint): Rest => ({
      left: answer.end > position ? answer.end - position : 0n,
      isFinal: answer.isFinal === true,
    })
    let currentMs = answer.through >= answer.end ? nowMs() : undefined
    if (answer.records.length > 0) {
      // First the databases that the records are for.
      if (!(await condition.wait(() => appliedIndex() >= answer.schema && mayStore(), SCHEMA_MS_MAX)))
        return rest(after)
      const queue = this.#storing.get(origin) ?? new SerialQueue()
      this.#storing.set(origin, queue)
      const stamp = await queue.run(() => replica.applyLog(origin, answer.records))
      currentMs ??= nowMs() - Number((replica.clock - stamp) / NS_PER_MS)
    }
    if (peer.node === origin && currentMs !== undefined) this.#currentMs.set(origin, currentMs)
    replica.passLog(origin, answer.through)
    if (answer.settledIndex > 0) this.#settled.set(origin, answer.settledIndex)
    condition.changed()
    return rest(answer.through)
  }

  async #ask(peer: Peer, request: LogRequest): Promise<LogAnswer | null> {
    let refusal: string | null = null
    if (!this.#unansweredSinceMs.has(peer.node)) this.#unansweredSinceMs.set(peer.node, this.#parts.nowMs())
    try {
      const answer = await this.#parts.client.readLog(peer, request)
      this.#unansweredSinceMs.delete(peer.node)
      return answer
    } catch (error) {
      if (error instanceof HyperbyteError || reasonOfTls(error) !== null) refusal = (error as Error).message
      throw error
    } finally {
      if (refusal === null) this.#refusals.delete(peer.node)
      else this.#refusals.set(peer.node, refusal)
    }
  }
}
