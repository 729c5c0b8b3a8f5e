/**
 * A materialized view in the metadata: its definition, and the progress that all nodes agree on. Any node adds changed buckets
 * with `wake`. The leader announces its work with `begin`, and takes it off the list with `finish`. A bucket that wakes between
 * these two stays on the list.
 */

import { HyperbyteError } from '../domain/errors.js'
import { ALL_TIME, earlier, intersection, intersects, later, type TimeRange } from '../domain/time-range.js'
import type { ConflictRule } from '../influxql/ast.js'
import {
  addBuckets,
  type BucketList,
  type BucketRun,
  bucketListOf,
  EACH_MEASUREMENT,
  NO_BUCKETS,
  runsOf,
  subtractBuckets,
} from './bucket-list.js'
import { addKept, keptInEachGroup } from './kept-list.js'
import type { Database, MetaState } from './meta-state.js'

/** It does not name the database, so a restore can rename that. */
export interface ViewDefinition {
  readonly name: string
  /** Tells the view from an earlier one of this name. */
  readonly createdNs: bigint
  readonly sourcePolicy: string
  readonly targetPolicy: string
  /** Canonical text without INTO. Its measurements have neither database nor policy. */
  readonly select: string
  readonly keepsNames: boolean
  readonly rollup?: RollupDefinition
  /** What FROZEN BEFORE and KEEP ROWS have said at CREATE. Absent without them, for a rollup, and in a view of a release before 0.6.0. */
  readonly history?: {
    /** The times of missing raw data. */
    readonly gaps: readonly TimeRange[]
    readonly isFloorKnown: boolean
  }
}

export interface RollupDefinition {
  readonly intervalNs: bigint
  /** At CREATE, its policy had points up to this time whose raw data was gone. */
  readonly adoptedNs: bigint
  /** Its new buckets have their area and times. Absent in a rollup of 0.4.0, until a step adopts it. */
  readonly isTimed?: true
  /** How raw points before `adoptedNs` are merged into the buckets. */
  readonly late?: LateRules
  /** Raw values that overlap a bucket without replacing it. They do not expire until ON CONFLICT decides. */
  readonly dispute?: Dispute
}

export interface LateRules {
  readonly onConflict: ConflictRule | null
  /** At CREATE, raw points before this time were older than their policy's duration. */
  readonly expiredNs: bigint
}

export interface Dispute {
  readonly valueCount: number
  readonly bucketCount: number
  /** From the first of these buckets to the last. */
  readonly range: TimeRange
}

export interface ViewProgress {
  /** Each bucket before this time is computed, waiting or frozen. `ALL_TIME.startNs`: the view has not run yet, and has no FROZEN BEFORE. */
  readonly completeNs: bigint
  /** The end of the source's expired data. Buckets that begin before it are frozen: they are never computed or deleted. */
  readonly floorNs: bigint
  readonly waiting: BucketList
  /** The waiting buckets in which a statement has deleted raw points. Absent in a view of 0.3.0: all of them. */
  readonly deleted?: BucketList
  /** See kept-list.ts. Absent in a view of 0.3.0. */
  readonly kept?: BucketList
  /** The waiting buckets that a node computes, without those that have changed since it began. */
  readonly running: { readonly runId: string; readonly buckets: BucketList } | null
  /** It stays until its buckets are computed. */
  readonly failure: ViewFailure | null
}

export interface ViewFailure extends BucketRun {
  readonly error: string
}

export interface MaterializedView {
  readonly definition: ViewDefinition
  readonly progress: ViewProgress
}

/** What a step says about missing raw data. */
export interface MissingRows {
  /** Buckets in which a statement has deleted raw points. */
  readonly deleted: BucketList
  /** To add to the kept list. */
  readonly kept: BucketList
  /** To take off the kept list before that. */
  readonly released: BucketList
}

export const NOTHING_MISSING: MissingRows = { deleted: NO_BUCKETS, kept: NO_BUCKETS, released: NO_BUCKETS }

/** `missing` is absent in a Raft log of 0.3.0. */
export type ViewStep = { readonly missing?: MissingRows } & (
  | { readonly kind: 'wake'; readonly buckets: BucketList; readonly floorNs: bigint }
  /** Redefines a rollup, and wakes the buckets that this concerns. */
  | { readonly kind: 'adopt'; readonly buckets: BucketList; readonly rollup: RollupDefinition }
  /** Takes progress in the future back, and wakes all buckets. The floor moves only if it still is `fromFloorNs`. */
  | { readonly kind: 'rewind'; readonly completeNs: bigint; readonly floorNs: bigint; readonly fromFloorNs: bigint }
  | {
      readonly kind: 'begin'
      readonly runId: string
      readonly buckets: BucketList
      readonly completeNs: bigint
      readonly floorNs: bigint
    }
  | {
      readonly kind: 'finish'
      readonly runId: string
      readonly buckets: BucketList
      /** These wait again. */
      readonly failed: BucketList
      readonly failure: ViewFailure | null
    }
)

