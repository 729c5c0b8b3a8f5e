/** Proposes Raft entries: metadata changes, which any node forwards to the leader, and membership changes. */

import { HyperbyteError, type MetaCommand, parseJson, rowsRemovedBy } from '../engine/index.ts'
import type { ConditionVariable } from './condition.ts'
import { withNewLearner, withoutNode, withVoter } from './node/next-members.ts'
import { sourcesOf } from './node/pull-plan.ts'
import { CONTACT_MS, nodesNeeded } from './node/write-acks.ts'
import type { Members, NodeId } from './raft/messages.ts'
import type { RaftRunner } from './run-raft.ts'
import { isUnsent, type NodeClient } from './transport/node-client.ts'
import type { Peer, ProposalAnswer } from './transport/requests.ts'

/** How long a statement waits for its entry to commit. */
const CHANGE_MS_MAX = 5000
/** The leader waits at most this long for all nodes to apply an entry before it responds. */
const APPLIED_MS_MAX = 500
const NODE_COUNT_MAX = 7
const RETRY_MS = 100
const MEMBERS_CHANGING = 'a membership change is in progress; try again'
const TOO_FEW_ANSWERS = 'too few nodes have answered in time: this change may still be applied'

export interface ClusterChangesDependencies {
  readonly id: NodeId
  readonly raft: RaftRunner
  readonly client: NodeClient
  readonly condition: ConditionVariable
  readonly peerOf: (node: NodeId) => Peer | null
  readonly nowMs: () => number
  readonly isInContact: (node: NodeId) => boolean
  /** A node can vote even while it waits for files and confirms no writes. */
  readonly canVote: (node: NodeId) => boolean
  /** Whether the node has reported an applied index of at least `index`. */
  readonly hasApplied: (node: NodeId, index: number) => boolean
  /** See `Proofs.awaitSpread`. */
  readonly awaitSpread: (voters: readonly NodeId[]) => Promise<void>
}

/** `purpose` names the operation that failed. */
export function noLeaderError(purpose: string, { voters }: Members): HyperbyteError {
  const text = `no leader: ${purpose} needs ${nodesNeeded(voters)} of ${voters.length} nodes`
  return new HyperbyteError('unavailable', text)
}

export class ClusterChanges {
  readonly #deps: ClusterChangesDependencies

  constructor(deps: ClusterChangesDependencies) {
    this.#deps = deps
  }

  /**
   * Resolves when this node has applied the change. Throws the state machine's error, or `unavailable` without a leader.
   * If `isRepeatable`, the change is idempotent, so it is retried on the next leader when a response is lost.
   */
  async make(data: string, purpose: string, isRepeatable = false): Promise<void> {
    const { raft, condition } = this.#deps
    const { index, fault } = await this.#bringToLeader(data, purpose, isRepeatable)
    if (!(await condition.wait(() => raft.appliedIndex >= index, CHANGE_MS_MAX))) {
      throw new HyperbyteError(
        'unavailable',
        'the cluster has committed this change, but this node has not applied it yet',
      )
    }
    if (fault !== undefined) throw new HyperbyteError(fault.code, fault.message)
  }

