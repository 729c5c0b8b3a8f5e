/**
 * Opens the files that are imported together, and decides about their columns. A field gets one type in all files, and
 * the type that the target has when that can hold the values.
 */

import { basename } from 'node:path'
import { listFields, listTagKeys } from '../../../client/list-schema.ts'
import type { Target } from '../../../client/target.ts'
import { quoteName, shell } from '../../../engine/client.ts'
import { measurementOf } from '../measurement-file.ts'
import { readStart } from '../read-head.ts'
import { namesIn, type RoleWishes, TIMESTAMP_NAMES } from './assign-roles.ts'
import { type DecimalSign, type Heading, TableFault, type TableSource, type TryDecision } from './cell.ts'
import type { DamagedFiles } from './damaged-files.ts'
import {
  explainHeading,
  mixedFieldsIn,
  readNote,
  readParquetNote,
  readWorkbookNote,
  rolesIn,
} from './exported-columns.ts'
import { type ExistingTypes, FieldSurvey } from './fields/field-types.ts'
import { dataSetOf, partitionsOf } from './parquet/data-set.ts'
import { readInfluxMarks } from './parquet/influx-marks.ts'
import { ParquetTable } from './parquet/parquet-table.ts'
import type { PointTable } from './point-table.ts'
import { CsvSource } from './sources/csv-source.ts'
import { spreadDayRows } from './sources/day-rows.ts'
import type { StoredKeys } from './sources/flux-answer.ts'
import { readHomeAssistant, type StoredColumns } from './sources/home-assistant.ts'
import { JsonSource } from './sources/json-source.ts'
import { SheetSource } from './sources/sheet-source.ts'
import { isShellOutput, ShellSource } from './sources/shell-source.ts'
import { TextTable } from './text-table.ts'
import type { TimeWishes } from './values/decide-time.ts'
import { parseZone } from './values/parse-zone.ts'

export const TABLE_FORMATS = ['csv', 'jsonl', 'parquet', 'xlsx'] as const
export type TableFormat = (typeof TABLE_FORMATS)[number]

export interface TableFile {
  readonly path: string
  readonly format: TableFormat
}

export interface ReadingWishes {
  /** '' = the one that the file names, or else the name of the file. */
  readonly measurement: string
  readonly roles: RoleWishes
  readonly time: TimeWishes
  /** null = the numbers decide. */
  readonly decimalSign: DecimalSign | null
  readonly encoding: string
  readonly separator: string
  /** null = find the heading. */
  readonly headingLine: number | null
  readonly sheet: string
  /** The path of the list with the rows of a JSON file; '' = find it. */
  readonly rowsPath: string
  /** Cells that stand for no value, besides the usual words: `MARK`, or `COLUMN=MARK`. */
  readonly missingMarks: readonly string[]
  /** Numbers that look like such marks, and are values: `NUMBER`, or `FIELD=NUMBER`. */
  readonly keptMarks?: readonly string[]
  /** '' = keep all rows. */
  readonly dedupColumn: string
  /** null = chosen by the number of columns. */
  readonly rowsPerBatch: number | null
  readonly memoryBytesMax: number
  readonly tempDir: string
  /** See `AnnotationOptions`. */
  readonly influxWrite?: { readonly now: string }
}

/** The target of the points. If the import cannot read it, there is none, so its types and tags are not known. */
export interface PointDestination {
  readonly target: Target
  readonly database: string
  readonly retentionPolicy: string
}

const SAMPLE_LINES = 12

const NOTE_READERS = { csv: readNote, jsonl: readNote, parquet: readParquetNote, xlsx: readWorkbookNote }

/** The size of DuckDB's chunks; a batch has at least one. */
export const ROWS_PER_CHUNK = 2048
const ROWS_PER_BATCH_MAX = ROWS_PER_CHUNK * 16

/** Throws `TableFault`, which begins with the path, when a flag has to decide. It has all questions about the columns. */
export async function openTables(
  files: readonly TableFile[],
  wishes: ReadingWishes,
  place: PointDestination | null,
  signal: AbortSignal,
  damaged?: DamagedFiles,
): Promise<readonly PointTable[]> {
  const tables: PointTable[] = []
  const survey = new FieldSurvey(wishes.decimalSign, wishes.influxWrite !== undefined, wishes.keptMarks)
  for (const file of files) {
    let table: PointTable | undefined
    try {
      using opened = await openTable(file, wishes, place, survey)
      table = opened
      await table.survey(survey, signal)
      tables.push(table)
    } catch (error) {
      if (error instanceof TableFault) throw faultIn(file.path, error, table?.columns.sample() ?? [], file.format)
      if (damaged === undefined) throw error
      damaged.skip(file.path, error)
    }
  }
  const existing = new Map<string, ExistingTypes>()
  for (const measurement of place === null ? [] : survey.measurements) {
    existing.set(measurement, await typesIn(place!, measurement))
  }
  const faults: TableFault[] = []
  for (const table of tables) {
    const attempt: TryDecision = (decide, column) => {
      try {
        decide()
      } catch (error) {
        if (!(error instanceof TableFault)) throw error
        faults.push(faultIn(table.path, error, table.columns.sample(column, error.sample[0]?.[0])))
      }
    }
    attempt(() => table.columns.refuseAbsent((name) => tables.every(({ columns }) => columns.absent.includes(name))))
    table.decide(survey, existing, attempt)
    if (wishes.influxWrite === undefined) attempt(() => requireZone(table))
  }
  const [first, ...others] = withProvenOrder(faults, tables)
  if (first !== undefined) throw new TableFault(first.message, { ...first, others })
  if (wishes.headingLine !== null) requireLikeHeadings(tables)
  return tables
}

