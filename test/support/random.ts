/** Random choices from a seed (mulberry32): the same seed makes the same choices on every machine. Not for secrets. */

export class Random {
  #state: number

  constructor(seed: number) {
    this.#state = seed >>> 0
  }

  /** A generator whose state is far from that of the neighbouring seeds. */
  static scattered(seed: number): Random {
    return new Random(Math.imul(seed + 1, 0x9e37_79b1))
  }

  /** Uniform in [0, 1). */
  fraction(): number {
    this.#state = (this.#state + 0x6d2b_79f5) | 0
    let mixed = Math.imul(this.#state ^ (this.#state >>> 15), this.#state | 1)
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61)
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32
  }

  /** Uniform in [min, max). */
  between(min: number, max: number): number {
    return min + (max - min) * this.fraction()
  }

  /** A whole number in [0, end). */
  below(end: number): number {
    return Math.floor(this.fraction() * end)
  }

  /** Standard normal (Box and Muller). */
  normal(): number {
    const radius = Math.sqrt(-2 * Math.log(1 - this.fraction()))
    return radius * Math.cos(2 * Math.PI * this.fraction())
  }

  chance(probability: number): boolean {
    return this.fraction() < probability
  }

  pick<T>(choices: readonly T[]): T {
    return choices[this.below(choices.length)]
  }

  /** Between `least` and all of the choices, each at most once, in random order. */
  some<T>(choices: readonly T[], least: number): T[] {
    const rest = [...choices]
    const count = least + this.below(choices.length - least + 1)
    return Array.from({ length: count }, () => rest.splice(this.below(rest.length), 1)[0])
  }

  /** `count` different whole numbers in [0, end), in random order. */
  sample(count: number, end: number): number[] {
    const chosen = new Set<number>()
    while (chosen.size < Math.min(count, end)) chosen.add(this.below(end))
    return [...chosen]
  }
}

/** Returns a function like `Math.random`. */
export function seededRandom(seed: number): () => number {
  const random = new Random(seed)
  return () => random.fraction()
}
