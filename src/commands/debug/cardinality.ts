/** Shows which measurements and tags have the most series, and which clients create them. */

import { Flags } from '@oclif/core'
import { BaseCommand } from '../../cli/base-command.ts'
import { withDebugSource } from '../../cli/debug/debug-source.ts'
import { tableFlags, tableParams } from '../../cli/debug/table-flags.ts'
import { textColumns } from '../../cli/debug/text-columns.ts'
import { exitCode } from '../../cli/failure/exit-codes.ts'
import { targetFlags } from '../../cli/open-target.ts'
import { type ListOptions, listShapeFlags, listShapeOf } from '../../cli/output/list-table.ts'
import { formatSeconds } from '../../cli/progress/format-quantity.ts'
import type { DebugCardinality as Cardinality, DebugDocuments } from '../../client/documents/debug-documents.ts'

const SORTS = {
  series: (a, b) => b.series - a.series,
  new: (a, b) => (b.created ?? 0) - (a.created ?? 0) || b.series - a.series,
} satisfies Record<string, (a: Cardinality, b: Cardinality) => number>

export default class DebugCardinality extends BaseCommand {
  static override summary = 'Find the measurements, tags and values with the most series, and who creates them'
  static override description =
    `A running server counts new series by the hour, and who wrote them (as USER@ADDRESS). The counts begin when the server starts, and the output shows that time. A series that was dropped and created again counts twice.

EXIT CODES
  0 done   4 server unreachable   5 not an admin   6 no such database
  8 with --simulate-limit: a database has more series   9 the data directory is in use`
  static override seeAlso = ['debug types', 'top']
  static override examples = [
    '<%= config.bin %> <%= command.id %> --top 10 --sort new',
    '<%= config.bin %> <%= command.id %> --by tag --database telegraf',
    '<%= config.bin %> <%= command.id %> --simulate-limit 100000',
  ]
  static override flags = {
    ...targetFlags,
    database: tableFlags.database,
    measurement: tableFlags.measurement,
    top: Flags.integer({ default: 20, min: 1, helpValue: 'N', summary: 'Print at most this many rows.' }),
    by: Flags.option({ options: ['measurement', 'tag', 'value'] as const })({
      default: 'measurement' as const,
      summary: 'What to list: the series of each measurement, the values of each tag, or the series of each tag value.',
    }),
    sort: Flags.option({ options: ['series', 'new'] as const })({
      default: 'series' as const,
      summary: 'Sort by the number of series, or of new series.',
    }),
    ...listShapeFlags,
    'simulate-limit': Flags.integer({
      min: 1,
      exclusive: ['measurement'],
      helpValue: 'N',
      summary: 'Name the databases that have more than N series, as if max-series-per-database were N.',
    }),
  }

  async run() {
    const { flags } = await this.parse(DebugCardinality)
    const params = { ...tableParams(flags), ...(flags.by === 'value' && { values: String(flags.top) }) }
    const document = await withDebugSource(flags, (source) => source.ask('cardinality', params))
    const measurements = [...document.measurements].sort(SORTS[flags.sort])
    this.log(RENDER[flags.by]({ ...document, measurements }, { ...listShapeOf(flags), top: flags.top }))
    const limit = flags['simulate-limit']
    const above = limit === undefined ? null : databasesAbove(measurements, limit)
    if (above !== null) this.log(renderAbove(above, limit!))
    if (above !== null && above.length > 0) process.exitCode = exitCode('mismatch')
    return { schema: 'hyperbyte.debug.cardinality/1', since: document.since, measurements, above_limit: above }
  }
}

type Document = DebugDocuments['cardinality']

const RENDER = {
  measurement: renderMeasurements,
  tag: ({ measurements }, options) => renderTags(measurements, options),
  value: ({ measurements }, options) => renderValues(measurements, options),
} satisfies Record<string, (document: Document, options: TableOptions) => string>

interface TableOptions extends ListOptions {
  readonly top: number
}

function renderMeasurements({ measurements, since }: Document, options: TableOptions): string {
  const rows = measurements.slice(0, options.top).map(({ database, measurement, series, tags, created, writers }) => {
    const [widest] = [...tags].sort((a, b) => b.values - a.values)
    return [
      String(series),
      created === null ? '–' : `+${created}`,
      database,
      measurement,
      widest === undefined ? '' : `${widest.key} (${widest.values})`,
      describeWriters(writers),
    ]
  })
  const heading = ['#SERIES', '#NEW', 'DATABASE', 'MEASUREMENT', 'WIDEST TAG', 'WRITTEN BY']
  return `${textColumns(heading, rows, options)}\n${describeSpan(since)}`
}

const SHOWN_WRITER_COUNT = 2

function describeWriters(writers: Cardinality['writers']): string {
  const shown = writers.slice(0, SHOWN_WRITER_COUNT).map(({ client, created }) => {
    const name = client === '' ? 'SELECT INTO' : client
    return created === 0 ? name : `${name} (+${created})`
  })
  const more = writers.length - shown.length
  return more > 0 ? `${shown.join(', ')}, ${more} more` : shown.join(', ')
}

function describeSpan(since: string | null): string {
  if (since === null) return 'only a running server knows which series are new and who wrote them'
  const seconds = (Date.now() - Date.parse(since)) / 1000
  return `new: in the last ${formatSeconds(seconds)}; written by: since the server started`
}

function renderTags(measurements: readonly Cardinality[], options: TableOptions): string {
  const rows = measurements
    .flatMap(({ database, measurement, tags }) =>
      tags.map(({ key, values }) => ({ database, measurement, key, values })),
    )
    .sort((a, b) => b.values - a.values)
    .slice(0, options.top)
    .map(({ database, measurement, key, values }) => [String(values), key, measurement, database])
  return textColumns(['#VALUES', 'TAG', 'MEASUREMENT', 'DATABASE'], rows, options)
}

function renderValues(measurements: readonly Cardinality[], options: TableOptions): string {
  const rows = measurements
    .flatMap(({ database, measurement, top_values }) =>
      (top_values ?? []).map((value) => ({ database, measurement, ...value })),
    )
    .sort((a, b) => b.series - a.series)
    .slice(0, options.top)
    .map(({ database, measurement, key, value, series }) => [String(series), `${key}=${value}`, measurement, database])
  return textColumns(['#SERIES', 'TAG VALUE', 'MEASUREMENT', 'DATABASE'], rows, options)
}

interface DatabaseAbove {
  readonly database: string
  readonly series: number
}

function databasesAbove(measurements: readonly Cardinality[], limit: number): DatabaseAbove[] {
  const counts = new Map<string, number>()
  for (const { database, series } of measurements) counts.set(database, (counts.get(database) ?? 0) + series)
  return [...counts].filter(([, series]) => series > limit).map(([database, series]) => ({ database, series }))
}

function renderAbove(above: readonly DatabaseAbove[], limit: number): string {
  if (above.length === 0) return `✓ no database has more than ${limit} series`
  return above.map(({ database, series }) => `✗ ${database} has ${series} series, more than ${limit}`).join('\n')
}
