/**
 * Compiles a remaining condition on fields to SQL over the relation's columns. Literals become bound values, never
 * text. When SQL cannot express exactly what InfluxDB means, returns null, and the caller filters the rows itself
 * (filter-rows.ts).
 */

import { GENERAL_COST_MAX } from '../../domain/compile-regex.js'
import type { FieldType } from '../../domain/field-type.js'
import type { SqlValue } from '../../duckdb/duckdb.js'
import type { CastType, Expr } from '../../influxql/ast.js'
import { referredField } from '../../query/scan.js'
import { neverHolds } from '../plan/never-holds.js'
import type { RelationField } from './compile-field.js'

export interface CompiledFilter {
  readonly sql: string
  readonly values: readonly SqlValue[]
}

/** What differs between the SQL of the row stores. */
export interface FilterDialect {
  literal(value: SqlValue): string
  match(column: string, source: string): string
  /** Whether `<` and `>` may be NULL for a missing field. Only such a bare comparison is pushed down to the statistics of row groups. */
  readonly hasPushdown?: true
}

const COMPARISON = { '=': '=', '!=': '<>', '<': '<', '<=': '<=', '>': '>', '>=': '>=' } as const

export function compileFilter(filter: Expr, fields: readonly RelationField[]): CompiledFilter | null {
  const values: SqlValue[] = []
  const literal = (value: SqlValue): string => {
    values.push(value)
    return '?'
  }
  const sql = compileCondition(filter, fields, {
    literal,
    hasPushdown: true,
    match: (column, source) => `regexp_matches(${column}, ${literal(source)})`,
  })
  return sql === null ? null : { sql, values }
}

/** The fields are the columns `f0`, `f1`, … */
export function compileCondition(expr: Expr, fields: readonly RelationField[], dialect: FilterDialect): string | null {
  switch (expr.kind) {
    case 'paren':
      return compileCondition(expr.expr, fields, dialect)
    case 'boolean':
      return expr.value ? 'true' : 'false'
    case 'binary': {
      if (expr.op === 'AND' || expr.op === 'OR') {
        const lhs = compileCondition(expr.lhs, fields, dialect)
        const rhs = lhs === null ? null : compileCondition(expr.rhs, fields, dialect)
        return rhs === null ? null : `(${lhs} ${expr.op} ${rhs})`
      }
      return neverHolds(expr, fields) ? 'false' : compileComparison(expr, fields, dialect)
    }
    default:
      return null
  }
}

/**
 * Compiles `field op literal` and `literal op field` for comparable types. The comparison is false when the field is
 * missing.
 */
function compileComparison(
  expr: Extract<Expr, { kind: 'binary' }>,
  fields: readonly RelationField[],
  dialect: FilterDialect,
): string | null {
  if (expr.op === '=~' || expr.op === '!~') return compileMatch(expr, fields, dialect)
  if (!(expr.op in COMPARISON)) return null
  const operator = COMPARISON[expr.op as keyof typeof COMPARISON]
  const [lhs, rhs] = [withoutParens(expr.lhs), withoutParens(expr.rhs)]
  const isFieldFirst = lhs.kind === 'varref'
  const [reference, literal] = isFieldFirst ? [lhs, rhs] : [rhs, lhs]
  if (reference.kind !== 'varref') return null
  const index = referredField(fields, reference)
  if (index < 0 || isCast(reference.type, fields[index].type)) return null
  const value = literalFor(literal, fields[index].type)
  if (value === null) return null
  const sides = [`f${index}`, dialect.literal(value)]
  if (!isFieldFirst) sides.reverse()
  const sql = sides.join(` ${operator} `)
  // A condition has no NOT, so NULL drops the same rows as false.
  return dialect.hasPushdown && !isEquality(operator) ? sql : `coalesce(${sql}, false)`
}

function isCast(type: CastType | null, fieldType: FieldType): boolean {
  return type !== null && type !== 'field' && type !== fieldType
}

/** The regular expressions of both are RE2, like Go's. */
function compileMatch(
  { op, lhs, rhs }: Extract<Expr, { kind: 'binary' }>,
  fields: readonly RelationField[],
  dialect: FilterDialect,
): string | null {
  const reference = withoutParens(lhs)
  if (reference.kind !== 'varref' || rhs.kind !== 'regex' || rhs.source.includes('\0')) return null
  // A long list of literals can exceed the memory that RE2 has there.
  if (rhs.source.length > GENERAL_COST_MAX) return null
  const index = referredField(fields, reference)
  if (index < 0 || fields[index].type !== 'string' || isCast(reference.type, 'string')) return null
  return `coalesce(${op === '!~' ? 'NOT ' : ''}${dialect.match(`f${index}`, rhs.source)}, false)`
}

function isEquality(operator: string): boolean {
  return operator === '=' || operator === '<>'
}

/** Returns the literal as a value to compare with a column of `type`, or null when SQL would compare differently. */
function literalFor(literal: Expr, type: FieldType): SqlValue | null {
  switch (literal.kind) {
    case 'integer':
      if (type === 'integer') return literal.value
      return type === 'float' ? Number(literal.value) : null
    case 'number':
      return type === 'float' ? literal.value : wholeNumber(literal.value, type)
    case 'string':
      return type === 'string' && !literal.value.includes('\0') ? literal.value : null
    case 'boolean':
      return type === 'boolean' ? literal.value : null
    default:
      return null
  }
}

/** InfluxDB compares integers and floats as floats. Below 2^52, rounding cannot move an integer past the literal. */
function wholeNumber(value: number, type: FieldType): bigint | null {
  return type === 'integer' && Number.isInteger(value) && Math.abs(value) < 2 ** 52 ? BigInt(value) : null
}

function withoutParens(expr: Expr): Expr {
  while (expr.kind === 'paren') expr = expr.expr
  return expr
}
