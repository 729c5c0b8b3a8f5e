/** The options of a backfill, with their defaults. Its plan, its verification and a dump take parts of them. */

import type { HttpClient } from '../../client/http-client.ts'
import type { Target } from '../../client/target.ts'
import { ALL_TIME } from '../../engine/client.ts'
import type { TimeRange } from '../../engine/index.ts'
import type { PolicyTable } from '../copy/batch.ts'
import type { ProgressSink } from '../progress.ts'
import { RateLimiter, SYSTEM_CLOCK } from '../rate-limiter.ts'
import type { RejectedLines } from '../rejected-lines.ts'
import type { BackfillPlan } from './backfill-plan.ts'
import type { BackfillSource } from './backfill-source.ts'
import type { QuietHours } from './quiet-hours.ts'
import type { TypeChoice } from './settle-types.ts'
import { SourceGuard } from './source-guard.ts'
import type { StateDirectory } from './state-directory.ts'

export interface BackfillContext {
  readonly reporter: ProgressSink & { note(message: string): void }
  readonly rejected: RejectedLines
  readonly signal: AbortSignal
}

/** What is absent here is taken from the plan of an earlier run. */
export interface SourceAddress {
  /** The URL of a server, or the path of InfluxDB's files. */
  readonly address?: string | undefined
  /** Opens a client with the user's login. Only a server needs it. */
  readonly connect?: (url: string) => Promise<HttpClient>
  /** Throws unless the user confirms that this server has loaded all its files. Only InfluxDB 3 needs it. */
  readonly confirmAllFiles?: (name: string) => Promise<void>
  readonly walPath?: string | undefined
  readonly metaPath?: string | undefined
  /** The time stamp of a backup, or `FIRST..LAST`. */
  readonly backup?: string | undefined
  readonly org?: string | undefined
  readonly isExpiredKept?: boolean | undefined
  readonly hasAllShards?: boolean | undefined
}

export interface TargetAddress {
  /** The state directory remembers these two. Both are null for the default server. */
  readonly hosts: readonly string[] | null
  readonly dataDir: string | null
  /** Creates a missing directory. `isBulk`: the caller flushes before it relies on a write, so a directory needs no WAL. */
  readonly open: (how: { readonly isBulk: boolean }) => Promise<Target>
}

/** The part of a database to copy. An empty list means all. */
export interface BackfillScope {
  readonly retentionPolicies: readonly string[]
  readonly measurements: readonly string[]
  readonly window: TimeRange
}

export const WHOLE_DATABASE: BackfillScope = { retentionPolicies: [], measurements: [], window: ALL_TIME }

/** Limits the load on the source. */
export interface ReadingPace {
  readonly jobCount: number
  readonly slicePointCount: number
  readonly valuesPerSecond: number | null
  /** How many times slower than at first the source may become; 0 = no limit. */
  readonly loadMax: number
  readonly quietHours: QuietHours | null
}

export const DEFAULT_PACE: ReadingPace = {
  jobCount: 2,
  slicePointCount: 1_000_000,
  valuesPerSecond: null,
  loadMax: 0,
  quietHours: null,
}

export interface BackfillOptions {
  /** The caller has locked it. */
  readonly state: StateDirectory
  readonly source: SourceAddress
  readonly target: TargetAddress
  /** A plan that the user has saved, and perhaps edited. Only the first run uses it. */
  readonly plan: BackfillPlan | null
  /** Empty: those that the first run has chosen, or else all. */
  readonly databases: readonly string[]
  /** Another name for the copy of a single database. */
  readonly targetDatabase: string | null
  readonly scope: BackfillScope
  readonly pace: ReadingPace
  readonly choice: TypeChoice
  /** Allows a copy from a server to itself, or from HyperbyteDB to InfluxDB. */
  readonly isMixUpAllowed: boolean
  readonly isCompressed: boolean
  readonly areUsersCopied: boolean
  /** Null: as in the last run. */
  readonly areViewsCopied: boolean | null
  /** Here the source's values replace the target's. */
  readonly redo: readonly MeasurementRange[]
  /** Here the target's values stay, if both sides have changed them or the target has lost them. */
  readonly keptOnTarget: readonly MeasurementRange[]
  /** Definitions to copy again although the target has withdrawn them, and those to leave as the target has them, such as `user eva`. */
  readonly recreated: readonly string[]
  readonly leftOut: readonly string[]
  /** Goes on copying new points until the signal ends it. */
  readonly follow: { readonly intervalMs: number; readonly overlapMs: number } | null
  /** A restore copies the points, the tasks and Telegraf's configurations itself. */
  readonly isRestore: boolean
}

/** A time range of a measurement. Without a database and a policy, it means the measurement in each of them. */
export interface MeasurementRange extends TimeRange {
  /** The name on the source. */
  readonly database?: string
  readonly retentionPolicy?: string
  /** '' = all. */
  readonly measurement: string
}

export function namesTable(range: MeasurementRange, database: string, table: PolicyTable): boolean {
  return (
    (range.database ?? database) === database &&
    (range.retentionPolicy ?? table.retentionPolicy) === table.retentionPolicy &&
    [table.measurement, ''].includes(range.measurement)
  )
}

export const DEFAULT_OPTIONS: Omit<BackfillOptions, 'state' | 'source' | 'target'> = {
  plan: null,
  databases: [],
  targetDatabase: null,
  scope: WHOLE_DATABASE,
  pace: DEFAULT_PACE,
  choice: 'fail',
  isMixUpAllowed: false,
  isCompressed: false,
  areUsersCopied: false,
  areViewsCopied: null,
  redo: [],
  keptOnTarget: [],
  recreated: [],
  leftOut: [],
  follow: null,
  isRestore: false,
}

type Probed = Pick<BackfillSource, 'listDatabases'>

export function readingOptions(source: Probed, pace: ReadingPace, context: BackfillContext) {
  const { jobCount, slicePointCount, valuesPerSecond } = pace
  const { reporter: progress, rejected, signal } = context
  const limiter = valuesPerSecond === null ? null : new RateLimiter(valuesPerSecond)
  const guard = guardOf(source, pace, progress)
  return { jobCount, slicePointCount, limiter, guard, progress, signal, rejected }
}

export type ReadingOptions = ReturnType<typeof readingOptions>

/** Without a source, it waits only for the quiet hours. */
export function guardOf(source: Probed | null, { loadMax, quietHours }: ReadingPace, progress: ProgressSink) {
  const probe = async () => void (await source?.listDatabases())
  const onWait = (text: string) => progress.warn(text)
  return new SourceGuard({ probe, loadMax, quietHours, clock: SYSTEM_CLOCK, nowDate: () => new Date(), onWait })
}
