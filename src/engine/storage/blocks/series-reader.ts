/** Reads single series without SQL: from the blocks or pages of the files, and by the links of the memtables. */

import { STAMP_FIELD } from '../../domain/stamp-field.js'
import type { TimeRange } from '../../domain/time-range.js'
import { hiddenRanges } from '../../domain/tombstone.js'
import { sortListInSteps } from '../../domain/work/sort-in-steps.js'
import { finishWith, type Steps } from '../../domain/work/steps.js'
import type { SeriesTable } from '../../metadata/series/series-table.js'
import type { FileLayout } from '../../parquet/file-layout.js'
import { TIME_COLUMN } from '../../parquet/name-columns.js'
import type { ScanField, ScanRequest } from '../../query/scan.js'
import { type FileColumn, isCold } from '../../registry/file-entry.js'
import {
  areSequential,
  type FileSource,
  inTimeOrder,
  isRanked,
  type MemtableSource,
  repeatsOf,
  rowCountOf,
  type SourceSet,
} from '../source-set.js'
import type { BlockPlace } from './block-loader.js'
import { type BlockTimes, firstRowFrom, timeReader } from './block-times.js'
import { choosePages, countSeries, type PageDemand } from './choose-pages.js'
import { AHEAD_READS_MAX, type Block, blocksOf, type FileReader } from './file-reader.js'
import { columnFinder } from './find-fields.js'
import {
  countPresent,
  dropUncertain,
  endsBefore,
  type NearSource,
  type SeriesRead,
  sortByNearEnd,
} from './first-rows.js'
import type { SeriesPlace, SeriesPlaces } from './locate-series.js'
import { type Lookup, LookupOrder } from './lookup-order.js'
import { orderSlices } from './order-slices.js'
import type { ChooseRows } from './page-reader.js'
import { copyMemtableRows, readMemtableSeries } from './read-memtable-series.js'
import { type RowSlice, segmentOf, sliceOf } from './row-slice.js'
import { findSeries } from './series-runs.js'
import { joinSegments, mergeSegments, type SeriesSegment } from './series-segment.js'
import { sortByStamp } from './sort-by-stamp.js'
import { cutHidden, cutRuns, type RowRun } from './visible-runs.js'

export interface BlockContext extends Pick<PageDemand, 'tableSeriesCount' | 'pagedShareMax'> {
  /** See `READ_LIMITS`. */
  readonly boughtShareMax: number
  readonly reader: FileReader
  readonly seriesTable: SeriesTable
  /** A read holds this many bytes of blocks, whatever the cache keeps, because many series share a block. */
  readonly heldBytes: number
  /** Called between steps; what it throws ends the read. */
  readonly pause: () => Promise<void>
  /** Of the request's series and range. Null when each series is looked up by itself. */
  readonly places: SeriesPlaces | null
}

const SERIES_PER_PAUSE = 32
/** A search that has passed n files opens the next cold ones together: this many times n. */
const COLD_AHEAD_FACTOR = 15
const COLD_AHEAD_MAX = 128
const NARROW_FIELDS_MAX = 2
const WIDE_AHEAD_MAX = 8
/** The objects of a slice. */
const SLICE_BYTES = 256
const AHEAD_BYTES_MAX = 2 * 2 ** 20

type BlockRows = Pick<RowSlice, 'times' | 'columns'>

interface OpenFile {
  readonly kind: 'file'
  readonly source: FileSource
  /** Null until a read needs the file. */
  layout: FileLayout | null
  /** Column of each field, or null. */
  readonly columns: readonly (FileColumn | null)[]
  /** The blocks that the read holds. */
  readonly blocks: Map<number, Block>
}

/** What a caller that only adds up rows does not need. */
export interface Unneeded {
  readonly times: boolean
  /** For each field, whether its values are only counted. */
  readonly values: readonly boolean[]
}

