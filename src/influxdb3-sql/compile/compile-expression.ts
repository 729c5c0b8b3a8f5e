/** Turns an expression into DuckDB's SQL, and finds its type by Core's rules. Forms without an entry here are refused. */

import { SECOND_NS } from '../../engine/index.ts'
import { printAggregate } from '../../typed-sql/compile/print-aggregate.ts'
import { findColumn } from '../../typed-sql/compile/scope.ts'
import { indexFunctions } from '../../typed-sql/overloads.ts'
import { placedError, withPlace } from '../../typed-sql/placed-error.ts'
import type { Expression, ExpressionOf, FunctionCall, Query, TypeName } from '../../typed-sql/syntax/syntax-tree.ts'
import { AGGREGATE_FUNCTIONS, WINDOW_FUNCTIONS } from '../functions/aggregate-functions.ts'
import { applyOperator, condition } from '../functions/operators.ts'
import { SCALAR_FUNCTIONS } from '../functions/scalar-functions.ts'
import { applyFunction } from '../functions/signatures.ts'
import { TIME_FUNCTIONS } from '../functions/time-functions.ts'
import { castValue, toComparable, tryCast, unify } from '../types/cast-value.ts'
import { parseZone } from '../types/parse-time.ts'
import { ofTicks, ticksOf, times } from '../types/time-sql.ts'
import {
  type CoreShape,
  type CoreType,
  type CoreValue,
  computed,
  constantOf,
  NULL,
  relocated,
  requireString,
  titleOf,
  unsupported,
} from '../types/value.ts'
import type { CoreScope } from './scope.ts'

type Compilers = {
  readonly [Kind in Expression['kind']]?: (expression: ExpressionOf<Kind>, scope: CoreScope) => CoreValue
}

export const FUNCTIONS = {
  scalar: indexFunctions(SCALAR_FUNCTIONS, TIME_FUNCTIONS),
  aggregate: indexFunctions(AGGREGATE_FUNCTIONS),
  window: indexFunctions(WINDOW_FUNCTIONS),
}

/** By the names that the parser gives. */
const CAST_TYPES: ReadonlyMap<string, CoreType> = new Map(
  Object.entries<CoreType>({
    bool: 'boolean',
    int4: 'int32',
    int8: 'integer',
    uint8: 'unsigned',
    float4: 'float32',
    float8: 'float',
    text: 'string',
    varchar: 'string',
    bpchar: 'string',
    date: 'date',
    timestamp: 'time',
    interval: 'interval',
  }),
)
const DEFAULT_SCALE = 10

export function compileExpression(expression: Expression, scope: CoreScope): CoreValue {
  const compile = COMPILERS[expression.kind] as ((expression: Expression, scope: CoreScope) => CoreValue) | undefined
  const value = withPlace(expression.at, () => {
    if (compile === undefined) throw unsupported(`an expression of the kind "${expression.kind}"`)
    return scope.statement.step(() => compile(expression, scope))
  })
  return scope.filled?.withKey(value) ?? value
}

export function compileCondition(expression: Expression, construct: string, scope: CoreScope): string {
  const value = compileExpression(expression, scope)
  if (value.type === 'boolean' || value.type === 'null') return value.sql
  throw placedError('42804', `${construct} needs a Boolean, not ${titleOf(value)}`, expression.at)
}

export function compileAll(expressions: readonly Expression[], scope: CoreScope): CoreValue[] {
  return expressions.map((each) => compileExpression(each, scope))
}

export function parseNumber(text: string): CoreValue {
  const whole = /^-?\d{1,20}$/.test(text) ? BigInt(text) : null
  if (whole !== null && BigInt.asIntN(64, whole) === whole) return constantOf({ type: 'integer' }, whole)
  if (whole !== null && BigInt.asUintN(64, whole) === whole) return constantOf({ type: 'unsigned' }, whole)
  return { ...constantOf({ type: 'float' }, text), constant: Number(text) }
}

