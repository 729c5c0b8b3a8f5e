/** The waits of work in the background. They do not keep the process alive. */

export class StoppableWaits {
  #isStopped = false
  readonly #wakes = new Set<() => void>()

  get isStopped(): boolean {
    return this.#isStopped
  }

  /** Returns at once after `stop`. */
  async wait(ms: number): Promise<void> {
    if (this.#isStopped) return
    const { promise, resolve } = Promise.withResolvers<void>()
    const timer = setTimeout(resolve, ms).unref()
    this.#wakes.add(resolve)
    await promise
    clearTimeout(timer)
    this.#wakes.delete(resolve)
  }

  /** Also ends the current waits. */
  stop(): void {
    this.#isStopped = true
    for (const wake of this.#wakes) wake()
  }
}
