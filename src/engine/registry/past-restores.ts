/** Reads and writes the list of restores in the stored metadata. There, all nodes of a cluster have the same. */

import { bytesText } from '../domain/collections/bytes-text.js'
import type { PastRestore } from '../domain/past-restore.js'
import { parseJson, printJson } from './json-with-bigint.js'
import type { RegistryEntry } from './registry.js'

interface StoredMeta {
  readonly databases: ReadonlyMap<string, unknown>
  readonly users: ReadonlyMap<string, unknown>
  readonly restores?: readonly PastRestore[]
}

/** The restores in this entry, oldest first; null for any other kind of entry. */
export function pastRestoresOf({ key, value }: RegistryEntry): readonly PastRestore[] | null {
  return bytesText(key) === 'meta' ? ((parseJson(bytesText(value)) as StoredMeta).restores ?? []) : null
}

/** Replaces the list of restores. A database without any metadata gets some. */
export async function* withPastRestores(
  entries: AsyncIterable<RegistryEntry>,
  restores: readonly PastRestore[],
): AsyncGenerator<RegistryEntry> {
  const print = (meta: StoredMeta): Uint8Array => Buffer.from(printJson({ ...meta, restores }))
  let isWritten = false
  for await (const entry of entries) {
    const isMeta = bytesText(entry.key) === 'meta'
    isWritten ||= isMeta
    yield isMeta ? { key: entry.key, value: print(parseJson(bytesText(entry.value)) as StoredMeta) } : entry
  }
  if (!isWritten) yield { key: Buffer.from('meta'), value: print({ databases: new Map(), users: new Map() }) }
}
