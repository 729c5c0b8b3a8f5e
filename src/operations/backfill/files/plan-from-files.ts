/** Makes the plan of a database from its metadata and the surveys of its shards. Pure. */

import { formatBytes, formatCount } from '../../../client/text/format-number.ts'
import { toDuration } from '../../../client/text/parse-duration.ts'
import { SERIES_LIMITS } from '../../../config/option-table.ts'
import { type FieldType, formatGoDuration, type TimeRange } from '../../../engine/index.ts'
import type { InfluxDatabase, InfluxFiles, InfluxPolicy, InfluxShard } from '../../influx-files/influx-files.ts'
import { SAMPLE_STEP, type ShardSurvey, type SurveyedMeasurement } from '../../influx-files/shard.ts'
import { inOrder } from '../../rows/list-tables.ts'
import { clipRanges, joinOverlapping, keptSinceNs } from '../../rows/time-ranges.ts'
import {
  type BackfillPlan,
  type FileChoices,
  type PlannedMeasurement,
  passwordDigestOf,
  plannedLimits,
} from '../backfill-plan.ts'
import { chooseMeasurements, type DiscoverOptions, planOfPoints, resampleWarnings } from '../discover-source.ts'
import { guessShardDuration } from './guess-shard-duration.ts'

/** A shard with points in the window of the plan. */
export interface SurveyedShard {
  readonly policy: InfluxPolicy
  readonly shard: InfluxShard
  /** Its time inside the window. */
  readonly range: TimeRange
  readonly survey: ShardSurvey
}

export interface SurveyedDatabase {
  readonly files: InfluxFiles
  readonly choices: FileChoices
  readonly database: InfluxDatabase
  /** Those that the user chose. */
  readonly policies: readonly InfluxPolicy[]
  readonly shards: readonly SurveyedShard[]
  /** The surveys of all shards of these policies, also of those without points in the window. */
  readonly surveys: ReadonlyMap<InfluxShard, ShardSurvey>
  readonly nowNs: bigint
}

/** Whether influxd would drop the shard: its whole time is older than the duration of its policy. */
export function isExpired({ policy, shard }: SurveyedShard, nowNs: bigint): boolean {
  return policy.durationNs > 0n && shard.range !== null && shard.range.endNs <= nowNs - policy.durationNs
}

export function planFromFiles(surveyed: SurveyedDatabase, options: DiscoverOptions): BackfillPlan {
  const { files, choices, database, nowNs } = surveyed
  const { path, ...otherChoices } = choices
  const shards = surveyed.shards.filter((shard) => choices.isExpiredKept || !isExpired(shard, nowNs))
  const shardsOf = (policy: InfluxPolicy) => shards.filter((shard) => shard.policy === policy)
  const guesses = new Map(
    surveyed.policies
      .filter(({ isGuessed }) => isGuessed)
      .map((policy) => [
        policy,
        guessShardDuration(policy.shards.flatMap((shard) => surveyed.surveys.get(shard) ?? [])),
      ]),
  )
  const policies = surveyed.policies.map((policy) => ({
    name: policy.name,
    duration: formatGoDuration(isMadeEndless(policy, surveyed) ? 0n : policy.durationNs),
    shardGroupDuration: formatGoDuration(guesses.get(policy) ?? policy.shardDurationNs),
    ...plannedLimits(formatGoDuration(policy.futureLimitNs ?? 0n), formatGoDuration(policy.pastLimitNs ?? 0n)),
    isDefault: policy.name === database.defaultPolicy,
    ...(policy.alias && { alias: policy.alias }),
    ...(policy.description && { description: policy.description }),
    ranges: joinOverlapping(shardsOf(policy).map(({ range }) => range)).map(({ startNs, endNs }) => ({
      startNs: `${startNs}`,
      endNs: `${endNs}`,
    })),
  }))
  const found = surveyed.policies.flatMap((policy) => measurementsOf(policy, shardsOf(policy)))
  const measurements = chooseMeasurements(found, options)
  const facts = {
    kind: files.kind,
    shardCount: shards.length,
    byteCount: shards.reduce((sum, { shard }) => sum + shard.byteCount, 0),
    walOnlyShardCount: shards.filter(({ shard }) => shard.hasOnlyWal).length,
    ...(files.version2 && { tokenCount: files.version2.tokens.length, taskCount: files.version2.tasks.length }),
  }
  return {
    ...planOfPoints(path, policies, measurements, options),
    source: {
      url: path,
      version: files.version2 ? '2.x' : '1.x',
      database: database.name,
      files: { ...otherChoices, ...facts },
    },
    continuousQueries: database.continuousQueries,
    users: files.users.map(({ name, isAdmin, privileges, passwordHash }) => ({
      name,
      isAdmin,
      privilege: privileges.get(database.name) ?? null,
      passwordDigest: passwordDigestOf(passwordHash),
    })),
    subscriptions: surveyed.policies.flatMap(({ subscriptions }) => subscriptions.map(({ name }) => name)),
    warnings: [
      ...files.warnings,
      ...surveyed.policies.flatMap((policy) => expiryWarnings(policy, surveyed)),
      ...[...guesses].flatMap(([policy, guessNs]) => guessWarnings(database.name, policy, guessNs)),
      ...limitWarnings(database.name, shards, new Set(measurements.map(({ name }) => name))),
      ...resampleWarnings(database.continuousQueries),
    ],
  }
}

