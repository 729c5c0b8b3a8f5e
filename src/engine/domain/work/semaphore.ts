/** Lets `count` callers work at a time; the others wait in the order in which they came. */
export class Semaphore {
  #freeCount: number
  readonly #waiters: (() => void)[] = []

  constructor(count: number) {
    this.#freeCount = count
  }

  /** Resolves when it is the caller's turn. `release` ends the turn. */
  async acquire(): Promise<void> {
    if (this.#freeCount > 0) this.#freeCount--
    else await new Promise<void>((resolve) => this.#waiters.push(resolve))
  }

  /** Runs `work` in one turn. */
  async run<T>(work: () => Promise<T>): Promise<T> {
    await this.acquire()
    try {
      return await work()
    } finally {
      this.release()
    }
  }

  release(): void {
    const next = this.#waiters.shift()
    if (next === undefined) this.#freeCount++
    else next()
  }
}
