/**
 * Anti-entropy: compares digests of this node's points with its peers'. It finds losses that unknown bugs or disk errors cause. If a
 * majority agrees and this node differs, it copies the majority's files.
 */

import type { ClusterDiff, ClusterDifference, RepairOutcome } from '../client/documents/cluster-documents.js'
import {
  bucketKey,
  type DayDigests,
  DIGEST_VERSION,
  type EngineLog,
  HyperbyteError,
  type Replica,
  SerialQueue,
} from '../engine/index.js'
import type { BucketAdoption } from './adopt-buckets.js'
import type { Condition } from './condition.js'
import { lostRecordsError } from './gate.js'
import { confirmDifferences, type Difference, findDifferences, nodesInTheRight } from './node/compare-digests.js'
import { coverageOf } from './node/comparison-coverage.js'
import { positionsOf } from './positions.js'
import type { Members, NodeId } from './raft/messages.js'
import type { NodeClient } from './transport/node-client.js'
import type { DigestAnswer, DigestRequest, Peer, Positions } from './transport/requests.js'

const CATCH_UP_MS_MAX = 10_000
/** A difference counts only if it is unchanged after a tenth of the interval. */
const CONFIRM_SHARE = 10
const CONFIRM_NOW_MS = 1000
/** More differences than this suggest a wrong restore or a bug, so an operator must decide. */
const BUCKETS_MAX = 100

export interface ComparisonParts {
  readonly id: NodeId
  readonly replica: Replica
  readonly client: NodeClient
  readonly condition: Condition
  readonly adoption: BucketAdoption
  readonly appliedIndex: () => number
  readonly voters: () => readonly NodeId[]
  /** The result includes removed nodes. */
  readonly members: () => Members
  /** Returns the other voters in contact. */
  readonly peers: () => readonly (Peer | null)[]
  /** The time between comparisons; 0 = only on request. */
  readonly intervalMs: number
  readonly isSelfRepairing: boolean
  readonly log: EngineLog
}

interface Findings {
  readonly found: readonly Difference[]
  /** The digests of the last round. */
  readonly known: ReadonlyMap<NodeId, DayDigests>
}

export class NodeComparison {
  readonly #parts: ComparisonParts
  readonly #running: Promise<void>
  readonly #turns = new SerialQueue()
  #isClosed = false
  /** This node's digests, before the repair, of the days that it repaired last. */
  #corrected: ReadonlySet<string> = new Set()
  /** The differences that the last comparison did not repair. */
  differences: readonly ClusterDifference[] = []

  constructor(parts: ComparisonParts) {
    this.#parts = parts
    this.#running = parts.intervalMs === 0 ? Promise.resolve() : this.#run()
  }

  /** Resolves after the client and the condition are closed. */
  async close(): Promise<void> {
    this.#isClosed = true
    await this.#running
  }

  async answer({ least, appliedIndex, isNow }: DigestRequest): Promise<DigestAnswer> {
    const { id, replica, condition, members } = this.#parts
    // Two nodes with lost records would outvote the one that has the rows.
    if (replica.buckets.hasLostRecords) throw lostRecordsError(id)
    const hasAll = (): boolean =>
      this.#parts.appliedIndex() >= appliedIndex &&
      least.every(([node, position]) => (node === id ? replica.logEnd : replica.positionOf(node)) >= position)
    if (!(await condition.wait(hasAll, CATCH_UP_MS_MAX))) {
      throw new HyperbyteError('unavailable', `node ${id} does not have all records yet`)
    }
    const applied = this.#parts.appliedIndex()
    const positions = await positionsOf(replica, id, members())
    return { positions, appliedIndex: applied, version: DIGEST_VERSION, digests: await replica.buckets.digests(isNow) }
  }

  /** If `from` is set, this node copies that node's data regardless of the majority. */
  repair(from: NodeId | null): Promise<RepairOutcome> {
    return this.#turns.run(() => this.#compare(true, from))
  }

