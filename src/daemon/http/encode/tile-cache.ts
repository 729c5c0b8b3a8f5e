/**
 * Keeps the finished text of tiles of rows, which dashboards ask for again and again. An entry is found by the bits of its times and
 * values, and is used only if all of them are equal. So it cannot be stale, and no write has to tell the cache anything.
 *
 * A tile gets an entry when it is seen the second time. A full cache refuses new entries, and drops those that were not used between two
 * sweeps. Evicting the least recently used entry would leave no hit at all for a dashboard that is larger than the cache.
 */

import type { DeflatedText } from './byte-writer.js'

export interface TileKey {
  /** Everything else that the text depends on, and the user. */
  readonly scope: string
  readonly bits: Uint8Array
  readonly hash: number
}

/** A tile is kept in the form that its response needs. */
export type TileText = Uint8Array | DeflatedText

interface Entry {
  readonly scope: string
  readonly bits: Uint8Array
  readonly text: TileText
  readonly byteCount: number
  isUsed: boolean
}

/** The objects of an entry, and its place in the map. */
const ENTRY_BYTES = 600
/** The table of seen hashes has a slot for so many bytes of the cache, which is about ten slots for each entry. */
const BYTES_PER_SLOT = 256
/** Longer than most intervals of refresh. */
const SWEEP_INTERVAL_MS = 120_000

export class TileCache {
  readonly #bytesMax: number
  readonly #nowMs: () => number
  readonly #entries = new Map<number, Entry>()
  readonly #seenHashes: Int32Array
  #byteCount = 0
  #sweptMs = Number.NEGATIVE_INFINITY

  constructor(bytesMax: number, nowMs: () => number) {
    this.#bytesMax = bytesMax
    this.#nowMs = nowMs
    this.#seenHashes = new Int32Array(1 + Math.floor(bytesMax / BYTES_PER_SLOT))
  }

  get byteCount(): number {
    return this.#byteCount
  }

  find({ scope, bits, hash }: TileKey): TileText | null {
    const entry = this.#entries.get(hash)
    if (entry === undefined || entry.scope !== scope || Buffer.compare(entry.bits, bits) !== 0) return null
    entry.isUsed = true
    return entry.text
  }

  /** Notes a visit of a tile that `find` does not have. Returns whether the caller should `add` it. */
  admits({ hash }: TileKey): boolean {
    const slot = (hash >>> 0) % this.#seenHashes.length
    const wasSeen = this.#seenHashes[slot] === hash
    this.#seenHashes[slot] = hash
    if (wasSeen && this.#byteCount >= this.#bytesMax) this.#sweep()
    return wasSeen && this.#byteCount < this.#bytesMax
  }

  /** The cache owns the bytes from now on. */
  add({ scope, bits, hash }: TileKey, text: TileText): void {
    const byteCount = ENTRY_BYTES + 2 * scope.length + bits.length + ('block' in text ? text.block : text).length
    this.#byteCount += byteCount - (this.#entries.get(hash)?.byteCount ?? 0)
    this.#entries.set(hash, { scope, bits, text, byteCount, isUsed: true })
  }

  #sweep(): void {
    const nowMs = this.#nowMs()
    if (nowMs - this.#sweptMs < SWEEP_INTERVAL_MS) return
    this.#sweptMs = nowMs
    for (const [hash, entry] of this.#entries) {
      if (!entry.isUsed) {
        this.#entries.delete(hash)
        this.#byteCount -= entry.byteCount
      }
      entry.isUsed = false
    }
  }
}
