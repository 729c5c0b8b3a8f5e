/**
 * Exports a database to files: one for each measurement, or for each measurement and day; or everything to stdout. A
 * file that exists is complete, and a journal lets `--resume` continue after a stop. It also finds the files of earlier exports
 * that an import would take for a part of this one.
 *
 * A field may have several types. Line protocol tells the type of each value; the other formats get a column for each type.
 */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { ClientError } from '../../client/client-error.ts'
import { type ListedFieldTypes, listPolicies, type Policy } from '../../client/list-schema.ts'
import type { Target } from '../../client/target.ts'
import { counted } from '../../client/text/format-number.ts'
import { parseGoDuration } from '../../client/text/parse-duration.ts'
import { CsvStrings, type FormulaHandling } from '../../client/text/spreadsheet-formula.ts'
import { type FieldType, type PointColumns, pushAll, rangeAround, type TimeRange } from '../../engine/client.ts'
import { bucketsBeforeCutoff } from '../../engine/index.ts'
import { type Cutoff, listCutoffs, listViews, parseView } from '../backfill/list-views.ts'
import { settledField, settleTypes } from '../backfill/settle-types.ts'
import type { ProgressSink } from '../progress.ts'
import { listTables, shardRanges, type TableWithTags, tryShardGroups } from '../rows/list-tables.ts'
import { type Reading, readSpans } from '../rows/read-rows.ts'
import { readRowsOnce } from '../rows/read-rows-once.ts'
import { selectByType } from '../rows/select-text.ts'
import { clipRanges, dayOf } from '../rows/time-ranges.ts'
import { type ExportFormat, type ExportTable, FORMATTERS, type TextFormat, tagColumnNames } from './export-format.ts'
import { type ExportedFile, ExportJournal } from './export-journal.ts'
import { fileNamesOf } from './measurement-file.ts'
import { type ExportScope, refuseDeletedPoints, refuseOtherSelections } from './outdated-files.ts'
import { OutputFile } from './output-file.ts'
import { ParquetOutput } from './parquet-output.ts'
import { writePolicyNote } from './policy-note.ts'
import { printPolicySettings } from './policy-settings.ts'
import { type CellCounts, cellWarnings } from './spreadsheet-cells.ts'
import { type ExportedColumns, type FieldColumnName, noteColumns, writeNote } from './table/exported-columns.ts'
import { WorkbookOutput } from './workbook-output.ts'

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
  readonly formulas: FormulaHandling
  readonly isCompressed: boolean
  readonly isDaily: boolean
  /** null: stdout. */
  readonly directory: string | null
  /** Gets the rows of a text format in place of stdout. The caller writes the headings, and ends the file. */
  readonly sharedFile?: OutputFile
  /** Resume an interrupted export that had the same flags, and keep its finished files. */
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
  /** Prints the strings of CSV, and counts the formulas among them. */
  readonly strings: CsvStrings
  /** Other policies with such measurements, which were left out because the default one was exported. A rollup counts only with expired points. */
  leftOutPolicies: readonly string[]
}

interface TableFields extends ExportTable, TableWithTags {
  /** null: every field has one type, or the source does not list its shard groups. */
  readonly shardGroups: readonly TimeRange[] | null
  readonly columns: readonly FieldColumnName[]
  /** The name of its file without an ending, or of the folder with its days. */
  readonly fileName: string
  readonly policyFolder: string
  /** 0: the policy keeps its points forever. */
  readonly durationMs: number
}

