/** Writes a database, or a part of it, to files. */

import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { Flags } from '@oclif/core'
import { BaseCommand } from '../cli/base-command.ts'
import { exitCode } from '../cli/failure/exit-codes.ts'
import { OperationError } from '../cli/failure/operation-error.ts'
import { copyConsistencyFlag, databaseFlags } from '../cli/flags/connection-flags.ts'
import { csvFlags, formulaHandlingOf } from '../cli/flags/csv-flags.ts'
import { requireFlag } from '../cli/flags/parse-flags.ts'
import { parseTimeFlag } from '../cli/flags/parse-time-flag.ts'
import { windowOf } from '../cli/flags/source-flags.ts'
import { targetFlags, withTarget } from '../cli/open-target.ts'
import { formatCounted, formatSeconds } from '../cli/progress/format-quantity.ts'
import { ProgressReporter, progressFlags } from '../cli/progress/progress-reporter.ts'
import { resumeCommand } from '../cli/resume-command.ts'
import { runInterruptible } from '../cli/run-interruptible.ts'
import { counted } from '../client/text/format-number.ts'
import { requireProcessor } from '../engine/client.ts'
import { EXPORT_FORMATS } from '../operations/transfer/export-format.ts'

const timeFlag = Flags.custom<bigint>({ parse: parseTimeFlag, helpValue: 'TIME' })

export default class Export extends BaseCommand {
  static override summary = 'Export a database to files: line protocol, CSV, JSON lines, Parquet, Excel'
  static override description =
    `Writes one file per measurement into --out, or one per measurement and day with --partition day; "-" is stdout. Line protocol files start with the directives of \`influx -import\`, which other programs read as comments. \`import\` reads the files back as the same points, without any flag; xlsx keeps times only to the millisecond. For CSV and JSON Lines, a sidecar file (.cpu.columns.json) records tags and types.

For a spreadsheet, use --format xlsx: times are dates in UTC, and no string is evaluated as a formula. A file can have at most 1,048,575 rows.

EXIT CODES
  0 done   2 wrong flag   3 done, but the files lack some rows or types, or some data exists only in a rollup   4 server unreachable   5 not allowed
  6 no such database or measurement   7 the format cannot represent the data, or --out has outdated files   9 the data directory is in use   11 disk full   130 stopped by Ctrl-C`
  static override seeAlso = ['import', 'backup', 'help config']
  static override examples = [
    '<%= config.bin %> <%= command.id %> -d telegraf --start -7d --out ./telegraf --compress gzip --partition day',
    '<%= config.bin %> <%= command.id %> -d telegraf --measurement cpu --format parquet --out ./cpu --data-dir /var/lib/hyperbyte',
    `<%= config.bin %> <%= command.id %> -d telegraf -m cpu --where "host = 'a'" --format csv --out - > cpu.csv`,
    '<%= config.bin %> <%= command.id %> -d telegraf -m cpu --start -1d --format xlsx --out ./sheets',
  ]
  static override flags = {
    ...targetFlags,
    ...databaseFlags,
    ...copyConsistencyFlag,
    'all-policies': Flags.boolean({
      exclusive: ['rp'],
      summary: 'Export all retention policies, each into its own directory under --out.',
    }),
    format: Flags.option({ options: EXPORT_FORMATS })({ default: 'line' as const, summary: 'Format of the files.' }),
    start: timeFlag({ summary: 'Only points at or after this time.' }),
    end: timeFlag({ summary: 'Only points before this time.' }),
    measurement: Flags.string({
      char: 'm',
      multiple: true,
      multipleNonGreedy: true,
      helpValue: 'NAME',
      summary: 'Only this measurement; may be repeated.',
    }),
    where: Flags.string({ default: '', helpValue: 'CONDITION', summary: 'InfluxQL condition on tags and fields.' }),
    compress: Flags.option({ options: ['none', 'gzip'] as const })({
      default: 'none' as const,
      summary: 'Compress text files.',
    }),
    partition: Flags.option({ options: ['none', 'day'] as const })({
      default: 'none' as const,
      summary: 'Write one file for each day.',
    }),
    out: Flags.string({ char: 'o', default: '-', helpValue: 'DIR|-', summary: 'Directory, or stdout.' }),
    ...csvFlags,
    resume: Flags.boolean({
      summary: 'Resume an interrupted export that had the same flags, and keep its finished files.',
    }),
    ...progressFlags,
  }

