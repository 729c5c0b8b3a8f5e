/**
 * Finds the rows of many series at once, by going through the list of series that each block has. Series that live for minutes
 * mostly have no row in the range. Here such a series costs a comparison, where a lookup in each file would take microseconds.
 */

import type { TimeRange } from '../../domain/time-range.js'
import type { SeriesTable } from '../../metadata/series/series-table.js'
import { TIME_COLUMN } from '../../parquet/name-columns.js'
import type { ScanGroup, ScanRequest } from '../../query/scan.js'
import type { MemtableSource, SourceSet } from '../source-set.js'
import { firstRowFrom, timeReader } from './block-times.js'
import type { Block } from './file-reader.js'
import type { BlockContext } from './series-reader.js'
import type { RowRun } from './visible-runs.js'

/** The rows of a series in one block and in the range, with those that deletes hide. For a memtable, only `age` counts. */
export interface SeriesPlace extends RowRun {
  /** The position of the source in its set. */
  readonly age: number
  readonly block: number
}

const NO_PLACES: readonly SeriesPlace[] = []
const WANTED = 1
const FOUND = 2
const GROUPS_PER_PAUSE = 4096

export class SeriesPlaces {
  /** By ordinal. Most series have no place, and this tells it faster than the map. */
  readonly #states: Uint8Array
  readonly #places = new Map<number, SeriesPlace[]>()

  /** All ordinals are below `capacity`. */
  constructor(groups: readonly ScanGroup[], capacity: number) {
    this.#states = new Uint8Array(capacity)
    for (const { parts } of groups) {
      for (const { series } of parts) for (let i = 0; i < series.length; i++) this.#states[series[i]] = WANTED
    }
  }

  /** Ignores series that the request does not read, and the ordinal -1. */
  add(ordinal: number, age: number, block: number, from: number, to: number): void {
    const state = ordinal < 0 ? 0 : this.#states[ordinal]
    if (state === FOUND) this.#places.get(ordinal)!.push({ age, block, from, to })
    else if (state === WANTED) {
      this.#places.set(ordinal, [{ age, block, from, to }])
      this.#states[ordinal] = FOUND
    }
  }

  /** A series without a place has no row in the range. */
  has(ordinal: number): boolean {
    return this.#states[ordinal] === FOUND
  }

  /** In the order of the sources and their blocks. */
  of(ordinal: number): readonly SeriesPlace[] {
    return this.has(ordinal) ? this.#places.get(ordinal)! : NO_PLACES
  }
}

export async function locateSeries(
  { reader, seriesTable, pause }: BlockContext,
  { sources }: SourceSet,
  { groups, range }: ScanRequest,
): Promise<SeriesPlaces> {
  const places = new SeriesPlaces(groups, seriesTable.capacity)
  for (const [age, source] of sources.entries()) {
    if (source.kind === 'memtable') {
      for (let group = 0; group < groups.length; group++) {
        for (const { series } of groups[group].parts) locateInMemtable(source, age, series, range, places)
        if (group % GROUPS_PER_PAUSE === 0) await pause()
      }
      continue
    }
    const layout = await reader.layout(source.file)
    const times = layout.column(TIME_COLUMN).bounds
    for (let block = 0; block < layout.groupStarts.length - 1; block++) {
      if (times !== null && (times.max[block] < range.startNs || times.min[block] >= range.endNs)) continue
      const index = await reader.block({ file: source.file, layout, block }, [])
      locateInBlock(index, { age, block }, seriesTable, range, places)
      await pause()
    }
  }
  return places
}

function locateInBlock(
  { series: { ids, starts }, times }: Block,
  { age, block }: Pick<SeriesPlace, 'age' | 'block'>,
  seriesTable: SeriesTable,
  { startNs, endNs }: TimeRange,
  places: SeriesPlaces,
): void {
  const timeOf = timeReader(times)
  for (let i = 0; i < ids.length; i++) {
    const lastNs = timeOf(starts[i + 1] - 1)
    if (lastNs < startNs) continue
    const firstNs = timeOf(starts[i])
    if (firstNs >= endNs) continue
    const from = firstNs >= startNs ? starts[i] : firstRowFrom(times, starts[i], starts[i + 1], startNs)
    const to = lastNs < endNs ? starts[i + 1] : firstRowFrom(times, from, starts[i + 1], endNs)
    if (from < to) places.add(seriesTable.findId(ids[i]), age, block, from, to)
  }
}

/** Lists the series that may have a row in the range. */
function locateInMemtable(
  { rows }: MemtableSource,
  age: number,
  ordinals: Uint32Array,
  { startNs }: TimeRange,
  places: SeriesPlaces,
): void {
  for (const ordinal of ordinals) {
    const row = rows.newestRowOf(ordinal)
    if (row < 0) continue
    const { timestamps, firstRow } = rows.chunkOf(row)
    if (!rows.isOrdered || timestamps[row - firstRow] >= startNs) places.add(ordinal, age, 0, 0, 0)
  }
}
