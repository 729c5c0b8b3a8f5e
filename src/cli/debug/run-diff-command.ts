/** Runs `debug diff`: compares two servers or directories, and with `--fix` copies missing rows to the second. */

import { existsSync } from 'node:fs'
import { withoutLogin } from '../../client/address-login.ts'
import { ClientError } from '../../client/client-error.ts'
import type { DebugFile } from '../../client/documents/debug-documents.ts'
import type { Target } from '../../client/target.ts'
import { counted } from '../../client/text/format-number.ts'
import { ROWS_IN_CLICKHOUSE } from '../../engine/index.ts'
import { copyDifferences } from '../../operations/diff/copy-differences.ts'
import type { FileDifference } from '../../operations/diff/diff-files.ts'
import {
  type DifferingPart,
  type DiffLevel,
  type DiffReport,
  diffTargets,
  type TargetDifference,
} from '../../operations/diff/diff-targets.ts'
import { RateLimiter } from '../../operations/rate-limiter.ts'
import { waitOutBadGateway } from '../../operations/retry.ts'
import type { ExitName } from '../failure/exit-codes.ts'
import { OperationError } from '../failure/operation-error.ts'
import { log } from '../log/command-log.ts'
import { type TargetFlagValues, withTarget } from '../open-target.ts'
import { type ProgressMode, ProgressReporter } from '../progress/progress-reporter.ts'
import { runInterruptible } from '../run-interruptible.ts'
import { debugSourceOf } from './debug-source.ts'
import { flagsOfSide, NO_LOGIN } from './flags-of-side.ts'

export interface DiffFlags extends Omit<TargetFlagValues, 'host' | 'data-dir'> {
  readonly database?: readonly string[]
  readonly as?: string
  readonly 'b-username'?: string
  readonly 'b-password-file'?: string
  readonly measurement?: string
  readonly level: DiffLevel
  readonly since?: bigint
  readonly until?: bigint
  readonly 'include-expired'?: boolean
  readonly rows: number
  readonly rate?: number
  readonly fix: boolean
  readonly yes: boolean
  readonly progress: ProgressMode
  readonly quiet: boolean
}

/** Addresses or data directories. */
export interface DiffSides {
  readonly a: string
  readonly b: string
}

/** Writes a line of the answer to stdout. */
type Print = (line: string) => void

export async function runDiffCommand(sides: DiffSides, flags: DiffFlags, print: Print) {
  if (flags.fix && flags.level === 'metadata') {
    throw new OperationError('--fix copies rows, but --level metadata does not compare them', { exit: 'usage' })
  }
  if (flags.as !== undefined && flags.database?.length !== 1) {
    throw new OperationError('--as renames a single database', { exit: 'usage', hint: 'add --database NAME, once' })
  }
  const loginOfB = flags['b-username'] === undefined ? {} : { ...NO_LOGIN, username: flags['b-username'] }
  const passwordOfB = flags['b-password-file'] === undefined ? {} : { 'password-file': flags['b-password-file'] }
  const { report, fix } = await onSide(sides.a, flags, (a) =>
    onSide(sides.b, { ...flags, ...loginOfB, ...passwordOfB }, (b) =>
      runInterruptible(
        () => (flags.fix ? 'the same command copies the rest' : null),
        async (signal) => {
          for (const side of [a, b]) waitOutBadGateway(side, signal)
          const run: DiffRun = { a, b, flags, print, signal }
          const report = await compare(run)
          return { report, fix: flags.fix ? await fixDifferences(run, report) : null }
        },
      ),
    ),
  )
  const { differences, files, measurementCount, rowCounts, retryCount } = report
  return {
    exit: exitOf({ ...report, differences: fix?.remaining ?? differences }, flags),
    document: {
      schema: 'hyperbyte.debug.diff/1',
      a: isPath(sides.a) ? sides.a : withoutLogin(sides.a),
      b: isPath(sides.b) ? sides.b : withoutLogin(sides.b),
      measurements: measurementCount,
      rows: { a: rowCounts.a, b: rowCounts.b },
      expired_rows: report.expiredCounts,
      retries: retryCount,
      differences,
      files,
      fix,
    },
  }
}

