/**
 * Copies data files from peers when the missing rows are no longer in any WAL: this node is new, was down for too long, or has a
 * damaged file or WAL. The engine stays open, and serves each shard as soon as it arrives. A failed copy is retried with the next peer.
 *
 * The peer's side is offer-shards.ts. In the engine, list-shards.ts lists the files, shard-lines.ts encodes the list, and local-shards.ts stores them.
 */

import pLimit from 'p-limit'
import {
  type EngineLog,
  HyperbyteError,
  type Replica,
  type ReplicaShard,
  type ShardSource,
  type TableShard,
  tableShardKey,
} from '../engine/index.ts'
import type { ConditionVariable } from './condition.ts'
import { lostRecordsError } from './gate.ts'
import { VoterGathering } from './node/gathering.ts'
import { covers, positionsOf } from './positions.ts'
import type { LogPuller } from './pull-logs.ts'
import type { Members, NodeId } from './raft/messages.ts'
import type { NodeClient } from './transport/node-client.ts'
import type { Peer, Positions, ShardOffer } from './transport/requests.ts'

/** How long the node waits for a third node to supply records that their origin has truncated. */
const LOG_MS_MAX = 3000
const RETRY_MS = 5000
const LOOK_MS = 1000
const SHARDS_AT_A_TIME = 4
/** How long the copy waits for this node to reach the peer's applied index before it retries. */
const SCHEMA_MS_MAX = 60_000
/** A copy leaves this much free space for writes, flushes and merges. */
const ROOM_BYTES_MIN = 64 * 2 ** 20

export const GAVE_UP_FILES =
  'damaged files were moved to the directory "replaced"; their rows were copied from another node, except for those that no other node had'

export interface AdoptionDependencies {
  readonly id: NodeId
  /** Returns the free disk space in bytes. */
  readonly readRoom: () => Promise<number>
  readonly replica: Replica
  readonly client: NodeClient
  readonly condition: ConditionVariable
  readonly puller: LogPuller
  readonly appliedIndex: () => number
  /** Returns the other voters in contact; null stands for a voter with an unknown address. */
  readonly peers: () => readonly (Peer | null)[]
  readonly voters: () => readonly NodeId[]
  /** The result includes removed nodes. */
  readonly members: () => Members
  readonly log: EngineLog
}

export class ShardAdoption {
  readonly #deps: AdoptionDependencies
  readonly #running: Promise<void>
  /** A peer pins files for only one copy at a time. */
  readonly #copies = pLimit(1)
  #progress: { readonly byteCount: number; copied: number } | null = null
  /** `#refill` recovers lost WAL records, and `#repair` damaged files. */
  readonly #refill: VoterGathering
  readonly #repair: VoterGathering
  #isClosed = false

  constructor(deps: AdoptionDependencies) {
    this.#deps = deps
    const others = (): NodeId[] => deps.voters().filter((node) => node !== deps.id)
    this.#refill = new VoterGathering(others)
    this.#repair = new VoterGathering(others)
    this.#running = this.#run()
  }

