/**
 * A history is plain data: a setting, and steps. Every step is valid after any other, so a failing history can lose steps until it is
 * short. A step does nothing in a world that lacks it.
 */

import type { CutoffStep } from './cutoff/cutoff-step.ts'
import type { Deletion } from './model/database.ts'
import type { Question } from './model/question.ts'
import type { Action, Repair } from './model/repair.ts'
import type { Every } from './model/rollup.ts'
import type { Range } from './model/times.ts'
import type { FieldType } from './model/values.ts'
import type { View } from './model/view.ts'

export interface History {
  readonly setting: Setting
  readonly steps: readonly Step[]
}

export interface Setting {
  /** The points lie in `GROUP_COUNT` shard groups from this time on. The clocks of the zone change in the middle one. */
  readonly start: bigint
  readonly zone: string
  /** The shard duration of each policy. `autogen` is the default. */
  readonly groupLengths: { readonly autogen: bigint; readonly side: bigint; readonly years: bigint }
  /** Of the first start. */
  readonly tuning: number
  /** A write has thousands of rows. */
  readonly isLarge?: boolean
}

export const GROUP_COUNT = 5

/** Views, the feed's copy and most steps are about `db`. `other` has the same names, and must not be affected. */
export const DATABASES = ['db', 'other'] as const

export type DatabaseName = (typeof DATABASES)[number]

/** `count` points for each of `hostCount` series. */
export interface Write {
  readonly database: DatabaseName
  readonly policy: string
  readonly measurement: string
  readonly firstHost: number
  readonly hostCount: number
  readonly hasRack: boolean
  readonly start: bigint
  readonly step: bigint
  readonly count: number
  readonly order: 'by-time' | 'by-series' | 'shuffled'
  /** Times are uneven. */
  readonly hasJitter: boolean
  readonly fields: readonly FieldWish[]
  /** One more line has a field of the wrong type. The server must refuse it, and store the rest. */
  readonly hasConflict: boolean
  readonly seed: number
}

export interface FieldWish {
  readonly name: string
  /** In a shard group where the field has a type already, it keeps that one. */
  readonly type: FieldType
  /** The share of the points that have the field. */
  readonly density: number
  /** Integers need this many bits. For the other types, it chooses a kind of values. */
  readonly bits: number
}

export const RESTORES = [
  'into',
  'into-tier',
  'database',
  'host',
  'replace',
  'merge',
  'at',
  'from-tier',
  'renamed',
] as const

export const REPAIRS: readonly Action['kind'][] = ['delete', 'drop', 'set', 'rename', 'cast', 'move']

export const STEP_KINDS: readonly Step['kind'][] = [
  ...(['write', 'select-into', 'delete', 'drop-series', 'drop-measurement', 'drop-shard', 'drop-policy'] as const),
  ...(['drop-database', 'expire', 'flush', 'merge', 'restart', 'kill', 'tier', 'lose'] as const),
  ...(['create-view', 'drop-view', 'run-views', 'read-views', 'backup', 'export', 'backfill', 'read', 'ask'] as const),
  ...RESTORES.map((how) => `restore-${how}` as const),
  ...REPAIRS.map((action) => `repair-${action}` as const),
  ...([
    'move',
    'undo-repair',
    'drop-repair',
    'create-rollup',
    'adopt-rollup',
    'switch-layout',
    'jump-clock',
    'flux-to',
    'flux-task',
  ] as const),
]

/** `tuning` chooses the sizes and thresholds with which an engine in this process starts. `node` chooses a node of a cluster. */
export type Step = { readonly node?: number } & (
  | { readonly kind: 'write'; readonly write: Write }
  | { readonly kind: 'select-into' | 'flux-to' | 'flux-task'; readonly question: Question }
  | ({ readonly kind: 'delete' | 'drop-series'; readonly database: DatabaseName } & Deletion)
  | { readonly kind: 'drop-measurement'; readonly measurement: string }
  | { readonly kind: 'drop-shard'; readonly policy: string; readonly time: bigint }
  | { readonly kind: 'drop-policy' }
  | { readonly kind: 'drop-database'; readonly database: DatabaseName }
  | { readonly kind: 'expire'; readonly policy: string; readonly time: bigint; readonly isKilled: boolean }
  | { readonly kind: 'flush' | 'merge'; readonly isAwaited: boolean }
  | { readonly kind: 'restart' | 'kill'; readonly tuning: number }
  | { readonly kind: 'tier' | 'switch-layout' }
  | { readonly kind: 'lose'; readonly choice: number }
  /** `isTargetShort`: the view's policy is at first too short for the history. */
  | { readonly kind: 'create-view'; readonly view: View; readonly isTargetShort?: boolean }
  | { readonly kind: 'drop-view'; readonly name: string }
  | { readonly kind: 'run-views' | 'read-views' }
  | { readonly kind: 'begin-archive'; readonly isEncrypted: boolean }
  | { readonly kind: 'create-rollup'; readonly every: Every }
  | { readonly kind: 'adopt-rollup'; readonly missed: Write }
  | ClockJump
  | RepairStep
  | CutoffStep
  | { readonly kind: 'undo-repair' | 'drop-repair' }
  | { readonly kind: 'backup' }
  /** `meanwhile` arrives when the nodes know the new shard, but have not added it. */
  | { readonly kind: 'add-shards'; readonly meanwhile: Write }
  | Restore
  | { readonly kind: 'export'; readonly format: string; readonly isByDay: boolean }
  | { readonly kind: 'backfill'; readonly isOffline: boolean }
  | { readonly kind: 'move'; readonly isCutOver: boolean }
  | { readonly kind: 'read' }
  | { readonly kind: 'ask'; readonly questions: readonly Question[] }
)

export type WrongClock = Omit<ClockJump, 'kind' | 'write'>

/** Restores the last backup, and takes one if there is none. `merge` restores only the range. `at` picks a moment of the archive. */
export interface Restore extends Range {
  readonly kind: `restore-${(typeof RESTORES)[number]}`
  readonly writes: readonly Write[]
}

export interface ClockJump {
  readonly kind: 'jump-clock'
  /** The error of the clock. It goes back to 1970 at most. */
  readonly days: number
  /** All members of a cluster have the wrong clock, and not only one. */
  readonly isEverywhere: boolean
  /** Whether the node runs while its clock goes wrong, and while it is corrected. */
  readonly there: 'running' | 'restart' | 'kill'
  readonly back: ClockJump['there']
  /** Arrives while the clock is wrong. */
  readonly write: Write
}

export interface RepairStep {
  readonly kind: `repair-${Action['kind']}`
  readonly repair: Repair
  /** The node stops as soon as the repair has begun. */
  readonly isInterrupted: boolean
}

export function printHistory(history: History): string {
  return JSON.stringify(history, (_, value) => (typeof value === 'bigint' ? `${value}n` : value))
}

export function parseHistory(text: string): History {
  return JSON.parse(text, (_, value) => (/^-?\d+n$/.test(value) ? BigInt(value.slice(0, -1)) : value))
}