/** Without a sample of rows, a text file shows its first lines with their numbers. */
function faultIn(path: string, cause: TableFault, rows: readonly string[][], format?: TableFormat): TableFault {
  const lines =
    rows.length === 0 && (format === 'csv' || format === 'jsonl') ? readStart(path).split(/\r\n?|\n/, SAMPLE_LINES) : []
  const sample = [...rows, ...lines.map((line, at) => [String(at + 1), line])]
  return new TableFault(`${path}: ${cause.message}`, { ...cause, sample, cause })
}

/** A logger's clock usually shows local time. The zone of this machine may be another one, so it is only a suggestion. */
function requireZone({ isLocal, columns: { zoneMention } }: PointTable): void {
  if (!isLocal) return
  const standIn = '--timezone UTC'
  // People write `MST` above times with daylight saving time too, so the user decides.
  if (zoneMention !== undefined) {
    throw new TableFault(
      `its header mentions "${zoneMention}", but its times have no offset; add --timezone with a place such as America/Denver if the clock follows daylight saving time, or else with an offset such as GMT-7`,
      { answers: ['--timezone ZONE'], standIn },
    )
  }
  const own = parseZone(new Intl.DateTimeFormat().resolvedOptions().timeZone ?? 'UTC') ?? 'UTC'
  // Servers and containers have UTC wherever they are, so a script's hint must not take it for the answer.
  const zones = own === 'UTC' ? ['ZONE', own] : [own, 'UTC', 'ZONE']
  throw new TableFault(
    `its times have no zone; name the zone of the clock that wrote them with --timezone, or in HYPERBYTE_TIMEZONE for all files. This machine's zone is ${own}`,
    { answers: zones.map((zone) => shell`--timezone ${zone}`), standIn },
  )
}

/** One order of day and month serves all files, so an order that the dates of another file prove is suggested first. */
function withProvenOrder(faults: readonly TableFault[], tables: readonly PointTable[]): TableFault[] {
  const orders = new Set(tables.map(({ timeFormat }) => (timeFormat?.kind === 'text' ? timeFormat.order : 'ymd')))
  const proven = [...orders].filter((order) => order !== 'ymd').map((order) => shell`--timestamp-format ${order}`)
  return faults.map((fault) => {
    const answers = new Set([...proven.filter((answer) => fault.answers.includes(answer)), ...fault.answers])
    return new TableFault(fault.message, { ...fault, answers: [...answers] })
  })
}

/** One line number serves all files. In a file with a longer or shorter title, it would name a title or the units. */
function requireLikeHeadings(tables: readonly PointTable[]): void {
  const columnsOf = (table: PointTable): string[] =>
    table.measurements.slice(0, 1).flatMap((name) => table.describe(name).map(({ column }) => column.toLowerCase()))
  const [first, ...others] = tables.filter((table) => columnsOf(table).length > 0)
  if (others.length === 0) return
  const known = new Set(columnsOf(first))
  const unlike = others.find((table) => !columnsOf(table).some((column) => known.has(column)))
  if (unlike === undefined) return
  throw new TableFault(
    `${unlike.path}: the line of --header-line shares no name with that line of ${first.path}; leave the flag out, or import the files one by one`,
  )
}

