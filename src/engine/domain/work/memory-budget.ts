/**
 * A memory limit that several holders share. Each holder counts its own memory, and asks before it takes more: beyond the
 * limit it gets an error. The counts are estimates, and leave out memory that is freed soon.
 */

import { HyperbyteError } from '../errors.js'

export class MemoryBudget {
  readonly byteCountMax: number
  #heldBytes = 0

  constructor(byteCountMax: number) {
    this.byteCountMax = byteCountMax
  }

  get heldBytes(): number {
    return this.#heldBytes
  }

  /** Returns a new, empty share. */
  open(): MemoryShare {
    return new MemoryShare(this)
  }

  /** Throws `limit-exceeded`. A negative number gives memory back. */
  take(byteCount: number): void {
    if (byteCount > 0 && this.#heldBytes + byteCount > this.byteCountMax) {
      const all = Math.floor(this.byteCountMax / 2 ** 20)
      const text =
        `the query needs more memory than is left of the ${all} MiB that all queries share: query a shorter time range, ` +
        'fewer series or longer GROUP BY time() buckets, or raise memory.limit'
      throw new HyperbyteError('limit-exceeded', text)
    }
    this.#heldBytes += byteCount
  }
}

/** The memory of one holder. */
export class MemoryShare {
  readonly #budget: MemoryBudget
  #heldBytes = 0

  constructor(budget: MemoryBudget) {
    this.#budget = budget
  }

  get heldBytes(): number {
    return this.#heldBytes
  }

  /** Throws `limit-exceeded`. */
  take(byteCount: number): void {
    this.#budget.take(byteCount)
    this.#heldBytes += byteCount
  }

  /** Sets the holder's whole memory to `byteCount`. Throws `limit-exceeded`. */
  hold(byteCount: number): void {
    this.take(byteCount - this.#heldBytes)
  }

  /** Gives all back; idempotent. */
  release(): void {
    this.hold(0)
  }
}
