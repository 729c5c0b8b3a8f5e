/** Compares source and target of a backfill. Ends with 8 when they differ. */

import { Flags } from '@oclif/core'
import { damageDocuments, describeDamages } from '../../cli/backfill/describe-damages.ts'
import { toSourceAddress } from '../../cli/backfill/options-of-flags.ts'
import { printVerification } from '../../cli/backfill/print-verification.ts'
import { targetToCheck } from '../../cli/backfill/remembered-target.ts'
import { openState, stateFlag } from '../../cli/backfill/state-flag.ts'
import { BaseCommand } from '../../cli/base-command.ts'
import { exitCode } from '../../cli/failure/exit-codes.ts'
import { OperationError } from '../../cli/failure/operation-error.ts'
import { copyConsistencyFlag, hostFlag } from '../../cli/flags/connection-flags.ts'
import { allFilesFlag, fileSourceFlags, scopeFlags, sourceFlags, windowOf } from '../../cli/flags/source-flags.ts'
import { openTarget, targetFlags } from '../../cli/open-target.ts'
import { ProgressReporter, progressFlags } from '../../cli/progress/progress-reporter.ts'
import { connectionFlagsOf } from '../../cli/resume-command.ts'
import { runInterruptible } from '../../cli/run-interruptible.ts'
import { formatTime, shell } from '../../engine/client.ts'
import type { Verification } from '../../operations/backfill/verify-backfill.ts'

export default class BackfillVerify extends BaseCommand {
  static override summary = 'Compare source and target of a backfill'
  static override description =
    `Compares the current state of both: missing policies, measurements and fields, and the timestamps and values of every field.
From a HyperbyteDB, it also compares the version of InfluxDB, tasks, Telegraf's configurations and revoked tokens.
Rejected points count as differences, and so do points that arrived since the last run. \`backfill run\` with the same --state copies
missing points. A slice is one measurement in one time range.
--sample 10% compares the values in a tenth of the slices, and only the counts in the others.

EXIT CODES
  0 no difference   2 wrong flag, or not confirmed   3 no difference, but files or shards of the source are damaged or left behind   4 source or target unreachable   5 not allowed
  6 no such backfill or database   7 InfluxDB 3 has restarted   8 something differs   9 the data directory is in use   130 stopped by Ctrl-C`
  static override seeAlso = ['backfill run', 'backfill replay', 'debug diff']
  static override examples = [
    '<%= config.bin %> <%= command.id %> --state ./bf',
    '<%= config.bin %> <%= command.id %> --state ./bf --sample 100% --json',
  ]
  static override flags = {
    ...sourceFlags,
    ...fileSourceFlags,
    ...allFilesFlag,
    ...targetFlags,
    ...copyConsistencyFlag,
    host: hostFlag(['to']),
    ...stateFlag,
    sample: Flags.string({
      default: '100%',
      helpValue: 'P%',
      summary:
        'Fraction of the slices in which to compare the values. In the other slices, the values are only counted.',
    }),
    start: scopeFlags.start,
    end: scopeFlags.end,
    ...progressFlags,
  }

  async run() {
    const { flags } = await this.parse(BackfillVerify)
    const { verifyDatabases } = await import('../../operations/backfill/verify-databases.ts')
    const state = await openState(flags.state)
    const sample = parseShare(flags.sample)
    using reporter = ProgressReporter.fromFlags(flags)
    const place = targetToCheck(flags, state.begun()[0].readSettings(), (text) => reporter.warn(text))
    const call = { state, source: toSourceAddress(flags), openTarget: () => openTarget(place), window: windowOf(flags) }
    const {
      verification: outcome,
      damages,
      ...facts
    } = await runInterruptible(
      () => null,
      (signal) => verifyDatabases({ ...call, sample, progress: reporter, signal }),
    )
    reporter.finish({ differences: outcome.differences.length })
    const connectionFlags = connectionFlagsOf(process.argv.slice(2))
    this.log(printVerification(outcome, { ...facts, state: flags.state, connectionFlags }))
    for (const line of describeDamages(damages)) this.log(line)
    if (damages.length > 0) this.log('the copy is incomplete: points of these files were not compared')
    if (outcome.differences.length > 0) process.exitCode = exitCode('mismatch')
    else if (damages.length > 0) process.exitCode = exitCode('partial')
    return { ...toDocument(outcome), ...(damages.length > 0 && { damages: damageDocuments(damages) }) }
  }
}

function toDocument({ sliceCount, readSliceCount, pointCount, differences }: Verification) {
  return {
    schema: 'hyperbyte.backfill.verify/2',
    slices: sliceCount,
    read_slices: readSliceCount,
    points: pointCount,
    differences: differences.map(({ retentionPolicy, startNs, endNs, database, measurement, field, ...sides }) => ({
      database,
      retention_policy: retentionPolicy,
      measurement,
      start: startNs === null ? null : formatTime(BigInt(startNs)),
      end: endNs === null ? null : formatTime(BigInt(endNs)),
      field,
      ...sides,
    })),
  }
}

function parseShare(text: string): number {
  const match = /^(\d+(?:\.\d+)?)%$/.exec(text)
  const share = match === null ? Number.NaN : Number(match[1]) / 100
  if (share >= 0 && share <= 1) return share
  throw new OperationError(shell`--sample ${text} is not a share`, { exit: 'usage', hint: '--sample 10%' })
}
