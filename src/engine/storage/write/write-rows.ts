/**
 * Writes the visible rows of a memtable table to Parquet files, one for each shard group. It serves every flush, and merges of few
 * rows. The event loop sorts and encodes in steps; a thread compresses large files.
 */

import type { TableName } from '../../domain/table-name.js'
import type { TimeRange } from '../../domain/time-range.js'
import { finishWith, type Steps } from '../../domain/work/steps.js'
import type { HiddenRows, MemtableTable } from '../../memtable/memtable-table.js'
import type { SeriesTable, Tag } from '../../metadata/series/series-table.js'
import { type ChunkPages, encodeChunk } from '../../parquet/encode/encode-chunk.js'
import { openPacker } from '../../parquet/encode/pack-pages.js'
import { ParquetEncoder } from '../../parquet/encode/parquet-encoder.js'
import { nameColumns } from '../../parquet/name-columns.js'
import { rowGroupRowsOf, type WrittenFile } from '../../parquet/write-parquet-file.js'
import type { FileColumn } from '../../registry/file-entry.js'
import type { NewFile, WriteContext } from './files-writer.js'
import { type FilePlan, planFile } from './plan-file.js'
import { RowGroup } from './row-group.js'
import { END, RANK, type RowKeys, readKeys, SHAPE, START } from './row-keys.js'
import { sortRows } from './sort-rows.js'

export interface TableRows {
  readonly table: TableName
  readonly rows: MemtableTable
  /** The rows that are left out. */
  readonly hidden: readonly HiddenRows[]
  /** Must keep the series until the end. */
  readonly seriesTable: Pick<SeriesTable, 'idOf' | 'findId' | 'tagsOf'>
  /** Ascending. Every visible row is in one of them. */
  readonly shardGroups: readonly TimeRange[]
}

export interface RowsContext extends Pick<WriteContext, 'nextFile' | 'origin' | 'pause' | 'compression' | 'isHurried'> {
  readonly newFiles: Pick<WriteContext['newFiles'], 'placeBytes'>
}

export interface PlacedFile {
  readonly bucketStartNs: bigint
  readonly place: NewFile
  readonly columns: readonly FileColumn[]
  readonly written: WrittenFile
}

/** Of the rows in memory. The event loop compresses a smaller file within a few milliseconds. */
const LARGE_BYTES_MIN = 2 ** 20
/** A step encodes about this many values, in a millisecond or two. */
const STEP_VALUES = 65_536
/** The cost of a chunk besides its values, counted in values. */
const CHUNK_VALUES = 200
const SERIES_PER_STEP = 1024

export async function writeRows(context: RowsContext, source: TableRows): Promise<PlacedFile[]> {
  const { pause } = context
  const keys = await finishWith(readKeys(source.rows, source.seriesTable), pause)
  const group = new RowGroup(source.rows, keys)
  const files: PlacedFile[] = []
  for (const { shardGroup, order } of await finishWith(sortRows(keys, source.hidden, source.shardGroups), pause)) {
    const plan = await finishWith(planFile(source.rows, keys, order), pause)
    files.push(await writeFile(context, { ...source, keys, group, plan }, shardGroup.startNs))
    await pause()
  }
  return files
}

interface FileRows extends TableRows {
  readonly keys: RowKeys
  readonly group: RowGroup
  readonly plan: FilePlan
}

interface FileNames {
  readonly tagKeys: readonly string[]
  /** Indexes of the table's fields, ascending. */
  readonly fields: readonly number[]
  readonly wordCount: number
}

async function writeFile(context: RowsContext, source: FileRows, bucketStartNs: bigint): Promise<PlacedFile> {
  const { nextFile, newFiles, origin, pause, compression, isHurried } = context
  const { table, rows, group, plan } = source
  const names = await finishWith(findNames(source), pause)
  const isLarge = 4 * names.wordCount >= LARGE_BYTES_MIN
  const encoder = new ParquetEncoder(await openPacker({ compression, isLarge, isHurried, pause }))
  for (let start = 0; start < plan.order.length; ) {
    start = group.take(plan, start, rowGroupRowsOf(plan.rowCount))
    await encoder.addRowGroup(await finishWith(encodeGroup(source, names), pause))
    await pause()
  }
  const columns = nameColumns(
    names.tagKeys,
    names.fields.map((index) => rows.fields[index]),
  )
  const { pieces, byteCount, sha256 } = await encoder.finish(columns, { table, origin })
  const place = nextFile(table, bucketStartNs)
  await newFiles.placeBytes(place.absolute, pieces)
  const { rowCount, minNs, maxNs, repeats } = plan
  const written = { rowCount, byteCount, minNs, maxNs, sha256, ...(repeats && { repeats }) }
  return { bucketStartNs, place, columns, written }
}

/** A file has only the tags and fields of its own rows. */
function* findNames({ rows, seriesTable, keys, plan: { order } }: FileRows): Steps<FileNames> {
  const tagKeys = new Set<string>()
  const shapes = new Set<number>()
  const { words, ordinals } = keys
  let wordCount = 0
  for (let from = 0, to = 0, workCount = 0; from < order.length; from = to) {
    const rank = words[order[from] + RANK]
    for (const [key] of seriesTable.tagsOf(ordinals[rank])) tagKeys.add(key)
    for (let shape = -1; to < order.length && words[order[to] + RANK] === rank; to++) {
      if (words[order[to] + SHAPE] !== shape) shapes.add((shape = words[order[to] + SHAPE]))
      wordCount += words[order[to] + END] - words[order[to] + START]
    }
    workCount += to - from + STEP_VALUES / SERIES_PER_STEP
    if (workCount < STEP_VALUES) continue
    workCount = 0
    yield null
  }
  const fields = new Set<number>()
  for (const shape of shapes) for (const field of rows.slots.shapes[shape].fields) fields.add(rows.slots.indexOf(field))
  return { tagKeys: [...tagKeys].sort(), fields: [...fields].sort((a, b) => a - b), wordCount }
}

function* encodeGroup({ rows, seriesTable, keys, group }: FileRows, names: FileNames): Steps<ChunkPages[]> {
  const tagValues = new Map(names.tagKeys.map((key) => [key, new Array<Tag[1] | undefined>(group.runs.length)]))
  for (const [i, { rank }] of group.runs.entries()) {
    for (const [key, value] of seriesTable.tagsOf(keys.ordinals[rank])) tagValues.get(key)![i] = value
    if (i % SERIES_PER_STEP === SERIES_PER_STEP - 1) yield null
  }
  const chunks = [encodeChunk('time', group.times()), encodeChunk('series', group.seriesIds())]
  const chunksPerStep = Math.ceil(STEP_VALUES / (group.rowCount + CHUNK_VALUES))
  for (const values of tagValues.values()) {
    if (chunks.push(encodeChunk('string', group.tag(values))) % chunksPerStep === 0) yield null
  }
  for (const index of names.fields) {
    if (chunks.push(encodeChunk(rows.fields[index].type, group.field(index))) % chunksPerStep === 0) yield null
  }
  return chunks
}
