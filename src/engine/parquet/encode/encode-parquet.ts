/**
 * Encodes sorted rows as a Parquet file without DuckDB, whose COPY takes more than 20 ms even for a tiny file. The file has the same
 * columns, types and metadata as one of `writeParquetFile`.
 *
 *   | PAR1 | column chunks, by row group | footer | length of the footer u32 | PAR1 |
 */

import { ByteWriter } from '../../domain/collections/byte-writer.js'
import type { Column } from '../../domain/columns/column.js'
import type { Steps } from '../../domain/work/steps.js'
import type { FileColumn } from '../../registry/file-entry.js'
import { columnMetadata, type FileNotes } from '../column-metadata.js'
import { SERIES_COLUMN, TIME_COLUMN } from '../name-columns.js'
import { rowGroupRowsOf } from '../write-parquet-file.js'
import { encodePages, encodeSeriesPages } from './encode-pages.js'
import { type Packer, writeChunk } from './write-chunk.js'
import { type SchemaColumn, type WrittenRowGroup, writeFooter } from './write-footer.js'

/** At least one row, sorted by series id and time. */
export interface SortedRows {
  readonly columns: readonly FileColumn[]
  readonly times: BigInt64Array
  readonly seriesIds: BigUint64Array
  /** One for each of `columns`. */
  readonly values: readonly Column[]
}

const MAGIC = Buffer.from('PAR1')
const FIRST_COLUMNS: readonly SchemaColumn[] = [
  { column: TIME_COLUMN, type: 'time' },
  { column: SERIES_COLUMN, type: 'unsigned' },
]
/** A step encodes about this many values, in a millisecond or two. */
const STEP_VALUES = 32_768
/** The cost of a chunk besides its values, counted in values. */
const CHUNK_VALUES = 200

export function* encodeParquet(rows: SortedRows, notes: FileNotes, packer: Packer): Steps<Uint8Array> {
  const { columns, times, seriesIds, values } = rows
  const file = new ByteWriter(4096)
  file.bytes(MAGIC)
  const groups: WrittenRowGroup[] = []
  const groupRows = rowGroupRowsOf(times.length)
  let stepValues = 0
  for (let from = 0; from < times.length; from += groupRows) {
    const to = Math.min(times.length, from + groupRows)
    const rowCount = to - from
    const time: Column = { type: 'time', values: times.subarray(from, to), validity: null }
    const chunks = [
      writeChunk(file, encodePages(time), rowCount, packer),
      writeChunk(file, encodeSeriesPages(seriesIds.subarray(from, to)), rowCount, packer),
    ]
    for (const column of values) {
      chunks.push(writeChunk(file, encodePages(cut(column, from, to)), rowCount, packer))
      stepValues += rowCount + CHUNK_VALUES
      if (stepValues < STEP_VALUES) continue
      stepValues = 0
      yield null
    }
    groups.push({ rowCount, chunks })
  }
  const footerAt = file.length
  writeFooter(file, [...FIRST_COLUMNS, ...columns], groups, columnMetadata(columns, notes))
  file.u32(file.length - footerAt)
  file.bytes(MAGIC)
  return file.finish()
}

/** `from` must be a multiple of 32, as the size of every row group is. */
function cut(column: Column, from: number, to: number): Column {
  if (to - from === column.values.length) return column
  const values = column.type === 'string' ? column.values.slice(from, to) : column.values.subarray(from, to)
  return { type: column.type, values, validity: column.validity?.subarray(from / 32) ?? null } as Column
}