export interface CreateView {
  readonly kind: 'create-view'
  readonly database: string
  readonly definition: ViewDefinition
  /** The names of the views against which the new one was checked. */
  readonly others: readonly string[]
  /** FROZEN BEFORE and KEEP ROWS of the statement. The engine replaces it by `start`. */
  readonly asked?: {
    readonly frozenNs: bigint | null
    readonly keptRanges: readonly TimeRange[]
  }
  /** `lost`: buckets that may lack raw data. Absent in a Raft log of 0.3.0. */
  readonly start?: {
    readonly floorNs: bigint
    readonly lost: BucketList
    /** The statement has named the floor, so the view does not guess a later one from its rows. */
    readonly isFloorKnown?: boolean
  }
}

export type ViewCommand =
  | CreateView
  | ({ readonly database: string; readonly name: string } & (
      | { readonly kind: 'drop-view' }
      | { readonly kind: 'advance-view'; readonly createdNs: bigint; readonly step: ViewStep }
    ))

const ALL_BUCKETS = bucketListOf([{ measurement: EACH_MEASUREMENT, range: ALL_TIME }])

const NO_PROGRESS: ViewProgress = {
  completeNs: ALL_TIME.startNs,
  floorNs: ALL_TIME.startNs,
  waiting: NO_BUCKETS,
  running: null,
  failure: null,
}

export function hasViews({ databases }: MetaState): boolean {
  return hasView(databases, () => true)
}

/** Each statement asks. */
const withRollups = new WeakMap<MetaState['databases'], boolean>()

export function hasRollups({ databases }: MetaState): boolean {
  let isAny = withRollups.get(databases)
  if (isAny === undefined) {
    isAny = hasView(databases, ({ definition }) => definition.rollup !== undefined)
    withRollups.set(databases, isAny)
  }
  return isAny
}

function hasView(databases: MetaState['databases'], isMeant: (view: MaterializedView) => boolean): boolean {
  for (const { views } of databases.values()) if (views?.some(isMeant)) return true
  return false
}

/** Throws `conflict` when another client has created a view since the checks of this one. */
export function withViewChange(database: Database, command: ViewCommand): Database {
  const { views = [] } = database
  switch (command.kind) {
    case 'create-view':
      if (views.some(({ definition }) => !command.others.includes(definition.name))) {
        throw new HyperbyteError('conflict', 'another client is creating a materialized view; try again')
      }
      return { ...database, views: [...views, { definition: command.definition, progress: firstProgress(command) }] }
    case 'drop-view':
      return { ...database, views: views.filter(({ definition }) => definition.name !== command.name) }
    case 'advance-view': {
      const isMeant = ({ name, createdNs }: ViewDefinition) => name === command.name && createdNs === command.createdNs
      return {
        ...database,
        views: views.map((view) => (isMeant(view.definition) ? advanced(view, command.step) : view)),
      }
    }
  }
}

/** The rows of a dropped source count as expired. A target that is new, or keeps rows longer, needs the history again. */
export function withPolicyChange(before: Database, after: Database): Database {
  if (after.views === undefined) return after
  const durationIn = ({ retentionPolicies }: Database, policy: string): number => {
    const durationNs = retentionPolicies.find(({ name }) => name === policy)?.durationNs
    return durationNs === 0n ? Number.POSITIVE_INFINITY : Number(durationNs ?? 0n)
  }
  return mapProgress(after, ({ definition: { sourcePolicy, targetPolicy }, progress }) => {
    if (durationIn(after, sourcePolicy) === 0) return wake(progress, NO_BUCKETS, progress.completeNs)
    if (durationIn(after, targetPolicy) <= durationIn(before, targetPolicy)) return progress
    return wake(progress, ALL_BUCKETS)
  })
}

/** The waiting buckets, and those that have ended between the last run and `completeNs`. */
export function waitingUpTo(progress: ViewProgress, completeNs: bigint): BucketList {
  const range = { startNs: progress.completeNs, endNs: completeNs }
  return addBuckets(progress.waiting, bucketListOf([{ measurement: EACH_MEASUREMENT, range }]))
}

function mapProgress(database: Database, next: (view: MaterializedView) => ViewProgress): Database {
  return { ...database, views: (database.views ?? []).map((view) => ({ ...view, progress: next(view) })) }
}

