/** A dropped rollup leaves its policy, and CREATE ROLLUP can adopt it again. Only its name and its fields show what it is. */

import type { TableName } from '../domain/table-name.js'
import { ALL_TIME } from '../domain/time-range.js'
import { parseRollupField, parseRollupName, type Rollup, tableIn } from '../query/rollups/rollup.js'
import type { ViewState } from '../state/views/view-state.js'
import { rollupsOf } from '../views/rollup-seams.js'

export function holdsBuckets(state: ViewState, table: TableName): boolean {
  const values = [...state.fieldTypes(table, ALL_TIME).keys()].map((name) => parseRollupField(name)?.value)
  return !values.includes(undefined) && values.includes('start')
}

/** The dropped rollups that have buckets of a raw measurement. */
export function droppedRollupsOf(state: ViewState, table: TableName): Pick<Rollup, 'name' | 'intervalNs'>[] {
  const present = rollupsOf(state, table.database, table.retentionPolicy).map(({ name }) => name)
  return state.database(table.database)!.retentionPolicies.flatMap(({ name }) => {
    const parsed = parseRollupName(name)
    const isDropped = parsed?.sourcePolicy === table.retentionPolicy && !present.includes(name)
    return isDropped && holdsBuckets(state, tableIn({ name }, table)) ? { name, intervalNs: parsed.intervalNs } : []
  })
}
