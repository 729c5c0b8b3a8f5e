/** The registry's entries as bytes. Backups, restores and repairs of a directory read them without an open registry. */

import { bytesText } from '../domain/collections/bytes-text.js'
import type { FileEntry } from './file-entry.js'
import { parseJson } from './json-with-bigint.js'

/** These keys describe the directory's own WAL. A restored directory has another one. */
export const KEYS_OF_WAL = ['feed', 'deleted', 'redo-holds', 'redo-noted', 'redo-outbox']

/** One key and its value, as bytes. */
export interface RegistryEntry {
  readonly key: Uint8Array
  readonly value: Uint8Array
}

/** The Parquet file in this entry; null for any other kind of entry. */
export function fileEntryOf({ key, value }: RegistryEntry): FileEntry | null {
  return bytesText(key).startsWith('file\0') ? (parseJson(bytesText(value)) as FileEntry) : null
}

/** A file that a merge or a drop made superfluous. */
export interface RemovedFile {
  readonly id: number
  readonly sha256: string
}

/** The removed file in this entry; null for any other kind of entry. */
export function removedFileOf({ key, value }: RegistryEntry): RemovedFile | null {
  const [kind, id] = bytesText(key).split('\0')
  return kind === 'removed' ? { id: Number.parseInt(id, 16), sha256: bytesText(value) } : null
}
