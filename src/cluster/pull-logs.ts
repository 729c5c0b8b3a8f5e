/**
 * Reads the logs of the other nodes, each in a loop of its own, and stores their records here. The next request for a log
 * tells its owner that everything before is on this node's disk.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { HyperbyteError, type Replica } from '../engine/index.js'
import type { Condition } from './condition.js'
import { sourcesOf } from './node/pull-plan.js'
import { nodesNeeded } from './node/write-acks.js'
import type { Members, NodeId } from './raft/messages.js'
import type { NodeClient } from './transport/node-client.js'
import { reasonOfTls } from './transport/node-tls.js'
import { BACKUP_VERSION, type Holdings, type LogAnswer, type LogRequest, type Peer } from './transport/requests.js'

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
const CATCH_UP_MS_MAX = 3000
const NS_PER_MS = 1_000_000n

export interface PullParts {
  readonly id: NodeId
  readonly replica: Replica
  readonly client: NodeClient
  /** Changes with `appliedIndex`. */
  readonly condition: Condition
  readonly appliedIndex: () => number
  /** Of this node's Raft log. */
  readonly lastIndex: () => number
  /** False while this node's own log must not grow. Changes with `condition`. */
  readonly mayStore: () => boolean
  readonly nowMs: () => number
  /** Null while nobody has told where the node is. */
  readonly peerOf: (node: NodeId) => Peer | null
  /** Nobody listens where the node did. */
  readonly onGone: (node: NodeId) => void
  readonly onFault: (action: string, error: unknown) => void
}

export interface CatchUp {
  /** False: it took too long. */
  readonly isComplete: boolean
  /** Those that did not say what they have. */
  readonly silent: readonly NodeId[]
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

  /** Resolves when this node has what these nodes have now: changes, their records, and those of others. Or after `msMax`. */
  async catchUp(nodes: readonly NodeId[], msMax = CATCH_UP_MS_MAX): Promise<CatchUp> {
    const { id, replica, condition, appliedIndex, lastIndex, peerOf } = this.#parts
    const holdings = await Promise.all(
      nodes.map(async (node) => {
        const peer = peerOf(node)
        return peer && (await this.#askHoldings(peer).catch(() => null))
      }),
    )
    const known = holdings.filter((each) => each !== null)
    const positions = known.flatMap((each) => each.positions).filter(([node]) => node !== id)
    const index = Math.max(lastIndex(), ...known.map((each) => each.lastIndex))
    const hasAll = (): boolean =>
      appliedIndex() >= index && positions.every(([node, position]) => replica.positionOf(node) >= position)
    return { isComplete: await condition.wait(hasAll, msMax), silent: nodes.filter((_, i) => holdings[i] === null) }
  }

  /** A member of the version before can only say where its own log ends. */
  async #askHoldings(peer: Peer): Promise<Holdings> {
    const { replica, client } = this.#parts
    if (replica.level >= BACKUP_VERSION) return await client.readHoldings(peer)
    const request = { origin: peer.node, after: replica.positionOf(peer.node), byteCountMax: 0, waitMs: 0 }
    const answer = await client.readLog(peer, request)
    return { positions: answer === null ? [] : [[peer.node, answer.end]], lastIndex: 0 }
  }

  /** The client has to be closed before: it ends requests that wait for records. */
  async close(): Promise<void> {
    this.#isClosed = true
    await Promise.all(this.#loops.values())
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
      const stamp = await replica.applyLog(origin, answer.records)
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
    try {
      return await this.#parts.client.readLog(peer, request)
    } catch (error) {
      if (error instanceof HyperbyteError || reasonOfTls(error) !== null) refusal = (error as Error).message
      throw error
    } finally {
      if (refusal === null) this.#refusals.delete(peer.node)
      else this.#refusals.set(peer.node, refusal)
    }
  }
}
