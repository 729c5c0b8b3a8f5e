/** Reads files into a database: line protocol, exports of InfluxDB, and tables. */

import { Args, Flags, type Interfaces } from '@oclif/core'
import { BaseCommand } from '../cli/base-command.ts'
import { refuseCoarseTimes } from '../cli/check-precision.ts'
import { OperationError } from '../cli/failure/operation-error.ts'
import { databaseFlags, hostFlag, lookupConsistencyFlag } from '../cli/flags/connection-flags.ts'
import { requireFlag } from '../cli/flags/parse-flags.ts'
import { FILE_FORMATS, type FileFormat, formatOfFile, isTableFormat } from '../cli/import/file-format.ts'
import { filesOf } from '../cli/import/files-of.ts'
import { createDatabase, databaseQuestion, requireDatabase } from '../cli/import/import-database.ts'
import { importFlags } from '../cli/import/import-flags.ts'
import { runImportLines } from '../cli/import/import-lines-command.ts'
import { describeFiles, runImportTables } from '../cli/import/import-tables-command.ts'
import { refuseMergedPolicies } from '../cli/import/refuse-merged-policies.ts'
import { targetFlags, withTarget } from '../cli/open-target.ts'
import { withAnswers } from '../cli/questions/with-answers.ts'
import { resumeCommand } from '../cli/resume-command.ts'
import { isDatabaseMissing } from '../client/client-error.ts'
import { requireProcessor } from '../engine/client.ts'
import { isPipe } from '../operations/transfer/open-input.ts'
import { isInfluxExport, readStart } from '../operations/transfer/read-head.ts'
import { REPEATED_HOURS, TIME_UNITS } from '../operations/transfer/table/cell.ts'

const TABLE = 'CSV, JSON, PARQUET, XLSX'

/** Flags that hold for tables only. The text is the hint when somebody gives one with line protocol. */
const TABLE_FLAGS = {
  measurement: 'every line names its measurement',
  tags: 'every line names its tags',
  map: 'every line says which values are tags and which are fields',
  'timestamp-column': 'the timestamp is at the end of every line',
  'timestamp-unit': 'give the unit of the times with --precision',
  'timestamp-format': 'give the unit of the times with --precision',
  timezone: 'the timestamps are Unix times',
  'hour-ending': 'the timestamps are Unix times',
  'repeated-hour': 'the timestamps are Unix times',
  date: 'the timestamps are Unix times',
  'decimal-comma': 'numbers have a decimal point there',
  separator: 'commas and spaces separate the parts of a line',
  'header-line': 'line protocol has no header',
  encoding: 'line protocol is UTF-8 or UTF-16; convert other files with iconv',
  sheet: 'line protocol has no sheets',
  'dedup-column': 'several lines of one point are merged, and the last value of each field is kept',
  duplicates: 'several lines of one point are merged, and the last value of each field is kept',
  'skip-existing': 'a line with a timestamp may be imported twice, and is still one point',
  interleave: 'lines are not compared with stored points',
  missing: 'a line omits the fields that have no value',
  'not-missing': 'every number in a line is a value',
  rows: 'every line is a point',
  batch: 'lines are sent in requests of a few MB',
  'schema-only': '--dry-run reads and counts without writing',
} as const
const LINE_FLAGS = { precision: 'give the unit of the times with --timestamp-unit' } as const

