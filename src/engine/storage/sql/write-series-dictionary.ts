/**
 * Writes a table of DuckDB that gives copied rows their tags. It has one row for each series: `_series`, and the tag values `t0`, `t1`, …
 * (null when the series does not have the tag).
 */

import type { Column } from '../../domain/columns/column.js'
import { VECTOR_ROWS } from '../../duckdb/column-appender.js'
import type { ColumnChunk } from '../../duckdb/column-reader.js'
import type { SeriesTable } from '../../metadata/series/series-table.js'
import { tagValueColumns } from '../../parquet/tag-columns.js'
import type { SqlLease } from '../../sql-process/sql-lease.js'

/** Returns the name of the table. */
export function writeSeriesDictionary(
  lease: SqlLease,
  series: readonly number[],
  tagKeys: readonly string[],
  seriesTable: SeriesTable,
  pause: () => Promise<void>,
): Promise<string> {
  async function* readChunks(): AsyncGenerator<ColumnChunk> {
    for (let from = 0; from < series.length; from += VECTOR_ROWS) {
      const slice = series.slice(from, from + VECTOR_ROWS)
      const values = BigUint64Array.from(slice, (ordinal) => seriesTable.idOf(ordinal))
      const ids: Column = { type: 'unsigned', values, validity: null }
      yield { rowCount: slice.length, columns: [ids, ...tagValueColumns(slice, tagKeys, seriesTable)] }
      await pause()
    }
  }
  const tags = tagKeys.map((_, i) => ({ name: `t${i}`, type: 'string' as const }))
  return lease.createTable([{ name: '_series', type: 'unsigned' }, ...tags], readChunks())
}
