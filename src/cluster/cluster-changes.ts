/** Makes changes that all nodes agree on: of databases and users, which any node may bring to the leader, and of members. */

import { HyperbyteError } from '../engine/domain/errors.js'
import { type MetaCommand, rowsRemovedBy } from '../engine/index.js'
import { parseJson } from '../engine/registry/json-with-bigint.js'
import type { Condition } from './condition.js'
import { withNewLearner, withoutNode, withVoter } from './node/next-members.js'
import { sourcesOf } from './node/pull-plan.js'
import { CONTACT_MS, nodesNeeded } from './node/write-acks.js'
import type { Members, NodeId } from './raft/messages.js'
import type { RaftRunner } from './run-raft.js'
import { isUnsent, type NodeClient } from './transport/node-client.js'
import type { Peer, ProposalAnswer } from './transport/requests.js'

/** How long a statement waits for the cluster to agree. */
const CHANGE_MS_MAX = 5000
/** The leader answers when all nodes have applied a change, but does not wait longer for the last. */
const APPLIED_MS_MAX = 500
const NODE_COUNT_MAX = 7
const RETRY_MS = 100
const MEMBERS_CHANGING = 'the members are changing; try again'
const TOO_FEW_ANSWERS = 'too few nodes have answered in time: this change may still come'

export interface ClusterChangesParts {
  readonly id: NodeId
  readonly raft: RaftRunner
  readonly client: NodeClient
  readonly condition: Condition
  readonly peerOf: (node: NodeId) => Peer | null
  readonly nowMs: () => number
  readonly isInContact: (node: NodeId) => boolean
  /** Also when it waits for files, and confirms no writes. */
  readonly canVote: (node: NodeId) => boolean
  /** Whether the node has said that it has applied the Raft log up to `index`. */
  readonly hasApplied: (node: NodeId, index: number) => boolean
  /** See `Proofs.awaitSpread`. */
  readonly awaitSpread: (voters: readonly NodeId[]) => Promise<void>
}

/** `purpose`: what cannot be done. */
export function noLeaderError(purpose: string, { voters }: Members): HyperbyteError {
  const text = `no leader: ${purpose} needs ${nodesNeeded(voters)} of ${voters.length} nodes`
  return new HyperbyteError('unavailable', text)
}

export class ClusterChanges {
  readonly #parts: ClusterChangesParts

  constructor(parts: ClusterChangesParts) {
    this.#parts = parts
  }

  /**
   * Resolves when this node has applied the change. Throws why every node refuses it, and `unavailable` without a leader.
   * `isRepeatable`: the change may be made twice, so the next leader is asked when the answer of one is lost.
   */
  async make(data: string, purpose: string, isRepeatable = false): Promise<void> {
    const { raft, condition } = this.#parts
    const { index, fault } = await this.#bringToLeader(data, purpose, isRepeatable)
    if (!(await condition.wait(() => raft.appliedIndex >= index, CHANGE_MS_MAX))) {
      throw new HyperbyteError(
        'unavailable',
        'the cluster has decided on this change, but this node does not know it yet',
      )
    }
    if (fault !== undefined) throw new HyperbyteError(fault.code, fault.message)
  }

