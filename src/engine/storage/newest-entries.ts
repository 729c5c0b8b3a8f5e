/** Keeps decoded pieces of the newest files, up to a limit of bytes. A piece of a newer file displaces those of the oldest one. */

import type { FileEntry } from '../registry/file-entry.js'

export interface CacheEntry {
  readonly byteCount: number
}

export type CachedFile = Pick<FileEntry, 'id' | 'maxNs'>

/** The key and the objects around an entry's arrays. Many entries have little else. */
export const ENTRY_BYTES = 512

export class NewestEntries<T extends CacheEntry> {
  readonly #byteCountMax: number
  readonly #entries = new Map<string, T>()
  /** Newest first. Each has a key. */
  readonly #files: (CachedFile & { readonly keys: string[] })[] = []
  #byteCount = 0

  constructor(byteCountMax: number) {
    this.#byteCountMax = byteCountMax
  }

  get byteCount(): number {
    return this.#byteCount
  }

  get(key: string): T | undefined {
    return this.#entries.get(key)
  }

  /** Returns false when only the same or newer files could make room. The key must be new. */
  put(file: CachedFile, key: string, entry: T): boolean {
    const byteCount = entry.byteCount + ENTRY_BYTES
    if (byteCount > this.#byteCountMax) return false
    while (this.#byteCount + byteCount > this.#byteCountMax) {
      const { maxNs, keys } = this.#files[this.#files.length - 1]
      if (maxNs >= file.maxNs) return false
      this.#remove(keys.pop()!)
      if (keys.length === 0) this.#files.pop()
    }
    this.#keysOf(file).push(key)
    this.#entries.set(key, entry)
    this.#byteCount += byteCount
    return true
  }

  forget(file: CachedFile): void {
    const at = this.#files.findIndex(({ id }) => id === file.id)
    if (at < 0) return
    for (const key of this.#files[at].keys) this.#remove(key)
    this.#files.splice(at, 1)
  }

  #keysOf({ id, maxNs }: CachedFile): string[] {
    const known = this.#files.find((file) => file.id === id)
    if (known !== undefined) return known.keys
    const keys: string[] = []
    this.#files.splice(this.#files.findLastIndex((file) => file.maxNs >= maxNs) + 1, 0, { id, maxNs, keys })
    return keys
  }

  #remove(key: string): void {
    this.#byteCount -= this.#entries.get(key)!.byteCount + ENTRY_BYTES
    this.#entries.delete(key)
  }
}
