/**
 * Copies the points of one database. It lists the batches of the source, notes in the journal which of them are due, and runs a step for
 * each (`copy/run-steps.ts`). From files, the rows pass `influx-files/find-influx-files.ts`, and in `files`: `plan-from-files.ts`,
 * `influx-file-source.ts` and `shard-readers.ts`.
 */

import { partition } from 'es-toolkit/array'
import { sum } from 'es-toolkit/math'
import { listPolicies } from '../../client/list-schema.ts'
import type { Target } from '../../client/target.ts'
import { toDurationMs } from '../../client/text/parse-duration.ts'
import { ALL_TIME, intersects, NS_PER_MS, type TimeRange } from '../../engine/client.ts'
import { keyOfTable, type OpenBatch, type PolicyTable, type Slice, type SliceBatch, slicesOf } from '../copy/batch.ts'
import { TargetSink, TargetTables } from '../copy/copy-target.ts'
import type { DoneSlice, Extent, Journal } from '../copy/journal.ts'
import { type MergeOptions, mergeBatch } from '../copy/merge-batch.ts'
import { type CopyStep, runSteps, type StepCall } from '../copy/run-steps.ts'
import { type BatchSink, WriteTally, writeBatch } from '../copy/write-batch.ts'
import { retryBusy } from '../retry.ts'
import { valueCountOf } from '../rows/keep-values.ts'
import { clipRanges, joinOverlapping, keptSinceNs, subtractRanges } from '../rows/time-ranges.ts'
import type { ReadingOptions } from './backfill-options.ts'
import { type BackfillPlan, hasWriteLimit, plannedTable, rangesOf } from './backfill-plan.ts'
import type { SourceBatch } from './backfill-source.ts'
import type { OpenedSource } from './open-source.ts'
import type { ServerSource } from './server-source.ts'
import { settledTypesOf, type TypeChoice } from './settle-types.ts'

/** A slice that needs a step of the user. */
export interface OpenSlice extends Slice {
  readonly database: string
  /**
   * `changed`: the two sides differ, and either may have changed. `lost`: the target has none of the copied values. `computed`: a continuous
   * query has given different results on the two sides, and the target keeps its own.
   */
  readonly cause: 'changed' | 'lost' | 'computed'
  /** The continuous query, and its database on the target. */
  readonly query?: { readonly name: string; readonly database: string }
}

/** The sums of a run, over all its databases. */
export class RunTally extends WriteTally {
  sliceCount = 0
  retryCount = 0
  // These three count only with files as the source.
  shardCount = 0
  unchangedShardCount = 0
  expiredShardCount = 0
  readonly openSlices: OpenSlice[] = []
  /** The policies of the target, as `database.policy`, in which points of the source were left out as expired. */
  readonly expiredPolicies = new Set<string>()
}

export interface PointsOptions extends ReadingOptions {
  readonly source: OpenedSource
  readonly plan: BackfillPlan
  readonly choice: TypeChoice
  readonly journal: Journal
  readonly tally: RunTally
}

export interface MergePointsOptions extends PointsOptions, Pick<MergeOptions, 'winnerOf' | 'onOverruled'> {
  readonly target: Target
  readonly targetDatabase: string
  readonly isCompressed: boolean
  /** Whether `--keep-target` names these times. */
  readonly isTargetKept: (slice: Slice) => boolean
  /**
   * A pass that only catches up reads the ranges in `recent`, and with `isCounted` also the older ones whose number of values has
   * changed. Absent: the pass compares everything, or what an interrupted one has left.
   */
  readonly catchUp?: { readonly recent: TimeRange | null; readonly isCounted: boolean }
}