export default class Import extends BaseCommand {
  static override summary = 'Import files: line protocol, InfluxDB exports, CSV, JSON, Parquet, .xlsx'
  static override description =
    `The format comes from the name (.lp, .line, .csv, .tsv, .txt, .json, .jsonl, .parquet, .xlsx; text files may end in .gz), the content or --format.
The columns of a table become fields unless --tags, --map or --timestamp-column say otherwise; --dry-run shows the result. The import asks before it writes if a table
is ambiguous, as the date 01/02/2024 is, if it would change a stored value, or if it may come from a different device than the stored points.
On a terminal, it asks you, and then prints the command with your answers as flags. A script gets all questions in one error. With --resume, the same command
resumes after an interruption. Importing a file twice changes nothing for points with timestamps.

EXIT CODES
  0 all imported   1 more points refused than --max-errors allows   2 wrong flag, or open questions
  3 some points were refused, or some Parquet files are damaged   4 server unreachable
  5 not allowed   6 no such file or database   9 the data directory is in use   11 disk full   130 stopped by Ctrl-C`
  static override seeAlso = ['write', 'export', 'backfill load', 'help config']
  static override examples = [
    '<%= config.bin %> <%= command.id %> -d telegraf telegraf.lp.gz --resume --errors-file refused.lp',
    '<%= config.bin %> <%= command.id %> -d iot readings.parquet --measurement readings --tags device,site --timestamp-column ts',
    '<%= config.bin %> <%= command.id %> -d iot readings.csv --measurement readings --map device=tag:dev --map id=skip --dry-run',
  ]
  static override strict = false
  static override args = {
    files: Args.string({ description: 'Files, or directories that an export wrote; "-" is stdin.', required: true }),
  }
  static override flags = {
    ...targetFlags,
    host: hostFlag([]),
    ...databaseFlags,
    ...lookupConsistencyFlag,
    format: Flags.option({ options: FILE_FORMATS })({
      summary: 'Format of the files [default: from name or content].',
    }),
    precision: Flags.option({ options: ['ns', 'u', 'ms', 's', 'm', 'h'] as const })({
      summary: 'Unit of the timestamps of line protocol [default: ns].',
    }),
    measurement: Flags.string({
      char: 'm',
      helpGroup: TABLE,
      helpValue: 'NAME',
      summary: 'Measurement to write the rows to [default, or with an empty value: the name of each file].',
    }),
    tags: Flags.string({ helpGroup: TABLE, helpValue: 'A,B', summary: 'Columns that are tags.' }),
    map: Flags.string({
      multiple: true,
      multipleNonGreedy: true,
      helpGroup: TABLE,
      helpValue: 'COLUMN=ROLE',
      summary: 'tag:KEY, field:NAME, field:NAME:TYPE, field:NAME:UNIT, time or skip; may be repeated.',
    }),
    'timestamp-column': Flags.string({
      helpGroup: TABLE,
      helpValue: 'NAME',
      summary:
        'Column with the time, or several with its parts: Date,Time [default: time, timestamp, …, or the only column with times].',
    }),
    'timestamp-unit': Flags.option({ options: TIME_UNITS })({
      default: 'auto' as const,
      helpGroup: TABLE,
      summary: 'Unit of numeric timestamps; auto detects it from the latest one.',
    }),
    'timestamp-format': Flags.string({
      helpGroup: TABLE,
      helpValue: 'FORMAT',
      summary: 'Format of the dates: dmy, mdy, ymd, excel (days since 1900) or a pattern such as "%d.%m.%Y %H:%M".',
    }),
    timezone: Flags.string({
      helpGroup: TABLE,
      helpValue: 'ZONE',
      summary:
        'Time zone of times and dates without one, such as Europe/Zurich or -08:00 [default: ask] [env: HYPERBYTE_TIMEZONE].',
    }),
    'hour-ending': Flags.boolean({
      allowNo: true,
      helpGroup: TABLE,
      summary:
        'Each local time marks the end of a period and has the UTC offset of its start, as grid operators write it [default: ask if the rows at a daylight saving change suggest it].',
    }),
    'repeated-hour': Flags.option({ options: REPEATED_HOURS })({
      helpGroup: TABLE,
      summary:
        'For local times that occur twice when clocks go back: skip the rows, take the first or the second hour, or trust their order [default: stop unless the rows show which hour they mean].',
    }),
    date: Flags.string({
      helpGroup: TABLE,
      helpValue: 'DATE',
      summary: 'Date of all rows, for a text file with only times of day; with --timestamp-format, also a year.',
    }),
    'decimal-comma': Flags.boolean({
      allowNo: true,
      helpGroup: TABLE,
      summary: 'Numbers look like 1.234,5, or with --no-decimal-comma like 1,234.5 [default: detected].',
    }),
    separator: Flags.string({
      helpGroup: TABLE,
      helpValue: 'CHAR',
      summary: 'Cell separator of a text file; "tab" for a tab [default: detected].',
    }),
    'header-line': Flags.integer({
      min: 1,
      helpGroup: TABLE,
      helpValue: 'N',
      summary: 'Line with the column names, in a text file or sheet [default: detected].',
    }),
    encoding: Flags.string({
      helpGroup: TABLE,
      helpValue: 'NAME',
      summary: 'Encoding of a text file, such as windows-1251 [default: UTF-8, UTF-16 or Windows-1252, detected].',
    }),
    sheet: Flags.string({
      helpGroup: TABLE,
      helpValue: 'NAME|N',
      summary: 'Sheet of a workbook [default: the first visible one].',
    }),
    rows: Flags.string({
      helpGroup: TABLE,
      helpValue: 'PATH',
      summary: 'Array in a JSON object that has the rows, such as energy.values [default: detected].',
    }),
    missing: Flags.string({
      multiple: true,
      multipleNonGreedy: true,
      helpGroup: TABLE,
      helpValue: '[COLUMN=]MARK',
      summary: 'Marker for a missing value in one column, such as temp=-999, or in all; may be repeated.',
    }),
    'not-missing': Flags.string({
      multiple: true,
      multipleNonGreedy: true,
      helpGroup: TABLE,
      helpValue: '[FIELD=]NUMBER',
      summary: 'Number that looks like such a marker but is a value, such as depth=-999; may be repeated.',
    }),
    duplicates: Flags.option({ options: ['keep', 'last'] as const })({
      helpGroup: TABLE,
      summary:
        'For rows of the same series and time: keep all values, a nanosecond apart where they collide, or the last value of each field [default: stop if a value would be lost, or a stored one changed].',
    }),
    interleave: Flags.boolean({
      helpGroup: TABLE,
      summary:
        'Import a file although its series has other points between its rows [default: ask, because they may come from another device].',
    }),
    'skip-existing': Flags.string({
      helpGroup: TABLE,
      helpValue: 'COLUMN',
      exclusive: ['dedup-column'],
      summary: 'Skip a row if the target or an earlier file already has its value in this column, such as an ID.',
    }),
    'dedup-column': Flags.string({
      helpGroup: TABLE,
      helpValue: 'NAME',
      summary: 'When rows have the same series and time, keep the one with the greatest value in this column.',
    }),
    batch: Flags.integer({
      min: 2048,
      helpGroup: TABLE,
      helpValue: 'ROWS',
      summary: 'Maximum rows per request [default: depends on the number of columns].',
    }),
    'schema-only': Flags.boolean({
      helpGroup: TABLE,
      summary: 'Print which tag or field each column would become, and stop.',
    }),
    'create-database': Flags.boolean({ summary: 'Create the database if it does not exist.' }),
    resume: Flags.boolean({ summary: 'Save the progress in a file next to the first input, and resume from it.' }),
    ...importFlags,
  }

