/**
 * Finds the series of files that came from another node. Files name their series by id; the tags of unknown ones come from the
 * files' own columns.
 */

import { isValid } from '../../domain/columns/column.js'
import type { Duckdb } from '../../duckdb/duckdb.js'
import { readParquetSql } from '../../duckdb/literal-path.js'
import { quoteIdentifier } from '../../duckdb/quote-sql.js'
import type { Tag } from '../../metadata/series/series-table.js'
import type { FileReader } from '../blocks/file-reader.js'
import { findVisibleSeries } from '../blocks/visible-series.js'
import type { FileSource } from '../source-set.js'

/** For more unknown series than this, the tags of all are read. */
const LISTED_IDS_MAX = 1000

/** Ids of the series with visible rows. */
export async function seriesInSource(reader: FileReader, duckdb: Duckdb, source: FileSource): Promise<Set<bigint>> {
  const { ids } = await reader.seriesIds(source.file)
  if (source.hidden.length === 0) return new Set(ids)
  const found = new Set<bigint>()
  await findVisibleSeries(reader, duckdb, source, new Set(ids), found)
  return found
}

/** The tags of these series. */
export async function* tagsInFile(
  duckdb: Duckdb,
  { file, path }: FileSource,
  ids: ReadonlySet<bigint>,
): AsyncGenerator<readonly Tag[]> {
  const tags = file.columns.filter(({ kind }) => kind === 'tag')
  const picks = tags.map(({ column }) => `, any_value(${quoteIdentifier(column)})`).join('')
  const where = ids.size > LISTED_IDS_MAX ? '' : ` WHERE _series IN (${[...ids].join(', ')})`
  const rows = readParquetSql([path])
  const types = ['unsigned' as const, ...tags.map(() => 'string' as const)]
  const sql = `SELECT _series${picks} FROM ${rows}${where} GROUP BY _series`
  for await (const { rowCount, columns } of duckdb.stream(sql, [], types, null)) {
    const [series, ...values] = columns
    for (let row = 0; row < rowCount; row++) {
      if (!ids.has((series.values as BigUint64Array)[row])) continue
      yield tags.flatMap(({ name }, i): Tag[] =>
        isValid(values[i].validity, row) ? [[name, (values[i].values as string[])[row]]] : [],
      )
    }
  }
}
