/**
 * The tables of `pg_catalog` and `information_schema`. Each has the columns that clients ask for, which are most of PostgreSQL's.
 * A table without `rows` is always empty: the server has no indexes, constraints, views or functions to list.
 */

import { TYPES } from '../values/types.js'
import { PROCEDURE_KINDS, procedureOf } from './catalog-types.js'
import { KEYWORDS } from './keywords.js'
import { CATALOG_OID, oidOf, type SessionFacts, tableKey, USER_OID } from './session-facts.js'

export interface CatalogDefinition {
  /** `name:type` in the order of a row's values, with a space between two. A name without a type is text. */
  readonly columns: string
  readonly rows?: (facts: SessionFacts) => readonly (readonly unknown[])[]
  /** More columns, as a select list over those above. */
  readonly derived?: string
  /** The columns of the type `regproc`. They have the name of a function. */
  readonly procedures?: readonly string[]
}

function tablesOf(facts: SessionFacts) {
  return [...facts.tables().values()]
}

function columnsOf(facts: SessionFacts) {
  return tablesOf(facts).flatMap((table) =>
    table.columns.map((column, index) => ({ table, number: index + 1, ...column })),
  )
}

const ROLES: CatalogDefinition = {
  columns: 'rolname',
  rows: ({ user }) => [[user]],
  derived: `${USER_OID} AS oid, false rolsuper, true rolinherit, false rolcreaterole, false rolcreatedb, true rolcanlogin,
    false rolreplication, false rolbypassrls, -1 rolconnlimit, NULL::timestamptz rolvaliduntil, NULL::text[] rolconfig`,
}

const TABLE_STATISTICS: CatalogDefinition = {
  columns: 'relid:int schemaname relname n_live_tup:bigint n_dead_tup:bigint',
}

const DESCRIPTIONS: CatalogDefinition = { columns: 'objoid:int classoid:int objsubid:int description' }

/** Clients read these alone, or in inner joins; see always-empty.ts. */
const UNDESCRIBED = `aggregate amop amproc auth_members cast conversion cursors db_role_setting default_acl event_trigger
  foreign_data_wrapper foreign_server foreign_table largeobject_metadata locks opclass operator opfamily partitioned_table policies
  policy prepared_statements publication publication_namespace publication_rel rewrite seclabel sequence sequences shdepend
  statistic statistic_ext stats subscription trigger ts_config ts_dict user_mapping`

