/** A merge of files, before and after it is done, as plain data for reports and for `Engine.mergeNext`. */

import type { TableName } from '../domain/table-name.js'
import type { FileEntry } from '../registry/file-entry.js'
import type { ShardGroupMerge } from '../storage/write/merge-shard-group.js'

export interface PlannedMerge {
  readonly table: TableName
  readonly bucketStartNs: bigint
  /** Oldest first. */
  readonly files: readonly FileEntry[]
  /**
   * `level`: the files are neighbours of one level. `rest`: clients no longer write to the shard group. `hidden`: deletes
   * have hidden rows of the file.
   */
  readonly reason: 'level' | 'rest' | 'hidden'
}

export interface DoneMerge extends PlannedMerge {
  /** The merged file; null when deletes had hidden every row. */
  readonly output: FileEntry | null
  readonly elapsedMs: number
}

export function toPlannedMerge({ table, bucketStartNs, plan }: ShardGroupMerge): PlannedMerge {
  return { table: table.name, bucketStartNs, files: plan, reason: reasonOf(plan) }
}

/** `plan`: the files of a merge. */
export function reasonOf(plan: readonly FileEntry[]): PlannedMerge['reason'] {
  if (plan.length === 1) return 'hidden'
  return plan.every(({ level }) => level === plan[0].level) ? 'level' : 'rest'
}
