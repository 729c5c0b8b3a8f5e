/**
 * Tells SQL which series a request needs. This is nothing when it needs all of them as one group, else a short IN list,
 * or a table `(_series, ord, grp)` for a join.
 */

import type { Column } from '../../domain/columns/column.js'
import { VECTOR_ROWS } from '../../duckdb/column-appender.js'
import type { Duckdb } from '../../duckdb/duckdb.js'
import type { SeriesTable } from '../../metadata/series/series-table.js'
import type { ScanGroup } from '../../query/scan.js'
import type { GroupSurvey } from '../plan/read-facts.js'

/** The most series in an IN list. DuckDB can skip row groups with such a list, by their statistics. */
export const IN_LIST_MAX = 64

/** Null for more than `IN_LIST_MAX`. */
export function listSeriesIds(
  groups: readonly ScanGroup[],
  { seriesCount }: GroupSurvey,
  seriesTable: SeriesTable,
): bigint[] | null {
  if (seriesCount > IN_LIST_MAX) return null
  return groups.flatMap(({ parts }) =>
    parts.flatMap(({ series }) => Array.from(series, (each) => seriesTable.idOf(each))),
  )
}

/** Returns SQL about `_series` that narrows the scan, or '' when it would not help. */
export function seriesPredicate(groups: readonly ScanGroup[], survey: GroupSurvey, seriesTable: SeriesTable): string {
  const ids = listSeriesIds(groups, survey, seriesTable)
  return ids === null ? '' : `_series IN (${ids.join(', ')})`
}

/**
 * Returns SQL that joins the selection `s` and the rows `r`. The name of the selection's table is the statement's first value. DuckDB
 * stops preparing a statement at such a table. Otherwise it reads the footers of all files twice, and a large one takes 12 ms and 4.5 MiB.
 */
export function joinSelection(relation: string): string {
  return `query_table(?) AS s JOIN (${relation}) AS r USING (_series)`
}

const COLUMNS = '_series UBIGINT, ord BIGINT, grp BIGINT, position BIGINT'

export interface SelectionContext {
  readonly duckdb: Duckdb
  /** See `OpenedFiles.recheck`. */
  readonly recheck: () => Promise<void>
  readonly seriesTable: SeriesTable
  /** Returns an unused name for a table. */
  readonly nextTableName: () => string
  /** Throws when the query was ended. */
  readonly pause: () => Promise<void>
}

/** `read` gets the name of a table with `COLUMNS` and the series of the groups. */
export async function* withSelection<T>(
  context: SelectionContext,
  groups: readonly ScanGroup[],
  read: (selection: string) => AsyncIterable<T>,
): AsyncGenerator<T> {
  const selection = context.nextTableName()
  await writeSelection(context, selection, groups)
  try {
    yield* read(selection)
  } finally {
    await context.duckdb.dropTable(selection)
  }
}

async function writeSelection(
  { duckdb, seriesTable, pause }: SelectionContext,
  table: string,
  groups: readonly ScanGroup[],
): Promise<void> {
  const ids = new BigUint64Array(VECTOR_ROWS)
  const ordinals = new BigInt64Array(VECTOR_ROWS)
  const groupNumbers = new BigInt64Array(VECTOR_ROWS)
  const positions = new BigInt64Array(VECTOR_ROWS)
  const columns: Column[] = [
    { type: 'unsigned', values: ids, validity: null },
    { type: 'integer', values: ordinals, validity: null },
    { type: 'integer', values: groupNumbers, validity: null },
    { type: 'integer', values: positions, validity: null },
  ]
  const types = columns.map(({ type }) => type)
  const slices = columns.map((column) => ({ column, start: 0 }))
  await duckdb.createTable(table, COLUMNS, types, pause, async (appender) => {
    let count = 0
    let position = 0n
    for (let group = 0; group < groups.length; group++) {
      for (const { series } of groups[group].parts) {
        for (const ordinal of series) {
          ids[count] = seriesTable.idOf(ordinal)
          ordinals[count] = BigInt(ordinal)
          groupNumbers[count] = BigInt(group)
          positions[count] = position++
          if (++count < VECTOR_ROWS) continue
          await appender.append(slices, count)
          count = 0
        }
      }
    }
    if (count > 0) await appender.append(slices, count)
  })
}
