/**
 * Asks the system tables of InfluxDB 3 what it holds. It has no retention policies and no shard groups. So each of its databases
 * becomes a policy, and the plan has the shard groups that the target will create.
 */

import { ClientError } from '../../../client/client-error.ts'
import type { AnswerRow } from '../../../client/run-statement.ts'
import {
  DAY_NS,
  earlier,
  type FieldType,
  HOUR_NS,
  later,
  pushAll,
  quoteSqlString,
  type TimeRange,
} from '../../../engine/client.ts'
import { ALL_TIME, formatGoDuration, shardGroupDurationNs, shardGroupOf } from '../../../engine/index.ts'
import { clipRanges, joinOverlapping, subtractRanges } from '../../rows/time-ranges.ts'
import type { BackfillPlan, PlannedMeasurement, PlannedPolicy } from '../backfill-plan.ts'
import {
  chooseMeasurements,
  type DiscoverOptions,
  planOfPoints,
  refuseUnknown,
  refuseUnknownDatabase,
} from '../discover-source.ts'
import { askInParts, askSql, type SqlClient, type SqlPlace } from './query-sql.ts'

/** A database of InfluxDB 3, and its place in a plan. */
export interface DatabaseAsPolicy {
  readonly name: string
  readonly database: string
  readonly retentionPolicy: string
  /** Null: it keeps points forever. */
  readonly retentionNs: bigint | null
}

const INTERNAL = '_internal'
const DEFAULT_POLICY = 'autogen'

/** InfluxDB 3 stores what a client of 1.x writes to a policy in the database `DATABASE/POLICY`. We read such a name the same way. */
export async function listAsPolicies(client: SqlClient): Promise<DatabaseAsPolicy[]> {
  const sql = 'SELECT database_name, retention_period_ns FROM system.databases WHERE NOT deleted ORDER BY database_name'
  const rows = await askSystem({ client, database: INTERNAL }, sql)
  const names = new Set(rows.map((row) => row['database_name']))
  return rows.flatMap(({ database_name, retention_period_ns: retention }) => {
    const name = String(database_name)
    const [database, policy = DEFAULT_POLICY] = name.split('/')
    // `a` and `a/autogen` are two databases there. No name in InfluxDB 3 has a dot, so the second one gets a free name.
    const isTaken = name !== database && policy === DEFAULT_POLICY && names.has(database)
    const retentionPolicy = isTaken ? `${policy}.2` : policy
    const retentionNs = retention === undefined ? null : BigInt(retention!)
    return name === INTERNAL ? [] : { name, database, retentionPolicy, retentionNs }
  })
}

export function databasesOf(all: readonly DatabaseAsPolicy[]): string[] {
  return [...new Set(all.map(({ database }) => database))]
}

export async function discoverInfluxdb3(
  client: SqlClient,
  all: readonly DatabaseAsPolicy[],
  options: DiscoverOptions,
): Promise<BackfillPlan> {
  const { database, retentionPolicies: wanted, window } = options
  refuseUnknownDatabase(client.name, database, databasesOf(all))
  const own = new Map<string, DatabaseAsPolicy | null>([[DEFAULT_POLICY, null]])
  for (const each of all) if (each.database === database) own.set(each.retentionPolicy, each)
  if (options.areNamesChecked) refuseUnknown('retention policy', wanted, [...own.keys()])
  const [policies, measurements, warnings]: [PlannedPolicy[], PlannedMeasurement[], string[]] = [[], [], []]
  for (const [name, stored] of own) {
    if (wanted.length > 0 && !wanted.includes(name)) continue
    const retentionNs = stored?.retentionNs ?? null
    const durationNs = retentionNs === null ? 0n : later(retentionNs, HOUR_NS)
    const groupNs = shardGroupDurationNs(0n, durationNs)
    const place = stored && { client, database: stored.name }
    const tables = place ? await listTables(place, name) : []
    const chosen = chooseMeasurements(tables, { ...options, areNamesChecked: false })
    const groups = place ? await findShardGroups(place, chosen, groupNs, window) : []
    policies.push({
      name,
      duration: formatGoDuration(durationNs),
      shardGroupDuration: formatGoDuration(groupNs),
      isDefault: name === DEFAULT_POLICY,
      ranges: groups.map(({ startNs, endNs }) => ({ startNs: `${startNs}`, endNs: `${endNs}` })),
    })
    pushAll(measurements, tables)
    if (stored) pushAll(warnings, describeChanges(stored, durationNs))
  }
  return { ...planOfPoints(client.name, policies, chooseMeasurements(measurements, options), options), warnings }
}