  async #bringToLeader(
    data: string,
    purpose: string,
    isRepeatable: boolean,
  ): Promise<ProposalAnswer & { readonly index: number }> {
    const { id, raft, condition, peerOf, nowMs } = this.#parts
    const endMs = nowMs() + CHANGE_MS_MAX
    while (nowMs() < endMs) {
      // A closed condition does not wait, so this loop would block the process.
      if (condition.isClosed) throw new HyperbyteError('unavailable', 'this node stops')
      const { leader } = raft.core
      const peer = leader === null ? null : peerOf(leader)
      const asking = leader === id ? this.propose(data) : peer && this.#ask(peer, data)
      const answer = await (asking && isRepeatable ? this.#whileLeading(leader, asking, endMs) : asking)
      if (answer?.index) return { ...answer, index: answer.index }
      await condition.wait(() => false, RETRY_MS)
    }
    throw noLeaderError(purpose, raft.core.members)
  }

  /** Null when the answer is lost, or another node leads. A leader that stops may never answer. */
  async #whileLeading(
    leader: NodeId | null,
    asking: Promise<ProposalAnswer | null>,
    endMs: number,
  ): Promise<ProposalAnswer | null> {
    const { raft, condition, nowMs } = this.#parts
    const answers: (ProposalAnswer | null)[] = []
    const take = (answer: ProposalAnswer | null): void => {
      answers.push(answer)
      condition.changed()
    }
    asking.then(take, () => take(null))
    await condition.wait(() => answers.length > 0 || (raft.core.leader ?? leader) !== leader, endMs - nowMs())
    return answers[0] ?? null
  }

  /** Null when the leader has not heard of the change. */
  async #ask(leader: Peer, data: string): Promise<ProposalAnswer | null> {
    try {
      return await this.#parts.client.propose(leader, data, CHANGE_MS_MAX + 2 * CONTACT_MS)
    } catch (error) {
      if (isUnsent(error)) return null
      if (error instanceof HyperbyteError) throw error
      const text = 'the answer of the leader is lost: this change may still come'
      throw new HyperbyteError('unavailable', text, { cause: error })
    }
  }

  /**
   * On the leader. Resolves when the nodes in contact have applied the change, so that the next statement may ask any of them. More than
   * half of the voters must know of a removal: one of them then confirms each later write, and tells its writer of the removal.
   */
  async propose(data: string): Promise<ProposalAnswer> {
    const { id, raft, condition, isInContact, hasApplied } = this.#parts
    const outcome = await this.#inTime(raft.propose({ kind: 'change', data }))
    if (typeof outcome === 'string' || outcome.kind === 'replaced') return { index: null }
    const { index } = outcome
    if (outcome.kind === 'failed') {
      const { code, message } = outcome.error
      return { index, fault: { code, message } }
    }
    const command = parseJson(data) as MetaCommand
    // A write waits for a claim, and no other node has to know of it.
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

  /** Adds a new node, which then learns. Returns the same number for the same token, also under another leader. */
  async admit(token: string): Promise<NodeId> {
    const before = this.#parts.raft.core.members
    const tokens = (before.tokens ?? []).filter(([node]) => !before.removed?.includes(node))
    const admitted = tokens.find(([, each]) => each === token)
    if (admitted !== undefined) {
      // The entry of the first request may not be committed yet. It is when a later one is.
      await this.#changeMembers(before)
      return admitted[0]
    }
    const { id, members } = withNewLearner(before)
    if (members.voters.length + members.learners.length > NODE_COUNT_MAX) {
      throw new HyperbyteError('conflict', `the cluster has ${NODE_COUNT_MAX} nodes already, and takes no more`)
    }
    await this.#changeMembers({ ...members, tokens: [...tokens, [id, token]] })
    return id
  }

  async makeVoter(node: NodeId): Promise<void> {
    const { members } = this.#parts.raft.core
    if (members.learners.includes(node)) await this.#changeMembers(withVoter(members, node))
  }

  /** On the leader. Without a majority of the others nobody could ever change anything again, so this throws `conflict` then. */
  async remove(node: NodeId): Promise<void> {
    const { raft, canVote, awaitSpread } = this.#parts
    const before = raft.core.members
    if (before.removed?.includes(node)) return
    const members = withoutNode(before, node)
    const needed = nodesNeeded(members.voters)
    const present = members.voters.filter(canVote)
    if (present.length < needed) {
      const left = `without node ${node}, ${needed} of ${members.voters.length} nodes are needed`
      throw new HyperbyteError('conflict', `${left}, and ${present.length} would be there`)
    }
    // What a majority has, half of the voters have after one removal. A majority of two is both.
    if (before.removed?.length && before.voters.includes(node) && members.voters.length > 2) {
      await awaitSpread(members.voters)
      if (raft.core.members !== before) throw new HyperbyteError('unavailable', MEMBERS_CHANGING)
    }
    await this.#changeMembers(members)
  }

  async #changeMembers(members: Members): Promise<void> {
    const outcome = await this.#inTime(this.#parts.raft.propose({ kind: 'members', members }))
    if (typeof outcome !== 'string' && outcome.kind === 'applied') return
    throw new HyperbyteError('unavailable', MEMBERS_CHANGING)
  }

  async #inTime<T>(outcome: Promise<T>): Promise<T> {
    const { condition } = this.#parts
    const results: T[] = []
    void outcome.then((result) => {
      results.push(result)
      condition.changed()
    })
    if (await condition.wait(() => results.length > 0, CHANGE_MS_MAX)) return results[0]
    throw new HyperbyteError('unavailable', TOO_FEW_ANSWERS)
  }
}
