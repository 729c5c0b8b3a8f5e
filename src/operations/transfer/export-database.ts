/**
 * Exports a database to files: one for each measurement, or for each measurement and day; or everything to stdout. A
 * file that exists is complete, so the same export run again goes on after a stop.
 *
 * A field may have several types. Line protocol tells the type of each value; the other formats get a column for each type.
 */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { ClientError } from '../../client/client-error.js'
import type { Target } from '../../client/target.js'
import { quoteName } from '../../client/text/quote-influxql.js'
import { ALL_TIME, type FieldType, type PointColumns } from '../../engine/index.js'
import { type AnswerRow, ask } from '../ask.js'
import { inOrder, shardRanges } from '../backfill/discover-source.js'
import { markUnsigned } from '../backfill/mark-unsigned.js'
import { type FieldTypes, settledField, settleTypes } from '../backfill/settle-types.js'
import type { TimeRange } from '../backfill/time-ranges.js'
import type { ProgressSink } from '../progress.js'
import { upsert } from '../upsert.js'
import { type ExportFormat, type ExportTable, FORMATTERS, type TextFormat, tagColumnNames } from './export-format.js'
import { fileNameOf } from './measurement-file.js'
import { OutputFile } from './output-file.js'
import { ParquetOutput } from './parquet-output.js'
import { convertedFields, planReads, type Read, type StoredTable } from './plan-reads.js'
import { writePolicyNote } from './policy-note.js'
import { printPolicySettings } from './policy-settings.js'
import { type CellCounts, cellWarnings, formulaWarning } from './spreadsheet-cells.js'
import { type FieldColumnName, noteColumns, writeNote } from './table/exported-columns.js'
import { WorkbookOutput } from './workbook-output.js'

export interface ExportOptions {
  readonly source: Target
  readonly database: string
  /** '' = the database's default; null = all, each in a directory of its own. */
  readonly retentionPolicy: string | null
  /** Empty: all. */
  readonly measurements: readonly string[]
  readonly window: TimeRange
  /** InfluxQL condition on tags and fields; '' = none. */
  readonly where: string
  readonly format: ExportFormat
  readonly isCompressed: boolean
  readonly isDaily: boolean
  /** null: stdout. */
  readonly directory: string | null
  /** Keep files that exist, and go on with the others. */
  readonly isResumed: boolean
  readonly tempDir: string
  readonly progress: ProgressSink
  readonly signal: AbortSignal
}

export interface ExportTotals extends CellCounts {
  rowCount: number
  fileCount: number
  skippedFileCount: number
  lostCount: number
  /** Fields whose numbers were converted to one type. */
  convertedCount: number
  /** Rows of line protocol whose strings have line breaks. */
  brokenCount: number
  /** Cells of CSV that a spreadsheet may compute. */
  formulaCount: number
  /** Other policies with such measurements, which were left out because the default one was exported. */
  leftOutPolicies: readonly string[]
}

interface TableFields extends ExportTable, StoredTable {
  readonly columns: readonly FieldColumnName[]
}

const DAY_NS = 86_400_000_000_000n
const TIME_NS_MAX = 9_223_372_036_854_775_806n

export async function exportDatabase(options: ExportOptions): Promise<ExportTotals> {
  const { signal } = options
  const counts = { rowCount: 0, fileCount: 0, skippedFileCount: 0, lostCount: 0, convertedCount: 0, brokenCount: 0 }
  const { tables, leftOutPolicies } = await chooseTables(options)
  const totals: ExportTotals = { ...counts, formulaCount: 0, textNumberCount: 0, cutTimeCount: 0, leftOutPolicies }
  if (options.directory === null && options.format === 'csv' && tables.length > 1) {
    throw new ClientError('rejected', `CSV has one header, and there are ${tables.length} measurements`, {
      hint: 'name one with --measurement, or a directory with --out',
    })
  }
  for (const table of tables) {
    notePolicy(table, options)
    noteTable(table, options)
    warnAboutTypes(table, options, totals)
    const ranges = options.isDaily ? await daysOf(table, options) : [options.window]
    for (const range of ranges) {
      signal.throwIfAborted()
      await exportRange(table, range, options, totals)
    }
  }
  if (totals.brokenCount > 0) {
    options.progress.warn(
      `${totals.brokenCount} rows have strings with newlines, which \`influx -import\` changes; \`hyperbyte import\` does not`,
    )
  }
  if (totals.formulaCount > 0) options.progress.warn(formulaWarning(totals.formulaCount))
  for (const warning of cellWarnings(totals)) options.progress.warn(warning)
  return totals
}

