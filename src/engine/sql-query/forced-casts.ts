/**
 * Some functions and clauses make DuckDB convert a value to the type of another one. Such a cast is not in the text, so narrow-casts.ts
 * cannot keep it from wrapping around. This file looks for it in the plan of the statement, and refuses it.
 */

import type { SqlParameter } from '../domain/sql-values.js'
import type { Duckdb } from '../duckdb/duckdb.js'
import { literalOf, readStrings } from '../duckdb/user-statement.js'
import { foldCase } from './column-names.js'
import { JSON_TRANSFORM, mayBeNarrowStructure } from './json-structures.js'
import { isNarrowId } from './narrow-casts.js'
import type { TableReading } from './open-tables.js'
import { type CastType, type Expression, parseTree } from './parse-sql.js'
import type { StatementFacts } from './read-statement.js'
import { spliceRelations } from './splice-relations.js'
import { SqlError } from './sql.js'
import { TokenEditor } from './token-editor.js'

const FORCING =
  /^(cast_to_type|replace_type|remap_struct|union_value|histogram(_exact)?|(array_|list_)?(reduce|resize))$/
const SERIALIZE = 'SELECT json_serialize_plan($1::VARCHAR, skip_null := true, skip_empty := true)::VARCHAR'
/** The length of all values that replace parameters. */
const GROWTH_MAX = 2 ** 25

interface BoundExpression {
  readonly expression_class?: string
  readonly name?: string
  readonly return_type?: CastType
  /** Of a constant. */
  readonly value?: { readonly type: CastType }
  readonly child?: BoundExpression
  readonly children?: readonly BoundExpression[]
}

/** Whether the statement needs `refuseForcedCasts`, which plans it a second time. */
export function mayForceCast({ queries, expressions }: StatementFacts): boolean {
  return queries.some(({ type }) => type === 'RECURSIVE_CTE_NODE') || expressions.some(isForcing)
}

function isForcing(node: Expression): boolean {
  const name = foldCase(node.function_name ?? '')
  if (JSON_TRANSFORM.test(name)) return mayBeNarrowStructure(node)
  const hasUnion = node.cast_type !== undefined && typesIn(node.cast_type).some(({ id }) => id === 'UNION')
  return hasUnion || node.default_expr !== undefined || FORCING.test(name)
}

/** `selects` stand for the tables. Throws `SqlError`. A statement that cannot be planned passes, and reports its error when it runs. */
export async function refuseForcedCasts(duckdb: Duckdb, reading: TableReading, selects: string[]): Promise<void> {
  const { request, text, facts, tables, query } = reading
  const editor = new TokenEditor(text, GROWTH_MAX)
  inlineParameters(editor, request.parameters)
  const relations = selects.map((select) => `(${select})`)
  const parameters = [{ type: 'text', text: spliceRelations(text, facts, tables, relations, editor) }] as const
  const [[plan]] = await readStrings(duckdb, { text: SERIALIZE, parameters, nowNs: request.nowNs }, query.ending)
  const tree = parseTree(plan) as { readonly error_type?: string; readonly error_message?: string }
  if (/^(not implemented|serialization)$/.test(tree.error_type ?? ''))
    throw new SqlError('unsupported', '0A000', `the types of this statement cannot be checked: ${tree.error_message}`)
  const pending: unknown[] = [tree]
  for (const node of pending) {
    if (typeof node !== 'object' || node === null) continue
    checkBound(node)
    for (const value of Object.values(node)) pending.push(value)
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

function checkBound({ expression_class: kind, name = '', return_type: to, child }: BoundExpression): void {
  const refuse = (message: string): never => {
    throw new SqlError('invalid', '42804', message)
  }
  const parsed = kind === 'BOUND_FUNCTION' && JSON_TRANSFORM.test(name) && typesIn(to!).find(({ id }) => isNarrowId(id))
  if (parsed) refuse(`${name} could wrap a number around in a ${parsed.id}: write BIGINT in its structure`)
  // `INTERVAL 1 DAY` casts a truncated float, which has no fraction to round.
  const mayRound = kind === 'BOUND_CAST' && !(child?.name === 'trunc' && child.children?.length === 1)
  const from = mayRound ? (child?.return_type ?? child?.value?.type) : undefined
  const forced = from && wrappingType(from, to!)
  if (forced)
    refuse(
      `a float would take the type ${forced} of another value, and could wrap around: cast one of them, so that both have the same type`,
    )
}

/** Returns the narrow integer type that a cast gives to a float, also to one in a list or a member. */
function wrappingType(from: CastType, to: CastType): string | undefined {
  // These may hold a float anywhere.
  const isOpen = from.id === 'VARIANT' || from.type_info?.alias === 'JSON'
  if (isOpen) return typesIn(to).find(({ id }) => isNarrowId(id))?.id
  if (isNarrowId(to.id)) return from.id === 'FLOAT' || from.id === 'DOUBLE' ? to.id : undefined
  const sources = membersOf(from)
  const byName = new Map(sources)
  return membersOf(to)
    .map(([name, member], i) => {
      // Members without names go by their position.
      const source = name === '' || sources[i]?.[0] === '' ? sources[i]?.[1] : byName.get(name)
      return source && wrappingType(source, member)
    })
    .find((id) => id !== undefined)
}

/** The members of a type by name. The item of a list is one without a name. */
function membersOf({ id, type_info: info }: CastType): [string, CastType][] {
  if (info?.child_type !== undefined) return [['', info.child_type]]
  // The first member of a UNION is its tag, and those of a VARIANT are internal.
  const members = id === 'VARIANT' ? [] : (info?.child_types ?? []).slice(id === 'UNION' ? 1 : 0)
  return members.map(({ first = '', second }) => [foldCase(first), second])
}

function typesIn(type: CastType): CastType[] {
  return [type, ...membersOf(type).flatMap(([, member]) => typesIn(member))]
}
