/**
 * Merges the files of a shard group when there are too many or too small ones. Rows that are dropped or expire during a
 * merge do not come back.
 */

import {
  bySequence,
  type CompactionLimits,
  type CompactionPlan,
  compactionLimitsFor,
  planCompaction,
  weighHidden,
} from '../../compaction/plan-compaction.js'
import { shortHash } from '../../parquet/column-metadata.js'
import { type FileEntry, isCold } from '../../registry/file-entry.js'
import type { MetaChange } from '../../registry/registry.js'
import type { TombstoneChange, TombstoneEntry } from '../../registry/tombstone-entry.js'
import type { OpenedFiles } from '../cold/cold-reads.js'
import type { FileSource } from '../source-set.js'
import type { StorageParts } from '../storage-parts.js'
import { filesByShardGroup, type TableState } from '../table-state.js'
import type { FileChange } from './file-change.js'
import { mergeFiles } from './merge-files.js'
import { moveTombstones } from './move-tombstones.js'

/** The result of one merge, with its inputs. */
export interface MergeChange {
  readonly merge: ShardGroupMerge
  readonly change: FileChange
}

export type IsShardGroupAtRest = (table: TableState, bucketStartNs: bigint) => boolean

export interface ShardGroupFiles {
  readonly table: TableState
  readonly bucketStartNs: bigint
  /** All files of the table in this shard group. */
  readonly files: readonly FileEntry[]
}

export interface ShardGroupMerge extends ShardGroupFiles {
  readonly plan: CompactionPlan
}

/**
 * Makes the next merge. Returns null when no shard group needs one. `isAtRest` tells whether a shard group no longer gets
 * new rows. `isWanted` selects merges.
 */
export async function mergeNext(
  parts: StorageParts,
  isAtRest: IsShardGroupAtRest,
  isWanted: (merge: ShardGroupMerge) => boolean = () => true,
): Promise<MergeChange | null> {
  for (const merge of plannedMerges(parts, isAtRest)) {
    if (!isWanted(merge)) continue
    const { table, files, plan } = merge
    // Damage since the last hash would get into the new file, and have a valid hash there.
    const change = await parts.files.withRehashed(plan, (opened) => mergeShardGroup(parts, table, files, plan, opened))
    return { merge, change }
  }
  return null
}

/** The next merge of each shard group that needs one. */
export function* plannedMerges(
  { tables, options }: Pick<StorageParts, 'tables' | 'options'>,
  isAtRest: IsShardGroupAtRest,
): Generator<ShardGroupMerge> {
  // While the bucket is away, merges of cold files would keep those of local files waiting.
  const isAway = options.cold?.requests.isAway ?? false
  const isFaulty = (file: FileEntry): boolean => options.fileFaults.isFaulty(file) || (isAway && isCold(file))
  for (const { table, bucketStartNs, files } of mergeCandidates(tables)) {
    const hiddenCount = (file: FileEntry): number => weighHidden(file, table.hiddenIn(file.id))
    const plan = planCompaction(files, isAtRest(table, bucketStartNs), limitsOf(options, table), hiddenCount, isFaulty)
    if (plan !== null) yield { table, bucketStartNs, files, plan }
  }
}

export function limitsOf({ seriesCountOf, nowMs }: StorageParts['options'], { name }: TableState): CompactionLimits {
  return compactionLimitsFor(seriesCountOf(name.database, name.measurement), nowMs())
}

/** The files of every table, by shard group. */
export function* shardGroupsOf(tables: ReadonlyMap<string, TableState>): Generator<ShardGroupFiles> {
  for (const table of tables.values()) {
    for (const [bucketStartNs, files] of filesByShardGroup(table.files)) yield { table, bucketStartNs, files }
  }
}

/** A single file without deletes needs no merge. Most of a long history is like that, and the background asks every second. */
function* mergeCandidates(tables: ReadonlyMap<string, TableState>): Generator<ShardGroupFiles> {
  for (const table of tables.values()) {
    const groups = table.tombstones.length > 0 ? filesByShardGroup(table.files) : table.crowdedShardGroups
    for (const [bucketStartNs, files] of groups) yield { table, bucketStartNs, files }
  }
}

/** `files` are those of one shard group, and `plan` some neighbours among them. */
async function mergeShardGroup(
  parts: StorageParts,
  table: TableState,
  files: readonly FileEntry[],
  plan: CompactionPlan,
  opened: OpenedFiles,
): Promise<FileChange> {
  const older = files.filter((file) => bySequence(file, plan[0]) < 0)
  const { tombstones } = table
  const sourceOf = (file: FileEntry): FileSource => ({
    kind: 'file',
    file,
    path: opened.pathOf(file),
    hidden: table.hiddenIn(file.id),
  })
  const inputs = { plan, sourceOf, olderFiles: older, reader: parts.fileReader }
  const merged = await parts.filesWriter.write(
    { merged: plan.map(shortHash) },
    (context) => mergeFiles(context, inputs),
    'merge',
  )
  if (merged !== null) parts.files.disk.trust([merged])
  return mergeChange(parts, table, plan, merged, tombstones)
}

/** `applied`: the tombstones whose rows the merge has left out. */
export function mergeChange(
  { tables, files }: StorageParts,
  table: TableState,
  plan: readonly FileEntry[],
  merged: FileEntry | null,
  applied: readonly TombstoneEntry[],
): FileChange {
  const added = merged === null ? [] : [merged]
  const removedIds = new Set(plan.map(({ id }) => id))
  const appliedIds = new Set(applied.map(({ id }) => id))
  const carriedTo = (tombstone: TombstoneEntry): number[] =>
    appliedIds.has(tombstone.id) ? [] : added.map(({ id }) => id)
  // False when the files were dropped or have expired during the merge.
  const isAlive = (): boolean => tables.get(table.key) === table && plan.every((file) => table.files.includes(file))
  const begin = (): readonly TombstoneChange[] | null => {
    if (isAlive()) return moveTombstones(table.tombstones, removedIds, carriedTo).changes
    files.retire(added)
    return null
  }
  const undo = (): readonly MetaChange[] => [
    ...added.map(({ id, sha256 }) => ({ kind: 'remove-file', id, sha256 }) as const),
    ...plan.map((file) => ({ kind: 'put-file', file }) as const),
    ...table.tombstones
      .filter(({ fileIds }) => plan.some(({ id }) => fileIds.has(id)))
      .map((tombstone) => ({ kind: 'put-tombstone', tombstone }) as const),
  ]
  const finish = (): readonly FileEntry[] => {
    const isStillAlive = isAlive()
    if (isStillAlive) {
      table.replaceFiles(plan, added)
      table.tombstones = moveTombstones(table.tombstones, removedIds, carriedTo).tombstones
    }
    files.retire(isStillAlive ? plan : added)
    return isStillAlive ? [] : added
  }
  return { added, removed: plan, begin, undo, finish }
}
