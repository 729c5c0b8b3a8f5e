/** Takes all that refers to a bucket out of a registry's entries, or puts it in. A backup has none of it, so it restores alone. */

import { bytesText } from '../domain/collections/bytes-text.js'
import { type Feature, FORMAT_WITH_FEATURES, formatOf } from './directory-format.js'
import type { FileEntry } from './file-entry.js'
import { printJson } from './json-with-bigint.js'
import { fileEntryOf, type RegistryEntry } from './registry-entry.js'

type Entries = AsyncIterable<RegistryEntry>

const OF_TIERING = ['tier', 'garbage', 'digest']

/** The entry as it is on a node that has the file on its disk. */
export function asLocal({ cold: _, ...file }: FileEntry): FileEntry {
  return file
}

/** Also drops the feature `segments`, because a backup has records and no WAL. Entries are sorted by key, so `features` comes before `format`. */
export async function* withoutTier(entries: Entries): AsyncGenerator<RegistryEntry> {
  let format: string | null = null
  for await (const entry of entries) {
    const kind = kindOf(entry)
    if (kind === 'features') {
      const features = bytesText(entry.value)
        .split(',')
        .filter((name) => name !== 'cold' && name !== 'segments') as Feature[]
      format = formatOf(features)
      if (format === FORMAT_WITH_FEATURES) yield withText(entry, features.join(','))
    } else if (kind === 'format') yield format === null ? entry : withText(entry, format)
    else if (kind === 'file') {
      const file = fileEntryOf(entry)!
      yield file.cold === undefined ? entry : withText(entry, printJson(asLocal(file)))
    } else if (!OF_TIERING.includes(kind)) yield entry
  }
}

/** `moved`: the entries of a registry with some of the same files, which has uploaded them. */
export async function* withTierOf(entries: Entries, moved: Entries): AsyncGenerator<RegistryEntry> {
  const taken = new Map<string, RegistryEntry>()
  for await (const entry of moved) {
    const isTaken = ['format', 'features', ...OF_TIERING].includes(kindOf(entry)) || fileEntryOf(entry)?.cold
    if (isTaken) taken.set(bytesText(entry.key), entry)
  }
  for await (const entry of entries) if (!taken.has(bytesText(entry.key))) yield entry
  yield* taken.values()
}

export async function* withoutFiles(entries: Entries): AsyncGenerator<RegistryEntry> {
  for await (const entry of entries)
    if (!['file', 'tombstone', 'removed', 'damage'].includes(kindOf(entry))) yield entry
}

function kindOf({ key }: RegistryEntry): string {
  const end = key.indexOf(0)
  return bytesText(end < 0 ? key : key.subarray(0, end))
}

function withText({ key }: RegistryEntry, text: string): RegistryEntry {
  return { key, value: Buffer.from(text) }
}
