/** Computes other calls than a plan's own for the groups of its scan, in another range or policy. Rollups and fill(prior) need that. */

import type { FieldType } from '../../domain/field-type.js'
import type { TimeRange } from '../../domain/time-range.js'
import { reducedType } from '../operators/reduce.js'
import type { ReduceFunction } from '../operators/reducers/bucket-reducer.js'
import type { TagSetGroup } from '../plan/group-series.js'
import type { PlanCall, SelectPlan } from '../plan/select-plan.js'
import { scanOfGroups } from '../plan/table-scan.js'
import type { TableName } from '../scan.js'
import type { SelectContext } from '../select-context.js'
import type { GroupCalls } from './group-calls.js'
import { tablePieces } from './group-pieces.js'
import { pushedAggregates } from './push-aggregates.js'
import { reducedGroups } from './run-aggregate-select.js'

export interface FieldCall {
  /** `points` returns the field's own points. */
  readonly function: ReduceFunction | 'points'
  readonly field: string
  /** The field is read as this type. */
  readonly type: FieldType
  readonly lookBack: number
}

export interface CallsRead {
  readonly table: TableName
  readonly range: TimeRange
  readonly calls: readonly FieldCall[]
}

/** Leaves out groups without points. The `values` of a result are the very array of its group. */
export async function* readCalls(
  own: SelectPlan,
  read: CallsRead,
  groups: readonly TagSetGroup[],
  context: SelectContext,
): AsyncGenerator<GroupCalls> {
  const plan = planOfRead(own, read)
  const scan = scanOfGroups(plan, read.table, groups, context.catalog)
  if (scan === null) return
  const pushed = await pushedAggregates(plan, [scan], context)
  yield* pushed ?? reducedGroups(plan, tablePieces(plan.refs, scan, context), context)
}

export function planOfRead({ rollups: _, ...plan }: SelectPlan, { table, range, calls }: CallsRead): SelectPlan {
  const callOf = ({ function: name, type, lookBack }: FieldCall, ref: number): PlanCall => ({
    input:
      name === 'points'
        ? { kind: name, ref, inputType: type }
        : { kind: 'reduce', function: name, ref, inputType: type, argument: 0, distinctBy: null, fill: plan.fill },
    transforms: [],
    lookBack,
    fillLookBack: 0,
    type: name === 'points' ? type : reducedType(name, type),
  })
  const refs = calls.map(({ field, type }) => ({ kind: 'field' as const, name: field, type }))
  return { ...plan, tables: [[table]], refs, calls: calls.map(callOf), scanRange: range }
}

/** Returns each of the groups, with its result or null. `results` are in the same order. */
export async function* withEachGroup(
  groups: readonly TagSetGroup[],
  results: AsyncIterable<GroupCalls> | Iterable<GroupCalls>,
): AsyncGenerator<readonly [GroupCalls['values'], GroupCalls['series'] | null]> {
  let next = 0
  for await (const { values, series } of results) {
    while (groups[next].values !== values) yield [groups[next++].values, null]
    yield [groups[next++].values, series]
  }
  while (next < groups.length) yield [groups[next++].values, null]
}
