/**
 * Computes the calls of a plan from a rollup and from raw points. The results of the rollup wait in memory for those of the raw points,
 * for a bounded number of groups at a time. So a query never has two reads open, which could wait for each other's memory.
 */

import { isNumeric } from '../../domain/field-type.js'
import { earlier, intersection } from '../../domain/time-range.js'
import type { Steps } from '../../domain/work/steps.js'
import type { Catalog } from '../catalog.js'
import type { Series } from '../operators/rows.js'
import { bucketCount } from '../operators/window.js'
import { canReadAs } from '../plan/column-kinds.js'
import type { SelectPlan } from '../plan/select-plan.js'
import type { TableScan } from '../plan/table-scan.js'
import type { TableName } from '../scan.js'
import type { GroupCalls } from '../select/group-calls.js'
import { type CallsRead, readCalls, withEachGroup } from '../select/read-calls.js'
import type { SelectContext } from '../select-context.js'
import { inRollup, joinParts, mergePart, type PartialCall, partsOf } from './partial-calls.js'
import { type Rollup, rollupField, tableIn } from './rollup.js'
import { groupsWith } from './rollup-points.js'

/** 16 MiB. */
const WAITING_POINTS_MAX = 2 ** 20
const POINT_BYTES = 16
/** What a series takes besides its points, in points. */
const SERIES_POINTS = 24

export async function* readAcrossSeam(
  plan: SelectPlan,
  { request: { table }, groups }: TableScan,
  rollup: Rollup,
  context: SelectContext,
): AsyncGenerator<GroupCalls> {
  const { catalog, pace } = context
  const parts = plan.calls.map((call) => partsOf(plan, call))
  const older = planReads(plan, table, rollup, catalog)
  const newest = older.pop()
  if (newest === undefined) return
  const pointCount = older.reduce((sum, read) => sum + estimatePoints(plan, read, groups.length, catalog), 1)
  const batchSize = Math.ceil(groups.length / Math.ceil(pointCount / WAITING_POINTS_MAX))
  const memory = pace.memory.open()
  try {
    for (let from = 0; from < groups.length; from += batchSize) {
      const batch = groups.slice(from, from + batchSize)
      const waiting = new Map<GroupCalls['values'], GroupCalls['series'][]>()
      for (const read of older) {
        for await (const { values, series } of readCalls(plan, read, batch, context)) {
          memory.take(series.reduce((sum, { count }) => sum + (count + SERIES_POINTS) * POINT_BYTES, 0))
          waiting.set(values, [...(waiting.get(values) ?? []), series])
        }
      }
      for await (const [values, own] of withEachGroup(batch, readCalls(plan, newest, batch, context))) {
        const pieces = [...(waiting.get(values) ?? []), ...(own === null ? [] : [own])]
        if (pieces.length > 0)
          yield { name: table.measurement, values, series: await pace.run(merge(plan, parts, pieces)) }
      }
      memory.release()
    }
  } finally {
    memory.release()
  }
}

/** Oldest first. Each read has a call for each part. */
export function planReads(plan: SelectPlan, table: TableName, rollup: Rollup, catalog: Catalog): CallsRead[] {
  const { startNs, endNs } = plan.scanRange
  const parts = plan.calls.flatMap((call) => partsOf(plan, call))
  const range = { startNs, endNs: earlier(endNs, rollup.seamNs) }
  const reads = cutAtTypes({ table: tableIn(rollup, table), range, calls: parts.map(inRollup) }, parts, catalog)
  return endNs > rollup.seamNs ? [...reads, { table, range: { startNs: rollup.seamNs, endNs }, calls: parts }] : reads
}

/** `count_v` counts values of any type. A SELECT that reads `v` as a number must skip the shard groups in which it is a string. */
function cutAtTypes(whole: CallsRead, parts: readonly PartialCall[], catalog: Catalog): CallsRead[] {
  const { table, range } = whole
  const all = catalog.fieldTypes(table, range)
  const isPlain = ({ field, type }: PartialCall): boolean =>
    [...(all.get(rollupField('last', field)) ?? [])].every((each) =>
      isNumeric(type) ? isNumeric(each) : each === type,
    )
  if (parts.every(isPlain)) return [whole]
  const reads: CallsRead[] = []
  for (const group of groupsWith(catalog, table, range)) {
    const types = catalog.fieldTypes(table, group)
    // No field has the empty name.
    const calls = parts.map(({ field, type }, i) =>
      canReadAs(types.get(rollupField('last', field)), type) ? whole.calls[i] : { ...whole.calls[i], field: '' },
    )
    const own = intersection(group, range)
    const isJoined = reads.at(-1)?.calls.every(({ field }, i) => field === calls[i].field)
    reads.push({ table, calls, range: isJoined ? { startNs: reads.pop()!.range.startNs, endNs: own.endNs } : own })
  }
  return reads
}

/** An upper bound. */
function estimatePoints({ window }: SelectPlan, read: CallsRead, groupCount: number, catalog: Catalog): number {
  const { table, range, calls } = read
  const { fileRowCount, memoryRowCount } = catalog.tableFacts(table, range)
  const buckets = window === null ? 1 : Number(bucketCount(window, range.startNs, range.endNs - 1n))
  return calls.length * (Math.min(groupCount * buckets, fileRowCount + memoryRowCount) + groupCount * SERIES_POINTS)
}

function* merge(
  plan: SelectPlan,
  parts: readonly (readonly PartialCall[])[],
  pieces: readonly GroupCalls['series'][],
): Steps<Series[]> {
  const series: Series[] = []
  let position = 0
  for (const ofCall of parts) {
    const merged: Series[] = []
    for (const part of ofCall) {
      const results = pieces.map((piece) => piece[position])
      merged.push(yield* mergePart(part, results, plan))
      position++
    }
    series.push(yield* joinParts(ofCall, merged))
    yield null
  }
  return series
}
