/** Runs a task for many callers, once at a time. Each caller gets the result of a run that began after its call. */

export class SharedRounds<T> {
  readonly #task: () => Promise<T>
  #running: Promise<unknown> = Promise.resolve()
  #next: Promise<T> | null = null

  constructor(task: () => Promise<T>) {
    this.#task = task
  }

  join(): Promise<T> {
    if (this.#next !== null) return this.#next
    const next = this.#running.then(() => {
      this.#next = null
      return this.#task()
    })
    this.#next = next
    this.#running = next.catch(() => {})
    return next
  }
}
