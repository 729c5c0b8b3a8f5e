/**
 * Finds the differences between two servers or directories, from the large to the small: databases, policies, views,
 * measurements, types of fields, days, rows. It looks at a level only where both sides have the one above. It asks both
 * sides in InfluxQL, so a side may be a server, a directory, or an InfluxDB.
 */

import { isDeepStrictEqual } from 'node:util'
import { ClientError } from '../../client/client-error.ts'
import type { DebugFile } from '../../client/documents/debug-documents.ts'
import {
  type ListedFieldTypes,
  listDatabases,
  listFields,
  listMeasurements,
  listOwnDatabases,
  listPolicies,
  type Policy,
} from '../../client/list-schema.ts'
import type { Target } from '../../client/target.ts'
import { formatDay } from '../../client/text/format-number.ts'
import { ALL_TIME, intersection, type PointColumns, type TimeRange } from '../../engine/client.ts'
import { definitionsOf, listViews } from '../backfill/list-views.ts'
import { runSteps, type StepCall } from '../copy/run-steps.ts'
import type { ProgressSink } from '../progress.ts'
import type { RateLimiter } from '../rate-limiter.ts'
import { Digest, type RowDigest } from '../rows/digest.ts'
import { clipRanges, dayOf } from '../rows/time-ranges.ts'
import { type DifferingDay, diffFiles, type FileDifference } from './diff-files.ts'
import { ExpiredPoints } from './expired-points.ts'
import { printRows } from './print-rows.ts'
import { type DiffTable, joinTypes, SideReader } from './side-reader.ts'

export type DiffLevel = 'metadata' | 'bucket' | 'file' | 'row'

type Both<T> = readonly [T, T]

export interface DiffOptions {
  readonly level: DiffLevel
  /** Null = all except for those that a server keeps for itself. */
  readonly databases: readonly string[] | null
  /** Name of the only compared database on side `b`; null = the same as on side `a`. */
  readonly databaseAtB: string | null
  readonly measurement: string | null
  readonly startNs: bigint | null
  readonly endNs: bigint | null
  /** With the current time, differences in expired points are only counted. */
  readonly nowMs?: number
  /** At most so many differing rows are listed for a day. */
  readonly rowCountMax: number
  /** Makes a limit of rows per second for one side; null = no limit. */
  readonly limiterOf: () => RateLimiter | null
  /** The files of both sides; null when files are not compared. */
  readonly files: Both<readonly DebugFile[]> | null
  readonly progress: ProgressSink
  readonly signal: AbortSignal
}

export interface TargetDifference {
  readonly level: 'database' | 'policy' | 'view' | 'measurement' | 'field' | 'bucket' | 'row'
  /** `telegraf.autogen.cpu 2026-11-20`. */
  readonly place: string
  /** What each side has at this place; null = nothing. */
  readonly a: string | null
  readonly b: string | null
}

/** Rows of `a` that have to be copied to `b` where the two differ. */
export interface DifferingPart {
  readonly table: DiffTable
  /** Half-open. */
  readonly range: TimeRange
  /** Number of rows in `a`; null when they were not counted, because `b` lacks the measurement. */
  readonly rowCount: number | null
  /** Types of the fields in `a`. */
  readonly fields: ListedFieldTypes
  /** Why the rows cannot be copied; null when they can. */
  readonly obstacle: string | null
}

export interface DiffReport {
  readonly differences: readonly TargetDifference[]
  /**
   * Parts to copy from `a` to `b`. Not among them: days on which only `b` has rows, and databases and policies that `b`
   * lacks.
   */
  readonly parts: readonly DifferingPart[]
  /** Null when files were not compared. Different files alone do not mean different data. */
  readonly files: readonly FileDifference[] | null
  readonly measurementCount: number
  /** Number of queries that the server stopped or did not answer, and that were repeated. */
  readonly retryCount: number
  readonly rowCounts: { readonly a: number; readonly b: number }
  /** The expired rows of the measurements in which these differ. `rowCounts` omits them. */
  readonly expiredCounts: DiffReport['rowCounts']
}

