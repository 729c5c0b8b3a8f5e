/** Runs the queries of InfluxDB's log on both servers. Exits with code 8 if the results differ. */

import { Args, Flags } from '@oclif/core'
import { BaseCommand } from '../../cli/base-command.ts'
import { exitCode } from '../../cli/failure/exit-codes.ts'
import { OperationError } from '../../cli/failure/operation-error.ts'
import { copyConsistencyFlag, hostFlag, serverFlags } from '../../cli/flags/connection-flags.ts'
import { parseDurationFlag } from '../../cli/flags/parse-flags.ts'
import { paceFlags, sourceFlags, sourceTimeoutFlag } from '../../cli/flags/source-flags.ts'
import { ProgressReporter, progressFlags } from '../../cli/progress/progress-reporter.ts'
import { runInterruptible } from '../../cli/run-interruptible.ts'

export default class BackfillReplay extends BaseCommand {
  static override summary = "Run the queries of InfluxDB's log on both servers, and compare the results"
  static override description =
    `Groups the logged queries by shape, which is the statement without its literal values, and runs a few of each shape, one at a time. It sends only statements that are certainly read-only, and never uses a password from the log.

The report shows the differences, the response times of both servers, and the clients that use a feature that HyperbyteDB lacks. It ignores a row order that InfluxDB leaves undefined, the last digits of floats, and points that are still arriving or expiring.

EXIT CODES
  0 no difference   1 the log has no usable query   2 wrong flag   3 no difference, but some queries could not be compared
  4 source or target unreachable   5 not allowed   6 no such file   8 a result differs, or only the target refuses a query   130 stopped by Ctrl-C`
  static override seeAlso = ['backfill run', 'backfill verify', 'debug diff']
  static override examples = [
    '<%= config.bin %> <%= command.id %> --source http://old:8086 --to http://new:8086 influxd.log influxd.log.1.gz',
    'journalctl -u influxdb --since today | <%= config.bin %> <%= command.id %> --source http://old:8086 --to http://new:8086 -',
    '<%= config.bin %> <%= command.id %> --dry-run influxd.log',
  ]
  static override strict = false
  static override args = {
    logs: Args.string({
      description: 'Log files of InfluxDB, plain or gzip; "-" is stdin.',
      required: true,
      ignoreStdin: true,
    }),
  }
  static override flags = {
    ...sourceFlags,
    'source-timeout': sourceTimeoutFlag('Timeout for each query on the source.'),
    ...serverFlags,
    ...copyConsistencyFlag,
    host: hostFlag(['to']),
    samples: Flags.integer({
      default: 3,
      min: 1,
      max: 1000,
      helpValue: 'N',
      summary: 'Number of queries to run for each shape.',
    }),
    settle: Flags.custom<number>({ parse: parseDurationFlag })({
      default: 60_000,
      defaultHelp: async () => '1m',
      helpValue: 'DURATION',
      summary: 'Time that a point may take to reach both servers; newer points do not count as differences.',
    }),
    'dry-run': Flags.boolean({ summary: 'Only count the queries and list the clients; this needs no server.' }),
    rate: paceFlags.rate,
    'max-source-load': paceFlags['max-source-load'],
    'quiet-hours': paceFlags['quiet-hours'],
    ...progressFlags,
  }

  async run() {
    const { flags, argv } = await this.parse(BackfillReplay)
    const { runReplayCommand } = await import('../../cli/backfill/run-replay-command.ts')
    const { printReplay } = await import('../../cli/backfill/print-replay.ts')
    const { exitOf } = await import('../../cli/backfill/replay-document.ts')
    using progress = ProgressReporter.fromFlags(flags)
    const document = await runInterruptible(
      () => null,
      (signal) => runReplayCommand(flags, { paths: argv.map(String), progress, signal }),
    )
    progress.finish(document.verdicts)
    this.log(printReplay(document, process.stdout.columns || 120))
    const exit = exitOf(document)
    if (document.shapes === 0 && exit !== 'mismatch') {
      throw new OperationError('the log has no query that can be replayed', {
        exit: 'failed',
        hint: 'InfluxDB logs queries with [http] log-enabled = true, or with [data] query-log-enabled = true and [logging] level = "info"; it writes to stderr, or to [http] access-log-path',
      })
    }
    process.exitCode = exitCode(exit)
    return document
  }
}