function firstProgress({ start }: CreateView): ViewProgress {
  if (start === undefined) return NO_PROGRESS
  const { floorNs, isFloorKnown } = start
  const completeNs = isFloorKnown ? floorNs : NO_PROGRESS.completeNs
  return { ...NO_PROGRESS, completeNs, floorNs, deleted: NO_BUCKETS, kept: keptInEachGroup(start.lost) }
}

/** The buckets that a rollup has adopted freeze when their late history is merged. No write can reach them any more. */
function advanced(view: MaterializedView, step: ViewStep): MaterializedView {
  const definition = step.kind === 'adopt' ? { ...view.definition, rollup: step.rollup } : view.definition
  const progress = afterStep(view.progress, step)
  const { rollup } = definition
  if (!rollup?.isTimed || rollup.dispute !== undefined || progress.floorNs >= rollup.adoptedNs)
    return { definition, progress }
  const isMerged = runsOf(waitingUpTo(progress, rollup.adoptedNs)).every(
    ({ range }) => range.startNs >= rollup.adoptedNs,
  )
  const freeze = { kind: 'wake', buckets: NO_BUCKETS, floorNs: rollup.adoptedNs, missing: NOTHING_MISSING } as const
  return { definition, progress: isMerged ? afterStep(progress, freeze) : progress }
}

function afterStep(before: ViewProgress, step: ViewStep): ViewProgress {
  const progress = withWaiting(before, step)
  const { missing } = step
  if (missing === undefined) return progress
  // A delete counts until its buckets are computed. They may wait for all measurements, or not have had their turn yet.
  const deleted = addBuckets(before.deleted ?? before.waiting, missing.deleted)
  const due = waitingUpTo(progress, ALL_TIME.endNs)
  const uncomputed = addBuckets(
    due,
    new Map(Array.from(deleted.keys(), (key) => [key, due.get(EACH_MEASUREMENT) ?? []])),
  )
  const frozen = [{ startNs: ALL_TIME.startNs, endNs: progress.floorNs }]
  const kept = addKept(subtractBuckets(before.kept ?? NO_BUCKETS, missing.released), missing.kept)
  return {
    ...progress,
    deleted: subtractBuckets(deleted, subtractBuckets(deleted, uncomputed)),
    kept: subtractBuckets(kept, new Map(Array.from(kept.keys(), (key) => [key, frozen]))),
  }
}

function withWaiting(progress: ViewProgress, step: ViewStep): ViewProgress {
  switch (step.kind) {
    case 'wake':
      return wake(progress, step.buckets, step.floorNs)
    case 'adopt':
      return wake(progress, step.buckets)
    case 'rewind': {
      const completeNs = earlier(progress.completeNs, step.completeNs)
      const floorNs = progress.floorNs === step.fromFloorNs ? step.floorNs : progress.floorNs
      const failure = progress.failure && progress.failure.range.startNs < completeNs ? progress.failure : null
      const rewound = { ...progress, completeNs, floorNs, failure, waiting: NO_BUCKETS, running: null }
      return wake(rewound, addBuckets(progress.waiting, ALL_BUCKETS))
    }
    case 'begin':
      return {
        ...progress,
        completeNs: later(progress.completeNs, step.completeNs),
        floorNs: later(progress.floorNs, step.floorNs),
        waiting: waitingUpTo(progress, step.completeNs),
        running: { runId: step.runId, buckets: step.buckets },
      }
    case 'finish': {
      const { running, failure } = progress
      // A former leader may have written older results over those of the new one.
      if (running?.runId !== step.runId) return wake(progress, step.buckets)
      const isMended = runsOf(step.buckets).some(
        ({ measurement, range }) => measurement === failure?.measurement && intersects(range, failure.range),
      )
      return {
        ...progress,
        waiting: addBuckets(subtractBuckets(progress.waiting, running.buckets), step.failed),
        running: null,
        failure: step.failure ?? (isMended ? null : failure),
      }
    }
  }
}

/** Buckets from `completeNs` on need no entry: the leader computes them when they have ended. */
function wake(progress: ViewProgress, buckets: BucketList, floorNs = progress.floorNs): ViewProgress {
  const { running, completeNs } = progress
  const past = { startNs: ALL_TIME.startNs, endNs: completeNs }
  const woken = bucketListOf(runsOf(buckets).map((run) => ({ ...run, range: intersection(run.range, past) })))
  return {
    ...progress,
    floorNs: later(progress.floorNs, floorNs),
    waiting: addBuckets(progress.waiting, woken),
    running: running && { ...running, buckets: subtractBuckets(running.buckets, woken) },
  }
}
