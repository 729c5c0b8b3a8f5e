/** Runs InfluxQL, SQL or Flux on a server or a data directory. The answer goes to stdout or to a file. */

import { extname, resolve } from 'node:path'
import { Args, Flags } from '@oclif/core'
import { BaseCommand } from '../cli/base-command.ts'
import { type ChartFlagValues, chartFlags } from '../cli/chart/chart-flags.ts'
import type { ChartPlace } from '../cli/chart/paint-charts.ts'
import { exitCode } from '../cli/failure/exit-codes.ts'
import { OperationError } from '../cli/failure/operation-error.ts'
import { databaseFlags, queryConsistencyFlag, TIMEOUT_MS_DEFAULT } from '../cli/flags/connection-flags.ts'
import { csvFlags, formulaHandlingOf } from '../cli/flags/csv-flags.ts'
import { parseDurationFlag } from '../cli/flags/parse-flags.ts'
import { parseFluxParams, parseParams, parseSqlParams } from '../cli/flags/parse-param.ts'
import { targetFlags, withTarget } from '../cli/open-target.ts'
import { type AnswerSink, copyPieces, FileSink, StdoutSink } from '../cli/query/answer-sink.ts'
import { mayCopy } from '../cli/query/may-copy.ts'
import { isNotedAsEmpty, noteEmptyResults } from '../cli/query/note-empty-results.ts'
import { type PrintFormat, printAnswer } from '../cli/query/print-answer.ts'
import { RowLimit } from '../cli/query/row-limit.ts'
import { readWholeFile } from '../cli/read-input.ts'
import { consoleOfProcess, type RepairConsole, repairFlags } from '../cli/repair/repair-console.ts'
import { withRepairs } from '../cli/repair/with-repairs.ts'
import { ClientError } from '../client/client-error.ts'
import { isUnanswered } from '../client/connection-failure.ts'
import type { QueryCall, QueryTarget, Target } from '../client/target.ts'
import { counted } from '../client/text/format-number.ts'
import type { FormulaHandling } from '../client/text/spreadsheet-formula.ts'
import { shell } from '../engine/client.ts'

const FORMATS = ['table', 'vertical', 'chart', 'csv', 'json', 'jsonl', 'line', 'parquet', 'arrow', 'xlsx'] as const
type Format = (typeof FORMATS)[number]

const FORMAT_OF_ENDING = new Map([
  ...['csv', 'json', 'jsonl', 'parquet', 'arrow', 'xlsx'].map((format) => [`.${format}`, format] as const),
  ['.lp', 'line'],
])

function copyCutOff(cause: unknown): ClientError {
  const hint = 'run it again with --timeout 0; points that are written twice do no harm'
  return new ClientError('unreachable', 'no response within --timeout: the copy is incomplete', { cause, hint })
}

