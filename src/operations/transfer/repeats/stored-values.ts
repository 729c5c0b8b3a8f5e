/**
 * Stops an import that would change a stored value. Equal values pass, so a file may be imported twice.
 * The same reading finds the stored points between the rows of a file, for `interleaving.ts`.
 * A row that `--duplicates keep` has moved must find its new time free, or its own copy there. Otherwise an earlier run
 * has moved the rows differently, and a value could count twice.
 *
 * Rows are held while the import reads them anyway, and only if the target has their measurement. The target is read once
 * for each million of cells and each type, in the time range of those rows.
 */

import { ClientError } from '../../../client/client-error.ts'
import { quoteName, quoteText, shell, shorten } from '../../../engine/client.ts'
import type { PointColumns } from '../../../engine/index.ts'
import { TableFault } from '../table/cell.ts'
import type { ExistingTypes } from '../table/fields/field-types.ts'
import { type PointDestination, sourceIn, typesIn } from '../table/open-tables.ts'
import type { PointTable } from '../table/point-table.ts'
import { type KeyTimeRange, widen } from './existing-keys.ts'
import { type HeldRowChange, HeldRows } from './held-rows.ts'
import { StoredStrays, type Stray } from './interleaving.ts'
import { LAST } from './losses.ts'
import { ImportedSeriesSpans, type SeriesSpan } from './series-spans.ts'

/** A number takes 8 bytes, and a row about 100 more while it is compared. */
const CELLS_MAX = 2 ** 20

/** A query names at most so many values of a tag. */
const TAG_VALUES_MAX = 50

interface Comparison {
  readonly place: PointDestination
  readonly signal: AbortSignal
  readonly keepsAll: boolean
  /** Whether stored points between the rows of this file stop the import. */
  readonly isChecked: (file: number) => boolean
}

export class StoredValues {
  readonly #tables: readonly PointTable[]
  readonly #options: Comparison
  readonly #spans = new ImportedSeriesSpans()
  readonly #strays = new StoredStrays()
  /** These three are by measurement. */
  readonly #types = new Map<string, ExistingTypes>()
  readonly #held = new Map<string, HeldRows>()
  readonly #ranges = new Map<string, KeyTimeRange>()
  #cellCount = 0
  /** The files with a value that the target lacks. Complete after `finish`. */
  readonly newFiles = new Set<number>()

  private constructor(tables: readonly PointTable[], options: Comparison) {
    this.#tables = tables
    this.#options = options
  }

  /** null when the target has none of the measurements. */
  static async open(tables: readonly PointTable[], options: Comparison): Promise<StoredValues | null> {
    const stored = new StoredValues(tables, options)
    for (const measurement of new Set(tables.flatMap((table) => table.measurements))) {
      const types = await typesIn(options.place, measurement)
      if (types.size > 0) stored.#types.set(measurement, types)
    }
    return stored.#types.size === 0 ? null : stored
  }

