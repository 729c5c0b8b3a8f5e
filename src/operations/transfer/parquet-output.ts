/**
 * Writes the rows of one measurement to a Parquet file that other programs can read: `time` as an instant in UTC, tags
 * as strings, and a column for each field. A DuckDB of its own gathers the rows, spills to `tempDir`, and writes the
 * file at the end. A tag or field that was not announced gets its column with the first row that has it.
 */

import { rename, rm } from 'node:fs/promises'
import { dirname } from 'node:path'
import type { DuckDBAppender, DuckDBConnection, DuckDBInstance } from '@duckdb/node-api'
import { ClientError } from '../../client/client-error.js'
import {
  duckdbLibrary,
  type FieldType,
  isValid,
  makeDirectorySync,
  type PointColumns,
  quoteIdentifier,
  quoteString,
  SQL_TYPE,
  syncPath,
} from '../../engine/index.js'
import { tagColumnNames } from './export-format.js'
import { noteColumns, PARQUET_KEY } from './table/exported-columns.js'

export interface ParquetOutputOptions {
  readonly path: string
  readonly tempDir: string
  readonly tagKeys: readonly string[]
  /** `column`: the field's name in the points and in the file, if it differs from the name that an import gives it. */
  readonly fields: readonly { readonly name: string; readonly type: FieldType; readonly column?: string }[]
}

/** In the table the columns are `c0`, `c1`, … in the order of this list; the file has tags first. */
type OutputColumn =
  | { readonly kind: 'tag'; readonly name: string }
  | { readonly kind: 'field'; readonly name: string; readonly type: FieldType }

export class ParquetOutput {
  readonly #options: ParquetOutputOptions
  readonly #instance: DuckDBInstance
  readonly #connection: DuckDBConnection
  readonly #columns: OutputColumn[] = []
  #measurement = ''
  #appender: DuckDBAppender | null = null

  private constructor(options: ParquetOutputOptions, instance: DuckDBInstance, connection: DuckDBConnection) {
    this.#options = options
    this.#instance = instance
    this.#connection = connection
  }

