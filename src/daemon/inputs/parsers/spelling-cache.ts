/**
 * Remembers how the names of a protocol are spelled in line protocol. Senders repeat their names in a cycle, so a full cache keeps its
 * entries: evicting the oldest would evict each one before its next use. It starts anew after many misses.
 */

/** Room for about 80,000 names of 60 bytes. */
const BYTES_MAX = 16 * 2 ** 20
const ENTRY_BYTES = 80
const MISS_COUNT_MAX = 2_000_000

export class SpellingCache {
  readonly #spell: (name: string) => string | null
  readonly #entries = new Map<string, string>()
  #bytes = 0
  #missCount = 0

  constructor(spell: (name: string) => string | null) {
    this.#spell = spell
  }

  get(name: string): string | null {
    return this.#entries.get(name) ?? this.#add(name)
  }

  #add(name: string): string | null {
    const spelling = this.#spell(name)
    if (spelling === null) return null
    if (this.#bytes < BYTES_MAX) {
      this.#entries.set(copy(name), copy(spelling))
      this.#bytes += ENTRY_BYTES + name.length + spelling.length
    } else if (++this.#missCount === MISS_COUNT_MAX) {
      this.#entries.clear()
      this.#bytes = this.#missCount = 0
    }
    return spelling
  }
}

/** A substring would keep its whole message in memory. */
function copy(bytes: string): string {
  return Buffer.from(bytes, 'latin1').toString('latin1')
}
