/**
 * One slice of a repair, on the leader: lock, copy, delete, write the result from the copy, unlock. Until the copy is recorded the source
 * is unchanged, and a failure gives up the lock. After that the slice stays locked, and any leader repeats the delete and the write.
 */

import { HyperbyteError } from '../domain/errors.js'
import { isInside, type TimeRange } from '../domain/time-range.js'
import { seriesMeant } from '../metadata/leave-out-removed.js'
import type { RemovedRows } from '../metadata/removed-rows.js'
import {
  COPIES_DATABASE,
  copyPolicyOf,
  type Region,
  type Repair,
  type RepairStep,
  requireSlice,
  type Slice,
  type SliceCopy,
} from '../metadata/repair.js'
import { findRepair } from '../metadata/repair-changes.js'
import { allRowsOf } from '../metadata/row-removals.js'
import type { SeriesRows, WriteTarget } from '../query/catalog.js'
import type { Pace } from '../query/pace.js'
import type { PointOrder } from '../write/write-request.js'
import { compileAction } from './actions.js'
import { checkRoom, copySlice } from './copy-slice.js'
import { listUnits, openSources, type Unit } from './list-units.js'
import { findMatches, findRows, type Piece, type PieceLength, readPieces, sizeOf } from './read-pieces.js'
import type { RepairParts, RepairState } from './repair-parts.js'
import { applyActions, landRows, type RepairContext } from './repair-piece.js'
import { RepairPlan } from './repair-plan.js'
import { allRows, except, rowsWhere, withoutFullMasks } from './row-masks.js'
import { Conflicts } from './settle-conflicts.js'

/** In values. */
const BATCH_SIZE = 100_000
const PURPOSE = 'a repair'
/** These points were accepted once. */
const AS_REPAIR = { isRepair: true, isRestore: true, isAnyAge: true } as const

export interface SliceAttempt {
  readonly runId: string
  readonly pace: Pace
  /** Returns the same object for the same unit. */
  readonly lengthOf: (unit: Unit) => PieceLength
  /** Resolves when the metadata passes the test, or after the time that other work may be kept waiting. */
  readonly waitFor: (isDone: () => boolean) => Promise<void>
}

export class SliceRun {
  /** The rows that it has read. */
  rowCount = 0
  readonly #parts: RepairParts
  readonly #repair: Repair
  readonly #attempt: SliceAttempt
  readonly #context: RepairContext & { readonly state: RepairState }
  readonly #source: Required<Pick<WriteTarget, 'database' | 'retentionPolicy'>>
  readonly #copies: Required<Pick<WriteTarget, 'database' | 'retentionPolicy'>>

  constructor(parts: RepairParts, repair: Repair, attempt: SliceAttempt) {
    const { state, catalog } = parts
    const plan = new RepairPlan(repair)
    this.#parts = parts
    this.#repair = repair
    this.#attempt = attempt
    this.#context = { state, catalog, plan, pace: attempt.pace, pieceSize: state.options.repairPieceSize }
    this.#source = { database: plan.database, retentionPolicy: plan.sourcePolicy }
    this.#copies = { database: COPIES_DATABASE, retentionPolicy: copyPolicyOf(repair) }
  }

