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
import { type BlockTimes, blockTimesOf } from './block-times.js'
import { CheckedReads } from './checked-reads.js'
import type { ColumnCache } from './column-cache.js'
import type { BlockColumn } from './compact-column.js'
import type { CachedPiece } from './file-reader.js'
import type { RowSlice } from './row-slice.js'
import { findSeries, seriesRunsIn, seriesRunsOf } from './series-runs.js'
import type { RowRun } from './visible-runs.js'

export interface PageRequest {
  readonly place: BlockPlace
  readonly index: PageIndex
  /** Key pages, ascending. */
  readonly pages: readonly number[]
  readonly seriesId: bigint
  readonly columns: readonly (StoredColumn | null)[]
  /** Null: all rows are wanted, and their times do not matter. They then have the time 0. */
  readonly choose: ChooseRows | null
  /** For each column, whether it matters only which rows have a value. The values may then be missing. */
  readonly areOnlyCounted?: readonly boolean[] | undefined
}

/** Returns the wanted ones among the rows of a series, ascending. It must not keep the times. */
export type ChooseRows = (times: BlockTimes, rows: RowRun) => readonly RowRun[]

export type Dictionary = UnpackedPage & { readonly byteCount: number }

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
    const { place, index, pages, choose } = request
    this.#codecs ??= await openCodecs()
    const first = await this.#findSeries(request, pages[0])
    const last = pages.length === 1 ? first : await this.#findSeries(request, pages[pages.length - 1])
    if (first.from === first.to) return []
    const own = { from: first.from, to: last.to }
    const { runs, times } =
      choose === null
        ? { runs: [{ from: 0, to: own.to - own.from }], times: NO_TIMES }
        : await this.#decode(request, TIME, own, (next, rows) => chooseTimes(next, rows, choose))
    if (times === null) return []
    const skippedCount = runs[0].from
    const wanted = { from: own.from + skippedCount, to: own.from + runs[runs.length - 1].to }
    const columns: (BlockColumn | null)[] = []
    for (const [i, column] of request.columns.entries()) {
      const isFull = column !== null && place.layout.column(column.column).valueCount === place.file.rowCount
      if (isFull && request.areOnlyCounted?.[i]) columns.push(roomForRead(column, undefined, 0))
      else columns.push(column && (await this.#decode(request, column, wanted, fieldDecoder(place, column))))
      await this.#pause()
    }
    index.readPageCount += pages.length
    return runs.map(({ from, to }) => ({ times, columns, from: from - skippedCount, to: to - skippedCount }))
  }

  /** Returns the rows of the series in a key page. They may be none. */
  #findSeries(request: PageRequest, page: number): RowRun | Promise<RowRun> {
    const all = request.index.rowsOf(page)
    if (request.index.hasOneSeries(page)) return all
    return this.#decode(request, SERIES, all, (nextPage, _, rowCount) => {
      const values = scratchFor(SERIES, rowCount).values as BigUint64Array
      const runs = decodePages(nextPage, { values, validity: null }, 0, seriesRunsIn) ?? seriesRunsOf(values)
      const found = findSeries(runs, request.seriesId)
      return { from: all.from + (found?.from ?? 0), to: all.from + (found?.to ?? 0) }
    })
  }

  async #decode<T>(
    { place, index }: PageRequest,
    { column }: StoredColumn,
    rows: RowRun,
    decode: Decode<T>,
  ): Promise<T> {
    const { position, offsets, codecs } = place.layout.column(column)
    const unpack = this.#codecs!.unpack[codecs[place.block]]
    const dictionaryBytes = index.firstOffsetOf(position) - offsets[place.block]
    let dictionary: Dictionary | undefined
    if (dictionaryBytes > 0) {
      const key = `${place.file.id}/${place.block}d/${column}`
      dictionary = this.#cache.get(key) as Dictionary | undefined
      if (dictionary === undefined) {
        dictionary = await this.#reads.read(place, offsets[place.block], dictionaryBytes, (bytes) =>
          keep(pageReader(bytes, unpack)()),
        )
        this.#cache.put(key, dictionary)
      }
    }
    const { offset, byteCount, firstRow, rowCount } = index.locate(position, rows.from, rows.to)
    this.decodedByteCount += 8 * rowCount
    return await this.#reads.read(place, offset, byteCount, (bytes) =>
      decode(pageReader(bytes, unpack, dictionary), { from: rows.from - firstRow, to: rows.to - firstRow }, rowCount),
    )
  }
}

function keep({ bytes, rowCount, encoding }: UnpackedPage): Dictionary {
  return { isDictionary: true, bytes: new Uint8Array(bytes), rowCount, encoding, next: 0, byteCount: bytes.length }
}

/** The times reach from the first chosen row to the last one. */
function chooseTimes(nextPage: () => UnpackedPage, { from, to }: RowRun, choose: ChooseRows) {
  const values = scratchFor(TIME, to - from).values as BigInt64Array
  decodePages(nextPage, { values, validity: null }, from)
  const runs = choose({ byteCount: 0, values, runs: null }, { from: 0, to: to - from })
  return {
    runs,
    times: runs.length === 0 ? null : blockTimesOf(values.subarray(runs[0].from, runs[runs.length - 1].to)),
  }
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
