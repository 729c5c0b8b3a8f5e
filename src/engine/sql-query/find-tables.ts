/**
 * The tables that SQL sees: what a name means, and which columns a measurement has. A name matches exactly, or else when only one
 * name is equal without regard to case. A table that the user may not read looks like one that does not exist.
 */

import type { FieldType } from '../domain/field-type.js'
import type { SqlType } from '../domain/sql-values.js'
import type { TableName } from '../domain/table-name.js'
import { ALL_TIME, type TimeRange } from '../domain/time-range.js'
import type { Database } from '../metadata/meta-state.js'
import { nameColumns } from '../parquet/name-columns.js'
import type { Catalog } from '../query/catalog.js'
import { preferred, tableColumns } from '../query/plan/column-kinds.js'
import type { FileColumn } from '../registry/file-entry.js'
import { type SqlAuthorizer, SqlError, type SqlRequest, type SqlTable } from '../sql.js'
import { foldCase, positionOf } from './parse-sql.js'
import type { TableUse } from './read-statement.js'

/** The time in nanoseconds. Like `_series`, the column exists only in statements that name it. */
export const TIME_NS_COLUMN = '_time_ns'

const SQL_TYPE_OF_FIELD = {
  float: 'float8',
  integer: 'int8',
  unsigned: 'numeric',
  string: 'text',
  boolean: 'bool',
} as const satisfies Record<FieldType, SqlType>

export type Policy = Omit<TableName, 'measurement'>

export function readableDatabases(catalog: Catalog, authorizer: SqlAuthorizer | null): Database[] {
  return [...catalog.meta.databases.values()].filter(({ name }) => authorizer?.mayRead(name) ?? true)
}

/** `qualifier` is `[]`, `[policy]`, `[database]` or `[database, policy]`. Returns null when the user can read no such policy. */
export function findPolicy(catalog: Catalog, request: SqlRequest, qualifier: readonly string[]): Policy | null {
  const databases = readableDatabases(catalog, request.authorizer)
  const policyIn = (database: Database | undefined, name: string): Policy | null => {
    const policy = findByName(database?.retentionPolicies ?? [], name || (database?.defaultRetentionPolicy ?? ''))
    return database === undefined || policy === undefined
      ? null
      : { database: database.name, retentionPolicy: policy.name }
  }
  const current = databases.find(({ name }) => name === request.database)
  const [first, second] = qualifier
  if (first === undefined) return policyIn(current, request.retentionPolicy)
  return (
    (second === undefined ? policyIn(current, first) : null) ?? policyIn(findByName(databases, first), second ?? '')
  )
}

/** Needs only the metadata that all nodes of a cluster agree on. Throws `SqlError`. */
export function requirePolicy(catalog: Catalog, request: SqlRequest, use: TableUse): Policy {
  const policy = findPolicy(catalog, request, use.name.slice(0, -1))
  if (policy === null) throw noSuchTable(request, use)
  return policy
}

/** Throws `SqlError`. */
export function requireTable(catalog: Catalog, request: SqlRequest, use: TableUse): TableName {
  const policy = requirePolicy(catalog, request, use)
  const written = use.name[use.name.length - 1]
  if (exists(catalog, { measurement: written, ...policy })) return { measurement: written, ...policy }
  const found = findByName(
    measurementsIn(catalog, policy).map((name) => ({ name })),
    written,
  )
  if (found === undefined) throw noSuchTable(request, use)
  return { measurement: found.name, ...policy }
}

export function measurementsIn(catalog: Catalog, policy: Policy): string[] {
  const names = catalog.measurementsOf(policy.database, policy.retentionPolicy)
  return names.filter((measurement) => exists(catalog, { measurement, ...policy }))
}

/** Returns the tags and fields of all times, so that names do not depend on `range`. A field has the type that InfluxQL gives it there. */
export function columnsOf(catalog: Catalog, table: TableName, range: TimeRange = ALL_TIME): FileColumn[] {
  const { fieldTypes, tagKeys } = tableColumns(catalog, table, ALL_TIME)
  const typesInRange = catalog.fieldTypes(table, range)
  const fields = [...fieldTypes]
    .map(([name, types]) => ({ name, type: preferred(undefined, typesInRange.get(name) ?? types) ?? 'float' }))
    .sort((a, b) => (a.name < b.name ? -1 : 1))
  return nameColumns([TIME_NS_COLUMN, ...tagKeys()], fields).slice(1)
}

export function tablesOf(catalog: Catalog, database: string, authorizer: SqlAuthorizer | null): SqlTable[] {
  const policies = authorizer?.mayRead(database) === false ? undefined : catalog.database(database)?.retentionPolicies
  return (policies ?? [])
    .map(({ name }) => name)
    .sort()
    .flatMap((retentionPolicy) =>
      measurementsIn(catalog, { database, retentionPolicy }).map((name): SqlTable => {
        const columns = columnsOf(catalog, { database, retentionPolicy, measurement: name }).map(
          ({ column, type, kind }) => ({ name: column, type: SQL_TYPE_OF_FIELD[type], kind }),
        )
        return { retentionPolicy, name, columns: [{ name: 'time', type: 'timestamptz', kind: 'time' }, ...columns] }
      }),
    )
}

function exists(catalog: Catalog, table: TableName): boolean {
  return tableColumns(catalog, table, ALL_TIME).fieldTypes.size > 0
}

function findByName<T extends { readonly name: string }>(all: Iterable<T>, wanted: string): T | undefined {
  const alike = [...all].filter(({ name }) => foldCase(name) === foldCase(wanted))
  return alike.length === 1 ? alike[0] : alike.find(({ name }) => name === wanted)
}

function noSuchTable({ text, database, authorizer }: SqlRequest, { name, node }: TableUse): SqlError {
  const privilege = authorizer === null ? '' : ', or you lack the READ privilege on its database'
  const advice = database === '' && name.length === 1 ? ': no database is selected' : privilege
  const message = `table "${name.join('.')}" does not exist${advice}`
  return new SqlError('invalid', '42P01', message, { position: positionOf(text, node) })
}