async function openTable(
  file: TableFile,
  wishes: ReadingWishes,
  place: PointDestination | null,
  survey: FieldSurvey,
): Promise<PointTable> {
  const { path, format } = file
  const { measurement: told, roles } = wishes
  const note = await NOTE_READERS[format](path)
  if (told === '' && note?.measurement === '') {
    throw new TableFault(
      'the file of a data directory does not contain the name of its measurement; name it with --measurement',
      {
        answers: ['--measurement NAME'],
      },
    )
  }
  if (told !== '' && note?.measurementColumn !== undefined)
    throw new TableFault('a shared data file has several measurements; import it without --measurement')
  const isForeignParquet = format === 'parquet' && note === null
  const dataSet = isForeignParquet ? dataSetOf(path) : null
  const partitions = isForeignParquet ? partitionsOf(path) : new Map<string, string | null>()
  const marks = isForeignParquet ? await readInfluxMarks(path) : null
  // InfluxDB 3 names a file after the number of a WAL file.
  if (told === '' && marks?.measurement === '' && /^\d{10}(?:-\d+)?\.parquet$/.test(basename(path))) {
    throw new TableFault(
      'this file of InfluxDB 3 does not contain the name of its table; name it with --measurement, or copy all tables with hyperbyte backfill run',
      {
        answers: ['--measurement NAME'],
      },
    )
  }
  const measurement = told || note?.measurement || marks?.measurement || dataSet || measurementOf(path)
  for (const field of note === null ? [] : mixedFieldsIn(note)) survey.profileOf(measurement, field).isMixed = true
  const stored = await columnsIn(place, measurement)
  const keys = [...stored.tagKeys, ...(dataSet === null ? [] : partitions.keys())]
  const tagKeys = new Set(keys.filter((key) => !stored.types.has(key)))
  const isExported = (names: readonly string[]): boolean => note !== null && rolesIn(note, names) !== null
  const explain = (heading: Heading): Heading => {
    if (note === null) return marks?.explain(heading) ?? heading
    const explained = explainHeading(heading, note, roles.tags.length + roles.maps.length > 0)
    // Our own files have UTC, although a workbook's dates and Parquet's type for nanoseconds have no zone.
    const isUtc = format === 'parquet' || (format === 'xlsx' && isExported(heading.names))
    return isUtc ? { ...explained, zone: 'UTC' } : explained
  }
  const named = new Set([...namesIn(roles), ...tagKeys].flatMap((name) => [name, name.replaceAll('.', '_')]))
  const isNamed = (name: string): boolean => named.has(name)
  const isOfDatabase = note !== null || marks !== null || dataSet !== null
  const common = { ...wishes, path, measurement, explain, tagKeys, isNamed, isOfDatabase, isSparse: format === 'jsonl' }
  if (format === 'parquet') {
    const isDataFile = note?.skipped !== undefined
    return new ParquetTable({
      ...common,
      partitions,
      isDataFile,
      measurementColumn: note?.measurementColumn,
      rowsPerBlock: wishes.rowsPerBatch ?? ROWS_PER_BATCH_MAX,
    })
  }
  const source = await openSource(file, wishes, {
    isExported,
    isNamed,
    areFormulasEscaped: note?.areFormulasEscaped === true,
  })
  const mayBeReshaped = format !== 'jsonl' && note === null
  const aim = { wishes: roles, stored, isCommaTold: wishes.decimalSign === 'comma' }
  return new TextTable({
    ...common,
    source: mayBeReshaped ? spreadDayRows(readHomeAssistant(source, aim), isNamed) : source,
    isMeasurementTold: told !== '',
    storedKeys: storedKeysIn(place),
  })
}

async function openSource(
  { path, format }: TableFile,
  wishes: ReadingWishes,
  tests: { isExported(names: readonly string[]): boolean; isNamed(name: string): boolean; areFormulasEscaped: boolean },
): Promise<TableSource> {
  const known = new Set([...TIMESTAMP_NAMES, ...wishes.roles.timestampColumns].map((name) => name.toLowerCase()))
  const isTimeName = (name: string): boolean => known.has(name.toLowerCase())
  const options = { ...wishes, ...tests, path, rowsPerBlockMax: wishes.rowsPerBatch, isTimeName }
  if (format === 'xlsx') return await SheetSource.open(options)
  if (format !== 'csv') return await JsonSource.open(options)
  return isShellOutput(readStart(path)) ? new ShellSource(options) : await CsvSource.open(options)
}

/** The measurement as it stands after FROM. */
export function sourceIn({ retentionPolicy }: PointDestination, measurement: string): string {
  return `${retentionPolicy === '' ? '' : `${quoteName(retentionPolicy)}.`}${quoteName(measurement)}`
}

export async function typesIn(place: PointDestination, measurement: string): Promise<ExistingTypes> {
  return (await listFields({ ...place, measurement })).get(measurement) ?? new Map()
}

async function columnsIn(place: PointDestination | null, measurement: string): Promise<StoredColumns> {
  if (place === null) return { tagKeys: [], types: new Map() }
  const tagKeys = (await listTagKeys({ ...place, retentionPolicy: '', measurement })).get(measurement) ?? []
  return { tagKeys, types: await typesIn(place, measurement) }
}

/** Asks once for each measurement, so that the import's own writes change no later reading. */
function storedKeysIn(place: PointDestination | null): (measurement: string) => Promise<StoredKeys> {
  const known = new Map<string, StoredKeys>()
  return async (measurement) => {
    if (!known.has(measurement)) {
      const { tagKeys, types } = await columnsIn(place, measurement)
      known.set(measurement, { fields: new Set(types.keys()), tags: new Set(tagKeys) })
    }
    return known.get(measurement)!
  }
}
