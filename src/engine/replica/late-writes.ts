/**
 * Keeps the rows that this node acknowledged alone after a removal was over, while it was cut off. All nodes take them out, because
 * their writer did not know of the removal (row-removals.ts). So this node reads them from its WAL and writes them again, with their
 * first stamps. The cluster does not forget the removal before that. After a crash the work is repeated, which changes nothing.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { HyperbyteError } from '../domain/errors.ts'
import { withoutFaults } from '../domain/points/parsed-points.ts'
import { batchOf, type PointBatch } from '../domain/points/point-batch.ts'
import { PointDrops } from '../domain/points/point-drops.ts'
import { isNoSpace } from '../leveldb/open-leveldb.ts'
import type { RowRemoval } from '../metadata/cluster-state.ts'
import { leaveOutRemoved } from '../metadata/leave-out-removed.ts'
import { removalsAfter } from '../metadata/row-removals.ts'
import { MemorySeriesTable } from '../metadata/series/memory-series-table.ts'
import type { Consensus } from '../ports/consensus.ts'
import type { Metadata } from '../state/engine-metadata.ts'
import type { Wal } from '../wal/wal.ts'
import { decodeRecord, isForOtherNodes, readAgreedIndex, readRecordHead } from '../wal/wal-record.ts'
import { storePoints, type WritePath } from '../write/store-points.ts'

/** So many records share a sync. */
const WRITE_COUNT_MAX = 256
/** In one line of the log. */
const TARGET_COUNT_MAX = 10
const WAL_WAIT_MS = 10
const NO_ROWS: PointBatch = { measurements: [], rowCount: 0 }

export const LATE_WRITES_CUT =
  'a delete arrived late, and the WAL no longer has everything that this node wrote meanwhile'

/** A removal has come between the choice of a record's rows and their write. */
const OVERTAKEN = new HyperbyteError('unavailable', 'another removal has come')

type LoggedState = Metadata & { readonly wal: Wal }

interface Choice {
  /** The rows to write again. */
  readonly batch: PointBatch
  /** Rows that may have come after the removals. */
  readonly lateCount: number
  /** Those among them that the clocks put before a removal. */
  readonly takenCount: number
}

export class LateWrites {
  readonly #state: LoggedState
  readonly #path: WritePath
  /** Records whose writer had applied less need nothing any more. */
  #doneIndex = 0
  /** The highest stamp of those records. Stamps rise in the log, so a record without a higher one was written by this class. */
  #doneStamp = 0n
  /** Rows since the start that were written again, and that a late removal has taken. */
  readonly counts = { keptCount: 0, removedCount: 0 }

  constructor(state: LoggedState, path: WritePath) {
    this.#state = state
    this.#path = path
  }

  async load(): Promise<void> {
    const done = await this.#state.registry.lateWritesDone()
    this.#doneIndex = done?.index ?? 0
    this.#doneStamp = done?.stamp ?? 0n
  }

