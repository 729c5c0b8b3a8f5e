/**
 * Computes the functions that most dashboards use straight from the blocks. A value costs about a nanosecond. The read folds each batch
 * of series as it arrives, so its memory does not grow with a group. Only ranks and `stddev` keep the values of a group.
 */

import type { QueryMemory } from '../../domain/work/memory-budget.js'
import { finishWith, type Steps } from '../../domain/work/steps.js'
import { countValid } from '../../query/operators/accumulate.js'
import { BucketFold, type Buckets, FOLDED_ROWS_MAX, type FoldedCall } from '../../query/operators/bucket-fold.js'
import type { AggregateRequest, GroupAggregates } from '../../query/scan.js'
import type { KernelPlan } from '../plan/plan-read.js'
import { type Comparisons, comparesField } from '../plan/read-comparisons.js'
import type { SourceSet } from '../source-set.js'
import { placeTimes, runOf } from './block-times.js'
import { castRows } from './compact-column.js'
import { GATHERED_FUNCTIONS, GatheredValues, type TakeMemory, withoutEmptyBuckets } from './gathered-values.js'
import type { BlockContext } from './lookup-batch.js'
import { maskRows } from './mask-rows.js'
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
  { buckets, condition, reservedBytes, isStreamed }: KernelPlan,
  memory: QueryMemory,
): AsyncGenerator<GroupAggregates> {
  const context = isStreamed ? { ...given, ...STREAMED } : given
  const { calls, fields } = request
  const needsValues = (field: number) =>
    calls.some((call) => call.field === field && call.function !== 'count') ||
    (condition !== null && comparesField(condition, field))
  const reader = new SeriesReader(context, set, request, {
    times: buckets.count === 1 && calls.every((call) => call.function !== 'first' && call.function !== 'last'),
    values: fields.map(({ type }, field) => (needsValues(field) ? null : type)),
  })
  const share = memory.open()
  let usedBytes = 0
  const takeMemory = (byteCount: number) => share.hold(Math.max(reservedBytes, (usedBytes += byteCount)))
  const folder = new GroupFolder(request, buckets, condition, takeMemory)
  const memberCountMax = Math.ceil(RESULT_VALUES_MAX / (buckets.count * calls.length))
  try {
    share.take(reservedBytes)
    for await (const batch of reader.readGroups()) {
      for (let from = 0; from < batch.length; await context.pause()) {
        const members = batch.slice(from, (from += memberCountMax))
        for (const result of await finishWith(folder.foldMembers(members), context.pause)) yield result
      }
    }
  } finally {
    share.release()
  }
}

export class GroupFolder {
  readonly #request: AggregateRequest
  readonly #condition: Comparisons | null
  /** It counts the values for the calls that gather them. */
  readonly #fold: BucketFold
  /** For each field that a call gathers. `calls` has indexes into the request's. */
  readonly #gathered: readonly { field: number; calls: readonly number[]; values: GatheredValues }[]
  readonly #times: null[]

  constructor(request: AggregateRequest, buckets: Buckets, condition: Comparisons | null, takeMemory: TakeMemory) {
    const { calls, fields } = request
    const isGathered = (call: number) => GATHERED_FUNCTIONS.includes(calls[call].function)
    const folded = calls.map(
      (call, i): FoldedCall => ({ function: isGathered(i) ? 'count' : call.function, type: fields[call.field].type }),
    )
    const byField = Map.groupBy(calls.keys().filter(isGathered), (call) => calls[call].field)
    this.#request = request
    this.#condition = condition
    this.#fold = new BucketFold(folded, buckets)
    this.#gathered = Array.from(byField, ([field, own]) => {
      const values = new GatheredValues(fields[field].type as 'float' | 'integer', buckets.count, takeMemory)
      return { field, calls: own, values }
    })
    this.#times = calls.map(() => null)
  }

  /** Returns the groups that end with one of the members. */
  *foldMembers(members: readonly Pick<GroupMember, 'group' | 'slices' | 'isLast'>[]): Steps<GroupAggregates[]> {
    const fold = this.#fold
    const results: GroupAggregates[] = []
    for (const { group, slices, isLast } of members) {
      for (const slice of slices) {
        for (let from = slice.from; from < slice.to;) {
          from = this.#addRows(slice, from)
          if (!fold.isStepDone) continue
          fold.park()
          yield null
        }
      }
      const taken = isLast ? fold.take() : null
      if (taken === null) continue
      const folded = {
        group,
        rowCount: taken.rowCount,
        buckets: taken.buckets,
        values: taken.values,
        times: this.#times,
      }
      const result = this.#gathered.length === 0 ? folded : yield* this.#withGathered(folded)
      if (result !== null) results.push(result)
    }
    fold.park()
    return results
  }

  /** Adds the next rows of the slice, and returns their end. */
  #addRows(slice: RowSlice, from: number): number {
    const [fold, { calls, fields }, { columns }] = [this.#fold, this.#request, slice]
    const to = setTimes(fold, slice, from)
    let mask = this.#condition && maskRows(this.#condition, { columns, from, to, fields, freeAt: fold.freeAt })
    if (mask !== null) {
      const passingCount = countValid(mask, 0, to - from)
      if (passingCount === 0) return to
      if (passingCount === to - from) mask = null
    }
    for (let call = 0; call < calls.length; call++) {
      const { type } = fields[calls[call].field]
      const stored = columns[calls[call].field]
      if (stored === null) continue
      if (stored.type === type) fold.add(call, stored, from, mask)
      else fold.add(call, castRows(stored, from, to, type), 0, mask)
    }
    for (const { field, values } of this.#gathered) {
      const [stored, { type }] = [columns[field], fields[field]]
      if (stored === null) continue
      if (stored.type === type) values.add(fold.gather(type, stored, from, mask))
      else values.add(fold.gather(type, castRows(stored, from, to, type), 0, mask))
    }
    return to
  }

  /** Replaces the counts of the calls that gather by their results. */
  *#withGathered(folded: GroupAggregates): Steps<GroupAggregates | null> {
    const values = [...folded.values]
    for (const gathered of this.#gathered) {
      const calls = gathered.calls.map((call) => this.#request.calls[call])
      const columns = yield* gathered.values.finish(calls, values[gathered.calls[0]].values as BigInt64Array)
      for (const [i, call] of gathered.calls.entries()) values[call] = columns[i]
    }
    return withoutEmptyBuckets({ ...folded, values })
  }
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
