/**
 * One step of a view, on the leader: chooses waiting buckets, announces them, computes them, and takes them off the list. Buckets leave
 * the list only when their rows are durable. After a crash at any point, they are computed again.
 */

import { type ErrorCode, HyperbyteError } from '../domain/errors.js'
import type { TimeRange, TimeSpan } from '../domain/time-range.js'
import type { EngineState } from '../engine-state.js'
import {
  type BucketList,
  type BucketRun,
  bucketListOf,
  EACH_MEASUREMENT,
  subtractBuckets,
} from '../metadata/bucket-list.js'
import { type ViewFailure, type ViewStep, waitingUpTo } from '../metadata/materialized-view.js'
import type { MetaCommand } from '../metadata/meta-state.js'
import type { CatalogWriter, QueryRequest } from '../query/catalog.js'
import type { QueryEvent, SeriesFrame } from '../query/result.js'
import { checkViewPolicies } from '../query/views/check-view.js'
import { type ViewQuery, viewQueryOf } from '../query/views/view-query.js'
import { type ComputeContext, computeBuckets } from './compute-buckets.js'
import { planStep } from './plan-step.js'
import { splitByTypes } from './split-by-types.js'
import { boundsOf, type PlacedView } from './view-bounds.js'

/** Each further query or write might wait for a timeout. */
const OUTAGES: ReadonlySet<ErrorCode> = new Set(['unavailable', 'write-timeout', 'no-space'])
/** An error may quote names and values of any length, and the metadata stores it. */
const ERROR_CHARACTERS_MAX = 500
const NO_LIMITS = { maxSelectPoint: 0, maxSelectSeries: 0, maxSelectBuckets: 0, maxRowLimit: 0, timeoutMs: 0 }

export interface ViewParts {
  readonly state: EngineState
  readonly propose: (command: MetaCommand) => Promise<void>
  readonly query: (request: QueryRequest) => AsyncIterable<QueryEvent>
  readonly writeRows: CatalogWriter['writeRows']
  /** All points since the start, those of views included. */
  readonly writtenCount: () => number
}

/** Returns null when no bucket waits besides `skipped`, and otherwise the buckets that have failed. */
export async function runStep(
  parts: ViewParts,
  placed: PlacedView,
  { runId, skipped, signal }: { readonly runId: string; readonly skipped: BucketList; readonly signal: AbortSignal },
): Promise<readonly ViewFailure[] | null> {
  const { state } = parts
  const { agreement } = state.options
  const { database, definition } = placed
  const view = viewQueryOf(definition)
  const nowNs = state.options.nowNs()
  const bounds = boundsOf(state, placed, nowNs)
  const waiting = subtractBuckets(waitingUpTo(placed.progress, bounds.openNs), skipped)
  if (waiting.size === 0) return null
  // A node with a wrong clock, or without all rows, must not begin.
  agreement?.checkWrite()
  agreement?.checkQuery({ needsRows: true })
  const { runs, buckets } = planStep(waiting, view.window, bounds, (run) => valueCounts(state, database, view, run))
  await advance(parts, placed, { kind: 'begin', runId, buckets, completeNs: bounds.openNs, floorNs: bounds.floorNs })
  const ask = (text: string) => askFor(parts, { text, database, nowNs, signal })
  const checkStillDue = (range: TimeRange): void => checkDue(state, placed, range, nowNs)
  try {
    await agreement?.catchUp('all-rows', 'a materialized view')
    const failures = await computeAll(runs, signal, { ...parts, database, view, nowNs, ask, checkStillDue })
    await state.stores.wal.syncAcknowledged()
    await agreement?.confirm(state.stores.wal.sharedSequence, 'quorum')
    const failure = failures[0] ?? null
    await advance(parts, placed, { kind: 'finish', runId, buckets, failed: bucketListOf(failures), failure })
    return failures
  } catch (error) {
    // Another leader may have computed these buckets before the last write of this one.
    if (agreement !== undefined) state.changedBuckets.of(database, definition).addAll(buckets)
    throw error
  }
}

export async function advance(
  { state, propose }: ViewParts,
  { database, definition }: PlacedView,
  step: ViewStep,
): Promise<void> {
  // The reserve of a full disk is for drops and deletes.
  if (state.isReadOnly) throw new HyperbyteError('no-space', state.refusalText)
  await propose({ kind: 'advance-view', database, name: definition.name, createdNs: definition.createdNs, step })
}

