/** Flags that the backup commands and `restore` share, and their translation into options. */

import { Flags } from '@oclif/core'
import { shell } from '../../engine/client.ts'
import { parsePlace } from '../../operations/backup/archive/find-moment.ts'
import type { RetentionRules } from '../../operations/backup/plan-retention.ts'
import type { SelectionFlags } from '../../operations/backup/selection.ts'
import type { BackupChoice } from '../../operations/restore/choose-backup.ts'
import { OperationError } from '../failure/operation-error.ts'
import { parseDurationFlag, parseSizeFlag } from '../flags/parse-flags.ts'
import { lacksZone, parseTimeFlag } from '../flags/parse-time-flag.ts'

const SELECTION = 'SELECTION'
const LOCATION = 'LOCATION'
const BEHAVIOUR = 'BEHAVIOUR'

const durationFlag = Flags.custom<number>({ parse: parseDurationFlag, helpValue: 'DURATION' })
const timeFlag = Flags.custom<bigint>({ parse: parseTimeFlag, helpValue: 'TIME' })

export type Moment = Extract<BackupChoice, { kind: 'at' | 'end' | 'place' }> & { readonly lacksZone?: true }

/** `restore --at` */
export async function parseMoment(text: string): Promise<Moment> {
  const place = parsePlace(text)
  if (place !== null) return { kind: 'place', ...place }
  return text === 'latest'
    ? { kind: 'end' }
    : { kind: 'at', timeNs: await parseTimeFlag(text), ...(lacksZone(text) && { lacksZone: true }) }
}

export const repoFlag = {
  repo: Flags.string({
    env: 'HYPERBYTE_BACKUP_REPO',
    required: true,
    helpGroup: LOCATION,
    helpValue: 'DIR|s3://…',
    summary: 'The backup repository.',
  }),
  'passphrase-file': Flags.string({
    env: 'HYPERBYTE_BACKUP_PASSPHRASE_FILE',
    helpGroup: LOCATION,
    helpValue: 'FILE',
    summary: "A file with the repository's passphrase. A new repository is then encrypted.",
  }),
}

export interface RepoFlagValues {
  readonly repo: string
  readonly 'passphrase-file'?: string | undefined
}

/** For commands that lock the repository. */
export const repoFlags = {
  ...repoFlag,
  'wait-lock': durationFlag({
    default: 0,
    defaultHelp: async () => '0',
    helpGroup: BEHAVIOUR,
    summary: 'Wait this long while another process uses the repository.',
  }),
}

export const paceFlags = {
  jobs: Flags.integer({
    char: 'j',
    default: 4,
    min: 1,
    max: 64,
    helpGroup: BEHAVIOUR,
    helpValue: 'N',
    summary: 'Number of files to process at the same time.',
  }),
  rate: Flags.custom<number>({ parse: parseSizeFlag })({
    helpGroup: BEHAVIOUR,
    helpValue: 'BYTES',
    summary: 'Read or write at most this many bytes per second, such as 50MiB.',
  }),
}

export interface PaceFlagValues {
  readonly jobs: number
  readonly rate?: number
}

export const selectionFlags = {
  database: Flags.string({
    char: 'd',
    multiple: true,
    multipleNonGreedy: true,
    helpGroup: SELECTION,
    helpValue: 'NAME',
    summary: 'Only this database; may be repeated.',
  }),
  exclude: Flags.string({
    multiple: true,
    multipleNonGreedy: true,
    helpGroup: SELECTION,
    helpValue: 'NAME',
    summary: 'All databases but this one; may be repeated.',
  }),
  rp: Flags.string({
    multiple: true,
    multipleNonGreedy: true,
    helpGroup: SELECTION,
    helpValue: 'NAME',
    summary: 'Only this retention policy; may be repeated.',
  }),
  start: timeFlag({
    helpGroup: SELECTION,
    summary: 'Back up only the files with rows at or after this time. The WAL is not filtered.',
  }),
  end: timeFlag({
    helpGroup: SELECTION,
    summary: 'Back up only the files with rows before this time. The WAL is not filtered.',
  }),
}

export const keepFlags = {
  'keep-last': countFlag('Keep the newest N backups.'),
  'keep-daily': countFlag('Keep the newest backup of each of the last N days that have a backup; days are in UTC.'),
  'keep-weekly': countFlag('Keep one backup for each of the last N weeks in the same way; weeks begin on Monday.'),
  'keep-monthly': countFlag('Keep one backup for each of the last N months in the same way.'),
  'keep-within': durationFlag({
    helpGroup: 'RETENTION',
    summary: 'Keep every backup that is at most this much older than the newest.',
  }),
  'keep-log': durationFlag({
    helpGroup: 'RETENTION',
    summary:
      'Keep the archived WAL for at least this long, with the backup from which it starts. 0 removes it [default: the last value that a backup was given, or 7d].',
  }),
}

export function toKeepLogMs(flags: KeepFlagValues): number | 'remembered' {
  return flags['keep-log'] ?? 'remembered'
}

export function hasKeepFlag(flags: KeepFlagValues): boolean {
  return Object.keys(keepFlags).some((name) => Reflect.get(flags, name) !== undefined)
}

function countFlag(summary: string) {
  return Flags.integer({ min: 0, helpGroup: 'RETENTION', helpValue: 'N', summary })
}

export interface SelectionFlagValues {
  readonly database?: readonly string[]
  readonly exclude?: readonly string[]
  readonly rp?: readonly string[]
  readonly start?: bigint
  readonly end?: bigint
}

export function toSelectionFlags({ database, exclude, rp, start, end }: SelectionFlagValues): SelectionFlags {
  return {
    databases: database ?? [],
    excluded: exclude ?? [],
    retentionPolicies: rp ?? [],
    startNs: start ?? null,
    endNs: end ?? null,
  }
}

export interface KeepFlagValues {
  readonly 'keep-last'?: number
  readonly 'keep-daily'?: number
  readonly 'keep-weekly'?: number
  readonly 'keep-monthly'?: number
  readonly 'keep-within'?: number
  readonly 'keep-log'?: number
}

export function toRetentionRules(flags: KeepFlagValues): RetentionRules {
  return {
    last: flags['keep-last'] ?? null,
    daily: flags['keep-daily'] ?? null,
    weekly: flags['keep-weekly'] ?? null,
    monthly: flags['keep-monthly'] ?? null,
    withinMs: flags['keep-within'] ?? null,
  }
}

/** `--label why=test` */
export function toLabels(labels: readonly string[] | undefined): Record<string, string> {
  return Object.fromEntries(
    (labels ?? []).map((label) => {
      const equals = label.indexOf('=')
      if (equals > 0) return [label.slice(0, equals), label.slice(equals + 1)]
      throw new OperationError(shell`--label ${label} has no value`, { exit: 'usage', hint: '--label why=upgrade' })
    }),
  )
}