  get #consensus(): Consensus {
    return this.#state.options.consensus!
  }

  get isDue(): boolean {
    return this.#due.length > 0
  }

  /** The cluster may forget the removals up to this index. */
  get settledIndex(): number {
    return (this.#due.find(({ bounds }) => bounds !== undefined)?.index ?? Number.POSITIVE_INFINITY) - 1
  }

  /** The applied removals that have not been compared with this node's records. */
  get #due(): readonly RowRemoval[] {
    const { meta, appliedIndex } = this.#state
    if ((meta.removals?.at(-1)?.index ?? 0) <= this.#doneIndex) return []
    return meta.removals!.filter(({ index }) => index > this.#doneIndex && index <= appliedIndex)
  }

  /** Throws when the node cannot write or catch up now; call it again then. */
  async rewrite(isStopped: () => boolean): Promise<void> {
    const { appliedIndex, wal, registry } = this.#state
    const due = this.#due.filter(({ bounds }) => bounds !== undefined)
    const first = due.at(0)
    const lastSequence = wal.nextSequence - 1n
    const isWriting = (): boolean => wal.acknowledgedSequence < lastSequence && wal.nextSequence > lastSequence
    if (first !== undefined && (wal.sharedSequence > this.#positionIn(first) || isWriting())) {
      // A CREATE may follow a DROP, and a later removal may take the rows after all.
      await this.#consensus.catchUp('metadata', 'a check of late writes')
      if (isWriting()) return await sleep(WAL_WAIT_MS)
      const before = { ...this.counts }
      const isWhole = await this.#rewriteAfter(this.#positionIn(first), appliedIndex, isStopped)
      this.#report(due, before, isWhole)
    }
    this.#doneIndex = appliedIndex
    if (first === undefined) return
    const done = { index: appliedIndex, stamp: this.#doneStamp }
    // Without this note, the next start repeats the work.
    await registry.apply([{ kind: 'set-late-writes', done }]).catch((error) => {
      if (!isNoSpace(error)) throw error
    })
  }

  #report(removals: readonly RowRemoval[], before: LateWrites['counts'], isWhole: boolean): void {
    const { log } = this.#state.options
    const kept = this.counts.keptCount - before.keptCount
    const removed = this.counts.removedCount - before.removedCount
    const targets = removals.map(({ database, measurement }) => (measurement ? `${database}.${measurement}` : database))
    const fields = { removals: [...new Set(targets)].slice(0, TARGET_COUNT_MAX).join(' '), kept, removed }
    if (removed > 0)
      log.warn(
        'a delete or drop also removed points that this node had accepted before it learned of that statement',
        fields,
      )
    else if (kept > 0) log.info('kept points that this node had accepted before it learned of a delete or drop', fields)
    if (!isWhole) log.error(LATE_WRITES_CUT, fields)
  }

  #positionIn({ bounds }: RowRemoval): bigint {
    return bounds?.positions.find(([node]) => node === this.#consensus.node)?.[1] ?? 0n
  }

  /** Reads the records behind `after` whose writer had not applied `endIndex`. Returns false when the WAL lacks some. */
  async #rewriteAfter(after: bigint, endIndex: number, isStopped: () => boolean): Promise<boolean> {
    const snapshot = this.#state.wal.snapshot()
    let through = after
    let isWhole = true
    let stamp = this.#doneStamp
    let records: Uint8Array[] = []
    try {
      for await (const record of snapshot.records(after)) {
        const { sequence, timeNs } = readRecordHead(record)
        isWhole &&= sequence === through + 1n
        through = sequence
        if (!isForOtherNodes(record)) continue
        if (readAgreedIndex(record) >= endIndex) break
        if (timeNs! <= stamp) continue
        stamp = timeNs!
        if (records.push(record) < WRITE_COUNT_MAX) continue
        await this.#rewriteAll(records, isStopped)
        records = []
      }
      await this.#rewriteAll(records, isStopped)
      this.#doneStamp = stamp
      return isWhole && (through > after || snapshot.lastSequence <= after)
    } finally {
      await snapshot.close()
    }
  }

  async #rewriteAll(records: readonly Uint8Array[], isStopped: () => boolean): Promise<void> {
    if (isStopped()) throw new HyperbyteError('unavailable', 'this node is shutting down')
    const outcomes = await Promise.allSettled(records.map((record) => this.#rewriteRecord(record)))
    for (const outcome of outcomes) if (outcome.status === 'rejected') throw outcome.reason
  }

  async #rewriteRecord(bytes: Uint8Array): Promise<void> {
    const state = this.#state
    const { database: name, retentionPolicy, timeNs } = readRecordHead(bytes)
    if (readAgreedIndex(bytes) < Math.max(this.#doneIndex, state.meta.forgottenIndex ?? 0)) return
    const database = state.database(name)
    if (database === undefined || state.policy(name, retentionPolicy) === undefined) {
      this.counts.removedCount += this.#choose(new MemorySeriesTable(), bytes).lateCount
      return
    }
    const { removals } = state.meta
    let takenCount = 0
    const mark = () => {
      if (state.meta.removals !== removals) throw OVERTAKEN
      return { timeNs: timeNs!, agreedIndex: BigInt(state.appliedIndex) }
    }
    const order = { retentionPolicy, nowNs: timeNs!, isRestore: true, mark }
    const outcome = await storePoints(this.#path, database, order, ({ seriesTable }) => {
      const choice = this.#choose(seriesTable, bytes)
      takenCount = choice.takenCount
      return withoutFaults(choice.batch, new PointDrops())
    }).catch((error) => (error === OVERTAKEN ? null : Promise.reject(error)))
    if (outcome === null) return await this.#rewriteRecord(bytes)
    this.counts.keptCount += outcome.writtenCount
    this.counts.removedCount += takenCount + outcome.rejectedCount
  }

  #choose(seriesTable: MemorySeriesTable, bytes: Uint8Array): Choice {
    const { sequence, timeNs } = readRecordHead(bytes)
    const record = decodeRecord(bytes, () => seriesTable)
    if (record.kind !== 'points') return { batch: NO_ROWS, lateCount: 0, takenCount: 0 }
    const { measurements, agreedIndex, database, retentionPolicy } = record
    const unknown = removalsAfter(this.#state.meta, agreedIndex, database, retentionPolicy)
    const isSurelyLater = (removal: RowRemoval): boolean => !removal.bounds || sequence <= this.#positionIn(removal)
    const isLater = (removal: RowRemoval): boolean => isSurelyLater(removal) || timeNs! <= removal.bounds!.timeNs
    const written = batchOf(measurements)
    const late = leaveOutRemoved(written, unknown.filter(isSurelyLater), seriesTable)
    const kept = leaveOutRemoved(late, unknown.filter(isLater), seriesTable)
    const isHidden = leaveOutRemoved(kept, unknown, seriesTable).rowCount < kept.rowCount
    return { batch: isHidden ? kept : NO_ROWS, lateCount: late.rowCount, takenCount: late.rowCount - kept.rowCount }
  }
}
