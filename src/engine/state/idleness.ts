/** Lets the timers of an engine slow down or stop while nothing happens. Each wake-up of the process costs more than the look that it makes. */

/** Quiet ticks before the engine is idle. By then, the merges after a start have begun. */
const QUIET_TICKS_MIN = 35

/** While idle, periodic work comes so many times less often. */
export const IDLE_FACTOR = 10

export class Idleness {
  #quietCount = 0
  readonly #sleepers = new Set<() => void>()

  get isIdle(): boolean {
    return this.#quietCount >= QUIET_TICKS_MIN
  }

  /** Call it at each tick that has found no work. */
  noteQuiet(): void {
    this.#quietCount++
  }

  wake(): void {
    this.#quietCount = 0
    if (this.#sleepers.size === 0) return
    const sleepers = [...this.#sleepers]
    this.#sleepers.clear()
    for (const resume of sleepers) resume()
  }

  /** Calls `resume` at once, or when the engine is no longer idle. */
  whenAwake(resume: () => void): void {
    if (this.isIdle) this.#sleepers.add(resume)
    else resume()
  }
}
