/**
 * How large a row group is. A query about one series reads a whole row group, so it is small. Large files get larger ones, because a
 * footer lists the columns of each, and DuckDB reads it for every statement.
 */

const ROWS_MIN = 12_288
const ROWS_MAX = 122_880
const GROUP_COUNT_MAX = 256
/** Rows of a DuckDB vector. */
const VECTOR_ROWS = 2048

/** Rows with long strings get smaller row groups, so that the block reader can decode each chunk. */
export const ROW_GROUP_TEXT_BYTES = 4 * 2 ** 20

/** Without regard to the size of the rows. */
export function rowGroupRowsOf(fileRowCount: number): number {
  const vectorCount = Math.ceil(fileRowCount / GROUP_COUNT_MAX / VECTOR_ROWS)
  return Math.min(ROWS_MAX, Math.max(ROWS_MIN, vectorCount * VECTOR_ROWS))
}