  async #run(): Promise<void> {
    const { condition, intervalMs, log } = this.#parts
    while (!this.#isClosed) {
      await condition.wait(() => false, intervalMs)
      if (this.#isClosed) return
      await this.#turns
        .run(() => this.#compare(false, null))
        .catch((error: Error) => log.warn('could not compare this node with the others', { error: error.message }))
    }
  }

  /** Returns where these nodes differ now. Throws if one of them sends no digests. */
  async diff(nodes: readonly NodeId[]): Promise<ClusterDiff> {
    const { found, known } = await this.#turns.run(() => this.#find(true, nodes))
    const differences = found.flatMap((difference) => {
      const digests = new Map([...difference.digests].filter(([node]) => nodes.includes(node)))
      return new Set(digests.values()).size < 2 ? [] : describe({ ...difference, digests })
    })
    return { differences, compared: coverageOf(known, nodes) }
  }

  async #compare(isNow: boolean, from: NodeId | null): Promise<RepairOutcome> {
    const { id, voters, isSelfRepairing } = this.#parts
    const { found, known } = await this.#find(isNow, from === null ? [] : [from])
    const sources = new Map<Difference, NodeId>()
    for (const difference of found) {
      const right = from === null ? nodesInTheRight(difference, voters()) : [from]
      const own = difference.digests.get(id)
      const source = right.find((node) => node !== id && difference.digests.has(node))
      if (source !== undefined && own !== undefined && difference.digests.get(source) !== own) {
        sources.set(difference, source)
      }
    }
    const isMany = new Set([...sources.keys()].map(bucketKey)).size > BUCKETS_MAX
    // A repair that did not help last time is not repeated.
    const isRepeated = [...sources.keys()].some((difference) => this.#corrected.has(keyOf(difference, id)))
    const isRepaired = from !== null || (isSelfRepairing && !isMany && !isRepeated)
    if (isRepaired) await this.#correct(sources)
    this.#corrected = new Set([...sources.keys()].map((difference) => keyOf(difference, id)))
    // A peer that differs from the majority repairs itself.
    const undecided = found.filter((difference) =>
      sources.has(difference) ? !isRepaired : from === null && nodesInTheRight(difference, voters()).length === 0,
    )
    this.#report(undecided.map(describe))
    return {
      node: id,
      repaired: isRepaired ? [...sources.keys()].map(describe) : [],
      undecided: this.differences,
      ...(isNow && { compared: coverageOf(known, from === null ? voters() : [id, from]) }),
    }
  }

  async #find(isNow: boolean, needed: readonly NodeId[]): Promise<Findings> {
    const { condition, intervalMs } = this.#parts
    const first = await this.#collect({ least: [], appliedIndex: 0, isNow }, needed)
    const suspects = findDifferences(digestsOf(first))
    if (suspects.length === 0) return { found: [], known: digestsOf(first) }
    await condition.wait(() => false, isNow ? CONFIRM_NOW_MS : intervalMs / CONFIRM_SHARE)
    // Each node first catches up to the highest positions of the first round.
    const again = await this.#collect({ ...highestOf([...first.values()]), isNow }, needed)
    const confirmed = confirmDifferences(suspects, findDifferences(digestsOf(again)))
    const indexes = new Set([...again.values()].map(({ appliedIndex }) => appliedIndex))
    if (confirmed.length === 0 || indexes.size === 1) return { found: confirmed, known: digestsOf(again) }
    // The nodes responded at different applied indexes, so a delete in between may explain the difference.
    const last = await this.#collect({ ...highestOf([...again.values()]), isNow }, needed)
    return { found: confirmDifferences(confirmed, findDifferences(digestsOf(last))), known: digestsOf(last) }
  }

  #report(differences: readonly ClusterDifference[]): void {
    const known = new Set(this.differences.map((difference) => JSON.stringify(difference)))
    this.differences = differences
    for (const difference of differences) {
      if (!known.has(JSON.stringify(difference)))
        this.#parts.log.error('nodes have different points', { ...difference })
    }
  }

  async #correct(sources: ReadonlyMap<Difference, NodeId>): Promise<void> {
    const { adoption, peers, log } = this.#parts
    for (const source of new Set(sources.values())) {
      const differences = [...sources].filter(([, node]) => node === source).map(([difference]) => difference)
      const peer = peers().find((each) => each?.node === source)
      if (!peer) throw new HyperbyteError('unavailable', `node ${source} is unreachable`)
      for (const difference of differences) {
        log.warn('this node differs from other nodes; copying their points', { from: source, ...describe(difference) })
      }
      const buckets = new Map(
        differences.map(({ table, bucketStartNs }) => [bucketKey({ table, bucketStartNs }), { table, bucketStartNs }]),
      )
      await adoption.correct([...buckets.values()], peer)
    }
  }

  /** Collects digests from this node and all peers that respond. Throws if a node in `needed` does not. */
  async #collect(request: DigestRequest, needed: readonly NodeId[]): Promise<ReadonlyMap<NodeId, DigestAnswer>> {
    const { id, client, peers, voters } = this.#parts
    const unknown = needed.find((node) => !voters().includes(node))
    if (unknown !== undefined)
      throw new HyperbyteError('invalid', `there is no node ${unknown}, or it is still joining`)
    const answers = new Map([[id, await this.answer(request)]])
    const ask = async (peer: Peer | null): Promise<void> => {
      const answer = peer && (await client.readDigests(peer, request).catch(() => null))
      if (answer?.version === DIGEST_VERSION) answers.set(peer!.node, answer)
    }
    await Promise.all(peers().map(ask))
    const silent = needed.find((node) => !answers.has(node))
    if (silent === undefined) return answers
    throw new HyperbyteError(
      'conflict',
      `node ${silent} cannot be compared: it is unreachable, behind, or runs another version`,
    )
  }
}

function keyOf(difference: Difference, node: NodeId): string {
  return `${bucketKey(difference)} ${difference.startNs} ${difference.digests.get(node)}`
}

function digestsOf(answers: ReadonlyMap<NodeId, DigestAnswer>) {
  return new Map([...answers].map(([node, { digests }]) => [node, digests]))
}

function highestOf(answers: readonly DigestAnswer[]): { least: Positions; appliedIndex: number } {
  const highest = new Map<NodeId, bigint>()
  for (const [node, position] of answers.flatMap(({ positions }) => positions)) {
    if (position > (highest.get(node) ?? 0n)) highest.set(node, position)
  }
  return { least: [...highest], appliedIndex: Math.max(...answers.map(({ appliedIndex }) => appliedIndex)) }
}

function describe({ table, startNs, digests }: Difference): ClusterDifference {
  return {
    database: table.database,
    retention_policy: table.retentionPolicy,
    measurement: table.measurement,
    day: new Date(Number(startNs / 1_000_000n)).toISOString().slice(0, 10),
    points: [...digests]
      .sort(([a], [b]) => a - b)
      .map(([node, digest]) => ({ node, count: Number.parseInt(digest || '0', 10) })),
  }
}
