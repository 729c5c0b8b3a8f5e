/**
 * The functions that a user's statement may call. test/golden/sql/functions.txt has the decision for each function of the installed
 * DuckDB, so that an upgrade cannot add one unseen.
 */

/** All others read files, catalogs or settings, or run a string as a statement. */
const TABLE_FUNCTIONS: ReadonlySet<string> = new Set(['range', 'generate_series', 'unnest', 'json_each', 'json_tree'])

/** These read or change the state of DuckDB, parse or plan a string as a statement, forge an aggregate's state, or cannot be interrupted. */
const REFUSED: ReadonlySet<string> = new Set([
  'currval',
  'duckdb_format_sql',
  'format_type',
  'get_block_size',
  'getvariable',
  'in_search_path',
  'index_key',
  'json_deserialize_sql',
  'json_serialize_plan',
  'json_serialize_sql',
  'nextval',
  'parse_duckdb_log_message',
  'setseed',
  'setval',
  'sleep_ms',
  'stats',
  'to_aggregate_state',
  'txid_current',
  'vector_type',
  'write_log',
])

const REFUSED_FAMILIES = /^(__|pg_(?!typeof$|size_pretty$)|has_\w+_privilege$|current_(?!date$|localtime))/

/** `name` is in lower case. */
export function isAllowedFunction(name: string, place: 'table' | 'value'): boolean {
  return place === 'table' ? TABLE_FUNCTIONS.has(name) : !REFUSED.has(name) && !REFUSED_FAMILIES.test(name)
}
