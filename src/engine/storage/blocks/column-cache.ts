/**
 * Keeps decoded pieces of Parquet files and finished buckets, up to a limit of bytes. A key begins with the file's id and a slash.
 *
 * Up to half of the cache is warm: it has the newest files, before anybody asks for them. The rest has the pieces that queries
 * loaded. There the oldest entry goes first, but one that was used gets another round. When several queries need the same missing entry,
 * it is loaded once.
 */

import { type CachedFile, type CacheEntry, ENTRY_BYTES, NewestEntries } from './newest-entries.js'

/** `index`: where the series of a file lie, and at what times. It is small and every query needs it, so it stays for many more files. */
export type WarmPart = 'index' | 'fields'

const EVICTED_SHARE_MIN = 1 / 256

export class ColumnCache<T extends CacheEntry> {
  readonly byteCountMax: number
  readonly #warm: Record<WarmPart, NewestEntries<T>>
  /** Oldest first. */
  readonly #entries = new Map<string, { readonly entry: T; isUsed: boolean }>()
  /** The keys of `#entries`, by file id. */
  readonly #keys = new Map<number, Set<string>>()
  readonly #loading = new Map<string, Promise<T>>()
  /** Of `#entries`. */
  #byteCount = 0

  constructor(byteCountMax: number) {
    this.byteCountMax = byteCountMax
    this.#warm = { index: new NewestEntries(byteCountMax / 16), fields: new NewestEntries((byteCountMax * 7) / 16) }
  }

  get byteCount(): number {
    return this.#byteCount + this.#warmByteCount
  }

  get(key: string): T | undefined {
    const kept = this.#entries.get(key)
    if (kept === undefined) return this.#getWarm(key)
    kept.isUsed = true
    return kept.entry
  }

  /** Returns the entry. If it is missing, adds it as soon as it is loaded. */
  async load(key: string, load: () => Promise<T>): Promise<T> {
    const known = this.get(key) ?? this.#loading.get(key)
    if (known !== undefined) return known
    const loading = load()
    this.#loading.set(key, loading)
    const entry = await loading.finally(() => this.#loading.delete(key))
    this.put(key, entry)
    return entry
  }

  put(key: string, entry: T): void {
    if (this.#entries.has(key) || this.#getWarm(key) !== undefined) return
    const byteCount = entry.byteCount + ENTRY_BYTES
    if (byteCount > this.byteCountMax - this.#warmByteCount) return
    this.#byteCount += byteCount
    this.#makeRoom()
    this.#entries.set(key, { entry, isUsed: false })
    const fileId = Number.parseInt(key, 10)
    this.#keys.set(fileId, (this.#keys.get(fileId) ?? new Set<string>()).add(key))
  }

  /** As `put`, in place of an entry with this key. The new one counts as used if there was one. */
  replace(key: string, entry: T): void {
    const isKnown = this.#entries.has(key)
    this.#remove(key)
    this.put(key, entry)
    if (isKnown) this.get(key)
  }

  /** Keeps an entry until newer files need its room. Returns false when they have all of it already. */
  warm(part: WarmPart, file: CachedFile, key: string, entry: T): boolean {
    if (this.#getWarm(key) !== undefined) return true
    if (!this.#warm[part].put(file, key, entry)) return false
    this.#remove(key)
    this.#makeRoom()
    return true
  }

  forget(file: CachedFile, isKept: (key: string) => boolean = () => false): void {
    this.#warm.index.forget(file, isKept)
    this.#warm.fields.forget(file, isKept)
    for (const key of this.#keys.get(file.id) ?? []) if (!isKept(key)) this.#remove(key)
  }

  get #warmByteCount(): number {
    return this.#warm.index.byteCount + this.#warm.fields.byteCount
  }

  #getWarm(key: string): T | undefined {
    return this.#warm.index.get(key) ?? this.#warm.fields.get(key)
  }

  #remove(key: string): void {
    const kept = this.#entries.get(key)
    if (kept === undefined) return
    this.#byteCount -= kept.entry.byteCount + ENTRY_BYTES
    this.#entries.delete(key)
    const fileId = Number.parseInt(key, 10)
    const keys = this.#keys.get(fileId)!
    keys.delete(key)
    if (keys.size === 0) this.#keys.delete(fileId)
  }

  #makeRoom(): void {
    if (this.byteCount <= this.byteCountMax) return
    // A new iterator of a Map first skips all entries that were deleted from its front. So a large cache evicts in batches.
    const countMax = this.#entries.size - Math.floor(this.#entries.size * EVICTED_SHARE_MIN)
    for (const [key, { entry, isUsed }] of this.#entries) {
      if (this.byteCount <= this.byteCountMax && this.#entries.size <= countMax) return
      if (isUsed) {
        this.#entries.delete(key)
        this.#entries.set(key, { entry, isUsed: false })
      } else this.#remove(key)
    }
  }
}