/** No source may have a requested field in two types. */
export class SeriesReader {
  readonly #context: BlockContext
  readonly #set: SourceSet
  /** Oldest first, or in the order of time if none overlap. */
  readonly #sources: readonly (OpenFile | MemtableSource)[]
  /** Of the request, and after them the stamp when the sources are ranked. */
  readonly #fields: readonly ScanField[]
  readonly #request: ScanRequest
  /** Whether one source may have a point twice. */
  readonly #hasRepeats: boolean
  /** Whether each source begins after the one before has ended. */
  readonly #isSequential: boolean
  /** The held blocks, oldest first. */
  readonly #held = new Set<{ readonly file: OpenFile; readonly number: number }>()
  /** By age, the block of a memtable that was copied last. The series come in the order of these blocks. */
  readonly #copied: ({ readonly block: number; readonly rows: BlockRows } | undefined)[] = []
  #lookups: LookupOrder | undefined
  /** The lookups that have been read ahead, in their order. */
  #ahead: (Lookup & { readonly range: TimeRange; readonly slices: Promise<RowSlice[]> })[] = []
  #heldByteCount = 0
  #readByteCount = 0
  #readCount = 0
  readonly #seriesCount: number
  readonly #unneeded: Unneeded | undefined

  constructor(context: BlockContext, byAge: SourceSet, request: ScanRequest, unneeded?: Unneeded) {
    // Places name their source by its position.
    const set = context.places === null ? inTimeOrder(byAge) : byAge
    this.#context = context
    this.#set = set
    this.#request = request
    this.#seriesCount = countSeries(request.groups)
    this.#hasRepeats = set.dirtySpans.length > 0 && set.sources.some((source) => repeatsOf(source) !== null)
    this.#isSequential = areSequential(set.sources)
    // Ordering and merging need whole rows.
    this.#unneeded = this.#isSequential && !this.#hasRepeats ? unneeded : undefined
    this.#fields = isRanked(set) ? [...request.fields, STAMP_FIELD] : request.fields
    const findColumns = columnFinder(this.#fields)
    this.#sources = set.sources.map((source) => {
      if (source.kind === 'memtable') return source
      return { kind: 'file', source, layout: null, columns: findColumns(source.file)!, blocks: new Map() }
    })
  }

  /** Of a long list of series, returns those that may have rows in the range of the request. */
  among(ordinals: Uint32Array): Iterable<number> {
    const { places } = this.#context
    return places === null || ordinals.length < SERIES_PER_PAUSE ? ordinals : places.among(ordinals)
  }

  /** Returns all rows of a series in the range, in the order of time, each point once. Pauses when it is time to. */
  read(ordinal: number, range = this.#request.range): RowSlice[] | Promise<RowSlice[]> {
    const { places } = this.#context
    if (places === null || range !== this.#request.range) return this.#lookUp(ordinal, range)
    // A pause or a promise for each short series would take longer than its rows.
    if (++this.#readCount % SERIES_PER_PAUSE === 0) return this.#loadPlaces(ordinal, places)
    const slices: RowSlice[] = []
    for (const place of places.of(ordinal)) {
      const block = this.#heldAt(place)
      if (block === undefined) return this.#loadPlaces(ordinal, places)
      this.#addSlices(slices, block, place, ordinal)
    }
    return this.#isInOrder(slices) ? slices : this.#order(slices)
  }

  async #lookUp(ordinal: number, range: TimeRange): Promise<RowSlice[]> {
    const { reader } = this.#context
    const slices: RowSlice[] = []
    for (let age = 0; age < this.#sources.length; age++) {
      const source = this.#sources[age]
      if (source.kind === 'memtable') {
        const read = await this.#readMemtable(source, ordinal, range, Number.POSITIVE_INFINITY)
        if (read !== null) slices.push(sliceOf(read.segment))
        continue
      }
      const { waitCount } = reader
      const bytesBefore = this.#readByteCount
      const ahead = this.#ahead.find((each) => each.ordinal === ordinal && each.age === age && each.range === range)
      for (const slice of await (ahead?.slices ?? this.#searchFile(source, ordinal, range))) slices.push(slice)
      const byteCount = this.#readByteCount - bytesBefore
      if (byteCount > 0 && reader.waitCount > waitCount) await this.#readAhead({ ordinal, age }, range, byteCount)
    }
    return await this.#order(slices)
  }

  async #searchFile(file: OpenFile, ordinal: number, range: TimeRange): Promise<RowSlice[]> {
    const { reader, seriesTable, boughtShareMax } = this.#context
    const { source, columns } = file
    const seriesId = seriesTable.idOf(ordinal)
    const choose = (times: BlockTimes, rows: RowRun) => visibleRuns(source, times, rows, seriesId, range)
    const slices: RowSlice[] = []
    for (const number of blocksOf(file.layout ?? (await this.#readLayout(file)), seriesId, range)) {
      const place = placeOf(file, number)
      const group = this.#takesPages(file, place, range) ? await reader.openPages(place) : null
      if (group === null || reader.isWorthCaching(group, columns.length, boughtShareMax)) {
        cutSeries(file.blocks.get(number) ?? (await this.#readBlock(file, place)), seriesId, choose, slices)
        continue
      }
      const pages = group.index.pagesOf(seriesId, range)
      if (pages.length === 0) continue
      const isTimeless = this.#unneeded?.times && isAllVisible(source, range)
      const areOnlyCounted = this.#unneeded?.values.map((is, i) => is && columns[i]?.type === this.#fields[i].type)
      const request = { place, group, pages, seriesId, columns, choose: isTimeless ? null : choose, areOnlyCounted }
      for (const slice of await reader.readPages(request)) {
        this.#readByteCount += sliceBytes(slice)
        slices.push(slice)
      }
    }
    return slices
  }

  /** Whether many lookups fit into memory at once, even if each turns out to need a whole block. */
  get #isNarrow(): boolean {
    return this.#fields.length <= NARROW_FIELDS_MAX && this.#fields.every(({ type }) => type !== 'string')
  }

  /** `last` has waited for the disk, and has decoded so many bytes. The next lookups then wait together. */
  async #readAhead(last: Lookup, range: TimeRange, byteCount: number): Promise<void> {
    const count = Math.min(
      this.#isNarrow ? AHEAD_READS_MAX : WIDE_AHEAD_MAX,
      Math.floor(Math.min(AHEAD_BYTES_MAX, this.#context.heldBytes / 4) / byteCount),
    )
    this.#lookups ??= new LookupOrder(this.#request.groups, this.#sources.length)
    this.#ahead = this.#lookups.after(last, count).flatMap(({ ordinal, age }) => {
      const file = this.#sources[age]
      if (file.kind !== 'file' || isCold(file.source.file)) return []
      return { ordinal, age, range, slices: this.#searchFile(file, ordinal, range) }
    })
    // A fault counts only when the read reaches it.
    await Promise.allSettled(this.#ahead.map(({ slices }) => slices))
  }

  /** A block that is decoded already serves any range. */
  #takesPages({ source, blocks, columns }: OpenFile, place: BlockPlace, range: TimeRange | null): boolean {
    const { reader, tableSeriesCount, pagedShareMax } = this.#context
    if (blocks.has(place.block) || !place.layout.hasPageIndex) return false
    if (
      columns.every((each) => each === null || reader.isDecoded(place, each.column)) &&
      reader.isDecoded(place, TIME_COLUMN)
    )
      return false
    const demand = { seriesCount: this.#seriesCount, tableSeriesCount, pagedShareMax, range, columns }
    return choosePages(source, place.layout, demand) !== null
  }

  async #loadPlaces(ordinal: number, places: SeriesPlaces): Promise<RowSlice[]> {
    const slices: RowSlice[] = []
    for (const place of places.of(ordinal)) {
      const block = this.#heldAt(place) ?? (await this.#loadAt(place, places))
      this.#addSlices(slices, block, place, ordinal)
    }
    return await this.#order(slices)
  }

  #heldAt({ age, block }: SeriesPlace): BlockRows | undefined {
    const source = this.#sources[age]
    if (source.kind === 'file') return source.blocks.get(block)
    const copied = this.#copied[age]
    return copied?.block === block ? copied.rows : undefined
  }

  async #loadAt({ age, block }: SeriesPlace, { memtableBlocks }: SeriesPlaces): Promise<BlockRows> {
    const source = this.#sources[age]
    if (source.kind === 'file') {
      if (source.layout === null) await this.#readLayout(source)
      return await this.#readBlock(source, placeOf(source, block))
    }
    const rows = sliceOf(
      await finishWith(copyMemtableRows(source, memtableBlocks[block], this.#fields), this.#context.pause),
    )
    this.#copied[age] = { block, rows }
    return rows
  }

  #addSlices(slices: RowSlice[], block: BlockRows, place: SeriesPlace, ordinal: number): void {
    const source = this.#sources[place.age]
    if (source.kind === 'memtable' || source.source.hidden.length === 0) slices.push(cut(block, place))
    else {
      const ranges = hiddenRanges(source.source.hidden, this.#context.seriesTable.idOf(ordinal))
      for (const run of cutHidden(place, timeReader(block.times), ranges)) slices.push(cut(block, run))
    }
  }

  #isInOrder({ length }: readonly RowSlice[]): boolean {
    return length === 0 || (!this.#hasRepeats && (length === 1 || this.#isSequential))
  }

  /** `slices` begin with the oldest source. */
  async #order(slices: RowSlice[]): Promise<RowSlice[]> {
    const { pause } = this.#context
    await pause()
    if (this.#isInOrder(slices)) return slices
    return await finishWith(
      orderSlices(slices, this.#set.dirtySpans, (tangled) => this.#merge(tangled)),
      pause,
    )
  }

  *#merge(slices: readonly RowSlice[]): Steps<SeriesSegment> {
    const segments = slices.map((slice) => segmentOf(slice, this.#fields))
    return yield* mergeSegments(this.#fields.at(-1) === STAMP_FIELD ? [yield* sortByStamp(segments)] : segments)
  }

  /**
   * Returns a function that gives the first rows of a series: at least as many with a value as the request's limit, if there are that
   * many. It reads only the sources that it needs. They must not be ranked.
   */
  async openFirstRows(): Promise<(ordinal: number) => Promise<SeriesSegment | null> | SeriesSegment | null> {
    const { reader, seriesTable, heldBytes, pause } = this.#context
    const { fields, groups, outputFieldCount } = this.#request
    const nearestFirst = sortByNearEnd(this.#set, this.#request).filter(({ age }) => {
      const source = this.#sources[age]
      return source.kind === 'memtable' || outputFieldCount === 0 || source.columns.some((column) => column !== null)
    })
    const rowCount = this.#set.sources.reduce((sum, source) => sum + rowCountOf(source), 0)
    if (rowCount * (fields.length + 1) * 8 <= heldBytes && fields.every(({ type }) => type !== 'string')) {
      return (ordinal) => this.#readFirst(ordinal, nearestFirst)
    }
    // The blocks may be too large to hold. In the order of the files, each is needed only once.
    const all: { readonly ordinal: number; readonly id: number }[] = []
    for (const { parts } of groups) {
      for (const { series } of parts)
        for (const ordinal of series) all.push({ ordinal, id: Number(seriesTable.idOf(ordinal)) })
    }
    const ends = new Map<number, SeriesSegment>()
    const sorted = await finishWith(
      sortListInSteps(all, (a, b) => a.id - b.id),
      pause,
    )
    const readEnd = async ({ ordinal }: { readonly ordinal: number }): Promise<void> => {
      const end = await this.#readFirst(ordinal, nearestFirst)
      if (end !== null) ends.set(ordinal, end)
    }
    for (let next = 0, count = 1; next < sorted.length; await pause()) {
      const [{ waitCount }, bytesBefore] = [reader, this.#readByteCount]
      await (count === 1 ? readEnd(sorted[next]) : finishAll(sorted.slice(next, next + count).map(readEnd)))
      next += count
      // Series that need only pages wait for the disk together.
      const isWaitingForPages = this.#isNarrow && reader.waitCount > waitCount && this.#readByteCount === bytesBefore
      count = isWaitingForPages ? Math.min(AHEAD_READS_MAX, 2 * count) : 1
    }
    return (ordinal) => ends.get(ordinal) ?? null
  }

  async #readFirst(ordinal: number, nearestFirst: readonly NearSource[]): Promise<SeriesSegment | null> {
    const { rowLimitPerGroup, isDescending, outputFieldCount, range } = this.#request
    // Rows without a value of any wanted field, and points that several sources have, take up some of what was read.
    for (let rowCountMax = rowLimitPerGroup; ; rowCountMax *= 4) {
      const cutReads: SeriesRead[] = []
      const valued: { readonly segment: SeriesSegment; readonly age: number }[] = []
      let merged: SeriesSegment | null = null
      for (let i = 0; i < nearestFirst.length; i++) {
        const { age } = nearestFirst[i]
        const source = this.#sources[age]
        if (isUnopenedCold(source)) await this.#openCold(source, nearestFirst, i)
        const read = await (source.kind === 'file'
          ? this.#readFileEnd(source, ordinal, rowCountMax)
          : this.#readMemtable(source, ordinal, range, rowCountMax))
        if (read?.isCut) cutReads.push(read)
        if (read !== null && this.#hasValue(read.segment)) {
          valued.push({ segment: read.segment, age })
          const segments = valued.sort((a, b) => a.age - b.age).map(({ segment }) => segment)
          const isOneRow = segments.length === 1 && read.segment.times.length === 1
          merged = isOneRow ? read.segment : await finishWith(mergeSegments(segments), this.#context.pause)
        }
        const unreadNs = nearestFirst[i + 1]?.nearNs ?? null
        const known = merged && dropUncertain(merged, cutReads, unreadNs, isDescending)
        if (known !== null && countPresent(known, outputFieldCount, rowLimitPerGroup) >= rowLimitPerGroup) return known
        if (unreadNs !== null && cutReads.some((cut) => endsBefore(cut, unreadNs, isDescending))) break
      }
      if (cutReads.length === 0) return merged
    }
  }

  /** A series that has ended is searched in many files. One after the other, each cold one would cost a round trip. */
  async #openCold(file: OpenFile, nearestFirst: readonly NearSource[], index: number): Promise<void> {
    const next = nearestFirst.slice(index + 1, index + Math.min(COLD_AHEAD_MAX, index * COLD_AHEAD_FACTOR))
    const ahead = next.map(({ age }) => this.#sources[age]).filter(isUnopenedCold)
    // The faults of the others count only when the search reaches them.
    const [own] = await Promise.allSettled([file, ...ahead].map((each) => this.#readLayout(each)))
    if (own.status === 'rejected') throw own.reason
  }

  #hasValue(segment: SeriesSegment): boolean {
    return this.#request.outputFieldCount === 0 || countPresent(segment, this.#fields.length, 1) > 0
  }

  #readMemtable(
    source: MemtableSource,
    ordinal: number,
    range: TimeRange,
    countMax: number,
  ): Promise<SeriesRead | null> {
    const { seriesTable, pause } = this.#context
    const wanted = { range, fields: this.#fields, isDescending: this.#request.isDescending }
    const steps = readMemtableSeries(source, ordinal, seriesTable.idOf(ordinal), wanted, countMax)
    return finishWith(steps, pause)
  }

  /** Returns the first `rowCountMax` rows in the order of the answer. */
  async #readFileEnd(file: OpenFile, ordinal: number, rowCountMax: number): Promise<SeriesRead | null> {
    const { isDescending, range } = this.#request
    const { reader, seriesTable, boughtShareMax } = this.#context
    const seriesId = seriesTable.idOf(ordinal)
    const numbers = blocksOf(file.layout ?? (await this.#readLayout(file)), seriesId, range)
    const { source, columns } = file
    const parts: RowSlice[][] = []
    let isCut = false
    let room = rowCountMax
    const choose = (times: BlockTimes, rows: RowRun): readonly RowRun[] => {
      const first = cutRuns(visibleRuns(source, times, rows, seriesId, range), room, isDescending)
      isCut = first.isCut
      for (const { from, to } of first.runs) room -= to - from
      return first.runs
    }
    for (const number of isDescending ? numbers.reverse() : numbers) {
      if ((isCut ||= room === 0)) break
      const place = placeOf(file, number)
      const group = this.#takesPages(file, place, null) ? await reader.openPages(place) : null
      if (group === null || reader.isWorthCaching(group, columns.length, boughtShareMax)) {
        const held = file.blocks.get(number)
        // A series that has ended is searched in many files. Only the file that has it needs to be decoded.
        if (held === undefined && findSeries(await reader.seriesOf(place), seriesId) === null) continue
        parts.push(cutSeries(held ?? (await this.#readBlock(file, place)), seriesId, choose, []))
        continue
      }
      const pages = group.index.pagesOf(seriesId, range)
      for (const page of isDescending ? pages.reverse() : pages) {
        if ((isCut ||= room === 0)) break
        parts.push(await reader.readPages({ place, group, pages: [page], seriesId, columns, choose }))
      }
    }
    const slices = parts.length === 1 ? parts[0] : (isDescending ? parts.reverse() : parts).flat()
    if (slices.length === 0) return null
    return { segment: joinSegments(slices.map((slice) => segmentOf(slice, this.#fields))), isCut }
  }

  async #readLayout(file: OpenFile): Promise<FileLayout> {
    return (file.layout = await this.#context.reader.layout(file.source.file))
  }

  async #readBlock(file: OpenFile, place: BlockPlace): Promise<Block> {
    const { reader, heldBytes } = this.#context
    const number = place.block
    // One large read must not push everything else out of the cache.
    const isCached = this.#readByteCount < reader.scanByteCountMax
    const block = await (isCached ? reader.block(place, file.columns) : reader.blockOnce(place, file.columns))
    // Lookups that run together may need the same block.
    if (file.blocks.has(number)) return file.blocks.get(number)!
    this.#readByteCount += byteCountOf(block)
    this.#heldByteCount += byteCountOf(block)
    for (const oldest of this.#held) {
      if (this.#heldByteCount <= heldBytes) break
      this.#heldByteCount -= byteCountOf(oldest.file.blocks.get(oldest.number)!)
      oldest.file.blocks.delete(oldest.number)
      this.#held.delete(oldest)
    }
    this.#held.add({ file, number })
    file.blocks.set(number, block)
    return block
  }
}

/** Fails only when all have ended, because the files are pinned no longer than the read lasts. */
async function finishAll(reads: readonly Promise<void>[]): Promise<void> {
  await Promise.allSettled(reads)
  await Promise.all(reads)
}

function isUnopenedCold(source: OpenFile | MemtableSource): source is OpenFile & { layout: null } {
  return source.kind === 'file' && source.layout === null && isCold(source.source.file)
}

function placeOf({ source, layout }: OpenFile, block: number): BlockPlace {
  return { file: source.file, layout: layout!, block }
}

function isAllVisible({ file, hidden }: FileSource, { startNs, endNs }: TimeRange): boolean {
  return hidden.length === 0 && startNs <= file.minNs && file.maxNs < endNs
}

function visibleRuns(
  source: FileSource,
  times: BlockTimes,
  rows: RowRun,
  seriesId: bigint,
  { startNs, endNs }: TimeRange,
): RowRun[] {
  const from = startNs <= source.file.minNs ? rows.from : firstRowFrom(times, rows.from, rows.to, startNs)
  const to = endNs > source.file.maxNs ? rows.to : firstRowFrom(times, from, rows.to, endNs)
  return cutHidden({ from, to }, timeReader(times), hiddenRanges(source.hidden, seriesId))
}

/** Adds to `slices`, and returns them. */
function cutSeries(block: Block, seriesId: bigint, choose: ChooseRows, slices: RowSlice[]): RowSlice[] {
  const rows = findSeries(block.series, seriesId)
  if (rows !== null) for (const run of choose(block.times, rows)) slices.push(cut(block, run))
  return slices
}

function sliceBytes({ times, columns, from, to }: RowSlice): number {
  let byteCount = SLICE_BYTES + times.byteCount
  for (const column of columns)
    if (column !== null) byteCount += Array.isArray(column.values) ? 8 * (to - from) : column.values.byteLength
  return byteCount
}

function byteCountOf({ times, columns }: Block): number {
  return columns.reduce((sum, column) => sum + (column?.byteCount ?? 0), times.byteCount)
}

function cut({ times, columns }: BlockRows, { from, to }: RowRun): RowSlice {
  return { times, columns, from, to }
}
