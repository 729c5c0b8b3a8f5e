/**
 * Chooses and applies an overload from the tables of functions and operators, whose form `typed-sql/overloads.ts` describes.
 * A parameter `any` takes every type, and `array` every array. The result `same` has the shape of the first operand.
 * In a template, a numeric is a DOUBLE, and `sum{$1}` is an aggregate with the call's DISTINCT, ORDER BY, FILTER and OVER.
 */

import { fitsOverload, parameterAt, type TypedOverload } from '../../../typed-sql/overloads.ts'
import { placedError, refusal } from '../../../typed-sql/placed-error.ts'
import { fill } from '../../../typed-sql/sql-template.ts'
import { castValue, isImplicit } from '../types/cast-value.ts'
import { inexact, toDouble } from '../types/numeric.ts'
import type { Context } from '../types/value.ts'
import {
  duckdbTypeOf,
  isArray,
  isFloat,
  isInteger,
  MOMENT_TYPES,
  NUMBER_TYPES,
  nullOf,
  type SqlValue,
  type Type,
  titleOf,
  typed,
  type ValueTraits,
  withSql,
} from '../types/value.ts'

export interface Invocation extends Context {
  /** SQL for a call of DuckDB's aggregate or window function, with the clauses of this call. */
  aggregate(name: string, ...operands: readonly string[]): string
}

/** A string that a function returns is SQL of the signature's result type. */
export type Body = string | ((operands: SqlValue[], call: Invocation) => SqlValue | string)
export type Functions = Readonly<Record<string, Body>>

export type Overload = TypedOverload<Body>
export type Overloads = ReadonlyMap<string, readonly Overload[]>

/** PostgreSQL prefers these types among those of their kind. */
const PREFERRED: readonly string[] = ['float8', 'text', 'timestamptz', 'interval', 'bool']

/** Follows "Type Conversion" of PostgreSQL's manual. Null when none fits. `written` is for the error about several that fit. */
export function chooseOverload(
  all: readonly Overload[],
  operands: readonly ValueTraits[],
  written: string,
): Overload | null {
  const types = operands.map(({ type }) => type)
  let left = all.filter((each) => fitsOverload(each, types, accepts))
  const keepBest = (counts: (parameter: string, type: Type) => boolean): void => {
    const scores = left.map((each) => types.filter((type, i) => counts(parameterAt(each, i), type)).length)
    left = left.filter((_, i) => scores[i] === Math.max(...scores))
  }
  keepBest((parameter, type) => parameter === type)
  keepBest(
    (parameter, type) =>
      type !== 'unknown' &&
      (parameter === type || (PREFERRED.includes(parameter) && kindOf(parameter) === kindOf(type))),
  )
  keepBest((parameter, type) => type === 'unknown' && parameter === 'text')
  const isOneKind = (i: number) => new Set(left.map((each) => kindOf(parameterAt(each, i)))).size === 1
  if (types.every((type, i) => type !== 'unknown' || isOneKind(i)))
    keepBest((parameter, type) => type === 'unknown' && PREFERRED.includes(parameter))
  const [known, other] = new Set(types.filter((type) => type !== 'unknown'))
  if (known !== undefined && other === undefined)
    keepBest((parameter, type) => type === 'unknown' && accepts(parameter, known))
  if (left.length > 1) throw placedError('42725', `${written} is not unique: add a cast`)
  return left[0] ?? null
}

/** For a set, the result has the shape of a row's value, and the SQL of the list. */
export function applyOverload(overload: Overload, given: readonly SqlValue[], call: Invocation): SqlValue {
  const { body, result } = overload
  const operands = given.map((value, i) => {
    const parameter = parameterAt(overload, i)
    return parameter === 'any' || parameter === 'array' ? value : castValue(value, parameter as Type, call)
  })
  const keepsInfinity = result === 'same' || result === 'bool' || overload.parameters.every((each) => each === 'any')
  if (!keepsInfinity && operands.some(({ mayBeInfinite }) => mayBeInfinite))
    throw refusal('a time that may be infinity can only be compared')
  const made = typeof body === 'string' ? fillTemplate(body, operands, result, call) : body(operands, call)
  // A NULL in place of the list is a set without rows.
  if (typeof made !== 'string' && overload.isSet && operands.some(({ constant }) => constant === null))
    return withSql(made, `(CASE WHEN ${made.sql} IS NULL THEN []::${duckdbTypeOf(made)}[] END)`)
  if (typeof made !== 'string') return made
  if (result === 'same') return withSql(operands[0], made)
  if (result === 'numeric') return inexact(made)
  const type = result as Type
  // DuckDB's functions of numbers often have another width than PostgreSQL's.
  return typed(
    type,
    (isInteger(type) || isFloat(type)) && !overload.isSet ? `${made}::${duckdbTypeOf({ type })}` : made,
  )
}

/**
 * For a function whose operands at `indexes` decide its SQL. `make` gets their texts. A parameter without a value is NULL, and so is
 * then the result.
 */
export function withConstants(
  what: string,
  indexes: readonly number[],
  type: Type,
  make: (texts: string[], operands: SqlValue[], call: Invocation) => SqlValue | string,
): Body {
  return (operands, call) => {
    const constants = indexes.filter((index) => index < operands.length).map((index) => operands[index].constant)
    if (constants.includes(null)) return nullOf(type, operands)
    if (constants.includes(undefined)) throw refusal(`${what} must be a literal or a parameter`)
    return make(constants as string[], operands, call)
  }
}

/** For a function of PostgreSQL that has no translation. */
export function refused(message: string): Body {
  return () => {
    throw refusal(message)
  }
}

export function printCall(name: string, operands: readonly ValueTraits[]): string {
  return `${name}(${operands.map(({ type }) => titleOf(type)).join(', ')})`
}

function fillTemplate(template: string, operands: readonly SqlValue[], result: string, call: Invocation): string {
  const texts = operands.map((value) => (value.type === 'numeric' && result !== 'same' ? toDouble(value) : value.sql))
  if (!/\w\{(\$|\})/.test(template)) return fill(template, ...texts)
  const substitute = (text: string) => text.replace(/\$(\d)/g, (_, number) => texts[number - 1])
  const replaced = template.replace(/(\w+)\{([^}]*)\}|\$\d/g, (found, name, list) =>
    name === undefined
      ? substitute(found)
      : call.aggregate(name, ...(list === '' ? [] : list.split('; ').map(substitute))),
  )
  return `(${replaced})`
}

/** A value of a type that only DuckDB has must be cast first. */
function accepts(parameter: string, type: Type): boolean {
  if (parameter === 'array') return isArray(type) || type === 'other'
  return parameter === 'any' || isImplicit(type, parameter as Type)
}

function kindOf(type: string): string {
  if (NUMBER_TYPES.includes(type as Type)) return 'number'
  return MOMENT_TYPES.includes(type as Type) || type === 'time' ? 'time' : type
}