export async function diffTargets(a: Target, b: Target, options: DiffOptions): Promise<DiffReport> {
  const diff = new Diff(a, b, options)
  await diff.run()
  const { differences, parts, tables, rowCounts, expiredCounts, retryCount } = diff
  const measurements = new Set(tables.map(({ table }) => `${table.database}\0${table.measurement}`))
  return {
    differences,
    parts,
    files: diff.diffFiles(),
    measurementCount: measurements.size,
    rowCounts,
    expiredCounts,
    retryCount,
  }
}

interface TableToCompare {
  readonly table: DiffTable
  readonly fields: Both<ListedFieldTypes>
  readonly types: ListedFieldTypes
  /** The part of the window in which no point has expired. */
  readonly kept: TimeRange
  /** Spans of time in which each side may have rows. */
  readonly ranges: Both<readonly TimeRange[]>
}

interface DayToCompare {
  readonly table: DiffTable
  readonly types: ListedFieldTypes
  readonly range: TimeRange
  /** Number of rows on the side that has more. */
  readonly rowCount: number
}

const UNBOUNDED: TimeRange = { startNs: -(2n ** 63n), endNs: 2n ** 63n - 1n }

/** At most so many rows are held as text at a time: some tens of megabytes. */
const PRINTED_ROWS = 50_000

/** A busy server stops many queries for the same reason, so only the first few are reported. */
const WARNED_COUNT_MAX = 5

