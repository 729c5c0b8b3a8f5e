/**
 * Finds the shard groups of the rows in a memtable table. If a shard group has only few rows, returns these rows too.
 */

import { assert } from '../../domain/errors.js'
import { isInside, type TimeRange } from '../../domain/time-range.js'
import type { HiddenRows, MemtableTable } from '../../memtable/memtable-table.js'
import { firstAfter } from '../../metadata/shard-groups.js'

export interface ShardGroupRows {
  readonly shardGroup: TimeRange
  /** The indexes of the shard group's rows, ascending. Null = there are more than `fewRowsMax`. */
  readonly few: readonly number[] | null
}

/**
 * `shardGroups` must be ascending, and every visible row must be in one of them. Rows outside of them were hidden
 * together with their shard group.
 */
export async function splitByShardGroup(
  rows: MemtableTable,
  hidden: readonly HiddenRows[],
  shardGroups: readonly TimeRange[],
  fewRowsMax: number,
  pause: () => Promise<void>,
): Promise<ShardGroupRows[]> {
  const { span } = rows
  if (span === null) return []
  let group = groupAt(shardGroups, span.minNs)
  if (group !== undefined && span.maxNs < group.endNs && rows.rowCount > fewRowsMax) {
    return [{ shardGroup: group, few: null }]
  }
  const found = new Map<TimeRange, number[] | null>()
  for (const chunk of rows.chunks) {
    for (let i = 0; i < chunk.rowCount; i++) {
      const timeNs = chunk.timestamps[i]
      if (group === undefined || timeNs < group.startNs || timeNs >= group.endNs) group = groupAt(shardGroups, timeNs)
      if (group === undefined) {
        assert(isDropped(hidden, chunk.firstRow + i, timeNs), 'a visible row has a shard group')
        continue
      }
      const few = found.get(group)
      if (few === undefined) found.set(group, [chunk.firstRow + i])
      else if (few !== null && few.push(chunk.firstRow + i) > fewRowsMax) found.set(group, null)
    }
    await pause()
  }
  return [...found]
    .map(([shardGroup, few]) => ({ shardGroup, few }))
    .sort((a, b) => (a.shardGroup.startNs < b.shardGroup.startNs ? -1 : 1))
}

function isDropped(hidden: readonly HiddenRows[], row: number, timeNs: bigint): boolean {
  return hidden.some(
    ({ rowCount, tombstone }) => row < rowCount && tombstone.seriesIds === null && isInside(tombstone.range, timeNs),
  )
}

function groupAt(shardGroups: readonly TimeRange[], timeNs: bigint): TimeRange | undefined {
  const group = shardGroups[firstAfter(shardGroups, timeNs) - 1]
  return group !== undefined && timeNs < group.endNs ? group : undefined
}
