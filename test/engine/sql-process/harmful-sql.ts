/** Statements that DuckDB 2.0 cannot cope with. */

/** Each overflows the stack. */
export const CRASHES = [
  `SELECT from_json('1', repeat('[', 60000) || '"INT"' || repeat(']', 60000)) IS NULL`,
  `SELECT json_transform('1', repeat('{"a":', 13000) || '"INT"' || repeat('}', 13000)) IS NULL`,
  "SELECT (repeat('[', 60000) || repeat(']', 60000))::json::variant",
]

/** Each column names the one before it twice. DuckDB copies the expression for each use, and meanwhile ignores interrupts. */
export const UNSTOPPABLE = `SELECT usage AS c0${Array.from({ length: 30 }, (_, i) => `, c${i} + c${i} AS c${i + 1}`).join('')} FROM cpu`

/** It computes for hours, but obeys an interrupt. */
export const ENDLESS = 'SELECT sum(range) FROM range(10000000000000)'

/** With 64 MiB of memory, it keeps temporary files until its last row. */
export const SPILLING = 'SELECT range FROM range(6000000) ORDER BY hash(range), -range'