const COMPILERS: Compilers = {
  literal: ({ form, text }) => {
    if (form === 'number') return parseNumber(text)
    if (form === 'bool') return { type: 'boolean', sql: text, constant: text === 'true' }
    return form === 'null' ? NULL : constantOf({ type: 'string' }, text)
  },
  parameter: ({ number }, { statement }) => statement.parameterOf(statement.parameterNames[number]),
  column: compileColumn,
  operator: ({ name, operands }, scope) => applyOperator(name, compileAll(operands, scope)),
  logic: ({ name, operands }, scope) => {
    const conditions = operands.map((each) => compileCondition(each, name, scope))
    return condition(name === 'NOT' ? `NOT ${conditions[0]}` : conditions.join(` ${name} `))
  },
  test: ({ operand, value, isNegated }, scope) => {
    const sql = value === 'NULL' ? compileStorable(operand, scope).sql : compileCondition(operand, `IS ${value}`, scope)
    return condition(`${sql} IS ${isNegated ? 'NOT ' : ''}${value === 'UNKNOWN' ? 'NULL' : value}`)
  },
  in: ({ operand, list }, scope) => {
    const [left, ...items] = toComparable(compileAll([operand, ...list], scope), 'IN').map(({ sql }) => sql)
    return condition(`${left} IN (${items.join(', ')})`)
  },
  quantified: ({ operand, operator, quantifier, source }, scope) => {
    if (source.kind !== 'query' || operator !== '=' || quantifier !== 'ANY') throw unsupported(quantifier, 'write IN')
    const { sql, column } = compileSubquery(source, scope)
    const [left, right] = toComparable([compileExpression(operand, scope), relocated(column, '_rows.c1')], 'IN')
    // Core makes a join of it, which is never NULL. So NOT IN keeps the rows that standard SQL drops.
    return condition(`coalesce(${left.sql} IN (SELECT ${right.sql} FROM (${sql}) AS _rows), false)`)
  },
  subquery: ({ form, query }, scope) => {
    if (form === 'array') throw unsupported('an array')
    if (form === 'exists') return condition(`EXISTS (${scope.statement.compileQuery(query, scope).sql})`)
    const { sql, column } = compileSubquery(query, scope)
    return { ...relocated(column, `(${sql})`), role: undefined }
  },
  call: compileCall,
  cast: ({ operand, type, isTry }, scope) => {
    const [value, shape] = [compileExpression(operand, scope), shapeOf(type)]
    if (isTry) return tryCast(value, shape)
    if (shape.type === 'time' && value.type === 'integer') return ofTicks(shape, times(ticksOf(value), SECOND_NS))
    return castValue(value, shape)
  },
  case: ({ subject, branches, otherwise }, scope) => {
    const [tested, ...whens] =
      subject === null ? [] : toComparable(compileAll([subject, ...branches.map(([when]) => when)], scope), 'CASE')
    const given = compileAll(
      branches.map(([, result]) => result),
      scope,
    )
    const results = unify([...given, otherwise === null ? NULL : compileExpression(otherwise, scope)], 'CASE', true)
    const cases = branches.map(
      ([when], i) => `WHEN ${whens[i]?.sql ?? compileCondition(when, 'WHEN', scope)} THEN ${results[i].sql}`,
    )
    return computed(results[0], `(CASE ${tested?.sql ?? ''} ${cases.join(' ')} ELSE ${results.at(-1)!.sql} END)`)
  },
  subscript: ({ operand, index }, scope) => {
    const [{ members }, { constant }] = compileAll([operand, index], scope)
    if (members !== undefined && (constant === 'value' || constant === 'time')) return members[constant]
    throw unsupported("a subscript other than ['value'] or ['time'] of a selector")
  },
}

/** The SQL of an interval is only its text, and that of a selector's struct is never NULL. */
function compileStorable(expression: Expression, scope: CoreScope): CoreValue {
  return unify([compileExpression(expression, scope)], 'IS NULL')[0]
}

/** An alias wins over a column in HAVING and ORDER BY, and loses in GROUP BY. Other clauses do not know it. */
function compileColumn({ path }: ExpressionOf<'column'>, scope: CoreScope): CoreValue {
  const aliased = path.length === 1 && scope.stage !== undefined ? scope.aliases?.get(path[0]) : undefined
  const column = aliased !== undefined && scope.stage === 'output' ? undefined : findColumn(scope, path)
  if (column !== undefined) return column
  if (aliased !== undefined) return compileExpression(aliased, { ...scope, stage: undefined })
  const alike = scope.columns.find(({ name }) => name.toLowerCase() === path.at(-1)!.toLowerCase())
  const advice = alike ? `write "${alike.name}" in double quotes` : 'SHOW COLUMNS FROM lists the columns of a table'
  throw placedError('42703', `column "${path.join('.')}" does not exist: ${advice}`)
}

function compileSubquery(query: Query, scope: CoreScope): { sql: string; column: CoreValue } {
  const { sql, columns } = scope.statement.compileQuery(query, scope)
  if (columns.length !== 1) throw placedError('42601', 'a subquery must return only one column')
  return { sql, column: columns[0] }
}

