/** One database of the server or data directory that a copy writes to. */

import { sum } from 'es-toolkit/math'
import { encodeLines } from '../../client/codec/encode-line-protocol.ts'
import { DELETE_MARK_PATH, type DeleteMarkDocument } from '../../client/documents/delete-mark-document.ts'
import type { ListedFieldTypes } from '../../client/list-schema.ts'
import type { Target } from '../../client/target.ts'
import type { FieldType, PointColumns } from '../../engine/client.ts'
import { ColumnWriter } from '../column-writer.ts'
import { type RejectRowsOptions, rejectRows } from '../reject-rows.ts'
import type { RejectedLines } from '../rejected-lines.ts'
import { isRefused, retryBusy } from '../retry.ts'
import { cutRange } from '../rows/cut-range.ts'
import { listShardGroups, shardRanges, tryShardGroups } from '../rows/list-tables.ts'
import { countFields, type Reading } from '../rows/read-rows.ts'
import { readRowsOnce } from '../rows/read-rows-once.ts'
import { clipRanges } from '../rows/time-ranges.ts'
import { keyOfTable, type PolicyTable, type SettledRows, type Slice, type SliceBatch } from './batch.ts'
import type { BatchSink } from './write-batch.ts'

export interface TargetTablesOptions {
  readonly target: Target
  readonly database: string
  /** The fields to read. */
  readonly typesOf: (table: PolicyTable) => ListedFieldTypes
  readonly warn: (message: string) => void
}

export class TargetTables {
  readonly #options: TargetTablesOptions
  /** By `keyOfTable`. */
  readonly #types = new Map<string, Map<string, readonly FieldType[]>>()

  constructor(options: TargetTablesOptions) {
    this.#options = options
  }

  /** From now on, these fields are read too. The files of a running InfluxDB may have gained them since the plan. */
  noteFields(retentionPolicy: string, { measurement, fields }: PointColumns): void {
    const types = this.#typesOf({ retentionPolicy, measurement })
    for (const { name, type } of fields) types.getOrInsert(name, [type])
  }

  /** `where` is an InfluxQL condition on tags. */
  async *read(slice: Slice, signal: AbortSignal, where = ''): AsyncGenerator<PointColumns> {
    for (const reading of await this.#readingsOf(slice, signal))
      yield* readRowsOnce({ ...reading, where, warn: this.#options.warn })
  }

  /** A data directory is an engine in this process, so nothing between can lose a write. */
  get isLocal(): boolean {
    return this.#options.target.kind === 'directory'
  }

  /** Whether the target surely has no point in this time. One query answers that for all measurements. */
  async lacksShardGroups(batch: SliceBatch, signal: AbortSignal): Promise<boolean> {
    const { target, database } = this.#options
    const groups = await retryBusy(() => tryShardGroups(target), signal)
    return groups !== null && clipRanges(shardRanges(groups, { database, ...batch }), batch).length === 0
  }

  /** It stays the same until somebody deletes points of the database. Null if the target has no such marks, as InfluxDB. */
  async deleteMark(retentionPolicy: string, signal: AbortSignal): Promise<string | null> {
    const { target, database } = this.#options
    const ask = () => target.postJson(DELETE_MARK_PATH, { search: { db: database, rp: retentionPolicy } })
    const document = await retryBusy(ask, signal).catch((error) => (isRefused(error) ? null : Promise.reject(error)))
    return (document as DeleteMarkDocument | null)?.mark ?? null
  }

  /** The number of values. */
  async count(slice: Slice, signal: AbortSignal): Promise<number> {
    const readings = await this.#readingsOf(slice, signal)
    const pieces = await Array.fromAsync(readings, (reading) => cutRange(reading, Number.POSITIVE_INFINITY))
    return sum(pieces.flat().map(({ valueCount }) => valueCount))
  }

  async countFields(slice: Slice, signal: AbortSignal): Promise<Map<string, number>> {
    const counts = new Map<string, number>()
    for (const reading of await this.#readingsOf(slice, signal))
      for (const [name, count] of await countFields(reading)) counts.set(name, (counts.get(name) ?? 0) + count)
    return counts
  }

  #typesOf(table: PolicyTable): Map<string, readonly FieldType[]> {
    return this.#types.getOrInsertComputed(keyOfTable(table), () => new Map(this.#options.typesOf(table)))
  }

  /** A query returns a field as one type, so a field of several types is read shard group by shard group. */
  async #readingsOf({ retentionPolicy, measurement, startNs, endNs }: Slice, signal: AbortSignal): Promise<Reading[]> {
    const { target, database } = this.#options
    const types = this.#typesOf({ retentionPolicy, measurement })
    const table = { target, database, retentionPolicy, measurement, types, signal }
    if (types.size === 0) return []
    if (types.values().every(({ length }) => length === 1)) return [{ ...table, range: { startNs, endNs } }]
    const groups = shardRanges(await retryBusy(() => listShardGroups(target), signal), table)
    return clipRanges(groups, { startNs, endNs }).map((range) => ({ ...table, range }))
  }
}

/** Writes to one retention policy. The rows that the target refuses become rejected lines. */
export class TargetSink implements BatchSink {
  readonly #writer: ColumnWriter
  readonly #rejected: RejectedLines
  /** The number of rejected lines, by measurement. */
  readonly rejectedCounts = new Map<string, number>()
  readonly writtenMeasurements = new Set<string>()

  constructor(options: RejectRowsOptions) {
    const copy = { ...options, isCopy: true }
    const refusals = rejectRows({ ...copy, onRefused: (line) => this.#count(measurementOfLine(line)) })
    this.#writer = new ColumnWriter({ ...copy, refusals })
    this.#rejected = options.rejected
  }

  write({ columns, skipped }: SettledRows): Promise<void> {
    if (skipped !== null) {
      const names = skipped.fields.map(({ name, type }) => `"${name}" is ${type} here`)
      for (const line of encodeLines(skipped).lines) {
        this.#rejected.add(line, `type conflict: field ${names.join(', ')}`)
        this.#count(skipped.measurement)
      }
    }
    if (columns.fields.length > 0) this.writtenMeasurements.add(columns.measurement)
    return this.#writer.add(columns)
  }

  finish(): Promise<void> {
    return this.#writer.drain()
  }

  /** Rows that are written stay. */
  async abandon(): Promise<void> {
    await this.#writer.drain().catch(() => {})
  }

  #count(measurement: string): void {
    this.rejectedCounts.set(measurement, (this.rejectedCounts.get(measurement) ?? 0) + 1)
  }
}

/** Our own lines escape only commas and spaces in it, and have no name that ends with a backslash. */
function measurementOfLine(line: string): string {
  return line.slice(0, line.search(/(?<!\\)[, ]/)).replace(/\\([, ])/g, '$1')
}
