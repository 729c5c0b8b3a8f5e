/** Turns the flags of the backfill's commands into the options of its operations. Throws for a flag with an invalid value. */

import { shell } from '../../engine/client.ts'
import type {
  BackfillScope,
  ReadingPace,
  SourceAddress,
  TargetAddress,
} from '../../operations/backfill/backfill-options.ts'
import { DEFAULT_PACE } from '../../operations/backfill/backfill-options.ts'
import { parseQuietHours } from '../../operations/backfill/quiet-hours.ts'
import { OperationError } from '../failure/operation-error.ts'
import { openSourceClient, type SourceFlagValues, windowOf } from '../flags/source-flags.ts'
import { BULK, openTarget, type TargetFlagValues } from '../open-target.ts'
import { confirmAllFiles } from './confirm-all-files.ts'

export interface FileSourceFlagValues extends SourceFlagValues {
  readonly source?: string
  readonly 'source-wal'?: string
  readonly 'source-meta'?: string
  readonly 'source-backup'?: string
  readonly 'source-org'?: string
  readonly 'keep-expired'?: boolean
  readonly 'all-shards'?: boolean
  readonly 'all-files-loaded'?: boolean
}

export function toSourceAddress(flags: FileSourceFlagValues): SourceAddress {
  return {
    address: flags.source,
    connect: (url) => openSourceClient(url, flags),
    confirmAllFiles: (name) => confirmAllFiles(name, flags['all-files-loaded'] === true),
    walPath: flags['source-wal'],
    metaPath: flags['source-meta'],
    backup: flags['source-backup'],
    org: flags['source-org'],
    isExpiredKept: flags['keep-expired'],
    hasAllShards: flags['all-shards'],
  }
}

export function toTargetAddress(flags: TargetFlagValues): TargetAddress {
  return {
    hosts: flags.host ?? null,
    dataDir: flags['data-dir'] ?? null,
    open: ({ isBulk }) => openTarget(flags, isBulk ? BULK : { isCreated: true }),
  }
}

export interface ScopeFlagValues {
  readonly rp?: readonly string[]
  readonly measurement?: readonly string[]
  readonly start?: bigint
  readonly end?: bigint
}

export function toBackfillScope(flags: ScopeFlagValues): BackfillScope {
  return { retentionPolicies: flags.rp ?? [], measurements: flags.measurement ?? [], window: windowOf(flags) }
}

export interface ReadingFlagValues {
  readonly 'source-jobs'?: number
  readonly 'slice-points'?: number
  readonly rate?: number
  readonly 'max-source-load': string
  readonly 'quiet-hours'?: string
}

export function toPace(flags: ReadingFlagValues): ReadingPace {
  const loadMax = Number(flags['max-source-load'])
  const text = flags['quiet-hours']
  const quietHours = text === undefined ? null : parseQuietHours(text)
  if (!(loadMax >= 0))
    throw new OperationError(shell`--max-source-load ${flags['max-source-load']} is not a factor such as 2`, {
      exit: 'usage',
    })
  if (text !== undefined && quietHours === null) {
    throw new OperationError(shell`--quiet-hours ${text} is not a time span`, {
      exit: 'usage',
      hint: '--quiet-hours 08:00-18:00',
    })
  }
  const jobCount = flags['source-jobs'] ?? DEFAULT_PACE.jobCount
  const slicePointCount = flags['slice-points'] ?? DEFAULT_PACE.slicePointCount
  return { jobCount, slicePointCount, valuesPerSecond: flags.rate ?? null, loadMax, quietHours }
}
