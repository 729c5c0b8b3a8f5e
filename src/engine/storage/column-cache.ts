/**
 * Keeps decoded pieces of Parquet files, up to a limit of bytes. The oldest entry goes first, but one that was used gets
 * another round. When several queries need the same missing entry, it is loaded once.
 */

export interface CacheEntry {
  readonly byteCount: number
}

export class ColumnCache<T extends CacheEntry> {
  readonly byteCountMax: number
  /** Oldest first. */
  readonly #entries = new Map<string, { readonly entry: T; isUsed: boolean }>()
  readonly #loading = new Map<string, Promise<T>>()
  #byteCount = 0

  constructor(byteCountMax: number) {
    this.byteCountMax = byteCountMax
  }

  get byteCount(): number {
    return this.#byteCount
  }

  get(key: string): T | undefined {
    const kept = this.#entries.get(key)
    if (kept === undefined) return undefined
    kept.isUsed = true
    return kept.entry
  }

  /** Returns the entry, or the promise of a load that has begun. */
  peek(key: string): T | Promise<T> | undefined {
    return this.get(key) ?? this.#loading.get(key)
  }

  /** Adds an entry as soon as it is loaded. */
  load(key: string, loaded: Promise<T>): Promise<T> {
    const kept = loaded.then(
      (entry) => {
        this.#loading.delete(key)
        this.put(key, entry)
        return entry
      },
      (error) => {
        this.#loading.delete(key)
        throw error
      },
    )
    this.#loading.set(key, kept)
    return kept
  }

  /** Forgets every entry whose key begins with `prefix`. */
  forget(prefix: string): void {
    for (const [key, { entry }] of this.#entries) {
      if (!key.startsWith(prefix)) continue
      this.#entries.delete(key)
      this.#byteCount -= entry.byteCount
    }
  }

  put(key: string, entry: T): void {
    if (this.#entries.has(key) || entry.byteCount > this.byteCountMax) return
    this.#byteCount += entry.byteCount
    if (this.#byteCount > this.byteCountMax) this.#makeRoom()
    this.#entries.set(key, { entry, isUsed: false })
  }

  #makeRoom(): void {
    for (const [key, { entry, isUsed }] of this.#entries) {
      if (this.#byteCount <= this.byteCountMax) return
      this.#entries.delete(key)
      if (isUsed) this.#entries.set(key, { entry, isUsed: false })
      else this.#byteCount -= entry.byteCount
    }
  }
}
