/** Runs a continuous query over the past. */

import { Args, Flags } from '@oclif/core'
import { BaseCommand } from '../../cli/base-command.ts'
import { findContinuousQuery } from '../../cli/cq/read-continuous-queries.ts'
import { exitCode } from '../../cli/failure/exit-codes.ts'
import { OperationError } from '../../cli/failure/operation-error.ts'
import { copyConsistencyFlag } from '../../cli/flags/connection-flags.ts'
import { parseDurationFlag } from '../../cli/flags/parse-flags.ts'
import { parseTimeFlag } from '../../cli/flags/parse-time-flag.ts'
import { windowOf } from '../../cli/flags/source-flags.ts'
import { targetFlags, withTarget } from '../../cli/open-target.ts'
import { formatCounted } from '../../cli/progress/format-quantity.ts'
import { ProgressReporter, progressFlags } from '../../cli/progress/progress-reporter.ts'
import { resumeCommand } from '../../cli/resume-command.ts'
import { runInterruptible } from '../../cli/run-interruptible.ts'
import { HOUR_MS } from '../../engine/client.ts'
import type { TimeRange } from '../../engine/index.ts'
import { type PastRunTotals, runPast } from '../../operations/continuous/run-past.ts'
import { Interruption } from '../../operations/interruption.ts'

const timeFlag = Flags.custom<bigint>({ parse: parseTimeFlag, helpValue: 'TIME' })
const durationFlag = Flags.custom<number>({ parse: parseDurationFlag, helpValue: 'DURATION' })

const SLICE_MS_DEFAULT = 24 * HOUR_MS

const nowNs = (): bigint => BigInt(Date.now()) * 1_000_000n

export default class CqRun extends BaseCommand {
  static override summary = 'Run a continuous query over a past time range'
  static override description =
    `Computes every bucket that overlaps the time range and has ended, oldest first, with one SELECT for each --slice. It skips buckets whose
source points may have expired, so that it never replaces a complete result with a partial one. After Ctrl-C or a failure, it prints
the command with which you can resume. The user needs READ on the source, and READ and WRITE on the target.

EXIT CODES
  0 done   2 wrong flag   3 done, but old buckets were skipped   4 server unreachable   5 not allowed   6 no such query   130 stopped by Ctrl-C`
  static override seeAlso = ['cq list', 'help config']
  static override examples = [
    '<%= config.bin %> <%= command.id %> cpu_1h --start -30d',
    '<%= config.bin %> <%= command.id %> cpu_1h -d telegraf --start 2026-01-01 --end 2026-07-01 --dry-run',
  ]
  static override args = { name: Args.string({ required: true, description: 'Name of the continuous query.' }) }
  static override flags = {
    ...targetFlags,
    ...copyConsistencyFlag,
    timeout: durationFlag({
      default: HOUR_MS,
      defaultHelp: async () => '1h',
      helpGroup: 'CONNECTION',
      summary: 'How long to wait for each SELECT.',
    }),
    database: Flags.string({
      char: 'd',
      helpValue: 'NAME',
      summary: 'Database of the continuous query, if several databases have one with this name.',
    }),
    start: timeFlag({ required: true, summary: 'Begin with the bucket that contains this time.' }),
    end: timeFlag({ summary: 'Only buckets that begin before this time [default: now].' }),
    slice: durationFlag({ summary: 'Time range of one SELECT; at least one bucket [default: 1d].' }),
    'dry-run': Flags.boolean({ default: false, summary: 'Print what would be computed, but write nothing.' }),
    ...progressFlags,
  }

  async run() {
    const { args, flags } = await this.parse(CqRun)
    const range = windowOf({ start: flags.start, end: flags.end ?? nowNs() })
    const { formatTime, readPastQuery } = await import('../../engine/index.ts')
    const timesOf = ({ startNs, endNs }: TimeRange) => ({ start: formatTime(startNs), end: formatTime(endNs) })
    const progress = ProgressReporter.fromFlags(flags)
    let reachedNs: bigint | null = null
    const resume = (): string => {
      const { start, end } = timesOf({ ...range, startNs: reachedNs ?? range.startNs })
      return resumeCommand(process.argv.slice(2), {
        drop: ['--start', '--end'],
        add: [`--start=${start}`, `--end=${end}`],
      })
    }
    try {
      const { database, ...totals } = await runInterruptible(resume, (signal) =>
        withTarget(flags, async (target) => {
          const found = await findContinuousQuery(target, { name: args.name, database: flags.database })
          const { database, failedIntervals } = found
          const query = readPastQuery(found.query)
          if (query.rangeDependence !== null && flags.slice === undefined) {
            const message = `${args.name} has ${query.rangeDependence}, so its results depend on the time range of each run`
            throw new OperationError(message, { exit: 'usage', hint: 'choose that range with --slice DURATION' })
          }
          const sliceNs = BigInt(flags.slice ?? SLICE_MS_DEFAULT) * 1_000_000n
          const failedFromNs = failedIntervals.length === 0 ? null : await parseTimeFlag(failedIntervals[0].start)
          const request = { target, database, query, range, failedFromNs, sliceNs, nowNs, signal }
          const onSlice = (startNs: bigint): void => {
            reachedNs = startNs
          }
          return { database, ...(await runPast({ ...request, isDryRun: flags['dry-run'], progress, onSlice })) }
        }),
      )
      progress.finish({ slices: totals.sliceCount, points: totals.pointCount })
      const skipped = totals.skipped.map((each) => ({ ...timesOf(each), reason: each.reason }))
      for (const { start, end, reason } of skipped)
        this.problem(`skipped the buckets from ${start} to ${end}: ${reason}`)
      if (skipped.length > 0) process.exitCode = exitCode('partial')
      const times = totals.range && timesOf(totals.range)
      this.note(describeRun(times, totals, flags['dry-run']))
      return {
        schema: 'hyperbyte.cq.run/1',
        database,
        name: args.name,
        start: times?.start ?? null,
        end: times?.end ?? null,
        slices: totals.sliceCount,
        points: totals.pointCount,
        skipped,
        dry_run: flags['dry-run'],
      }
    } catch (error) {
      progress.finish()
      if (reachedNs !== null && !(error instanceof Interruption)) this.problem(`to continue: ${resume()}`)
      throw error
    }
  }
}

function describeRun(times: Record<'start' | 'end', string> | null, totals: PastRunTotals, isDryRun: boolean): string {
  if (times === null)
    return 'nothing to compute: the time range has no bucket that has ended and has all its source points'
  const slices = `${times.start} to ${times.end} in ${formatCounted(totals.sliceCount, 'slice')}`
  return isDryRun ? `would compute ${slices}` : `computed ${slices}, wrote ${formatCounted(totals.pointCount, 'point')}`
}