export default class Query extends BaseCommand {
  static override summary = 'Run InfluxQL, SQL or Flux'
  static override description = `Prints one table for each series. Several statements are separated by semicolons.
With --sql, runs one SELECT, SHOW TABLES or DESCRIBE in SQL, and prints one table.
With --flux, runs one Flux script. Each of its tables is a series, with the group key as tags.
--format chart draws the numbers over time, and --watch redraws them. To browse and chart the data without a query, run hyperbyte top --view data.
On a terminal, a REPAIR first shows its preview and asks. --timeout does not end a REPAIR.

Other formats, for programs and files:
  csv      name, tags and columns; a new header when the columns change
  json     the server's response; for Flux, the same shape
  jsonl    one row per line: statement, measurement, tags, time, columns
  line     line protocol; for one SELECT of stored fields with GROUP BY *
  parquet  a Parquet file; for one SELECT, and not for a terminal
  arrow    an Arrow IPC stream, for polars.read_ipc_stream or pyarrow.ipc.open_stream; for SQL, and not for a terminal
  xlsx     an Excel workbook: times are dates, and no string is evaluated as a formula; 1,048,575 rows per sheet
All formats but json and parquet stream their rows, so the result can have any size. Integers keep all digits. Times in
line protocol are nanoseconds. From InfluxQL, a Parquet file has \`time\`, a column for each tag of GROUP BY, and one for each selected column.

EXIT CODES
  0 done   1 a statement failed   2 no or wrong arguments   3 there are more rows than --max-rows, or rows that line protocol cannot represent
  4 server unreachable   5 not allowed   6 no such database or table   7 a field has several types, or a sheet is too small   9 the data directory is in use   11 disk full`
  static override seeAlso = ['shell', 'debug plan', 'help config']
  static override examples = [
    `<%= config.bin %> <%= command.id %> 'SHOW DATABASES'`,
    `<%= config.bin %> <%= command.id %> -d telegraf -e 'SELECT mean(usage_idle) FROM cpu WHERE time > now() - 1h GROUP BY time(5m)'`,
    `<%= config.bin %> <%= command.id %> -d telegraf -e 'SELECT usage_user FROM cpu WHERE time > now() - 1h GROUP BY host' --format chart --watch 5s`,
    `<%= config.bin %> <%= command.id %> -d telegraf -e 'SELECT * FROM cpu WHERE host = $host' --param host=server01 --format csv`,
    `<%= config.bin %> <%= command.id %> -d telegraf -e 'SELECT * FROM cpu' --max-rows 1000 --format jsonl | jq .columns`,
    `<%= config.bin %> <%= command.id %> -d telegraf -e 'SELECT * FROM cpu WHERE time > now() - 1d GROUP BY *' --format line --out cpu.lp`,
    `<%= config.bin %> <%= command.id %> -d telegraf -e 'SELECT max(*) FROM cpu GROUP BY time(1h), host' --format parquet --out cpu.parquet`,
    `<%= config.bin %> <%= command.id %> -d telegraf -e 'SELECT * FROM cpu WHERE time > now() - 1h' --format xlsx --out cpu.xlsx`,
    `<%= config.bin %> <%= command.id %> -d telegraf --sql -e 'SELECT host, max(usage_user) FROM cpu GROUP BY host ORDER BY 2 DESC LIMIT 5'`,
    `<%= config.bin %> <%= command.id %> --flux 'from(bucket: "telegraf") |> range(start: -1h) |> last()'`,
    `<%= config.bin %> <%= command.id %> -d home -e 'REPAIR temp DELETE WHERE value > 95'`,
    `echo 'SHOW DATABASES' | <%= config.bin %> <%= command.id %> -`,
  ]
  static override args = {
    statements: Args.string({
      description: 'The statements; "-" reads them from stdin, which is the default in a pipe.',
    }),
  }
  static override flags = {
    ...targetFlags,
    ...databaseFlags,
    ...queryConsistencyFlag,
    ...repairFlags,
    execute: Flags.string({ char: 'e', helpValue: 'TEXT', summary: 'The statements; the same as the argument.' }),
    file: Flags.string({ char: 'f', helpValue: 'FILE', summary: 'Read the statements from a file.' }),
    sql: Flags.boolean({ summary: 'The statement is SQL, not InfluxQL. All formats but line work.' }),
    flux: Flags.boolean({
      exclusive: ['sql'],
      summary: 'The text is a Flux script. All formats but line, parquet and arrow work.',
    }),
    explain: Flags.boolean({
      summary: 'Show how the server would run a SELECT, or what a REPAIR would change, and do not run it.',
    }),
    format: Flags.option({ options: FORMATS })({ default: 'table' as const, summary: 'Output format.' }),
    out: Flags.string({
      char: 'o',
      default: '-',
      helpValue: 'FILE|-',
      summary: 'Write to this file, or to stdout. The file appears when the result is complete.',
    }),
    ...csvFlags,
    'max-rows': Flags.integer({
      min: 1,
      helpValue: 'NUMBER',
      summary:
        'Stop after this many rows, counted over all statements, and cancel the query on the server; exit code 3 when there are more.',
    }),
    epoch: Flags.option({ options: ['rfc3339', 'ns', 'u', 'ms', 's', 'm', 'h'] as const })({
      default: 'rfc3339' as const,
      aliases: ['precision'],
      summary: 'Print times as strings (rfc3339), or as numbers in this unit.',
    }),
    param: Flags.string({
      multiple: true,
      multipleNonGreedy: true,
      helpValue: 'NAME=VALUE',
      summary: 'Value of $NAME. In Flux, write NAME without $. In SQL, the names are 1, 2, …',
    }),
    rollups: Flags.option({ options: ['on', 'off'] as const })({
      default: 'on' as const,
      summary: 'With off, read only raw points, and do not use a rollup in place of expired ones.',
    }),
    ...chartFlags('braille'),
    unit: Flags.string({ helpValue: 'TEXT', summary: 'Unit of the values in a chart, such as W or °C.' }),
    watch: Flags.custom<number>({ parse: parseDurationFlag })({
      helpValue: 'DURATION',
      exclusive: ['max-rows', 'json'],
      summary: 'Redraw the chart at this interval, until q or Ctrl-C.',
    }),
    pretty: Flags.boolean({ summary: 'Indent the JSON.' }),
  }

