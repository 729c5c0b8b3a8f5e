/** What a restore is asked to do. A caller may leave out each option that has a default. */

import type { Target } from '../../client/target.ts'
import type { BucketPlace, Checkpoint, Engine, EngineOptions } from '../../engine/index.ts'
import type { BlobStore } from '../../object-store/blob-store.ts'
import { NO_RENAMES } from '../backup/selection.ts'
import type { RestorePlan, RestorePlanOptions } from './plan-restore.ts'
import type { RestoreTier } from './upload-old-files.ts'

export type IfExists = 'fail' | 'merge' | 'replace'

export interface RestoreDirectoryOptions extends RestorePlanOptions {
  readonly store: BlobStore
  readonly into: string
  readonly ifExists: Exclude<IfExists, 'merge'>
  /** Continue the stopped restore that had the same flags, with its backup, even if there is a newer one. */
  readonly isResumed: boolean
  /** The command that does so. */
  readonly resumeCommand?: string
  /** Go on without files that are damaged in the repository, as without those that the backup lacks. */
  readonly isSkippingDamaged: boolean
  readonly isVerified: boolean
  readonly isDryRun: boolean
  readonly jobCount: number
  readonly waitLockMs: number
  /**
   * What happens with files that the backup lacks. `listed`, the default: the restored database knows them as missing, so
   * queries that need them fail. `forgotten`: it answers without their rows.
   */
  readonly missingFiles?: 'listed' | 'forgotten'
  /** Nothing will run in the restored directory, so no repair goes on. */
  readonly isStage?: boolean
  /** Present: old files go into this bucket, under a new owner. */
  readonly tier?: RestoreTier
  /** Opens a checkpoint of the server that will get the rows. Its ancestry decides between timelines. */
  readonly openCheckpoint?: () => Promise<Checkpoint>
  /** Called before anything is written. It refuses the restore by throwing. */
  readonly approve?: (plan: RestorePlan) => Promise<void>
  /** Opens the restored directory, which replays its WAL, and closes it. */
  readonly withEngine: <T>(
    dataDir: string,
    run: (engine: Engine) => Promise<T>,
    options?: Pick<EngineOptions, 'tier' | 'rollForward'>,
  ) => Promise<T>
}

/** The points of a set that has only definitions. */
export interface OutsidePoints {
  /** Writes those that the options select, under their new names. `leftOut` has a phrase for each loss. */
  write(
    options: RestoreRowsOptions,
    isTargetNewer: (policy: BucketPlace) => boolean,
  ): Promise<{ readonly writtenRows: number; readonly expiredRows: number; readonly leftOut: readonly string[] }>
}

export interface RestoreRowsOptions extends Omit<RestoreDirectoryOptions, 'into' | 'ifExists'> {
  readonly target: Target
  readonly ifExists: IfExists
  readonly points?: OutsidePoints | undefined
  /** If the target has these databases, they get the backup's policies as new ones do. */
  readonly emptyDatabases?: readonly string[]
  /** A directory with room for the whole backup; the restore makes a folder of its own there. */
  readonly stageIn: string
  /** The caller removes `stageIn`, so the restore cannot be resumed. */
  readonly isStageRemoved?: boolean
  /** The caller creates the tasks afterwards. */
  readonly areTasksCarried?: boolean
  /** The caller gives users their privileges afterwards. */
  readonly areGrantsCarried?: boolean
  /** The target's bucket is a copy with its own name and ID, even if it is stored under the same names as that of the backup. */
  readonly isNewBucket?: boolean
  readonly openCheckpoint: () => Promise<Checkpoint>
  /** Copies databases that the restore is about to replace; resolves with the place of the copy. Only `replace` needs this and the next two. */
  readonly safeguard?: (databases: readonly string[]) => Promise<string>
  /** The command that restores that copy. */
  readonly undoCommand?: (place: string) => string
  /** Lets that copy expire, after everything went well. */
  readonly releaseSafeguard?: (place: string) => Promise<void>
  /** Share of the written slices that the restore reads back and compares by value, 0 to 1. */
  readonly readShare: number
  readonly now: () => bigint
}

/** The whole backup under its own names, verified. */
export const DIRECTORY_DEFAULTS = {
  selection: null,
  renames: NO_RENAMES,
  isResumed: false,
  isSkippingDamaged: false,
  isVerified: true,
  isDryRun: false,
  jobCount: 4,
  waitLockMs: 0,
} satisfies Partial<RestoreDirectoryOptions>

export const ROWS_DEFAULTS = {
  ...DIRECTORY_DEFAULTS,
  readShare: 0,
  now: () => BigInt(Date.now()) * 1_000_000n,
} satisfies Partial<RestoreRowsOptions>

type WithOptional<Options, Key extends keyof Options> = Omit<Options, Key> & Partial<Pick<Options, Key>>

export type RestoreDirectoryCall = WithOptional<RestoreDirectoryOptions, keyof typeof DIRECTORY_DEFAULTS>
export type RestoreRowsCall = WithOptional<RestoreRowsOptions, keyof typeof ROWS_DEFAULTS>
