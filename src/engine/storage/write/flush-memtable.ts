/**
 * Writes a frozen memtable to files, one table after the other. Queries read the memtable until the files replace it. Rows
 * that a delete hides during the flush are hidden in the files too. A table that is dropped during the flush leaves no file.
 */

import { groupBy } from '../../domain/collections/group-by.js'
import { pushAll } from '../../domain/collections/push-all.js'
import { tableKey } from '../../domain/table-name.js'
import { touchesSpan } from '../../domain/tombstone.js'
import { finishWith } from '../../domain/work/steps.js'
import type { Memtable } from '../../memtable/memtable.js'
import type { HiddenRows, MemtableTable } from '../../memtable/memtable-table.js'
import { type FileEntry, shareColumns } from '../../registry/file-entry.js'
import type { TombstoneChange, TombstoneEntry } from '../../registry/tombstone-entry.js'
import type { StorageParts } from '../storage-parts.js'
import type { TableState } from '../table-state.js'
import { clipSpan, spansOverlap } from '../time-span.js'
import type { FileChange } from './file-change.js'
import type { WriteContext } from './files-writer.js'
import { listSeries } from './series-list.js'
import { type Encoder, withEncoder } from './with-encoder.js'

/** A thread gets further tables while those that it has are smaller than this. Each answer waits for a turn of the event loop. */
const BEGUN_BYTES_MAX = 8 * 2 ** 20
/** About what a column takes in the footer and in the entry of an encoded file. */
const COLUMN_BYTES = 300

/** The files of a frozen memtable. `tables` are the keys of its tables, `flushedSequence` the last WAL record in them. */
export interface FlushResult extends FileChange {
  readonly tables: readonly string[]
  readonly flushedSequence: bigint
}

/** Rows of one table, within a span of time. */
export type RowsOfTable = Pick<FileEntry, 'table' | 'minNs' | 'maxNs'>

/** Joins the flushes of memtables that follow each other: the registry records all of them or none. */
export function joinFlushes(flushes: readonly FlushResult[]): FlushResult {
  const added = flushes.flatMap((flush) => flush.added)
  return {
    tables: flushes.flatMap(({ tables }) => tables),
    flushedSequence: flushes[flushes.length - 1].flushedSequence,
    added,
    removed: [],
    begin: () => flushes.flatMap((flush) => flush.begin() ?? []),
    undo: () => added.map(({ id, sha256 }) => ({ kind: 'remove-file', id, sha256 })),
    finish: () => flushes.flatMap((flush) => flush.finish()),
  }
}

/**
 * `memtable` must be the oldest frozen one, but for those whose files are `unregistered`. When the registry refuses the change, the caller can record it again later:
 * everything newer has a later place in the WAL.
 */
export async function flushMemtable(
  parts: StorageParts,
  memtable: Memtable,
  isLeftOut: (rows: RowsOfTable) => boolean = () => false,
  unregistered: readonly FileEntry[] = [],
): Promise<FlushResult> {
  const { tables, files, filesWriter } = parts
  /** By table key: the rows that were hidden when the flush began to write the table. */
  const left = new Map<string, readonly HiddenRows[]>()
  const records = [String(memtable.firstSequence), String(memtable.lastSequence)] as const
  const flushTables = async (context: WriteContext, encoder: Encoder): Promise<FileEntry[]> => {
    const written: FileEntry[][] = []
    const begun: BegunTable[] = []
    let begunBytes = 0
    for (const [key, rows] of [...memtable.tables]) {
      const table = tables.get(key)
      if (table === undefined || !memtable.tables.has(key)) continue
      if (rows.span !== null && isLeftOut({ ...rows.span, table: table.name })) continue
      left.set(key, rows.hidden)
      begun.push(await beginTable(context, encoder, parts, { memtable, table, rows, unregistered }))
      for (
        begunBytes += begun.at(-1)!.byteCount;
        begunBytes > BEGUN_BYTES_MAX;
        begunBytes -= begun.shift()!.byteCount
      ) {
        written.push(await begun[0].place())
      }
    }
    for (const { place } of begun) written.push(await place())
    return written.flat()
  }
  const added = await filesWriter.write({ records }, (context) =>
    withEncoder(context, memtable.byteCount, (encoder) => flushTables(context, encoder)),
  )
  // The table was dropped during the flush.
  const alive = added.filter((file) => memtable.tables.has(tableKey(file.table)))
  await files.remove(added.filter((file) => !memtable.tables.has(tableKey(file.table))))
  return {
    tables: [...memtable.tables.keys()],
    flushedSequence: memtable.lastSequence,
    added: alive,
    removed: [],
    begin: () => lateTombstones(parts, memtable, alive, left).map(putTombstone),
    undo: () => [],
    finish: () => finishFlush(parts, memtable, alive, lateTombstones(parts, memtable, alive, left)),
  }
}