  async run() {
    const { flags, args, metadata } = await this.parse(Query)
    checkWatch(flags)
    checkOutput(flags, this.jsonEnabled())
    const named = FORMAT_OF_ENDING.get(extname(flags.out).toLowerCase())
    if (named !== undefined && metadata.flags['format']?.setFromDefault === true) {
      this.problem(
        `warning: ${flags.out} gets a text table, because the file name does not set the format; add ${shell`--format ${named}`}`,
      )
    }
    const format = this.jsonEnabled() ? 'document' : flags.format
    const call = {
      text: (flags.explain ? 'EXPLAIN ' : '') + (await readStatements(flags, args.statements)),
      isSql: flags.sql,
      isFlux: flags.flux,
      database: flags.database ?? '',
      retentionPolicy: flags.rp ?? '',
      epoch: flags.epoch === 'rfc3339' || format === 'chart' ? '' : flags.epoch,
      paramsJson: (flags.sql ? parseSqlParams : flags.flux ? parseFluxParams : parseParams)(flags.param ?? []),
      isPretty: flags.pretty,
      isStoredOnly: flags.rollups === 'off',
    }
    const path = flags.out === '-' ? null : resolve(flags.out)
    const limit = flags['max-rows'] === undefined ? RowLimit.none() : new RowLimit(flags['max-rows'])
    // A copy answers only when it has ended, and a client that leaves would cut it off.
    const isDefaultTimeout = metadata.flags['timeout']?.setFromDefault === true && flags.timeout === TIMEOUT_MS_DEFAULT
    const isCopy = mayCopy(call)
    if (isCopy && flags.flux && flags['max-rows'] !== undefined) {
      const hint = 'leave it out; |> count() after to() shortens the output'
      throw new OperationError('--max-rows would stop to() before it has written all rows', { exit: 'usage', hint })
    }
    const timeout = isDefaultTimeout && isCopy ? 0 : flags.timeout
    const document = await withTarget({ ...flags, timeout }, (target) =>
      this.#answer(target, call, {
        format,
        path,
        limit,
        formulas: formulaHandlingOf(flags),
        console: consoleOfProcess(flags),
        chart: flags,
      }),
    ).catch((error) => {
      throw isCopy && isUnanswered(error) ? copyCutOff(error) : error
    })
    if (limit.isPassed) {
      this.problem(
        `stopped after ${counted(limit.rowCountMax, 'row')}, but there are more: give a larger --max-rows or a shorter time range`,
      )
      process.exitCode = exitCode('partial')
    }
    return document
  }

  async #answer(target: Target, call: QueryCall, { format, path, limit, formulas, console, chart }: AnswerPlace) {
    if (chart.watch !== undefined) {
      const { watchCharts } = await import('../cli/chart/watch-charts.ts')
      return void (await watchCharts(target, call, chart, chart.watch))
    }
    if (format === 'parquet') {
      const { writeParquet } = await import('../cli/query/write-parquet.ts')
      return await writeParquet(target, call, { path, limit })
    }
    const sink = path === null ? new StdoutSink() : await FileSink.open(path)
    try {
      const output = { sink, limit, formulas, chart: { isFile: path !== null, ...chart } }
      let document: unknown
      if (format === 'arrow') await copyPieces(target.readFrame(call), sink)
      else if (format === 'line') await this.#lines(target, call, output)
      else document = await this.#print(withRepairs(target, console), call, format, output)
      await sink.finish()
      return document
    } finally {
      await sink.abandon()
    }
  }

  async #print(target: QueryTarget, call: QueryCall, format: PrintFormat | 'xlsx' | 'chart', output: Output) {
    if (format === 'chart') {
      const { paintCharts, readCharts } = await import('../cli/chart/paint-charts.ts')
      const charts = await readCharts(output.limit.cut(noteEmptyResults(target).query(call)), call)
      if (!output.chart.isFile && isNotedAsEmpty(charts, call)) return undefined
      // As bytes, because the sink masks the codes of colours in a string.
      return void (await output.sink.write(Buffer.from(paintCharts(charts, output.chart))))
    }
    if (format !== 'xlsx') return await printAnswer(noteEmptyResults(target), call, { format, ...output })
    const { writeWorkbook } = await import('../cli/query/write-workbook.ts')
    return await writeWorkbook(noteEmptyResults(target), call, output)
  }

  async #lines(target: Target, call: QueryCall, output: Output) {
    const { writeLines } = await import('../cli/query/write-lines.ts')
    const lostCount = await writeLines(target, call, output)
    if (lostCount === 0) return undefined
    this.problem(`${counted(lostCount, 'row has', 'rows have')} a name or tag that line protocol cannot represent`)
    process.exitCode = exitCode('partial')
  }
}

