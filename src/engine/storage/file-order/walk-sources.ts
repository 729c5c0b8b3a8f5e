/**
 * Reads rows as they are stored: the row groups of each file, and then the chunks of each memtable. A series costs one probe of a hash
 * table in each block that has it, where a lookup in each source would take microseconds. Each block is decoded once.
 */

import { chunk } from 'es-toolkit'
import { halvesOf, splitInteger } from '../../domain/columns/halves-of.js'
import { ALL_TIME, isInside, type TimeRange, type TimeSpan } from '../../domain/time-range.js'
import { hiddenRanges, hidesSeries } from '../../domain/tombstone.js'
import { finishWith } from '../../domain/work/steps.js'
import type { Expr } from '../../influxql/ast.js'
import type { FileLayout } from '../../parquet/file-layout.js'
import type { ScanField, ScanGroup } from '../../query/scan.js'
import { firstRowFrom, timesOf } from '../blocks/block-times.js'
import { countSeries } from '../blocks/choose-pages.js'
import { type BlockColumn, castRows, expandColumn } from '../blocks/compact-column.js'
import type { Block } from '../blocks/file-reader.js'
import type { BlockContext } from '../blocks/lookup-batch.js'
import { RowMasker } from '../blocks/mask-rows.js'
import { coalesce, copyMemtableRows } from '../blocks/read-memtable-series.js'
import { type BlockColumns, READS_AT_ONCE } from '../blocks/read-parts.js'
import { type RowSlice, sliceOf } from '../blocks/row-slice.js'
import { chooseBlocks } from '../blocks/visible-series.js'
import { weighRow } from '../blocks/weigh-row.js'
import { type FileSource, filesOf, type MemtableSource, type Source, spanOf } from '../source-set.js'
import { clipSpan, reachesInto } from '../time-span.js'

export interface WalkContext extends BlockContext {
  /** Fetches the first of these blocks if they are cold, and returns how many are ready. */
  fetchFirst(places: readonly BlockColumns[]): Promise<number>
}

/** The series of a request have *positions*, which count from 0 in the order of its groups. */
export class SeriesPositions {
  /** By position. */
  readonly ordinals: Uint32Array
  readonly groups: Int32Array
  /** By group, its first position. The last entry is the number of series. */
  readonly starts: Int32Array
  /** By ordinal, the position plus 1, or 0. */
  readonly #numbers: Int32Array

  constructor(groups: readonly ScanGroup[], capacity: number) {
    this.ordinals = new Uint32Array(countSeries(groups))
    this.groups = new Int32Array(this.ordinals.length)
    this.starts = new Int32Array(groups.length + 1)
    this.#numbers = new Int32Array(capacity)
    for (let group = 0, position = 0; group < groups.length; this.starts[++group] = position) {
      for (const { series } of groups[group].parts) {
        for (let i = 0; i < series.length; i++) {
          this.ordinals[position] = series[i]
          this.groups[position] = group
          this.#numbers[series[i]] = ++position
        }
      }
    }
  }

  /** Returns -1 unless the series has a position in `[first, end)`. The ordinal may be -1, or newer than the request. */
  find(ordinal: number, first: number, end: number): number {
    const position = ordinal >= 0 && ordinal < this.#numbers.length ? this.#numbers[ordinal] - 1 : -1
    return position >= first && position < end ? position : -1
  }
}

export interface Walk {
  readonly series: SeriesPositions
  /** Only the series with the positions `[first, end)` count. */
  readonly first: number
  readonly end: number
  readonly fields: readonly ScanField[]
  readonly range: TimeRange
  /** The rows at these times do not count. */
  readonly skipped: readonly TimeRange[]
  readonly filter: Expr | null
}

/** Rows of many series, from 0 on. Their times are written out. */
export interface Piece extends RowSlice {
  /** Of each row, the position of its series, or -1 if the row does not count. */
  readonly positions: Int32Array
}

