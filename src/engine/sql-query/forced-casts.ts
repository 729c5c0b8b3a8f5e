/**
 * Some functions and clauses make DuckDB convert a value to the type of another one. Such a cast rounds, and narrow-casts.ts cannot keep it
 * from wrapping around, because it is not in the text. So these statements are planned first, and refused if the plan has such a cast.
 * The same check finds a median of decimals, which DuckDB cuts to their scale.
 */

import type { SqlParameter } from '../domain/sql-values.js'
import type { Duckdb } from '../duckdb/duckdb.js'
import { literalOf, readStrings } from '../duckdb/user-statement.js'
import { foldCase } from './column-names.js'
import { mayCallQuantile } from './interpolation.js'
import { JSON_TRANSFORM, mayBeNarrowStructure } from './json-structures.js'
import { findLoss, type PlanNode, typesIn } from './lossy-casts.js'
import type { TableReading } from './open-tables.js'
import { type Expression, nodesOf, parseTree } from './parse-sql.js'
import type { StatementFacts } from './read-statement.js'
import { spliceRelations } from './splice-relations.js'
import { SqlError } from './sql.js'
import { TokenEditor } from './token-editor.js'

const FORCING =
  /^(cast_to_type|replace_type|remap_struct|union_value|histogram(_exact)?|(array_|list_)?(reduce|resize))$/
const SERIALIZE = `SELECT ${['plan', 'sql'].map((what) => `json_serialize_${what}($1::VARCHAR, skip_null := true, skip_empty := true)::VARCHAR`)}`
/** The length of all values that replace parameters. */
const GROWTH_MAX = 2 ** 25

/** Whether the statement needs `refuseForcedCasts`, which plans it a second time. */
export function mayForceCast({ queries, expressions }: StatementFacts): boolean {
  return queries.some(({ type }) => type === 'RECURSIVE_CTE_NODE') || expressions.some(isForcing)
}

function isForcing(node: Expression): boolean {
  const name = foldCase(node.function_name ?? '')
  if (JSON_TRANSFORM.test(name)) return mayBeNarrowStructure(node)
  const hasUnion = node.cast_type !== undefined && typesIn(node.cast_type).some(({ id }) => id === 'UNION')
  return hasUnion || node.default_expr !== undefined || FORCING.test(name) || mayCallQuantile(node)
}

/** `selects` stand for the tables. Throws `SqlError`. A statement that cannot be planned passes, and reports its error when it runs. */
export async function refuseForcedCasts(duckdb: Duckdb, reading: TableReading, selects: string[]): Promise<void> {
  const { request, text, facts, tables, query } = reading
  const editor = new TokenEditor(text, GROWTH_MAX)
  inlineParameters(editor, request.parameters)
  const relations = selects.map((select) => `(${select})`)
  const parameters = [{ type: 'text', text: spliceRelations(text, facts, tables, relations, editor) }] as const
  const [[plan], [statement]] = await readStrings(
    duckdb,
    { text: SERIALIZE, parameters, nowNs: request.nowNs },
    query.ending,
  )
  const tree = parseTree(plan) as { readonly error_type?: string; readonly error_message?: string }
  if (/^(not implemented|serialization)$/.test(tree.error_type ?? ''))
    throw new SqlError('unsupported', '0A000', `the types of this statement cannot be checked: ${tree.error_message}`)
  const casts = nodesOf<Expression>(parseTree(statement)).filter((node) => node.class === 'CAST')
  const written = new Map(casts.map((cast) => [cast.query_location, cast.cast_type!]))
  for (const node of nodesOf<PlanNode>(tree)) {
    const loss = findLoss(node, written)
    if (loss !== undefined) throw new SqlError('invalid', '42804', loss)
  }
}

/** A parameter has no type in a plan, and no place in a tree. It is written as `$2`, as `?2`, or as `?` for the next one. */
function inlineParameters(editor: TokenEditor, parameters: readonly SqlParameter[]): void {
  let number = 0
  for (let at = 0; editor.word(at) !== ''; at++) {
    const [mark, digits] = /^(?:\$(\d+)|\?)$/.exec(editor.word(at)) ?? []
    if (mark === undefined) continue
    editor.requireOffsets()
    const isSplit = mark === '?' && /^\d+$/.test(editor.word(at + 1))
    if (isSplit) editor.replace(at + 1, '')
    number = Number(isSplit ? editor.word(at + 1) : (digits ?? number + 1))
    editor.replace(at, ` ${literalOf(parameters[number - 1] ?? { type: null, text: null })} `)
  }
}
