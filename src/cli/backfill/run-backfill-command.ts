/** Runs `backfill run`: turns its flags into options, locks the state directory, and returns the summary. */

import { existsSync } from 'node:fs'
import { shell } from '../../engine/client.ts'
import { backfillDatabases } from '../../operations/backfill/backfill-databases.ts'
import type { MeasurementRange } from '../../operations/backfill/backfill-options.ts'
import { type BackfillPlan, parsePlan } from '../../operations/backfill/backfill-plan.ts'
import { refuseWritingSource } from '../../operations/backfill/open-source.ts'
import type { TypeChoice } from '../../operations/backfill/settle-types.ts'
import { StateDirectory } from '../../operations/backfill/state-directory.ts'
import { OperationError } from '../failure/operation-error.ts'
import { withFreeSpace } from '../failure/with-free-space.ts'
import { readNamedFile } from '../flags/connection-flags.ts'
import { parseTimeFlag } from '../flags/parse-time-flag.ts'
import { windowOf } from '../flags/source-flags.ts'
import type { TargetFlagValues } from '../open-target.ts'
import type { OperationSummary } from '../operation-summary.ts'
import { resumeCommand } from '../resume-command.ts'
import { withoutConfirmation } from './confirm-all-files.ts'
import {
  type FileSourceFlagValues,
  type ReadingFlagValues,
  type ScopeFlagValues,
  toBackfillScope,
  toPace,
  toSourceAddress,
  toTargetAddress,
} from './options-of-flags.ts'
import { rememberedTarget } from './remembered-target.ts'
import { type LockedRun, runLocked } from './run-locked.ts'
import { summariseRun } from './summarise-run.ts'

type RunFlags = TargetFlagValues &
  FileSourceFlagValues &
  ScopeFlagValues &
  ReadingFlagValues &
  LockedRun['flags'] &
  Readonly<Record<'same-target' | 'yes' | 'gzip' | 'users' | 'follow', boolean>> & {
    readonly database?: readonly string[]
    readonly plan?: string
    readonly 'to-database'?: string
    readonly state: string
    readonly 'on-type-conflict': TypeChoice
    readonly views?: boolean
    readonly redo?: readonly string[]
    readonly 'keep-target'?: readonly string[]
    readonly recreate?: readonly string[]
    readonly 'leave-out'?: readonly string[]
    readonly overlap: number
    readonly interval: number
  }

export async function runBackfillCommand(flags: RunFlags): Promise<OperationSummary> {
  const state = new StateDirectory(flags.state)
  // The flags are checked first, so that a wrong one leaves no state directory behind.
  const options = {
    state,
    source: toSourceAddress(flags),
    // A run that resumes has the plan already, so its file may be gone.
    plan: flags.plan === undefined || (state.hasPlan && !existsSync(flags.plan)) ? null : readPlanFile(flags.plan),
    databases: flags.database ?? [],
    targetDatabase: flags['to-database'] ?? null,
    scope: toBackfillScope(flags),
    pace: toPace(flags),
    choice: flags['on-type-conflict'],
    isMixUpAllowed: flags.yes,
    isCompressed: flags.gzip,
    areUsersCopied: flags.users,
    areViewsCopied: flags.views ?? null,
    redo: await Array.fromAsync(flags.redo ?? [], parseRange),
    keptOnTarget: await Array.fromAsync(flags['keep-target'] ?? [], parseRange),
    recreated: flags.recreate ?? [],
    leftOut: flags['leave-out'] ?? [],
    follow: flags.follow ? { intervalMs: flags.interval, overlapMs: flags.overlap } : null,
  }
  refuseWritingSource(flags.source ?? options.plan?.source.url, {
    '--state': flags.state,
    '--data-dir': flags['data-dir'],
    '--errors-file': flags['errors-file'],
  })
  const args = withoutConfirmation(process.argv.slice(2)).filter((word) => word !== '--same-target')
  const resume = () => resumeCommand(args, { drop: ['--redo'] })
  return await runLocked({ state, flags, resume }, async (context) => {
    const target = toTargetAddress(rememberedTarget(flags, state))
    return summariseRun('hyperbyte.backfill.run/1', await backfillDatabases({ ...options, target }, context), context)
  }).catch((error) => {
    const dataDir = flags['data-dir'] ?? state.begun()[0]?.readSettings().dataDir
    throw withFreeSpace(error, [dataDir, flags.state, flags['errors-file']])
  })
}

function readPlanFile(path: string): BackfillPlan {
  const text = readNamedFile(path)
  try {
    return parsePlan(text)
  } catch (cause) {
    throw new OperationError(`${path} is not a plan: ${(cause as Error).message}`, { exit: 'usage', cause })
  }
}

const QUALIFIED_NAME = /^("(?:[^"\\]|\\.)*")\.("(?:[^"\\]|\\.)*")\.("(?:[^"\\]|\\.)*")$/

/** Parses `cpu`, `cpu@2026-01-01..2026-02-01` or `"db"."rp"."cpu"@..2026-02-01`. Without a name, it means all measurements. */
async function parseRange(text: string): Promise<MeasurementRange> {
  const refuse = () =>
    new OperationError(shell`${text} is not a range`, {
      exit: 'usage',
      hint: 'use MEASUREMENT or MEASUREMENT@START..END',
    })
  if (text === '') throw refuse()
  const [, name = text, start, end] = /^(.*)@([^@"]*?)\.\.([^@"]*)$/s.exec(text) ?? []
  const window = windowOf({
    ...(start && { start: await parseTimeFlag(start) }),
    ...(end && { end: await parseTimeFlag(end) }),
  })
  const quoted = QUALIFIED_NAME.exec(name)?.slice(1)
  if (quoted === undefined) return { measurement: name, ...window }
  try {
    const [database, retentionPolicy, measurement] = JSON.parse(`[${quoted}]`)
    return { database, retentionPolicy, measurement, ...window }
  } catch {
    throw refuse()
  }
}
