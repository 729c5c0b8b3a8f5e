/**
 * Finds the shard groups of the rows in a memtable table. If a shard group has only few rows, returns these rows too.
 */

import { assert } from '../../domain/errors.js'
import { isInside, type TimeRange } from '../../domain/time-range.js'
import type { HiddenRows, MemtableChunk, MemtableTable } from '../../memtable/memtable-table.js'
import { firstAfter } from '../../metadata/shard-groups.js'

export interface ChunkRows {
  readonly chunk: MemtableChunk
  /** Ascending, counted from the start of the chunk. */
  readonly rows: Uint32Array
}

export interface ShardGroupRows {
  readonly shardGroup: TimeRange
  /** In the order of the chunks. Null = the shard group has more than `fewRowsMax` rows. */
  readonly few: readonly ChunkRows[] | null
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
  const first = groupAt(shardGroups, span.minNs)
  if (first !== undefined && span.maxNs < first.endNs && rows.rowCount > fewRowsMax) {
    return [{ shardGroup: first, few: null }]
  }
  const found = new Map<TimeRange, { rowCount: number; few: ChunkRows[] }>()
  for (const chunk of rows.chunks) {
    for (const [shardGroup, list] of splitChunk(chunk, hidden, shardGroups)) {
      const known = found.get(shardGroup) ?? { rowCount: 0, few: [] }
      found.set(shardGroup, known)
      known.rowCount += list.length
      if (known.rowCount <= fewRowsMax) known.few.push({ chunk, rows: Uint32Array.from(list) })
    }
    await pause()
  }
  return [...found]
    .map(([shardGroup, { rowCount, few }]) => ({ shardGroup, few: rowCount <= fewRowsMax ? few : null }))
    .sort((a, b) => (a.shardGroup.startNs < b.shardGroup.startNs ? -1 : 1))
}

function splitChunk(
  { timestamps, rowCount, firstRow }: MemtableChunk,
  hidden: readonly HiddenRows[],
  shardGroups: readonly TimeRange[],
): Map<TimeRange, number[]> {
  const found = new Map<TimeRange, number[]>()
  let group: TimeRange | undefined
  let list: number[] = []
  for (let row = 0; row < rowCount; row++) {
    const timeNs = timestamps[row]
    if (group === undefined || timeNs < group.startNs || timeNs >= group.endNs) {
      group = groupAt(shardGroups, timeNs)
      if (group === undefined) {
        assert(isDropped(hidden, firstRow + row, timeNs), 'a visible row has a shard group')
        continue
      }
      list = found.get(group) ?? []
      found.set(group, list)
    }
    list.push(row)
  }
  return found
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
