/**
 * Keeps two devices from becoming one series. Their clocks are rarely in step, so neither replaces a value of the other.
 * One rule decides: the import asks if a series has a point between a file's first and last rows, at a time that the file
 * lacks. That point is in the target, or in an earlier file of the import. A file that writes nothing new passes.
 */

import { shell } from '../../../engine/client.ts'
import { measurementOf } from '../measurement-file.ts'
import { printMapFlag, TableFault, TITLE } from '../table/cell.ts'
import type { ReadingWishes } from '../table/open-tables.ts'
import type { PointTable } from '../table/point-table.ts'
import { isIdentifierName } from './identifier-name.ts'
import type { SortedRow } from './row-sorter.ts'
import type { FileSpan, SeriesSpan } from './series-spans.ts'
import { readHashes } from './value-hashes.ts'

const INTERLEAVE = '--interleave'

/** An answer, and what it does. */
export type Way = readonly [flag: string, effect: string]

/** A point between the rows of `file`. `other`: the earlier file that has it, or the measurement of the target. */
export interface Stray {
  readonly file: number
  readonly other: number | string
  readonly ns: bigint
}

/** Finds the points of earlier files between the rows of each file. `series`: those in which files overlap. */
export async function findEarlierStrays(
  eachRow: (visit: (row: SortedRow) => void) => Promise<void>,
  series: ReadonlyMap<number, SeriesSpan>,
  rowCounts: readonly number[],
  isChecked: (file: number) => boolean,
): Promise<Stray[]> {
  const strays = new Map<string, Stray>()
  const newCounts = [...rowCounts]
  const values = new Map<number, number>()
  let point: SortedRow[] = []
  const endPoint = (): void => {
    const [{ file: other, series: id, ns }] = point
    for (const { file, ...span } of series.get(id)?.files ?? []) {
      if (file > other && isInside(span, ns) && isChecked(file) && !point.some((row) => row.file === file))
        strays.getOrInsert(`${file} ${other}`, { file, other, ns })
    }
    point = []
    values.clear()
  }
  await eachRow((row) => {
    if (point.length > 0 && (row.series !== point[0].series || row.ns !== point[0].ns)) endPoint()
    point.push(row)
    const own = [...readHashes(row.hashes)]
    if (own.every(([field, hash]) => values.get(field) === hash)) newCounts[row.file]--
    for (const [field, hash] of own) values.set(field, hash)
  })
  if (point.length > 0) endPoint()
  return [...strays.values()].filter(({ file }) => newCounts[file] !== 0)
}

function isInside({ first, last }: Omit<FileSpan, 'file'>, ns: bigint): boolean {
  return first < Number(ns) && Number(ns) < last
}

/** With so many, the points are surely not all in the later rows of the files. */
const STRAYS_MAX = 100_000

/** Finds the stored points that the files lack, although it sees only some of their rows at a time. */
export class StoredStrays {
  /** The stored points that no row has had so far, by series and time. */
  readonly #strays = new Map<string, readonly Stray[]>()
  /** The part of each span whose stored points were read for earlier rows. */
  readonly #seen = new Map<FileSpan, Omit<FileSpan, 'file'>>()

  /** The times from which the spans have grown since the last `settle`. The next points must reach back to them. */
  edgesOf(spans: readonly FileSpan[]): bigint[] {
    return spans.flatMap((span) => {
      const { first, last } = this.#seen.get(span) ?? span
      return [...(span.first < first ? [BigInt(first)] : []), ...(span.last > last ? [BigInt(last)] : [])]
    })
  }

  /** Notes a stored point. `hasRow`: one of the current rows has its time. */
  add(measurement: string, { id, files }: SeriesSpan, ns: bigint, hasRow: boolean): void {
    if (hasRow) {
      if (this.#strays.size > 0) this.#strays.delete(`${id} ${ns}`)
      return
    }
    const isSeen = (seen?: Omit<FileSpan, 'file'>) =>
      seen !== undefined && seen.first <= Number(ns) && Number(ns) <= seen.last
    const spans = files.filter((one) => isInside(one, ns) && !isSeen(this.#seen.get(one)))
    if (spans.length > 0 && this.#strays.size < STRAYS_MAX)
      this.#strays.set(
        `${id} ${ns}`,
        spans.map(({ file }) => ({ file, other: measurement, ns })),
      )
  }

  /** Call it when all stored points in these spans were added. */
  settle(spans: readonly FileSpan[]): void {
    for (const span of spans) this.#seen.set(span, { ...span })
  }

  /** Call it after the last rows. `newFiles`: those that write something new. */
  find(newFiles: ReadonlySet<number>): Stray | undefined {
    // Beyond the limit, the strays of a new file may be unknown.
    const isAny = newFiles.size > 0 && this.#strays.size >= STRAYS_MAX
    return [...this.#strays.values()].flat().find(({ file }) => isAny || newFiles.has(file))
  }
}

/** The flag that gives each file its own series, if their titles differ. */
export function waysByTitle(tables: readonly PointTable[]): Way[] {
  const titles = new Set(tables.map(({ columns }) => columns.title))
  return titles.size > 1 ? [[printMapFlag(TITLE, `tag:${TITLE}`), 'gives each title its own series']] : []
}

/** The flag that gives each file its own measurement, if their names differ. */
export function waysByMeasurement(tables: readonly PointTable[], { measurement }: ReadingWishes): Way[] {
  const areNamed = measurement !== '' && new Set(tables.map(({ path }) => measurementOf(path))).size > 1
  return areNamed ? [["--measurement=''", 'names the measurement after each file']] : []
}

/** The columns that have one value in the first rows of each file, and not the same one. */
function waysByColumn(tables: readonly PointTable[], { roles }: ReadingWishes): Way[] {
  return tables[0].describe(tables[0].measurements[0]).flatMap(({ column, name, role, isLabel }): Way[] => {
    if (!role.startsWith('field') || !(isLabel || isIdentifierName(name))) return []
    const samples = tables.map(({ columns }) => columns.sample(column).map((row) => row.at(-1)))
    const isApart = samples.every((cells) => cells.length === 2) && samples[0][1] !== samples[1][1]
    return isApart ? [[shell`--tags ${[...roles.tags, column].join()}`, 'keeps them apart']] : []
  })
}

export function twoDevices(
  { file, other, ns }: Stray,
  tables: readonly PointTable[],
  wishes: ReadingWishes,
): TableFault {
  const time = new Date(Number(ns / 1_000_000n)).toISOString()
  const isStored = typeof other === 'string'
  const pair = isStored ? [] : [tables[file], tables[other]]
  const safe = isStored ? [] : [...waysByColumn(pair, wishes), ...waysByTitle(pair)]
  const ways = isStored ? [['--measurement NAME', 'keeps it apart']] : [...safe, ...waysByMeasurement(pair, wishes)]
  const advice = ways.map((way) => way.join(' ')).join(', and ') || 'import each file with its own --measurement'
  return new TableFault(
    `${tables[file].path}: is it from another device? ${isStored ? `The measurement ${other}` : tables[other].path} has a point of the same series at ${time}, between its rows. If so, ${advice}. If not, ${INTERLEAVE} joins them`,
    {
      answers: [...ways.map(([flag]) => flag), INTERLEAVE],
      mustChoose: safe.length === 0,
      sample: tables[file].columns.sample(),
    },
  )
}
