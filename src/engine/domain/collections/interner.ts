/** Lets equal immutable values share one object. It forgets all values when their keys grow too long, which only costs some sharing. */

const KEY_CHARACTERS_MAX = 2 ** 21

export class Interner<T> {
  readonly #values = new Map<string, T>()
  #characterCount = 0

  /** Equal values must have the same key, and different ones different keys. */
  intern(key: string, value: T): T {
    const known = this.#values.get(key)
    if (known !== undefined) return known
    if (this.#characterCount > KEY_CHARACTERS_MAX) {
      this.#values.clear()
      this.#characterCount = 0
    }
    this.#values.set(key, value)
    this.#characterCount += key.length
    return value
  }
}