/** Returns the rows of the oldest source first. A point may have several. */
export async function* walkSources(context: WalkContext, all: readonly Source[], walk: Walk): AsyncGenerator<Piece> {
  const { reader, pause } = context
  const sources = all.filter((source) => reachesInto(spanOf(source), walk.range))
  const masker = new RowMasker(walk.fields)
  let readBytes = 0
  // One large read must not push everything else out of the cache.
  const isKept = ({ layout, block, columns }: BlockColumns): boolean =>
    (readBytes += layout.rowCountOf(block) * weighRow(layout, columns)) < reader.scanByteCountMax
  for (const files of chunk(
    sources.filter((source) => source.kind === 'file'),
    READS_AT_ONCE,
  )) {
    const layouts = await reader.layouts(filesOf({ sources: files }), pause)
    const places = files.flatMap((source, i) => listBlocks(context, source, layouts[i], walk))
    for (let i = 0, fetchedCount = 0; i < places.length; i++, await pause()) {
      if (i === fetchedCount) fetchedCount += await context.fetchFirst(places.slice(i))
      const block = reader.cachedBlock(places[i]) ?? (await reader.blocks([places[i]], isKept))[0]
      const slice = sliceOfBlock(block, places[i], walk.fields)
      const mask = walk.filter && (await finishWith(masker.mask(walk.filter, slice), pause))
      if (mask?.some((word) => word !== 0) !== false)
        yield pieceOfBlock(context, places[i].source, block, slice, mask, walk)
    }
  }
  for (const source of sources) if (source.kind === 'memtable') yield* walkMemtable(context, source, walk, masker)
}

interface WalkedBlock extends BlockColumns {
  readonly source: FileSource
  /** For each field, its places in `columns`. A file may have a field in several types. */
  readonly indexes: readonly (readonly number[])[]
}

function listBlocks(
  { reader, seriesTable }: WalkContext,
  source: FileSource,
  layout: FileLayout,
  walk: Walk,
): WalkedBlock[] {
  const { file } = source
  const { series, first, end, fields, range } = walk
  const names = new Set(fields.map(({ name }) => name))
  const columns = file.columns.filter(({ kind, name }) => kind === 'field' && names.has(name))
  const byName = Map.groupBy(columns.keys(), (i) => columns[i].name)
  const indexes = fields.map(({ name }) => byName.get(name) ?? [])
  reader.use.note(file.table, columns)
  const { times } = layout.keyBounds
  const listIds = () => Array.from(series.ordinals.subarray(first, end), (ordinal) => seriesTable.idOf(ordinal))
  return [...chooseBlocks(layout, end - first, listIds)]
    .filter((block) => times === null || reachesInto({ minNs: times.min[block], maxNs: times.max[block] }, range))
    .map((block) => ({ source, file, layout, block, columns, indexes }))
}

/** Early versions filled each of a field's columns in a merge. So that of the requested type comes first: only it has all digits. */
function sliceOfBlock(
  { times, columns }: Block,
  { layout, block, indexes }: WalkedBlock,
  fields: readonly ScanField[],
): RowSlice {
  const to = layout.rowCountOf(block)
  const columnOf = ({ type }: ScanField, field: number): BlockColumn | null => {
    const stored = indexes[field].map((index) => columns[index]!)
    if (stored.length < 2) return stored[0] ?? null
    return stored
      .sort((a, b) => Number(b.type === type) - Number(a.type === type))
      .map((column) => (column.type === type ? expandColumn(column, 0, to) : castRows(column, 0, to, type)))
      .reduce(coalesce)
  }
  return { times, columns: fields.map(columnOf), from: 0, to }
}

function pieceOfBlock(
  { seriesTable }: WalkContext,
  source: FileSource,
  { series: { ids, starts } }: Block,
  { times, columns, to }: RowSlice,
  mask: Uint32Array | null,
  walk: Walk,
): Piece {
  const values = times.runs === null ? times.values : timesOf(times, 0, to)
  const positions = new Int32Array(to)
  if (mask !== null) dropUnmasked(positions, mask)
  for (const span of droppedSpans(source, walk)) dropTimes(positions, halvesOf(values), span)
  const halves = new Uint32Array(ids.buffer, ids.byteOffset, 2 * ids.length)
  for (let run = 0; run < ids.length; run++) {
    // A series without a row that counts is not looked up.
    let row = starts[run]
    const end = starts[run + 1]
    while (row < end && positions[row] < 0) row++
    if (row === end) continue
    const position = walk.series.find(
      seriesTable.findHalves(halves[2 * run], halves[2 * run + 1]),
      walk.first,
      walk.end,
    )
    for (; row < end; row++) positions[row] |= position
    if (source.hidden.length === 0 || position < 0) continue
    for (const { startNs, endNs } of hiddenRanges(source.hidden, ids[run]))
      positions.fill(-1, firstRowFrom(times, starts[run], end, startNs), firstRowFrom(times, starts[run], end, endNs))
  }
  return { times: { byteCount: 0, values, runs: null }, columns, from: 0, to, positions }
}

