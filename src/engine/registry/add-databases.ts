/**
 * Adds databases and policies to an older registry, from a later one. A replay of newer WAL records over the older
 * registry needs them.
 */

import { bytesText } from '../domain/collections/bytes-text.js'
import { parseJson, printJson } from './json-with-bigint.js'
import type { RegistryEntry } from './registry.js'

/** A database as the registry stores it. */
export interface StoredDatabase {
  readonly name: string
  readonly retentionPolicies: readonly { readonly name: string }[]
  readonly defaultRetentionPolicy: string
  readonly hasCopies?: true
}

interface StoredMeta {
  readonly databases: ReadonlyMap<string, StoredDatabase>
}

/** The databases in this entry; null for any other kind of entry. */
export function storedDatabasesOf({ key, value }: RegistryEntry): ReadonlyMap<string, StoredDatabase> | null {
  return bytesText(key) === 'meta' ? (parseJson(bytesText(value)) as StoredMeta).databases : null
}

/** Adds missing databases. In an existing database it adds only the missing policies. */
export async function* addDatabases(
  entries: AsyncIterable<RegistryEntry>,
  added: readonly StoredDatabase[],
): AsyncGenerator<RegistryEntry> {
  for await (const entry of entries) {
    if (added.length === 0 || bytesText(entry.key) !== 'meta') yield entry
    else {
      const meta = parseJson(bytesText(entry.value)) as StoredMeta
      const databases = new Map(meta.databases)
      for (const database of added) databases.set(database.name, join(databases.get(database.name), database))
      yield { key: entry.key, value: Buffer.from(printJson({ ...meta, databases })) }
    }
  }
}

function join(existing: StoredDatabase | undefined, added: StoredDatabase): StoredDatabase {
  if (existing === undefined) return added
  const names = new Set(existing.retentionPolicies.map(({ name }) => name))
  const policies = added.retentionPolicies.filter(({ name }) => !names.has(name))
  return { ...existing, retentionPolicies: [...existing.retentionPolicies, ...policies] }
}
