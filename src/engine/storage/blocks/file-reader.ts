/**
 * Reads a few series of Parquet files. A file is sorted by (`_series`, `time`), and its footer tells the first and the last series of
 * each row group. So a query reads only the row groups (*blocks*) with its series, or only some of their pages. The cache keeps
 * the blocks that were decoded, and most queries need no SQL.
 */

import { firstNotBelow } from '../../domain/collections/first-not-below.js'
import { assert } from '../../domain/errors.js'
import type { TimeRange } from '../../domain/time-range.js'
import { literalPath } from '../../duckdb/literal-path.js'
import type { FileLayout } from '../../parquet/file-layout.js'
import { SERIES_COLUMN, TIME_COLUMN } from '../../parquet/name-columns.js'
import type { FileColumn, FileEntry } from '../../registry/file-entry.js'
import { type ColumnPiece, concatColumns } from '../concat-columns.js'
import { isSmall } from '../files/file-bytes.js'
import {
  BlockLoader,
  type BlockPlace,
  FILE_RELATION,
  type FileAccess,
  type ReadSparse,
  SERIES,
  type StoredColumn,
  TIME,
} from './block-loader.js'
import type { BlockTimes } from './block-times.js'
import type { ColumnCache, WarmPart } from './column-cache.js'
import { ColumnUse } from './column-use.js'
import type { CompactColumn } from './compact-column.js'
import { type Dictionary, type PagedGroup, PageReader, type PageRequest } from './page-reader.js'
import type { RowSlice } from './row-slice.js'
import type { SeriesRuns } from './series-runs.js'

/** A read that has waited for the disk asks for so many further parts at once. */
export const AHEAD_READS_MAX = 32
/** Reading one key page by itself costs as much as so many in a row. */
const PAGES_PER_READ = 4
/** A page of times with equal steps takes about 70 bytes. */
const REGULAR_PAGE_BYTES_MAX = 256
const KEYS_BYTES_MAX = 2048
/** A scan may decode so much however small the cache is. */
const SCAN_BYTES_MIN = 16 * 2 ** 20

/** A row group: which series it has, and the columns that were asked for. */
export interface Block {
  readonly series: SeriesRuns
  readonly times: BlockTimes
  readonly columns: readonly (CompactColumn | null)[]
}

export interface WarmColumns {
  readonly part: WarmPart
  readonly fields: readonly FileColumn[]
}

interface SeriesIds {
  readonly byteCount: number
  /** Ascending. */
  readonly ids: BigUint64Array
}

export type CachedPiece = CompactColumn | SeriesRuns | BlockTimes | SeriesIds | FileLayout | PagedGroup | Dictionary

/** Returns the row groups that may have rows of a series in the range, the earliest first. */
export function blocksOf(layout: FileLayout, seriesId: bigint, range: TimeRange): number[] {
  const series = layout.column(SERIES_COLUMN).bounds
  const times = layout.column(TIME_COLUMN).bounds
  const groupCount = layout.groupStarts.length - 1
  const found: number[] = []
  const first =
    series === null ? 0 : firstNotBelow((block) => BigInt.asUintN(64, series.max[block]), 0, groupCount, seriesId)
  for (let block = first; block < groupCount; block++) {
    if (series !== null && BigInt.asUintN(64, series.min[block]) > seriesId) break
    if (times !== null && (times.max[block] < range.startNs || times.min[block] >= range.endNs)) continue
    found.push(block)
  }
  return found
}

export class FileReader {
  readonly use = new ColumnUse()
  readonly #cache: ColumnCache<CachedPiece>
  readonly #access: FileAccess
  readonly #loader: BlockLoader
  readonly #pages: PageReader

  constructor(cache: ColumnCache<CachedPiece>, access: FileAccess) {
    this.#cache = cache
    this.#access = access
    this.#loader = new BlockLoader(access)
    this.#pages = new PageReader(cache, access)
  }

