/**
 * Asks an InfluxDB 1.x what it holds: policies and their shard groups, measurements with fields and tags by policy,
 * continuous queries, users and subscriptions. It runs only small statements and reads no rows.
 */

import { ClientError } from '../../client/client-error.js'
import type { AnswerValue } from '../../client/query-answer.js'
import type { Target } from '../../client/target.js'
import { quoteName } from '../../client/text/quote-influxql.js'
import type { FieldType } from '../../engine/index.js'
import { type AnswerRow, ask } from '../ask.js'
import { upsert } from '../upsert.js'
import {
  type BackfillPlan,
  namesDigestOf,
  type PlannedContinuousQuery,
  type PlannedField,
  type PlannedMeasurement,
  type PlannedPolicy,
  type PlannedUser,
  plannedLimits,
} from './backfill-plan.js'
import { clipRanges, type TimeRange } from './time-ranges.js'

export interface DiscoverOptions {
  readonly database: string
  /** Empty = all. */
  readonly retentionPolicies: readonly string[]
  readonly measurements: readonly string[]
  readonly window: TimeRange
  readonly version: string
  readonly nowMs: number
  /** The named policies and measurements must exist. Absent: they may come later. */
  readonly areNamesChecked?: boolean
}

/** Names shown in a message. */
const SHOWN_MAX = 10

/** When shards have different types, a query uses the type that is first here. */
const TYPE_ORDER: readonly FieldType[] = ['float', 'integer', 'unsigned', 'string', 'boolean']

/** All databases except for `_internal`, in which InfluxDB keeps its own statistics. */
export async function listDatabases(source: Target): Promise<string[]> {
  const rows = await ask(source, 'SHOW DATABASES')
  return rows.map(({ values }) => text(values['name'])).filter((name) => name !== '_internal')
}

function someOf(names: readonly string[]): string {
  const more = names.length > SHOWN_MAX ? ` and ${names.length - SHOWN_MAX} more` : ''
  return names.slice(0, SHOWN_MAX).join(', ') + more
}

/** Throws `missing` when the source has no such database. */
export async function discoverSource(source: Target, options: DiscoverOptions): Promise<BackfillPlan> {
  const { database } = options
  refuseUnknownDatabase(source.name, database, await listDatabases(source))
  const policies = await discoverPolicies(source, options)
  const measurements: PlannedMeasurement[] = []
  for (const { name } of policies) measurements.push(...(await discoverMeasurements(source, database, name)))
  const chosenMeasurements = chooseMeasurements(measurements, options)
  const continuousQueries = await discoverContinuousQueries(source, database)
  const warnings = resampleWarnings(continuousQueries)
  return {
    source: { url: source.name, version: options.version, database },
    plannedAt: new Date(options.nowMs).toISOString(),
    policies,
    measurements: chosenMeasurements,
    wantedMeasurements: options.measurements,
    wantedPolicies: options.retentionPolicies,
    window: { startNs: `${options.window.startNs}`, endNs: `${options.window.endNs}` },
    namesDigest: namesDigestOf({ policies, measurements: chosenMeasurements }),
    continuousQueries,
    users: await discoverUsers(source, database, warnings),
    subscriptions: await discoverSubscriptions(source, database, warnings),
    warnings,
    estimatedPointCount: null,
  }
}

export function refuseUnknownDatabase(
  sourceName: string,
  database: string,
  databases: readonly string[],
  hint = databases.length === 0 ? 'it has no database' : `it has ${someOf(databases)}`,
): void {
  if (databases.includes(database)) return
  throw new ClientError('missing', `${sourceName} has no database ${quoteName(database)}`, { hint })
}

export function chooseMeasurements(
  found: readonly PlannedMeasurement[],
  options: DiscoverOptions,
): PlannedMeasurement[] {
  if (options.areNamesChecked) {
    refuseUnknown('measurement', options.measurements, [...new Set(found.map(({ name }) => name))])
  }
  const wanted = new Set(options.measurements)
  return found.filter(({ name }) => wanted.size === 0 || wanted.has(name))
}

