/** Says why this node refuses writes or queries, if it does. */

import { HyperbyteError } from '../engine/domain/errors.js'
import type { Consistency, EngineLog, QueryNeeds } from '../engine/index.js'
import { nodesNeeded } from './node/write-acks.js'
import type { Members, NodeId } from './raft/messages.js'

/** A node that lacks more than that takes writes and answers queries, but load balancers ask others. */
const BEHIND_MS_MAX = 10_000

export interface GateParts {
  readonly id: NodeId
  readonly members: () => Members
  readonly isInContact: (node: NodeId) => boolean
  /** It lacks records that no log has any more. */
  readonly needsFiles: () => boolean
  /** Its own WAL has lost records, which other nodes may have. */
  readonly hasLostRecords: () => boolean
  /** How old the oldest record is that this node may lack of another one; null = nothing was heard of it yet. */
  readonly msBehind: (node: NodeId) => number | null
  /** How much of the data of another node is here; null while none is copied. */
  readonly copiedPercent: () => number | null
  readonly log: EngineLog
}

/** `progress`: how far it is, or what keeps it waiting; '' = nothing to tell. */
export function joiningError(progress = ''): HyperbyteError {
  return new HyperbyteError('unavailable', `node is joining${progress === '' ? '' : `: ${progress}`}`)
}

export function lostRecordsError(node: NodeId): HyperbyteError {
  const wayOut = 'start nodes that are away, or go on without the rows: hyperbyte debug damage'
  const text = `node ${node} has lost records of its WAL, and copies their rows from the other nodes`
  return new HyperbyteError('unavailable', `${text}. If that does not end, ${wayOut}`)
}

export class Gate {
  readonly #parts: GateParts
  /** Why it must not take part, whatever the others say. */
  #fault: string | null = null
  /** The others do not talk to it any more. */
  #isRemoved = false
  isLeaving = false

  constructor(parts: GateParts) {
    this.#parts = parts
  }

  /** Null = nothing keeps this node from taking part. */
  get exclusion(): 'removed' | 'needs-files' | null {
    const { id, members, needsFiles, hasLostRecords } = this.#parts
    // A node that led hears of its removal, others only notice that nobody talks to them.
    if (this.#isRemoved || members().removed?.includes(id)) return 'removed'
    return needsFiles() || hasLostRecords() ? 'needs-files' : null
  }

  noteRemoval(): void {
    if (this.#isRemoved) return
    this.#isRemoved = true
    const wayOut = 'stop it; to come back, it starts with an empty directory and --join'
    this.#parts.log.warn('this node was removed from the cluster', { node: this.#parts.id, wayOut })
  }

  get fault(): string | null {
    return this.#fault
  }

  /**
   * Its directory lacks what it had before. So answers would lack points, and its new records would have numbers that other nodes know
   * already: they would pass over them.
   */
  exclude(reason: string): void {
    if (this.#fault !== null) return
    this.#fault = `${reason}; remove this node with --force, then start it with an empty directory and --join`
    this.#parts.log.error('this node takes no part any more', { reason: this.#fault })
  }

  checkQuery({ needsRows }: QueryNeeds = { needsRows: true }): void {
    const { id, members, copiedPercent, hasLostRecords } = this.#parts
    const { exclusion } = this
    const percent = copiedPercent()
    if (this.#fault !== null) throw new HyperbyteError('unavailable', this.#fault)
    if (exclusion === 'removed') throw new HyperbyteError('unavailable', `node ${id} was removed`)
    if (!needsRows && members().voters.includes(id)) return
    if (hasLostRecords()) throw lostRecordsError(id)
    if (percent !== null) throw joiningError(`${percent} % copied`)
    // Without these records, answers would lack points.
    if (exclusion === 'needs-files') {
      const text = `node ${id} needs files: it looks for a node that has all data`
      throw new HyperbyteError('unavailable', text)
    }
    if (!members().voters.includes(id)) throw joiningError()
  }

  /** For load balancers: throws as long as this node is too far behind those that are there. */
  checkCurrent(): void {
    const { id, members, isInContact, msBehind } = this.#parts
    for (const node of members().voters) {
      if (node === id || !isInContact(node)) continue
      const ms = msBehind(node)
      if (ms !== null && ms <= BEHIND_MS_MAX) continue
      const lack = ms === null ? 'does not know yet what it lacks' : `lacks the last ${Math.round(ms / 1000)} s`
      throw new HyperbyteError('unavailable', `node ${id} ${lack} of node ${node}`)
    }
  }

  checkWrite(consistency: Consistency): void {
    this.checkQuery()
    if (this.isLeaving) throw new HyperbyteError('unavailable', 'node is leaving')
    const { voters } = this.#parts.members()
    const [needed, inContact] = [nodesNeeded(voters, consistency), voters.filter(this.#parts.isInContact).length]
    if (inContact >= needed) return
    const contact = `${inContact} ${inContact === 1 ? 'is' : 'are'} in contact`
    throw new HyperbyteError('unavailable', `write needs ${needed} of ${voters.length} nodes, ${contact}`)
  }
}