export const PG_CATALOG: ReadonlyMap<string, CatalogDefinition> = new Map(
  Object.entries<CatalogDefinition>({
    pg_database: {
      columns: 'oid:int datname',
      rows: ({ databases }) => databases.map((name) => [oidOf(name), name]),
      derived: `${USER_OID} datdba, 6 AS encoding, 'c' datlocprovider, false datistemplate, true datallowconn, -1 datconnlimit,
        0 dattablespace, 'C' datcollate, 'C' datctype, NULL::text daticulocale, NULL::text daticurules, NULL::text datlocale,
        NULL::text[] datacl`,
    },
    pg_namespace: {
      columns: 'oid:int nspname',
      rows: ({ schemas }) => [[CATALOG_OID, 'pg_catalog'], ...schemas.map((name) => [oidOf(name), name])],
      derived: `${USER_OID} nspowner, NULL::text[] nspacl`,
    },
    pg_class: {
      columns: 'oid:int relname relnamespace:int relnatts:smallint',
      rows: (facts) =>
        tablesOf(facts).map((table) => [table.oid, table.name, oidOf(table.retentionPolicy), table.columns.length]),
      derived: `0 reltype, 0 reloftype, ${USER_OID} relowner, 0 relam, 0 relfilenode, 0 reltablespace, 0 relpages, -1::real reltuples,
        0 reltoastrelid, false relhasindex, false relisshared, 'p' relpersistence, 'r' relkind, 0::smallint relchecks, false relhasrules,
        false relhastriggers, false relhassubclass, false relrowsecurity, false relforcerowsecurity, true relispopulated,
        'd' relreplident, false relispartition, NULL::text[] relacl, NULL::text[] reloptions, NULL::text relpartbound,
        ${oidOf('pg_catalog', 'pg_class')} tableoid`,
    },
    pg_attribute: {
      columns: 'attrelid:int attname atttypid:int attlen:smallint attnum:smallint attnotnull:bool',
      rows: (facts) =>
        columnsOf(facts).map(({ table, name, type, number, kind }) => {
          return [table.oid, name, TYPES[type].oid, TYPES[type].byteCount, number, kind === 'time']
        }),
      derived: `-1 attstattarget, 0 attndims, -1 atttypmod, 'p' attstorage, '' attcompression, false atthasdef, '' attidentity,
        '' attgenerated, false attisdropped, true attislocal, 0 attinhcount, 0 attcollation, NULL::text[] attacl,
        NULL::text[] attoptions, NULL::text[] attfdwoptions`,
    },
    pg_type: {
      columns:
        'oid:int typname typlen:smallint typcategory typelem:int typarray:int typinput typoutput typreceive typsend',
      procedures: ['typinput', 'typoutput', 'typreceive', 'typsend'],
      rows: () =>
        Object.entries(TYPES).flatMap(([name, { oid, arrayOid, byteCount, category }]) => [
          [oid, name, byteCount, category, 0, arrayOid, ...PROCEDURE_KINDS.map((kind) => procedureOf(name, kind))],
          [arrayOid, `_${name}`, -1, 'A', oid, 0, ...PROCEDURE_KINDS.map((kind) => procedureOf('array', kind))],
        ]),
      derived: `${CATALOG_OID} typnamespace, ${USER_OID} typowner, 'b' typtype, true typisdefined, ',' typdelim, 0 typrelid,
        false typnotnull, 0 typbasetype, -1 typtypmod, 0 typndims, 0 typcollation, NULL::text typdefault, NULL::text[] typacl`,
    },
    pg_tables: {
      columns: 'schemaname tablename tableowner',
      rows: (facts) => tablesOf(facts).map((table) => [table.retentionPolicy, table.name, facts.user]),
      derived: 'NULL::text AS tablespace, false hasindexes, false hasrules, false hastriggers, false rowsecurity',
    },
    pg_settings: {
      columns: 'name setting',
      rows: ({ settings }) => settings.all(),
      derived: `NULL::text unit, '' short_desc, 'user' context, 'string' vartype, 'session' AS source, NULL::text boot_val`,
    },
    pg_roles: ROLES,
    pg_user: { ...ROLES, columns: 'usename', derived: `${USER_OID} usesysid, false usecreatedb, false usesuper` },
    pg_am: { columns: 'oid:int amname amtype' },
    pg_attrdef: { columns: 'oid:int adrelid:int adnum:smallint adbin' },
    pg_collation: { columns: 'oid:int collname collnamespace:int' },
    pg_constraint: {
      columns:
        'oid:int conname connamespace:int contype conrelid:int contypid:int conindid:int confrelid:int conkey:int[] confkey:int[]',
    },
    pg_depend: { columns: 'classid:int objid:int objsubid:int refclassid:int refobjid:int refobjsubid:int deptype' },
    pg_description: {
      ...DESCRIPTIONS,
      rows: (facts) =>
        columnsOf(facts).map(({ table, number, kind }) => [table.oid, oidOf('pg_catalog', 'pg_class'), number, kind]),
    },
    pg_enum: { columns: 'oid:int enumtypid:int enumsortorder:real enumlabel' },
    pg_extension: { columns: 'oid:int extname extnamespace:int extversion' },
    pg_index: {
      columns: 'indexrelid:int indrelid:int indisunique:bool indisprimary:bool indisvalid:bool indkey:int[]',
    },
    pg_indexes: { columns: 'schemaname tablename indexname tablespace indexdef' },
    pg_inherits: { columns: 'inhrelid:int inhparent:int inhseqno:int' },
    pg_language: { columns: 'oid:int lanname' },
    pg_matviews: { columns: 'schemaname matviewname matviewowner definition' },
    pg_proc: { columns: 'oid:int proname pronamespace:int prokind prorettype:int proargnames:text[]' },
    pg_range: { columns: 'rngtypid:int rngsubtype:int rngmultitypid:int' },
    pg_shdescription: DESCRIPTIONS,
    pg_stat_all_tables: TABLE_STATISTICS,
    pg_stat_user_tables: TABLE_STATISTICS,
    pg_tablespace: { columns: 'oid:int spcname', rows: () => [[0, 'pg_default']] },
    pg_views: { columns: 'schemaname viewname viewowner definition' },
    ...Object.fromEntries(UNDESCRIBED.split(/\s+/).map((name) => [`pg_${name}`, { columns: 'oid:int' }])),
  }),
)

