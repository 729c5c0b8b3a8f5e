/**
 * Finds the rows of many series at once, by going through the list of series that each block has. Series that live for minutes
 * mostly have no row in the range. Here such a series costs a comparison, where a lookup in each file would take microseconds.
 */

import type { TimeRange } from '../../domain/time-range.js'
import { finishWith, type Steps } from '../../domain/work/steps.js'
import type { SeriesTable } from '../../metadata/series/series-table.js'
import { TIME_COLUMN } from '../../parquet/name-columns.js'
import type { ScanGroup, ScanRequest } from '../../query/scan.js'
import type { MemtableSource, SourceSet } from '../source-set.js'
import { firstRowFrom, timeReader } from './block-times.js'
import type { Block, FileReader } from './file-reader.js'
import { findMemtableRows } from './read-memtable-series.js'
import type { RowRun } from './visible-runs.js'

export interface SeriesAccess {
  readonly reader: FileReader
  readonly seriesTable: SeriesTable
  /** Called between steps; what it throws ends the read. */
  readonly pause: () => Promise<void>
}

/** The rows of a series in one block and in the range. In a file, deletes may hide some of them. */
export interface SeriesPlace extends RowRun {
  /** The position of the source in its set. */
  readonly age: number
  readonly block: number
}

const NO_PLACES: readonly SeriesPlace[] = []
const WANTED = 1
const FOUND = 2
/** A block of a memtable ends with the series that brings it to this many rows. */
const MEMTABLE_BLOCK_ROWS = 4096
const SERIES_PER_STEP = 256

export class SeriesPlaces {
  /** The blocks of all memtables. Each lists the numbers of some series' rows, so that these are copied together. */
  readonly memtableBlocks: number[][] = []
  /** By ordinal. Most series have no place, and this tells it faster than the map. */
  readonly #states: Uint8Array
  readonly #places = new Map<number, SeriesPlace[]>()

  /** All ordinals are below `capacity`. */
  constructor(groups: readonly ScanGroup[], capacity: number) {
    this.#states = new Uint8Array(capacity)
    for (const { parts } of groups) {
      for (const { series } of parts) markAll(series, this.#states)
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

  /** Returns those of the series that have a place. The others have no row in the range. */
  among(series: Uint32Array): number[] {
    return listMarked(series, this.#states, FOUND)
  }

  /** In the order of the sources and their blocks. */
  of(ordinal: number): readonly SeriesPlace[] {
    return this.#states[ordinal] === FOUND ? this.#places.get(ordinal)! : NO_PLACES
  }
}

export async function locateSeries(
  { reader, seriesTable, pause }: SeriesAccess,
  { sources }: SourceSet,
  request: ScanRequest,
): Promise<SeriesPlaces> {
  const { groups, range } = request
  const places = new SeriesPlaces(groups, seriesTable.capacity)
  for (const [age, source] of sources.entries()) {
    if (source.kind === 'memtable') {
      await finishWith(locateInMemtable(source, age, request, seriesTable, places), pause)
      continue
    }
    const layout = await reader.layout(source.file)
    const times = layout.column(TIME_COLUMN).bounds
    for (let block = 0; block < layout.groupStarts.length - 1; block++) {
      if (times !== null && (times.max[block] < range.startNs || times.min[block] >= range.endNs)) continue
      const index = await reader.keysOf({ file: source.file, layout, block })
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

/** Fills the blocks in the order in which the request reads its series. */
function* locateInMemtable(
  source: MemtableSource,
  age: number,
  { groups, range }: ScanRequest,
  seriesTable: SeriesTable,
  places: SeriesPlaces,
): Steps<void> {
  const blocks = places.memtableBlocks
  let rows: number[] | null = null
  let workCount = 0
  const reaching = new Uint8Array(seriesTable.capacity)
  markAll(source.rows.seriesReaching(range.startNs), reaching)
  for (const { parts } of groups) {
    if (++workCount % SERIES_PER_STEP === 0) yield null
    for (const { series } of parts) {
      for (const ordinal of listMarked(series, reaching, WANTED)) {
        if (++workCount % SERIES_PER_STEP === 0) yield null
        const { found } = yield* findMemtableRows(
          source,
          ordinal,
          seriesTable.idOf(ordinal),
          range,
          Number.POSITIVE_INFINITY,
        )
        if (found.length === 0) continue
        if (rows === null) blocks.push((rows = []))
        places.add(ordinal, age, blocks.length - 1, rows.length, rows.length + found.length)
        for (const row of found) rows.push(row)
        if (rows.length < MEMTABLE_BLOCK_ROWS) continue
        rows = null
        yield null
      }
    }
  }
}

function markAll(series: Uint32Array, marks: Uint8Array): void {
  for (let i = 0, { length } = series; i < length; i++) marks[series[i]] = WANTED
}

/** Unlike `keepMarked`, this allocates only for the few series that it keeps. */
function listMarked(series: Uint32Array, marks: Uint8Array, mark: number): number[] {
  const kept: number[] = []
  for (let i = 0, { length } = series; i < length; i++) if (marks[series[i]] === mark) kept.push(series[i])
  return kept
}
