/** Shares the event loop between the work of storage and everything else. */

import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises'

/** The work on the event loop between two pauses. */
const PAUSE_MS = 4
/** Some panels of a dashboard get their answers in this time. */
const REST_MS = 8

/** Each lets the event loop run when its callers have held it for some milliseconds. */
export interface Pauses {
  readonly ofReads: () => Promise<void>
  /** Rests after reads, unless writes need the flush to end. */
  readonly ofFlushes: () => Promise<void>
}

export function makePauses(monotonicMs: () => number, isFlushBehind: () => boolean): Pauses {
  let hasRead = false
  const pause = pacer(monotonicMs)
  return {
    ofReads: () => {
      hasRead = true
      return pause()
    },
    ofFlushes: pacer(monotonicMs, () => {
      const isResting = hasRead && !isFlushBehind()
      hasRead = false
      return isResting ? sleep(REST_MS) : nextTurn()
    }),
  }
}

/** The time begins with the first call in a turn of the loop, so a short query never waits behind a large write. */
export function pacer(monotonicMs: () => number, wait: () => Promise<void> = nextTurn): () => Promise<void> {
  let beganMs: number | null = null
  const endTurn = (): void => {
    beganMs = null
  }
  return async () => {
    if (beganMs !== null) {
      if (monotonicMs() - beganMs < PAUSE_MS) return
      await wait()
    }
    if (beganMs === null) setImmediate(endTurn)
    beganMs = monotonicMs()
  }
}
