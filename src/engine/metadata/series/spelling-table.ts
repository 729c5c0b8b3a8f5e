/**
 * Maps the spelling of a series key to its series. Clients may write tags in any order and with unneeded escapes. When a
 * key was spelled the same way before, finding its series takes one hash and one comparison of bytes instead of a parse,
 * a sort and a lookup. Most clients send their series in the same order each time. So the table also knows which spelling came
 * after which, and that one needs no hash.
 *
 * The table is limited to `countMax` spellings, `bytesMax` bytes, and runs of `PROBE_COUNT_MAX` slots. Beyond these it
 * adds nothing, and the exact parser reads the lines.
 *
 * One slot: `| hash i32 | key ref u32 | key length u32 | ordinal + 1 u32, 0 = free |`.
 */

import type { KeyArena } from './key-arena.js'

const SLOT_WORDS = 4
const SLOT_COUNT_MIN = 128
/** Slots. Two would be enough: before it is full itself, the larger table takes half as many spellings as the old one has slots. */
const MOVED_PER_ADD = 8

/** A hostile body can easily have many keys with equal hashes. This limits the steps of a lookup. */
const PROBE_COUNT_MAX = 32

export class SpellingTable {
  readonly #arena: KeyArena
  readonly #countMax: number
  readonly #bytesMax: number
  #count = 0
  #bytes = 0
  #slots = new Int32Array(SLOT_COUNT_MIN * SLOT_WORDS)
  /** What became too small. Moving a million spellings at once would hold the event loop: some move with each that is added. */
  #outgrown: Int32Array | null = null
  #movedLength = 0
  /** For each of `#slots`, the one that was found after it last time. Only a guess: any slot may stand here. */
  #followers = new Int32Array(SLOT_COUNT_MIN)
  #lastFound = 0

  constructor(arena: KeyArena, countMax: number, bytesMax: number) {
    this.#arena = arena
    this.#countMax = countMax
    this.#bytesMax = bytesMax
  }

  get count(): number {
    return this.#count
  }

  /** Ordinal of the series whose spelling is the `length` bytes of `body` from `start` on, or -1. */
  find(hash: number, body: DataView, start: number, length: number): number {
    const slot = this.#findIn(this.#slots, hash, body, start, length)
    if (slot >= 0) {
      this.#followers[this.#lastFound] = slot
      return this.#take(slot)
    }
    if (this.#outgrown === null) return -1
    const older = this.#findIn(this.#outgrown, hash, body, start, length)
    return older < 0 ? -1 : this.#outgrown[older + 3] - 1
  }

  /** The length of the spelling that is likely to come next; 0 = none is. */
  get expectedLength(): number {
    return this.#slots[this.#followers[this.#lastFound] + 2]
  }

  /** Like `find`, but knows only the spelling that is likely to come next. `body` has `expectedLength` bytes from `start` on. */
  findExpected(body: DataView, start: number): number {
    const slot = this.#followers[this.#lastFound]
    const length = this.#slots[slot + 2]
    return length > 0 && this.#arena.equals(this.#slots[slot + 1] >>> 0, length, body, start) ? this.#take(slot) : -1
  }

  #take(slot: number): number {
    this.#lastFound = slot / SLOT_WORDS
    return this.#slots[slot + 3] - 1
  }

  /** Returns the slot, or -1. */
  #findIn(slots: Int32Array, hash: number, body: DataView, start: number, length: number): number {
    const mask = slots.length - 1
    let slot = (hash << 2) & mask
    for (let probe = 0; probe < PROBE_COUNT_MAX; probe++) {
      if (slots[slot + 3] === 0) return -1
      if (slots[slot] === hash && slots[slot + 2] === length) {
        if (this.#arena.equals(slots[slot + 1] >>> 0, length, body, start)) return slot
      }
      slot = (slot + SLOT_WORDS) & mask
    }
    return -1
  }

  hasRoomFor(byteCount: number): boolean {
    return this.#count < this.#countMax && this.#bytes + byteCount <= this.#bytesMax
  }

  /** Copies a spelling that differs from the canonical key, and returns its `ref`. */
  store(body: Uint8Array, start: number, end: number): number {
    this.#bytes += end - start
    return this.#arena.append(body, start, end)
  }

  /** The spelling must not be in the table yet. */
  add(hash: number, ref: number, length: number, ordinal: number): void {
    if (this.#outgrown !== null) this.#moveSome(this.#outgrown, MOVED_PER_ADD)
    if (this.#count * SLOT_WORDS * 2 >= this.#slots.length) this.#grow()
    if (occupy(this.#slots, hash, ref, length, ordinal)) this.#count++
  }

  #grow(): void {
    if (this.#outgrown !== null) this.#moveSome(this.#outgrown, this.#outgrown.length)
    this.#outgrown = this.#slots
    this.#movedLength = 0
    this.#slots = new Int32Array(this.#slots.length * 2)
    this.#followers = new Int32Array(this.#followers.length * 2)
  }

  #moveSome(from: Int32Array, slotCount: number): void {
    const end = Math.min(from.length, this.#movedLength + slotCount * SLOT_WORDS)
    for (let slot = this.#movedLength; slot < end; slot += SLOT_WORDS) {
      if (from[slot + 3] !== 0) occupy(this.#slots, from[slot], from[slot + 1], from[slot + 2], from[slot + 3] - 1)
    }
    this.#movedLength = end
    if (end === from.length) this.#outgrown = null
  }
}

function occupy(slots: Int32Array, hash: number, ref: number, length: number, ordinal: number): boolean {
  const mask = slots.length - 1
  let slot = (hash << 2) & mask
  for (let probe = 0; probe < PROBE_COUNT_MAX; probe++) {
    if (slots[slot + 3] === 0) {
      slots[slot] = hash
      slots[slot + 1] = ref
      slots[slot + 2] = length
      slots[slot + 3] = ordinal + 1
      return true
    }
    slot = (slot + SLOT_WORDS) & mask
  }
  return false
}
