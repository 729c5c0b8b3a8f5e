/**
 * Encodes a few rows as a Parquet file without DuckDB, because DuckDB's COPY takes more than 20 ms even for a tiny file.
 * The file has the same columns, types and metadata as one of `writeParquetFile`.
 */

import type { SchemaElement } from 'hyparquet'
import { ByteWriter, type ColumnSource, parquetWrite } from 'hyparquet-writer'
import { type Column, isValid } from '../domain/columns/column.js'
import type { FieldType } from '../domain/field-type.js'
import type { FileColumn } from '../registry/file-entry.js'
import { columnMetadata, type FileNotes, METADATA_KEY } from './column-metadata.js'
import { SERIES_COLUMN, TIME_COLUMN } from './name-columns.js'

type ParquetType = Pick<SchemaElement, 'type' | 'converted_type' | 'logical_type'>

const PARQUET_TYPE = {
  float: { type: 'DOUBLE' },
  integer: { type: 'INT64', converted_type: 'INT_64' },
  unsigned: { type: 'INT64', converted_type: 'UINT_64' },
  string: { type: 'BYTE_ARRAY', converted_type: 'UTF8' },
  boolean: { type: 'BOOLEAN' },
} satisfies Record<FieldType, ParquetType>

const TIME_TYPE: ParquetType = {
  type: 'INT64',
  logical_type: { type: 'TIMESTAMP', isAdjustedToUTC: false, unit: 'NANOS' },
}

/** Rows sorted by series id, time, and in a cluster the stamp. */
export interface SortedRows {
  readonly times: BigInt64Array
  readonly seriesIds: BigUint64Array
  /** One column for each tag and field, in the order of the file. */
  readonly values: readonly Column[]
}

export function encodeParquet(
  columns: readonly FileColumn[],
  { times, seriesIds, values }: SortedRows,
  notes: FileNotes,
): Uint8Array {
  const writer = new ByteWriter()
  parquetWrite({
    writer,
    schema: [
      { name: 'schema', num_children: columns.length + 2 },
      schemaElement(TIME_COLUMN, TIME_TYPE),
      schemaElement(SERIES_COLUMN, PARQUET_TYPE.unsigned),
      ...columns.map(({ column, type }) => schemaElement(column, PARQUET_TYPE[type])),
    ],
    columnData: [
      { name: TIME_COLUMN, data: times },
      { name: SERIES_COLUMN, data: seriesIds },
      ...columns.map(({ column }, i) => ({ name: column, data: plainValues(values[i]) })),
    ],
    rowGroupSize: times.length,
    kvMetadata: [{ key: METADATA_KEY, value: columnMetadata(columns, notes) }],
    createdBy: 'hyperbyte',
  })
  return writer.getBytes()
}

function schemaElement(name: string, type: ParquetType): SchemaElement {
  return { name, repetition_type: 'OPTIONAL', ...type }
}

/** Converts missing values to null. */
function plainValues({ type, values, validity }: Column): ColumnSource['data'] {
  if (validity === null && type !== 'boolean') return values
  return Array.from(values as ArrayLike<unknown>, (value, row) => {
    if (!isValid(validity, row)) return null
    return type === 'boolean' ? value !== 0 : value
  })
}
