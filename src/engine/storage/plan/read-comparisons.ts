/** Recognizes the conditions that only compare numeric fields with numbers. Statistics can rule those out, and the kernel evaluates them. */

import type { Expr } from '../../influxql/ast.js'
import { operandsOf } from '../../influxql/logic-chain.js'
import { referredField, type ScanField } from '../../query/scan.js'

const OPERATORS = ['=', '!=', '<', '<=', '>', '>='] as const

export interface Comparison {
  readonly op: (typeof OPERATORS)[number]
  /** Index into the request's fields. The field is a float or an integer. */
  readonly field: number
  readonly literal: number
}

/** A comparison with a missing value is false, and never unknown. So AND and OR are those of Boolean logic. */
export type Comparisons = Comparison | { readonly op: 'AND' | 'OR'; readonly operands: readonly Comparisons[] }

/** Each comparison goes through all blocks or rows without a pause. */
export const COMPARISONS_MAX = 16

export function readComparison(expr: Expr, fields: readonly ScanField[]): Comparison | null {
  if (expr.kind !== 'binary') return null
  const { lhs, rhs } = expr
  const op = OPERATORS.find((each) => each === expr.op)
  if (op === undefined || lhs.kind !== 'varref' || (rhs.kind !== 'number' && rhs.kind !== 'integer')) return null
  const field = referredField(fields, lhs)
  const type = fields[field]?.type
  if (type !== 'float' && type !== 'integer') return null
  const literal = Number(rhs.value)
  const isCast = lhs.type !== null && lhs.type !== 'field' && lhs.type !== type
  // Below 2^53, rounding cannot move an integer past the literal.
  return !isCast && Math.abs(literal) < Number.MAX_SAFE_INTEGER ? { op, field, literal } : null
}

/** Returns null if the condition has anything else, or too many comparisons. */
export function readComparisons(filter: Expr, fields: readonly ScanField[]): Comparisons | null {
  let count = 0
  const read = (expr: Expr): Comparisons | null => {
    if (expr.kind === 'paren') return read(expr.expr)
    if (expr.kind !== 'binary' || (expr.op !== 'AND' && expr.op !== 'OR'))
      return ++count > COMPARISONS_MAX ? null : readComparison(expr, fields)
    const operands: Comparisons[] = []
    for (const each of operandsOf(expr, expr.op)) {
      const operand = read(each)
      if (operand === null) return null
      operands.push(operand)
    }
    return { op: expr.op, operands }
  }
  return read(filter)
}

export function comparesField(condition: Comparisons, field: number): boolean {
  return 'operands' in condition
    ? condition.operands.some((each) => comparesField(each, field))
    : condition.field === field
}