function describeChanges({ name, database, retentionPolicy, retentionNs }: DatabaseAsPolicy, durationNs: bigint) {
  const texts: string[] = []
  if (retentionNs !== null && retentionNs < durationNs)
    texts.push(`${name} keeps points for ${formatGoDuration(retentionNs)}, but its copy for 1h, which is the minimum`)
  if (retentionPolicy.includes('.'))
    texts.push(`the source has both ${database} and ${name}, so the second becomes ${database}/${retentionPolicy}`)
  return texts
}

/** A dropped table stays in the schema for days, with a date after its name. */
async function listTables(place: SqlPlace, retentionPolicy: string): Promise<PlannedMeasurement[]> {
  const sql = `SELECT table_name FROM system.tables WHERE database_name = ${quoteSqlString(place.database)} AND NOT deleted`
  const names = new Set((await askSystem({ ...place, database: INTERNAL }, sql)).map((row) => row['table_name']))
  return Array.from(await listColumns(place), ([name, columns]) => ({
    retentionPolicy,
    name,
    tagKeys: [...columns.keys()].filter((key) => columns.get(key) === 'tag'),
    fields: [...columns].flatMap(([key, type]) => (type === 'tag' ? [] : { name: key, types: [type] })),
  })).filter(({ name, fields }) => names.has(name) && fields.length > 0)
}

export type TagsAndFields = ReadonlyMap<string, FieldType | 'tag'>

/** The tags and fields of each table, or of one. */
export async function listColumns(place: SqlPlace, table?: string): Promise<Map<string, TagsAndFields>> {
  const only = table === undefined ? '' : ` AND measurement = ${quoteSqlString(table)}`
  const sql = `SELECT measurement, key, data_type FROM system.influxdb_schema WHERE data_type <> 'time'${only} ORDER BY 1, 2`
  const tables = new Map<string, Map<string, FieldType | 'tag'>>()
  for (const { measurement, key, data_type: type } of await askSystem(place, sql)) {
    const kind = type === 'uinteger' ? 'unsigned' : (type as FieldType | 'tag')
    tables.getOrInsertComputed(String(measurement), () => new Map()).set(String(key), kind)
  }
  return tables
}

/**
 * The list of files shows most shard groups at no cost. But a point of any age may be only in the WAL, so each table is also asked
 * about the time outside those groups. These queries touch no file.
 */
async function findShardGroups(
  place: SqlPlace,
  tables: readonly PlannedMeasurement[],
  groupNs: bigint,
  window: TimeRange,
): Promise<TimeRange[]> {
  let groups: TimeRange[] = []
  const add = (rows: readonly AnswerRow[]) => {
    const times = rows.flatMap((row) => Object.values(row))
    groups = joinOverlapping([...groups, ...times.map((time) => shardGroupOf(BigInt(time!), groupNs))])
  }
  // The division rounds towards zero, so the first and the last time of a quotient may be in two groups.
  const edgesOf = (time: string) => `min(${time}) AS first_ns, max(${time}) AS last_ns`
  const byGroup = (time: string) => ` GROUP BY ${time} / ${earlier(groupNs, DAY_NS)}`
  add(await askSystem(place, `SELECT ${edgesOf('min_time')} FROM system.parquet_files${byGroup('min_time')}`))
  const [asked, time] = [clipRanges([ALL_TIME], window), 'CAST(time AS BIGINT)']
  for (const { name: table } of tables) {
    for (const range of subtractRanges(asked, groups))
      add(await askInParts({ ...place, table, range }, edgesOf(time), byGroup(time)))
  }
  return asked.flatMap((range) => clipRanges(groups, range))
}

function askSystem(place: SqlPlace, sql: string): Promise<AnswerRow[]> {
  return askSql(place, sql).catch((cause) => {
    const table = /table 'public\.(system\.\w+)' not found/.exec(cause.message)?.[1]
    if (table === undefined) throw cause
    const hint = 'upgrade InfluxDB 3 there, and run the command again'
    throw new ClientError('rejected', `${place.client.name} lacks ${table}, which a backfill needs`, { hint, cause })
  })
}