class Diff {
  readonly differences: TargetDifference[] = []
  readonly parts: DifferingPart[] = []
  readonly tables: TableToCompare[] = []
  readonly rowCounts = { a: 0, b: 0 }
  readonly expiredCounts = { a: 0, b: 0 }
  retryCount = 0
  /** Days on which rows differ. */
  readonly #days: DifferingDay[] = []
  readonly #a: SideReader
  readonly #b: SideReader
  readonly #options: DiffOptions
  readonly #window: TimeRange
  #readCount = 0
  /** For the progress. */
  #place = 'metadata'
  #hasMeasurement = false
  readonly #phase = {
    phase: 'compare',
    unit: 'slices',
    details: () => [
      { name: 'rows', value: this.#readCount },
      { name: 'differences', value: this.differences.length },
      ...(this.retryCount === 0 ? [] : [{ name: 'retries', value: this.retryCount }]),
      { name: 'at', value: this.#place },
    ],
  } as const

  constructor(a: Target, b: Target, options: DiffOptions) {
    const { signal, limiterOf, startNs, endNs, databaseAtB: databaseAs } = options
    const warn = (message: string): void => this.#noteRetry(message)
    this.#a = new SideReader(a, { limiter: limiterOf(), signal, warn })
    this.#b = new SideReader(b, { limiter: limiterOf(), signal, warn, databaseAs })
    this.#options = options
    this.#window = { startNs: startNs ?? UNBOUNDED.startNs, endNs: endNs ?? UNBOUNDED.endNs }
  }

  async run(): Promise<void> {
    for (const database of await this.#diffNames()) await this.#diffDatabase(database)
    const { measurement, level } = this.#options
    // A database that only one side has may have the measurement.
    if (measurement !== null && !this.#hasMeasurement && !this.differences.some((each) => each.level === 'database')) {
      throw new ClientError('missing', `neither side has the measurement ${measurement}`)
    }
    if (level === 'metadata') return
    const steps = this.tables.map((table) => ({
      size: table.ranges[0].length + table.ranges[1].length,
      run: async ({ onProgress }: StepCall) => {
        this.#place = nameOf(table.table)
        await this.#countExpired(table)
        await this.#diffTable(table, onProgress)
        return []
      },
    }))
    await runSteps(steps, { ...this.#options, ...this.#phase, jobCount: 1 })
  }

  /** Call it after `run`. */
  diffFiles(): FileDifference[] | null {
    const { files, databases, measurement } = this.#options
    if (files === null) return null
    const isWanted = (file: DebugFile): boolean =>
      (databases === null || databases.includes(file.database)) &&
      (measurement === null || (file.measurements ?? [file.measurement]).includes(measurement))
    const [a, b] = files
    return diffFiles({ a, b, days: this.#days, isWanted, window: this.#window })
  }

  #noteRetry(message: string): void {
    this.retryCount++
    if (this.retryCount > WARNED_COUNT_MAX) return
    const more = this.retryCount < WARNED_COUNT_MAX ? '' : '; further retries are only counted'
    this.#options.progress.warn(message + more)
  }

  async #diffNames(): Promise<string[]> {
    const { databases } = this.#options
    const [namesA, namesB] = await this.#both(async (reader) => {
      // The first request is not repeated: when a server does not answer it, the address is wrong.
      if (databases === null) return await listOwnDatabases(reader.target)
      const names = await listDatabases(reader.target)
      return databases.filter((name) => names.includes(reader.nameOf(name)))
    })
    const known = new Set([...namesA, ...namesB])
    const [unknown] = (databases ?? []).filter((name) => !known.has(name))
    if (unknown !== undefined) throw new ClientError('missing', `neither side has the database ${unknown}`)
    return this.#common('database', '', thereOf(namesA), thereOf(namesB))
  }

  async #diffDatabase(database: string): Promise<void> {
    const listed = await this.#both((reader) => reader.list(listPolicies, database))
    const policies = this.#common('policy', `${database}.`, printPolicies(listed[0]), printPolicies(listed[1]))
    await this.#diffViews(database)
    const expired = new ExpiredPoints(listed.flat(), this.#options.nowMs)
    const { measurement: only } = this.#options
    const [measurementsA, measurementsB] = await this.#both((reader) => readMeasurements(reader, database, only))
    this.#hasMeasurement ||= measurementsA.size + measurementsB.size > 0
    for (const [reader, own, other] of [
      [this.#a, measurementsA, measurementsB],
      [this.#b, measurementsB, measurementsA],
    ] as const) {
      for (const [measurement, text] of own) {
        if (other.has(measurement)) continue
        const tables = policies.map((policy) => ({ database, policy, measurement }))
        if (await hasExpired(reader, tables, expired)) other.set(measurement, text)
        else if (reader === this.#a) for (const table of tables) await this.#addMissing(table)
      }
    }
    for (const measurement of this.#common('measurement', `${database}.`, measurementsA, measurementsB)) {
      for (const policy of policies) await this.#addTable({ database, policy, measurement }, expired)
    }
  }

  async #diffViews(database: string): Promise<void> {
    try {
      const [a, b] = await this.#both((reader) => reader.list(listViews, database))
      this.#common('view', `${database}.`, definitionsOf(a, database), definitionsOf(b, database))
    } catch (error) {
      if (!(error instanceof ClientError && error.kind === 'denied')) throw error
      this.#options.progress.warn(`the views of ${database} are not compared: ${error.message}`)
    }
  }

  async #addMissing(table: DiffTable): Promise<void> {
    const fields = await readFields(this.#a, table)
    if (fields.size > 0) this.#addPart(table, this.#window, null, fields)
  }

  async #addTable(table: DiffTable, expired: ExpiredPoints): Promise<void> {
    const fields = await this.#both((reader) => readFields(reader, table))
    const [a, b] = await this.#both((reader, side) =>
      expired.keptFields(reader, table, { own: fields[side], other: fields[1 - side] }),
    )
    this.#common('field', `${nameOf(table)}.`, printTypes(a), printTypes(b))
    const types = joinTypes(...fields)
    const isRead = this.#options.level !== 'metadata'
    const ranges = await this.#both(async (reader) => (isRead ? await reader.rangesOf(table, types, this.#window) : []))
    this.tables.push({ table, fields, types, ranges, kept: intersection(this.#window, expired.keptRange(table)) })
    this.#options.progress.update({ ...this.#phase, done: 0, total: null, details: this.#phase.details() })
  }

  #addPart(table: DiffTable, range: TimeRange, rowCount: number | null, fields: ListedFieldTypes): void {
    const [mixed] = [...fields].filter(([, types]) => types.length > 1).map(([name]) => name)
    const obstacle = mixed === undefined ? null : `the field ${mixed} has several types`
    this.parts.push({ table, range, rowCount, fields, obstacle })
  }

  async #countExpired({ table, types, ranges, kept }: TableToCompare): Promise<void> {
    const before = { ...ALL_TIME, endNs: kept.startNs }
    const [a, b] = await this.#both((reader, side) =>
      readDays(reader, { table, types, ranges: clipRanges(ranges[side], before) }),
    )
    addRows(isDeepStrictEqual(a, b) ? this.rowCounts : this.expiredCounts, [a, b])
  }

  async #diffTable(
    { table, fields, types, ranges, kept }: TableToCompare,
    onFraction: StepCall['onProgress'],
  ): Promise<void> {
    const doneCounts = [0, 0]
    const [daysA, daysB] = await this.#both((reader, side) => {
      const onProgress = (doneCount: number, rowCount: number): void => {
        doneCounts[side] = doneCount
        this.#readCount += rowCount
        onFraction((doneCounts[0] + doneCounts[1]) / (ranges[0].length + ranges[1].length))
      }
      return readDays(reader, { table, types, ranges: clipRanges(ranges[side], kept), onProgress })
    })
    addRows(this.rowCounts, [daysA, daysB])
    for (const day of [...new Set([...daysA.keys(), ...daysB.keys()])].sort((x, y) => (x < y ? -1 : 1))) {
      const [a, b] = [daysA.get(day), daysB.get(day)]
      if (a?.rowCount === b?.rowCount && a?.hash === b?.hash) continue
      this.#note('bucket', `${nameOf(table)} ${formatDay(day)}`, printFacts(a), printFacts(b))
      this.#days.push({ table, dayNs: day })
      const range = intersection(dayOf(day), kept)
      if (a !== undefined) this.#addPart(table, range, a.rowCount, fields[0])
      if (this.#options.level !== 'row') continue
      const rowCount = Math.max(a?.rowCount ?? 0, b?.rowCount ?? 0)
      await this.#diffRows({ table, types, range, rowCount })
    }
  }