function shapeOf({ name, modifiers, isArray }: TypeName): CoreShape {
  const [precision, scale = precision === undefined ? DEFAULT_SCALE : 0] = modifiers
  if (name === 'numeric' && !isArray && scale >= 0 && scale <= 22) return { type: 'decimal', scale }
  const type = CAST_TYPES.get(name)
  if (type !== undefined && !isArray && (modifiers.length === 0 || name === 'bpchar')) return { type }
  throw unsupported(`a cast to ${name}${modifiers.length > 0 ? `(${modifiers})` : ''}${isArray ? '[]' : ''}`)
}

function compileCall(call: FunctionCall, scope: CoreScope): CoreValue {
  const { name, operands, over } = call
  if (call.operandNames?.some((each) => each !== null)) throw unsupported(`${name} with named operands`)
  if (name === 'timezone' && operands.length === 2) {
    const [zone, time] = compileAll(operands, scope)
    return {
      ...castValue(time, { type: 'time', zone: parseZone(requireString(zone, 'a time zone')) }),
      role: time.role,
    }
  }
  if (name === 'locf' || name === 'interpolate') {
    const [inner] = operands
    if (
      scope.filled === undefined ||
      operands.length !== 1 ||
      inner.kind !== 'call' ||
      inner.over ||
      !FUNCTIONS.aggregate.has(inner.name)
    )
      throw unsupported(`${name} of anything but an aggregate in a SELECT that groups by date_bin_gapfill`)
    return scope.filled.addAggregate(compileAggregate(inner, scope), name)
  }
  if (over !== undefined || !FUNCTIONS.aggregate.has(name)) return invoke(call, scope)
  const value = compileAggregate(call, scope)
  return scope.filled?.addAggregate(value, name === 'count' ? 'zero' : 'null') ?? value
}

/** Its operands are the rows before grouping. */
function compileAggregate(call: FunctionCall, outer: CoreScope): CoreValue {
  const scope = { ...outer, stage: undefined, filled: undefined }
  const { at, name, operands, order = [], filter } = call
  if (name === 'approx_percentile_cont' && call.isWithinGroup && order.length === 1 && !order[0].isDescending)
    return invoke({ kind: 'call', at, name, filter, operands: [order[0].expression, ...operands] }, scope)
  if (name !== 'first_value' && name !== 'last_value') return invoke(call, scope)
  if (order.length === 0) throw unsupported(`${name} without an order`, `write ${name}(x ORDER BY time)`)
  if (!call.ignoresNulls || operands.length !== 1) return invoke(call, scope)
  const known: Expression = { kind: 'test', at, operand: operands[0], value: 'NULL', isNegated: true }
  return invoke(
    { ...call, ignoresNulls: false, filter: { kind: 'logic', at, name: 'AND', operands: [known, filter ?? known] } },
    scope,
  )
}

function invoke(call: FunctionCall, scope: CoreScope): CoreValue {
  const { isDistinct, order = [], filter, over, ignoresNulls, isWithinGroup } = call
  const name = call.name === 'date_bin_gapfill' && scope.filled !== undefined ? 'date_bin' : call.name
  const signatures =
    (over === undefined ? FUNCTIONS.scalar : FUNCTIONS.window).get(name) ?? FUNCTIONS.aggregate.get(name)
  if (signatures === undefined) {
    const isMisplaced = name === 'date_bin_gapfill' || Object.values(FUNCTIONS).some((table) => table.has(name))
    throw unsupported(`the function ${name}${isMisplaced ? ' at this place' : ''}`)
  }
  const clause =
    (isWithinGroup && 'WITHIN GROUP') ||
    (isDistinct && !/^(count|sum|avg|min|max)$/.test(name) && 'DISTINCT') ||
    (order.length > 0 && (over !== undefined || !/^(first|last)_value$/.test(name)) && 'ORDER BY') ||
    (ignoresNulls && !/^(first_value|last_value|lag|lead)$/.test(name) && 'IGNORE NULLS') ||
    (filter && !FUNCTIONS.aggregate.has(name) && 'FILTER')
  if (clause) throw unsupported(`${name} with ${clause}`)
  const aggregate = (duckdbName: string, ...operands: string[]) => printAggregate(duckdbName, operands, call, scope)
  return applyFunction(name, signatures, compileAll(call.operands, scope), { nowNs: scope.statement.nowNs, aggregate })
}