function notePolicy(table: TableFields, options: ExportOptions): void {
  const directory = directoryOf(table, options)
  if (directory === null || options.retentionPolicy !== null || options.format === 'line') return
  writePolicyNote(directory, { name: table.retentionPolicy, settings: table.policySettings })
}

/** Writes a note beside the file with its tags and the types of its fields, which text formats do not tell. */
function noteTable(table: TableFields, options: ExportOptions): void {
  const { format } = options
  const directory = directoryOf(table, options)
  if (directory === null || (format !== 'csv' && format !== 'jsonl')) return
  const { measurement, tagKeys, fields, columns } = table
  const tags = [...tagColumnNames(tagKeys, fields)].map(([key, column]) => [column, key] as const)
  writeNote(join(directory, fileNameOf(measurement)), noteColumns({ measurement, tags, fields: columns }))
}

function warnAboutTypes(table: TableFields, { format, progress }: ExportOptions, totals: ExportTotals): void {
  const { measurement, types, columns } = table
  for (const name of convertedFields(table)) {
    totals.convertedCount++
    progress.warn(
      `${measurement}: ${name} has numbers of several types, and all are exported as ${types.get(name)![0]}, which may round them. ` +
        'To keep their types, the export needs SHOW SHARD GROUPS, which only an admin may run',
    )
  }
  for (const [name, all] of format === 'line' ? [] : types) {
    if (all.length === 1) continue
    const listed = columns.filter((column) => column.name === name).map(({ column, type }) => `${column} (${type})`)
    progress.warn(`${measurement}: ${name} has several types, and each has a column: ${listed.join(', ')}`)
  }
}

async function chooseTables(
  options: ExportOptions,
): Promise<{ readonly tables: readonly TableFields[]; readonly leftOutPolicies: readonly string[] }> {
  const { source, database, retentionPolicy, measurements } = options
  const policies = await ask(source, `SHOW RETENTION POLICIES ON ${quoteName(database)}`)
  const isChosen = ({ values }: AnswerRow): boolean =>
    retentionPolicy === null ||
    (retentionPolicy === '' ? values['default'] === true : values['name'] === retentionPolicy)
  const chosen = policies.filter(isChosen)
  if (chosen.length === 0) throw new ClientError('missing', `retention policy not found: ${retentionPolicy}`)
  const tables: TableFields[] = []
  for (const policy of chosen) tables.push(...(await tablesOf(policy, options)))
  const others = retentionPolicy === '' ? policies.filter((policy) => !isChosen(policy)) : []
  const leftOutPolicies: string[] = []
  for (const policy of others) {
    if ((await tablesOf(policy, options)).length > 0) leftOutPolicies.push(String(policy.values['name']))
  }
  const missing = measurements.find((name) => !tables.some(({ measurement }) => measurement === name))
  if (missing === undefined) return { tables, leftOutPolicies }
  const hint =
    leftOutPolicies.length === 0 ? undefined : `add --all-policies: ${leftOutPolicies.join(', ')} may have it`
  throw new ClientError('missing', `measurement not found: ${missing}`, { ...(hint !== undefined && { hint }) })
}

