/** Counts distinct numbers with a hash table. Strings get numbers first, by their bytes, because a `Set` takes a microsecond for each. */

import { randomInt } from 'node:crypto'
import { withRoom } from '../../domain/collections/with-room.js'
import { isValid } from '../../domain/columns/column.js'
import { halvesOf } from '../../domain/columns/halves-of.js'
import { PIECE_ROWS, type Steps } from '../../domain/work/steps.js'
import { PackedTexts } from '../../parquet/decode-texts.js'
import { sliceValidity } from '../../query/operators/column-slice.js'
import type { BlockColumn } from './compact-column.js'

const VALUES_PER_STEP = 8 * PIECE_ROWS
/** No result depends on it. It keeps a writer from choosing values that all collide. */
const SEED = randomInt(2 ** 31)
/** Strings that rows share are found without encoding them again, as long as they are few. */
const KNOWN_TEXTS_MAX = 4096

/** Counts with a hash table that has the index of each value's first occurrence. It grows, because most columns have few values. */
export function* countDistinct(values: Float64Array | BigInt64Array | BigUint64Array): Steps<number> {
  const halves = halvesOf(values)
  let [slots, count] = [new Int32Array(64), 0]
  for (let from = 0, to = 0; from < values.length; from = to) {
    to = Math.min(values.length, from + Math.min(VALUES_PER_STEP, slots.length / 2 - count))
    count += insertValues(slots, halves, values instanceof Float64Array, from, to)
    if (to < values.length && 4 * count >= slots.length) {
      const known = slots
      slots = new Int32Array(4 * known.length)
      for (const entry of known) if (entry > 0) insertValues(slots, halves, false, entry - 1, entry)
    }
    if (Math.floor(from / VALUES_PER_STEP) < Math.floor(to / VALUES_PER_STEP)) yield null
  }
  return count
}

/** Linear probing. Returns how many of the values are new. */
function insertValues(slots: Int32Array, halves: Int32Array, areFloats: boolean, from: number, to: number): number {
  let count = 0
  for (let i = from, shift = Math.clz32(slots.length - 1); i < to; i++) {
    // -0 equals 0.
    if (areFloats && halves[2 * i] === 0 && halves[2 * i + 1] << 1 === 0) halves[2 * i + 1] = 0
    const [low, high] = [halves[2 * i], halves[2 * i + 1]]
    let slot = mix(mix(SEED, low), high) >>> shift
    while (slots[slot] > 0 && (halves[2 * slots[slot] - 2] !== low || halves[2 * slots[slot] - 1] !== high))
      slot = (slot + 1) & (slots.length - 1)
    if (slots[slot] > 0) continue
    slots[slot] = i + 1
    count++
  }
  return count
}

function mix(hash: number, word: number): number {
  const product = Math.imul(hash ^ word, 0x85eb_ca6b)
  return Math.imul(product ^ (product >>> 15), 0xc2b2_ae35)
}

/** Dictionary encoding: equal strings get the same number. */
export class TextNumbers {
  /** `| hash | end of the string in #bytes |` for each number from 1 on. */
  #entries = new Uint32Array(64)
  #count = 0
  #bytes = new Uint8Array(1024)
  /** Numbers, or 0. */
  #slots = new Int32Array(64)
  readonly #known = new Map<string, number>()

  get byteCount(): number {
    return this.#entries.byteLength + this.#bytes.length + this.#slots.byteLength
  }

  /** Returns the numbers of the rows `[from, to)`. It skips those without a bit in the mask, which counts from `from`. */
  encode({ values, validity }: BlockColumn, from: number, to: number, mask: Uint32Array | null): BlockColumn {
    const numbers = new Int32Array(to - from)
    for (let row = from; row < to; row++) {
      if (!isValid(validity, row) || !isValid(mask, row - from)) continue
      numbers[row - from] =
        values instanceof PackedTexts
          ? this.#numberOf(values.bytes, values.bounds[2 * row], values.bounds[2 * row + 1])
          : (this.#known.get(values[row] as string) ?? this.#numberOfText(values[row] as string))
    }
    return { type: 'integer', values: numbers, validity: sliceValidity(validity, from, to) }
  }

  #numberOfText(text: string): number {
    const bytes = Buffer.from(text)
    const number = this.#numberOf(bytes, 0, bytes.length)
    if (this.#known.size < KNOWN_TEXTS_MAX) this.#known.set(text, number)
    return number
  }

  #numberOf(source: Uint8Array, start: number, end: number): number {
    let hash = SEED
    for (let at = start; at < end; at++) hash = mix(hash, source[at])
    hash >>>= 0
    const [slots, entries] = [this.#slots, this.#entries]
    for (let slot = hash >>> Math.clz32(slots.length - 1); ; slot = (slot + 1) & (slots.length - 1)) {
      const number = slots[slot]
      if (number === 0) return this.#add(slot, hash, source, start, end)
      if (entries[2 * number] !== hash || entries[2 * number + 1] - entries[2 * number - 1] !== end - start) continue
      let [at, own] = [start, entries[2 * number - 1]]
      while (at < end && source[at] === this.#bytes[own++]) at++
      if (at === end) return number
    }
  }

  #add(slot: number, hash: number, source: Uint8Array, start: number, end: number): number {
    const number = (this.#slots[slot] = ++this.#count)
    const entries = (this.#entries = withRoom(this.#entries, 2 * number + 2))
    let own = entries[2 * number - 1]
    const bytes = (this.#bytes = withRoom(this.#bytes, own + end - start))
    for (let at = start; at < end; at++) bytes[own++] = source[at]
    entries[2 * number] = hash
    entries[2 * number + 1] = own
    if (2 * number < this.#slots.length) return number
    const slots = (this.#slots = new Int32Array(4 * this.#slots.length))
    for (let each = 1; each <= number; each++) {
      let free = entries[2 * each] >>> Math.clz32(slots.length - 1)
      while (slots[free] !== 0) free = (free + 1) & (slots.length - 1)
      slots[free] = each
    }
    return number
  }
}