  static async open(options: ParquetOutputOptions): Promise<ParquetOutput> {
    const { path, tempDir, tagKeys, fields } = options
    makeDirectorySync(dirname(path))
    const instance = await duckdbLibrary().DuckDBInstance.create(':memory:', { threads: '2' })
    const connection = await instance.connect()
    for (const setting of [
      `SET memory_limit = '512MiB'`,
      `SET temp_directory = ${quoteString(tempDir)}`,
      `SET allowed_paths = [${quoteString(`${path}.partial`)}]`,
      `SET allowed_directories = [${quoteString(tempDir)}]`,
      'SET autoinstall_known_extensions = false',
      'SET enable_external_access = false',
      'SET lock_configuration = true',
    ]) {
      await connection.run(setting)
    }
    await connection.run('CREATE TABLE points (ns BIGINT)')
    const output = new ParquetOutput(options, instance, connection)
    await output.#add([
      ...tagKeys.map((name) => ({ kind: 'tag', name }) as const),
      ...fields.map(({ name, type, column = name }) => ({ kind: 'field', name: column, type }) as const),
    ])
    return output
  }

  async write(points: PointColumns): Promise<void> {
    this.#measurement = points.measurement
    await this.#add(this.#missing(points))
    const appender = (this.#appender ??= await this.#connection.createAppender('points'))
    const setters = this.#columns.map((column) =>
      column.kind === 'tag' ? tagSetter(appender, points, column.name) : fieldSetter(appender, points, column),
    )
    for (let row = 0; row < points.rowCount; row++) {
      appender.appendBigInt(points.timestamps[row])
      for (const set of setters) set(row)
      appender.endRow()
    }
    appender.flushSync()
  }

  #missing({ series, fields }: PointColumns): OutputColumn[] {
    const tags = new Set(series.flatMap((tags) => tags.map(([key]) => key)))
    const added: OutputColumn[] = fields.map(({ name, type }) => ({ kind: 'field', name, type }))
    for (const name of tags) added.push({ kind: 'tag', name })
    return added.filter(({ kind, name }) => !this.#columns.some((known) => known.kind === kind && known.name === name))
  }

  async #add(columns: readonly OutputColumn[]): Promise<void> {
    if (columns.length === 0) return
    this.#appender?.closeSync()
    this.#appender = null
    for (const column of columns) {
      const type = column.kind === 'tag' ? 'VARCHAR' : SQL_TYPE[column.type]
      await this.#connection.run(`ALTER TABLE points ADD COLUMN c${this.#columns.length} ${type}`)
      this.#columns.push(column)
    }
  }

  async finish(): Promise<void> {
    const { path } = this.#options
    this.#appender?.closeSync()
    const file = quoteString(`${path}.partial`)
    await this.#connection.run(
      `COPY (SELECT ${[await this.#timePick(), ...this.#picks()].join(', ')} FROM points) TO ${file} (FORMAT parquet, COMPRESSION zstd, KV_METADATA {${PARQUET_KEY}: ${quoteString(this.#note())}})`,
    )
    this.#close()
    await syncPath(`${path}.partial`)
    await rename(`${path}.partial`, path)
  }

  /**
   * Parquet has instants and local times. DuckDB writes instants in microseconds only. So when a time is more exact,
   * the column has the local time of UTC, in nanoseconds.
   */
  async #timePick(): Promise<string> {
    const finer = await this.#connection.runAndReadAll('SELECT 1 FROM points WHERE ns % 1000 <> 0 LIMIT 1')
    return `${finer.currentRowCount === 0 ? 'make_timestamptz(ns // 1000)' : 'make_timestamp_ns(ns)'} AS "time"`
  }

  /** Tag key → name of its column. */
  #tagNames(): Map<string, string> {
    const namesOf = (kindOfColumn: OutputColumn['kind']) =>
      this.#columns.filter(({ kind }) => kind === kindOfColumn).map(({ name }) => name)
    return tagColumnNames(namesOf('tag'), namesOf('field'))
  }

  /** The note from which an import makes the same points again. */
  #note(): string {
    const tags = [...this.#tagNames()].map(([key, column]) => [column, key] as const)
    const names = new Map(this.#options.fields.map(({ column, name }) => [column, name]))
    const fields = this.#columns.flatMap((one) =>
      one.kind === 'field' ? [{ column: one.name, name: names.get(one.name) ?? one.name, type: one.type }] : [],
    )
    return JSON.stringify(noteColumns({ measurement: this.#measurement, tags, fields }))
  }

  #picks(): string[] {
    const tagNames = this.#tagNames()
    const named = this.#columns.map(({ kind, name }, i) => {
      const shown = kind === 'tag' ? tagNames.get(name)! : name
      return { kind, shown, pick: `c${i} AS ${quoteIdentifier(shown)}` }
    })
    refuseAlike(['time', ...named.map(({ shown }) => shown)])
    const of = (wanted: OutputColumn['kind']) => named.filter(({ kind }) => kind === wanted).map(({ pick }) => pick)
    return [...of('tag'), ...of('field')]
  }

  async abandon(): Promise<void> {
    this.#close()
    await rm(`${this.#options.path}.partial`, { force: true })
  }

  #close(): void {
    this.#connection.closeSync()
    this.#instance.closeSync()
  }
}

/** Throws for names that differ in case only: DuckDB would rename the second. */
function refuseAlike(names: readonly string[]): void {
  const seen = new Map<string, string>()
  for (const name of names) {
    const other = seen.get(name.toLowerCase())
    if (other !== undefined) {
      throw new ClientError('conflict', `the columns "${other}" and "${name}" differ in case only`, {
        hint: 'a Parquet file cannot be written with both; --format jsonl can',
      })
    }
    seen.set(name.toLowerCase(), name)
  }
}

type CellSetter = (row: number) => void

function tagSetter(appender: DuckDBAppender, { series, seriesOfRow }: PointColumns, key: string): CellSetter {
  const values = series.map((tags) => tags.find(([name]) => name === key)?.[1] ?? null)
  return (row) => {
    const value = values[seriesOfRow?.[row] ?? 0]
    if (value === null) appender.appendNull()
    else appender.appendVarchar(value)
  }
}

function fieldSetter(
  appender: DuckDBAppender,
  { fields }: PointColumns,
  { name, type }: Extract<OutputColumn, { kind: 'field' }>,
): CellSetter {
  const column = fields.find((field) => field.name === name)
  if (column !== undefined && column.type !== type) {
    throw new ClientError('conflict', `"${name}" is ${type} in some rows and ${column.type} in others`, {
      hint: `say which: "${name}"::${type}`,
    })
  }
  return (row) => appendValue(appender, column, row)
}

function appendValue(appender: DuckDBAppender, column: PointColumns['fields'][number] | undefined, row: number): void {
  if (column === undefined || !isValid(column.validity, row)) {
    appender.appendNull()
    return
  }
  switch (column.type) {
    case 'float':
      appender.appendDouble(column.values[row])
      break
    case 'integer':
      appender.appendBigInt(column.values[row])
      break
    case 'unsigned':
      appender.appendUBigInt(column.values[row])
      break
    case 'boolean':
      appender.appendBoolean(column.values[row] !== 0)
      break
    case 'string':
      appender.appendVarchar(column.values[row])
  }
}
