/** Runs a statement that sorts or aggregates the rows of files, and fails if one of the files was damaged meanwhile. */

import type { ColumnChunk } from '../../duckdb/column-reader.js'
import type { Duckdb } from '../../duckdb/duckdb.js'
import type { SelectionContext } from './series-selection.js'

/** Such a statement has read all its input before its first row. So one check is enough, also for a caller that stops early. */
export async function* streamChecked(
  { duckdb, recheck }: SelectionContext,
  ...statement: Parameters<Duckdb['stream']>
): AsyncGenerator<ColumnChunk> {
  let isChecked = false
  for await (const chunk of duckdb.stream(...statement)) {
    if (!isChecked) await recheck()
    isChecked = true
    yield chunk
  }
  if (!isChecked) await recheck()
}
