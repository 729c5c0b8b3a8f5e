/** Reads single series without SQL: from cached blocks of the files, and by the links of the memtables. */

import { STAMP_FIELD } from '../../domain/stamp-field.js'
import type { TimeRange } from '../../domain/time-range.js'
import { hiddenRanges } from '../../domain/tombstone.js'
import { finishWith, type Steps } from '../../domain/work/steps.js'
import type { SeriesTable } from '../../metadata/series/series-table.js'
import type { FileLayout } from '../../parquet/read-layout.js'
import type { ScanField, ScanRequest } from '../../query/scan.js'
import type { FileColumn } from '../../registry/file-entry.js'
import type { TextWeight } from '../plan/weigh-texts.js'
import { type FileSource, hasStamps, type MemtableSource, rowCountOf, type SourceSet } from '../source-set.js'
import { firstRowFrom, timeReader } from './block-times.js'
import { narrowTypeOf } from './compact-column.js'
import { type Block, blocksOf, type FileReader } from './file-reader.js'
import { findFields } from './find-fields.js'
import { countPresent, dropUncertain, type NearSource, type SeriesRead, sortByNearEnd } from './first-rows.js'
import { orderSlices } from './order-slices.js'
import { readMemtableSeries } from './read-memtable-series.js'
import { type RowSlice, segmentOf, sliceOf } from './row-slice.js'
import { findSeries } from './series-runs.js'
import { joinSegments, mergeSegments, type SeriesSegment } from './series-segment.js'
import { sortByStamp } from './sort-by-stamp.js'
import { cutHidden, cutRuns, type RowRun } from './visible-runs.js'

/** Small sources beyond this make too many small reads. */
const SMALL_SOURCES_MAX = 32
const SMALL_ROWS_MAX = 250_000

export interface NarrowContext {
  readonly reader: FileReader
  readonly seriesTable: SeriesTable
  /** Of the whole measurement. */
  readonly seriesCount: number
  /** DuckDB reads more rows than this. 0: it reads all. */
  readonly rowCountMax: number
  /** The memory that DuckDB has for each of its threads. */
  readonly sqlThreadBytesMax: number
  /** Called between steps; what it throws ends the read. */
  readonly pause: () => Promise<void>
}

interface OpenFile {
  readonly kind: 'file'
  readonly source: FileSource
  readonly layout: FileLayout
  /** Column of each field, or null. */
  readonly columns: readonly (FileColumn | null)[]
  /** Held for the length of the read, unless they are far more than was expected: many series share a block. */
  readonly blocks: Map<number, Block>
}

type OpenSource = OpenFile | MemtableSource

/** Returns null when only DuckDB can read the sources. */
export async function openSeriesReader(
  context: NarrowContext,
  set: SourceSet,
  request: ScanRequest,
): Promise<SeriesReader | null> {
  if (context.rowCountMax === 0) return null
  if (set.sources.filter((source) => rowCountOf(source) <= SMALL_ROWS_MAX).length > SMALL_SOURCES_MAX) return null
  const fields = isRanked(set) ? [...request.fields, STAMP_FIELD] : request.fields
  const sources: OpenSource[] = []
  for (const source of set.sources) {
    if (source.kind === 'memtable') {
      if (findFields(source.fields, fields) === null) return null
      sources.push(source)
      continue
    }
    const stored = source.file.columns.filter(({ kind }) => kind === 'field')
    const columns = findFields(stored, fields)
    if (columns === null) return null
    sources.push({ kind: 'file', source, layout: await context.reader.layout(source.file), columns, blocks: new Map() })
  }
  return new SeriesReader(context, set, sources, fields, request)
}

/** Whether, of a point that several rows have, the highest stamp wins, and not the later source. */
export function isRanked(set: SourceSet): boolean {
  return set.dirtySpans.length > 0 && hasStamps(set)
}

export class SeriesReader {
  readonly #context: NarrowContext
  readonly #set: SourceSet
  /** Oldest first. */
  readonly #sources: readonly OpenSource[]
  /** Of the request, and the stamp behind them when the sources are ranked. */
  readonly #fields: readonly ScanField[]
  readonly #request: ScanRequest
  #nearSources: readonly NearSource[] | null = null
  #readByteCount = 0
  /** Blocks are needed one after the other, and are too many for the cache. */
  #isPassing = false

  constructor(
    context: NarrowContext,
    set: SourceSet,
    sources: readonly OpenSource[],
    fields: readonly ScanField[],
    request: ScanRequest,
  ) {
    this.#context = context
    this.#set = set
    this.#sources = sources
    this.#fields = fields
    this.#request = request
  }

  get layouts(): FileLayout[] {
    return this.#sources.filter((source) => source.kind === 'file').map(({ layout }) => layout)
  }