  async #bringToLeader(
    data: string,
    purpose: string,
    isRepeatable: boolean,
  ): Promise<ProposalAnswer & { readonly index: number }> {
    const { id, raft, condition, peerOf, nowMs } = this.#deps
    const endMs = nowMs() + CHANGE_MS_MAX
    while (nowMs() < endMs) {
      // A closed condition does not wait, so this loop would spin.
      if (condition.isClosed) throw new HyperbyteError('unavailable', 'this node is shutting down')
      const { leader } = raft.core
      const peer = leader === null ? null : peerOf(leader)
      const asking = leader === id ? this.propose(data) : peer && this.#ask(peer, data)
      const answer = await (asking && isRepeatable ? this.#whileLeading(leader, asking, endMs) : asking)
      if (answer?.index) return { ...answer, index: answer.index }
      await condition.wait(() => false, RETRY_MS)
    }
    throw noLeaderError(purpose, raft.core.members)
  }

  /** Returns null if the response is lost or the leader changes. A leader that shuts down may never respond. */
  async #whileLeading(
    leader: NodeId | null,
    asking: Promise<ProposalAnswer | null>,
    endMs: number,
  ): Promise<ProposalAnswer | null> {
    const { raft, condition, nowMs } = this.#deps
    const answers: (ProposalAnswer | null)[] = []
    const take = (answer: ProposalAnswer | null): void => {
      answers.push(answer)
      condition.changed()
    }
    asking.then(take, () => take(null))
    await condition.wait(() => answers.length > 0 || (raft.core.leader ?? leader) !== leader, endMs - nowMs())
    return answers[0] ?? null
  }

  /** Returns null if the request was never sent. */
  async #ask(leader: Peer, data: string): Promise<ProposalAnswer | null> {
    try {
      return await this.#deps.client.propose(leader, data, CHANGE_MS_MAX + 2 * CONTACT_MS)
    } catch (error) {
      if (isUnsent(error)) return null
      if (error instanceof HyperbyteError) throw error
      const text = "the leader's response was lost: this change may still be applied"
      throw new HyperbyteError('unavailable', text, { cause: error })
    }
  }

  /**
   * Runs on the leader. Resolves when the nodes in contact have applied the change, so the next statement may go to any of them. A
   * majority must have applied a removal: then every later quorum write reaches a node that tells its writer of the removal.
   */
  async propose(data: string): Promise<ProposalAnswer> {
    const { id, raft, condition, isInContact, hasApplied } = this.#deps
    const outcome = await this.#inTime(raft.propose({ kind: 'change', data }))
    if (typeof outcome === 'string' || outcome.kind === 'replaced') return { index: null }
    const { index } = outcome
    if (outcome.kind === 'failed') {
      const { code, message } = outcome.error
      return { index, fault: { code, message } }
    }
    const command = parseJson(data) as MetaCommand
    // A write is waiting for the claim, and no other node needs to apply it first.
    if (command.kind === 'claim-types' || command.kind === 'release-types') return { index }
    const { members } = raft.core
    const others = sourcesOf(members, id)
    const hasIt = (node: NodeId): boolean => node === id || hasApplied(node, index)
    const isKnown = (): boolean => members.voters.filter(hasIt).length >= nodesNeeded(members.voters)
    const isEverywhere = (): boolean => others.every((node) => hasIt(node) || !isInContact(node))
    const isRemoval = rowsRemovedBy(command) !== null
    await condition.wait(() => isKnown() && isEverywhere(), isRemoval ? CONTACT_MS : APPLIED_MS_MAX)
    if (isRemoval && !isKnown()) throw new HyperbyteError('unavailable', TOO_FEW_ANSWERS)
    return { index }
  }

  /** Adds a node as a learner. The same token gets the same ID, even from another leader. */
  async admit(token: string): Promise<NodeId> {
    const before = this.#deps.raft.core.members
    const tokens = (before.tokens ?? []).filter(([node]) => !before.removed?.includes(node))
    const admitted = tokens.find(([, each]) => each === token)
    if (admitted !== undefined) {
      // The first request's entry may be uncommitted. Committing a later entry commits it too.
      await this.#changeMembers(before)
      return admitted[0]
    }
    const { id, members } = withNewLearner(before)
    if (members.voters.length + members.learners.length > NODE_COUNT_MAX) {
      throw new HyperbyteError('conflict', `the cluster has ${NODE_COUNT_MAX} nodes already, which is the maximum`)
    }
    await this.#changeMembers({ ...members, tokens: [...tokens, [id, token]] })
    return id
  }

  async makeVoter(node: NodeId): Promise<void> {
    const { members } = this.#deps.raft.core
    if (members.learners.includes(node)) await this.#changeMembers(withVoter(members, node))
  }

  /** Runs on the leader. Throws `conflict` if the remaining voters would have no quorum, since nothing could commit again. */
  async remove(node: NodeId): Promise<void> {
    const { raft, canVote, awaitSpread } = this.#deps
    const before = raft.core.members
    if (before.removed?.includes(node)) return
    const members = withoutNode(before, node)
    const needed = nodesNeeded(members.voters)
    const present = members.voters.filter(canVote)
    if (present.length < needed) {
      const left = `without node ${node}, the cluster would need ${needed} of ${members.voters.length} nodes for a quorum`
      throw new HyperbyteError('conflict', `${left}, but only ${present.length} would be up`)
    }
    // After one removal, half of the voters still have each quorum write; a second removal needs proof. With two voters, a quorum is both.
    if (before.removed?.length && before.voters.includes(node) && members.voters.length > 2) {
      await awaitSpread(members.voters)
      if (raft.core.members !== before) throw new HyperbyteError('unavailable', MEMBERS_CHANGING)
    }
    await this.#changeMembers(members)
  }

  async #changeMembers(members: Members): Promise<void> {
    const outcome = await this.#inTime(this.#deps.raft.propose({ kind: 'members', members }))
    if (typeof outcome !== 'string' && outcome.kind === 'applied') return
    throw new HyperbyteError('unavailable', MEMBERS_CHANGING)
  }

  async #inTime<T>(outcome: Promise<T>): Promise<T> {
    const { condition } = this.#deps
    const results: T[] = []
    void outcome.then((result) => {
      results.push(result)
      condition.changed()
    })
    if (await condition.wait(() => results.length > 0, CHANGE_MS_MAX)) return results[0]
    throw new HyperbyteError('unavailable', TOO_FEW_ANSWERS)
  }
}
