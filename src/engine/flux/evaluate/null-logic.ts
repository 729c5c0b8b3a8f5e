/**
 * Flux has two rules for a null on the left of `and` and `or`. Usually it counts as false. But Flux vectorizes a simple function of
 * `map`, and there a null is unknown, as in SQL.
 *
 *                     usually   in a simple `map`
 *   null and true     false     null
 *   null and null     false     null
 *   null or false     false     null
 */

import { childrenOf, type Expression, isName } from '../syntax/ast.js'
import type { Callable, NullLogic } from './value.js'

const OPERATIONS: readonly Expression['kind'][] = ['literal', 'member', 'unary', 'binary', 'logical', 'if']

/** A function is simple if it only returns a record of operations on `r` and literals, and calls nothing but `float`. */
export function nullLogicOfMap({ closure }: Callable): NullLogic {
  if (closure === undefined || closure.node.body.length > 0) return 'false'
  const { result } = closure.node
  return result.kind === 'record' && childrenOf(result).every(isSimple) ? 'unknown' : 'false'
}

function isSimple(node: Expression): boolean {
  if (node.kind === 'name') return ['r', 'true', 'false'].includes(node.name)
  if (node.kind === 'call') return isName(node.callee, 'float') && node.properties.every(({ value }) => isSimple(value))
  return OPERATIONS.includes(node.kind) && childrenOf(node).every(isSimple)
}
