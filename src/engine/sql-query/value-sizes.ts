/**
 * Limits the values that a short statement can make. DuckDB neither counts their memory nor can it interrupt their making, and it makes
 * them for 2,048 rows at a time. Macros check the functions that take the size of their result from a number.
 */

import type { SqlParameter } from '../domain/sql-values.js'
import type { StatementFacts } from './read-statement.js'
import { SqlError } from './sql.js'
import { checkedSql } from './sql-errors.js'

const STRING_LENGTH_MAX = 65_536
/** A constant list takes 80 bytes for each element. */
const LIST_LENGTH_MAX = 1_000_000
const BOUND_LENGTH_MAX = 10_000_000

/** `forms` maps each list of parameters to the size of its result. */
function limited(name: string, max: number, forms: Readonly<Record<string, string>>): string {
  const advice = /range|series/.test(name) ? 'put it into FROM, where it has no limit' : 'ask for a shorter one'
  const message = `'${name}() would make a value that is longer than ${max.toLocaleString('en-US')}: ${advice}'`
  const overloads = Object.entries(forms).map(([parameters, size]) => {
    const call = `system.main.${name}(${parameters})`
    return `(${parameters}) AS ${checkedSql(`${size} > ${max}`, '54000', message, call)}`
  })
  return `CREATE OR REPLACE MACRO "${name}"${overloads.join(', ')}`
}

const N = 'n::DOUBLE'
const NUMBER_COUNT = '(TRY_CAST(n AS DOUBLE) - TRY_CAST(a AS DOUBLE)) / nullif(TRY_CAST(step AS DOUBLE), 0)'
const TIME_COUNT =
  'epoch(TRY_CAST(n AS TIMESTAMP) - TRY_CAST(a AS TIMESTAMP)) / nullif(epoch(TRY_CAST(step AS INTERVAL)), 0)'
const SERIES = { n: N, 'a, n': `${N} - a::DOUBLE`, 'a, n, step': `coalesce(${NUMBER_COUNT}, ${TIME_COUNT})` }

export const SIZE_MACROS: readonly string[] = [
  limited('repeat', STRING_LENGTH_MAX, { 's, n': `${N} * length(s::VARCHAR)` }),
  ...['lpad', 'rpad'].map((name) => limited(name, STRING_LENGTH_MAX, { 's, n, fill': N })),
  limited('bitstring', STRING_LENGTH_MAX, { 's, n': N }),
  ...['list_resize', 'array_resize'].map((name) => limited(name, LIST_LENGTH_MAX, { 's, n': N, 's, n, fill': N })),
  ...['range', 'generate_series'].map((name) => limited(name, LIST_LENGTH_MAX, SERIES)),
]

/** DuckDB copies a parameter for each use. Throws `SqlError`. */
export function checkBoundLength({ expressions }: StatementFacts, parameters: readonly SqlParameter[]): void {
  const uses = expressions.filter((node) => node.class === 'PARAMETER')
  const length = uses.reduce((sum, { identifier }) => sum + (parameters[Number(identifier) - 1]?.text?.length ?? 0), 0)
  if (length <= BOUND_LENGTH_MAX) return
  throw new SqlError('invalid', '54000', 'the parameters add more than 10,000,000 characters to the statement')
}
