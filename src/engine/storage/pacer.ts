import { setImmediate as nextTurn } from 'node:timers/promises'

/** The work on the event loop between two pauses. */
const PAUSE_MS = 4

/**
 * Returns a function that lets the event loop run when storage has held it for some milliseconds. That time begins with the first call
 * in a turn of the loop, so a short query never waits behind a large write.
 */
export function pacer(monotonicMs: () => number): () => Promise<void> {
  let beganMs: number | null = null
  const endTurn = (): void => {
    beganMs = null
  }
  return async () => {
    if (beganMs !== null) {
      if (monotonicMs() - beganMs < PAUSE_MS) return
      await nextTurn()
    }
    if (beganMs === null) setImmediate(endTurn)
    beganMs = monotonicMs()
  }
}
