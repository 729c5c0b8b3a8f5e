/**
 * The step of a backfill: it gives the target what the source has gained in a batch, and undoes no change of the target. It makes up to
 * four passes over the cells of the batch (`cell.ts`), and each pass reads only the cells that need it:
 *
 *   1. In a gap, nothing was copied before, so the values that the target lacks are written. An extent is only summed.
 *   2. If the source has changed an extent, its values are looked up on the target.
 *   3. Such an extent is written if the checksums prove that this overwrites and revives nothing. Otherwise it is a conflict.
 *   4. If the target has fewer values than were written, they are looked up again, so that the journal gets only what has arrived.
 *
 * A cell is *uncertain* if a run was interrupted while it wrote there, and somebody may have deleted points since. A value that the target
 * lacks may then be new or deleted, so such a cell is treated like a changed extent whose checksums prove nothing.
 *
 * A first copy into an empty target therefore reads the source once, and only counts on the target.
 */

import {
  ALL_TIME,
  floorToInterval,
  MINUTE_MS,
  NS_PER_MS,
  type PointColumns,
  rangeAround,
  type TimeRange,
} from '../../engine/client.ts'
import type { RejectedLines } from '../rejected-lines.ts'
import { addChecksums, type Checksum, type Digest, NO_CHECKSUM } from '../rows/digest.ts'
import { keepTimes } from '../rows/keep-values.ts'
import { clipRanges, subtractRanges } from '../rows/time-ranges.ts'
import { type OpenBatch, type SettledRows, type Slice, type SliceBatch, slicesOf } from './batch.ts'
import { CellPass, type MergeCell, planCells, splitByCell } from './cell.ts'
import type { TargetSink, TargetTables } from './copy-target.ts'
import type { DoneSlice, Extent, Journal } from './journal.ts'
import { type WriteOptions, writeBatch } from './write-batch.ts'

export interface MergeOptions extends WriteOptions {
  readonly source: OpenBatch
  readonly target: TargetTables
  readonly sink: TargetSink
  readonly journal: Journal
  readonly rejected: RejectedLines
  /** The side whose values count where both have changed. Null makes that a conflict. */
  readonly winnerOf: (slice: Slice) => 'source' | 'target' | null
  /** Nothing that the target had in this slice has been changed, and the next run finds the conflict again. */
  readonly onConflict: (slice: Slice) => void
  /** The target has won in this slice, so it keeps values that differ from the source's. A later run does not report that again. */
  readonly onOverruled?: (slice: Slice) => void
  readonly nowNs: bigint
  readonly signal: AbortSignal
}

/** `add` writes the values that the target lacks, `update` also those that differ there, and `overwrite` all, without a look. */
type CellAction = 'sum' | 'look up' | 'add' | 'update' | 'overwrite'

/** What the journal gets for a cell. */
interface CellOutcome {
  readonly extent: Extent | null
  readonly isComplete: boolean
}

/**
 * Points of the last minutes still change, and a follower reads them in each round. So they are kept apart from older ones, in
 * extents that are aligned to this interval.
 */
const RECENT_NS = BigInt(10 * MINUTE_MS) * NS_PER_MS
/** A look-up holds so many values in memory, with a table of 18 MB. */
const GATHERED_COUNT_MAX = 500_000
/** A string counts as one value for each so many characters. */
const CHARACTERS_PER_VALUE = 16

export function mergeBatch(batch: SliceBatch, options: MergeOptions): Promise<DoneSlice[]> {
  return new BatchMerge(batch, options).run()
}

class BatchMerge {
  readonly #batch: SliceBatch
  readonly #options: MergeOptions
  readonly #recentBorders: readonly bigint[]
  readonly #keptSinceNs: bigint
  /** By measurement. The cells of each are ascending, and cover the time of the batch. */
  readonly #cells: ReadonlyMap<string, readonly MergeCell[]>
  /** A cell without an outcome stays as the journal has it. */
  readonly #outcomes = new Map<MergeCell, CellOutcome>()
  /** The cells in which the target should now have a value for each one of the source. */
  readonly #written = new Map<MergeCell, Digest>()
  readonly #uncertain = new Set<MergeCell>()
  /** The target's, before the first write of this merge. */
  #deleteMark: string | null | undefined