  /** Does the next slice, or ends the repair. */
  run(): Promise<void> {
    return this.#parts.state.holds.queries.during(async () => {
      const { slice, stop } = this.#repair
      if (slice?.copy) return await this.#resume(slice.copy)
      const next = stop === null ? await this.#findSlice() : null
      if (next === null) return await this.#advance({ kind: 'end', timeNs: this.#parts.state.options.nowNs() })
      await this.#lock(next.unit)
      const copied = await this.#copy(next.unit, next.range)
      if (copied !== null) await this.#finish(copied.copy, copied.piece)
    })
  }

  async #resume(copy: SliceCopy): Promise<void> {
    await checkRoom(this.#parts.state, 0)
    await this.#advance({ kind: 'lock', runId: this.#attempt.runId, regions: [] })
    await this.#parts.state.options.agreement?.catchUp('confirmed-rows', PURPOSE)
    await this.#finish(copy, null)
  }

  async #findSlice(): Promise<{ unit: Unit; range: TimeRange } | null> {
    const { state, plan } = this.#context
    const { agreement } = state.options
    await checkRoom(state, 0)
    agreement?.checkWrite()
    agreement?.checkQuery({ needsRows: true })
    const silent = (await agreement?.catchUp('all-rows', PURPOSE)) ?? []
    if (silent.length > 0) {
      const text = `node ${silent.join(', ')} does not answer, and may have points that no other node has`
      throw new HyperbyteError('unavailable', `${text}; start it, or remove it from the cluster`)
    }
    for (const unit of listUnits(state, plan, this.#repair.cursor)) {
      if (unit.isWhole) return { unit, range: unit.range }
      const range = await findMatches(this.#context, await openSources(this.#context, this.#source, unit), unit.range)
      if (range !== null) return { unit, range }
    }
    return null
  }

  /** Each node confirms its own writes before it is ready. So a majority has all rows of the slice then. */
  async #lock(unit: Unit): Promise<void> {
    const { state } = this.#parts
    const { agreement } = state.options
    const { runId, waitFor } = this.#attempt
    await this.#advance({ kind: 'lock', runId, regions: this.#regionsOf(unit) })
    const lacking = (): number[] => (agreement?.voters ?? [0]).filter((node) => !this.#slice.ready.includes(node))
    await waitFor(() => lacking().length === 0)
    if (lacking().length > 0) {
      const text = `a query still reads these points${agreement ? ` on node ${lacking().join(', ')}, or that node is slow` : ''}`
      throw new HyperbyteError('unavailable', `${text}; SHOW QUERIES lists it`)
    }
    await agreement?.catchUp('confirmed-rows', PURPOSE)
  }

  #regionsOf({ group, range, measurements }: Unit): Region[] {
    const { state, plan } = this.#context
    const { startNs, endNs } = group
    const regions = measurements.map((measurement) => ({ ...this.#source, measurement, startNs, endNs }))
    const policy = state.policy(plan.database, plan.targetPolicy)
    if (plan.action.kind !== 'move' || policy === undefined) return regions
    const groupAt = (timeNs: bigint): TimeRange => state.shardGroups.spanAt(plan.database, policy, timeNs)
    const span = { startNs: groupAt(range.startNs).startNs, endNs: groupAt(range.endNs - 1n).endNs }
    const measurement = plan.targetOf(measurements[0])
    return [...regions, { database: plan.database, retentionPolicy: policy.name, measurement, ...span }]
  }

  /** Returns null when no point changes. Then the slice is done. */
  async #copy(unit: Unit, found: TimeRange): Promise<{ copy: SliceCopy; piece: Piece | null } | null> {
    const { state, makeDurable } = this.#parts
    const { runId, lengthOf } = this.#attempt
    const { regions } = this.#slice
    // If another leader takes over, this node is not ready before it has stopped copying.
    const leave = state.locks.force((region) => region.database === regions[0].database)
    try {
      const sources = await openSources(this.#context, this.#source, unit)
      const range = unit.isWhole ? await findRows(this.#context, sources, found) : found
      const { cursor, copy, piece, rowCount } = await copySlice(this.#context, {
        unit,
        sources,
        range: range ?? { startNs: found.startNs, endNs: found.startNs },
        length: lengthOf(unit),
        clear: (times) => this.#clearCopy(unit, times),
        write: (rows) => this.#write(this.#copies, rows, AS_REPAIR),
      })
      this.rowCount += rowCount
      if (copy === null) {
        await this.#advance({ kind: 'unlock', runId, cursor })
        return null
      }
      await makeDurable()
      const recorded = { ...copy, stampNs: state.mark().timeNs }
      await this.#advance({ kind: 'copy', runId, copy: recorded })
      return { copy: recorded, piece }
    } finally {
      leave()
    }
  }

  async #clearCopy({ measurements }: Unit, range: TimeRange): Promise<void> {
    for (const source of await openSources(this.#context, this.#copies, { measurements, range })) {
      if ((await findRows(this.#context, [source], range)) === null) continue
      await this.#remove({ ...allRowsOf(COPIES_DATABASE), ...source.table, range })
    }
  }

  /** `inMemory`: the rows of the copy, which then need not be read again. */
  async #finish({ range, sources, removals, stampNs, cursor }: SliceCopy, inMemory: Piece | null): Promise<void> {
    const context = this.#context
    const { state, plan } = context
    for (const rows of removals) await this.#remove(rows)
    const actions = new Map(sources.map(({ measurement, types }) => [measurement, compileAction(plan, new Map(types))]))
    const openCopy = () => openSources(context, this.#copies, { measurements: [...actions.keys()], range })
    const mark = () => ({ timeNs: stampNs, agreedIndex: BigInt(state.appliedIndex) })
    const rules = state.options.agreement === undefined ? AS_REPAIR : { ...AS_REPAIR, mark }
    for await (const piece of inMemory ? [inMemory] : readPieces(context, await openCopy(), range)) {
      const repaired = await applyActions(context, piece, actions)
      const { kept, moved } = await landRows(context, piece, repaired, new Conflicts())
      await this.#write(this.#source, kept, rules)
      await this.#write({ database: plan.database, retentionPolicy: plan.targetPolicy }, moved, rules)
    }
    const { agreement } = state.options
    const result = agreement && { result: { node: agreement.node, sequence: state.wal.sharedSequence } }
    await this.#parts.makeDurable()
    await this.#advance({ kind: 'unlock', runId: this.#attempt.runId, cursor, ...result })
  }

  async #remove(rows: RemovedRows): Promise<void> {
    const { state, rows: store } = this.#parts
    if (state.options.agreement !== undefined) {
      const repair = { id: this.#repair.id, runId: this.#attempt.runId }
      return await store.writer.applyMeta({ kind: 'remove-rows', rows, repair })
    }
    const { database, measurement, condition } = rows
    const index = state.runtime(database).seriesIndex
    const series = condition === null ? null : await this.#attempt.pace.run(seriesMeant(index, measurement, condition))
    this.#checkOwn()
    if (series?.length !== 0) await store.writer.deleteRows([{ ...rows, series }], () => rows)
  }

  async #write(target: WriteTarget, all: readonly SeriesRows[], rules: Partial<PointOrder>): Promise<void> {
    for (let next = 0; next < all.length; ) {
      const batch: SeriesRows[] = []
      const { dropped } = this.#slice
      for (let size = 0; next < all.length && size < BATCH_SIZE; next++) {
        const rows = dropped.reduce((left, drop) => withoutDropped(left, target, drop), all[next])
        if (rows.fields.length === 0) continue
        batch.push(withoutFullMasks(rows))
        size += sizeOf(rows)
      }
      const { message } = batch.length === 0 ? { message: null } : await this.#parts.writeRows(target, batch, rules)
      if (message !== null) throw new HyperbyteError('conflict', message)
      await this.#attempt.pace.pause()
    }
  }

  /** Throws `conflict` when this attempt has lost the slice. */
  get #slice(): Slice {
    return requireSlice(findRepair(this.#parts.state.meta, this.#repair.id), this.#attempt.runId)
  }

  #checkOwn(): void {
    void this.#slice
  }

  #advance(step: RepairStep): Promise<void> {
    return this.#parts.rows.writer.applyMeta({ kind: 'advance-repair', id: this.#repair.id, step })
  }
}

function withoutDropped(rows: SeriesRows, target: WriteTarget, drop: RemovedRows): SeriesRows {
  const isHit =
    drop.database === target.database &&
    (drop.retentionPolicy === '' || drop.retentionPolicy === target.retentionPolicy) &&
    (drop.measurement === '' || drop.measurement === rows.measurement)
  return isHit
    ? except(
        rows,
        rowsWhere(allRows(rows.rowCount), (row) => isInside(drop.range, rows.timestamps[row])),
      )
    : rows
}