  async run() {
    const { flags: given, argv, raw } = await this.parse(Import)
    const isZoneTyped = raw.some((token) => token.type === 'flag' && token.flag === 'timezone')
    const flags = isZoneTyped ? given : { ...given, timezone: undefined, usualZone: given.timezone }
    const [first] = argv.map(String)
    const files = filesOf(argv.map(String), flags.format ?? null, flags.measurement !== undefined)
    const formats = new Set(files.map((file) => flags.format ?? formatOf(file, flags)))
    if (formats.size > 1) {
      throw new OperationError('files of several formats in one import', {
        exit: 'usage',
        hint: 'import them one after the other, those of a directory with --format csv',
      })
    }
    const [format] = formats
    refuseFlags(isTableFormat(format) ? LINE_FLAGS : TABLE_FLAGS, flags, format)
    if (flags.rows !== undefined && format !== 'jsonl') refuseFlags({ rows: 'only JSON has arrays' }, flags, format)
    if (flags.duplicates === 'keep' && flags['dedup-column'] !== undefined) {
      throw new OperationError('--duplicates keep keeps every row, and --dedup-column only one', {
        exit: 'usage',
        hint: 'leave one of them out',
      })
    }
    if (format === 'parquet') requireProcessor('an import of Parquet', 'run it on another machine, with --host')
    const command = {
      flags,
      args: process.argv.slice(2),
      answerable: answerableFlags(format),
      isReadOnce: !isTableFormat(format) && files.some(isPipe),
    }
    if (flags['schema-only'] && isTableFormat(format)) {
      const schema = await describeFiles(command, files, format)
      this.log(schema.text)
      return schema.document
    }
    const isNeeded = format !== 'influx-export'
    const database = isNeeded ? requireFlag<string>(flags.database, '--database NAME') : (flags.database ?? '')
    const place = {
      statePath: flags.resume && !isPipe(first) ? `${first.replace(/\/+$/, '')}.import-state` : null,
      schema: 'hyperbyte.import/1',
    }
    if (isTableFormat(format)) {
      refuseMergedPolicies({ paths: argv.map(String), files, database, rp: flags.rp, dataDir: flags['data-dir'] })
      return this.conclude(await runImportTables(command, { ...place, files, format, database }))
    }
    const section = format === 'influx-export' ? ('start' as const) : ('dml' as const)
    const summary = await withAnswers(command, async ({ flags, args, isProbe, approve }) => {
      const isPrecisionImplied = format === 'line' && flags.precision === undefined
      if (isPrecisionImplied) for (const file of files) if (!isPipe(file)) refuseCoarseTimes(file, readStart(file))
      const isCreated = flags['create-database'] && database !== '' && !flags['dry-run']
      // A login that may only write cannot look for the database, so only the first write tells for certain.
      if (isProbe && isNeeded && !isCreated && !flags['dry-run'])
        await withTarget(flags, (target) => requireDatabase(target, database))
      await approve()
      if (isCreated) await withTarget(flags, (target) => createDatabase(target, database), { isCreated: true })
      return await runImportLines(flags, {
        ...place,
        resume: flags.resume ? resumeCommand(args) : null,
        files: files.map((path) => ({ path, context: { section, database, retentionPolicy: flags.rp ?? '' } })),
        precision: flags.precision ?? 'ns',
        ...(isPrecisionImplied && { checkStart: refuseCoarseTimes }),
        areStatementsRun: format === 'influx-export',
        databaseOverride: flags.database ?? null,
      }).catch((error) => {
        throw isNeeded && !isCreated && isDatabaseMissing(error) ? databaseQuestion(error) : error
      })
    })
    return this.conclude(summary)
  }
}

function answerableFlags(format: FileFormat): Interfaces.FlagInput {
  const names = ['create-database', ...Object.keys(isTableFormat(format) ? TABLE_FLAGS : LINE_FLAGS)]
  return Object.fromEntries(
    Object.entries(Import.flags).filter(([name]) => names.includes(name) && name !== 'schema-only'),
  )
}

/** An export of InfluxDB names its databases itself, so without --database its content decides, not its name. */
function formatOf(file: string, { database }: { readonly database?: string }): FileFormat {
  return database === undefined && isInfluxExport(file) ? 'influx-export' : formatOfFile(file)
}

/** Refuses flags that have no effect on this format: the user expects another result than the import would give. */
function refuseFlags(
  advice: Readonly<Record<string, string>>,
  flags: Readonly<Record<string, unknown>>,
  format: string,
) {
  for (const [name, hint] of Object.entries(advice)) {
    const value = flags[name]
    if (value === undefined || value === false || value === DEFAULTS.get(name)) continue
    throw new OperationError(`--${name} has no effect on files of the format ${format}`, { exit: 'usage', hint })
  }
}

const DEFAULTS: ReadonlyMap<string, string> = new Map([
  ['precision', 'ns'],
  ['timestamp-unit', 'auto'],
])
