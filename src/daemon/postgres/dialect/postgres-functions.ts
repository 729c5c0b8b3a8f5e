/**
 * PostgreSQL's functions that DuckDB lacks, or that would describe DuckDB instead of the session. Each returns the SQL that replaces a
 * call. It uses an argument at most once, so that nested calls do not multiply the text.
 */

import { quoteString } from '../../../engine/index.js'
import { PROGRAM_VERSION } from '../../http/versions.js'
import { SERVER_VERSION } from '../session-settings.js'
import { statementError } from '../sql-state.js'
import { isIdentifier, scanTokens } from '../statements/scan-tokens.js'
import { TYPES } from '../values/types.js'
import { PG_CATALOG } from './catalog-tables.js'
import { oidOf, type SessionFacts, tableKey } from './session-facts.js'

export interface Operand {
  readonly sql: string
  /** The value of a string literal or a parameter; null for other expressions. */
  readonly constant: string | null
}

export interface CallContext {
  readonly facts: SessionFacts
  /** Adds a table of `pg_catalog` to the statement, and returns its name. */
  table(name: string): string
}

type Expansion = (operands: readonly Operand[], context: CallContext) => string

/** Names that need quotes: any but plain ones, and the keywords that are likely names of measurements and fields. */
const QUOTED_NAME = `(?s)^(.*[^a-z0-9_].*|[0-9].*|${`all analyze and any array as asc between bigint boolean both by case cast char check column
  constraint create cross default desc distinct do else end except false fetch float for foreign from full grant group having in inner int
  integer interval into is join lambda left like limit natural not null numeric offset on only or order out outer position primary real
  right row select show some table then time timestamp to true union unique user using values when where window with`.replace(
  /\s+/g,
  '|',
)})$`

const quoteIdent = (sql: string) => `regexp_replace(replace(${sql}, '"', '""'), '${QUOTED_NAME}', '"\\1"')`

const TITLE_OF_OID = Object.values(TYPES)
  .map(({ oid, title }) => `WHEN ${oid} THEN '${title}'`)
  .join(' ')

const user: Expansion = (_, { facts }) => quoteString(facts.user)
const database: Expansion = (_, { facts }) => quoteString(facts.database)
const formatType: Expansion = ([oid]) => `CASE ${oid.sql} ${TITLE_OF_OID} END`
/** A user sees only what the user may read, and can change nothing. */
const hasPrivilege: Expansion = (operands) => `regexp_matches(${operands.at(-1)?.sql}, '(?i)select|usage|connect')`

/** These are also written without parentheses. */
export const KEYWORD_FUNCTIONS: Readonly<Record<string, Expansion>> = {
  current_user: user,
  current_role: user,
  session_user: user,
  current_catalog: database,
  current_schema: (_, { facts }) => quoteString(facts.schema),
}

function each(names: string, expansion: Expansion): Record<string, Expansion> {
  return Object.fromEntries(names.split(/\s+/).map((name) => [name, expansion]))
}