export async function exportDatabase(options: ExportOptions): Promise<ExportTotals> {
  const { signal } = options
  const counts = { rowCount: 0, fileCount: 0, skippedFileCount: 0, lostCount: 0, convertedCount: 0, brokenCount: 0 }
  const { tables, ...leftOut } = await chooseTables(options)
  const totals: ExportTotals = {
    ...counts,
    strings: new CsvStrings(options.formulas),
    textNumberCount: 0,
    cutTimeCount: 0,
    ...leftOut,
  }
  if (options.directory === null && options.format === 'csv' && tables.length > 1) {
    throw new ClientError('rejected', `CSV has one header, and there are ${tables.length} measurements`, {
      hint: 'name one with --measurement, or a directory with --out',
    })
  }
  const journal =
    options.directory === null || (tables.length === 0 && !existsSync(options.directory))
      ? null
      : new ExportJournal(options.directory, { flags: printFlags(options), isResumed: options.isResumed })
  if (journal !== null) {
    refuseOtherSelections(
      journal.earlier,
      tables.map((table) => describeFile(table, options.window, options)),
    )
    journal.begin()
  }
  for (const table of tables) {
    notePolicy(table, options)
    noteTable(table, options)
    warnAboutTypes(table, options, totals)
    const ranges = options.isDaily ? await daysOf(table, options) : [options.window]
    for (const range of ranges) {
      signal.throwIfAborted()
      const path = pathOf(table, range, options)
      if (path !== null && journal?.isDone(path)) totals.skippedFileCount++
      else if (await exportRange(table, range, options, totals)) journal?.finish(describeFile(table, range, options))
    }
  }
  journal?.end()
  if (totals.brokenCount > 0) {
    options.progress.warn(
      `${counted(totals.brokenCount, 'row has', 'rows have')} strings with newlines, which \`influx -import\` changes and \`influx write\` may cut; \`hyperbyte import\` does neither, also into InfluxDB`,
    )
  }
  for (const warning of [...totals.strings.warnings, ...cellWarnings(totals)]) options.progress.warn(warning)
  refuseDeletedPoints(journal?.earlier ?? [], scopeOf(options))
  return totals
}

function scopeOf(options: ExportOptions): ExportScope {
  const { measurements, window, isDaily } = options
  return {
    selection: selectionOf(options),
    measurements,
    ending: endingOf(options),
    days: isDaily ? inMs(window) : undefined,
  }
}

function describeFile(table: TableFields, range: TimeRange, options: ExportOptions): ExportedFile {
  const { measurement, durationMs } = table
  const day = options.isDaily ? inMs(dayOf(range.startNs)) : undefined
  return {
    path: pathOf(table, range, options)!,
    measurement,
    selection: selectionOf(options),
    areFormulasEscaped: options.format === 'csv' ? options.formulas === 'escape' : undefined,
    day,
    expiresMs: day && durationMs > 0 ? day.startMs + durationMs : undefined,
  }
}

function selectionOf({ database, retentionPolicy, where }: ExportOptions): string {
  return JSON.stringify([database, retentionPolicy, where])
}

function inMs({ startNs, endNs }: TimeRange): { startMs: number; endMs: number } {
  return { startMs: Number(startNs / 1_000_000n), endMs: Number(endNs / 1_000_000n) }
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
  const note = noteOf(table)
  const isEscaped = format === 'csv' && options.formulas === 'escape'
  writeNote(join(directory, table.fileName), isEscaped ? { ...note, areFormulasEscaped: true } : note)
}

function noteOf({ measurement, tagKeys, fields, columns }: TableFields): ExportedColumns {
  const tags = [...tagColumnNames(tagKeys, fields)].map(([key, column]) => [column, key] as const)
  return noteColumns({ measurement, tags, fields: columns })
}