/** Gives the target what the source has gained, and keeps the target's own changes. */
export async function mergePoints(options: MergePointsOptions): Promise<void> {
  const { source, plan, choice, journal, tally, target, targetDatabase: database, catchUp, progress, signal } = options
  const policies = await retryBusy(() => listPolicies(target, database), signal)
  const durations = new Map(policies.map(({ name, duration }) => [name, toDurationMs(duration)]))
  const keptSinceOf = ({ retentionPolicy }: SliceBatch) => keptSinceNs(durations.get(retentionPolicy) ?? 0, Date.now())
  // A longer policy takes points that an earlier run has left out as expired.
  const versionOf = ({ retentionPolicy }: SliceBatch, version: string) => `${durations.get(retentionPolicy)} ${version}`
  const tables = new TargetTables({
    target,
    database,
    typesOf: (table) => settledTypesOf(plannedTable(plan, table)!, choice),
    warn: (text) => progress.warn(text),
  })
  const isCountTrusted = catchUp !== undefined || journal.isInterrupted
  const copiedCountOf = (slice: Slice) => sum(journal.extentsIn(slice).map(({ pointCount }) => pointCount))
  const noteExpired = ({ retentionPolicy }: SliceBatch) => tally.expiredPolicies.add(`${database}.${retentionPolicy}`)
  const isDue = (batch: SourceBatch): boolean =>
    (catchUp?.recent != null && intersects(catchUp.recent, batch)) ||
    slicesOf(batch).some((slice) => {
      const done = journal.slicesIn(slice)
      const isCurrent = done.length > 0 && done.every(({ version }) => version === versionOf(batch, batch.version))
      if (journal.isDue(slice) || !isCurrent) return true
      if (source.kind === 'files') return false
      return !isCountTrusted || batch.size !== copiedCountOf(slice)
    })
  const onOpen = (cause: OpenSlice['cause'], { retentionPolicy, measurement, startNs, endNs }: Slice) =>
    tally.openSlices.push({ database: plan.source.database, retentionPolicy, measurement, startNs, endNs, cause })

  const merge = async (batch: SourceBatch, call: StepCall): Promise<DoneSlice[]> => {
    using opened = await openBatch(batch, call, options)
    const { retentionPolicy } = batch
    // The write limits that an earlier run has set would reject old points. They do not apply to a restore.
    const isRestore = plan.policies.some(hasWriteLimit)
    const sink = new TargetSink({ ...options, database, retentionPolicy, isRestore, signal: call.signal })
    const done = await mergeBatch(batch, {
      ...options,
      source: opened,
      target: tables,
      sink,
      keptSinceNs: () => keptSinceOf(batch),
      onExpired: () => noteExpired(batch),
      onConflict: (slice) => onOpen('changed', slice),
      nowNs: BigInt(Date.now()) * NS_PER_MS,
      signal: call.signal,
    })
    tally.sliceCount += sink.writtenMeasurements.size
    tally.shardCount++
    return done.map((slice) => ({ ...slice, version: slice.version === null ? null : versionOf(batch, slice.version) }))
  }

  /** The user may have dropped such values, or have wiped the target after a rehearsal. So they are neither copied again nor called copied. */
  const findLost = async (batch: SliceBatch, signal: AbortSignal): Promise<Slice[]> => {
    const lost: Slice[] = []
    for (const slice of slicesOf(batch)) {
      for (const { startNs, endNs, isDropped, checksum, pointCount } of journal.extentsIn(slice)) {
        const copied = { ...slice, startNs, endNs }
        const isExpected = !isDropped && (checksum?.count ?? pointCount) > 0 && startNs >= keptSinceOf(batch)
        if (isExpected && (await tables.count(copied, signal)) === 0) lost.push(copied)
      }
    }
    return lost
  }

  const step = async (batch: SourceBatch, isChanged: boolean, call: StepCall): Promise<DoneSlice[]> => {
    const done = isChanged ? await merge(batch, call) : []
    const lost = catchUp ? [] : await findLost(batch, call.signal)
    const kept = lost.filter(options.isTargetKept)
    for (const slice of lost) if (!kept.includes(slice)) onOpen('lost', slice)
    if (kept.length === 0) return done
    return (isChanged ? done : slicesOf(batch).flatMap((slice) => journal.slicesIn(slice))).map((slice) =>
      markDropped(slice, kept),
    )
  }

  const window = catchUp?.isCounted === false ? catchUp.recent! : ALL_TIME
  const [all, expired] = partition(
    await listBatches(window, options),
    (batch) => !catchUp || batch.endNs > keptSinceOf(batch),
  )
  for (const batch of expired) if (batch.size > sum(slicesOf(batch).map(copiedCountOf))) noteExpired(batch)
  const due = new Set(all.filter(isDue))
  if (!catchUp) planDue(all, due, options)
  if (source.kind === 'files') tally.unchangedShardCount += all.length - due.size
  const steps = (catchUp ? [...due] : all).map((batch) => ({
    size: due.has(batch) ? batch.size : 0,
    run: (call: StepCall) => step(batch, due.has(batch), call),
  }))
  // From files, a data directory is written without a WAL.
  const flush = source.kind === 'files' && target.kind === 'directory' ? () => target.flush() : undefined
  await runCopy(steps, { ...options, flush })
}

function markDropped(slice: DoneSlice, dropped: readonly Slice[]): DoneSlice {
  const isDropped = (extent: Extent) =>
    dropped.some((each) => each.measurement === slice.measurement && intersects(each, extent))
  return { ...slice, extents: slice.extents.map((each) => (isDropped(each) ? { ...each, isDropped: true } : each)) }
}

export interface WritePointsOptions extends PointsOptions {
  readonly source: ServerSource
  readonly openSink: (slice: Slice) => BatchSink & { readonly file?: string }
}