  constructor(batch: SliceBatch, options: MergeOptions) {
    this.#batch = batch
    this.#options = options
    const currentNs = floorToInterval(options.nowNs, RECENT_NS)
    this.#recentBorders = [currentNs - RECENT_NS, currentNs, currentNs + RECENT_NS]
    this.#keptSinceNs = this.#kept.startNs
    const borders = [this.#keptSinceNs, ...this.#recentBorders]
    const cellsOf = (slice: Slice) => {
      const edges = options.journal.begunIn(slice).flatMap(({ startNs, endNs }) => [startNs, endNs])
      return planCells(slice, options.journal.extentsIn(slice), [...borders, ...edges])
    }
    this.#cells = new Map(slicesOf(batch).map((slice) => [slice.measurement, cellsOf(slice)]))
  }

  async run(): Promise<DoneSlice[]> {
    const { target, rejected, signal } = this.#options
    const rejectedBefore = rejected.count
    await this.#findUncertain()
    const cells = await this.#redo([...this.#cells.values()].flat())
    const isKnownEmpty = this.#cells.size > 1 && (await target.lacksShardGroups(this.#batch, signal))
    const first = await this.#pass(cells, (cell) => (this.#isGap(cell) ? this.#actionInGap(cell) : 'sum'), isKnownEmpty)
    // An extent that the source has lost stays in the journal, in case it comes back.
    const changed = cells.filter((cell) => {
      const { isSourceUnchanged, source } = first.get(cell)!
      return !this.#isGap(cell) && !isSourceUnchanged && source.checksum.count > 0 && !this.#isExpired(cell)
    })
    const actions = new Map<MergeCell, CellAction>()
    for (const [cell, pass] of await this.#pass(changed, () => 'look up')) {
      const action = await this.#decide(cell, pass)
      if (action !== null) actions.set(cell, action)
    }
    await this.#pass([...actions.keys()], (cell) => actions.get(cell)!)
    await this.#checkWritten(() => rejected.count > rejectedBefore)
    return slicesOf(this.#batch).map((slice) => this.#doneSlice(slice))
  }

  async #findUncertain(): Promise<void> {
    const { journal } = this.#options
    const isResumed = slicesOf(this.#batch).some((slice) => journal.begunIn(slice).length > 0)
    const mark = isResumed ? await this.#askDeleteMark() : null
    for (const cell of [...this.#cells.values()].flat()) {
      const isDeleted = journal.begunIn(cell).some(({ deleteMark }) => mark === null || deleteMark !== mark)
      if ((isDeleted || cell.extent?.isUncertain) && !this.#isExpired(cell)) this.#uncertain.add(cell)
    }
  }

  #askDeleteMark(): Promise<string | null> {
    return this.#options.target.deleteMark(this.#batch.retentionPolicy, this.#options.signal)
  }

  /** Whether no run has written there, or nobody can have deleted what it wrote. */
  #isGap(cell: MergeCell): boolean {
    return cell.extent === null && !this.#uncertain.has(cell)
  }

  /** Overwrites the ranges of `--redo`, and returns the cells that still need a comparison. */
  async #redo(cells: readonly MergeCell[]): Promise<MergeCell[]> {
    const { journal, source } = this.#options
    const whole = new Set(cells.filter((cell) => subtractRanges([cell], journal.tableOf(cell).redo).length === 0))
    await this.#pass([...whole], () => 'overwrite')
    const rest = cells.filter((cell) => !whole.has(cell))
    for (const cell of rest) {
      for (const range of clipRanges(journal.tableOf(cell).redo, cell))
        await this.#write(source.read({ ...cell, ...range, measurements: [cell.measurement] }), [{ ...cell, ...range }])
    }
    return rest
  }

  /** The writer leaves out expired rows, and counts them. */
  #actionInGap(cell: MergeCell): CellAction {
    return this.#isExpired(cell) || this.#options.winnerOf(cell) === 'source' ? 'overwrite' : 'add'
  }

