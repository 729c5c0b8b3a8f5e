/** The times between which a view may change its buckets. */

import { ALL_TIME, earlier, later, type TimeRange } from '../domain/time-range.js'
import type { EngineState } from '../engine-state.js'
import type { MaterializedView } from '../metadata/materialized-view.js'
import { bucketEnd, bucketStart, type Window } from '../query/operators/window.js'
import { type ViewQuery, viewQueryOf } from '../query/views/view-query.js'

export interface PlacedView extends MaterializedView {
  readonly database: string
}

export interface ViewBounds {
  /** The end of the source's expired data, as far as it is certain. The metadata keeps it. */
  readonly floorNs: bigint
  /** Buckets that begin before it may lack raw data. */
  readonly frozenNs: bigint
  /** The first bucket that is not frozen, and that the target policy accepts. */
  readonly firstNs: bigint
  /** The start of the first bucket that can have raw data. */
  readonly oldestNs: bigint
  /** The start of the bucket that has not ended yet. */
  readonly openNs: bigint
}

/** Both policies of the view must exist. */
export function boundsOf(
  state: EngineState,
  { database, definition, progress }: PlacedView,
  nowNs: bigint,
): ViewBounds {
  const view = viewQueryOf(definition)
  const { window, sourcePolicy, targetPolicy } = view
  const openNs = bucketStart(window, nowNs)
  const keptSince = (policy: string): bigint => {
    const { durationNs } = state.policy(database, policy)!
    return durationNs === 0n ? ALL_TIME.startNs : later(ALL_TIME.startNs, nowNs - durationNs)
  }
  const keptNs = keptSince(sourcePolicy)
  const storedNs = later(ALL_TIME.startNs, state.shardGroups.ofPolicy(database, sourcePolicy)[0]?.startNs ?? openNs)
  let floorNs = later(progress.floorNs, state.changedBuckets.of(database, definition).floorNs)
  if (progress.completeNs === ALL_TIME.startNs) {
    // A new view has seen no expiry. Older rows in its target show that there was one, whatever the policy's duration is today.
    const wholeNs = earlier(later(keptNs, storedNs), openNs)
    if (hasRowsBefore(state, database, view, wholeNs)) floorNs = later(floorNs, wholeNs)
  }
  // Shard groups may have expired before the view existed, or on a node that has not reported it yet.
  const expirableNs = state.shardGroups.spanAt(database, state.policy(database, sourcePolicy)!, keptNs).startNs
  const frozenNs = later(floorNs, earlier(expirableNs, storedNs))
  if (progress.completeNs === ALL_TIME.startNs) floorNs = frozenNs
  const firstNs = nextBucket(window, later(frozenNs, keptSince(targetPolicy)))
  return { floorNs, frozenNs, firstNs, oldestNs: bucketStart(window, storedNs), openNs }
}

export function wholeBuckets(window: Window, { startNs, endNs }: TimeRange): TimeRange {
  return { startNs: bucketStart(window, startNs), endNs: bucketEnd(window, endNs - 1n) }
}

/** The first start of a bucket that is not before `timeNs`. */
function nextBucket(window: Window, timeNs: bigint): bigint {
  return timeNs === ALL_TIME.startNs || bucketStart(window, timeNs) === timeNs ? timeNs : bucketEnd(window, timeNs)
}

function hasRowsBefore({ storage }: EngineState, database: string, view: ViewQuery, timeNs: bigint): boolean {
  return [...storage.tables()].some((table) => {
    const { name, files } = table
    if (name.database !== database || name.retentionPolicy !== view.targetPolicy) return false
    const spans = view.sourceOf(name.measurement) === null ? [] : [...files, ...storage.inMemory(table).spans]
    return spans.some(({ minNs }) => minNs < timeNs)
  })
}
