/**
 * Stops an import whose rows would replace the stored points of another thing, such as another sensor. The sign is a
 * field that could be a tag, and that has another value in the stored point of the same series and time.
 * `--duplicates keep` makes no corrections, so there any other value stops the import. A moved row must find its new time free,
 * or its own copy there. Otherwise an earlier run has moved the rows differently, and a value could count twice.
 *
 * Only the fields that the target already has are compared, so a new measurement costs nothing. The rows are collected
 * while the import reads them anyway. The target is read once for each million of cells and each field in doubt.
 */

import { ClientError } from '../../../client/client-error.js'
import { quoteForShell, upsert } from '../../../engine/client.js'
import type { PointColumns } from '../../../engine/index.js'
import { TableFault } from '../table/cell.js'
import { type TablePlace, typesIn } from '../table/open-tables.js'
import type { PointTable } from '../table/point-table.js'
import { readExisting, type TimeRange, widen } from './existing-keys.js'
import { LabelColumn, type RowPlaces } from './label-column.js'
import { LAST } from './losses.js'
import type { Conflict } from './number-labels.js'
import { SeriesSpans } from './series-spans.js'

/** 28 bytes for each cell, and its text if that is new. */
const CELLS_MAX = 2 ** 20

/** A field of the tables that the target has too. */
interface SharedField {
  readonly measurement: string
  readonly name: string
  /** The stored fields with that name, in any case. */
  readonly storedNames: readonly string[]
  readonly column: LabelColumn
}

export class StoredLabels {
  readonly #tables: readonly PointTable[]
  readonly #place: TablePlace
  readonly #signal: AbortSignal
  readonly #keepsAll: boolean
  /** By measurement and name. */
  readonly #fields = new Map<string, ReadonlyMap<string, SharedField>>()
  /** Measurement → the indexes of the tables that have only one field of it. */
  readonly #narrowFiles = new Map<string, Set<number>>()
  readonly #ranges = new Map<string, TimeRange>()
  #series = new SeriesSpans()
  #cellCount = 0

  private constructor(tables: readonly PointTable[], place: TablePlace, signal: AbortSignal, keepsAll: boolean) {
    this.#keepsAll = keepsAll
    this.#tables = tables
    this.#place = place
    this.#signal = signal
  }

