/** Sorts and encodes a small file on the event loop. Flushes and merges of few rows need no DuckDB. */

import { createHash } from 'node:crypto'
import { timeBoundsOf } from '../../domain/columns/time-bounds.js'
import type { TableName } from '../../domain/table-name.js'
import { finishWith } from '../../domain/work/steps.js'
import type { MemtableField } from '../../memtable/memtable-table.js'
import type { SeriesTable } from '../../metadata/series/series-table.js'
import { encodeParquet } from '../../parquet/encode/encode-parquet.js'
import { openPacker } from '../../parquet/encode/write-chunk.js'
import type { WrittenFile } from '../../parquet/write-parquet-file.js'
import type { FileColumn } from '../../registry/file-entry.js'
import type { NewFile, WriteContext } from './files-writer.js'
import { type RowPart, sortRows } from './sort-rows.js'

/** The most values that count as few. DuckDB needs more than 20 ms of another thread for any file, and compresses better. */
export const FEW_VALUES_MAX = 400_000
/** The cost of a column besides its values, counted in values. */
const VALUES_PER_COLUMN = 50
/** Some steps of the sort cannot pause. They take a few milliseconds for this many rows. */
const ROWS_MAX = 32_768
/** A limit for strings, which are copied several times. */
const BYTES_MAX = 16 * 2 ** 20

/** The rows of one table in one shard group. */
export interface FewRows {
  readonly table: TableName
  readonly bucketStartNs: bigint
  readonly parts: readonly RowPart[]
  readonly fields: readonly MemtableField[]
  readonly seriesTable: SeriesTable
}

export interface PlacedFile {
  readonly place: NewFile
  readonly columns: readonly FileColumn[]
  readonly written: WrittenFile
}

/** Returns how many rows count as few. Below 1 = the rows are too wide to be encoded here. */
export function fewRowsMax({ fewValuesMax }: WriteContext, fieldCount: number, bytesPerRow: number): number {
  return Math.floor(Math.min(ROWS_MAX, fewValuesMax / (fieldCount + 2) - VALUES_PER_COLUMN, BYTES_MAX / bytesPerRow))
}

/** Returns null, and writes no file, when there is no row. */
export async function writeFewRows(
  { nextFile, newFiles, origin, pause, compression }: WriteContext,
  { table, bucketStartNs, parts, fields, seriesTable }: FewRows,
): Promise<PlacedFile | null> {
  const rows = await finishWith(sortRows(parts, fields, seriesTable), pause)
  if (rows === null) return null
  const packer = await openPacker(compression)
  const bytes = await finishWith(encodeParquet(rows, { table, origin }, packer), pause)
  const place = nextFile(table, bucketStartNs)
  await newFiles.placeBytes(place.absolute, bytes)
  const rowCount = rows.times.length
  const sha256 = createHash('sha256').update(bytes).digest('hex')
  const written = { rowCount, byteCount: bytes.length, ...timeBoundsOf(rows.times, rowCount), sha256 }
  return { place, columns: rows.columns, written }
}
