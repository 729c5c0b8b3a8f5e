/**
 * Writes a table of DuckDB that gives rows in memory their tags. It has one row for each series: `idx` (numbers from 0),
 * `_series`, and the tag values `t0`, `t1`, … (null when the series does not have the tag).
 */

import type { Column } from '../domain/columns/column.js'
import { VECTOR_ROWS } from '../duckdb/column-appender.js'
import type { Duckdb } from '../duckdb/duckdb.js'
import type { SeriesTable } from '../metadata/series/series-table.js'
import { tagValueColumns } from './tag-columns.js'

/** Makes the table; the caller drops it. */
export async function writeSeriesDictionary(
  duckdb: Duckdb,
  table: string,
  series: readonly number[],
  tagKeys: readonly string[],
  seriesTable: SeriesTable,
  pause: () => Promise<void>,
): Promise<void> {
  const tagColumns = tagKeys.map((_, i) => `t${i} VARCHAR`)
  const names = ['idx BIGINT', '_series UBIGINT', ...tagColumns].join(', ')
  const types = ['integer' as const, 'unsigned' as const, ...tagKeys.map(() => 'string' as const)]
  await duckdb.createTable(table, names, types, pause, async (appender) => {
    for (let from = 0; from < series.length; from += VECTOR_ROWS) {
      const slice = series.slice(from, from + VECTOR_ROWS)
      const columns = [indexColumn(from, slice.length), idColumn(slice, seriesTable)]
      columns.push(...tagValueColumns(slice, tagKeys, seriesTable))
      await appender.append(
        columns.map((column) => ({ column, start: 0 })),
        slice.length,
      )
    }
  })
}

function indexColumn(from: number, count: number): Column {
  return { type: 'integer', values: BigInt64Array.from({ length: count }, (_, i) => BigInt(from + i)), validity: null }
}

function idColumn(series: readonly number[], seriesTable: SeriesTable): Column {
  const values = BigUint64Array.from(series, (ordinal) => seriesTable.idOf(ordinal))
  return { type: 'unsigned', values, validity: null }
}
