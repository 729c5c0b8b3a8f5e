/** Decides whether this node accepts writes and queries, and gives the reason if it does not. */

import {
  type AskedConsistency,
  type Consistency,
  type EngineLog,
  HyperbyteError,
  type QueryNeeds,
} from '../engine/index.ts'
import { OFFSET_MS_MAX, offsetFromMajorityMs } from './node/are-clocks-close.ts'
import { nodesNeeded } from './node/write-acks.ts'
import type { Members, NodeId } from './raft/messages.ts'

/** A node that lags by more than this still serves clients, but fails the readiness check. */
const BEHIND_MS_MAX = 10_000
/** An election takes less than this. */
const LEADERLESS_MS_MAX = 5000
const QUORUM_HINT =
  'use a lower consistency (in the influx shell: consistency quorum), or set cluster.write-consistency-max = "quorum"'
/** The strongest level comes first. */
const CONSISTENCIES = ['all', 'quorum', 'one'] as const

export interface GateSettings {
  /** The default for writes. */
  readonly writeConsistency: Consistency
  /** A write that asks for more gets this level. */
  readonly writeConsistencyMax: Consistency
  /** How long the node serves clients without a leader; 0 = no limit. */
  readonly staleMsMax: number
}

export interface GateDependencies extends GateSettings {
  readonly id: NodeId
  readonly members: () => Members
  /** Whether the node sends requests to this one, and so can confirm its writes. */
  readonly isInContact: (node: NodeId) => boolean
  /** Whether the node responds to this one's requests. */
  readonly canReach: (node: NodeId) => boolean
  /** Returns the leader that the node follows; 0 = none. */
  readonly leaderOf: (node: NodeId) => NodeId
  /** Returns the time since this node was last up to date with a leader; infinite if it never was since its start. */
  readonly msWithoutLeader: () => number
  /** Returns how far this node's wall clock is ahead of that node's; 0 = unknown. */
  readonly clockAheadMs: (node: NodeId) => number
  /** Whether this node lacks records that are no longer in any WAL. */
  readonly needsFiles: () => boolean
  /** Whether this node's WAL has lost records that peers may have. */
  readonly hasLostRecords: () => boolean
  /** Returns this node's replication lag behind the node; null before its first response. */
  readonly msBehind: (node: NodeId) => number | null
  /** Returns the progress of a full copy; null while none runs. */
  readonly copiedPercent: () => number | null
  readonly log: EngineLog
}

/** `progress` says how far the node is, or what it is waiting for. */
export function joiningError(progress = ''): HyperbyteError {
  return new HyperbyteError('unavailable', `node is joining${progress === '' ? '' : `: ${progress}`}`)
}

export function lostRecordsError(node: NodeId): HyperbyteError {
  const wayOut = 'start nodes that are unreachable, or continue without the rows: hyperbyte debug damage'
  const text = `node ${node} has lost records of its WAL, and is copying their rows from the other nodes`
  return new HyperbyteError('unavailable', `${text}. If that does not finish, ${wayOut}`)
}

export class Gate {
  readonly #deps: GateDependencies
  /** Why this node has excluded itself from the cluster. */
  #fault: string | null = null
  /** Whether peers reject this node as removed. */
  #isRemoved = false
  isLeaving = false

  constructor(deps: GateDependencies) {
    this.#deps = deps
  }

