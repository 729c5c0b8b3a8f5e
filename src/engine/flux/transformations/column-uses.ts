/** Reads from the text of a `map` what it does with the columns. A rollup may widen windows only if nothing calculates with their values. */

import type { Callable } from '../evaluate/value.js'
import type { Transformation } from '../streams/stream.js'
import { childrenOf, type Expression, isName, propertyOf } from '../syntax/ast.js'

const CASTS = ['bool', 'float', 'int', 'string', 'uint']

export function columnUsesOf({ closure }: Callable): Pick<Transformation, 'calculatesWith' | 'movesColumns'> {
  if (closure === undefined) return { calculatesWith: ['_value'] }
  const { body, result } = closure.node
  if (body.length > 0 || result.kind !== 'record') return { calculatesWith: columnsIn(closure.node) }
  const { base, properties } = result
  const computed = properties.map(({ value }) => value).filter((value) => copiedColumn(value) === null)
  if (base !== null && !isName(base, 'r')) computed.push(base)
  return {
    calculatesWith: computed.flatMap(columnsIn),
    movesColumns: properties.some(({ name, value }) => (copiedColumn(value) ?? name) !== name),
  }
}

/** Returns `x` for `r.x` and for `float(v: r.x)`, else null. */
function copiedColumn(node: Expression): string | null {
  if (node.kind !== 'call') return propertyOf(node, 'r')
  const isCast = CASTS.some((name) => isName(node.callee, name)) && node.properties.length === 1
  return isCast ? copiedColumn(node.properties[0].value) : null
}

/** A use of the whole record counts as one of `_value`. */
function columnsIn(node: Expression): string[] {
  const name = isName(node, 'r') ? '_value' : propertyOf(node, 'r')
  return name === null ? childrenOf(node).flatMap(columnsIn) : [name]
}
