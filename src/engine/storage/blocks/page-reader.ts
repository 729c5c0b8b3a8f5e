/**
 * Reads the rows of one series from the pages of a row group. It finds the rows in the key columns first. Then it takes the neighbouring
 * pages of each field in one read, and copies only those rows out of the kernel. The cache keeps page indexes and dictionaries, but no pages.
 */

import { decodePages, type NumberValues, pageReader, type UnpackedPage } from '../../parquet/decode-chunk.js'
import { findTexts, makeTexts } from '../../parquet/decode-texts.js'
import { type Codecs, openCodecs } from '../../parquet/open-codecs.js'
import type { PageIndex } from '../../parquet/page-index.js'
import { sliceValidity } from '../../query/operators/column-slice.js'
import {
  type BlockPlace,
  type FileAccess,
  narrowTypeAt,
  roomForRead,
  SERIES,
  type StoredColumn,
  scratchFor,
  TIME,
} from './block-loader.js'
import { type BlockTimes, blockTimesOf, cutTimes } from './block-times.js'
import { CheckedReads } from './checked-reads.js'
import type { ColumnCache } from './column-cache.js'
import type { BlockColumn } from './compact-column.js'
import type { CachedPiece } from './file-reader.js'
import type { RowSlice } from './row-slice.js'
import { findSeries, type SeriesRuns, seriesRunsIn, seriesRunsOf } from './series-runs.js'
import type { RowRun } from './visible-runs.js'

/** What the cache keeps of a row group that is read by pages. */
export interface PagedGroup {
  readonly byteCount: number
  readonly index: PageIndex
  /** How many key pages readers have taken one by one. */
  readPageCount: number
  /** The series of all rows, if they are only a few runs. Undefined until that is known. */
  series: SeriesRuns | null | undefined
  /** The same for the times. */
  times: BlockTimes | null
}

export interface PageRequest {
  readonly place: BlockPlace
  readonly group: PagedGroup
  /** Key pages, ascending. */
  readonly pages: readonly number[]
  readonly seriesId: bigint
  readonly columns: readonly (StoredColumn | null)[]
  /** Null: all rows are wanted, and their times do not matter. They may then be wrong. */
  readonly choose: ChooseRows | null
  /** For each column, whether it matters only which rows have a value. The values may then be missing. */
  readonly areOnlyCounted?: readonly boolean[] | undefined
}

/** Returns the wanted ones among the rows of a series, ascending. It must not keep the times. */
export type ChooseRows = (times: BlockTimes, rows: RowRun) => readonly RowRun[]

export type Dictionary = UnpackedPage & { readonly byteCount: number }

interface FoundRows {
  /** At least one. They count from the start of the row group. */
  readonly runs: readonly RowRun[]
  /** From the first of these rows on. */
  readonly times: BlockTimes
}

/** `rows` count from the first page, and all pages together have `rowCount` rows. */
type Decode<T> = (nextPage: () => UnpackedPage, rows: RowRun, rowCount: number) => T

const NO_TIMES: BlockTimes = {
  byteCount: 0,
  values: BigInt64Array.of(0n),
  runs: { starts: Uint32Array.of(0), steps: BigInt64Array.of(0n) },
}

export class PageReader {
  /** Counts 8 bytes for each row of each page that was unpacked. */
  decodedByteCount = 0
  readonly #cache: ColumnCache<CachedPiece>
  readonly #reads: CheckedReads
  readonly #pause: () => Promise<void>
  #codecs: Codecs | null = null

  constructor(cache: ColumnCache<CachedPiece>, { files, pause }: FileAccess) {
    this.#cache = cache
    this.#reads = new CheckedReads(files)
    this.#pause = pause
  }

  async read(request: PageRequest): Promise<RowSlice[]> {
    const { place, group, pages } = request
    this.#codecs ??= await openCodecs()
    group.readPageCount += pages.length
    const own = group.series ? findInRuns(request, group.series) : await this.#findInPages(request)
    if (own === null) return []
    const found = group.times ? chooseInRuns(request, own, group.times) : await this.#chooseInPages(request, own)
    if (found === null) return []
    const { runs, times } = found
    const wanted = hullOf(runs)
    const columns: (BlockColumn | null)[] = []
    for (const column of request.columns) {
      const isCounted = request.areOnlyCounted?.[columns.length]
      if (column === null) columns.push(null)
      else if (isCounted && place.layout.column(column.column).valueCount === place.file.rowCount)
        columns.push(roomForRead(column, undefined, 0))
      else {
        columns.push(await this.#decode(request, column, wanted, fieldDecoder(place, column)))
        await this.#pause()
      }
    }
    return runs.map(({ from, to }) => ({ times, columns, from: from - wanted.from, to: to - wanted.from }))
  }

  async #findInPages(request: PageRequest): Promise<RowRun | null> {
    const { pages } = request
    const first = await this.#findSeries(request, pages[0])
    const last = pages.length === 1 ? first : await this.#findSeries(request, pages[pages.length - 1])
    return first.from === first.to ? null : { from: first.from, to: last.to }
  }

