/**
 * Stores the rows of all databases in memtables and Parquet files, and reads both together. Writes come here after the
 * WAL has them. A read sees every row that was written before it began. The set of files changes only together with the
 * registry. Deletes hide rows at once, and later flushes and merges leave them out.
 */

import type { CompactionLimits } from '../compaction/plan-compaction.js'
import { groupBy } from '../domain/collections/group-by.js'
import { pushAll } from '../domain/collections/push-all.js'
import { assert } from '../domain/errors.js'
import type { MeasurementBatch } from '../domain/points/point-batch.js'
import { type TableName, tableKey } from '../domain/table-name.js'
import type { TimeSpan } from '../domain/time-range.js'
import { coversSpan, type Tombstone, touchesSpan } from '../domain/tombstone.js'
import type { Memtable } from '../memtable/memtable.js'
import type { Tag } from '../metadata/series/series-table.js'
import type { FileLayout } from '../parquet/file-layout.js'
import type { FileEntry } from '../registry/file-entry.js'
import type { TombstoneChange, TombstoneEntry } from '../registry/tombstone-entry.js'
import { ColumnCache, type WarmPart } from './blocks/column-cache.js'
import { type CachedPiece, FileReader } from './blocks/file-reader.js'
import { type FileHold, StoredFiles } from './files/stored-files.js'
import { Generations } from './generations.js'
import { makePauses } from './pacer.js'
import { OWN_TABLE_PREFIX } from './sql/open-relation.js'
import { seriesInSource, tagsInFile } from './sql/series-in-files.js'
import type { StorageOptions, StorageParts } from './storage-parts.js'
import { TableReader } from './table-reader.js'
import { TableState } from './table-state.js'
import { type Adoption, adoptFiles } from './write/adopt-files.js'
import { type BucketCopy, copyBucket } from './write/copy-bucket.js'
import type { FileChange, FileRemoval } from './write/file-change.js'
import { FilesWriter, type Preparation } from './write/files-writer.js'
import { type FlushResult, flushMemtable, type RowsOfTable } from './write/flush-memtable.js'
import type { WriteKind } from './write/lease-thread.js'
import {
  type IsShardGroupAtRest,
  limitsOf,
  type MergeChange,
  mergeNext,
  plannedMerges,
  type ShardGroupFiles,
  type ShardGroupMerge,
  shardGroupsOf,
} from './write/merge-shard-group.js'
import { downloadFile, type FileMove, type MoveChange, moveFiles } from './write/move-files.js'

/**
 * The rows that a delete hides: those of these series (null = all) in this range, in every table for which `isMeant` is
 * true.
 */
export interface RowsToHide extends Pick<Tombstone, 'range' | 'seriesIds'> {
  readonly isMeant: (table: TableName) => boolean
}

export class Storage {
  readonly #parts: StorageParts
  readonly #cache: ColumnCache<CachedPiece>
  readonly reader: TableReader
  /** By measurement. It spares a write the key of each table. */
  readonly #lastWritten = new Map<string, TableState>()
  #nextTombstoneId = 1
  #awaitedCount = 0

