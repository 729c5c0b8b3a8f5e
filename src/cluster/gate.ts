/** Says why this node refuses writes or queries, if it does. */

import { HyperbyteError } from '../engine/domain/errors.js'
import type { AskedConsistency, Consistency, EngineLog, QueryNeeds } from '../engine/index.js'
import { OFFSET_MS_MAX, offsetFromMajorityMs } from './node/are-clocks-close.js'
import { nodesNeeded } from './node/write-acks.js'
import type { Members, NodeId } from './raft/messages.js'

/** A node that lacks more than that takes writes and answers queries, but load balancers ask others. */
const BEHIND_MS_MAX = 10_000
/** An election takes less. */
const LEADERLESS_MS_MAX = 5000
const QUORUM_HINT =
  'ask for less (in the influx shell: consistency quorum), or set cluster.write-consistency-max = "quorum"'
/** The safest first. */
const CONSISTENCIES = ['all', 'quorum', 'one'] as const

export interface GateSettings {
  /** Of writes that name none. */
  readonly writeConsistency: Consistency
  /** Writes that ask for more get this. */
  readonly writeConsistencyMax: Consistency
  /** How long the node serves clients without a leader; 0 = no limit. */
  readonly staleMsMax: number
}

export interface GateParts extends GateSettings {
  readonly id: NodeId
  readonly members: () => Members
  /** Whether the node calls this one, and so may confirm its writes. */
  readonly isInContact: (node: NodeId) => boolean
  /** Whether the node answers calls of this one. */
  readonly canReach: (node: NodeId) => boolean
  /** The leader that the node hears; 0 = none. */
  readonly leaderOf: (node: NodeId) => NodeId
  /** Since this node was current with a leader; infinite = never since it started. */
  readonly msWithoutLeader: () => number
  /** How far this node's wall clock is ahead of that of the node; 0 = not known. */
  readonly clockAheadMs: (node: NodeId) => number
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
    this.#checkStale()
  }

  /** Its users, grants and rows may be outdated without bound. */
  #checkStale(): void {
    const { id, staleMsMax, msWithoutLeader } = this.#parts
    if (staleMsMax === 0 || msWithoutLeader() <= staleMsMax) return
    const ms = msWithoutLeader()
    const time = Number.isFinite(ms) ? `for ${Math.round(ms / 1000)} s` : 'since its start'
    const text = `node ${id} has had no leader ${time}, and cluster.stale-max is ${staleMsMax / 1000} s`
    throw new HyperbyteError('unavailable', `${text}; use another node, or set it to 0 to serve what this one has`)
  }

  /** For load balancers: throws as long as this node is too far behind those that are there. */
  checkCurrent(): void {
    const { id, msBehind } = this.#parts
    for (const node of this.#sources) {
      const ms = msBehind(node)
      if (ms !== null && ms <= BEHIND_MS_MAX) continue
      const lack = ms === null ? 'does not know yet what it lacks' : `lacks the last ${Math.round(ms / 1000)} s`
      throw new HyperbyteError('unavailable', `node ${id} ${lack} of node ${node}`)
    }
  }

  /** How old the oldest change or row may be that this node lacks. */
  get msStale(): number {
    const { msBehind, msWithoutLeader } = this.#parts
    return Math.max(msWithoutLeader(), ...this.#sources.map((node) => msBehind(node) ?? 0))
  }

  /** The voters with which this node has to keep up. If it reaches a majority, that has all confirmed rows of the rest. */
  get #sources(): readonly NodeId[] {
    const { id, members, isInContact, canReach } = this.#parts
    const { voters } = members()
    const reached = voters.filter((node) => node === id || canReach(node))
    const meant = reached.length >= nodesNeeded(voters) ? reached : voters
    return meant.filter((node) => node !== id && isInContact(node))
  }

  /** For load balancers: a node that does not hear the leader can make no change, and takes no write after the next one. */
  checkLeader(): void {
    const { id, members, isInContact, leaderOf, msWithoutLeader } = this.#parts
    if (msWithoutLeader() <= LEADERLESS_MS_MAX) return
    const others = members().voters.filter((node) => node !== id && isInContact(node))
    const leader = others.map(leaderOf).find((each) => each !== 0 && each !== id)
    if (leader === undefined) return
    throw new HyperbyteError('unavailable', `node ${id} does not get the changes of the leader, node ${leader}`)
  }

  /** Throws while this node's clock is far from the majority's. */
  checkClock(): void {
    const { id, members, clockAheadMs } = this.#parts
    const ms = offsetFromMajorityMs(members().voters.map(clockAheadMs))
    if (Math.abs(ms) <= OFFSET_MS_MAX) return
    const offset = `${Math.round(Math.abs(ms) / 1000)} s ${ms > 0 ? 'ahead of' : 'behind'} the majority's`
    const wayOut = `set it to within ${OFFSET_MS_MAX / 1000} s`
    throw new HyperbyteError('unavailable', `the clock of node ${id} is ${offset}: ${wayOut}`)
  }

  /** Returns the consistency that the write gets. */
  checkWrite(asked?: AskedConsistency): Consistency {
    this.checkClock()
    this.checkQuery()
    if (this.isLeaving) throw new HyperbyteError('unavailable', 'node is leaving')
    const { members, isInContact, writeConsistency, writeConsistencyMax } = this.#parts
    const { voters } = members()
    const inContact = voters.filter(isInContact).length
    const isPossible = (each: Consistency): boolean => inContact >= nodesNeeded(voters, each)
    const wanted = asked === undefined || asked === 'any' ? writeConsistency : asked
    const start = Math.max(CONSISTENCIES.indexOf(wanted), CONSISTENCIES.indexOf(writeConsistencyMax))
    const consistency = CONSISTENCIES[start]
    if (isPossible(consistency)) return consistency
    // Old configurations of Telegraf ask for `any`, which their owners did not choose. So it is as safe as it can be.
    if (asked === 'any') return CONSISTENCIES.slice(start).find(isPossible)!
    const needs = `write needs ${nodesNeeded(voters, consistency)} of ${voters.length} nodes`
    const contact = `${inContact} ${inContact === 1 ? 'is' : 'are'} in contact`
    const wayOut = isPossible('quorum') ? `; ${QUORUM_HINT}` : ''
    throw new HyperbyteError('unavailable', `${needs}, ${contact}${wayOut}`)
  }
}