async function tablesOf(
  { values: policy }: AnswerRow,
  { source, database, measurements, directory }: ExportOptions,
): Promise<TableFields[]> {
  const name = String(policy['name'])
  const place = `ON ${quoteName(database)} FROM ${quoteName(name)}./.*/`
  const found = new Map<string, Map<string, Set<FieldType>>>()
  for (const { series, values } of await ask(source, `SHOW FIELD KEYS ${place}`)) {
    if (measurements.length > 0 && !measurements.includes(series)) continue
    const byName = upsert(found, series, () => new Map<string, Set<FieldType>>())
    upsert(byName, String(values['fieldKey']), () => new Set<FieldType>()).add(values['fieldType'] as FieldType)
  }
  const isMixed = (byName: Map<string, Set<FieldType>>) => [...byName.values()].some(({ size }) => size > 1)
  const groups = [...found.values()].some(isMixed) ? await listShardGroups(source) : []
  const shardGroups = shardRanges(groups, { database, policy: name, window: ALL_TIME })
  const tagKeys = new Map<string, string[]>()
  for (const { series, values } of await ask(source, `SHOW TAG KEYS ${place}`)) {
    tagKeys.set(series, [...(tagKeys.get(series) ?? []), String(values['tagKey'])])
  }
  const settings = {
    duration: String(policy['duration']),
    shardGroupDuration: String(policy['shardGroupDuration']),
    isDefault: policy['default'] === true,
  }
  return [...found].map(([measurement, byName]) => {
    const types = new Map([...byName].map(([field, all]) => [field, inOrder(all)]))
    const columns = columnsOf(types)
    return {
      database,
      retentionPolicy: name,
      policySettings: printPolicySettings(settings),
      measurement,
      tagKeys: tagKeys.get(measurement) ?? [],
      fields: columns.map(({ column }) => column),
      isMeasurementNamed: directory === null,
      columns,
      types,
      shardGroups: isMixed(byName) && shardGroups.length > 0 ? shardGroups : null,
    }
  })
}

/** None when the user is no admin, or the server does not have the statement, as InfluxDB 2.x. */
async function listShardGroups(source: Target): Promise<readonly AnswerRow[]> {
  try {
    return await ask(source, 'SHOW SHARD GROUPS')
  } catch (error) {
    if (error instanceof ClientError && error.kind !== 'unreachable') return []
    throw error
  }
}

/** The first type of a field keeps its name; the others are `v_integer`, `v_string`, …. */
function columnsOf(types: FieldTypes): FieldColumnName[] {
  return [...types].flatMap(([name, all]) =>
    all.map((type) => ({ column: settledField({ name, type }, types, 'suffix')!.name, name, type })),
  )
}

/** The days between the first and the last row. */
async function daysOf(table: TableFields, options: ExportOptions): Promise<TimeRange[]> {
  const edges: bigint[] = []
  for (const read of planReads(table, options.window)) {
    for (const order of ['ASC', 'DESC']) {
      const text = `${selectText(table, read, options.where)} ORDER BY time ${order} LIMIT 1`
      for (const { values } of await ask(options.source, text, table.database)) {
        edges.push(BigInt(values['time'] as number | bigint))
      }
    }
  }
  if (edges.length === 0) return []
  const firstNs = edges.reduce((a, b) => (a < b ? a : b))
  const lastNs = edges.reduce((a, b) => (a > b ? a : b))
  const days: TimeRange[] = []
  for (let startNs = floorDay(firstNs); startNs <= lastNs; startNs += DAY_NS) {
    const endNs = startNs + DAY_NS
    const { window } = options
    days.push({
      startNs: startNs < window.startNs ? window.startNs : startNs,
      endNs: endNs > window.endNs ? window.endNs : endNs,
    })
  }
  return days
}

function floorDay(ns: bigint): bigint {
  const rest = ns % DAY_NS
  return ns - rest - (rest < 0n ? DAY_NS : 0n)
}

async function exportRange(
  table: TableFields,
  range: TimeRange,
  options: ExportOptions,
  totals: ExportTotals,
): Promise<void> {
  const path = pathOf(table, range, options)
  if (path !== null && options.isResumed && existsSync(path)) {
    totals.skippedFileCount++
    return
  }
  const output: Output = await openOutput(table, path, options, totals)
  let rowCount = 0
  try {
    for await (const points of readRows(table, range, options)) {
      await output.write(points)
      rowCount += points.rowCount
      totals.rowCount += points.rowCount
      const details = [{ name: 'files', value: totals.fileCount }]
      options.progress.update({ phase: 'export', done: totals.rowCount, total: null, unit: 'rows', details })
    }
    // A day without rows gets no file.
    if (rowCount === 0 && options.isDaily) return await output.abandon()
    await output.finish()
    totals.fileCount++
  } catch (error) {
    await output.abandon()
    throw error
  }
}

