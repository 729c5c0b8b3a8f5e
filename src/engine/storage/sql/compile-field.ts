/** Compiles SQL that reads a field of one source as the type that a request asks for. */

import { addToGroup } from '../../domain/collections/add-to-group.js'
import { type FieldType, isNumeric } from '../../domain/field-type.js'
import { quoteIdentifier, quoteString } from '../../duckdb/quote-sql.js'
import { SQL_TYPE } from '../../duckdb/sql-type.js'
import type { Source } from '../source-set.js'

export interface RelationField {
  readonly name: string
  readonly type: FieldType
  /** An unsigned value that is too large for an integer fails the query. InfluxQL wraps it around. */
  readonly isChecked?: boolean
}

/**
 * Numbers of other types are converted. Earlier versions filled each of a field's columns when they merged a file with several types. So
 * the column of the requested type comes first: only that one has all digits.
 */
export function compileField(stored: ReadonlyMap<string, readonly TypedSql[]>, field: RelationField): string {
  const expressions = (stored.get(field.name) ?? [])
    .toSorted((a, b) => Number(b.type === field.type) - Number(a.type === field.type))
    .map(({ sql, type }) =>
      field.isChecked && type === 'unsigned' && field.type === 'integer'
        ? checkedInteger(sql, field.name)
        : castExpression(sql, type, field.type),
    )
    .filter((sql) => sql !== null)
  if (expressions.length === 0) return `NULL::${SQL_TYPE[field.type]}`
  return expressions.length === 1 ? expressions[0] : `coalesce(${expressions.join(', ')})`
}

interface TypedSql {
  readonly sql: string
  readonly type: FieldType
}

/** Returns the fields of a source. A memtable part may span several shards, in which a field has different types. */
export function columnsByName(source: Source): ReadonlyMap<string, readonly TypedSql[]> {
  const columns = new Map<string, TypedSql[]>()
  if (source.kind === 'memtable') {
    for (const [i, { name, type }] of source.fields.entries()) addToGroup(columns, name, { sql: `c${i}`, type })
    return columns
  }
  for (const { kind, name, column, type } of source.file.columns) {
    if (kind === 'field') addToGroup(columns, name, { sql: quoteIdentifier(column), type })
  }
  return columns
}

const INTEGER_MIN = '(-9223372036854775808)::BIGINT'

/**
 * Returns SQL that reads a column of type `from` as type `to`, as castColumn does. Returns null when its values count
 * as missing.
 */
function castExpression(sql: string, from: FieldType, to: FieldType): string | null {
  if (from === to) return sql
  if (!isNumeric(from) || !isNumeric(to)) return null
  if (to === 'float') return `CAST(${sql} AS ${SQL_TYPE[to]})`
  if (from !== 'float') return wrapped(`(${sql})::HUGEINT`, to)
  // Go truncates where DuckDB rounds, and makes the smallest integer of values that do not fit.
  const integer = `coalesce(try_cast(trunc(${sql}) AS BIGINT), ${INTEGER_MIN})`
  if (to === 'integer') return `CASE WHEN ${sql} IS NULL THEN NULL ELSE ${integer} END`
  const large = `coalesce(try_cast(trunc(${sql}) AS UBIGINT), 0)`
  return `CASE WHEN ${sql} IS NULL THEN NULL WHEN ${sql} < ${HALF_RANGE} THEN ${wrapped(`${integer}::HUGEINT`, to)} ELSE ${large} END`
}

function checkedInteger(sql: string, name: string): string {
  return `CASE WHEN ${sql} >= ${HALF_RANGE} THEN ${refuseUnsigned(name)} ELSE ${sql}::BIGINT END`
}

/** Returns SQL that fails the statement. */
export function refuseUnsigned(name: string): string {
  const text = `field ${JSON.stringify(name)} has integers, and an unsigned value beyond BIGINT; give it one type with REPAIR … CAST`
  return `error(${quoteString(text)})`
}

const HALF_RANGE = '9223372036854775808'
export const FITS_BIGINT = 'BETWEEN -9223372036854775808 AND 9223372036854775807'

/** Wraps an integer of 128 bits to 64, as Go's arithmetic does. */
export function wrapped(whole: string, type: FieldType): string {
  const modulus = '18446744073709551616'
  const positive = `((${whole} % ${modulus}) + ${modulus}) % ${modulus}`
  if (type === 'unsigned') return `(${positive})::UBIGINT`
  return (
    `(CASE WHEN ${whole} ${FITS_BIGINT} THEN ${whole} ` +
    `WHEN ${positive} >= ${HALF_RANGE} THEN ${positive} - ${modulus} ELSE ${positive} END)::BIGINT`
  )
}
