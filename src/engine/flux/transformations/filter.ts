/** `filter` pushes down the conditions that storage can test, and tests the others itself. */

import { builtin, streamValue } from '../declare/functions.js'
import { callback, choice, tables } from '../declare/parameters.js'
import { closureOf } from '../evaluate/evaluate.js'
import { RowFunction } from '../evaluate/row-function.js'
import type { Callable, Evaluation } from '../evaluate/value.js'
import type { OperatorFactory, Stream } from '../streams/stream.js'
import { conjunctsOf } from '../syntax/ast.js'
import { keepRows } from '../tables/chunks.js'
import type { Work } from '../work.js'
import { timesInFilter } from './column-uses.js'
import { PredicateTranslator } from './translate-predicate.js'

export const filter = builtin(
  'Keeps the rows for which `fn` is true.',
  { tables, fn: callback('r'), onEmpty: choice('drop', 'keep') },
  function* ({ tables, fn, onEmpty }, evaluation) {
    const [input, rest] =
      onEmpty === 'drop' && tables.source !== null ? yield* pushDown(tables, fn, evaluation) : [tables, fn]
    if (rest === null) return streamValue(input)
    const start: OperatorFactory = (memory) => {
      const predicate = new RowFunction(rest, evaluation.state, memory)
      return {
        *add(chunk) {
          const kept = keepRows(chunk, yield* predicate.test(chunk))
          if (kept.rowCount > 0 || onEmpty === 'keep') yield kept
        },
      }
    }
    return streamValue(evaluation.addTransformation([input], { start, times: timesInFilter(rest) }))
  },
)

/** Offers the conjuncts together, and else one by one. Returns the new source, and a function for those that are left. */
function* pushDown(input: Stream, fn: Callable, evaluation: Evaluation): Work<[Stream, Callable | null]> {
  const { graph } = evaluation.state
  const translator = new PredicateTranslator(evaluation)
  const scope = yield* translator.enter(fn, new Map())
  if (scope === null) return [input, fn]
  const { node, scope: outer } = fn.closure!
  const conjuncts = conjunctsOf(node.result)
  const predicates = yield* translator.translateAll(conjuncts, scope)
  const operands = predicates.filter((predicate) => predicate !== null)
  const together =
    operands.length > 1 ? graph.pushDown(input, { kind: 'filter', predicate: { kind: 'and', operands } }) : null
  const left = []
  for (const [i, predicate] of predicates.entries()) {
    const pushed = predicate && (together ?? graph.pushDown(input, { kind: 'filter', predicate }))
    if (pushed === null) left.push(conjuncts[i])
    else input = pushed
    yield null
  }
  return [
    input,
    left.length === 0
      ? null
      : closureOf({ ...node, result: { kind: 'logical', operator: 'and', operands: left, at: node.result.at } }, outer),
  ]
}