function exitOf({ differences, rowCounts, parts }: DiffReport, { level }: DiffFlags): ExitName {
  if (differences.length > 0) return 'mismatch'
  return level !== 'metadata' && rowCounts.a + rowCounts.b === 0 && parts.length === 0 ? 'partial' : 'ok'
}

function verdictOf(report: DiffReport, flags: DiffFlags): string {
  const count = report.differences.length
  if (count > 0) return `✗ ${counted(count, 'difference')}`
  return exitOf(report, flags) === 'ok' ? '✓ no difference' : '! no rows to compare'
}

interface DiffRun {
  readonly a: Target
  readonly b: Target
  readonly flags: DiffFlags
  readonly print: Print
  readonly signal: AbortSignal
}

/** A comparison is also the way back from a move, whose closed server answers no other query. */
function onSide<T>(side: string, flags: DiffFlags, run: (target: Target) => Promise<T>): Promise<T> {
  return withTarget(isPath(side) ? { ...flags, 'data-dir': side } : flagsOfSide(side, flags), (target) => {
    target.beginMaintenance()
    return run(target)
  })
}

async function compare({ a, b, flags, print, signal }: DiffRun): Promise<DiffReport> {
  const progress = ProgressReporter.fromFlags(flags)
  const report = await diffTargets(a, b, {
    level: flags.level,
    databases: flags.database ?? null,
    databaseAtB: flags.as ?? null,
    measurement: flags.measurement ?? null,
    startNs: flags.since ?? null,
    endNs: flags.until ?? null,
    ...(!flags['include-expired'] && { nowMs: Date.now() }),
    rowCountMax: flags.rows,
    limiterOf: () => limiterOf(flags),
    files: renameFiles(await readFiles(a, b, flags.level), flags),
    progress,
    signal,
  }).finally(() => progress.finish())
  const { differences, files, measurementCount, rowCounts, retryCount } = report
  for (const difference of differences) print(renderDifference(difference))
  for (const each of files ?? []) if (flags.level === 'file' || each.rows_differ) print(renderFiles(each))
  const word = verdictOf(report, flags)
  print(`${word} in ${counted(measurementCount, 'measurement')}, ${rowCounts.a} and ${rowCounts.b} rows`)
  const { expiredCounts: expired } = report
  if (expired.a + expired.b > 0)
    print(`  ignored ${expired.a} and ${expired.b} expired rows, which differ; --include-expired reports them`)
  if (retryCount > 0) print(`  ${retryCount} queries were repeated, which does not change the result`)
  const equalCount = files?.filter(({ rows_differ }) => !rows_differ).length ?? 0
  if (equalCount > 0)
    print(`  ${equalCount} shard groups hold the same rows in different files, which does not count as a difference`)
  return report
}

/** Shows what would be copied; with `--yes` copies it and compares again. */
async function fixDifferences(run: DiffRun, { parts }: DiffReport) {
  const { a, b, flags, print, signal } = run
  for (const part of parts) print(renderPart(part))
  const described = parts.map(describePart)
  if (!flags.yes) {
    if (parts.length === 0) log.info('there is nothing to copy')
    else log.warn('nothing was changed; add --yes to copy')
    return { parts: described, copied_rows: null, rejected_rows: null, remaining: null }
  }
  using progress = ProgressReporter.fromFlags(flags)
  const { rowCount, rejectedCount } = await copyDifferences(a, b, parts, {
    signal,
    progress,
    toDatabase: flags.as ?? null,
    limiter: limiterOf(flags),
  })
  progress.finish({ copied_rows: rowCount })
  print(`copied ${rowCount} rows${rejectedCount === 0 ? '' : `, ${rejectedCount} were refused`}; compared again:`)
  const { differences: remaining } = await compare(run)
  return { parts: described, copied_rows: rowCount, rejected_rows: rejectedCount, remaining }
}

function limiterOf({ rate }: { readonly rate?: number }): RateLimiter | null {
  return rate === undefined ? null : new RateLimiter(rate)
}