  /** Returns null if the node can serve clients. */
  get exclusion(): 'removed' | 'needs-files' | null {
    const { id, members, needsFiles, hasLostRecords } = this.#deps
    // Only a leader sees the entry that removes it. A follower learns of it when peers reject its requests.
    if (this.#isRemoved || members().removed?.includes(id)) return 'removed'
    return needsFiles() || hasLostRecords() ? 'needs-files' : null
  }

  noteRemoval(): void {
    if (this.#isRemoved) return
    this.#isRemoved = true
    const wayOut = 'stop it; to rejoin, start it with an empty directory and --join'
    this.#deps.log.warn('this node was removed from the cluster', { node: this.#deps.id, wayOut })
  }

  get fault(): string | null {
    return this.#fault
  }

  /** Call this when the directory was rolled back. Results would lack points, and peers would skip new records with reused sequences. */
  exclude(reason: string): void {
    if (this.#fault !== null) return
    this.#fault = `${reason}; remove this node with --force, then start it with an empty directory and --join`
    this.#deps.log.error('this node takes no part any more', { reason: this.#fault })
  }

  checkQuery({ needsRows }: QueryNeeds = { needsRows: true }): void {
    const { id, members, copiedPercent, hasLostRecords } = this.#deps
    const { exclusion } = this
    const percent = copiedPercent()
    if (this.#fault !== null) throw new HyperbyteError('unavailable', this.#fault)
    if (exclusion === 'removed') throw new HyperbyteError('unavailable', `node ${id} was removed`)
    if (!needsRows && members().voters.includes(id)) return
    if (hasLostRecords()) throw lostRecordsError(id)
    if (percent !== null) throw joiningError(`${percent} % copied`)
    // Results would lack the points of the missing records.
    if (exclusion === 'needs-files') {
      const text = `node ${id} is catching up: waiting for a node that can send it a full copy of the data`
      throw new HyperbyteError('unavailable', text)
    }
    if (!members().voters.includes(id)) throw joiningError()
    this.#checkStale()
  }

  /** Without a leader, this node's users, privileges and rows may be arbitrarily stale. */
  #checkStale(): void {
    const { id, staleMsMax, msWithoutLeader } = this.#deps
    if (staleMsMax === 0 || msWithoutLeader() <= staleMsMax) return
    const ms = msWithoutLeader()
    const time = Number.isFinite(ms) ? `for ${Math.round(ms / 1000)} s` : 'since its start'
    const text = `node ${id} has had no leader ${time}, and cluster.stale-max is ${staleMsMax / 1000} s`
    throw new HyperbyteError(
      'unavailable',
      `${text}; use another node, or set that option to 0 to let this node serve data that may be stale`,
    )
  }

  /** Whether the node has had no leader for longer than an election takes, or none since its start. */
  get mayLackChanges(): boolean {
    return this.#deps.msWithoutLeader() > LEADERLESS_MS_MAX
  }

  /** A readiness check: throws while the node reaches too few others for a read at quorum. */
  checkQuorum(): void {
    const { id, members, canReach } = this.#deps
    const { voters } = members()
    if (!this.mayLackChanges || voters.filter((node) => node === id || canReach(node)).length >= nodesNeeded(voters))
      return
    throw new HyperbyteError(
      'unavailable',
      `a query needs ${nodesNeeded(voters)} of ${voters.length} nodes, and node ${id} does not reach enough of them`,
    )
  }

  /** A readiness check: throws while this node lags too far behind the nodes in contact. */
  checkCurrent(): void {
    const { id, msBehind } = this.#deps
    for (const node of this.#sources) {
      const ms = msBehind(node)
      if (ms !== null && ms <= BEHIND_MS_MAX) continue
      const lack = ms === null ? 'does not know yet how far it is' : `is ${Math.round(ms / 1000)} s`
      throw new HyperbyteError('unavailable', `node ${id} ${lack} behind node ${node}`)
    }
  }

  /** The maximum age of a change or row that this node may lack. */
  get msStale(): number {
    const { msBehind, msWithoutLeader } = this.#deps
    return Math.max(msWithoutLeader(), ...this.#sources.map((node) => msBehind(node) ?? 0))
  }

  /** The voters that this node must keep up with. A reachable majority is enough, because it has every quorum write. */
  get #sources(): readonly NodeId[] {
    const { id, members, isInContact, canReach } = this.#deps
    const { voters } = members()
    const reached = voters.filter((node) => node === id || canReach(node))
    const meant = reached.length >= nodesNeeded(voters) ? reached : voters
    return meant.filter((node) => node !== id && isInContact(node))
  }

  /** A readiness check: a node that is cut off from the leader can change no metadata, and accepts no writes after the next change. */
  checkLeader(): void {
    const { id, members, isInContact, leaderOf } = this.#deps
    if (!this.mayLackChanges) return
    const others = members().voters.filter((node) => node !== id && isInContact(node))
    const leader = others.map(leaderOf).find((each) => each !== 0 && each !== id)
    if (leader === undefined) return
    throw new HyperbyteError(
      'unavailable',
      `node ${id} is not receiving metadata changes from the leader, node ${leader}; check the network between them`,
    )
  }

  /** Throws while this node's clock is too far from the majority's. */
  checkClock(): void {
    const { id, members, clockAheadMs } = this.#deps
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
    const { members, isInContact, writeConsistency, writeConsistencyMax } = this.#deps
    const { voters } = members()
    const inContact = voters.filter(isInContact).length
    const isPossible = (each: Consistency): boolean => inContact >= nodesNeeded(voters, each)
    const wanted = asked === undefined || asked === 'any' ? writeConsistency : asked
    const start = Math.max(CONSISTENCIES.indexOf(wanted), CONSISTENCIES.indexOf(writeConsistencyMax))
    const consistency = CONSISTENCIES[start]
    if (isPossible(consistency)) return consistency
    // Old Telegraf configurations send `any` by default. So it gets the strongest level that is possible.
    if (asked === 'any') return CONSISTENCIES.slice(start).find(isPossible)!
    const needs = `write needs ${nodesNeeded(voters, consistency)} of ${voters.length} nodes`
    const contact = `${inContact} ${inContact === 1 ? 'is' : 'are'} in contact`
    const wayOut = isPossible('quorum') ? `; ${QUORUM_HINT}` : ''
    throw new HyperbyteError('unavailable', `${needs}, ${contact}${wayOut}`)
  }
}
