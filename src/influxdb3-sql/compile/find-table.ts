/** The tables of FROM: the measurements, which are in the schema `iox`, and the two tables of `information_schema` that list them. */

import {
  compareBytewise,
  foldCase,
  type ListedTable,
  quoteIdentifier,
  type SqlNames,
  type SqlTable,
} from '../../engine/index.ts'
import { placedError } from '../../typed-sql/placed-error.ts'
import type { FromItem } from '../../typed-sql/syntax/syntax-tree.ts'
import { type CoreType, TYPES, unsupported } from '../types/value.ts'
import type { CoreTable } from './scope.ts'

export interface TableSources {
  readonly measurement: SqlNames['table']
  /** The measurements that the catalog lists. */
  list(): readonly ListedTable[]
  /** SQL for a string of any length. */
  bind(text: string): string
}

const TYPE_OF_COLUMN: Readonly<Record<string, CoreType>> = {
  bool: 'boolean',
  int8: 'integer',
  numeric: 'unsigned',
  float8: 'float',
  text: 'string',
  timestamptz: 'time',
}
const TABLE_NAME = ['table_catalog', 'table_schema', 'table_name']

export function findTable(source: Extract<FromItem, { kind: 'table' | 'function' }>, sources: TableSources): CoreTable {
  if (source.kind === 'function') {
    const advice = { last_cache: 'write selector_last', distinct_cache: 'write SELECT DISTINCT' }[source.call.name]
    throw unsupported(`the table function ${source.call.name}`, typeof advice === 'string' ? advice : undefined)
  }
  const path = source.path.length === 3 && source.path[0] === 'public' ? source.path.slice(1) : source.path
  const schema = path.length === 2 ? path[0] : null
  if (schema === 'system')
    throw unsupported('the schema system', 'SHOW TABLES and SHOW COLUMNS FROM list tables and columns')
  if (schema === 'information_schema') return tableOfCatalog(path[1], sources)
  const { database, retentionPolicy, name, columns } = sources.measurement(schema === 'iox' ? path.slice(1) : path)
  if (name !== path.at(-1))
    throw placedError('42P01', `table "${path.at(-1)}" does not exist: write "${name}" in double quotes`)
  const table = source.alias?.name ?? source.path.join('.')
  return {
    sql: [database, retentionPolicy, name].map(quoteIdentifier).join('.'),
    columns: columnsOf(columns).map(({ name, stored, type, kind }) => ({
      name,
      stored,
      value: (sql) => ({ type, sql, role: kind === 'time' ? 'timestamp' : kind, source: { table, column: name } }),
    })),
  }
}

/** In the order of their bytes. Names are case-sensitive here, so they lose the escapes and the numbers that DuckDB needs. */
function columnsOf(columns: SqlTable['columns']) {
  const folded = new Map(columns.map(({ name }) => [foldCase(name), name]))
  return columns
    .map(({ name: stored, type, kind }) => {
      const base = stored.replace(/~\d+$/, '')
      const written = (folded.get(foldCase(base)) ?? base) === base ? stored : base
      const name = written.replace(/%([01][\da-f]|25|7f)/g, (_, code) => String.fromCharCode(Number.parseInt(code, 16)))
      return { name, stored: kind === 'time' ? '_time_ns' : stored, type: TYPE_OF_COLUMN[type], kind }
    })
    .sort((a, b) => compareBytewise(a.name, b.name))
}

function tableOfCatalog(name: string, { list, bind }: TableSources): CoreTable {
  if (name !== 'tables' && name !== 'columns') throw unsupported(`the table information_schema.${name}`)
  const names = [
    ...TABLE_NAME,
    ...(name === 'tables' ? ['table_type'] : ['column_name', 'ordinal_position', 'is_nullable', 'data_type']),
  ]
  const rows = list().flatMap((table) => {
    if (name === 'tables') return [['public', 'iox', table.name, 'BASE TABLE']]
    return columnsOf(table.columns()).map(({ name, type, kind }, index) => [
      ...['public', 'iox', table.name, name, `${index}`, kind === 'time' ? 'NO' : 'YES'],
      kind === 'tag' ? 'Dictionary(Int32, Utf8)' : TYPES[type][0],
    ])
  })
  const typeOf = (column: string) => (column === 'ordinal_position' ? 'unsigned' : 'string')
  const items = names.map((column, index) => `r[${index + 1}]::${TYPES[typeOf(column)][1]} AS ${column}`)
  return {
    sql: `(SELECT ${items.join(', ')} FROM unnest(from_json(${bind(JSON.stringify(rows))}, '[["VARCHAR"]]')) AS rows(r))`,
    columns: names.map((column) => ({ name: column, stored: column, value: (sql) => ({ type: typeOf(column), sql }) })),
  }
}