async function* walkMemtable(
  { seriesTable, pause }: WalkContext,
  source: MemtableSource,
  walk: Walk,
  masker: RowMasker,
): AsyncGenerator<Piece> {
  for (const { firstRow, rowCount, series, timeHalves, timestamps } of source.rows.chunks) {
    if (firstRow >= source.rowCount) break
    const all = findPositions(series, Math.min(rowCount, source.rowCount - firstRow), walk)
    for (const span of droppedSpans(source, walk)) dropTimes(all, timeHalves, span)
    for (const { tombstone, rowCount: hiddenCount } of source.hidden) {
      for (let row = Math.min(all.length, hiddenCount - firstRow) - 1; row >= 0; row--) {
        if (all[row] < 0 || !isInside(tombstone.range, timestamps[row])) continue
        if (hidesSeries(tombstone, seriesTable.idOf(series[row]))) all[row] = -1
      }
      await pause()
    }
    const rows = listCounted(all, firstRow)
    await pause()
    if (rows.length === 0) continue
    const slice = sliceOf(await finishWith(copyMemtableRows(source, rows, walk.fields), pause))
    const positions = rows.length === all.length ? all : takeNumbers(all, listCounted(all))
    if (walk.filter !== null) dropUnmasked(positions, await finishWith(masker.mask(walk.filter, slice), pause))
    yield { ...slice, positions }
  }
}

function findPositions(ordinals: Uint32Array, rowCount: number, { series, first, end }: Walk): Int32Array {
  const positions = new Int32Array(rowCount)
  for (let row = 0; row < rowCount; row++) positions[row] = series.find(ordinals[row], first, end)
  return positions
}

/** The times of a source that do not count. */
function droppedSpans(source: Source, { range, skipped }: Walk): TimeSpan[] {
  const outside = [
    { startNs: ALL_TIME.startNs, endNs: range.startNs },
    { startNs: range.endNs, endNs: ALL_TIME.endNs },
  ]
  return [...outside, ...skipped].flatMap((each) => clipSpan(spanOf(source), each) ?? [])
}

function dropTimes(positions: Int32Array, halves: Int32Array, { minNs, maxNs }: TimeSpan): void {
  const [[minLow, minHigh], [maxLow, maxHigh]] = [splitInteger(minNs), splitInteger(maxNs)]
  for (let row = 0; row < positions.length; row++) {
    const [low, high] = [halves[2 * row] >>> 0, halves[2 * row + 1]]
    if (high < minHigh || high > maxHigh) continue
    if ((high > minHigh || low >= minLow >>> 0) && (high < maxHigh || low <= maxLow >>> 0)) positions[row] = -1
  }
}

export function dropUnmasked(positions: Int32Array, mask: Uint32Array): void {
  for (let row = 0; row < positions.length; row++) positions[row] |= ((mask[row >>> 5] >>> row) & 1) - 1
}

/** Lists the rows that count. The first position belongs to `firstRow`. */
export function listCounted(positions: Int32Array, firstRow = 0): number[] {
  const rows: number[] = []
  for (let row = 0; row < positions.length; row++) if (positions[row] >= 0) rows.push(firstRow + row)
  return rows
}

/** The index -1 gives -1. */
export function takeNumbers(numbers: Int32Array | Uint32Array, indexes: ArrayLike<number>): Int32Array {
  const taken = new Int32Array(indexes.length)
  for (let i = 0; i < taken.length; i++) taken[i] = indexes[i] < 0 ? -1 : numbers[indexes[i]]
  return taken
}
