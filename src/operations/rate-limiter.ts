/**
 * Limits bytes, rows or requests per second. Each caller waits until the ones taken before are paid for, so the pace is
 * even. A pause earns no credit, so the limit holds over every span of time and not only on average.
 */

import { delay } from 'es-toolkit/promise'

export interface RateClock {
  /** Monotonic milliseconds. */
  nowMs(): number
  sleep(ms: number, signal: AbortSignal): Promise<void>
}

export class RateLimiter {
  readonly #perMs: number
  readonly #clock: RateClock
  /** The moment when everything taken so far is paid for. */
  #paidAtMs = Number.NEGATIVE_INFINITY

  constructor(perSecond: number, clock: RateClock = SYSTEM_CLOCK) {
    this.#perMs = perSecond / 1000
    this.#clock = clock
  }

  /** Resolves when `count` may go; the next taker waits for these. Rejects with the signal's reason. */
  async take(count: number, signal: AbortSignal): Promise<void> {
    signal.throwIfAborted()
    const nowMs = this.#clock.nowMs()
    const startMs = Math.max(this.#paidAtMs, nowMs)
    this.#paidAtMs = startMs + count / this.#perMs
    if (startMs > nowMs) await this.#clock.sleep(startMs - nowMs, signal)
  }
}

export const SYSTEM_CLOCK: RateClock = { nowMs: () => performance.now(), sleep: sleepUnlessAborted }

/** Rejects with the signal's own reason, not with a timer's. */
export function sleepUnlessAborted(ms: number, signal: AbortSignal): Promise<void> {
  return delay(ms, { signal }).catch(() => signal.throwIfAborted())
}
