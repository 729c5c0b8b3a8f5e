/**
 * Puts files of another node in the place of this node's own ones, for a table in one shard group. What the other node did not have
 * yet stays: later files and memory. As it may repeat points of the new files, queries compare the stamps of both.
 */

import type { Bucket } from '../../domain/bucket.js'
import { tableKey } from '../../domain/table-name.js'
import { ALL_TIME } from '../../domain/time-range.js'
import type { FileEntry } from '../../registry/file-entry.js'
import type { TombstoneChange, TombstoneEntry } from '../../registry/tombstone-entry.js'
import type { StorageParts } from '../storage-parts.js'
import { TableState } from '../table-state.js'
import { clipSpan } from '../time-span.js'
import type { FileChange } from './file-change.js'
import { moveTombstones } from './move-tombstones.js'

export interface Adoption {
  readonly bucket: Bucket
  /** With the numbers that they have here, oldest first. */
  readonly files: readonly FileEntry[]
  /** Of these files. */
  readonly tombstones: readonly TombstoneEntry[]
  /** Whether all rows of a file are in the new files too. */
  readonly isReplaced: (file: FileEntry) => boolean
}

/** No flush may run from `begin` to `finish`. */
export function adoptFiles(parts: StorageParts, adoption: Adoption): FileChange {
  const { bucket, files, tombstones, isReplaced } = adoption
  const { tables, generations, files: stored } = parts
  const key = tableKey(bucket.table)
  let table = tables.get(key)
  let added: readonly FileEntry[] = files
  let removed: readonly FileEntry[] = []
  const begin = (): readonly TombstoneChange[] => {
    table = tables.get(key) ?? new TableState(bucket.table, key, [])
    tables.set(key, table)
    const own = table.files.filter((file) => file.bucketStartNs === bucket.bucketStartNs)
    removed = own.filter(isReplaced)
    const isAlone = removed.length === own.length
    // Behind all files, and before what is in memory.
    const sequence = own.reduce((max, { maxSequence }) => (maxSequence > max ? maxSequence : max), 0n)
    const lastOrder = own.reduce((max, { copyOrder = 0 }) => Math.max(max, copyOrder), 0)
    added = files.map((file, i) => ({
      ...file,
      copyOrder: lastOrder + 1 + i,
      minSequence: sequence,
      maxSequence: sequence,
      late: isAlone ? file.late : clipSpan(file, ALL_TIME),
    }))
    return [
      ...moveTombstones(table.tombstones, idsOf(removed), () => []).changes,
      ...tombstones.map((tombstone) => ({ kind: 'put-tombstone', tombstone }) as const),
    ]
  }
  const finish = (): readonly FileEntry[] => {
    if (table === undefined || tables.get(key) !== table) {
      // The table was dropped meanwhile.
      stored.retire(files)
      return files
    }
    table.replaceFiles(removed, added)
    table.dropTombstones(removed)
    table.putTombstones(tombstones)
    for (const { maxNs } of added) table.newest.raise(maxNs)
    generations.markLate(key, added)
    stored.retire(removed)
    return []
  }
  return {
    get added() {
      return added
    },
    get removed() {
      return removed
    },
    begin,
    undo: () => [
      ...added.map(({ id, sha256 }) => ({ kind: 'remove-file', id, sha256 }) as const),
      ...removed.map((file) => ({ kind: 'put-file', file }) as const),
      ...tombstones.map((tombstone) => ({ kind: 'remove-tombstone', tombstone }) as const),
      ...(table?.tombstones ?? []).map((tombstone) => ({ kind: 'put-tombstone', tombstone }) as const),
    ],
    finish,
  }
}

function idsOf(files: readonly FileEntry[]): ReadonlySet<number> {
  return new Set(files.map(({ id }) => id))
}
