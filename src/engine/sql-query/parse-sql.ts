/**
 * Parses a statement with DuckDB's own parser. DuckDB returns a tree only for SELECT and its relatives, and that makes SQL read
 * only. The types below have the parts of the tree that we use.
 */

import type { Duckdb } from '../duckdb/duckdb.js'
import { SqlError } from './sql.js'

/** The tree is up to a hundred times as large as the text. */
const TEXT_BYTES_MAX = 256 * 1024

export interface SyntaxNode {
  readonly type: string
  /** In bytes of the text. Above 2⁵³ when the node has no place. */
  readonly query_location?: number
  readonly alias?: string
}

export interface Expression extends SyntaxNode {
  readonly class: string
  readonly children?: readonly Expression[]
  readonly column_names?: readonly string[]
  readonly function_name?: string
  readonly is_operator?: boolean
  readonly filter?: Expression
  readonly order_bys?: { readonly orders?: readonly { readonly expression: Expression }[] }
  /** Of a star. `expr` is the argument of COLUMNS. */
  readonly relation_name?: string
  readonly exclude_list?: readonly string[]
  readonly replace_list?: readonly { readonly key: string }[]
  readonly rename_list?: unknown
  readonly expr?: Expression
  /** Of a function. In `host.upper()` it is the first argument. */
  readonly schema?: string
  /** Of a parameter. */
  readonly identifier?: string
  /** Of a constant. Numbers are strings too. */
  readonly value?: {
    readonly type: { readonly id: string; readonly type_info?: { readonly scale?: number } }
    readonly value?: unknown
  }
  readonly child?: Expression
  readonly cast_type?: CastType
  /** Of a window, and within the parentheses of its function. */
  readonly orders?: readonly { readonly expression: Expression }[]
  readonly arg_orders?: readonly { readonly expression: Expression }[]
  /** Of `lag` and `lead`. */
  readonly default_expr?: Expression
  readonly left?: Expression
  readonly right?: Expression
  readonly input?: Expression
  readonly lower?: Expression
  readonly upper?: Expression
}

export interface CastType {
  readonly id: string
  readonly type_info?: {
    readonly name?: string
    readonly alias?: string
    /** Of a decimal. */
    readonly width?: number
    readonly scale?: number
    /** The type of the items of a list. */
    readonly child_type?: CastType
    /** The names and types of members. */
    readonly child_types?: readonly { readonly first?: string; readonly second: CastType }[]
  }
}

export interface TableRef extends SyntaxNode {
  readonly catalog_name?: string
  readonly schema_name?: string
  readonly table_name?: string
  readonly column_name_alias?: readonly string[]
  readonly sample?: unknown
  readonly at_clause?: unknown
  readonly ref_type?: string
  readonly join_type?: string
  readonly using_columns?: readonly string[]
  readonly left?: TableRef
  readonly right?: TableRef
  readonly function?: Expression
  /** Of PIVOT. */
  readonly aggregates?: readonly Expression[]
  readonly show_type?: string
  readonly query?: QueryNode
}

export interface QueryNode extends SyntaxNode {
  readonly cte_map?: { readonly map?: readonly { readonly key: string; readonly value: unknown }[] }
  readonly cte_name?: string
  /** Of a set operation: it keeps duplicates. */
  readonly setop_all?: boolean
  readonly select_list?: readonly Expression[]
  readonly from_table?: TableRef
  readonly where_clause?: Expression
  readonly sample?: unknown
  readonly group_sets?: unknown
  /** Tells GROUP BY ALL. */
  readonly aggregate_handling?: string
  readonly having?: Expression
  readonly qualify?: Expression
  readonly modifiers?: readonly Modifier[]
}

/** DISTINCT, ORDER BY or LIMIT. */
interface Modifier extends SyntaxNode {
  readonly orders?: readonly { readonly type: string; readonly expression: Expression }[]
  readonly limit?: Expression
  readonly offset?: Expression
}

interface Parsed {
  readonly statements?: readonly { readonly node: QueryNode }[]
  readonly error_type?: string
  readonly error_message?: string
  /** In characters, from 0. */
  readonly position?: string
}

const SERIALIZE = 'SELECT json_serialize_sql(?::VARCHAR, skip_null := true, skip_empty := true)::VARCHAR'

/** JSON.parse would round large integers, and refuse infinity. Inside a JSON string, a backslash precedes each quote. */
const NUMBER_VALUE = /"value":(-?(?:\d[\d.eE+-]*|Infinity|NaN))/g

export async function parseSql(duckdb: Duckdb, text: string): Promise<QueryNode> {
  if (Buffer.byteLength(text) > TEXT_BYTES_MAX) {
    throw new SqlError('invalid', '54000', `the statement is longer than ${TEXT_BYTES_MAX / 1024} KiB`)
  }
  // DuckDB would ignore the rest.
  if (text.includes('\0')) throw new SqlError('invalid', '22021', 'the statement contains a NUL character')
  let json = ''
  for await (const { columns } of duckdb.stream(SERIALIZE, [text], ['string'], null))
    json = columns[0].values[0] as string
  const { statements = [], ...error } = parseTree(json) as Parsed
  if (error.error_type === 'not implemented') throw refusalOf(text)
  if (error.error_message !== undefined) {
    const position = error.position === undefined ? null : Number(error.position) + 1
    throw new SqlError('invalid', '42601', error.error_message, { position })
  }
  if (statements.length !== 1) {
    throw new SqlError('invalid', '42601', `expected one statement, found ${statements.length}`)
  }
  return statements[0].node
}

/** Reads the JSON that DuckDB prints for a statement or a plan. */
export function parseTree(json: string): unknown {
  return JSON.parse(json.replace(NUMBER_VALUE, '"value":"$1"'))
}

function refusalOf(text: string): SqlError {
  if (/^\s*explain\b/i.test(text)) return new SqlError('unsupported', '0A000', 'EXPLAIN is not supported in SQL')
  if (/^\s*(with|select|from|pivot)\b/i.test(text) && /\bpivot\b/i.test(text)) {
    return new SqlError('unsupported', '0A000', "PIVOT needs its values: write ON host IN ('a', 'b')")
  }
  const advice = 'write points to /write, and change the rest with InfluxQL'
  return new SqlError('unsupported', '25006', `SQL is read only and runs SELECT, SHOW TABLES and DESCRIBE: ${advice}`)
}

/** Returns the place of a node as errors report it. */
export function positionOf(text: string, { query_location: offset }: SyntaxNode): number | null {
  if (offset === undefined || !Number.isSafeInteger(offset)) return null
  return [...Buffer.from(text).toString('utf8', 0, offset)].length + 1
}

/** Returns the parts of a name as it is written. */
export function nameOf({ catalog_name, schema_name, table_name }: TableRef): string[] {
  return [catalog_name, schema_name, table_name].filter((part) => part !== undefined)
}

/** The objects of a tree, outermost first. */
export function nodesOf<T>(tree: unknown): T[] {
  const nodes = [tree as object]
  for (const node of nodes)
    for (const value of Object.values(node)) if (typeof value === 'object' && value !== null) nodes.push(value)
  return nodes as T[]
}