  /** A scan that decodes more bytes than this would push everything else out of the cache. */
  get scanByteCountMax(): number {
    return Math.max(SCAN_BYTES_MIN, this.#cache.byteCountMax / 2)
  }

  /** Every read of a file begins here. The file must be pinned. Throws `corrupt` when it is missing or damaged. */
  async layout(file: FileEntry): Promise<FileLayout> {
    const key = layoutKeyOf(file)
    // Loading a small file verifies it.
    if (!isSmall(file) || this.#cache.peek(key) !== undefined) await this.#access.files.watch(file)
    return await this.#cached(key, () => this.#loadLayout(file))
  }

  async #loadLayout(file: FileEntry): Promise<FileLayout> {
    const layout = await this.#access.files.bytesOf(file).readLayout(file)
    assert(layout.groupStarts.at(-1) === file.rowCount, 'the registry knows how many rows a file has')
    return layout
  }

  get decodedByteCount(): number {
    return this.#loader.decodedByteCount + this.#pages.decodedByteCount
  }

  /** How often any read has had to wait for the disk. */
  get waitCount(): number {
    return this.#access.files.disk.openFiles.useCount
  }

  /** The file must have a page index. */
  async openPages(place: BlockPlace): Promise<PagedGroup> {
    const key = `${place.file.id}/${place.block}`
    const group =
      (this.#cache.get(key) as PagedGroup | undefined) ??
      (await this.#cached<PagedGroup>(key, async () => {
        const index = await this.#loader.loadIndex(place)
        return { byteCount: index.byteCount + KEYS_BYTES_MAX, index, readPageCount: 0, series: undefined, times: null }
      }))
    if (group.series === undefined && group.readPageCount * PAGES_PER_READ >= group.index.pageCount)
      await this.#addKeys(place, group)
    return group
  }