/** Text that looks like a path counts as one even if it does not exist, so that a wrong path is not taken for a host. */
function isPath(side: string): boolean {
  return existsSync(side) || /^\.{0,2}\//.test(side)
}

type Files = readonly [readonly DebugFile[], readonly DebugFile[]]

/** Gives the files of the second side the name that the database has on the first. */
function renameFiles(files: Files | null, { as, database: names = [] }: DiffFlags): Files | null {
  if (files === null || as === undefined) return files
  const ofB = files[1].filter(({ database }) => database === as)
  return [files[0], ofB.map((file) => ({ ...file, database: names[0] }))]
}

/** Null when the level needs no files, or when a side does not show its files and the level can do without. */
async function readFiles(
  a: Target,
  b: Target,
  level: DiffLevel,
): Promise<[readonly DebugFile[], readonly DebugFile[]] | null> {
  if (level === 'metadata' || level === 'bucket') return null
  const filesOf = async (side: Target) => {
    try {
      return (await debugSourceOf(side).ask('manifest')).files
    } catch (error) {
      const isUnasked = error instanceof ClientError && (error.kind === 'unexpected' || error.kind === 'denied')
      if (!isUnasked && (error as Error).message !== ROWS_IN_CLICKHOUSE) throw error
      const { kind, message } = error as ClientError
      if (level === 'row') return null
      throw new OperationError(`${side.name} does not show its files: ${message}`, {
        exit: kind === 'denied' ? 'denied' : 'usage',
        hint: '--level bucket and --level row compare without them',
        cause: error,
      })
    }
  }
  const [filesA, filesB] = await Promise.all([filesOf(a), filesOf(b)])
  return filesA === null || filesB === null ? null : [filesA, filesB]
}

/** Prints the differences of `debug diff`, and the parts that `--fix` copies. Pure. */
function describePart({ table, range, rowCount, obstacle }: DifferingPart) {
  const { database, policy, measurement } = table
  const place = { database, retention_policy: policy, measurement }
  return { ...place, start: formatBorder(range.startNs), end: formatBorder(range.endNs), rows: rowCount, obstacle }
}

/** Null for a bound that lies outside the range of timestamps. */
function formatBorder(timeNs: bigint): string | null {
  const isBeyond = timeNs <= -(2n ** 63n) || timeNs >= 2n ** 63n - 1n
  return isBeyond ? null : new Date(Number(timeNs / 1_000_000n)).toISOString()
}

function renderPart(part: DifferingPart): string {
  const { database, retention_policy, measurement, start, end, rows, obstacle } = describePart(part)
  const place = `${database}.${retention_policy}.${measurement} ${start ?? ''}..${end ?? ''}`
  const what = rows === null ? 'every row' : `${rows} rows`
  return obstacle === null ? `fix         ${place}: ${what} of a to b` : `cannot fix  ${place}: ${obstacle}`
}

function renderFiles({ database, retention_policy, measurement, bucket, a, b, ...facts }: FileDifference): string {
  const place = `${database}.${retention_policy}.${measurement} ${bucket.slice(0, 10)}`
  const word = facts.rows_differ ? 'rows differ' : 'same rows, other files'
  const also = facts.same_files === 0 ? '' : `, and ${facts.same_files} that both have`
  const side = (name: string, files: readonly DebugFile[]) =>
    files.length === 0 ? [`  ${name}  (no other file)`] : files.map((file) => `  ${name}  ${renderFile(file)}`)
  return [`file        ${place}: ${word}${also}`, ...side('a', a), ...side('b', b)].join('\n')
}

function renderFile({ path, rows, min_time, max_time, sha256, hidden }: DebugFile): string {
  const name = path.slice(path.lastIndexOf('/') + 1)
  const deletes = hidden === 0 ? '' : `, ${hidden} deletes hide some of its rows`
  return `${name} ${rows} rows ${min_time}..${max_time} sha256 ${sha256.slice(0, 12)}${deletes}`
}

function renderDifference({ level, place, a, b }: TargetDifference): string {
  return `${level.padEnd(11)} ${place}\n  a  ${a ?? '(nothing)'}\n  b  ${b ?? '(nothing)'}`
}
