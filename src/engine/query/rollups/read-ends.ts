/**
 * Computes `first` or `last` from a rollup for groups of several series. The rows of one bucket all have its time, so only the stored
 * times of their values tell which series was first. Values without such a time count as simultaneous.
 */

import type { Catalog } from '../catalog.js'
import { betterOf, type Candidate } from '../operators/choose-row.js'
import { SeriesBuilder } from '../operators/series-builder.js'
import type { TagSetGroup } from '../plan/group-series.js'
import type { SelectPlan } from '../plan/select-plan.js'
import { seriesCountOf } from '../scan.js'
import type { GroupCalls } from '../select/group-calls.js'
import type { GroupPiece } from '../select/group-pieces.js'
import { type CallsRead, planOfRead } from '../select/read-calls.js'
import { reducedGroups } from '../select/run-aggregate-select.js'
import type { SelectContext } from '../select-context.js'
import type { PartialCall } from './partial-calls.js'
import { type RollupValue, rollupField } from './rollup.js'
import { offsetIn, scanBuckets, valueIn } from './scan-buckets.js'

export function readEnds(
  plan: SelectPlan,
  { table, range }: Pick<CallsRead, 'table' | 'range'>,
  part: PartialCall,
  groups: readonly TagSetGroup[],
  context: SelectContext,
): AsyncIterable<GroupCalls> {
  const name = part.function as 'first' | 'last'
  const values = [name, timeOf(name)]
  const isBetter = betterOf(name, part)

  /** Has the winner of each bucket. */
  async function* winners(): AsyncGenerator<GroupPiece> {
    let group = -1
    let best = new Map<bigint, Candidate>()
    const read = { table, range, field: { name: part.field, type: part.type }, values }
    for await (const rows of scanBuckets(plan, read, groups, context)) {
      if (rows.group !== group && best.size > 0) {
        yield pieceOf(group, best)
        best = new Map()
      }
      group = rows.group
      const [samples, offsets] = values.map(rows.columnOf)
      for (let row = 0; row < rows.rowCount; row++) {
        const value = valueIn(samples, row)
        if (value === undefined) continue
        const [candidate, known] = [{ value, timeNs: offsetIn(offsets, row) ?? 0n }, best.get(rows.timestamps[row])]
        if (known === undefined || isBetter(candidate, known)) best.set(rows.timestamps[row], candidate)
      }
    }
    if (best.size > 0) yield pieceOf(group, best)
  }

  function pieceOf(group: number, best: ReadonlyMap<bigint, Candidate>): GroupPiece {
    const points = new SeriesBuilder(part.type, [], best.size)
    for (const [timeNs, { value }] of plan.isDescending ? [...best].reverse() : best) points.append(timeNs, value)
    const { count: rowCount, times, column } = points.finish()
    return {
      name: table.measurement,
      values: groups[group].values,
      rows: { rowCount, times, columns: [column] },
      isLast: true,
    }
  }

  return reducedGroups(planOfRead(plan, { table, range, calls: [part] }), winners(), context)
}

/** Whether `readEnds` can give another result for this part than the plain aggregate of its column. */
export function needsEnds(
  part: PartialCall,
  { table, range }: CallsRead,
  groups: readonly TagSetGroup[],
  catalog: Catalog,
): boolean {
  if (part.function !== 'first' && part.function !== 'last') return false
  const hasTimes = catalog.fieldTypes(table, range).has(rollupField(timeOf(part.function), part.field))
  return hasTimes && groups.some((group) => seriesCountOf(group) > 1)
}

function timeOf(name: 'first' | 'last'): RollupValue {
  return name === 'first' ? 'start' : 'end'
}
