/**
 * Gives the series of one table dense numbers in the order of their arrival, so that arrays by series cost only what the table uses. Their
 * ordinals are those of the whole database, and lie far apart when hosts report many measurements in turn.
 *
 * It is a hash table with linear probing and Fibonacci hashing. Series mostly come again in the same order, so a lookup first tries the
 * number after the last one, which avoids a cache miss.
 */

const GOLDEN_RATIO = 0x9e3779b1
// Most tables of some databases have one series, and a typed array takes 200 bytes. The arrays begin with the second series.
const NO_ORDINALS = new Uint32Array(0)
const NO_SLOTS = new Int32Array(0)

export class SeriesNumbers {
  count = 0
  /** The index is the number. */
  #ordinals = NO_ORDINALS
  /** Each slot has a number plus one, or 0. At most half of them are used. */
  #slots = NO_SLOTS
  #first = -1
  #last = 0

  get byteCount(): number {
    return this.#ordinals.byteLength + this.#slots.byteLength
  }

  /** The index is the number. */
  get ordinals(): Uint32Array {
    return this.count === 1 ? Uint32Array.of(this.#first) : this.#ordinals.subarray(0, this.count)
  }

  /** Returns -1 for a series without a number. */
  find(ordinal: number): number {
    if (this.count < 2) return ordinal === this.#first ? 0 : -1
    const next = this.#last + 1
    if (next < this.count && this.#ordinals[next] === ordinal) return (this.#last = next)
    return (this.#last = this.#slots[this.#slotOf(ordinal)] - 1)
  }

  /** The series must not have a number yet. */
  add(ordinal: number): number {
    if (this.count === 0) this.#first = ordinal
    else {
      if (this.count >= this.#ordinals.length) this.#grow()
      this.#insert(ordinal, this.count)
    }
    return this.count++
  }

  #insert(ordinal: number, number: number): void {
    this.#ordinals[number] = ordinal
    this.#slots[this.#slotOf(ordinal)] = number + 1
  }

  #slotOf(ordinal: number): number {
    const slots = this.#slots
    const mask = slots.length - 1
    let slot = Math.imul(ordinal, GOLDEN_RATIO) >>> Math.clz32(mask)
    while (slots[slot] !== 0 && this.#ordinals[slots[slot] - 1] !== ordinal) slot = (slot + 1) & mask
    return slot
  }

  #grow(): void {
    const old = this.count === 1 ? [this.#first] : this.#ordinals
    this.#ordinals = new Uint32Array(2 * old.length)
    this.#slots = new Int32Array(4 * old.length)
    for (let number = 0; number < old.length; number++) this.#insert(old[number], number)
  }
}