export function resampleWarnings(continuousQueries: readonly PlannedContinuousQuery[]): string[] {
  return continuousQueries.flatMap(({ name, text }) => {
    const again = /\bRESAMPLE\b[^(]*?\bFOR\s+(\w+)/i.exec(text)?.[1]
    if (again === undefined) return []
    return (
      `the continuous query ${name} computes the last ${again} again each time (RESAMPLE FOR): the target will replace the copied ` +
      'results of that time, so copy the measurements that it reads as well'
    )
  })
}

export function refuseUnknown(what: string, wanted: readonly string[], existing: readonly string[]): void {
  const unknown = wanted.find((name) => !existing.includes(name))
  if (unknown === undefined) return
  const hint = existing.length === 0 ? 'there is none' : `there are ${someOf(existing)}`
  throw new ClientError('missing', `the source has no ${what} ${quoteName(unknown)}`, { hint })
}

async function discoverPolicies(source: Target, options: DiscoverOptions): Promise<PlannedPolicy[]> {
  const { database, retentionPolicies, window, areNamesChecked } = options
  const rows = await ask(source, `SHOW RETENTION POLICIES ON ${quoteName(database)}`)
  const names = rows.map(({ values }) => text(values['name']))
  if (areNamesChecked) refuseUnknown('retention policy', retentionPolicies, names)
  const groups = await ask(source, 'SHOW SHARD GROUPS')
  return rows
    .map(({ values }) => ({
      name: text(values['name']),
      duration: text(values['duration']),
      shardGroupDuration: text(values['shardGroupDuration']),
      ...plannedLimits(text(values['futureWriteLimit'] ?? '0s'), text(values['pastWriteLimit'] ?? '0s')),
      isDefault: values['default'] === true,
    }))
    .filter(({ name }) => retentionPolicies.length === 0 || retentionPolicies.includes(name))
    .map((policy) => ({ ...policy, ranges: rangesOf(groups, database, policy.name, window) }))
}

function rangesOf(groups: readonly AnswerRow[], database: string, policy: string, window: TimeRange) {
  return shardRanges(groups, { database, policy, window }).map(({ startNs, endNs }) => ({
    startNs: `${startNs}`,
    endNs: `${endNs}`,
  }))
}

export interface ShardPlace {
  readonly database: string
  readonly policy: string
  readonly window: TimeRange
}

/** Times of a policy's shard groups inside the window, ascending; `groups` are the rows of SHOW SHARD GROUPS. */
export function shardRanges(groups: readonly AnswerRow[], { database, policy, window }: ShardPlace): TimeRange[] {
  const ranges = groups
    .filter(({ values }) => values['database'] === database && values['retention_policy'] === policy)
    .map(({ values }) => ({ startNs: parseTime(values['start_time']), endNs: parseTime(values['end_time']) }))
    .sort((a, b) => (a.startNs < b.startNs ? -1 : 1))
  return clipRanges(ranges, window)
}

async function discoverMeasurements(source: Target, database: string, policy: string): Promise<PlannedMeasurement[]> {
  const place = `ON ${quoteName(database)} FROM ${quoteName(policy)}./.*/`
  const fields = new Map<string, Map<string, Set<FieldType>>>()
  for (const { series, values } of await ask(source, `SHOW FIELD KEYS ${place}`)) {
    const byName = upsert(fields, series, () => new Map<string, Set<FieldType>>())
    upsert(byName, text(values['fieldKey']), () => new Set<FieldType>()).add(text(values['fieldType']) as FieldType)
  }
  const tagKeys = new Map<string, string[]>()
  for (const { series, values } of await ask(source, `SHOW TAG KEYS ${place}`)) {
    upsert(tagKeys, series, () => []).push(text(values['tagKey']))
  }
  return [...fields].map(([name, byName]) => ({
    retentionPolicy: policy,
    name,
    tagKeys: tagKeys.get(name) ?? [],
    fields: [...byName].map(([field, types]): PlannedField => ({ name: field, types: inOrder(types) })),
  }))
}

async function discoverContinuousQueries(source: Target, database: string): Promise<PlannedContinuousQuery[]> {
  const rows = await ask(source, 'SHOW CONTINUOUS QUERIES')
  return rows
    .filter(({ series }) => series === database)
    .map(({ values }) => ({ name: text(values['name']), text: text(values['query']) }))
}

async function discoverUsers(source: Target, database: string, warnings: string[]): Promise<PlannedUser[]> {
  try {
    const users: PlannedUser[] = []
    for (const { values } of await ask(source, 'SHOW USERS')) {
      const name = text(values['user'])
      const grants = await ask(source, `SHOW GRANTS FOR ${quoteName(name)}`)
      const grant = grants.find((row) => row.values['database'] === database)
      users.push({ name, isAdmin: values['admin'] === true, privilege: grant ? text(grant.values['privilege']) : null })
    }
    return users
  } catch (error) {
    return warnInstead(error, 'users', warnings)
  }
}

async function discoverSubscriptions(source: Target, database: string, warnings: string[]): Promise<string[]> {
  try {
    const rows = await ask(source, 'SHOW SUBSCRIPTIONS')
    return rows.filter(({ series }) => series === database).map(({ values }) => text(values['name']))
  } catch (error) {
    return warnInstead(error, 'subscriptions', warnings)
  }
}

/** A user who may read the data may lack the right to list these, so a refusal is only a warning. */
function warnInstead(error: unknown, what: string, warnings: string[]): [] {
  if (!(error instanceof ClientError)) throw error
  warnings.push(`cannot list ${what}: ${error.message}`)
  return []
}

export function inOrder(types: ReadonlySet<FieldType>): FieldType[] {
  return TYPE_ORDER.filter((type) => types.has(type))
}

function text(value: AnswerValue | undefined): string {
  return String(value ?? '')
}

/** Parses `2023-11-13T00:00:00Z`. The year may be negative: a shard group of infinite length begins that early. */
export function parseTime(value: AnswerValue | undefined): bigint {
  const match = /^(-?\d+)-(\d\d)-(\d\d)T(\d\d):(\d\d):(\d\d)(?:\.(\d+))?Z$/.exec(text(value))
  if (match === null) throw new ClientError('unexpected', `"${value}" is not a time`)
  const [, year, month, day, hour, minute, second, fraction = ''] = match
  const date = new Date(0)
  date.setUTCFullYear(Number(year), Number(month) - 1, Number(day))
  date.setUTCHours(Number(hour), Number(minute), Number(second))
  return BigInt(date.getTime()) * 1_000_000n + BigInt(fraction.padEnd(9, '0').slice(0, 9))
}
