/** The waits of work in the background. They do not keep the process alive. */

export class StoppableWaits {
  #isStopped = false
  #wake: () => void = () => {}

  get isStopped(): boolean {
    return this.#isStopped
  }

  /** Returns at once after `stop`. */
  async wait(ms: number): Promise<void> {
    if (this.#isStopped) return
    await new Promise<void>((resolve) => {
      const timer = setTimeout(resolve, ms)
      timer.unref()
      this.#wake = () => {
        clearTimeout(timer)
        resolve()
      }
    })
  }

  /** Also ends the current wait. */
  stop(): void {
    this.#isStopped = true
    this.#wake()
  }
}
