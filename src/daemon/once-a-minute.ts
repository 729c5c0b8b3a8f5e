/** Limits a kind of log line to one a minute: the first is written at once, a later one when the minute is over. */

const INTERVAL_MS = 60_000

/** `isFirst`: the key had no line in the last minute. */
type WriteLine = (isFirst: boolean) => void

export class OnceAMinute {
  /** The keys whose minute is running, each with the line that waits for its end. */
  readonly #waiting = new Map<string, WriteLine | null>()

  /** `write` replaces the one that waits under the same key. */
  ask(key: string, write: WriteLine): void {
    if (this.#waiting.has(key)) this.#waiting.set(key, write)
    else this.#write(key, write, true)
  }

  #write(key: string, write: WriteLine, isFirst: boolean): void {
    this.#waiting.set(key, null)
    write(isFirst)
    setTimeout(() => {
      const next = this.#waiting.get(key)
      this.#waiting.delete(key)
      if (next) this.#write(key, next, false)
    }, INTERVAL_MS).unref()
  }
}
