/**
 * Sends Raft's messages. One request per node is on its way; what comes up meanwhile goes with the next. A message that comes up
 * while the node itself waits for an answer is that answer, which saves a request. A snapshot has a request of its own, so that
 * heartbeats do not wait for it.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { groupBy } from '../engine/domain/collections/group-by.js'
import type { Message, NodeId } from './raft/messages.js'
import type { NodeClient } from './transport/node-client.js'
import type { Peer } from './transport/requests.js'

/** A node that is away does not get the snapshot again with every heartbeat. */
const SNAPSHOT_RETRY_MS = 1000
/** An answer that has to wait longer for the disk is sent in a request. */
const ANSWER_MS_MAX = 20

type SnapshotMessage = Extract<Message, { kind: 'snapshot' }>

export interface OutboxParts {
  readonly client: NodeClient
  readonly peerOf: (node: NodeId) => Peer | null
  /** Called with what the other node has answered. */
  readonly onAnswer: (message: Message) => void
  /** Called when a snapshot has arrived, and when it could not be sent. */
  readonly onSnapshotSent: (to: NodeId) => void
}

export class Outbox {
  readonly #parts: OutboxParts
  /** What waits until the last request to a node has ended; no entry when none is on its way. */
  readonly #waiting = new Map<NodeId, (readonly Message[])[]>()
  /** Nodes that have sent a message, and wait for the answer. */
  readonly #asking = new Map<NodeId, (answer: readonly Message[]) => void>()

  constructor(parts: OutboxParts) {
    this.#parts = parts
  }

  send(messages: readonly Message[]): void {
    for (const message of messages) if (message.kind === 'snapshot') void this.#sendSnapshot(message)
    const others = messages.filter(({ kind }) => kind !== 'snapshot')
    for (const [node, ofNode] of groupBy(others, ({ to }) => to)) {
      const answer = this.#asking.get(node)
      if (answer === undefined) this.deliver(node, ofNode)
      else answer(ofNode)
    }
  }

  /** Resolves with the next messages to `node`, which are not sent then; with none when they take too long. */
  answerTo(node: NodeId): Promise<readonly Message[]> {
    this.#asking.get(node)?.([])
    return new Promise((resolve) => {
      const answer = (messages: readonly Message[]): void => {
        clearTimeout(timer)
        this.#asking.delete(node)
        resolve(messages)
      }
      const timer = setTimeout(() => answer([]), ANSWER_MS_MAX)
      this.#asking.set(node, answer)
    })
  }

  async #sendSnapshot(message: SnapshotMessage): Promise<void> {
    const { client, peerOf, onSnapshotSent } = this.#parts
    const peer = peerOf(message.to)
    const sending = peer === null ? Promise.reject() : client.sendSnapshot(peer, message)
    await sending.catch(() => sleep(SNAPSHOT_RETRY_MS, undefined, { ref: false }))
    onSnapshotSent(message.to)
  }

  /** Without messages, the node learns what every request tells. */
  deliver(node: NodeId, messages: readonly Message[]): void {
    const waiting = this.#waiting.get(node)
    if (waiting !== undefined) {
      waiting.push(messages)
      return
    }
    this.#waiting.set(node, [])
    void this.#sendAll(node, messages)
  }

  /** Raft repeats what gets lost. */
  async #sendAll(node: NodeId, first: readonly Message[]): Promise<void> {
    const { client, peerOf, onAnswer } = this.#parts
    let batches = [first]
    while (batches.length > 0) {
      const peer = peerOf(node)
      const answer = peer === null ? [] : await client.sendMessages(peer, batches.flat()).catch(() => [])
      answer.forEach(onAnswer)
      batches = this.#waiting.get(node)!.splice(0)
    }
    this.#waiting.delete(node)
  }
}