  /** The progress of a full copy; null while none runs. */
  get percent(): number | null {
    if (this.#progress === null) return null
    const { byteCount, copied } = this.#progress
    return byteCount === 0 ? 100 : Math.floor((100 * copied) / byteCount)
  }

  /** Whether this node has lost WAL records that a peer may have. */
  get isRefilling(): boolean {
    const { id, replica, voters } = this.#deps
    return replica.shards.hasLostRecords && voters().some((node) => node !== id)
  }

  /** Resolves after the client and the condition are closed. */
  async close(): Promise<void> {
    this.#isClosed = true
    await this.#running
  }

  /** Replaces these shards with the peer's, although no local file is damaged. */
  correct(shards: readonly TableShard[], peer: Peer): Promise<void> {
    return this.#copies(() => this.#copy(shards, peer, true))
  }

  async #run(): Promise<void> {
    const { puller, condition, replica, log } = this.#deps
    let lastFault = ''
    for (let attempt = 0; !this.#isClosed; attempt++) {
      await condition.wait(() => puller.cut.size > 0, LOOK_MS)
      const damaged = replica.shards.damaged()
      this.#repair.seek(damaged.map(tableShardKey).join())
      const needsAll = this.isRefilling || (await this.#isStuck())
      if ((!needsAll && damaged.length === 0) || this.#isClosed) continue
      try {
        const peer = this.#choosePeer(attempt)
        if (needsAll) await this.#copies(() => this.#copy(null, peer, false))
        // This node offers no files while one is damaged, and its source may be waiting for them. So it repairs those too.
        const left = this.isRefilling ? [] : replica.shards.damaged()
        this.#repair.seek(left.map(tableShardKey).join())
        if (left.length > 0) await this.#copies(() => this.#copy(left, peer, false))
        lastFault = ''
      } catch (error) {
        if (this.#isClosed) return
        const fault = (error as Error).message
        if (fault !== lastFault) log.warn('could not copy files of another node; trying again', { error: fault })
        lastFault = fault
        await condition.wait(() => false, RETRY_MS)
      }
      this.#progress = null
    }
  }

  /** Whether replication is stuck at a truncated WAL. */
  async #isStuck(): Promise<boolean> {
    const { puller, condition, replica } = this.#deps
    const positions = new Map([...puller.cut].map((node) => [node, replica.positionOf(node)]))
    if (positions.size === 0) return false
    await condition.wait(() => false, LOG_MS_MAX)
    return [...positions].some(([node, position]) => puller.cut.has(node) && replica.positionOf(node) === position)
  }

  #choosePeer(attempt: number): Peer {
    const peers = this.#deps.peers().filter((peer) => peer !== null)
    const candidates = this.isRefilling ? peers.filter(({ node }) => this.#refill.needs(node)) : peers
    if (candidates.length === 0)
      throw new HyperbyteError('unavailable', 'none of the nodes that may have the missing rows is reachable')
    return candidates[attempt % candidates.length]
  }

  /** `wanted` is null for a full copy. */
  async #copy(wanted: readonly TableShard[] | null, peer: Peer, isCorrection: boolean): Promise<void> {
    const { id, replica, client, condition, appliedIndex, members, log } = this.#deps
    const { logEnd } = replica
    const least = await positionsOf(replica, id, members())
    const offer = await client.askShards(peer, { least, wanted })
    const isCovered = !offer.isIncomplete && covers(offer.positions, least)
    const isRefill = wanted === null && this.isRefilling
    const isPartial = wanted !== null && !isCovered
    try {
      if (offer.isIncomplete && !isRefill) throw lostRecordsError(peer.node)
      if (isPartial && (isCorrection || !isStuck(offer, least) || !this.#repair.needs(peer.node))) {
        throw new HyperbyteError('unavailable', `node ${peer.node} has not caught up with this node yet`)
      }
      // A delete that this node applied after the copy would also hide the copied rows that were written after it.
      if (!(await condition.wait(() => appliedIndex() >= offer.appliedIndex, SCHEMA_MS_MAX))) {
        throw new HyperbyteError(
          'unavailable',
          `this node has not yet received the metadata changes that node ${peer.node} has applied`,
        )
      }
      const shards = await client.readShards(peer)
      const byteCount = shards.reduce((sum, shard) => sum + bytesOf(shard), 0)
      const facts = { node: peer.node, files: shards.flatMap(({ files }) => files).length, bytes: byteCount }
      log.info('copying files of another node', facts)
      if (wanted === null) this.#progress = { byteCount, copied: 0 }
      const isLastResort = isPartial && this.#repair.isLast(peer.node)
      const coveredSequence = isCovered ? logEnd : null
      await this.#adopt(peer, shards, {
        ...offer,
        coveredSequence,
        isLastResort,
        isCorrection: isCorrection || isLastResort,
      })
      if (isPartial) this.#repair.add(peer.node)
      if (isLastResort) log.error(GAVE_UP_FILES, { measurements: wanted.map(({ table }) => table.measurement) })
      if (wanted === null) await replica.shards.pass(new Map(othersIn(offer.positions, id)))
      log.info('copied files of another node', facts)
      if (isRefill) await this.#noteRefill(peer.node, isCovered)
    } finally {
      await client.endShards(peer).catch(() => {})
    }
  }

  /** One source is enough if it has every record that this node ever had. */
  async #noteRefill(source: NodeId, isCovered: boolean): Promise<void> {
    const { replica, log } = this.#deps
    if (!isCovered && !this.#refill.isLast(source)) return this.#refill.add(source)
    await replica.shards.endLoss()
    if (isCovered) log.info('recovered the rows of the lost WAL records', { from: source })
    else log.error('recovered the rows of the lost WAL records, except for those that no other node had')
  }

  async #adopt(peer: Peer, shards: readonly ReplicaShard[], source: Omit<ShardSource, 'read'>): Promise<void> {
    const waiting = [...shards]
    const adoptNext = async (): Promise<void> => {
      for (let shard = waiting.shift(); shard !== undefined; shard = waiting.shift()) {
        if (this.#isClosed) throw new HyperbyteError('unavailable', 'this node is shutting down')
        await this.#checkRoom(shard)
        const read = (file: { readonly id: number }): AsyncIterable<Uint8Array> => this.#read(peer, file.id)
        await this.#deps.replica.shards.adopt(shard, { ...source, read })
      }
    }
    const adopting = Array.from({ length: SHARDS_AT_A_TIME }, () =>
      adoptNext().catch((error) => {
        waiting.length = 0
        throw error
      }),
    )
    const failed = (await Promise.allSettled(adopting)).find((end) => end.status === 'rejected')
    if (failed !== undefined) throw failed.reason
  }

  async *#read(peer: Peer, file: number): AsyncGenerator<Uint8Array> {
    for await (const piece of this.#deps.client.readFile(peer, file)) {
      if (this.#progress !== null) this.#progress.copied += piece.length
      yield piece
    }
  }

  async #checkRoom(shard: ReplicaShard): Promise<void> {
    const free = await this.#deps.readRoom()
    const needed = bytesOf(shard) + ROOM_BYTES_MIN
    if (free > needed) return
    const text = `copying the next files needs ${mebibytes(needed)} of disk space, but only ${mebibytes(free)} are free`
    throw new HyperbyteError('no-space', text)
  }
}

/** Whether the peer can catch up only by copying files. This node offers none while one is damaged, so waiting would deadlock. */
function isStuck({ positions, cut = [] }: ShardOffer, least: Positions): boolean {
  return covers(
    positions,
    least.filter(([node]) => !cut.includes(node)),
  )
}

function othersIn(positions: Positions, self: NodeId): (readonly [bigint, bigint])[] {
  return positions.filter(([node]) => node !== self).map(([node, position]) => [BigInt(node), position])
}

function bytesOf({ files }: ReplicaShard): number {
  return files.reduce((sum, { byteCount }) => sum + byteCount, 0)
}

function mebibytes(byteCount: number): string {
  return `${Math.ceil(byteCount / 2 ** 20)} MiB`
}
