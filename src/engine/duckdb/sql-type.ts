/** DuckDB's names for our types. */

import type { ColumnType } from '../domain/columns/column.js'

/** The type of a column in CREATE TABLE and CAST. */
export const SQL_TYPE = {
  float: 'DOUBLE',
  integer: 'BIGINT',
  unsigned: 'UBIGINT',
  string: 'VARCHAR',
  boolean: 'BOOLEAN',
  time: 'TIMESTAMP_NS',
} satisfies Record<ColumnType, string>