  /** `file`: the index of the table. Throws `TableFault` for a changed value. */
  async add(points: PointColumns, file: number, movedRows: readonly number[] = []): Promise<void> {
    const types = this.#types.get(points.measurement)
    if (types === undefined) this.newFiles.add(file)
    if (types === undefined || points.rowCount === 0) return
    widen(this.#ranges, points)
    if (this.#options.isChecked(file)) this.#spans.add(points, file)
    this.#held
      .getOrInsertComputed(points.measurement, () => new HeldRows(types, this.#spans))
      .add(points, file, movedRows)
    this.#cellCount += points.rowCount * (points.fields.length + 1)
    if (this.#cellCount >= CELLS_MAX) await this.#compare()
  }

  /** Call it after the last rows. Throws `TableFault` for a changed value. */
  async finish(): Promise<Stray | undefined> {
    await this.#compare()
    return this.#strays.find(this.newFiles)
  }

  /** Compares the rows that were added since the last call. */
  async #compare(): Promise<void> {
    for (const [measurement, held] of this.#held) {
      const spans = [...new Set(this.#spans.of({ measurement, series: held.series }))].flatMap(({ files }) => files)
      const timestamps = BigInt64Array.from(this.#strays.edgesOf(spans))
      widen(this.#ranges, { measurement, timestamps, rowCount: timestamps.length })
      const watch = (series: SeriesSpan, ns: bigint, hasRow: boolean) =>
        this.#strays.add(measurement, series, ns, hasRow)
      for await (const stored of this.#read(measurement, held, spans.length > 0)) {
        const change = held.findChange(stored, watch)
        if (change !== null) throw this.#fault(measurement, change)
      }
      this.#strays.settle(spans)
      for (const file of held.newFiles) this.newFiles.add(file)
    }
    this.#held.clear()
    this.#ranges.clear()
    this.#cellCount = 0
  }

  async *#read(measurement: string, held: HeldRows, areAllWanted: boolean): AsyncGenerator<PointColumns> {
    const { place, signal } = this.#options
    const { target, database } = place
    const { firstNs, lastNs } = this.#ranges.get(measurement)!
    const where = [`time >= ${firstNs}`, `time <= ${lastNs}`, ...tagConditions(held)].join(' AND ')
    try {
      for (const [type, names] of held.sharedFields(areAllWanted)) {
        const picks = names.map((name) => `${quoteName(name)}::${type}`).join(', ')
        const text = `SELECT ${picks} FROM ${sourceIn(place, measurement)} WHERE ${where} GROUP BY *`
        const types = new Map(names.map((name) => [name, [type]]))
        yield* target.readColumns({ text, database, types, signal })
      }
    } catch (cause) {
      if (!(cause instanceof ClientError) || cause.kind !== 'rejected') throw cause
      throw new TableFault(
        `the rows cannot be compared with the points of ${measurement}: ${cause.message}; ${LAST} imports without that check`,
        { answers: [LAST], mustChoose: true, cause },
      )
    }
  }

  #fault(measurement: string, { file, ns, name, own, stored }: HeldRowChange): TableFault {
    const table = this.#tables[file]
    const fates = table.describe(measurement)
    const column = fates.find((fate) => fate.name === name)?.column ?? name
    const shown = (text: string): string => JSON.stringify(shorten(text, 100))
    const time = new Date(Number(ns / 1_000_000n)).toISOString()
    const cell = own === null ? `no ${column}` : `${column} ${shown(own)}`
    const tags = fates.filter(({ role }) => role.startsWith('tag ')).map((fate) => fate.column)
    // After rows were moved, `last` would merge them into the first one's point.
    const { keepsAll } = this.#options
    const advice = keepsAll
      ? 'To add only the new rows, add --skip-existing with a column that identifies a row. Otherwise import all rows in one run with a new --measurement, and let no row occur in two files'
      : shell`If the file is from another sensor, give it its own --measurement. If a column names the sensor, import all files with --tags ${[...tags, 'COLUMN'].join()} and a new --measurement, because stored points get no tag. ` +
        `If the file corrects those points, add ${LAST}`
    // No answer is suggested, because a pasted command would either lose the old values or store a correction beside them.
    const answers = ['--measurement NAME', keepsAll ? '--skip-existing COLUMN' : LAST]
    return new TableFault(
      `${table.path}: the row with ${cell} at ${time} would replace a point of ${measurement} that has ${shown(stored)}. ${advice}`,
      { answers, mustChoose: true, sample: table.columns.sample() },
    )
  }
}

/** Conditions that spare reading the other series of a large measurement. */
function tagConditions({ series }: HeldRows): string[] {
  return series[0].flatMap(([key]) => {
    const values = new Set(series.map((tags) => tags.find(([other]) => other === key)?.[1] ?? ''))
    if (values.size > TAG_VALUES_MAX) return []
    return `(${[...values].map((value) => `${quoteName(key)}::tag = ${quoteText(value)}`).join(' OR ')})`
  })
}
