/**
 * Performs what the Raft core decides: writes and syncs, then sends, then applies. Events that come in meanwhile wait and
 * share the next sync. Applying has a queue of its own, so that a full disk does not keep heartbeats waiting.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { HyperbyteError } from '../engine/domain/errors.js'
import { SerialQueue } from '../engine/domain/work/serial-queue.js'
import type { Entry, Members, Message, NodeId, Proposal, Snapshot } from './raft/messages.js'
import {
  type ProposalPlace,
  type ProposalRefusal,
  RaftCore,
  type RaftEffects,
  type RaftEvent,
} from './raft/raft-core.js'
import { entryBytes } from './raft/raft-log.js'
import type { RaftStore, StoredNode } from './raft/raft-store.js'

const TICK_MS = 100
const MESSAGE_BYTES_MAX = 2 ** 20
/** The state of databases and users takes tens of KiB; 4 MiB of changes to it are some ten thousand statements. */
const LOG_BYTES_MAX = 4 * 2 ** 20
/** The disk refuses what all nodes have agreed on: this node tries again until it takes it. */
const RETRY_MS = 1000

export interface RaftParts {
  readonly id: NodeId
  readonly store: Pick<RaftStore, 'save'>
  readonly stored: StoredNode
  /** The engine has applied the log up to here. */
  readonly appliedIndex: number
  readonly nowMs: () => number
  readonly random: () => number
  readonly send: (messages: readonly Message[]) => void
  /** Throws an error that every node gets for this entry, or `no-space`: then it is called again. */
  readonly apply: (entry: Entry) => Promise<void>
  /** What all entries applied so far have made, as text. It replaces them when the log is too long. */
  readonly readState: () => string
  /** Replaces what was applied by the state of another node. A state that is there already changes nothing. */
  readonly takeState: (state: string, index: number) => Promise<void>
  /** Absent: 4 MiB. */
  readonly logBytesMax?: number
  /** Called after each step that has an effect. */
  readonly onChange: () => void
  readonly onFault: (action: string, error: unknown) => void
}

interface Waiting {
  readonly event: RaftEvent
  /** Of a change of members: the list that it was made from. */
  readonly basis?: Members
  readonly told: (result: ProposalPlace | ProposalRefusal | null) => void
}

/** What came of a proposal. */
export type Outcome =
  | { readonly kind: 'applied'; readonly index: number }
  /** Every node refuses it, with this error. */
  | { readonly kind: 'failed'; readonly index: number; readonly error: HyperbyteError }
  /** Another leader has put something else in its place. */
  | { readonly kind: 'replaced' }

export class RaftRunner {
  readonly core: RaftCore
  readonly #parts: RaftParts
  readonly #ticking: NodeJS.Timeout
  readonly #applying = new SerialQueue()
  #inbox: Waiting[] = []
  #working: Promise<void> | null = null
  #isClosed = false
  #appliedIndex: number
  #currentMs = Number.NEGATIVE_INFINITY
  /** Of the entries that were applied since the last snapshot. */
  #appliedBytes: number
  /** Proposals of this node by their index. */
  readonly #proposals = new Map<number, { readonly term: number; readonly end: (outcome: Outcome) => void }>()

  constructor(parts: RaftParts) {
    const { id, stored, appliedIndex, nowMs, random } = parts
    const { vote, snapshot, entries } = stored
    this.#parts = parts
    this.#appliedIndex = appliedIndex
    const applied = entries.filter(({ index }) => index <= appliedIndex)
    this.#appliedBytes = applied.reduce((sum, entry) => sum + entryBytes(entry), 0)
    this.core = new RaftCore({
      id,
      random,
      nowMs: nowMs(),
      vote,
      snapshot,
      entries,
      appliedIndex,
      mayVote: false,
      messageBytesMax: MESSAGE_BYTES_MAX,
    })
    // The node has stopped after it got this snapshot, and before the engine had it.
    if (snapshot.index > appliedIndex) void this.#applying.run(() => this.#takeState(snapshot))
    this.#ticking = setInterval(() => this.take({ kind: 'tick' }), TICK_MS)
  }

  get appliedIndex(): number {
    return this.#appliedIndex
  }

  /** The last moment at which this node heard a leader and had applied what that one had committed. Minus infinity = never. */
  get currentMs(): number {
    this.#noteCurrent()
    return this.#currentMs
  }

  #noteCurrent(): void {
    if (this.#appliedIndex >= this.core.commitIndex) this.#currentMs = this.core.ledMs
  }

  /** Call it when it is certain that the disk is not an older copy of this node's. Before that, it takes no part in elections. */
  allowVote(): void {
    this.take({ kind: 'vote-allowed' })
  }

