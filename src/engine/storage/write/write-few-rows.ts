/**
 * Writes a few rows as a Parquet file, which is encoded on the event loop. A flush of few rows does not need DuckDB at
 * all, and a merge needs it only to read.
 */

import { createHash } from 'node:crypto'
import type { Column } from '../../domain/columns/column.js'
import { takeValues } from '../../domain/columns/take-values.js'
import { isStampField } from '../../domain/stamp-field.js'
import type { TableName } from '../../domain/table-name.js'
import type { TimeSpan } from '../../domain/time-range.js'
import type { MemtableField } from '../../memtable/memtable-table.js'
import type { SeriesTable } from '../../metadata/series/series-table.js'
import { encodeParquet, type SortedRows } from '../../parquet/encode-parquet.js'
import { nameColumns } from '../../parquet/name-columns.js'
import { tagKeysOf, tagValueColumns } from '../../parquet/tag-columns.js'
import type { WrittenFile } from '../../parquet/write-parquet-file.js'
import type { FileColumn } from '../../registry/file-entry.js'
import type { NewFile, WriteContext } from './files-writer.js'

/**
 * The most values that count as few. They take 5 ms. DuckDB needs more than 20 ms of another thread for any file, and
 * is cheaper from about 100,000 values on.
 */
const VALUES_MAX = 20_000
/** The cost of a column besides its values, counted in values. */
const VALUES_PER_COLUMN = 50
/** A limit for strings, which are copied several times. */
const BYTES_MAX = 2 ** 20

export interface FileRows extends SortedRows {
  readonly columns: readonly FileColumn[]
}

export interface FewRowsFile {
  readonly place: NewFile
  readonly written: WrittenFile
}

/** Returns how many rows count as few. Below 1 = the rows are too wide to be encoded here. */
export function fewRowsMax(fieldCount: number, bytesPerRow: number): number {
  return Math.floor(Math.min(VALUES_MAX / (fieldCount + 2) - VALUES_PER_COLUMN, BYTES_MAX / bytesPerRow))
}

/**
 * Adds the tags. `series`, `times` and `values` must have at least one row, and be sorted by series id and time.
 */
export function toFileRows(
  series: ArrayLike<number>,
  times: BigInt64Array,
  fields: readonly MemtableField[],
  values: readonly Column[],
  seriesTable: SeriesTable,
): FileRows {
  // The tags of each series are read once.
  const distinct: number[] = []
  const distinctAt = Array.from(series, (ordinal) => {
    if (distinct.at(-1) !== ordinal) distinct.push(ordinal)
    return distinct.length - 1
  })
  const tagKeys = tagKeysOf(distinct, seriesTable)
  const tags = tagValueColumns(distinct, tagKeys, seriesTable).map((column) => takeValues(column, distinctAt))
  const present = fields.map((_, i) => i).filter((i) => hasValue(values[i]))
  return {
    columns: nameColumns(
      tagKeys,
      present.map((i) => fields[i]),
    ),
    times,
    seriesIds: BigUint64Array.from(distinctAt, (at) => seriesTable.idOf(distinct[at])),
    values: [...tags, ...present.map((i) => values[i])],
  }
}

function hasValue({ validity }: Column): boolean {
  return validity === null || validity.some((word) => word !== 0)
}

export async function writeFewRows(
  { nextFile, newFiles, origin }: WriteContext,
  table: TableName,
  bucketStartNs: bigint,
  rows: FileRows,
): Promise<FewRowsFile> {
  const bytes = encodeParquet(rows.columns, rows, { table, origin })
  const place = nextFile(table, bucketStartNs)
  await newFiles.placeBytes(place.absolute, bytes)
  return { place, written: describeFile(bytes, rows) }
}

function describeFile(bytes: Uint8Array, rows: FileRows): WrittenFile {
  const { times } = rows
  const repeats = rows.columns.some(isStampField) ? findRepeats(rows) : null
  return {
    ...(repeats === null ? {} : { repeats }),
    rowCount: times.length,
    byteCount: bytes.length,
    minNs: times.reduce((min, timeNs) => (timeNs < min ? timeNs : min)),
    maxNs: times.reduce((max, timeNs) => (timeNs > max ? timeNs : max)),
    sha256: createHash('sha256').update(bytes).digest('hex'),
  }
}

/** The times of points with several rows. */
function findRepeats({ times, seriesIds }: FileRows): TimeSpan | null {
  const isRepeated = (timeNs: bigint, i: number): boolean =>
    i > 0 && timeNs === times[i - 1] && seriesIds[i] === seriesIds[i - 1]
  const repeated = times.filter(isRepeated).sort()
  return repeated.length === 0 ? null : { minNs: repeated[0], maxNs: repeated[repeated.length - 1] }
}
