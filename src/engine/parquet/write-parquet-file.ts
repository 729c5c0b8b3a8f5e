/**
 * Writes the rows of a large merge to one Parquet file with DuckDB's COPY, sorted by (`_series`, `time`).
 *
 * The rows come without tags, because sorting them with ten string columns takes twice as long. A dictionary table
 * numbers the series in the order of their ids. DuckDB joins the rows with it, sorts them by number and time, and then
 * takes the tags from lists by number. This keeps the order; a join after the sort does not when it runs on two threads.
 * The lists have all series in memory. So for many series with few rows each, DuckDB joins the rows with their tags first
 * and sorts both together.
 *
 * The file gets its final name only when it is complete and on disk (`NewFiles`).
 */

import { createHash } from 'node:crypto'
import { open, stat } from 'node:fs/promises'
import { syncPath } from '../domain/disk/sync-path.js'
import { assert } from '../domain/errors.js'
import { isStampField } from '../domain/stamp-field.js'
import type { TimeSpan } from '../domain/time-range.js'
import type { Duckdb } from '../duckdb/duckdb.js'
import { readParquetSql } from '../duckdb/literal-path.js'
import { quoteIdentifier, quoteString } from '../duckdb/quote-sql.js'
import { SQL_TYPE } from '../duckdb/sql-type.js'
import type { FileColumn } from '../registry/file-entry.js'
import { columnMetadata, type FileNotes, METADATA_KEY } from './column-metadata.js'
import type { Compression } from './compression.js'
import { SERIES_COLUMN, TIME_COLUMN } from './name-columns.js'
import type { NewFiles } from './new-files.js'

/**
 * A query about one series reads a whole row group, so it is small. Large files get larger ones, because a footer lists the columns of
 * each, and DuckDB reads it for every statement.
 */
const ROW_GROUP_ROWS = 12_288
const ROW_GROUP_ROWS_MAX = 122_880
const ROW_GROUPS_MAX = 256
/** Rows with long texts get smaller row groups, because DuckDB has three copies of a row group in memory while it writes it. */
const ROW_GROUP_BYTES = 32 * 2 ** 20
/** Rows of a DuckDB vector. DuckDB checks the size of a row group only after a whole vector. */
const ROW_GROUP_ROWS_MIN = 2048
/**
 * A column chunk with up to this many distinct values is dictionary-encoded. Tags have few in a row group, because rows
 * are sorted by series. Integers with more values are smaller as deltas (6.2 bytes a row instead of 7.8 with DuckDB's
 * default, measured on ten random walks 0..100).
 */
const DICTIONARY_VALUES_MAX = 64
/** From this many rows per series on, lists of tags are faster. The exact limit is 6 with ten tags and 20 with three. */
const ROWS_PER_SERIES_MIN = 10

export interface ParquetRows {
  /** SQL of a relation with the columns `time`, `_series` and `f0`, `f1`, … in the order of the fields. */
  readonly relation: string
  /** Table with the columns `_series`, `t0`, `t1`, … for the tags, and `idx`: numbers from 0 in the order of `_series`. */
  readonly dictionaryTable: string
  /** How many rows there are at most. */
  readonly rowCountMax: number
  /** Whether there are many series for the number of rows. Then the dictionary may be in any order. */
  readonly hasManySeries: boolean
  readonly columns: readonly FileColumn[]
  readonly notes: FileNotes
  /** Average size of a row before compression. */
  readonly bytesPerRow: number
  /** Where points may have several rows; null = nowhere. */
  readonly repeatsIn: TimeSpan | null
  readonly compression: Compression
}

export interface WrittenFile extends TimeSpan {
  readonly rowCount: number
  readonly byteCount: number
  readonly sha256: string
  /** Points in this span may have several rows. Absent: none has. */
  readonly repeats?: TimeSpan
}

/**
 * `file` is an absolute path. Returns null and writes no file when the relation is empty. Rejects with the file system's
 * error when the disk is full, and then leaves no file behind.
 */
export async function writeParquetFile(
  duckdb: Duckdb,
  newFiles: NewFiles,
  rows: ParquetRows,
  file: string,
): Promise<WrittenFile | null> {
  let written: WrittenFile | null = null
  await newFiles.place(file, async (temporary) => {
    await duckdb.run(copyStatement(rows, temporary))
    const found = await inspect(duckdb, temporary)
    if (found === null) return false
    const repeats = rows.repeatsIn === null ? null : await findRepeats(duckdb, temporary, rows.repeatsIn)
    written = repeats === null ? found : { ...found, repeats }
    await syncPath(temporary)
    return true
  })
  return written
}

/** Computes `ParquetRows.hasManySeries`. */
export function hasManySeries(rowCount: number, seriesCount: number): boolean {
  return rowCount < ROWS_PER_SERIES_MIN * seriesCount
}

/** Calls `pause` after each piece. An error of `pause` ends the reading. */
export async function sha256OfFile(file: string, pause?: () => Promise<void>): Promise<string> {
  const hash = createHash('sha256')
  const handle = await open(file)
  try {
    const { size } = await handle.stat()
    // With `pause` the pieces are smaller, because hashing one blocks the event loop. A piece is never larger than the file:
    // buffers of 1 MiB for many small files would keep the garbage collector busy.
    const pieceBytesMax = pause === undefined ? 1 << 20 : 1 << 18
    const piece = Buffer.allocUnsafe(Math.max(1, Math.min(size, pieceBytesMax)))
    for (;;) {
      const { bytesRead } = await handle.read(piece, 0, piece.length, null)
      if (bytesRead === 0) return hash.digest('hex')
      hash.update(piece.subarray(0, bytesRead))
      await pause?.()
    }
  } finally {
    await handle.close()
  }
}

