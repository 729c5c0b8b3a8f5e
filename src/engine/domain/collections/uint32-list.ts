/**
 * A growing list of unsigned 32-bit numbers: one typed array, doubled when it is full. `view` returns the numbers without
 * copying them. After later pushes it still shows the numbers that it had.
 */

export class Uint32List {
  #values: Uint32Array
  #length = 0

  constructor(capacity = 4) {
    this.#values = new Uint32Array(capacity)
  }

  get length(): number {
    return this.#length
  }

  push(value: number): void {
    if (this.#length === this.#values.length) this.#grow()
    this.#values[this.#length++] = value
  }

  /** `index` must be below `length`. */
  at(index: number): number {
    return this.#values[index]
  }

  view(): Uint32Array {
    return this.#values.subarray(0, this.#length)
  }

  #grow(): void {
    const larger = new Uint32Array(Math.max(4, this.#values.length * 2))
    larger.set(this.#values)
    this.#values = larger
  }
}
