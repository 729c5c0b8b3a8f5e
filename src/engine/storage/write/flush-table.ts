/**
 * Writes one table of a frozen memtable to Parquet files, one for each shard group with rows. Rows that deletes have hidden
 * before are left out. A few rows, for example those of one machine or a late point, are written without DuckDB, whose fixed
 * cost would be much higher.
 */

import { isStampField } from '../../domain/stamp-field.js'
import { isInside } from '../../domain/time-range.js'
import { hidesSeries } from '../../domain/tombstone.js'
import { finishWith } from '../../domain/work/steps.js'
import type { FileEntry } from '../../registry/file-entry.js'
import { copyVisibleRows } from './copy-visible-rows.js'
import type { WriteContext } from './files-writer.js'
import { flushManyRows } from './flush-many-rows.js'
import { type FlushTask, newFileEntry } from './flush-task.js'
import type { RowPart } from './sort-rows.js'
import { type ChunkRows, type ShardGroupRows, splitByShardGroup } from './split-by-shard-group.js'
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
  const fewMax = needsStamps ? 0 : fewRowsMax(context, rows.fields.length, bytesPerRow(task))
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
  if (few === null) return null
  const { table, rows, seriesTable } = task
  const parts = few.map((indexes) => partOf(task, indexes))
  const bucketStartNs = shardGroup.startNs
  const file = await writeFewRows(context, { table, bucketStartNs, parts, fields: rows.fields, seriesTable })
  return file === null ? null : newFileEntry(task, shardGroup, file.place, file.columns, file.written)
}

function partOf({ hidden, seriesTable }: FlushTask, { chunk, rows }: ChunkRows): RowPart {
  const { firstRow, series, timestamps, columns } = chunk
  const isVisible = (row: number): boolean =>
    !hidden.some(
      ({ rowCount, tombstone }) =>
        firstRow + row < rowCount &&
        isInside(tombstone.range, timestamps[row]) &&
        hidesSeries(tombstone, seriesTable.idOf(series[row])),
    )
  return { rows: hidden.length === 0 ? rows : rows.filter(isVisible), series, timestamps, columns }
}
