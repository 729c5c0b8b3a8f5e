/**
 * Applies a function from the tables, whose form `typed-sql/overloads.ts` describes. The first signature that fits counts.
 * A parameter is a type, or `number`, `whole` or `any`. A `number` becomes a Float64, and a `whole` an Int64. The result `same` has the
 * shape of the first operand.
 */

import { fitsOverload, parameterAt, type TypedOverload } from '../../typed-sql/overloads.ts'
import { fill } from '../../typed-sql/sql-template.ts'
import { castValue } from '../types/cast-value.ts'
import {
  type CoreType,
  type CoreValue,
  computed,
  isInteger,
  isNumber,
  TYPES,
  titleOf,
  unsupported,
} from '../types/value.ts'

export interface CoreInvocation {
  readonly nowNs: bigint
  /** SQL for a call of DuckDB's aggregate or window function, with the clauses of this call. */
  aggregate(name: string, ...operands: readonly string[]): string
}

/** A string that a function returns is SQL of the signature's result type. */
type Translation = string | ((operands: CoreValue[], call: CoreInvocation) => CoreValue | string)
export type CoreFunctions = Readonly<Record<string, Translation>>

export function applyFunction(
  name: string,
  signatures: readonly TypedOverload<Translation>[],
  given: readonly CoreValue[],
  call: CoreInvocation,
): CoreValue {
  const found = signatures.find((each) => fitsOverload(each, given, accepts))
  if (found === undefined) throw unsupported(`the function ${name}(${given.map(titleOf).join(', ')})`)
  const operands = given.map((value, index) => convert(parameterAt(found, index), value))
  const { body, result } = found
  const made = typeof body === 'string' ? fill(body, ...operands.map(({ sql }) => sql)) : body(operands, call)
  if (typeof made !== 'string') return made
  const shape = result === 'same' ? operands[0] : { type: result as CoreType }
  // DuckDB's functions often give another width.
  return computed(shape, isInteger(shape) ? `(${made})::${TYPES[shape.type][1]}` : `(${made})`)
}

function accepts(parameter: string, value: CoreValue): boolean {
  if (parameter === 'any') return value.type !== 'interval' && value.type !== 'selected'
  // Core computes functions of a Float32 with 32 bits.
  if (parameter === 'number') return isNumber(value) && value.type !== 'float32'
  if (parameter === 'whole') return isInteger(value)
  if (parameter === 'time' && value.type === 'date') return true
  return parameter === value.type || (/^(time|interval)$/.test(parameter) && typeof value.constant === 'string')
}

function convert(parameter: string, value: CoreValue): CoreValue {
  if (parameter === 'any' || parameter === value.type) return value
  const type = ({ number: 'float', whole: 'integer' } as const)[parameter] ?? (parameter as CoreType)
  return { ...castValue(value, { type }), ...(parameter === 'whole' && { constant: value.constant }) }
}

/** A body for operands that an entry further down would accept, but translate wrongly. */
export function refused(what: string): Translation {
  return () => {
    throw unsupported(what, 'cast it to DOUBLE')
  }
}
