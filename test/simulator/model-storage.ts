/**
 * The rows of a simulated engine: memtables and files as plain lists of values, each with its stamp. What is decided about files
 * (which ones to merge, what a delete hides, what a copy replaces) is the engine's own code.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { HyperbyteError } from '../../src/engine/domain/errors.js'
import { columnSlices } from '../../src/engine/domain/points/column-slices.js'
import type { ColumnBatch } from '../../src/engine/domain/points/point-columns.js'
import type { TableName } from '../../src/engine/domain/table-name.js'
import { tableKey } from '../../src/engine/domain/table-name.js'
import { isInside } from '../../src/engine/domain/time-range.js'
import { hidesSeries, touchesSpan } from '../../src/engine/domain/tombstone.js'
import { isStampField, isValid } from '../../src/engine/index.js'
import { decodeSeriesKey } from '../../src/engine/metadata/series/series-key.js'
import type { FileEntry } from '../../src/engine/registry/file-entry.js'
import type { TombstoneChange, TombstoneEntry } from '../../src/engine/registry/tombstone-entry.js'
import type { EngineState } from '../../src/engine/state/engine-state.js'
import type { Storage } from '../../src/engine/storage/storage.js'
import type { StorageParts } from '../../src/engine/storage/storage-parts.js'
import { TableState } from '../../src/engine/storage/table-state.js'
import { adoptFiles } from '../../src/engine/storage/write/adopt-files.js'
import {
  type MergeChange,
  mergeChange,
  plannedMerges,
  shardGroupsOf,
} from '../../src/engine/storage/write/merge-shard-group.js'
import type { ModelDisk } from './model-disk.js'
import { modelScanner } from './model-scanner.js'
import { newestValues, placeOf, type StampedValue } from './newest-values.js'

export const FILE_DAMAGED = 'does not match its checksum'

/** A repair then finds the length of its pieces by trying. */
const NO_COUNTS = { memoryRowCount: 0, fileCount: 0, rowGroupCount: 0, fileRowCount: 0, fileByteCount: 0 }

export interface ModelFile extends FileEntry {
  readonly values: readonly StampedValue[]
}

interface ModelMemtable {
  readonly createdMs: number
  lastSequence: bigint
  readonly tables: Map<string, StampedValue[]>
}

export interface ModelStorageOptions {
  readonly state: EngineState
  readonly disk: ModelDisk
  readonly files: readonly ModelFile[]
  readonly tombstones: readonly TombstoneEntry[]
  /** Returns a text that no file had before, on any node. */
  readonly nextHash: () => string
  /** How long it takes to write a file. */
  readonly writeMs: number
  /** What a merge makes of the values of its files. */
  readonly merge: (values: readonly StampedValue[]) => readonly StampedValue[]
  /** Whether copies come with what deletes have hidden in them. */
  readonly isCopyWhole: boolean
}

type StoragePart = Pick<
  Storage,
  | 'append'
  | 'freeze'
  | 'awaiting'
  | 'renewEmpty'
  | 'frozenCount'
  | 'memoryByteCount'
  | 'memoryRowCount'
  | 'flushOldest'
  | 'compactOnce'
  | 'hide'
  | 'drop'
  | 'tables'
  | 'shardGroupFiles'
  | 'spansInMemory'
  | 'filesOf'
  | 'holdFiles'
  | 'copyBucket'
  | 'discardCopies'
  | 'seriesInCopies'
  | 'adopt'
  | 'pause'
  | 'close'
>

export class ModelStorage implements StoragePart {
  /** No file is cold. */
  readonly files = { cold: null }
  readonly memoryByteCount = 0
  readonly #options: ModelStorageOptions
  readonly #tables = new Map<string, TableState>()
  readonly #parts: StorageParts
  #current: ModelMemtable
  #frozen: ModelMemtable[] = []
  #nextFileId: number
  #nextTombstoneId: number

