/**
 * DuckDB interpolates exact numbers badly. The median of decimals keeps their scale, so that of 0.1 and 0.2 is 0.1. `fill` wraps around
 * between falling unsigned integers, and extrapolates falling integers, decimals and times wrongly. Floats have none of these faults.
 */

import { foldCase } from './column-names.js'
import type { Expression } from './parse-sql.js'
import type { TokenEditor } from './token-editor.js'

const QUANTILE = /^(quantile_cont|(list_)?(median|mad))$/
/** These take a list and the name of an aggregate. */
const LIST_AGGREGATE = /^(aggregate|(list|array)_aggr(egate)?)$/

/** Whether the function may return a value between two of its inputs, in their type. */
export function isContinuousQuantile(name: string): boolean {
  return QUANTILE.test(foldCase(name))
}

/** Returns `sum` for `list_aggregate(l, 'sum')`, null if that name is no literal, and undefined for any other function. */
export function aggregateOfList({ function_name: name = '', children = [] }: Expression): string | null | undefined {
  if (!LIST_AGGREGATE.test(foldCase(name))) return undefined
  // In `l.list_aggregate('sum')`, the parser takes the list for a schema.
  const aggregate = (children[1] ?? children[0])?.value
  return aggregate?.type.id === 'VARCHAR' ? String(aggregate.value) : null
}

export function mayCallQuantile(call: Expression): boolean {
  const aggregate = aggregateOfList(call)
  return aggregate === null || isContinuousQuantile(aggregate ?? call.function_name ?? '')
}

/** Turns `fill(v ORDER BY t)` into `fill(CAST(v AS DOUBLE) ORDER BY t)`. Throws `SqlError`. */
export function widenFill(editor: TokenEditor, fill: Expression): void {
  if (fill.children?.length !== 1) return
  editor.requireOffsets()
  let open = editor.indexOf(fill) + 1
  while (editor.word(open) === '.') open += 2
  let end = open + 1
  // A bracket is skipped with its content.
  while (end < editor.partnerOf(open) && !beginsClause(editor, end)) end = Math.max(end, editor.partnerOf(end)) + 1
  editor.replace(open, '(CAST(')
  editor.prepend(end, fill, ' AS DOUBLE) ')
}

function beginsClause(editor: TokenEditor, at: number): boolean {
  return /^(order by|(ignore|respect) nulls)$/.test(`${editor.word(at)} ${editor.word(at + 1)}`)
}
