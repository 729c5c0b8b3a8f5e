/** Defines how far a node must catch up before each kind of operation, and the errors if it cannot. catch-up.ts does the waiting. */

import { type CatchUpScope, HyperbyteError, NS_PER_MS, type RemovalBounds, type Replica } from '../engine/index.ts'
import type { CatchUp, CatchUpGoal, CatchUpOutcome } from './catch-up.ts'
import { noLeaderError } from './cluster-changes.ts'
import type { ConditionVariable } from './condition.ts'
import { nodesNeeded } from './node/write-acks.ts'
import { covers, highestOf, positionsOf } from './positions.ts'
import type { Members, NodeId } from './raft/messages.ts'

/** An export or backup waits this long for a lagging node. */
const COPY_MS_MAX = 60_000
const SPREAD_MS_MAX = 4000
const RETRY_MS = 100

export interface ProofDependencies {
  readonly id: NodeId
  readonly core: { readonly members: Members; readonly leader: NodeId | null; isRemovedForGood(node: NodeId): boolean }
  readonly replica: Replica
  readonly catchUp: CatchUp
  readonly condition: ConditionVariable
  readonly nowMs: () => number
  readonly canReach: (node: NodeId) => boolean
}

export class Proofs {
  readonly #deps: ProofDependencies
  readonly #goals: Readonly<Record<CatchUpScope, CatchUpGoal>>

  constructor(deps: ProofDependencies) {
    this.#deps = deps
    this.#goals = {
      metadata: { needsRows: false },
      'confirmed-rows': { needsRows: true },
      'all-rows': { needsRows: true, isAwaited: deps.canReach, msMax: COPY_MS_MAX },
    }
  }

  /** See `Consensus.catchUp`. */
  async catchUp(scope: CatchUpScope, purpose: string): Promise<readonly NodeId[]> {
    return (await this.#prove(this.#goals[scope], purpose)).silent
  }

  /**
   * Resolves when half of `voters` have every quorum write, so that each of their majorities has it. Call this before they become the
   * configuration: two removals in a row could otherwise leave an acknowledged row on one node of three.
   */
  async awaitSpread(voters: readonly NodeId[]): Promise<void> {
    const { id, catchUp, condition, nowMs } = this.#deps
    const endMs = nowMs() + SPREAD_MS_MAX
    const { positions } = await this.#prove(this.#goals['confirmed-rows'], 'this change')
    const holders = new Set(voters.filter((node) => node === id))
    let isOver = false
    const follow = async (node: NodeId): Promise<void> => {
      // A node always has its own WAL, and a peer's position for it may count records that are not replicated.
      const least = positions.filter(([origin]) => origin !== node)
      while (!isOver && !condition.isClosed && !holders.has(node)) {
        const answer = await catchUp.ask(node)
        if (answer !== null && !answer.isIncomplete && covers(answer.positions, least)) holders.add(node)
        condition.changed()
        await condition.wait(() => isOver, RETRY_MS)
      }
    }
    for (const node of voters) void follow(node)
    const isSpread = await condition.wait(() => 2 * holders.size >= voters.length, endMs - nowMs())
    isOver = true
    if (isSpread) return
    const text = `only ${holders.size} of the ${voters.length} other nodes have received all acknowledged points so far`
    throw new HyperbyteError('unavailable', `${text}; try again when their /health/ready returns 200`)
  }

  /** Returns the bounds of everything written so far, which a removal that starts now covers. */
  async readBounds(): Promise<RemovalBounds> {
    const { id, core, replica, canReach } = this.#deps
    const timeNs = BigInt(Math.floor(replica.wallClockMs)) * NS_PER_MS
    const { positions } = await this.#prove({ needsRows: false, isAwaited: canReach }, 'this change')
    const all = highestOf([...positions, ...(await positionsOf(replica, id, core.members))])
    const gone = new Set(core.members.removed?.filter((node) => core.isRemovedForGood(node)))
    if (gone.size === 0) return { timeNs, positions: all }
    return { timeNs, positions: all.filter(([node]) => !gone.has(node)), gone: [...gone] }
  }

  /** Catches up for a backup. It waits for every voter, but succeeds with one of two down. Returns the voters that did not respond. */
  async gather(): Promise<readonly NodeId[]> {
    const { id, core, catchUp } = this.#deps
    const goal = { needsRows: true, isAwaited: () => true, isHalfEnough: true, msMax: COPY_MS_MAX }
    const { state, silent } = await catchUp.run(goal)
    if (state === 'current') return silent
    if (state === 'alone') {
      const { voters } = core.members
      const text = `${silent.length} of ${voters.length} nodes are unreachable, and may have points that no other node has`
      const wayOut = 'start them, or if they are permanently lost, continue with this one: hyperbyte cluster forget'
      throw new HyperbyteError('unavailable', `${text}; ${wayOut}`)
    }
    const text = `node ${id} still lacks points or changes that other nodes have`
    throw new HyperbyteError('unavailable', `${text}; use another node, or try again when /health/ready returns 200`)
  }

  async #prove(goal: CatchUpGoal, purpose: string): Promise<CatchUpOutcome> {
    const { id, core, catchUp } = this.#deps
    const outcome = await catchUp.run(goal)
    if (outcome.state === 'current') return outcome
    if (this.#deps.condition.isClosed) throw new HyperbyteError('unavailable', 'this node is shutting down')
    if (core.leader === null) throw noLeaderError(purpose, core.members)
    const { voters } = core.members
    const text =
      outcome.state === 'alone'
        ? `${purpose} needs ${nodesNeeded(voters)} of ${voters.length} nodes, and node ${id} does not reach enough of them`
        : `${purpose} needs an up-to-date node, but node ${id} is behind the others`
    throw new HyperbyteError('unavailable', `${text}; try again, or use another node`)
  }
}