  async run() {
    const { flags } = await this.parse(Export)
    const database = requireFlag(flags.database, '--database NAME')
    const isStdout = flags.out === '-'
    if (isStdout && (flags.format === 'parquet' || flags.partition === 'day' || this.jsonEnabled())) {
      throw new OperationError('--format parquet, --partition day and --json cannot write to stdout', {
        exit: 'usage',
        hint: 'add --out DIR',
      })
    }
    if (isStdout && flags.format === 'xlsx') {
      throw new OperationError('--format xlsx cannot write to stdout', { exit: 'usage', hint: 'add --out DIR' })
    }
    if (isStdout && flags['all-policies'] && flags.format !== 'line') {
      throw new OperationError(`--all-policies cannot write ${flags.format} to stdout`, {
        exit: 'usage',
        hint: 'add --out DIR',
      })
    }
    if (flags.format === 'parquet') requireProcessor('--format parquet', 'choose another format, such as csv')
    const { exportDatabase } = await import('../operations/transfer/export-database.ts')
    using reporter = ProgressReporter.fromFlags(flags)
    using temp = mkdtempDisposableSync(join(tmpdir(), 'hyperbyte-export-'))
    const startedMs = performance.now()
    const totals = await runInterruptible(
      () => (isStdout ? null : resumeCommand(process.argv.slice(2), { add: ['--resume'] })),
      (signal) =>
        withTarget(flags, (source) =>
          exportDatabase({
            source,
            database,
            retentionPolicy: flags['all-policies'] ? null : (flags.rp ?? ''),
            measurements: flags.measurement ?? [],
            window: windowOf(flags),
            where: flags.where,
            format: flags.format,
            formulas: formulaHandlingOf(flags),
            isCompressed: flags.compress === 'gzip',
            isDaily: flags.partition === 'day',
            directory: isStdout ? null : resolve(flags.out),
            isResumed: flags.resume,
            tempDir: temp.path,
            progress: reporter,
            signal,
          }),
        ),
    )
    reporter.finish({ rows: totals.rowCount })
    const seconds = (performance.now() - startedMs) / 1000
    const { skippedFileCount } = totals
    const skipped = skippedFileCount === 0 ? '' : `, ${formatCounted(skippedFileCount, 'file')} left as before`
    this.note(
      `exported ${formatCounted(totals.rowCount, 'row')}, ${formatCounted(totals.fileCount, 'file')}${skipped}, ${formatSeconds(seconds)}`,
    )
    if (totals.leftOutPolicies.length > 0) {
      const advice = '--all-policies exports all, and --rp one policy'
      this.problem(
        `only the default policy was exported, without the points of ${totals.leftOutPolicies.join(', ')}; ${advice}`,
      )
      process.exitCode = exitCode('partial')
    }
    if (totals.lostCount > 0) {
      this.problem(`${counted(totals.lostCount, 'row has', 'rows have')} a name that line protocol cannot represent`)
      process.exitCode = exitCode('partial')
    }
    if (totals.convertedCount > 0) process.exitCode = exitCode('partial')
    return {
      schema: 'hyperbyte.export/1',
      rows: totals.rowCount,
      files: totals.fileCount,
      skipped_files: totals.skippedFileCount,
      lost_rows: totals.lostCount,
      elapsed_s: Number(seconds.toFixed(3)),
    }
  }
}
