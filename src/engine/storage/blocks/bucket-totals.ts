/**
 * Aggregates the slices of a group in the kernel. The series are not merged by time, integers stay as narrow as the cache has them,
 * and no value becomes an object. The kernel's memory has the starts of the buckets, then the totals, then the rows that are being added.
 */

import { type Column, validityWordCount } from '../../domain/columns/column.js'
import type { Steps } from '../../domain/work/steps.js'
import { KERNEL_START, keepingUpTo, kernel, kernelBytes, place, placeAfter, placeValues } from '../../kernel/kernel.js'
import { sliceValidity } from '../../query/operators/column-slice.js'
import { reducedType } from '../../query/operators/reduce.js'
import type { AggregateRequest, GroupAggregates, PushableFunction } from '../../query/scan.js'
import { placeTimes } from './block-times.js'
import { castRows } from './compact-column.js'
import type { RowSlice } from './row-slice.js'

/** In the order of the kernel's numbers. */
export const FOLDED_FUNCTIONS: readonly PushableFunction[] = ['count', 'sum', 'mean', 'min', 'max', 'first', 'last']

const TOTAL_BYTES = 24
const ROWS_AT_ONCE = 8192
/** About a millisecond. */
const VALUES_PER_STEP = 500_000
/** Handing a column to the kernel takes as long as adding so many values. */
const VALUES_PER_COLUMN = 200

/** Every row lies in one of them. The first starts at `baseNs`, and the last has no end. */
export type Buckets = { readonly baseNs: bigint; readonly count: number } & (
  | { readonly intervalNs: bigint }
  | { readonly starts: BigInt64Array }
)

/** The calls are of `FOLDED_FUNCTIONS`. Except for `count`, their fields are floats or integers. */
export function* foldSlices(
  group: number,
  slices: readonly RowSlice[],
  request: AggregateRequest,
  buckets: Buckets,
): Steps<GroupAggregates> {
  const free = placeAfter(totalsOf(request.calls.length, buckets), 0)
  if ('starts' in buckets) placeValues(buckets.starts, 0, buckets.count, KERNEL_START)
  else kernel.fillSteps(KERNEL_START, buckets.count, buckets.baseNs, buckets.intervalNs)
  kernelBytes().fill(0, totalsOf(0, buckets), free)
  let valueCount = 0
  for (const { times, columns, from: start, to: end } of slices) {
    for (let from = start; from < end; from += ROWS_AT_ONCE) {
      const to = Math.min(end, from + ROWS_AT_ONCE)
      keepingUpTo(free, () => addRows({ times, columns, from, to }, request, buckets, free))
      valueCount += (to - from + VALUES_PER_COLUMN) * (request.calls.length + 1)
      if (valueCount < VALUES_PER_STEP) continue
      valueCount = 0
      // Others use the kernel meanwhile.
      const totals = kernelBytes().slice(KERNEL_START, free)
      yield null
      place(totals, KERNEL_START)
    }
  }
  return takeResults(group, request, buckets, free)
}

function totalsOf(call: number, { count }: Buckets): number {
  return KERNEL_START + count * (8 + call * TOTAL_BYTES)
}

function addRows(slice: RowSlice, { calls, fields }: AggregateRequest, buckets: Buckets, timesAt: number): void {
  const rowCount = slice.to - slice.from
  const runsAt = placeTimes(slice.times, slice.from, slice.to, timesAt)
  const valuesAt = placeAfter(runsAt, rowCount * 8)
  kernel.findBuckets(timesAt, rowCount, KERNEL_START, buckets.count, runsAt)
  for (let i = 0; i < calls.length; i++) {
    const { field, function: name } = calls[i]
    const stored = slice.columns[field]
    if (stored === null) continue
    const { type } = fields[field]
    const column = stored.type === type ? stored : castRows(stored, slice.from, slice.to, type)
    const from = column === stored ? slice.from : 0
    const values = column.values as Float64Array
    const presenceAt = name === 'count' ? valuesAt : placeValues(values, from, from + rowCount, valuesAt)
    const presence = sliceValidity(column.validity, from, from + rowCount)
    if (presence !== null) placeValues(presence, 0, presence.length, presenceAt)
    const size = column.type === 'integer' ? values.BYTES_PER_ELEMENT : 0
    const kind = FOLDED_FUNCTIONS.indexOf(name)
    kernel.foldRows(kind, valuesAt, size, presence === null ? 0 : presenceAt, totalsOf(i, buckets))
  }
}

/** All columns share one buffer, and short ones Node's pool, because making a buffer takes longer than filling a short one. */
function takeResults(group: number, { calls, fields }: AggregateRequest, buckets: Buckets, numbersAt: number) {
  const { count } = buckets
  const startsAt = placeAfter(numbersAt, count * 4)
  const presenceAt = placeAfter(startsAt, (calls.length + 1) * count * 8)
  placeAfter(presenceAt, validityWordCount(count) * 4)
  const rowCount = kernel.listBuckets(totalsOf(0, buckets), calls.length, count, KERNEL_START, numbersAt, startsAt)
  const columnBytes = rowCount * 8
  const memory = kernelBytes().buffer
  const validities = calls.map(({ field, function: name }, i) => {
    const kind = FOLDED_FUNCTIONS.indexOf(name)
    const hasFloats = fields[field].type === 'float'
    const target = startsAt + (i + 1) * columnBytes
    const found = kernel.finishTotals(kind, hasFloats, totalsOf(i, buckets), numbersAt, rowCount, target, presenceAt)
    return found === rowCount ? null : new Uint32Array(memory, presenceAt, validityWordCount(rowCount)).slice()
  })
  const { buffer, byteOffset } = Buffer.from(new Uint8Array(memory, startsAt, (calls.length + 1) * columnBytes))
  const values = calls.map(({ field, function: name }, i) => {
    const type = reducedType(name, fields[field].type)
    const Values = type === 'float' ? Float64Array : BigInt64Array
    return {
      type,
      values: new Values(buffer, byteOffset + (i + 1) * columnBytes, rowCount),
      validity: validities[i],
    } as Column
  })
  return {
    group,
    rowCount,
    buckets: new BigInt64Array(buffer, byteOffset, rowCount),
    values,
    times: calls.map(() => null),
  }
}
