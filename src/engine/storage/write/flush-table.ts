/**
 * Writes one table of a frozen memtable to Parquet files, one for each shard group with rows. Rows that deletes have hidden
 * before are left out. A few rows, for example those of one machine or a late point, are written without DuckDB, whose fixed
 * cost would be much higher.
 */

import { isStampField } from '../../domain/stamp-field.js'
import { finishWith } from '../../domain/work/steps.js'
import type { FileEntry } from '../../registry/file-entry.js'
import { copyVisibleRows } from './copy-visible-rows.js'
import type { WriteContext } from './files-writer.js'
import { flushManyRows } from './flush-many-rows.js'
import { type FlushTask, newFileEntry } from './flush-task.js'
import { sortFewRows } from './sort-few-rows.js'
import { type ShardGroupRows, splitByShardGroup } from './split-by-shard-group.js'
import { fewRowsMax, writeFewRows } from './write-few-rows.js'

/** From so many hidden series on, a flush first copies the visible rows. */
const HIDDEN_SERIES_MIN = 1000

export async function flushTable(context: WriteContext, task: FlushTask): Promise<FileEntry[]> {
  const hiddenCount = task.hidden.reduce((sum, { tombstone }) => sum + (tombstone.seriesIds?.size ?? 0), 0)
  if (hiddenCount < HIDDEN_SERIES_MIN) return await flushRows(context, task)
  const rows = await finishWith(copyVisibleRows(task), context.pause)
  return await flushRows(context, { ...task, rows, hidden: [] })
}

async function flushRows(context: WriteContext, task: FlushTask): Promise<FileEntry[]> {
  const { rows, hidden, shardGroups } = task
  // DuckDB compares the stamps.
  const needsStamps = rows.duplicates !== null && rows.fields.some(isStampField)
  const fewMax = needsStamps ? 0 : fewRowsMax(rows.fields.length, bytesPerRow(task))
  const parts = await splitByShardGroup(rows, hidden, shardGroups, fewMax, context.pause)
  const added: FileEntry[] = []
  for (const part of parts) {
    const file = await flushFewRows(context, task, part)
    if (file !== null) added.push(file)
    await context.pause()
  }
  const many = parts.filter(({ few }) => few === null).map(({ shardGroup }) => shardGroup)
  if (many.length === 0) return added
  return [...added, ...(await context.withDuckdb((duckdb) => flushManyRows(context, duckdb, task, many)))]
}

function bytesPerRow({ rows }: FlushTask): number {
  return rows.byteCount / rows.chunks.reduce((sum, { capacity }) => sum + capacity, 0)
}

/** Null when the shard group has many rows, or when all of them are hidden. */
async function flushFewRows(
  context: WriteContext,
  task: FlushTask,
  { shardGroup, few }: ShardGroupRows,
): Promise<FileEntry | null> {
  const sorted = few === null ? null : sortFewRows(task.rows, few, task.hidden, task.seriesTable)
  if (sorted === null) return null
  const { place, written } = await writeFewRows(context, task.table, shardGroup.startNs, sorted)
  return newFileEntry(task, shardGroup, place, sorted.columns, written)
}