interface Output {
  write(points: PointColumns): Promise<void> | void
  finish(): Promise<void>
  abandon(): Promise<void>
}

async function openOutput(table: TableFields, path: string | null, options: ExportOptions, totals: ExportTotals) {
  const { format, tempDir } = options
  if (format === 'parquet') {
    return await ParquetOutput.open({ path: path!, tempDir, tagKeys: table.tagKeys, fields: table.columns })
  }
  return format === 'xlsx' ? new WorkbookOutput(table, path!, totals) : openText(table, path, options, totals)
}

function openText(table: TableFields, path: string | null, options: ExportOptions, totals: ExportTotals): Output {
  const formatter = FORMATTERS[options.format as TextFormat](table)
  const file = new OutputFile(path, options.isCompressed)
  let isBegun = false
  const begin = async () => {
    if (!isBegun) await file.write(formatter.heading)
    isBegun = true
  }
  return {
    write: async (points) => {
      await begin()
      const { text, lostCount, brokenCount } = formatter.format(points)
      totals.lostCount += lostCount
      totals.brokenCount += brokenCount
      await file.write(text)
    },
    finish: async () => {
      await begin()
      await file.finish()
      totals.formulaCount += formatter.formulaCount ?? 0
    },
    abandon: () => file.abandon(),
  }
}

async function* readRows(table: TableFields, range: TimeRange, options: ExportOptions): AsyncGenerator<PointColumns> {
  const { source, signal, where, format } = options
  for (const read of planReads(table, range)) {
    const call = { database: table.database, types: read.types, signal }
    const textOf = (selection: string) => selectText(table, { ...read, selection }, where)
    const rows = source.readColumns({ text: `${textOf(read.selection)} GROUP BY *`, ...call })
    for await (const points of markUnsigned(rows, { source, textOf, ...call })) {
      yield settleTypes(points, table.types, format === 'line' ? 'keep' : 'suffix').columns
    }
  }
}

function selectText(table: TableFields, { selection, range }: Read, where: string): string {
  const lastNs = range.endNs - 1n > TIME_NS_MAX ? TIME_NS_MAX : range.endNs - 1n
  const startNs = range.startNs < -TIME_NS_MAX ? -TIME_NS_MAX : range.startNs
  const condition = where === '' ? '' : ` AND (${where})`
  return (
    `SELECT ${selection} FROM ${quoteName(table.retentionPolicy)}.${quoteName(table.measurement)} ` +
    `WHERE time >= ${startNs} AND time <= ${lastNs}${condition}`
  )
}

const ENDING = { line: 'lp', csv: 'csv', jsonl: 'jsonl', parquet: 'parquet', xlsx: 'xlsx' } as const satisfies Record<
  ExportFormat,
  string
>

function directoryOf({ retentionPolicy }: ExportTable, options: ExportOptions): string | null {
  const { directory } = options
  return directory === null || options.retentionPolicy !== null
    ? directory
    : join(directory, fileNameOf(retentionPolicy))
}

function pathOf(table: ExportTable, range: TimeRange, options: ExportOptions): string | null {
  const { isDaily, format, isCompressed } = options
  const directory = directoryOf(table, options)
  if (directory === null) return null
  const ending = ENDING[format] + (isCompressed && format in FORMATTERS ? '.gz' : '')
  const name = fileNameOf(table.measurement)
  if (!isDaily) return join(directory, `${name}.${ending}`)
  const day = new Date(Number(floorDay(range.startNs) / 1_000_000n)).toISOString().slice(0, 10)
  return join(directory, name, `${day}.${ending}`)
}