  /** A read holds so many bytes of blocks, whatever the cache keeps. */
  get #heldByteCountMax(): number {
    return 2 * this.#context.reader.scanByteCountMax
  }

  /** Whether the read can hold the texts of so many rows. */
  holdsTexts(rowCount: number, { rowBytes }: TextWeight): boolean {
    return rowCount * rowBytes <= this.#heldByteCountMax
  }

  /** Whether the cache can keep the fields of so many rows without losing everything else. */
  fitsCache(rowCount: number): boolean {
    const { scanByteCountMax } = this.#context.reader
    if (rowCount * (this.#fields.length + 1) * 8 <= scanByteCountMax) return true
    return this.#sources.every(
      (source) => source.kind === 'memtable' || rowCount * rowBytesOf(source) <= scanByteCountMax,
    )
  }

  /** Returns all rows of a series in the range, in the order of time, each point once. */
  async read(ordinal: number, range = this.#request.range): Promise<RowSlice[]> {
    const { seriesTable, pause } = this.#context
    const seriesId = seriesTable.idOf(ordinal)
    const slices: RowSlice[] = []
    for (const source of this.#sources) {
      if (source.kind === 'memtable') {
        const read = await this.#readMemtable(source, ordinal, range, Number.POSITIVE_INFINITY)
        if (read !== null) slices.push(sliceOf(read.segment))
        continue
      }
      for (const number of blocksOf(source.layout, seriesId, range)) {
        const block = source.blocks.get(number) ?? (await this.#readBlock(source, number))
        for (const run of this.#visibleRuns(source, block, seriesId, range)) slices.push(cut(block, run))
      }
    }
    const { dirtySpans } = this.#set
    if (slices.length === 0 || (this.#sources.length === 1 && dirtySpans.length === 0)) return slices
    return await finishWith(
      orderSlices(slices, dirtySpans, (tangled) => this.#merge(tangled)),
      pause,
    )
  }

  *#merge(slices: readonly RowSlice[]): Steps<SeriesSegment> {
    const segments = slices.map((slice) => segmentOf(slice, this.#fields))
    return yield* mergeSegments(this.#fields.at(-1) === STAMP_FIELD ? [yield* sortByStamp(segments)] : segments)
  }

  /**
   * Returns at least as many rows with a value as the request's limit asks for, if there are so many; null when there are no rows.
   * Reads only the sources that it needs. They must not be ranked.
   */
  async readFirst(ordinal: number): Promise<SeriesSegment | null> {
    const { rowLimitPerGroup, isDescending, outputFieldCount, range } = this.#request
    const nearestFirst = this.#nearestFirst()
    // Rows without a value of any wanted field, and points that several sources have, take up some of what was read.
    for (let rowCountMax = rowLimitPerGroup; ; rowCountMax *= 4) {
      const cutReads: SeriesRead[] = []
      const valued: { readonly segment: SeriesSegment; readonly age: number }[] = []
      let merged: SeriesSegment | null = null
      for (let i = 0; i < nearestFirst.length; i++) {
        const { age } = nearestFirst[i]
        const source = this.#sources[age]
        const read = await (source.kind === 'file'
          ? this.#readFileEnd(source, ordinal, rowCountMax)
          : this.#readMemtable(source, ordinal, range, isDescending ? rowCountMax : Number.POSITIVE_INFINITY))
        if (read?.isCut) cutReads.push(read)
        if (read !== null && this.#hasValue(read.segment)) {
          valued.push({ segment: read.segment, age })
          const segments = valued.sort((a, b) => a.age - b.age).map(({ segment }) => segment)
          const isOneRow = segments.length === 1 && read.segment.times.length === 1
          merged = isOneRow ? read.segment : await finishWith(mergeSegments(segments), this.#context.pause)
        }
        if (merged === null) continue
        const known = dropUncertain(merged, cutReads, nearestFirst[i + 1]?.nearNs ?? null, isDescending)
        if (countPresent(known, outputFieldCount, rowLimitPerGroup) >= rowLimitPerGroup) return known
      }
      if (cutReads.length === 0) return merged
    }
  }

  #hasValue(segment: SeriesSegment): boolean {
    return this.#request.outputFieldCount === 0 || countPresent(segment, this.#fields.length, 1) > 0
  }

  /** Without files that have none of the fields. */
  #nearestFirst(): readonly NearSource[] {
    this.#nearSources ??= sortByNearEnd(this.#set, this.#request).filter(({ age }) => {
      const source = this.#sources[age]
      return (
        source.kind === 'memtable' ||
        this.#request.outputFieldCount === 0 ||
        source.columns.some((column) => column !== null)
      )
    })
    return this.#nearSources
  }

  /** As `readFirst` for each series of the request. Goes through them in the order of the files, and leaves the cache alone. */
  async readFirstOfAll(): Promise<ReadonlyMap<number, SeriesSegment | null>> {
    const { seriesTable, pause } = this.#context
    const all = this.#ordinals().map((ordinal) => ({ ordinal, id: seriesTable.idOf(ordinal) }))
    const ends = new Map<number, SeriesSegment | null>()
    this.#isPassing = true
    for (const { ordinal } of all.sort((a, b) => (a.id < b.id ? -1 : 1))) {
      ends.set(ordinal, await this.readFirst(ordinal))
      await pause()
    }
    return ends
  }

  #ordinals(): number[] {
    return this.#request.groups.flatMap(({ parts }) => parts.flatMap(({ series }) => [...series]))
  }

  /** Counts the rows of the blocks that `readFirst` is likely to decode for the request's series. Stops above `rowCountMax`. */
  async countNearestRows(rowCountMax: number): Promise<number> {
    const { reader, seriesTable, pause } = this.#context
    const { range, isDescending } = this.#request
    let sought = this.#ordinals()
    let rowCount = 0
    for (const { age } of this.#nearestFirst()) {
      const source = this.#sources[age]
      if (source.kind === 'memtable') {
        sought = sought.filter((ordinal) => source.rows.newestRowOf(ordinal) < 0)
        continue
      }
      const { layout } = source
      const touched = new Map<number, Block>()
      const absent: number[] = []
      for (const ordinal of sought) {
        const seriesId = seriesTable.idOf(ordinal)
        const number = blocksOf(layout, seriesId, range).at(isDescending ? -1 : 0)
        if (number !== undefined && !touched.has(number)) {
          rowCount += layout.groupStarts[number + 1] - layout.groupStarts[number]
          if (rowCount > rowCountMax) return rowCount
          touched.set(number, await reader.block(source.source.file, layout, number, []))
        }
        if (number === undefined || findSeries(touched.get(number)!.series, seriesId) === null) absent.push(ordinal)
      }
      sought = absent
      await pause()
    }
    return rowCount
  }

  #readMemtable(
    source: MemtableSource,
    ordinal: number,
    range: TimeRange,
    newestCountMax: number,
  ): Promise<SeriesRead | null> {
    const { seriesTable, pause } = this.#context
    const steps = readMemtableSeries(source, ordinal, seriesTable.idOf(ordinal), range, this.#fields, newestCountMax)
    return finishWith(steps, pause)
  }

  /** Returns the first `rowCountMax` rows in the order of the answer. */
  async #readFileEnd(file: OpenFile, ordinal: number, rowCountMax: number): Promise<SeriesRead | null> {
    const { isDescending, range } = this.#request
    const seriesId = this.#context.seriesTable.idOf(ordinal)
    const numbers = blocksOf(file.layout, seriesId, range)
    const segments: SeriesSegment[] = []
    let isCut = false
    let room = rowCountMax
    for (const number of isDescending ? numbers.reverse() : numbers) {
      if (room === 0) isCut = true
      if (isCut) break
      const block = file.blocks.get(number) ?? (await this.#readBlock(file, number))
      const first = cutRuns(this.#visibleRuns(file, block, seriesId, range), room, isDescending)
      if (first.runs.length === 0) continue
      const segment = joinSegments(first.runs.map((run) => segmentOf(cut(block, run), this.#fields)))
      segments.push(segment)
      isCut = first.isCut
      room -= segment.times.length
    }
    if (segments.length === 0) return null
    return { segment: joinSegments(isDescending ? segments.reverse() : segments), isCut }
  }

  #visibleRuns(
    { source }: OpenFile,
    { series, times }: Block,
    seriesId: bigint,
    { startNs, endNs }: TimeRange,
  ): RowRun[] {
    const rows = findSeries(series, seriesId)
    if (rows === null) return []
    const from = startNs <= source.file.minNs ? rows.from : firstRowFrom(times, rows.from, rows.to, startNs)
    const to = endNs > source.file.maxNs ? rows.to : firstRowFrom(times, from, rows.to, endNs)
    return cutHidden({ from, to }, timeReader(times), hiddenRanges(source.hidden, seriesId))
  }

  async #readBlock({ source, layout, columns, blocks }: OpenFile, number: number): Promise<Block> {
    const { reader } = this.#context
    if (this.#isPassing) {
      const block = await reader.blockOnce(source.file, layout, number, columns)
      blocks.clear()
      const held = this.#sources.flatMap((each) => (each.kind === 'file' ? [each.blocks] : []))
      const heldByteCount = held
        .flatMap((each) => [...each.values()])
        .reduce((sum, each) => sum + byteCountOf(each), byteCountOf(block))
      if (heldByteCount > this.#heldByteCountMax) for (const each of held) each.clear()
      blocks.set(number, block)
      return block
    }
    const block = await reader.block(source.file, layout, number, columns)
    this.#readByteCount += byteCountOf(block)
    if (this.#readByteCount <= this.#heldByteCountMax) blocks.set(number, block)
    return block
  }
}

function byteCountOf({ times, columns }: Block): number {
  return columns.reduce((sum, column) => sum + (column?.byteCount ?? 0), times.byteCount)
}

/** In the cache, judged by the first block. Times at a fixed interval take hardly anything, and others 8 bytes. */
function rowBytesOf({ layout, columns }: OpenFile): number {
  let byteCount = 4
  for (const column of columns) {
    const bounds = column?.type === 'integer' ? layout.columns.get(column.column)?.bounds : null
    if (column !== null) byteCount += ((bounds && narrowTypeOf(bounds.min[0], bounds.max[0]))?.bits ?? 64) / 8
  }
  return byteCount
}

function cut({ times, columns }: Block, { from, to }: RowRun): RowSlice {
  return { times, columns, from, to }
}
