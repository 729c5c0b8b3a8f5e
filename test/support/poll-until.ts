/** Waits for what another process or a timer brings about. */

import type { ChildProcess } from 'node:child_process'
import { setTimeout as sleep } from 'node:timers/promises'

/** Much more than anything takes on a busy machine, and less than a test may take. */
const WAIT_MS_MAX = 200_000
const STEP_MS_MIN = 50
const STEP_MS_MAX = 500

/** Fails with `complaint()` when it does not come to that, and at once when one of the `needed` processes has ended. */
export async function pollUntil(
  isSo: () => boolean | Promise<boolean>,
  complaint: () => string,
  needed: () => readonly (ChildProcess | undefined)[] = () => [],
): Promise<void> {
  const deadlineMs = performance.now() + WAIT_MS_MAX
  for (;;) {
    const startMs = performance.now()
    const ending = needed()
      .map((child) => child?.exitCode ?? child?.signalCode ?? null)
      .find((each) => each !== null)
    if (await isSo()) return
    if (ending !== undefined) throw new Error(`a process has ended with ${ending}: ${complaint()}`)
    if (performance.now() > deadlineMs) throw new Error(`it did not come to that in time: ${complaint()}`)
    // A check that asks a server must leave it time for the work that is awaited.
    await sleep(Math.min(STEP_MS_MAX, STEP_MS_MIN + 10 * (performance.now() - startMs)))
  }
}
