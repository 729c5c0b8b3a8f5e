/**
 * A SELECT reads each field as one type. It converts numbers, but leaves out strings and booleans that another type outranks. So a
 * view computes the times before and after such a change of type apart.
 */

import { isNumeric } from '../domain/field-type.js'
import type { TimeRange } from '../domain/time-range.js'
import type { BucketRun } from '../metadata/bucket-list.js'
import type { FieldTypes } from '../metadata/field-types.js'
import { bucketAt } from '../query/operators/window.js'
import type { ViewQuery } from '../query/views/view-query.js'

/** Returns adjacent ranges of whole buckets. A bucket with a change inside stands alone. */
export function splitByTypes({ measurement, range }: BucketRun, view: ViewQuery, fieldTypes: FieldTypes): TimeRange[] {
  const typesIn = (times: TimeRange) => fieldTypes.typesIn(view.sourcePolicy, measurement, times)
  const mixed = [...typesIn(range)].filter(([, types]) => types.size > 1 && ![...types].every(isNumeric))
  if (mixed.length === 0) return [range]
  const cuts = new Set([range.startNs, range.endNs])
  let before: string | null = null
  const groups = fieldTypes.groupsIn(view.sourcePolicy, measurement, range)
  for (const group of groups.toSorted((a, b) => Number(a.startNs - b.startNs))) {
    const types = typesIn(group)
    const signature = mixed.map(([field]) => [...(types.get(field) ?? [])]).join(' ')
    if (before !== null && signature !== before) {
      const { startNs, endNs } = bucketAt(view.window, group.startNs)
      cuts.add(startNs).add(startNs === group.startNs ? startNs : endNs)
    }
    before = signature
  }
  const sorted = [...cuts].sort((a, b) => Number(a - b))
  return sorted.slice(1).map((endNs, i) => ({ startNs: sorted[i], endNs }))
}