/** The time of the shard inside the window; none when it has no points there. */
export function rangesOfShard({ range }: InfluxShard, { times }: ShardSurvey, window: TimeRange): TimeRange[] {
  if (times === null) return []
  const filled = { startNs: BigInt(times.firstNs), endNs: BigInt(times.lastNs) + 1n }
  if (clipRanges([filled], window).length === 0) return []
  // influxd accepts points outside a group that TRUNCATE SHARDS or a restore has changed.
  return clipRanges(joinOverlapping(range === null ? [filled] : [range, filled]), window)
}

function isMadeEndless(policy: InfluxPolicy, { choices, shards, nowNs }: SurveyedDatabase): boolean {
  if (!choices.isExpiredKept || policy.durationNs === 0n) return false
  const oldestNs = keptSinceNs(Number(policy.durationNs / 1_000_000n), Number(nowNs / 1_000_000n))
  return shards.some((shard) => shard.policy === policy && BigInt(shard.survey.times!.firstNs) < oldestNs)
}

function expiryWarnings(policy: InfluxPolicy, surveyed: SurveyedDatabase): string[] {
  const place = `${surveyed.database.name}.${policy.name}`
  const duration = toDuration(formatGoDuration(policy.durationNs))
  if (isMadeEndless(policy, surveyed)) {
    return [
      `${place} has points older than its duration of ${duration}, so the copy of the policy keeps points forever`,
    ]
  }
  const expired = surveyed.shards.filter((shard) => shard.policy === policy && isExpired(shard, surveyed.nowNs))
  if (expired.length === 0) return []
  const size = formatBytes(expired.reduce((sum, { shard }) => sum + shard.byteCount, 0))
  const subject =
    expired.length === 1 ? `1 shard of ${place} (${size}) is` : `${expired.length} shards of ${place} (${size}) are`
  return [
    `${subject} past the duration of ${duration} and left out; --keep-expired copies all points and gives the policy an infinite duration`,
  ]
}

function guessWarnings(database: string, policy: InfluxPolicy, guessNs: bigint | null): string[] {
  if (guessNs === policy.shardDurationNs) return []
  const duration = toDuration(formatGoDuration(guessNs ?? policy.shardDurationNs))
  const guess = `meta.db does not have ${database}.${policy.name}, so its shard duration of ${duration} is a guess`
  return [
    guessNs === null
      ? `${guess}. A field has several types in one such shard group, and --on-type-conflict keep rejects all but one. ` +
        'Name the right meta.db with --source-meta, or use --on-type-conflict suffix'
      : `${guess}. It keeps shards apart in which a field has different types`,
  ]
}

function measurementsOf(policy: InfluxPolicy, shards: readonly SurveyedShard[]): PlannedMeasurement[] {
  const found = new Map<string, { tagKeys: Set<string>; types: Map<string, Set<FieldType>> }>()
  for (const { name, tags, fields } of surveyedMeasurements(shards)) {
    const { tagKeys, types } = found.getOrInsertComputed(name, () => ({ tagKeys: new Set<string>(), types: new Map() }))
    for (const { key } of tags) tagKeys.add(key)
    for (const field of fields) types.getOrInsertComputed(field.name, () => new Set<FieldType>()).add(field.type)
  }
  return sortedEntries(found).map(([name, { tagKeys, types }]) => ({
    retentionPolicy: policy.name,
    name,
    tagKeys: [...tagKeys].sort(),
    fields: sortedEntries(types).map(([field, ofField]) => ({ name: field, types: inOrder(ofField) })),
  }))
}

/** A count from a sample is off by about a twentieth at these limits, so the warning begins a little below them. */
const WARNED_SHARE = 0.9

function limitWarnings(database: string, shards: readonly SurveyedShard[], chosen: ReadonlySet<string>): string[] {
  const values = new Map<string, Set<number>>()
  for (const { name, tags } of surveyedMeasurements(shards)) {
    for (const { key, valueSample } of chosen.has(name) ? tags : []) {
      const sample = values.getOrInsertComputed(`the tag ${key} of ${name} in ${database}`, () => new Set())
      for (const hash of valueSample) sample.add(hash)
    }
  }
  const series = new Set(shards.flatMap(({ survey }) => survey.seriesSample))
  return [
    ...limitWarning(database, series, 'series', 'data.max-series-per-database'),
    ...[...values].flatMap(([subject, sample]) => limitWarning(subject, sample, 'values', 'data.max-values-per-tag')),
  ]
}

function limitWarning(
  subject: string,
  sample: ReadonlySet<number>,
  unit: string,
  option: keyof typeof SERIES_LIMITS,
): string[] {
  const [count, limit] = [sample.size * SAMPLE_STEP, SERIES_LIMITS[option]]
  if (count < limit * WARNED_SHARE) return []
  return [
    `${subject} has about ${formatCount(count)} ${unit}, and by default the target rejects more than ${formatCount(limit)}; ` +
      `raise ${option} there, or set it to 0`,
  ]
}

function surveyedMeasurements(shards: readonly SurveyedShard[]): SurveyedMeasurement[] {
  return shards.flatMap(({ survey }) => survey.measurements)
}

function sortedEntries<V>(map: ReadonlyMap<string, V>): [string, V][] {
  return [...map].sort(([a], [b]) => (a < b ? -1 : 1))
}