export function errorText(error: unknown): string {
  return (error instanceof Error ? error.message : String(error)).slice(0, ERROR_CHARACTERS_MAX)
}

/** A measurement that fails does not stop the others. After an outage, the older buckets fail without a try. */
async function computeAll(runs: readonly BucketRun[], signal: AbortSignal, context: ComputeContext) {
  const { state, database, view } = context
  const { fieldTypes } = state.runtime(database)
  const failures: ViewFailure[] = []
  let outage: HyperbyteError | null = null
  for (const run of runs) {
    const parts = measurementsOf(state, database, view, run).flatMap((measurement) =>
      splitByTypes({ ...run, measurement }, view, fieldTypes).map((range) => ({ measurement, range })),
    )
    for (const { measurement, range } of parts) {
      try {
        if (outage !== null) throw outage
        checkOnlyWriter(context, measurement)
        await computeBuckets({ measurement, range }, context)
      } catch (error) {
        if (signal.aborted) throw error
        if (error instanceof HyperbyteError && OUTAGES.has(error.code)) outage = error
        failures.push({ measurement, range, error: errorText(`${measurement}: ${errorText(error)}`) })
      }
    }
  }
  return failures
}

function measurementsOf(state: EngineState, database: string, view: ViewQuery, run: BucketRun): readonly string[] {
  if (run.measurement !== EACH_MEASUREMENT) return [run.measurement]
  return [...state.runtime(database).fieldTypes.measurementsIn(view.sourcePolicy, run.range)].filter(view.reads)
}

/** A measurement that is new in the source may match two views. They would delete each other's rows, so the older view keeps it. */
function checkOnlyWriter({ state, database, view }: ComputeContext, measurement: string): void {
  for (const { definition } of state.database(database)?.views ?? []) {
    if (definition.name === view.name) return
    const other = viewQueryOf(definition)
    const source = other.targetPolicy === view.targetPolicy ? other.sourceOf(view.targetOf(measurement)) : null
    if (source !== null && state.catalog.measurementsOf(database, other.sourcePolicy).includes(source)) {
      throw new HyperbyteError('conflict', `view ${other.name} writes the same measurement; drop one of the two views`)
    }
  }
}

function checkDue(state: EngineState, { database, definition }: PlacedView, range: TimeRange, nowNs: bigint): void {
  const current = state.database(database)
  const view = current?.views?.find(
    ({ definition: { name, createdNs } }) => name === definition.name && createdNs === definition.createdNs,
  )
  const isDue =
    view !== undefined &&
    checkViewPolicies(viewQueryOf(definition), current!) === null &&
    boundsOf(state, { database, ...view }, nowNs).frozenNs <= range.startNs
  if (!isDue) throw new HyperbyteError('unavailable', 'the view or its source has changed during a run')
}

/** Assumes that rows are spread evenly over the times of a file, and have all fields. */
function valueCounts(state: EngineState, database: string, view: ViewQuery, run: BucketRun): number[] {
  const { storage, catalog } = state
  const { range } = run
  const share = ({ minNs, maxNs }: TimeSpan): number => {
    if (maxNs < range.startNs || minNs >= range.endNs) return 0
    const outsideNs = Math.max(0, Number(range.startNs - minNs)) + Math.max(0, Number(maxNs - range.endNs))
    return 1 - outsideNs / Number(maxNs - minNs + 1n)
  }
  return measurementsOf(state, database, view, run).map((measurement) => {
    const table = storage.table({ database, retentionPolicy: view.sourcePolicy, measurement })
    if (table === undefined) return 0
    const { rowCount, spans } = storage.inMemory(table)
    const parts = [...table.files, ...spans.map((span) => ({ rowCount: rowCount / spans.length, ...span }))]
    return (
      catalog.fieldTypes(table.name, range).size * parts.reduce((sum, part) => sum + part.rowCount * share(part), 0)
    )
  })
}

async function askFor(
  { query }: ViewParts,
  asked: Pick<QueryRequest, 'text' | 'database' | 'nowNs' | 'signal'>,
): Promise<SeriesFrame[]> {
  const frames: SeriesFrame[] = []
  const rest = { retentionPolicy: '', params: null, isReadOnlyContext: false, limits: NO_LIMITS, authorizer: null }
  // The step has caught up with the other nodes already.
  for await (const event of query({ consistency: 'one', ...asked, ...rest })) {
    if (event.kind === 'frame') frames.push(event.frame)
    else if (event.error !== null) throw new HyperbyteError(event.errorCode ?? 'invalid', event.error)
  }
  return frames
}