  /** Compares the day piece by piece, so that memory does not grow with the number of rows. */
  async #diffRows({ table, types, range, rowCount }: DayToCompare): Promise<void> {
    let namedCount = 0
    for (const piece of cut(range, Math.ceil(rowCount / PRINTED_ROWS))) {
      const [a, b] = await this.#both((reader) => textsOf(reader.read(table, types, piece)))
      for (const point of [...new Set([...a.keys(), ...b.keys()])].sort()) {
        if (a.get(point) === b.get(point)) continue
        if (++namedCount > this.#options.rowCountMax) return
        this.#note('row', `${nameOf(table)} ${point}`, a.get(point) ?? null, b.get(point) ?? null)
      }
    }
  }

  /** Notes names that only one side has or whose texts differ. Returns the names that both sides have. */
  #common(
    level: TargetDifference['level'],
    prefix: string,
    a: ReadonlyMap<string, string>,
    b: ReadonlyMap<string, string>,
  ): string[] {
    const common: string[] = []
    for (const name of [...new Set([...a.keys(), ...b.keys()])].sort()) {
      const [left, right] = [a.get(name) ?? null, b.get(name) ?? null]
      if (left !== right) this.#note(level, prefix + name, left, right)
      if (left !== null && right !== null) common.push(name)
    }
    return common
  }

  #note(level: TargetDifference['level'], place: string, a: string | null, b: string | null): void {
    this.differences.push({ level, place, a, b })
  }

  async #both<T>(read: (reader: SideReader, side: 0 | 1) => Promise<T>): Promise<[T, T]> {
    this.#options.signal.throwIfAborted()
    return await Promise.all([read(this.#a, 0), read(this.#b, 1)])
  }
}

/** Whether a measurement has only expired points. `tables` has it in each policy. */
async function hasExpired(reader: SideReader, tables: readonly DiffTable[], expired: ExpiredPoints): Promise<boolean> {
  let hasFields = false
  for (const table of tables) {
    const fields = await readFields(reader, table)
    if (fields.size > 0 && !(await expired.cover(reader, table, fields))) return false
    hasFields ||= fields.size > 0
  }
  return hasFields
}

function addRows(counts: { a: number; b: number }, [a, b]: Both<Map<bigint, RowDigest>>): void {
  for (const { rowCount } of a.values()) counts.a += rowCount
  for (const { rowCount } of b.values()) counts.b += rowCount
}

interface DaysReading extends Pick<TableToCompare, 'table' | 'types'> {
  readonly ranges: readonly TimeRange[]
  /** Gets the number of finished ranges, and the rows that came since the last call. */
  readonly onProgress?: (doneCount: number, rowCount: number) => void
}

async function readDays(reader: SideReader, reading: DaysReading): Promise<Map<bigint, RowDigest>> {
  const { table, types, ranges, onProgress } = reading
  const digest = new Digest()
  for (const [doneCount, range] of ranges.entries()) {
    for await (const columns of reader.read(table, types, range)) {
      digest.add(columns)
      onProgress?.(doneCount, columns.rowCount)
    }
  }
  return digest.days()
}

/** Point → text of its fields. */
async function textsOf(rows: AsyncIterable<PointColumns>): Promise<Map<string, string>> {
  const texts = new Map<string, string>()
  for await (const columns of rows) {
    for (const { point, fields } of printRows(columns))
      texts.set(point, texts.has(point) ? `${texts.get(point)},${fields}` : fields)
  }
  return texts
}

function cut({ startNs, endNs }: TimeRange, count: number): TimeRange[] {
  const length = endNs - startNs
  const border = (index: number): bigint => startNs + (length * BigInt(index)) / BigInt(count)
  return Array.from({ length: count }, (_, index) => ({ startNs: border(index), endNs: border(index + 1) }))
}

function nameOf({ database, policy, measurement }: DiffTable): string {
  return `${database}.${policy}.${measurement}`
}

function printFacts(facts: RowDigest | undefined): string | null {
  return facts === undefined ? null : `${facts.rowCount} rows, hash ${facts.hash}`
}

function thereOf(names: readonly string[]): Map<string, string> {
  return new Map(names.map((name) => [name, 'there']))
}

function printPolicies(policies: readonly Policy[]): Map<string, string> {
  return new Map(
    policies.map(({ name, duration, shardGroupDuration, isDefault }) => [
      name,
      `duration ${duration}, shard ${shardGroupDuration}${isDefault ? ', default' : ''}`,
    ]),
  )
}

/** `only`: the only measurement to read; null = all. */
async function readMeasurements(
  reader: SideReader,
  database: string,
  only: string | null,
): Promise<Map<string, string>> {
  const names = await reader.list(listMeasurements, database)
  return thereOf(names.filter((name) => only === null || name === only))
}

async function readFields(reader: SideReader, table: DiffTable): Promise<ListedFieldTypes> {
  const place = { retentionPolicy: table.policy, measurement: table.measurement }
  const found = await reader.list((target, database) => listFields({ target, database, ...place }), table.database)
  return joinTypes(...found.values())
}

function printTypes(fields: ListedFieldTypes): Map<string, string> {
  return new Map([...fields].map(([field, types]) => [field, types.join(' and ')]))
}