export const FUNCTIONS: ReadonlyMap<string, Expansion> = new Map(
  Object.entries<Expansion>({
    ...KEYWORD_FUNCTIONS,
    version: () => quoteString(`PostgreSQL ${SERVER_VERSION} (HyperbyteDB ${PROGRAM_VERSION})`),
    current_database: database,
    current_schemas: ([hasImplicit], { facts }) => {
      const schema = quoteString(facts.schema)
      return `CASE WHEN ${hasImplicit.sql} THEN ['pg_catalog', ${schema}] ELSE [${schema}] END`
    },
    current_setting: ([name, mayLack], { facts }) => {
      const value = facts.settings.get(requireConstant(name).toLowerCase())
      if (value !== undefined) return quoteString(value)
      if (name.constant === null || mayLack?.sql.trim().toLowerCase() === 'true') return 'NULL::text'
      throw statementError('unknownObject', `unrecognized configuration parameter "${name.constant}"`)
    },
    pg_backend_pid: (_, { facts }) => String(facts.processId),
    pg_get_userbyid: user,
    pg_table_is_visible: ([oid], { facts, table }) =>
      `${oid.sql} IN (SELECT oid FROM ${table('pg_class')} WHERE relnamespace = ${oidOf(facts.schema)})`,
    // A computed name that is cast to regclass has no number here.
    col_description: ([oid, number], { table }) =>
      oid.sql.includes('SELECT _name')
        ? 'NULL::text'
        : `SELECT _text FROM (SELECT objoid, objsubid, description FROM ${table('pg_description')}) AS _comments(_oid, _number, _text)
      WHERE _oid = ${oid.sql} AND _number = ${number?.sql}`,
    format_type: formatType,
    to_regclass: ([name], { facts }) => `${findTable(requireConstant(name), facts) ?? 'NULL'}::int`,
    quote_ident: ([name]) => quoteIdent(name.sql),
    parse_ident: ([path]) =>
      `[CASE WHEN part LIKE '"%' THEN replace(part[2:-2], '""', '"') ELSE lower(part) END FOR part IN regexp_extract_all(${path.sql}, '"(?:[^"]|"")*"|[^.]+')]`,
    array_lower: ([list]) => `CASE WHEN len(${list.sql}) > 0 THEN 1 END`,
    array_upper: ([list]) => `nullif(len(${list.sql}), 0)`,
    pg_size_pretty: ([byteCount]) => `format_bytes((${byteCount.sql})::bigint)`,
    ...each('pg_encoding_to_char pg_client_encoding getdatabaseencoding', () => "'UTF8'"),
    ...each('pg_type_is_visible pg_function_is_visible pg_collation_is_visible', () => 'true'),
    ...each('pg_is_in_recovery pg_is_other_temp_schema pg_relation_is_publishable', () => 'false'),
    ...each('pg_my_temp_schema', () => '0'),
    ...each(
      'pg_table_size pg_relation_size pg_total_relation_size pg_indexes_size pg_database_size',
      () => 'NULL::bigint',
    ),
    ...each(
      'has_table_privilege has_schema_privilege has_database_privilege has_column_privilege has_any_column_privilege',
      hasPrivilege,
    ),
    ...each(
      `obj_description shobj_description pg_get_expr pg_get_indexdef pg_get_constraintdef pg_get_viewdef pg_get_partkeydef
      pg_get_serial_sequence pg_tablespace_location pg_advisory_unlock_all`,
      () => 'NULL::text',
    ),
  }),
)

/** Casts to the types of the catalog. A cast of a name gives its number, and a cast of a number gives its name. */
export const CASTS: ReadonlyMap<string, Expansion> = new Map(
  Object.entries<Expansion>({
    oid: ([value]) => `(${value.sql})::bigint`,
    ...each('name char regproc regprocedure regnamespace regrole', ([value]) => `(${value.sql})::text`),
    regtype: (operands, context) => {
      const [{ constant }] = operands
      const type = Object.entries(TYPES).find(([name, { title }]) => constant === name || constant === title)
      return type === undefined ? formatType(operands, context) : String(type[1].oid)
    },
    regclass: ([{ sql, constant }], { facts, table }) => {
      if (constant === null) {
        const names = `SELECT oid AS _oid, relname AS _name FROM ${table('pg_class')}`
        return `SELECT _name FROM (${names}) WHERE _oid = ${sql}`
      }
      const oid = /^\d+$/.test(constant) ? constant : findTable(constant, facts)
      if (oid === undefined) throw statementError('unknownTable', `relation "${constant}" does not exist`)
      return String(oid)
    },
  }),
)

/** `format('%I.%s', a, b)` */
export function expandFormat([pattern, ...values]: readonly Operand[]): string {
  const pieces = (pattern.constant ?? '').split(/(%[sIL%])/).map((piece) => {
    if (!/^%[sIL]$/.test(piece)) return quoteString(piece === '%%' ? '%' : piece)
    const { sql } = values.shift() ?? {}
    if (sql === undefined) throw statementError('invalidParameterValue', 'too few arguments for format()')
    if (piece === '%L') return `coalesce('''' || replace((${sql})::text, '''', '''''') || '''', 'NULL')`
    return piece === '%I' ? quoteIdent(sql) : sql
  })
  return `concat(${pieces.join(', ')})`
}

/** '' for a parameter without a value. */
function requireConstant({ sql, constant }: Operand): string {
  if (constant !== null || /^\$\d+$/.test(sql)) return constant ?? ''
  throw statementError(
    'featureNotSupported',
    'the name of a setting or table must be a string literal or a parameter here',
  )
}

function findTable(path: string, facts: SessionFacts): number | undefined {
  const [name = '', schema = facts.schema] = scanTokens(path)
    .filter(isIdentifier)
    .map(({ value }) => value)
    .reverse()
  const table = facts.tables().get(tableKey(schema, name))
  return table?.oid ?? (PG_CATALOG.has(name) ? oidOf('pg_catalog', name) : undefined)
}
