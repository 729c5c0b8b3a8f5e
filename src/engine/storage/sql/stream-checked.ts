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
  const checkOnce = async (): Promise<void> => {
    if (isChecked) return
    isChecked = true
    await recheck()
  }
  try {
    for await (const chunk of duckdb.stream(...statement)) {
      await checkOnce()
      yield chunk
    }
  } finally {
    // Damage may also be the cause of an error, or of an empty result.
    await checkOnce()
  }
}