const TABLE_NAME = 'table_catalog table_schema table_name'
const CONSTRAINT_NAME = 'constraint_catalog constraint_schema constraint_name'

export const INFORMATION_SCHEMA: ReadonlyMap<string, CatalogDefinition> = new Map(
  Object.entries<CatalogDefinition>({
    schemata: {
      columns: 'catalog_name schema_name schema_owner',
      rows: ({ database, schemas, user }) => schemas.map((name) => [database, name, user]),
    },
    tables: {
      columns: TABLE_NAME,
      rows: (facts) => tablesOf(facts).map((table) => [facts.database, table.retentionPolicy, table.name]),
      derived: `'BASE TABLE' table_type, 'NO' is_insertable_into, 'NO' is_typed`,
    },
    columns: {
      columns: `${TABLE_NAME} column_name ordinal_position:int is_nullable data_type udt_name`,
      rows: (facts) =>
        columnsOf(facts).map(({ table, name, type, number, kind }) => {
          const isNullable = kind === 'time' ? 'NO' : 'YES'
          return [facts.database, table.retentionPolicy, table.name, name, number, isNullable, TYPES[type].title, type]
        }),
      derived: `NULL::text column_default, NULL::int character_maximum_length, NULL::int character_octet_length,
        CASE udt_name WHEN 'float8' THEN 53 WHEN 'int8' THEN 64 END numeric_precision, CASE udt_name WHEN 'int8' THEN 0 END numeric_scale,
        CASE udt_name WHEN 'timestamptz' THEN 6 END datetime_precision, NULL::text collation_name, NULL::text domain_name,
        table_catalog udt_catalog, 'pg_catalog' udt_schema, 'NO' is_identity, 'NEVER' is_generated, 'NO' is_updatable`,
    },
    views: { columns: `${TABLE_NAME} view_definition` },
    routines: { columns: 'routine_catalog routine_schema routine_name routine_type' },
    sequences: { columns: 'sequence_catalog sequence_schema sequence_name' },
    triggers: { columns: 'trigger_catalog trigger_schema trigger_name' },
    table_constraints: { columns: `${CONSTRAINT_NAME} ${TABLE_NAME} constraint_type` },
    key_column_usage: { columns: `${CONSTRAINT_NAME} ${TABLE_NAME} column_name ordinal_position:int` },
    constraint_column_usage: { columns: `${TABLE_NAME} column_name ${CONSTRAINT_NAME}` },
    referential_constraints: { columns: `${CONSTRAINT_NAME} unique_constraint_name update_rule delete_rule` },
  }),
)

/** Functions whose rows are those of a table. */
export const TABLE_FUNCTIONS: ReadonlyMap<string, CatalogDefinition> = new Map([
  ['pg_show_all_settings', PG_CATALOG.get('pg_settings')!],
  [
    'pg_get_keywords',
    {
      columns: 'word catcode',
      rows: () => Object.entries(KEYWORDS).flatMap(([code, words]) => words.map((word) => [word, code])),
    },
  ],
])

/** `path` has a name, or a schema and a name. A measurement hides the catalog table of its name, unless the path says `pg_catalog`. */
export function findCatalogTable(path: readonly string[], facts: SessionFacts): CatalogDefinition | undefined {
  const [name, schema] = path.toReversed()
  if (schema !== undefined)
    return (schema === 'pg_catalog' ? PG_CATALOG : schema === 'information_schema' ? INFORMATION_SCHEMA : null)?.get(
      name,
    )
  return PG_CATALOG.has(name) && !facts.tables().has(tableKey(facts.schema, name)) ? PG_CATALOG.get(name) : undefined
}

/** The query of a table. `rows`: SQL for the JSON text of its rows. */
export function compileTable({ columns, derived }: CatalogDefinition, rows: string): string {
  const items = columns.split(' ').map((column, index) => {
    const [name, type = 'text'] = column.split(':')
    return `_row[${index + 1}]::${type} AS "${name}"`
  })
  const stored = `SELECT ${items.join(', ')} FROM (SELECT unnest(from_json(${rows}, '[["VARCHAR"]]')) AS _row)`
  return derived === undefined ? stored : `SELECT *, ${derived.replace(/\s+/g, ' ')} FROM (${stored})`
}