interface Output {
  readonly sink: AnswerSink
  readonly limit: RowLimit
  readonly formulas: FormulaHandling
  readonly chart: ChartPlace
}

interface AnswerPlace {
  readonly format: Format | 'document'
  /** Null for stdout. */
  readonly path: string | null
  readonly limit: RowLimit
  readonly formulas: FormulaHandling
  readonly console: RepairConsole
  readonly chart: ChartFlagValues & Pick<OutputFlags, 'watch'>
}

interface OutputFlags {
  readonly format: Format
  readonly out: string
  readonly epoch: string
  readonly explain: boolean
  readonly sql: boolean
  readonly flux: boolean
  readonly watch?: number | undefined
  readonly 'max-rows'?: number | undefined
}

function checkWatch({ watch, format, out }: OutputFlags): void {
  if (watch === undefined) return
  if (format !== 'chart')
    throw new OperationError('--watch redraws a chart', { exit: 'usage', hint: 'add --format chart' })
  if (watch < 500 || watch > 86_400_000) throw new OperationError('--watch takes 500ms to 1d', { exit: 'usage' })
  if (out !== '-' || !process.stdout.isTTY)
    throw new OperationError('--watch needs a terminal', {
      exit: 'usage',
      hint: 'omit --watch to print the chart once',
    })
}

function checkOutput(
  { format, out, epoch, explain, sql, flux, 'max-rows': maxRows }: OutputFlags,
  isJson: boolean,
): void {
  if (sql && explain) throw new OperationError('--explain is not available with --sql', { exit: 'usage' })
  if (flux && explain)
    throw new OperationError('--explain is not available with --flux', {
      exit: 'usage',
      hint: 'use hyperbyte debug plan --flux',
    })
  if (format === 'arrow' && !sql)
    throw new OperationError('--format arrow needs --sql', {
      exit: 'usage',
      hint: 'for InfluxQL, use --format parquet',
    })
  if (sql && maxRows !== undefined && (format === 'arrow' || format === 'parquet'))
    throw new OperationError(shell`--max-rows is not available with --sql --format ${format}`, {
      exit: 'usage',
      hint: 'add a LIMIT',
    })
  if (((sql || flux) && format === 'line') || (flux && format === 'parquet')) {
    const hint = 'use --format csv, jsonl or xlsx'
    throw new OperationError(`${shell`--format ${format}`} is not available with ${sql ? '--sql' : '--flux'}`, {
      exit: 'usage',
      hint,
    })
  }
  if (isJson && out !== '-') {
    throw new OperationError('--json prints its document to stdout', {
      exit: 'usage',
      hint: 'use --format json --out FILE',
    })
  }
  if (isJson) return
  const binary = { parquet: 'a Parquet file', arrow: 'a stream of Arrow', xlsx: 'a workbook' }[format as string]
  if (binary !== undefined && out === '-' && process.stdout.isTTY) {
    throw new OperationError(`a terminal cannot show ${binary}`, {
      exit: 'usage',
      hint: 'add --out FILE, or redirect stdout: > FILE',
    })
  }
  if (format !== 'line' && format !== 'parquet' && format !== 'arrow') return
  if (explain) throw new OperationError(shell`--explain has no rows, which --format ${format} needs`, { exit: 'usage' })
  if (epoch !== 'rfc3339' && epoch !== 'ns') {
    throw new OperationError(shell`--format ${format} always has nanoseconds, so --epoch has no effect`, {
      exit: 'usage',
      hint: 'leave --epoch out',
    })
  }
}

interface StatementFlags {
  readonly execute?: string
  readonly file?: string
}

async function readStatements({ execute, file }: StatementFlags, argument: string | undefined): Promise<string> {
  const given = [execute, file, argument].filter((text) => text !== undefined)
  if (given.length > 1) {
    throw new OperationError('statements are given in more than one way', {
      exit: 'usage',
      hint: 'give them as an argument, with -e TEXT, or with -f FILE',
    })
  }
  const isStdinImplied = given.length === 0 && !process.stdin.isTTY
  const path = isStdinImplied || argument === '-' ? '-' : file
  const statements = path === undefined ? (execute ?? argument ?? '') : await readWholeFile(path)
  if (statements.trim() !== '') return statements
  throw new OperationError('there is no statement to run', {
    exit: 'usage',
    hint: "for example hyperbyte query 'SHOW DATABASES'; -f FILE reads a file, - reads stdin",
  })
}
