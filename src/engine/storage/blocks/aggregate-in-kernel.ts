/** Computes the functions that most dashboards use straight from the cached blocks. A value costs about a nanosecond. */

import { finishWith } from '../../domain/work/steps.js'
import type { AggregateRequest, GroupAggregates } from '../../query/scan.js'
import type { SourceSet } from '../source-set.js'
import { type Buckets, foldSlices } from './bucket-totals.js'
import type { BlockContext } from './lookup-batch.js'
import type { RowSlice } from './row-slice.js'
import { SeriesReader } from './series-reader.js'

export async function* aggregateInKernel(
  context: BlockContext,
  set: SourceSet,
  request: AggregateRequest,
  buckets: Buckets,
): AsyncGenerator<GroupAggregates> {
  const { calls, fields } = request
  const reader = new SeriesReader(context, set, request, {
    times: buckets.count === 1 && calls.every((call) => call.function !== 'first' && call.function !== 'last'),
    values: fields.map(({ type }, field) =>
      calls.every((call) => call.field !== field || call.function === 'count') ? type : null,
    ),
  })
  let all: RowSlice[] = []
  for await (const batch of reader.readGroups()) {
    for (const { group, slices, isLast } of batch) {
      for (const slice of slices) all.push(slice)
      if (!isLast || all.length === 0) continue
      const aggregates = await finishWith(foldSlices(group, all, request, buckets), context.pause)
      all = []
      if (aggregates.rowCount > 0) yield aggregates
      await context.pause()
    }
  }
}