  /** null when there is nothing to compare. */
  static async open(
    tables: readonly PointTable[],
    place: TablePlace,
    signal: AbortSignal,
    keepsAll: boolean,
  ): Promise<StoredLabels | null> {
    const stored = new StoredLabels(tables, place, signal, keepsAll)
    const names = new Map<string, Set<string>>()
    for (const [file, table] of tables.entries()) {
      for (const measurement of stored.#compares(table) ? table.measurements : []) {
        const fates = table.describe(measurement)
        const fields = fates.filter(({ role }) => role.startsWith('field '))
        const own = upsert(names, measurement, () => new Set<string>())
        for (const { name } of fields) own.add(name)
        if (fields.length === 1 && !fates.some(({ role }) => role === 'fieldValue'))
          upsert(stored.#narrowFiles, measurement, () => new Set<number>()).add(file)
      }
    }
    for (const [measurement, own] of names) {
      const storedNames = new Set((await typesIn(place, measurement)).keys())
      // A moved row is compared with every stored field.
      const shared = shareFields(measurement, keepsAll ? storedNames : own, storedNames, keepsAll)
      if (shared.size > 0) stored.#fields.set(measurement, shared)
    }
    return stored.#fields.size === 0 ? null : stored
  }

  /** `file`: the index of the table. Throws like `finish`. */
  async add(points: PointColumns, file: number, movedRows: readonly number[] = []): Promise<void> {
    const shared = this.#fields.get(points.measurement)
    if (shared === undefined || points.rowCount === 0 || !this.#compares(this.#tables[file])) return
    widen(this.#ranges, points)
    const places = this.#placesOf(points)
    for (const { column } of shared.values()) column.reserve(movedRows, places, file)
    this.#cellCount += shared.size * movedRows.length
    const isOnlyField = this.#narrowFiles.get(points.measurement)?.has(file) ?? false
    for (const field of points.fields.filter(({ type }) => this.#keepsAll || type !== 'boolean'))
      this.#cellCount += shared.get(field.name)?.column.add(field, places, file, isOnlyField) ?? 0
    if (this.#cellCount >= CELLS_MAX) await this.#compare()
  }

  /** Call it after the last `add`. Throws `TableFault` for the first row that would replace the point of another thing. */
  async finish(): Promise<void> {
    await this.#compare()
    for (const shared of this.#fields.values()) {
      for (const field of shared.values()) this.#refuse(field, field.column.findChangedNumbers())
    }
  }

  #compares(table: PointTable): boolean {
    return this.#keepsAll || !table.areTagsStated
  }

  /** Compares the rows that were added since the last call. */
  async #compare(): Promise<void> {
    for (const [measurement, range] of this.#ranges) {
      for (const field of this.#fields.get(measurement)!.values()) {
        for (const part of splitOffProbe(range)) if (field.column.isInDoubt) await this.#compareField(field, part)
        field.column.dropCells()
      }
    }
    this.#ranges.clear()
    this.#series = new SeriesSpans()
    this.#cellCount = 0
  }

  async #compareField(field: SharedField, range: TimeRange): Promise<void> {
    for await (const points of this.#read(field, range)) {
      const series = points.series.map((tags) => tags.filter(([, value]) => value !== ''))
      const places = this.#placesOf({ ...points, series })
      for (const stored of points.fields) this.#refuse(field, field.column.compare(stored, places))
    }
  }

  async *#read({ measurement, storedNames }: SharedField, range: TimeRange): AsyncGenerator<PointColumns> {
    try {
      for (const name of storedNames)
        yield* readExisting(this.#place, measurement, { name, isTag: false }, this.#signal, { range })
    } catch (cause) {
      if (!(cause instanceof ClientError) || cause.kind !== 'rejected') throw cause
      throw new TableFault(
        `the rows cannot be compared with the points of ${measurement}: ${cause.message}; ${LAST} imports without that check`,
        { answers: [LAST], cause },
      )
    }
  }

  #placesOf(points: PointColumns): RowPlaces {
    const { rowCount, timestamps, seriesOfRow } = points
    const series = this.#series.of(points)
    const halves = new Int32Array(timestamps.buffer, timestamps.byteOffset, 2 * rowCount)
    return { rowCount, timestamps, halves, seriesOf: (row) => series[seriesOfRow?.[row] ?? 0].id }
  }

  #refuse({ measurement, name }: SharedField, conflict: Conflict | null): void {
    if (conflict === null) return
    const { file, ns, own, stored } = conflict
    const table = this.#tables[file]
    const fates = table.describe(measurement)
    const column = fates.find((fate) => fate.name === name)?.column ?? name
    const shown = (text: string): string => JSON.stringify(text.length > 100 ? `${text.slice(0, 100)}…` : text)
    const time = new Date(Number(ns / 1_000_000n)).toISOString()
    const cell = own === '' ? `no ${column}` : `${column} ${shown(own)}`
    const tags = [...fates.filter(({ role }) => role.startsWith('tag ')).map((fate) => fate.column), column]
    // After rows were moved, `last` would merge them into the first one's point.
    const advice = this.#keepsAll
      ? 'To add only the new rows, add --skip-existing with a column that identifies a row. Otherwise import all rows in one run with a new --measurement, and let no row occur in two files'
      : `If they are different things, import this file and the earlier ones with --tags ${quoteForShell(tags.join())} and a new --measurement, because stored points get no tag. ` +
        `If this file corrects those points, add ${LAST}`
    // It has no `answers`, because a pasted `--tags` would store a corrected file beside its old values.
    throw new TableFault(
      `${table.path}: the row with ${cell} at ${time} would replace a point of ${measurement} that has ${shown(stored)}. ${advice}`,
    )
  }
}

/** One equal number shows that a column has readings. So the first hundredth of the range usually spares reading the rest. */
function splitOffProbe({ firstNs, lastNs }: TimeRange): TimeRange[] {
  const probe = { firstNs, lastNs: firstNs + (lastNs - firstNs) / 100n }
  return probe.lastNs === lastNs ? [probe] : [probe, { firstNs: probe.lastNs + 1n, lastNs }]
}

/** `Room` in one file is `room` in another, unless the import has both. */
function shareFields(measurement: string, own: ReadonlySet<string>, stored: Iterable<string>, keepsAll: boolean) {
  const alike = new Map<string, string[]>()
  for (const name of stored) upsert(alike, name.toLowerCase(), (): string[] => []).push(name)
  const shared = new Map<string, SharedField>()
  for (const name of own) {
    const storedNames = (alike.get(name.toLowerCase()) ?? []).filter((other) => other === name || !own.has(other))
    if (storedNames.length > 0)
      shared.set(name, { measurement, name, storedNames, column: new LabelColumn(name, keepsAll) })
  }
  return shared
}