interface FlushedTable {
  readonly memtable: Memtable
  readonly table: TableState
  readonly rows: MemtableTable
  readonly unregistered: readonly FileEntry[]
}

interface BegunTable {
  readonly byteCount: number
  /** Waits for the encoder, and begins to write the files. */
  readonly place: () => Promise<FileEntry[]>
}

async function beginTable(
  { origin, pause, nextFile, newFiles }: WriteContext,
  encoder: Encoder,
  { options }: StorageParts,
  { memtable, table: { name: table, key, files }, rows, unregistered }: FlushedTable,
): Promise<BegunTable> {
  const olderFiles = [...files, ...unregistered.filter((file) => tableKey(file.table) === key)]
  const { chunks, slots, hidden, span, byteCount } = rows
  const shardGroups = options
    .shardGroupsOf(table.database, table.retentionPolicy)
    .filter((group) => span !== null && clipSpan(span, group) !== null)
  const series = await finishWith(listSeries(rows.series(), options.seriesTableOf(table.database)), pause)
  const notes = { table, origin }
  // A file takes memory for each of its columns, however few rows it has.
  const fileBytes = COLUMN_BYTES * (rows.fields.length + 2) * Math.min(shardGroups.length, rows.rowCount)
  const encoded = await encoder.beginRows({ notes, chunks, shapes: slots.shapes, series, hidden, shardGroups })
  const place = async (): Promise<FileEntry[]> => {
    const entries: FileEntry[] = []
    for (const { bucketStartNs, pieces, written } of await encoded.files) {
      await pause()
      const { id, path, absolute } = nextFile(table, bucketStartNs)
      await newFiles.placeBytes(absolute, pieces)
      const late = rows.late && clipSpan(rows.late, { startNs: written.minNs, endNs: written.maxNs + 1n })
      entries.push({
        id,
        table,
        path,
        bucketStartNs,
        level: 0,
        minSequence: memtable.firstSequence,
        maxSequence: memtable.lastSequence,
        origin: 0,
        late: late !== null && olderFiles.some((older) => spansOverlap(older, late)) ? late : null,
        ...written,
        columns: shareColumns(written.columns),
      })
    }
    return entries
  }
  return { byteCount: byteCount + fileBytes, place }
}

function finishFlush(
  { tables, generations, files }: StorageParts,
  memtable: Memtable,
  added: readonly FileEntry[],
  late: readonly TombstoneEntry[],
): readonly FileEntry[] {
  const lost: FileEntry[] = []
  for (const [key, ofTable] of groupBy(added, (file) => tableKey(file.table))) {
    // A dropped table took its rows out of the memtable.
    if (!memtable.tables.has(key)) {
      pushAll(lost, ofTable)
      continue
    }
    tables.get(key)?.replaceFiles([], ofTable)
    files.disk.trust(ofTable)
  }
  for (const [key, ofTable] of groupBy(late, ({ table }) => tableKey(table))) {
    tables.get(key)?.putTombstones(ofTable)
  }
  generations.forgetOldest(memtable)
  files.retire(lost)
  return lost
}

/** Deletes after the flush began to write the table: their rows are in the files, and have to be hidden there. */
function lateTombstones(
  { tables }: StorageParts,
  memtable: Memtable,
  added: readonly FileEntry[],
  left: ReadonlyMap<string, readonly HiddenRows[]>,
): TombstoneEntry[] {
  const late: TombstoneEntry[] = []
  for (const [key, files] of groupBy(added, (file) => tableKey(file.table))) {
    const hidden = memtable.tables.get(key)?.hidden ?? []
    const leftOut = left.get(key) ?? []
    for (const { tombstone } of hidden.filter((rows) => !leftOut.includes(rows))) {
      const ids = files.filter((file) => touchesSpan(tombstone, file)).map(({ id }) => id)
      if (ids.length === 0) continue
      const known = tables.get(key)?.tombstones.find(({ id }) => id === tombstone.id)
      late.push({ ...tombstone, fileIds: new Set([...(known?.fileIds ?? []), ...ids]) })
    }
  }
  return late
}

function putTombstone(tombstone: TombstoneEntry): TombstoneChange {
  return { kind: 'put-tombstone', tombstone }
}