  constructor(options: ModelStorageOptions) {
    const { state, files, tombstones } = options
    this.#options = options
    for (const { table } of files) this.#open(table)
    for (const table of this.#tables.values()) {
      const isOfTable = (each: { readonly table: TableName }): boolean => tableKey(each.table) === table.key
      table.replaceFiles([], files.filter(isOfTable))
      table.putTombstones(tombstones.filter(isOfTable))
    }
    this.#nextFileId =
      1 + Math.max(0, ...files.map(({ id }) => id), ...tombstones.flatMap(({ fileIds }) => [...fileIds]))
    for (const id of options.disk.damagedIds) if (id >= this.#nextFileId) options.disk.damagedIds.delete(id)
    this.#nextTombstoneId = 1 + Math.max(0, ...tombstones.map(({ id }) => id))
    // What the engine's code needs of them when there are no files on a disk, and no DuckDB.
    this.#parts = {
      tables: this.#tables,
      files: { retire: (gone: readonly FileEntry[]) => this.#retire(gone) },
      generations: { markLate: () => {} },
      options: { seriesCountOf: () => 0, nowMs: state.nowMs, fileFaults: state.fileDamages },
    } as unknown as StorageParts
    this.#current = this.#begin()
  }

  // Memory.

  get current(): Storage['current'] {
    const { createdMs, lastSequence } = this.#current
    const rowCount = countOf(this.#current)
    return { createdMs, lastSequence, rowCount, byteCount: rowCount, hiddenCount: 0 } as Storage['current']
  }

  get frozenCount(): number {
    return this.#frozen.length
  }

  get memoryRowCount(): number {
    return [...this.#frozen, this.#current].reduce((sum, memtable) => sum + countOf(memtable), 0)
  }

  append(...[database, retentionPolicy, batch, sequence]: Parameters<Storage['append']>): void {
    for (const slice of columnSlices(batch)) this.#appendSlice(database, retentionPolicy, slice, sequence)
  }

  #appendSlice(database: string, retentionPolicy: string, batch: ColumnBatch, sequence: bigint): void {
    const { measurement, rowCount, series, timestamps, fields } = batch
    const table = this.#open({ database, retentionPolicy, measurement })
    const { seriesTable } = this.#options.state.runtime(database)
    const stamps = fields.find(isStampField)!.values
    const values = this.#current.tables.get(table.key) ?? []
    this.#current.tables.set(table.key, values)
    this.#current.lastSequence = sequence
    for (let row = 0; row < rowCount; row++) {
      const key = Buffer.from(seriesTable.keyOf(series[row])).toString()
      const [seriesId, timeNs] = [seriesTable.idOf(series[row]), timestamps[row]]
      for (const field of fields) {
        if (isStampField(field) || !isValid(field.validity, row)) continue
        const stamp = stamps[row] as bigint
        values.push({ series: key, seriesId, timeNs, field: field.name, value: String(field.values[row]), stamp })
      }
    }
  }

  freeze(): boolean {
    if (countOf(this.#current) === 0) return false
    this.#frozen.push(this.#current)
    this.#current = this.#begin()
    return true
  }

  renewEmpty(): void {
    this.#current = this.#begin()
  }

  #begin(): ModelMemtable {
    return { createdMs: this.#options.state.options.monotonicMs(), lastSequence: 0n, tables: new Map() }
  }

  // Files.

  async #writeFile(): Promise<void> {
    await sleep(this.#options.writeMs)
    this.#options.disk.checkRoom()
  }

  /** Returns false for a damaged file, and reports it. */
  verify(file: FileEntry): boolean {
    const { disk, state } = this.#options
    if (!disk.damagedIds.has(file.id)) return true
    state.fileDamages.found(file, { kind: 'damaged-file', text: `file ${file.id} ${FILE_DAMAGED}` })
    return false
  }

  #retire(files: readonly FileEntry[]): void {
    const { fileDamages } = this.#options.state
    for (const file of files) if (fileDamages.isFaulty(file)) fileDamages.over(file)
  }

  async flushOldest(): ReturnType<Storage['flushOldest']> {
    const memtable = this.#frozen.at(0)
    if (memtable === undefined) return null
    await this.#writeFile()
    let added: readonly ModelFile[] = []
    return {
      get added() {
        return added
      },
      removed: [],
      tables: [...memtable.tables.keys()],
      flushedSequence: memtable.lastSequence,
      begin: () => {
        added = [...memtable.tables].flatMap(([key, values]) => this.#filesWith(key, values, memtable.lastSequence))
        return []
      },
      undo: () => [],
      finish: () => {
        this.#frozen.shift()
        // A drop that came meanwhile has taken the table out of the memtable.
        const isAlive = ({ table }: ModelFile): boolean => memtable.tables.has(tableKey(table))
        for (const file of added.filter(isAlive)) this.#open(file.table).replaceFiles([], [file])
        return added.filter((file) => !isAlive(file))
      },
    }
  }

  /** One for each shard group. */
  #filesWith(key: string, values: readonly StampedValue[], sequence: bigint): ModelFile[] {
    const table = this.#tables.get(key)
    if (table === undefined || values.length === 0) return []
    const { database, retentionPolicy } = table.name
    const groups = this.#options.state.shardGroups.ofPolicy(database, retentionPolicy)
    return groups.flatMap((group) => {
      const inside = values.filter(({ timeNs }) => isInside(group, timeNs))
      const place = { table: table.name, bucketStartNs: group.startNs, level: 0, sequence }
      return inside.length === 0 ? [] : this.#file(place, newestValues(inside))
    })
  }

  #file(
    place: Pick<FileEntry, 'table' | 'bucketStartNs' | 'level'> & { readonly sequence: bigint },
    values: readonly StampedValue[],
  ): ModelFile {
    const { table, bucketStartNs, level, sequence } = place
    const times = values.map(({ timeNs }) => timeNs)
    const id = this.#nextFileId++
    return {
      table,
      bucketStartNs,
      level,
      id,
      path: String(id),
      sha256: this.#options.nextHash(),
      values,
      rowCount: values.length,
      byteCount: values.length,
      minNs: times.reduce((min, timeNs) => (timeNs < min ? timeNs : min)),
      maxNs: times.reduce((max, timeNs) => (timeNs > max ? timeNs : max)),
      minSequence: sequence,
      maxSequence: sequence,
      origin: 0,
      late: null,
      columns: [],
    }
  }

  async compactOnce(...[isAtRest]: Parameters<Storage['compactOnce']>): Promise<MergeChange | null> {
    for (const merge of plannedMerges(this.#parts, isAtRest)) {
      const { table, plan } = merge
      const { tombstones } = table
      const [{ bucketStartNs }] = plan
      const { level, maxSequence: sequence } = plan[plan.length - 1]
      if (!plan.every((file) => this.verify(file))) return null
      const visible = plan.flatMap((file) => visibleIn(table, file as ModelFile))
      await this.#writeFile()
      const place = { table: table.name, bucketStartNs, level: level + 1, sequence }
      const merged = visible.length === 0 ? null : this.#file(place, this.#options.merge(visible))
      return { merge, change: mergeChange(this.#parts, table, plan, merged, tombstones) }
    }
    return null
  }

  hide({ range, seriesIds, isMeant }: Parameters<Storage['hide']>[0]): ReturnType<Storage['hide']> {
    const changes: TombstoneChange[] = []
    for (const table of this.#tables.values()) {
      if (!isMeant(table.name)) continue
      const tombstone = { id: this.#nextTombstoneId++, table: table.name, range, seriesIds }
      const isLeft = ({ seriesId, timeNs }: StampedValue): boolean =>
        !hidesSeries(tombstone, seriesId) || !isInside(range, timeNs)
      for (const { tables } of [...this.#frozen, this.#current]) {
        const values = tables.get(table.key)
        if (values !== undefined) tables.set(table.key, values.filter(isLeft))
      }
      const fileIds = new Set(table.files.filter((file) => touchesSpan(tombstone, file)).map(({ id }) => id))
      if (fileIds.size > 0) changes.push(...table.addTombstone({ ...tombstone, fileIds }))
    }
    return { removed: [], tombstones: changes, finish: () => {} }
  }

  drop(isDropped: (table: TableName) => boolean): ReturnType<Storage['drop']> {
    const dropped = [...this.#tables.values()].filter(({ name }) => isDropped(name))
    for (const { key } of dropped) {
      this.#tables.delete(key)
      for (const { tables } of [...this.#frozen, this.#current]) tables.delete(key)
    }
    const removed = dropped.flatMap(({ files }) => files)
    const tombstones = dropped.flatMap((table) =>
      table.tombstones.map((tombstone): TombstoneChange => ({ kind: 'remove-tombstone', tombstone })),
    )
    return { removed, tombstones, finish: () => this.#retire(removed) }
  }

  tables(): ReturnType<Storage['tables']> {
    return this.#tables.values()
  }

  shardGroupFiles(): ReturnType<Storage['shardGroupFiles']> {
    return shardGroupsOf(this.#tables)
  }

  *spansInMemory(): ReturnType<Storage['spansInMemory']> {
    for (const { name: table } of this.#tables.values()) {
      for (const { timeNs } of this.#inMemory(table)) yield { table, minNs: timeNs, maxNs: timeNs }
    }
  }

  filesOf(table: TableName): readonly FileEntry[] {
    return this.#tables.get(tableKey(table))?.files ?? []
  }

  #open(name: TableName): TableState {
    const key = tableKey(name)
    const table = this.#tables.get(key) ?? new TableState(name, key, [])
    this.#tables.set(key, table)
    return table
  }

  // Copies of other nodes' files. Their values come with their entries.

  holdFiles(): ReturnType<Storage['holdFiles']> {
    return { keepOnly: () => {}, read: () => null, release: () => {} }
  }

  async copyBucket({ files, announce }: Parameters<Storage['copyBucket']>[0]): Promise<readonly FileEntry[]> {
    const copies = files.map((file) => ({ ...file, id: this.#nextFileId++ }))
    await announce(copies)
    await this.#writeFile()
    return copies
  }

  discardCopies(): void {}

  async seriesInCopies(
    ...[copies, tombstones, isKnown]: Parameters<Storage['seriesInCopies']>
  ): ReturnType<Storage['seriesInCopies']> {
    const hiddenIn = (id: number) => tombstones.filter(({ fileIds }) => fileIds.has(id))
    const values = (copies as readonly ModelFile[]).flatMap((file) =>
      file.values.filter((value) => !isHidden(value, hiddenIn(file.id))),
    )
    const unknown = new Map(values.filter(({ seriesId }) => !isKnown(seriesId)).map(({ series }) => [series, series]))
    return {
      ids: new Set(values.map(({ seriesId }) => seriesId)),
      unknown: [...unknown.keys()].map((key) => decodeSeriesKey(Buffer.from(key)).tags),
    }
  }

  adopt(adoption: Parameters<Storage['adopt']>[0]): ReturnType<Storage['adopt']> {
    const copied = this.#options.isCopyWhole ? adoption.tombstones : []
    const tombstones = copied.map((tombstone) => ({ ...tombstone, id: this.#nextTombstoneId++ }))
    return adoptFiles(this.#parts, { ...adoption, tombstones })
  }

  // Reads.

  /** What a query of everything returns. */
  newest(): StampedValue[] {
    return newestValues([...this.#tables.values()].flatMap((table) => this.#valuesOf(table)))
  }

  #valuesOf(table: TableState): StampedValue[] {
    const inFiles = table.files.flatMap((file) => visibleIn(table, file as ModelFile))
    return [...inFiles, ...this.#inMemory(table.name)]
  }

  #inMemory(table: TableName): StampedValue[] {
    return [...this.#frozen, this.#current].flatMap(({ tables }) => tables.get(tableKey(table)) ?? [])
  }

  /** Scans. Also what deletes ask, to forget series and types without rows, and what nodes compare. */
  get reader(): Storage['reader'] {
    const inFiles = (name: TableName): StampedValue[] => {
      const table = this.#tables.get(tableKey(name))
      return table === undefined ? [] : table.files.flatMap((file) => visibleIn(table, file as ModelFile))
    }
    const reader: Pick<
      Storage['reader'],
      | 'scan'
      | 'aggregate'
      | 'sourceCounts'
      | 'seriesInMemory'
      | 'seriesInFiles'
      | 'hasRowsInMemory'
      | 'hasRowsInFiles'
      | 'digest'
    > = {
      ...modelScanner(this.#options.state, (table) => newestValues([...inFiles(table), ...this.#inMemory(table)])),
      sourceCounts: () => NO_COUNTS,
      seriesInMemory: (tables) => {
        const ids = new Set(tables.flatMap((table) => this.#inMemory(table)).map(({ seriesId }) => seriesId))
        return (_, id) => ids.has(id)
      },
      seriesInFiles: async (table, ids) =>
        new Set(inFiles(table).flatMap(({ seriesId }) => (ids.has(seriesId) ? seriesId : []))),
      hasRowsInMemory: (table, range) => this.#inMemory(table).some(({ timeNs }) => isInside(range, timeNs)),
      hasRowsInFiles: async () => true,
      digest: async (table, range) => {
        const isWhole = this.filesOf(table).every((file) => this.verify(file))
        if (!isWhole) throw new HyperbyteError('corrupt', `a file ${FILE_DAMAGED}`)
        const values = newestValues(inFiles(table).filter(({ timeNs }) => isInside(range, timeNs)))
        const texts = values.map((value) => `${placeOf(value)}=${value.value}`)
        return values.length === 0 ? '' : `${values.length} ${texts.sort().join()}`
      },
    }
    return reader as Storage['reader']
  }

  readonly pause = async (): Promise<void> => {}

  awaiting<T>(work: Promise<T>): Promise<T> {
    return work
  }

  async close(): Promise<void> {}
}

function countOf({ tables }: ModelMemtable): number {
  return [...tables.values()].reduce((sum, values) => sum + values.length, 0)
}

function visibleIn(table: TableState, { id, values }: ModelFile): StampedValue[] {
  const hidden = table.hiddenIn(id)
  return hidden.length === 0 ? [...values] : values.filter((value) => !isHidden(value, hidden))
}

function isHidden({ seriesId, timeNs }: StampedValue, tombstones: readonly TombstoneEntry[]): boolean {
  return tombstones.some((tombstone) => hidesSeries(tombstone, seriesId) && isInside(tombstone.range, timeNs))
}
