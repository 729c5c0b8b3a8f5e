/**
 * Finds the shard groups and field types of points that a node of a cluster has accepted, perhaps another one. That node may
 * have known other types, so nothing is refused: of several types, each node takes the same (`FieldTypes.record`).
 */

import { timeBoundsOf } from '../domain/columns/time-bounds.js'
import type { MeasurementBatch, PointBatch } from '../domain/points/point-batch.js'
import { selectRows } from '../domain/points/select-rows.js'
import { distinctFields } from '../domain/points/shape-list.js'
import type { TimeRange } from '../domain/time-range.js'
import type { FieldTypeEntry } from './field-types.js'

export interface BatchTypes {
  readonly newTypes: readonly FieldTypeEntry[]
  /** They may not exist yet. */
  readonly shardGroups: readonly TimeRange[]
}

export function typesInBatch(
  retentionPolicy: string,
  { measurements }: PointBatch,
  shardGroupAt: (timeNs: bigint) => TimeRange,
): BatchTypes {
  const newTypes: FieldTypeEntry[] = []
  const shardGroups = new Map<bigint, TimeRange>()
  for (const { group, part } of measurements.flatMap((part) => splitByGroup(part, shardGroupAt))) {
    const { startNs, endNs } = group
    shardGroups.set(startNs, group)
    for (const { name: field, type } of distinctFields(part.shapes)) {
      newTypes.push({ retentionPolicy, startNs, endNs, measurement: part.measurement, field, type })
    }
  }
  return { newTypes, shardGroups: [...shardGroups.values()] }
}

interface GroupPart {
  readonly group: TimeRange
  readonly part: MeasurementBatch
}

export function splitByGroup(part: MeasurementBatch, shardGroupAt: (timeNs: bigint) => TimeRange): GroupPart[] {
  const { minNs, maxNs } = timeBoundsOf(part.timestamps, part.rowCount)
  const first = shardGroupAt(minNs)
  if (maxNs < first.endNs) return [{ group: first, part }]
  const rowsOf = new Map<bigint, { readonly group: TimeRange; readonly rows: number[] }>()
  for (let row = 0; row < part.rowCount; row++) {
    const group = shardGroupAt(part.timestamps[row])
    const known = rowsOf.get(group.startNs)
    if (known === undefined) rowsOf.set(group.startNs, { group, rows: [row] })
    else known.rows.push(row)
  }
  return [...rowsOf.values()].map(({ group, rows }) => ({ group, part: selectRows(part, Uint32Array.from(rows)) }))
}