  #chooseInPages(request: PageRequest, own: RowRun): FoundRows | null | Promise<FoundRows | null> {
    const { choose } = request
    if (choose === null) return { runs: [own], times: NO_TIMES }
    return this.#decode(request, TIME, own, (nextPage, rows) => {
      const values = scratchFor(TIME, own.to - own.from).values as BigInt64Array
      decodePages(nextPage, { values, validity: null }, rows.from)
      const runs = choose({ byteCount: 0, values, runs: null }, { from: 0, to: values.length })
      if (runs.length === 0) return null
      const times = blockTimesOf(values.subarray(runs[0].from, runs[runs.length - 1].to))
      return { runs: runs.map(({ from, to }) => ({ from: own.from + from, to: own.from + to })), times }
    })
  }

  /** Returns the rows of the series in a key page. They may be none. */
  #findSeries(request: PageRequest, page: number): RowRun | Promise<RowRun> {
    const all = request.group.index.rowsOf(page)
    if (request.group.index.hasOneSeries(page)) return all
    return this.#decode(request, SERIES, all, (nextPage, _, rowCount) => {
      const values = scratchFor(SERIES, rowCount).values as BigUint64Array
      const runs = decodePages(nextPage, { values, validity: null }, 0, seriesRunsIn) ?? seriesRunsOf(values)
      const found = findSeries(runs, request.seriesId)
      return { from: all.from + (found?.from ?? 0), to: all.from + (found?.to ?? 0) }
    })
  }

  #decode<T>(
    { place, group: { index } }: PageRequest,
    { column }: StoredColumn,
    rows: RowRun,
    decode: Decode<T>,
  ): T | Promise<T> {
    const { position, offsets, codecs } = place.layout.column(column)
    const unpack = this.#codecs!.unpack[codecs[place.block]]
    const { offset, byteCount, firstRow, rowCount } = index.locate(position, rows.from, rows.to)
    this.decodedByteCount += 8 * rowCount
    const readPages = (dictionary?: Dictionary) =>
      this.#reads.read(place, offset, byteCount, (bytes) =>
        decode(pageReader(bytes, unpack, dictionary), { from: rows.from - firstRow, to: rows.to - firstRow }, rowCount),
      )
    const dictionaryBytes = index.firstOffsetOf(position) - offsets[place.block]
    if (dictionaryBytes === 0) return readPages()
    const key = `${place.file.id}/${place.block}d/${column}`
    const dictionary =
      (this.#cache.get(key) as Dictionary | undefined) ??
      this.#reads.read(place, offsets[place.block], dictionaryBytes, (bytes) => {
        const kept = keep(pageReader(bytes, unpack)())
        this.#cache.put(key, kept)
        return kept
      })
    return dictionary instanceof Promise ? dictionary.then(readPages) : readPages(dictionary)
  }
}

function findInRuns({ group: { index }, pages, seriesId }: PageRequest, series: SeriesRuns): RowRun | null {
  const all = findSeries(series, seriesId)
  if (all === null) return null
  const from = Math.max(all.from, index.rowsOf(pages[0]).from)
  return { from, to: Math.min(all.to, index.rowsOf(pages[pages.length - 1]).to) }
}

function chooseInRuns({ choose }: PageRequest, own: RowRun, times: BlockTimes): FoundRows | null {
  const runs = choose?.(times, own) ?? [own]
  return runs.length === 0 ? null : { runs, times: cutTimes(times, hullOf(runs)) }
}

function hullOf(runs: readonly RowRun[]): RowRun {
  return { from: runs[0].from, to: runs[runs.length - 1].to }
}

function keep({ bytes, rowCount, encoding }: UnpackedPage): Dictionary {
  return { isDictionary: true, bytes: new Uint8Array(bytes), rowCount, encoding, next: 0, byteCount: bytes.length }
}

function fieldDecoder(place: BlockPlace, column: StoredColumn): Decode<BlockColumn> {
  if (column.type === 'string') return decodeStrings
  return (nextPage, { from, to }) => {
    const room = roomForRead(column, narrowTypeAt(place, column), to - from)
    decodePages(nextPage, room as typeof room & { values: NumberValues }, from)
    return room
  }
}

const decodeStrings: Decode<BlockColumn> = (nextPage, { from, to }, rowCount) => {
  const found = findTexts(nextPage, rowCount)
  const values = makeTexts({ ...found, bounds: found.bounds.slice(2 * from, 2 * to) })
  return { type: 'string', values, validity: sliceValidity(found.validity, from, to) }
}