/** Without regard to the size of the rows. */
export function rowGroupRowsOf(fileRowCount: number): number {
  const vectorCount = Math.ceil(fileRowCount / ROW_GROUPS_MAX / ROW_GROUP_ROWS_MIN)
  return Math.min(ROW_GROUP_ROWS_MAX, Math.max(ROW_GROUP_ROWS, vectorCount * ROW_GROUP_ROWS_MIN))
}

function rowGroupRows({ rowCountMax, bytesPerRow }: ParquetRows): number {
  return Math.max(ROW_GROUP_ROWS_MIN, Math.min(rowGroupRowsOf(rowCountMax), Math.floor(ROW_GROUP_BYTES / bytesPerRow)))
}

function copyStatement(rows: ParquetRows, target: string): string {
  const { columns, notes, hasManySeries, compression } = rows
  const codec = compression.codec === 'snappy' ? 'snappy' : `zstd, COMPRESSION_LEVEL ${compression.level}`
  return (
    `COPY (${hasManySeries ? sortWithTags(rows) : sortThenPickTags(rows)}) ` +
    `TO ${quoteString(target)} (FORMAT parquet, PARQUET_VERSION V2, COMPRESSION ${codec}, ` +
    `ROW_GROUP_SIZE ${rowGroupRows(rows)}, DICTIONARY_SIZE_LIMIT ${DICTIONARY_VALUES_MAX}, ` +
    `KV_METADATA {${METADATA_KEY}: ${quoteString(columnMetadata(columns, notes))}})`
  )
}

function sortWithTags({ relation, dictionaryTable, columns }: ParquetRows): string {
  const picks = [
    `rows."time" AS "${TIME_COLUMN}"`,
    `d._series AS "${SERIES_COLUMN}"`,
    ...tagsOf(columns).map(({ column }, i) => `d.t${i} AS ${quoteIdentifier(column)}`),
    ...fieldsOf(columns).map(({ column }, i) => `rows.f${i} AS ${quoteIdentifier(column)}`),
  ]
  return (
    `SELECT ${picks.join(', ')} FROM (${relation}) AS rows JOIN ${dictionaryTable} AS d ` +
    `ON rows._series = d._series ORDER BY d._series, rows."time"${stampOrder(columns)}`
  )
}

function sortThenPickTags({ relation, dictionaryTable, columns }: ParquetRows): string {
  const tags = tagsOf(columns)
  const fields = fieldsOf(columns)
  const picks = [
    `"${TIME_COLUMN}"`,
    `(SELECT ids FROM dictionary)[idx + 1] AS "${SERIES_COLUMN}"`,
    ...tags.map(({ column }, i) => `(SELECT t${i} FROM dictionary)[idx + 1] AS ${quoteIdentifier(column)}`),
    ...fields.map(({ column }, i) => `f${i} AS ${quoteIdentifier(column)}`),
  ]
  const lists = ['list(_series ORDER BY idx) AS ids', ...tags.map((_, i) => `list(t${i} ORDER BY idx) AS t${i}`)]
  const values = ['rows."time"', ...fields.map((_, i) => `rows.f${i}`), 'd.idx']
  return (
    `WITH dictionary AS MATERIALIZED (SELECT ${lists.join(', ')} FROM ${dictionaryTable}) ` +
    `SELECT ${picks.join(', ')} FROM (SELECT ${values.join(', ')} FROM (${relation}) AS rows ` +
    `JOIN ${dictionaryTable} AS d USING (_series) ORDER BY d.idx, rows."time"${stampOrder(columns)})`
  )
}

/** Of several rows of a point, the newest comes last. */
function stampOrder(columns: readonly FileColumn[]): string {
  const at = fieldsOf(columns).findIndex(isStampField)
  return at < 0 ? '' : `, rows.f${at}`
}

function tagsOf(columns: readonly FileColumn[]): readonly FileColumn[] {
  return columns.filter(({ kind }) => kind === 'tag')
}

function fieldsOf(columns: readonly FileColumn[]): readonly FileColumn[] {
  return columns.filter(({ kind }) => kind === 'field')
}

async function findRepeats(duckdb: Duckdb, file: string, { minNs, maxNs }: TimeSpan): Promise<TimeSpan | null> {
  const isInside = `"time" BETWEEN make_timestamp_ns(${minNs}) AND make_timestamp_ns(${maxNs})`
  const repeated =
    `SELECT "time" FROM ${readParquetSql([file])} WHERE ${isInside} ` +
    `GROUP BY "${SERIES_COLUMN}", "time" HAVING count(*) > 1`
  const sql = `SELECT min("time"), max("time") FROM (${repeated}) HAVING count(*) > 0`
  for await (const { rowCount, columns } of duckdb.stream(sql, [], ['time', 'time'], null)) {
    const [first, last] = columns.map(({ values }) => values[0] as bigint)
    if (rowCount > 0) return { minNs: first, maxNs: last }
  }
  return null
}

/** Reads the new file, so that the registry gets its real content. Returns null when it has no rows. */
async function inspect(duckdb: Duckdb, file: string): Promise<WrittenFile | null> {
  const sql = `SELECT count(*)::${SQL_TYPE.integer}, min("time"), max("time") FROM ${readParquetSql([file])}`
  for await (const { columns } of duckdb.stream(sql, [], ['integer', 'time', 'time'], null)) {
    const [count, min, max] = columns.map(({ values }) => values[0] as bigint)
    if (count === 0n) return null
    return {
      rowCount: Number(count),
      byteCount: (await stat(file)).size,
      minNs: min,
      maxNs: max,
      sha256: await sha256OfFile(file),
    }
  }
  assert(false, 'an aggregate has a row')
}