  constructor(options: StorageOptions, files: readonly FileEntry[], tombstones: readonly TombstoneEntry[]) {
    this.#cache = new ColumnCache(options.columnCacheBytesMax)
    this.#parts = this.#makeParts(options, firstFreeId(files, tombstones))
    this.reader = new TableReader(this.#parts)
    const keys = new Map<TableName, string>()
    // Most files of a table share one name object.
    const byTable = groupBy(files, ({ table }) => keys.get(table) ?? keys.set(table, tableKey(table)).get(table)!)
    const hidden = groupBy(tombstones, (tombstone) => tableKey(tombstone.table))
    for (const [key, tableFiles] of byTable) {
      this.#parts.tables.set(key, new TableState(tableFiles[0].table, key, tableFiles, hidden.get(key)))
    }
    for (const { id } of tombstones) this.#nextTombstoneId = Math.max(this.#nextTombstoneId, id + 1)
  }

  /** No query may run any more. */
  async close(): Promise<void> {
    await this.#parts.filesWriter.settle()
    await this.#parts.files.close()
  }

  get files(): Omit<StoredFiles, 'hold' | 'remove' | 'retire'> {
    return this.#parts.files
  }

  get current(): Memtable {
    return this.#parts.generations.current
  }

  /** Lets the event loop run if the last pause was more than a few milliseconds ago. */
  get pause(): () => Promise<void> {
    return this.#parts.pause
  }

  get cacheByteCount(): number {
    return this.#cache.byteCount
  }

  get frozenCount(): number {
    return this.#parts.generations.frozenCount
  }

  get memoryByteCount(): number {
    return this.#parts.generations.byteCount
  }

  get memoryRowCount(): number {
    return this.#parts.generations.rowCount
  }

  /** The rows of a table that are not in files yet, and their times. */
  inMemory({ key }: TableState): { readonly rowCount: number; readonly spans: readonly TimeSpan[] } {
    const { generations } = this.#parts
    return { rowCount: generations.rowCountOf(key), spans: generations.spansOf(key) }
  }

  tables(): IterableIterator<TableState> {
    return this.#parts.tables.values()
  }

  table(name: TableName): TableState | undefined {
    return this.#parts.tables.get(tableKey(name))
  }

  /** The times of rows that are not in files yet. */
  timesInMemory(table: TableState): Iterable<BigInt64Array> {
    return this.#parts.generations.timesOf(table.key)
  }

  /** Oldest first. */
  filesOf(table: TableName): readonly FileEntry[] {
    return this.table(table)?.files ?? []
  }

  /** The times of all rows that are not in files yet. */
  *spansInMemory(): Generator<TimeSpan & { readonly table: TableName }> {
    for (const { name, key } of this.#parts.tables.values()) {
      for (const span of this.#parts.generations.spansOf(key)) yield { table: name, ...span }
    }
  }

  /** Adds rows that the WAL has under `sequence`. Sequences must be ascending. */
  append(database: string, retentionPolicy: string, batch: MeasurementBatch, sequence: bigint): void {
    const { current } = this.#parts.generations
    assert(sequence >= current.lastSequence, 'rows come in the order of the WAL')
    let table = this.#lastWritten.get(batch.measurement)
    if (table?.name.database !== database || table.name.retentionPolicy !== retentionPolicy) {
      table = this.#openTable({ database, retentionPolicy, measurement: batch.measurement })
      this.#lastWritten.set(batch.measurement, table)
    }
    current.append(table.key, table.newest, batch, sequence)
  }

  /** Ends writes to the current memtable, which then waits to be flushed. Returns false when it is empty. */
  freeze(): boolean {
    return this.#parts.generations.freeze()
  }

  /** Restarts the age of an empty memtable. */
  renewEmpty(): void {
    this.#parts.generations.renewEmpty()
  }

  /** Until `work` ends, flushes and merges do not rest for queries. */
  awaiting<T>(work: Promise<T>): Promise<T> {
    this.#awaitedCount++
    return work.finally(() => this.#awaitedCount--)
  }

  /** Writes the oldest frozen memtable to files. Returns null when there is none. */
  async flushOldest(): Promise<FlushResult | null> {
    const memtable = this.#parts.generations.oldestFrozen
    return memtable === undefined ? null : await flushMemtable(this.#parts, memtable)
  }

  /**
   * Writes the frozen memtables to files, without the tables' parts for which `isLeftOut` is true. These are gone with their memtables.
   * `written`: the flush of the oldest one, if it is not registered yet. Returns it with the others.
   */
  async flushWithout(isLeftOut: (rows: RowsOfTable) => boolean, written: FlushResult | null): Promise<FlushResult[]> {
    const flushes = written === null ? [] : [written]
    for (const memtable of this.#parts.generations.frozen.slice(flushes.length)) {
      const unregistered = flushes.flatMap(({ added }) => added)
      flushes.push(await flushMemtable(this.#parts, memtable, isLeftOut, unregistered))
    }
    return flushes
  }

  /** See `FilesWriter.writeAfter`. */
  writeAfter(prepare: Preparation): void {
    this.#parts.filesWriter.writeAfter(prepare)
  }

  /** See `FilesWriter.stop`. */
  stopWriting(kind: WriteKind): void {
    this.#parts.filesWriter.stop(kind)
  }

  /** See `mergeNext`. */
  compactOnce(
    isAtRest: IsShardGroupAtRest,
    isWanted?: (merge: ShardGroupMerge) => boolean,
  ): Promise<MergeChange | null> {
    return mergeNext(this.#parts, isAtRest, isWanted)
  }

  /** Returns the next merge of each shard group that needs one. */
  plannedMerges(isAtRest: IsShardGroupAtRest): Iterable<ShardGroupMerge> {
    return plannedMerges(this.#parts, isAtRest)
  }

  compactionLimitsOf(table: TableState): CompactionLimits {
    return limitsOf(this.#parts.options, table)
  }

  /** Returns the files of each table and shard group. */
  shardGroupFiles(): Iterable<ShardGroupFiles> {
    return shardGroupsOf(this.#parts.tables)
  }

  /** Removes tables, and returns their files. */
  drop(isDropped: (table: TableName) => boolean): FileRemoval {
    const dropped = [...this.#parts.tables.values()].filter(({ name }) => isDropped(name))
    for (const table of dropped) {
      this.#forgetTable(table)
      this.#parts.generations.drop(table.key)
    }
    const tombstones = dropped
      .flatMap((table) => table.tombstones)
      .map((tombstone): TombstoneChange => ({ kind: 'remove-tombstone', tombstone }))
    return this.#removal(
      dropped.flatMap(({ files }) => files),
      tombstones,
    )
  }

  /** Forgets the database's tables that have no rows. No other change of the set of files may be under way. */
  forgetEmptyTables(database: string): void {
    const { tables, generations } = this.#parts
    for (const table of tables.values()) {
      const { name, key, files, tombstones } = table
      const isEmpty = files.length === 0 && tombstones.length === 0 && generations.spansOf(key).length === 0
      if (name.database === database && isEmpty) this.#forgetTable(table)
    }
  }

  /**
   * Hides stored rows from the next read on. Memtable parts and files in which no row remains are removed at once. The
   * registry must record the change before anything else changes files.
   */
  hide(rows: RowsToHide): FileRemoval {
    const removed: FileEntry[] = []
    const changes: TombstoneChange[] = []
    for (const table of this.#parts.tables.values()) {
      if (!rows.isMeant(table.name)) continue
      const { range, seriesIds } = rows
      const tombstone: Tombstone = { id: this.#nextTombstoneId++, table: table.name, range, seriesIds }
      this.#parts.generations.hide(table.key, tombstone)
      const touched = table.files.filter((file) => touchesSpan(tombstone, file))
      const covered = touched.filter((file) => tombstone.seriesIds === null && coversSpan(tombstone, file))
      table.replaceFiles(covered, [])
      pushAll(changes, table.dropTombstones(covered))
      pushAll(removed, covered)
      const fileIds = new Set(touched.filter((file) => !covered.includes(file)).map(({ id }) => id))
      if (fileIds.size > 0) pushAll(changes, table.addTombstone({ ...tombstone, fileIds }))
    }
    return this.#removal(removed, changes)
  }

  /**
   * Removes files whose rows are lost, and their tombstones. The registry must record the change before anything else
   * changes files.
   */
  giveUp(isMeant: (file: FileEntry) => boolean): FileRemoval {
    const removed: FileEntry[] = []
    const changes: TombstoneChange[] = []
    for (const table of this.#parts.tables.values()) {
      const given = table.files.filter(isMeant)
      if (given.length === 0) continue
      table.replaceFiles(given, [])
      pushAll(changes, table.dropTombstones(given))
      pushAll(removed, given)
    }
    return this.#removal(removed, changes)
  }

  /** See `copyBucket`. */
  copyBucket(copy: BucketCopy): Promise<readonly FileEntry[]> {
    return copyBucket(this.#parts, copy)
  }

  /** Removes copies that did not become part of the table. */
  discardCopies(copies: readonly FileEntry[]): void {
    this.#parts.files.retire(copies)
  }

  /** The series with visible rows in copies: their ids, and the tags of those that `isKnown` does not know. */
  async seriesInCopies(
    copies: readonly FileEntry[],
    tombstones: readonly TombstoneEntry[],
    isKnown: (id: bigint) => boolean,
  ): Promise<{ readonly ids: ReadonlySet<bigint>; readonly unknown: readonly (readonly Tag[])[] }> {
    const { fileReader, files, options } = this.#parts
    const ids = new Set<bigint>()
    const unknown: (readonly Tag[])[] = []
    for (const file of copies) {
      const hidden = tombstones.filter(({ fileIds }) => fileIds.has(file.id))
      const source = { kind: 'file', file, path: files.pathOf(file), hidden } as const
      const fresh = new Set<bigint>()
      for (const id of await seriesInSource(fileReader, options.background, source)) {
        if (!ids.has(id) && !isKnown(id)) fresh.add(id)
        ids.add(id)
      }
      if (fresh.size === 0) continue
      for await (const tags of tagsInFile(options.background, source, fresh)) unknown.push(tags)
    }
    return { ids, unknown }
  }

  /** See `adoptFiles`. The tombstones get numbers of this node. */
  adopt(adoption: Adoption): FileChange {
    const tombstones = adoption.tombstones.map((tombstone) => ({ ...tombstone, id: this.#nextTombstoneId++ }))
    return adoptFiles(this.#parts, { ...adoption, tombstones })
  }

  /** See `moveFiles`. */
  move(moves: readonly FileMove[], isWanted: (file: FileEntry) => boolean): MoveChange {
    return moveFiles(this.#parts, moves, isWanted)
  }

  /** See `downloadFile`. */
  download(file: FileEntry, pieces: AsyncIterable<Uint8Array>): Promise<FileMove> {
    return downloadFile(this.#parts, file, pieces)
  }

  /** The file must be pinned. */
  layoutOf(file: FileEntry): Promise<FileLayout> {
    return this.#parts.fileReader.layout(file)
  }

  /** See `FileReader`. Throws when the file is merged or dropped meanwhile, because it stays on the disk until then. */
  async warm(file: FileEntry, part: WarmPart, pause: () => Promise<void>): Promise<boolean> {
    const isGone = (): boolean => !this.filesOf(file.table).includes(file)
    if (isGone()) return true
    const release = this.#parts.files.pin([file])
    const pauseWhileNeeded = async (): Promise<void> => {
      await pause()
      if (isGone()) throw new Error('the file is no longer needed')
    }
    return await this.#parts.fileReader.warm(file, part, pauseWhileNeeded).finally(release)
  }

  /** Until the hold is released, no file is removed that is in the registry now or is about to be. */
  holdFiles(): FileHold {
    return this.#parts.files.hold()
  }

  #removal(removed: readonly FileEntry[], tombstones: readonly TombstoneChange[]): FileRemoval {
    return { removed, tombstones, finish: () => this.#parts.files.retire(removed) }
  }

  #openTable(name: TableName): TableState {
    const key = tableKey(name)
    let table = this.#parts.tables.get(key)
    if (table === undefined) {
      table = new TableState(name, key, [])
      this.#parts.tables.set(key, table)
    }
    return table
  }

  #forgetTable({ key, name }: TableState): void {
    this.#parts.tables.delete(key)
    this.#lastWritten.delete(name.measurement)
  }

  #makeParts(options: StorageOptions, firstFileId: number): StorageParts {
    const { dataDir, duckdb, log, monotonicMs, seriesTableOf, fileFaults, isMember, onRemoved } = options
    const files = new StoredFiles({
      dataDir,
      monotonicMs,
      faults: fileFaults,
      isMember,
      onRemoved,
      log,
      forget: (file) => this.#cache.forget(file),
      cold: options.cold,
    })
    let tableNumber = 0
    const nextTableName = (): string => `${OWN_TABLE_PREFIX}${tableNumber++}`
    const { ofReads: pause, ofBackground } = makePauses(
      monotonicMs,
      () => this.#awaitedCount > 0 || this.frozenCount > 1,
    )
    const fileReader = new FileReader(this.#cache, { duckdb, files, pause })
    const logFault = (action: string, error: unknown): void =>
      log.error(`could not ${action}`, { error: error instanceof Error ? error.message : String(error) })
    return {
      options,
      tables: new Map(),
      generations: new Generations({ duckdb, monotonicMs, seriesTableOf, nextTableName, pause, logFault }),
      files,
      fileReader,
      filesWriter: new FilesWriter({
        pathOf: (file) => files.pathOf(file),
        pause: ofBackground,
        isFlushBehind: () => this.#parts.generations.isCatchingUp,
        monotonicMs,
        firstFileId,
        threadBytesMin: options.threadBytesMin,
        mergeBytesMax: options.mergeBytesMax,
        compression: options.compression,
      }),
      nextTableName,
      pause,
    }
  }
}

/** Returns an id that no file has had. Removed files count too, because a tombstone may still refer to them. */
function firstFreeId(files: readonly FileEntry[], tombstones: readonly TombstoneEntry[]): number {
  let free = 1
  for (const { id } of files) free = Math.max(free, id + 1)
  for (const { fileIds } of tombstones) for (const id of fileIds) free = Math.max(free, id + 1)
  return free
}
