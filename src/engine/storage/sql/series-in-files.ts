/**
 * Finds the series of files that came from another node. Files name their series by id; the tags of unknown ones come from the
 * files' own columns.
 */

import { isValid } from '../../domain/columns/column.js'
import { readParquetSql } from '../../duckdb/literal-path.js'
import { quoteIdentifier } from '../../duckdb/quote-sql.js'
import { encodeSeriesKey } from '../../metadata/series/series-key.js'
import type { Tag } from '../../metadata/series/series-table.js'
import { type FileEntry, isShared, measurementsIn } from '../../registry/file-entry.js'
import type { StorageParts } from '../storage-parts.js'

/** For more unknown series than this, the tags of all are read. */
const LISTED_IDS_MAX = 1000

/** Returns the canonical keys of the members' series that `isKnown` does not know. */
export async function* unknownSeriesIn(
  { fileReader, files, options }: StorageParts,
  file: FileEntry,
  isKnown: (id: bigint) => boolean,
): AsyncGenerator<Uint8Array> {
  const ids = new Set((await fileReader.seriesIds(file)).ids.filter((id) => !isKnown(id)))
  if (ids.size === 0) return
  const members = new Set(measurementsIn(file))
  const tags = file.columns.filter(({ kind }) => kind !== 'field')
  const picks = tags.map(({ column }) => `, any_value(${quoteIdentifier(column)})`).join('')
  const where = ids.size > LISTED_IDS_MAX ? '' : ` WHERE _series IN (${[...ids].join(', ')})`
  const rows = readParquetSql([files.pathOf(file)])
  const types = ['unsigned' as const, ...tags.map(() => 'string' as const)]
  const sql = `SELECT _series${picks} FROM ${rows}${where} GROUP BY _series`
  for await (const { rowCount, columns } of options.background.stream(sql, [], types, null)) {
    const [series, ...values] = columns
    for (let row = 0; row < rowCount; row++) {
      if (!ids.has((series.values as BigUint64Array)[row])) continue
      const own = tags.flatMap(({ name }, i): Tag[] =>
        isValid(values[i].validity, row) ? [[name, (values[i].values as string[])[row]]] : [],
      )
      const measurement = isShared(file) ? own.shift()![1] : file.table.measurement
      if (members.has(measurement)) yield encodeSeriesKey(measurement, own)
    }
  }
}
