/** Completes the command that creates a view with what this node knows about missing raw data. */

import { HyperbyteError } from '../domain/errors.js'
import { rangeSetOf, subtractRanges } from '../domain/range-set.js'
import { ALL_TIME, intersection, later } from '../domain/time-range.js'
import { bucketListOf } from '../metadata/bucket-list.js'
import type { CreateView } from '../metadata/materialized-view.js'
import { viewQueryOf } from '../query/views/view-query.js'
import { cutBefore, wholeBuckets } from '../state/views/bucket-cuts.js'
import { expiredBefore } from '../state/views/view-bounds.js'
import type { ViewState } from '../state/views/view-state.js'

/** Throws `unsupported` when the statement names missing raw data, and older nodes would ignore that. */
export function startView(state: ViewState, { asked, ...command }: CreateView): CreateView {
  const { database, definition } = command
  if (!state.changedBuckets.areRowsKept) {
    if (asked === undefined) return command
    const text =
      'FROZEN BEFORE and KEEP ROWS need a newer version on all nodes of the cluster; finish the upgrade first'
    throw new HyperbyteError('unsupported', text)
  }
  const view = viewQueryOf(definition)
  const { fieldTypes } = state.runtime(database)
  const lost = state.measurementsOf(database, view.targetPolicy).flatMap((target) => {
    const measurement = view.sourceOf(target)
    if (measurement === null) return []
    const ranges = [
      ...(asked?.keptRanges ?? []),
      // CREATE ROLLUP has compared each bucket with its raw points.
      ...(view.rollup?.isTimed ? [] : state.changedBuckets.droppedViews.lostIn(database, view, measurement)),
    ]
    const groups = fieldTypes.groupsIn(view.targetPolicy, target, ALL_TIME)
    const stored = rangeSetOf(groups.map((group) => intersection(group, ALL_TIME)))
    const buckets = rangeSetOf(ranges.map((range) => wholeBuckets(view.window, range)))
    return subtractRanges(stored, subtractRanges(stored, buckets)).map((range) => ({ measurement, range }))
  })
  const expiredNs = expiredBefore(state, database, definition, state.options.nowNs())
  // A query skips the raw points of a rollup's frozen bucket, so the rollup also computes a first bucket that has partly expired.
  const firstNs = view.rollup === undefined ? expiredNs : cutBefore(view.window, expiredNs)
  const floorNs = later(asked?.frozenNs ?? ALL_TIME.startNs, firstNs)
  return { ...command, start: { floorNs, lost: bucketListOf(lost), isFloorKnown: (asked?.frozenNs ?? null) !== null } }
}