function warnAboutTypes(table: TableFields, { format, progress }: ExportOptions, totals: ExportTotals): void {
  const { measurement, types, columns } = table
  for (const [name, all] of table.shardGroups === null ? types : []) {
    if (kindsOf(all).length === all.length) continue
    totals.convertedCount++
    progress.warn(
      `${measurement}: ${name} has numbers of several types, and all are exported as ${all[0]}, which may round them. ` +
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
): Promise<{ readonly tables: readonly TableFields[] } & Pick<ExportTotals, 'leftOutPolicies'>> {
  const { source, database, retentionPolicy, measurements } = options
  const policies = await listPolicies(source, database)
  const isChosen = ({ name, isDefault }: Policy): boolean =>
    retentionPolicy === null || (retentionPolicy === '' ? isDefault : name === retentionPolicy)
  const chosen = policies.filter(isChosen)
  if (chosen.length === 0) throw new ClientError('missing', `retention policy not found: ${retentionPolicy}`)
  const folders = fileNamesOf(policies.map(({ name }) => name))
  const tablesIn = (policy: Policy) => tablesOf(policy, folders.get(policy.name)!, options)
  const tables: TableFields[] = []
  for (const policy of chosen) pushAll(tables, await tablesIn(policy))
  const others = retentionPolicy === '' ? policies.filter((policy) => !isChosen(policy)) : []
  const leftOutPolicies: string[] = []
  const rollups = others.length === 0 ? null : await rollupsOf(chosen[0].name, options).catch(unlessDenied)
  for (const policy of others) {
    const own = await tablesIn(policy)
    const cutoff = rollups?.get(policy.name)
    if (cutoff === undefined ? own.length > 0 : cutoff !== null && (await hasExpired(own, cutoff, options)))
      leftOutPolicies.push(policy.name)
  }
  const missing = measurements.find((name) => !tables.some(({ measurement }) => measurement === name))
  if (missing === undefined) return { tables, leftOutPolicies }
  const hint =
    leftOutPolicies.length === 0 ? undefined : `add --all-policies: ${leftOutPolicies.join(', ')} may have it`
  throw new ClientError('missing', `measurement not found: ${missing}`, { ...(hint !== undefined && { hint }) })
}

/** The cutoff of each rollup of the policy, by name; null = no point has expired yet. */
async function rollupsOf(policy: string, { source, database }: ExportOptions): Promise<Map<string, Cutoff | null>> {
  const cutoffs = await listCutoffs(source, database, policy)
  const views = (await listViews(source, database)).map(parseView)
  const rollups = views.filter(
    ({ statement, sourcePolicy }) => statement.kind === 'create-rollup' && sourcePolicy === policy,
  )
  return new Map(rollups.map(({ name }) => [name, cutoffs.get(name) ?? null]))
}

/** A token with a tag may not list views. Its rollups then count as policies that are left out. */
function unlessDenied(error: unknown): null {
  if (error instanceof ClientError && error.kind === 'denied') return null
  throw error
}

/** Whether a rollup has buckets before its cutoff that overlap the window. */
async function hasExpired(tables: readonly TableFields[], rollup: Cutoff, options: ExportOptions): Promise<boolean> {
  const range = bucketsBeforeCutoff(rollup, options.window)
  if (range === null) return false
  for (const table of tables) {
    for (const reading of planReads(table, range, { ...options, where: '' }))
      if ((await readSpans(reading)).length > 0) return true
  }
  return false
}

async function tablesOf(
  policy: Policy,
  policyFolder: string,
  { source, database, measurements, directory }: ExportOptions,
): Promise<TableFields[]> {
  const place = { target: source, database, retentionPolicy: policy.name }
  const isChosen = ({ measurement }: TableWithTags) => measurements.length === 0 || measurements.includes(measurement)
  const isMixed = ({ types }: TableWithTags) => types.values().some(({ length }) => length > 1)
  const listed = await listTables(place)
  const fileNames = fileNamesOf(listed.map(({ measurement }) => measurement))
  const tables = listed.filter(isChosen)
  const shardGroups = tables.some(isMixed) ? shardRanges((await tryShardGroups(source)) ?? [], place) : []
  return tables.map((table) => {
    const columns = columnsOf(table.types)
    return {
      ...table,
      policySettings: printPolicySettings(policy),
      fields: columns.map(({ column }) => column),
      isMeasurementNamed: directory === null,
      columns,
      fileName: fileNames.get(table.measurement)!,
      policyFolder,
      durationMs: Number(parseGoDuration(policy.duration) / 1_000_000n),
      shardGroups: isMixed(table) && shardGroups.length > 0 ? shardGroups : null,
    }
  })
}

/** The first type of a field keeps its name; the others are `v_integer`, `v_string`, …. */
function columnsOf(types: ListedFieldTypes): FieldColumnName[] {
  return [...types].flatMap(([name, all]) =>
    all.map((type) => ({ column: settledField({ name, type }, types, 'suffix')!.name, name, type })),
  )
}

/**
 * A measurement with a field of several types takes a query for each shard group. Without shard groups, casts keep numbers,
 * strings and booleans apart.
 */
function planReads(table: TableFields, range: TimeRange, { where, signal }: ExportOptions): Reading[] {
  const { types, shardGroups } = table
  if (shardGroups !== null)
    return clipRanges(shardGroups, range).map((part) => ({ ...table, range: part, where, signal }))
  const kinds = new Map(Array.from(types, ([name, all]) => [name, kindsOf(all)]))
  return [{ ...table, range, where, signal, selections: selectByType(kinds, { isRenamed: false }) }]
}

/** Types are in order of precedence, so the first number type stands for all numbers. */
function kindsOf(types: readonly FieldType[]): FieldType[] {
  return types.filter((type, i) => i === 0 || type === 'string' || type === 'boolean')
}

/** The days between the first and the last row. */
async function daysOf(table: TableFields, options: ExportOptions): Promise<TimeRange[]> {
  const spans: TimeRange[] = []
  for (const reading of planReads(table, options.window, options)) pushAll(spans, await readSpans(reading))
  if (spans.length === 0) return []
  const { startNs, endNs } = spans.reduce(rangeAround)
  const days: TimeRange[] = []
  for (let day = dayOf(startNs); day.startNs < endNs; day = dayOf(day.endNs)) days.push(day)
  return clipRanges(days, options.window)
}

/** Returns whether it has made a file. */
async function exportRange(
  table: TableFields,
  range: TimeRange,
  options: ExportOptions,
  totals: ExportTotals,
): Promise<boolean> {
  const path = pathOf(table, range, options)
  const output: Output = await openOutput(table, path, options, totals)
  let rowCount = 0
  const write = async (points: PointColumns): Promise<void> => {
    await output.write(settleTypes(points, table.types, options.format === 'line' ? 'keep' : 'suffix').columns)
    rowCount += points.rowCount
    totals.rowCount += points.rowCount
    const details = [{ name: 'files', value: totals.fileCount }]
    options.progress.update({ phase: 'export', done: totals.rowCount, total: null, unit: 'rows', details })
  }
  const warn = (message: string) => options.progress.warn(message)
  try {
    for (const reading of planReads(table, range, options))
      for await (const points of readRowsOnce({ ...reading, warn })) await write(points)
    // A day without rows gets no file.
    const hasFile = rowCount > 0 || !options.isDaily
    await (hasFile ? output.finish() : output.abandon())
    if (hasFile) totals.fileCount++
    return hasFile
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
  return format === 'xlsx'
    ? new WorkbookOutput(table, path!, totals, noteOf(table))
    : openText(table, path, options, totals)
}

function openText(table: TableFields, path: string | null, options: ExportOptions, totals: ExportTotals): Output {
  const formatter = FORMATTERS[options.format as TextFormat](table, totals.strings)
  const ownFile = options.sharedFile ? null : new OutputFile(path, options.isCompressed)
  const file = ownFile ?? options.sharedFile!
  let isBegun = false
  const begin = async () => {
    if (!isBegun) await ownFile?.write(formatter.heading)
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
      await ownFile?.finish()
    },
    abandon: async () => await ownFile?.abandon(),
  }
}

const ENDING = { line: 'lp', csv: 'csv', jsonl: 'jsonl', parquet: 'parquet', xlsx: 'xlsx' } as const satisfies Record<
  ExportFormat,
  string
>

function directoryOf({ policyFolder }: TableFields, options: ExportOptions): string | null {
  const { directory } = options
  return directory === null || options.retentionPolicy !== null ? directory : join(directory, policyFolder)
}

function pathOf(table: TableFields, range: TimeRange, options: ExportOptions): string | null {
  const directory = directoryOf(table, options)
  if (directory === null) return null
  if (!options.isDaily) return join(directory, table.fileName + endingOf(options))
  const day = new Date(inMs(dayOf(range.startNs)).startMs).toISOString().slice(0, 10)
  return join(directory, table.fileName, day + endingOf(options))
}

function endingOf({ format, isCompressed }: ExportOptions): string {
  return `.${ENDING[format]}${isCompressed && format in FORMATTERS ? '.gz' : ''}`
}

function printFlags(options: ExportOptions): string {
  const { source, database, retentionPolicy, measurements, window, where, format, formulas, isDaily } = options
  const times = [window.startNs, window.endNs].map(String)
  return JSON.stringify([source.name, database, retentionPolicy, measurements, times, where, format, formulas, isDaily])
}
