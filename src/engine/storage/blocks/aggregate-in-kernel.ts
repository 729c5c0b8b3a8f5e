/**
 * Computes the functions that most dashboards use straight from the blocks. A value costs about a nanosecond. The read folds each batch
 * of series as it arrives, so its memory does not grow with a group.
 */

import { finishWith, type Steps } from '../../domain/work/steps.js'
import { BucketFold, type Buckets, FOLDED_ROWS_MAX } from '../../query/operators/bucket-fold.js'
import type { AggregateRequest, GroupAggregates } from '../../query/scan.js'
import type { SourceSet } from '../source-set.js'
import { placeTimes, runOf } from './block-times.js'
import { castRows } from './compact-column.js'
import type { BlockContext } from './lookup-batch.js'
import type { RowSlice } from './row-slice.js'
import { type GroupMember, SeriesReader } from './series-reader.js'

/** Shorter runs of equal steps are faster when their times are written out. */
const RUN_ROWS_MIN = 128
/** A batch of results has about so many values. */
const RESULT_VALUES_MAX = 65_536

/** Only files without a page index need blocks then. */
const STREAMED = { pagedShareMax: Number.POSITIVE_INFINITY, boughtShareMax: 0, heldBytes: 16 * 2 ** 20 }

export async function* aggregateInKernel(
  given: BlockContext,
  set: SourceSet,
  request: AggregateRequest,
  { buckets, isStreamed }: { readonly buckets: Buckets; readonly isStreamed: boolean },
): AsyncGenerator<GroupAggregates> {
  const context = isStreamed ? { ...given, ...STREAMED } : given
  const { calls, fields } = request
  const reader = new SeriesReader(context, set, request, {
    times: buckets.count === 1 && calls.every((call) => call.function !== 'first' && call.function !== 'last'),
    values: fields.map(({ type }, field) =>
      calls.every((call) => call.field !== field || call.function === 'count') ? type : null,
    ),
  })
  const folded = calls.map((call) => ({ function: call.function, type: fields[call.field].type }))
  const fold = new BucketFold(folded, buckets)
  const memberCountMax = Math.ceil(RESULT_VALUES_MAX / (buckets.count * calls.length))
  for await (const batch of reader.readGroups()) {
    for (let from = 0; from < batch.length; await context.pause()) {
      const members = batch.slice(from, (from += memberCountMax))
      for (const result of await finishWith(foldMembers(fold, members, request), context.pause)) yield result
    }
  }
}

/** Returns the groups that end with one of the members. */
export function* foldMembers(
  fold: BucketFold,
  members: readonly Pick<GroupMember, 'group' | 'slices' | 'isLast'>[],
  request: AggregateRequest,
): Steps<GroupAggregates[]> {
  const results: GroupAggregates[] = []
  const times = request.calls.map(() => null)
  for (const { group, slices, isLast } of members) {
    for (const slice of slices) {
      for (let from = slice.from; from < slice.to;) {
        from = addRows(fold, slice, from, request)
        if (!fold.isStepDone) continue
        fold.park()
        yield null
      }
    }
    const taken = isLast ? fold.take() : null
    if (taken !== null)
      results.push({ group, rowCount: taken.rowCount, buckets: taken.buckets, values: taken.values, times })
  }
  fold.park()
  return results
}

/** Adds the next rows of the slice, and returns their end. */
function addRows(fold: BucketFold, slice: RowSlice, from: number, { calls, fields }: AggregateRequest): number {
  const to = setTimes(fold, slice, from)
  for (let call = 0; call < calls.length; call++) {
    const { type } = fields[calls[call].field]
    const stored = slice.columns[calls[call].field]
    if (stored === null) continue
    if (stored.type === type) fold.add(call, stored, from)
    else fold.add(call, castRows(stored, from, to, type), 0)
  }
  return to
}

function setTimes(fold: BucketFold, { times, to: end }: RowSlice, from: number): number {
  const { runs, values } = times
  let to = Math.min(end, from + FOLDED_ROWS_MAX)
  const run = runs === null ? 0 : runOf(runs.starts, from)
  const runEnd = runs === null ? from : run + 1 < runs.starts.length ? runs.starts[run + 1] : to
  if (runs !== null && (runEnd >= to || runEnd - from >= RUN_ROWS_MIN)) {
    to = Math.min(to, runEnd)
    fold.setSteps(to - from, values[run], runs.steps[run], from - runs.starts[run])
  } else fold.setTimes(to - from, (at) => placeTimes(times, from, to, at))
  return to
}