  /** Adds the series if they are long, and their times if those have a fixed interval. */
  async #addKeys(place: BlockPlace, group: PagedGroup): Promise<void> {
    group.series = null
    const series = (await this.#pieceOf(place, SERIES)) as SeriesRuns
    if (series.byteCount > KEYS_BYTES_MAX) return
    group.series = series
    if (place.layout.column(TIME_COLUMN).byteCounts[place.block] > REGULAR_PAGE_BYTES_MAX * group.index.pageCount)
      return
    const times = (await this.#pieceOf(place, TIME)) as BlockTimes
    if (series.byteCount + times.byteCount <= KEYS_BYTES_MAX) group.times = times
  }

  /** Does not add it to the cache. */
  async #pieceOf(place: BlockPlace, column: StoredColumn): Promise<CachedPiece> {
    return (
      this.#cache.get(keyOf(place, column)) ??
      this.#loader.loadAtOnce(place, column) ??
      (await this.#loader.load(place, [column]))[0]
    )
  }

  readPages(request: PageRequest & { readonly columns: readonly (FileColumn | null)[] }): Promise<RowSlice[]> {
    this.use.note(request.place.file.table, request.columns)
    return this.#pages.read(request)
  }

  /** The ski-rental rule: once the single pages of a block have cost as much as all of them, it is decoded whole, if the cache has room. */
  isWorthCaching({ index, readPageCount }: PagedGroup, columnCount: number, shareMax: number): boolean {
    if (readPageCount < index.pageCount) return false
    const byteCount = 8 * (columnCount + 1) * index.rowsOf(index.pageCount - 1).to
    return this.#cache.byteCount + byteCount <= shareMax * this.#cache.byteCountMax
  }

  /** Whether the cache has this column of the block. */
  isDecoded(place: BlockPlace, column: string): boolean {
    return this.#cache.peek(keyOf(place, { column })) !== undefined
  }

  /** All series of a local file. */
  seriesIds(file: FileEntry): Promise<SeriesIds> {
    return this.#cached(`${file.id}/series`, async () => {
      const sql = `SELECT DISTINCT "${SERIES_COLUMN}" FROM ${FILE_RELATION} ORDER BY 1`
      const { duckdb, files } = this.#access
      const pieces: ColumnPiece[] = []
      let count = 0
      for await (const { rowCount, columns } of duckdb.stream(
        sql,
        [literalPath(files.pathOf(file))],
        ['unsigned'],
        null,
      )) {
        pieces.push({ columns, from: 0, to: rowCount })
        count += rowCount
      }
      const ids = concatColumns(pieces, 0, count).values as BigUint64Array
      return { byteCount: ids.byteLength, ids }
    })
  }

  /**
   * Decodes a part of a file into the warm half of the cache. Returns false when newer files leave no room for all of it. Calls `pause`
   * before each column of a block; what it throws ends the work.
   */
  async warm(file: FileEntry, { part, fields }: WarmColumns, pause: () => Promise<void>): Promise<boolean> {
    const columns = [SERIES, TIME, ...fields]
    const layout = await this.layout(file)
    if (!this.#cache.warm(part, file, layoutKeyOf(file), layout)) return false
    for (let block = 0; block < layout.groupStarts.length - 1; block++) {
      const place = { file, layout, block }
      for (const column of columns) {
        await pause()
        if (!this.#cache.warm(part, file, keyOf(place, column), await this.#pieceOf(place, column))) return false
      }
    }
    return true
  }

  /** Takes the columns that queries no longer use out of the cache. */
  forgetUnused(file: FileEntry): void {
    const used = this.use.of(file.table)?.columns
    this.#cache.forget(file, (key) => {
      const column = key.split('/').slice(2).join('/')
      return used !== undefined && (used.has(column) || ['', SERIES_COLUMN, TIME_COLUMN].includes(column))
    })
  }

  /** Returns columns of a block, and null for null. */
  async block(place: BlockPlace, fields: readonly (FileColumn | null)[]): Promise<Block> {
    this.use.note(place.file.table, fields)
    const asked = [SERIES, TIME, ...fields]
    const found: (CachedPiece | null)[] = []
    for (const column of asked) {
      let piece = column && this.#cache.get(keyOf(place, column))
      if (column !== null && piece === undefined) {
        piece = this.#loader.loadAtOnce(place, column)
        if (piece === undefined)
          return blockOf(found.concat(await this.#loadTogether(place, asked.slice(found.length))))
        this.#cache.put(keyOf(place, column), piece)
        await this.#access.pause()
      }
      found.push(piece ?? null)
    }
    return blockOf(found)
  }

  #loadTogether(place: BlockPlace, asked: readonly (StoredColumn | null)[]): Promise<(CachedPiece | null)[]> {
    // A query may read a field as two types.
    const missing = [...new Set(asked)].filter(
      (each): each is StoredColumn => each !== null && this.#cache.peek(keyOf(place, each)) === undefined,
    )
    const loaded = this.#loader.load(place, missing)
    for (let i = 0; i < missing.length; i++) {
      const piece = loaded.then((all) => all[i])
      void this.#cache.load(keyOf(place, missing[i]), piece)
    }
    return Promise.all(asked.map((each) => each && this.#cache.peek(keyOf(place, each))!))
  }

  /** As `block`, but fields that the cache lacks do not go into it. */
  async blockOnce(place: BlockPlace, fields: readonly (FileColumn | null)[]): Promise<Block> {
    this.use.note(place.file.table, fields)
    const { series, times } = await this.block(place, [])
    const stored = [...new Set(fields)].filter((field) => field !== null)
    const byField = new Map(stored.map((field) => [field, this.#cache.get(keyOf(place, field))]))
    const missing = stored.filter((field) => byField.get(field) === undefined)
    for (const [i, piece] of (await this.#loader.load(place, missing)).entries()) byField.set(missing[i], piece)
    return { series, times, columns: fields.map((field) => field && (byField.get(field) as CompactColumn)) }
  }

  /** See `BlockLoader`. The cache keeps no sparse column, because an entry would take more memory than its few values. */
  openSparse(place: BlockPlace, fields: readonly FileColumn[], heldBytesMax: number): Promise<ReadSparse> {
    return this.#loader.openSparse(place, fields, heldBytesMax)
  }

  /** Returns where the series of a block begin. */
  seriesOf(place: BlockPlace): Promise<SeriesRuns> {
    return this.#cached(keyOf(place, SERIES), () => this.#pieceOf(place, SERIES)) as Promise<SeriesRuns>
  }

  #cached<T extends CachedPiece>(key: string, load: () => Promise<T>): Promise<T> {
    return Promise.resolve(this.#cache.peek(key) ?? this.#cache.load(key, load())) as Promise<T>
  }
}

function layoutKeyOf({ id }: FileEntry): string {
  return `${id}/layout`
}

function keyOf({ file, block }: BlockPlace, { column }: Pick<StoredColumn, 'column'>): string {
  return `${file.id}/${block}/${column}`
}

function blockOf(pieces: readonly (CachedPiece | null)[]): Block {
  return {
    series: pieces[0] as SeriesRuns,
    times: pieces[1] as BlockTimes,
    columns: pieces.slice(2) as Block['columns'],
  }
}