/** For a target that cannot be read, such as a dump. It writes all points that the journal does not have. */
export async function writePoints(options: WritePointsOptions): Promise<void> {
  const { source, plan, journal, tally, openSink } = options
  const slices = plannedSlices(plan, (table) =>
    subtractRanges(rangesOf(plan, table.retentionPolicy), journal.tableOf(table).slices),
  )
  const counted = await source.cutBatches(
    plan,
    slices.map((slice) => ({ ...slice, extents: [] })),
    options,
  )
  const batches = counted.filter(({ size }) => size > 0)
  planDue(batches, new Set(batches), options)
  const write = async (batch: SourceBatch, call: StepCall): Promise<DoneSlice[]> => {
    const [slice] = slicesOf(batch)
    const [sink, own] = [openSink(slice), new WriteTally()]
    using opened = await openBatch(batch, call, options)
    await writeBatch(opened.read(batch), { sink, tally: own })
    const { rowCount, pointCount } = own
    tally.rowCount += rowCount
    tally.pointCount += pointCount
    tally.sliceCount++
    const extents = [{ startNs: slice.startNs, endNs: slice.endNs, rowCount, pointCount, checksum: null }]
    return [{ ...slice, extents, rejectedCount: 0, version: null, file: sink.file }]
  }
  await runCopy(
    batches.map((batch) => ({ size: batch.size, run: (call) => write(batch, call) })),
    options,
  )
}

/** The batches in `window` that have points, now or in the journal. Each covers its extents as a whole. */
async function listBatches(window: TimeRange, options: PointsOptions): Promise<SourceBatch[]> {
  const { source, plan, journal } = options
  const rangesWithExtents = (tables: readonly PolicyTable[]): TimeRange[] => {
    const ranges = clipRanges(rangesOf(plan, tables[0].retentionPolicy), window)
    const extents = tables.flatMap((table) => ranges.flatMap((range) => journal.extentsIn({ ...table, ...range })))
    return joinOverlapping([...ranges, ...extents])
  }
  if (source.kind === 'files') {
    const tables = plan.measurements.map(({ retentionPolicy, name }) => ({ retentionPolicy, measurement: name }))
    const policies = Map.groupBy(tables, ({ retentionPolicy }) => retentionPolicy)
    return [...policies].flatMap(([name, own]) => source.listBatches(plan, name, rangesWithExtents(own)))
  }
  const slices = plannedSlices(plan, (table) => rangesWithExtents([table]))
  const withExtents = slices.map((slice) => ({ ...slice, extents: journal.extentsIn(slice) }))
  const batches = await source.cutBatches(plan, withExtents, options)
  return batches.filter((batch) => batch.size > 0 || journal.extentsIn(slicesOf(batch)[0]).length > 0)
}

function plannedSlices(plan: BackfillPlan, rangesOfTable: (table: PolicyTable) => TimeRange[]): Slice[] {
  return plan.measurements.flatMap(({ retentionPolicy, name: measurement }) =>
    rangesOfTable({ retentionPolicy, measurement }).map((range) => ({ retentionPolicy, measurement, ...range })),
  )
}

/** Tells the journal what this run has to do, for `backfill status` and for a run that resumes it. */
function planDue(all: readonly SourceBatch[], due: ReadonlySet<SourceBatch>, { plan, journal }: PointsOptions): void {
  const slices = all.flatMap((batch) => slicesOf(batch).map((slice) => ({ ...slice, batch })))
  const byTable = Map.groupBy(slices, keyOfTable)
  journal.plan(
    plan.measurements.map(({ retentionPolicy, name: measurement }) => {
      const own = byTable.get(keyOfTable({ retentionPolicy, measurement }))?.map(({ batch }) => batch) ?? []
      const ranges = own.filter((batch) => due.has(batch)).map(({ startNs, endNs, size }) => ({ startNs, endNs, size }))
      return { retentionPolicy, measurement, size: sum(own.map(({ size }) => size)), ranges }
    }),
  )
}

/** The reading keeps to the user's limits. A server's query is not held open during a pause. */
async function openBatch(batch: SourceBatch, call: StepCall, options: PointsOptions): Promise<OpenBatch> {
  const { source, plan, choice, tally, guard, limiter, progress, rejected } = options
  const { signal } = call
  await guard.pass(signal)
  const warn = (text: string) => progress.warn(text)
  const onLeftOut = (line: string, reason: string) => rejected.add(line, reason)
  const opened = await source.openBatch(batch, {
    ...call,
    plan,
    choice,
    warn,
    onLeftOut,
    onRetry: () => tally.retryCount++,
  })
  async function* read(part: SliceBatch) {
    for await (const rows of opened.read(part)) {
      await limiter?.take(valueCountOf(rows.columns), signal)
      if (source.kind === 'files') await guard.pass(signal)
      yield rows
    }
  }
  return { ...opened, read }
}

function runCopy(steps: readonly CopyStep[], options: PointsOptions & { flush?: () => Promise<void> }): Promise<void> {
  const { source, tally, rejected } = options
  const details = () => [
    { name: 'points', word: 'written', value: tally.pointCount },
    { name: 'rejected', value: rejected.count },
  ]
  const pace = source.kind === 'files' ? ({ unit: 'bytes', jobCount: source.readers.jobCount } as const) : {}
  return runSteps(steps, { ...options, phase: 'copy', unit: 'values', details, ...pace })
}