  take(event: RaftEvent): void {
    this.#put({ event, told: () => {} })
  }

  /** Resolves when it is known what came of the proposal; that may take as long as there is no majority. */
  async propose(proposal: Proposal): Promise<Outcome | ProposalRefusal> {
    return await new Promise((resolve) => {
      const told = (place: ProposalPlace | ProposalRefusal | null): void => {
        if (place === null || typeof place === 'string') resolve(place ?? 'not-leader')
        else this.#proposals.set(place.index, { term: place.term, end: resolve })
      }
      this.#put({
        event: { kind: 'proposal', proposal },
        told,
        ...(proposal.kind === 'members' && { basis: this.core.members }),
      })
    })
  }

  async close(): Promise<void> {
    this.#isClosed = true
    clearInterval(this.#ticking)
    await this.#working
    await this.#applying.run(async () => {})
  }

  #put(waiting: Waiting): void {
    if (this.#isClosed) {
      waiting.told('not-leader')
      return
    }
    this.#inbox.push(waiting)
    this.#working ??= this.#work()
  }

  async #work(): Promise<void> {
    // Whatever comes in at the same moment shares a sync.
    await null
    while (this.#inbox.length > 0 && !this.#isClosed) {
      this.#noteCurrent()
      for (const { event, basis, told } of this.#inbox.splice(0)) {
        // Another change came first, and this one would undo it.
        if (basis !== undefined && basis !== this.core.members) told('changing-members')
        else told(this.core.step(event, this.#parts.nowMs()))
      }
      const { persist, send, restore, committed } = this.core.takeEffects()
      const isChanged = persist.vote !== null || persist.snapshot !== null || persist.entries.length > 0
      if (isChanged) {
        if (!(await this.#persist(persist, restore !== null))) break
      }
      if (send.length > 0) this.#parts.send(send)
      if (restore !== null) void this.#applying.run(() => this.#takeState(restore))
      for (const entry of committed) void this.#applying.run(() => this.#apply(entry))
      // Most ticks do nothing.
      if (send.length > 0 || isChanged) this.#parts.onChange()
    }
    this.#working = null
  }

  /** Until the disk takes it, this node says nothing. Returns false when the node is closed before. */
  async #persist(persist: RaftEffects['persist'], isReset: boolean): Promise<boolean> {
    const ended = await this.#repeat('write the Raft log', () => this.#parts.store.save(persist, isReset))
    return ended !== 'closed'
  }

  async #apply(entry: Entry): Promise<void> {
    const { index, term } = entry
    const error = await this.#repeat('apply a change that the cluster agreed on', () => this.#parts.apply(entry))
    if (error === 'closed') return
    this.#appliedIndex = index
    const proposal = this.#proposals.get(index)
    this.#proposals.delete(index)
    if (proposal?.term !== term) proposal?.end({ kind: 'replaced' })
    else proposal.end(error === null ? { kind: 'applied', index } : { kind: 'failed', index, error })
    this.#appliedBytes += entryBytes(entry)
    if (this.#appliedBytes > (this.#parts.logBytesMax ?? LOG_BYTES_MAX)) this.#compact()
    this.#parts.onChange()
  }

  #compact(): void {
    this.#appliedBytes = 0
    this.take({ kind: 'compaction', index: this.#appliedIndex, data: this.#parts.readState() })
  }

  async #takeState({ index, data }: Snapshot): Promise<void> {
    const ended = await this.#repeat('take over the state of the cluster', () => this.#parts.takeState(data, index))
    if (ended === 'closed') return
    this.#appliedIndex = index
    this.#appliedBytes = 0
    // It is not known which of them came about. Who waits for one gives up in time.
    for (const at of this.#proposals.keys()) if (at <= index) this.#proposals.delete(at)
    this.#parts.onChange()
  }

  /** Tries until the disk allows it. Returns the error when it belongs to the entry, null when all went well. */
  async #repeat(action: string, work: () => Promise<void>): Promise<HyperbyteError | 'closed' | null> {
    while (!this.#isClosed) {
      try {
        await work()
        return null
      } catch (error) {
        if (isOfEntry(error)) return error
        this.#parts.onFault(`${action}; trying again`, error)
        await sleep(RETRY_MS)
      }
    }
    return 'closed'
  }
}

/** Every node gets these errors for the same entry, because they follow from the state before it. */
function isOfEntry(error: unknown): error is HyperbyteError {
  return error instanceof HyperbyteError && ['conflict', 'invalid', 'database-not-found'].includes(error.code)
}
