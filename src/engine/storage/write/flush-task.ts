/** The task to write one table of a frozen memtable, and the facts of each new file for the registry. */

import type { TableName } from '../../domain/table-name.js'
import type { TimeRange } from '../../domain/time-range.js'
import type { HiddenRows, MemtableTable } from '../../memtable/memtable-table.js'
import type { SeriesTable } from '../../metadata/series/series-table.js'
import type { WrittenFile } from '../../parquet/write-parquet-file.js'
import type { FileColumn, FileEntry } from '../../registry/file-entry.js'
import { clipSpan, spansOverlap } from '../time-span.js'
import type { NewFile } from './files-writer.js'

export interface FlushTask {
  readonly table: TableName
  readonly rows: MemtableTable
  /** The rows that are left out. */
  readonly hidden: readonly HiddenRows[]
  readonly seriesTable: SeriesTable
  /** The shard groups of the policy, ascending. Every visible row is in one of them. */
  readonly shardGroups: readonly TimeRange[]
  readonly minSequence: bigint
  readonly maxSequence: bigint
  /** The files that the table has already. They are older than the rows. */
  readonly olderFiles: readonly FileEntry[]
}

export function newFileEntry(
  { table, rows, minSequence, maxSequence, olderFiles }: FlushTask,
  shardGroup: TimeRange,
  { id, path }: NewFile,
  columns: readonly FileColumn[],
  written: WrittenFile,
): FileEntry {
  const late = rows.late === null ? null : clipSpan(rows.late, { startNs: written.minNs, endNs: written.maxNs + 1n })
  return {
    id,
    table,
    path,
    bucketStartNs: shardGroup.startNs,
    level: 0,
    minSequence,
    maxSequence,
    origin: 0,
    late: late !== null && olderFiles.some((older) => spansOverlap(older, late)) ? late : null,
    columns,
    ...written,
  }
}