  /** Null if nothing is written. */
  async #decide(cell: MergeCell, pass: CellPass): Promise<CellAction | null> {
    const isContained = pass.agrees && pass.lacking.checksum.count === 0
    const winner = this.#options.winnerOf(cell)
    const isCertain = !this.#uncertain.has(cell)
    if (!isContained) {
      if (isCertain && pass.isLackingNew) return 'add'
      if (winner === 'source' || (isCertain && (await pass.mayOverwrite()))) return 'update'
    }
    if (!isContained && winner === 'target') this.#options.onOverruled?.(cell)
    if (isContained || winner === 'target') {
      const isDropped = !isCertain && pass.shared.checksum.count === 0
      this.#outcomes.set(cell, {
        extent: { ...extentOf(pass.source)!, ...(isDropped && { isDropped }) },
        isComplete: true,
      })
    } else {
      const extent = cell.extent ?? withChecksum(extentOf(pass.source)!, NO_CHECKSUM)
      this.#conflict(cell, isCertain ? extent : { ...extent, isUncertain: true })
    }
    return null
  }

  /** The base stays without the source's contested values, so it matches neither side until they agree. */
  #conflict(cell: MergeCell, extent: Extent): void {
    this.#outcomes.set(cell, { extent, isComplete: false })
    this.#options.onConflict(bareSlice({ ...cell, ...extent }))
  }

  #noteWritten(cell: MergeCell, pass: CellPass, action: CellAction): void {
    const extent = extentOf(pass.source)
    if (extent === null || this.#isExpired(cell)) return
    const isContested = action === 'add' && !pass.agrees && !pass.isLackingNew
    if (!isContested || this.#options.winnerOf(cell) === 'target') {
      if (isContested) this.#options.onOverruled?.({ ...cell, ...pass.shared.span! })
      this.#outcomes.set(cell, { extent, isComplete: true })
      this.#written.set(cell, pass.source)
    } else this.#conflict(cell, withChecksum(extent, addChecksums(pass.base, pass.lacking.checksum)))
  }

  async #checkWritten(hasRejections: () => boolean): Promise<void> {
    const { target, sink, rejected, signal } = this.#options
    const doubtful: MergeCell[] = []
    for (const [cell, { checksum, span }] of this.#written) {
      // The target's own points could hide rejected or expired ones from the count.
      const isShort = sink.rejectedCounts.has(cell.measurement) || span!.startNs < this.#kept.startNs
      if (isShort || (!target.isLocal && (await target.count(cell, signal)) < checksum.count)) doubtful.push(cell)
    }
    for (const [cell, { shared, lacking }] of await this.#pass(doubtful, () => 'look up')) {
      const extent = this.#outcomes.get(cell)!.extent!
      if (shared.checksum.count >= extent.pointCount) continue
      const arrived = withChecksum(extent, shared.checksum)
      if (this.#deleteMark && this.#deleteMark !== (await this.#askDeleteMark())) {
        this.#conflict(cell, { ...arrived, isUncertain: true })
        continue
      }
      this.#outcomes.set(cell, { extent: arrived, isComplete: false })
      if (!hasRejections())
        rejected.addCount('the target has acknowledged the value, but does not return it', lacking.checksum.count)
    }
  }

  #doneSlice(slice: Slice): DoneSlice {
    const { source, sink, journal } = this.#options
    const outcomes = this.#cells
      .get(slice.measurement)!
      .map((cell) => this.#outcomes.get(cell) ?? { extent: cell.extent, isComplete: true })
    const extents: Extent[] = []
    const isComplete = outcomes.every((outcome) => outcome.isComplete)
    for (const { extent } of outcomes) {
      if (extent === null) continue
      const last = extents.at(-1)
      if (isComplete && last !== undefined && this.#areInOneInterval(last, extent))
        extents[extents.length - 1] = joinExtents(last, extent)
      else extents.push(extent)
    }
    const earlierCount = () => journal.slicesIn(slice).reduce((sum, each) => sum + each.rejectedCount, 0)
    const isTouched = this.#cells.get(slice.measurement)!.some((cell) => this.#outcomes.has(cell))
    const rejectedCount = sink.rejectedCounts.get(slice.measurement) ?? (isTouched ? 0 : earlierCount())
    return { ...slice, extents, rejectedCount, version: isComplete ? source.version() : null }
  }

  #areInOneInterval(a: Extent, b: Extent): boolean {
    const borders = this.#recentBorders
    const isCut = borders.some((timeNs) => a.startNs < timeNs && timeNs < b.endNs)
    const isPlain = ({ checksum, isDropped, isUncertain }: Extent) => checksum !== null && !isDropped && !isUncertain
    return a.startNs >= borders[0] && !isCut && isPlain(a) && isPlain(b)
  }

  /** The time that the target's policy keeps at this moment. */
  get #kept(): TimeRange {
    return { ...ALL_TIME, startNs: this.#options.keptSinceNs?.() ?? ALL_TIME.startNs }
  }

  #isExpired({ endNs }: MergeCell): boolean {
    return endNs <= this.#keptSinceNs
  }

  async #pass(
    cells: readonly MergeCell[],
    actionOf: (cell: MergeCell) => CellAction,
    isKnownEmpty = false,
  ): Promise<Map<MergeCell, CellPass>> {
    const { target, signal } = this.#options
    const passes = new Map(cells.map((cell) => [cell, new CellPass(cell, target, { signal, isKnownEmpty })]))
    if (cells.length === 0) return passes
    const actions = new Map(cells.map((cell) => [cell, actionOf(cell)]))
    const writing = cells.filter((cell) => actions.get(cell) !== 'sum' && actions.get(cell) !== 'look up')
    await this.#write(this.#rowsToWrite(passes, actions), writing)
    for (const cell of writing) this.#noteWritten(cell, passes.get(cell)!, actions.get(cell)!)
    return passes
  }

  /** The journal learns of these slices before the target gets their first row, as in write-ahead logging. */
  #write(rows: AsyncIterable<SettledRows>, slices: readonly Slice[]): Promise<void> {
    const begin = async (): Promise<void> => {
      if (this.#deleteMark === undefined) this.#deleteMark = await this.#askDeleteMark()
      const deleteMark = this.#deleteMark
      this.#options.journal.begin(slices.map((slice) => ({ ...bareSlice(slice), deleteMark })))
    }
    async function* announced(): AsyncGenerator<SettledRows> {
      let beginning: Promise<void> | undefined
      for await (const each of rows) {
        beginning ??= begin()
        await beginning
        yield each
      }
    }
    return writeBatch(announced(), this.#options)
  }

  async *#rowsToWrite(
    passes: ReadonlyMap<MergeCell, CellPass>,
    actions: ReadonlyMap<MergeCell, CellAction>,
  ): AsyncGenerator<SettledRows> {
    const cells = [...passes.keys()]
    const { startNs, endNs } = cells.reduce<TimeRange>(rangeAround, cells[0])
    const measurements = [...new Set(cells.map(({ measurement }) => measurement))]
    const gathering = new Set<MergeCell>()
    let gatheredCount = 0
    const kept = () => this.#kept
    async function* lookUp(): AsyncGenerator<SettledRows> {
      for (const cell of gathering) {
        const action = actions.get(cell)
        const lacking = await passes.get(cell)!.lookUp(kept(), { isByValue: action === 'update' })
        if (action !== 'look up') yield* lacking.map((columns) => ({ columns, skipped: null }))
      }
      gathering.clear()
      gatheredCount = 0
    }
    for await (const rows of this.#options.source.read({ ...this.#batch, measurements, startNs, endNs })) {
      this.#options.target.noteFields(this.#batch.retentionPolicy, rows.columns)
      for (const [cell, columns] of splitByCell(rows.columns, this.#cells.get(rows.columns.measurement)!)) {
        const [pass, action] = [passes.get(cell), actions.get(cell)]
        pass?.source.add(columns)
        if (pass === undefined || action === 'sum') continue
        const skipped = action === 'look up' || rows.skipped === null ? null : keepTimes(rows.skipped, cell)
        if (action === 'overwrite' || ((await pass.isTargetEmpty()) && action !== 'look up')) {
          yield { columns, skipped }
          continue
        }
        if (skipped !== null) yield { columns: { ...columns, fields: [] }, skipped }
        pass.gather(columns)
        gathering.add(cell)
        gatheredCount += weightOf(columns)
      }
      if (gatheredCount >= GATHERED_COUNT_MAX) yield* lookUp()
    }
    yield* lookUp()
  }
}

function bareSlice({ retentionPolicy, measurement, startNs, endNs }: Slice): Slice {
  return { retentionPolicy, measurement, startNs, endNs }
}

function weightOf(columns: PointColumns): number {
  let weight = columns.rowCount * columns.fields.length
  for (const field of columns.fields) {
    if (field.type === 'string') for (const text of field.values) weight += (text?.length ?? 0) / CHARACTERS_PER_VALUE
  }
  return weight
}

function extentOf({ span, rowCount, checksum }: Digest): Extent | null {
  return span && { ...span, rowCount, pointCount: checksum.count, checksum }
}

/** The counts stay those of the source. */
function withChecksum(extent: Extent, checksum: Checksum): Extent {
  return { ...extent, checksum }
}

function joinExtents(a: Extent, b: Extent): Extent {
  return {
    ...rangeAround(a, b),
    rowCount: a.rowCount + b.rowCount,
    pointCount: a.pointCount + b.pointCount,
    checksum: addChecksums(a.checksum ?? NO_CHECKSUM, b.checksum ?? NO_CHECKSUM),
  }
}
