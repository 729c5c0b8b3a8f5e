/**
 * The state of one table that outlives its memtables: its files, their tombstones, and the newest time of each series.
 */

import { bySequence } from '../compaction/plan-compaction.js'
import { groupBy } from '../domain/collections/group-by.js'
import type { TableName } from '../domain/table-name.js'
import { TIMESTAMP_NS_MIN } from '../domain/time-range.js'
import { subsumes } from '../domain/tombstone.js'
import { NewestTimes } from '../memtable/newest-times.js'
import type { FileEntry } from '../registry/file-entry.js'
import type { TombstoneChange, TombstoneEntry } from '../registry/tombstone-entry.js'
import { type TableTotals, totalsOf } from './table-totals.js'
import { moveTombstones } from './write/move-tombstones.js'

const NO_TOMBSTONES: readonly TombstoneEntry[] = []

type FilesByShardGroup = Iterable<readonly [bucketStartNs: bigint, files: readonly FileEntry[]]>

export function filesByShardGroup(files: readonly FileEntry[]): FilesByShardGroup {
  return groupBy(files, (file) => file.bucketStartNs)
}

export class TableState {
  readonly name: TableName
  readonly key: string
  readonly newest: NewestTimes
  /** Oldest first. The array is replaced, never changed, so that a running query keeps the one that it saw. */
  files: readonly FileEntry[]
  #tombstones: readonly TombstoneEntry[] = NO_TOMBSTONES
  #byFile = new Map<number, readonly TombstoneEntry[]>()
  /** What has been computed from `files`. */
  #derived: { readonly files: readonly FileEntry[]; totals?: TableTotals; crowded?: FilesByShardGroup }

  constructor(
    name: TableName,
    key: string,
    files: readonly FileEntry[],
    tombstones: readonly TombstoneEntry[] = NO_TOMBSTONES,
  ) {
    this.name = name
    this.key = key
    this.files = [...files].sort(bySequence)
    this.#derived = { files: this.files }
    const newestNs = files.reduce((max, { maxNs }) => (maxNs > max ? maxNs : max), TIMESTAMP_NS_MIN - 1n)
    this.newest = new NewestTimes(newestNs)
    this.tombstones = tombstones
  }

  get totals(): TableTotals {
    return (this.#current.totals ??= totalsOf(this.files))
  }

  /** The shard groups with more than one file. */
  get crowdedShardGroups(): FilesByShardGroup {
    return (this.#current.crowded ??= [...filesByShardGroup(this.files)].filter(([, files]) => files.length > 1))
  }

  get #current() {
    if (this.#derived.files !== this.files) this.#derived = { files: this.files }
    return this.#derived
  }

  get tombstones(): readonly TombstoneEntry[] {
    return this.#tombstones
  }

  set tombstones(tombstones: readonly TombstoneEntry[]) {
    this.#tombstones = tombstones
    this.#byFile = new Map()
    for (const tombstone of tombstones) {
      for (const id of tombstone.fileIds) this.#byFile.set(id, [...(this.#byFile.get(id) ?? []), tombstone])
    }
  }

  /** Returns the tombstones of a file. The array stays the same until something changes. */
  hiddenIn(fileId: number): readonly TombstoneEntry[] {
    return this.#byFile.get(fileId) ?? NO_TOMBSTONES
  }

  /** Adds tombstones. They replace those with the same id. */
  putTombstones(tombstones: readonly TombstoneEntry[]): void {
    const ids = new Set(tombstones.map(({ id }) => id))
    this.tombstones = [...this.#tombstones.filter(({ id }) => !ids.has(id)), ...tombstones]
  }

  /** Adds a tombstone, and removes those that it makes superfluous. Returns the changes for the registry. */
  addTombstone(tombstone: TombstoneEntry): readonly TombstoneChange[] {
    const superfluous = this.#tombstones.filter((earlier) => subsumes(tombstone, earlier))
    // Includes files that are missing now, because they may come back.
    const fileIds = new Set([...tombstone.fileIds, ...superfluous.flatMap((earlier) => [...earlier.fileIds])])
    const entry = { ...tombstone, fileIds }
    this.tombstones = [...this.#tombstones.filter((earlier) => !superfluous.includes(earlier)), entry]
    return [
      ...superfluous.map((earlier): TombstoneChange => ({ kind: 'remove-tombstone', tombstone: earlier })),
      { kind: 'put-tombstone', tombstone: entry },
    ]
  }

  /** Removes tombstones from files that are gone. Returns the changes for the registry. */
  dropTombstones(removed: readonly FileEntry[]): readonly TombstoneChange[] {
    const moved = moveTombstones(this.#tombstones, new Set(removed.map(({ id }) => id)), () => [])
    if (moved.changes.length > 0) this.tombstones = moved.tombstones
    return moved.changes
  }

  replaceFiles(removed: readonly FileEntry[], added: readonly FileEntry[]): void {
    const gone = new Set(removed)
    this.files = [...this.files.filter((file) => !gone.has(file)), ...added].sort(bySequence)
  }
}
