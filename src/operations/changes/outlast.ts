/** Repeats a request until its server is back, and has disk space. The request must be safe to repeat. */

import { setTimeout as sleep } from 'node:timers/promises'
import { ClientError } from '../../client/client-error.js'

const WAIT_MS_MIN = 100
const WAIT_MS_MAX = 5000

/** Warns once for each new cause. */
export async function outlast<T>(request: () => Promise<T>, warn: (text: string) => void): Promise<T> {
  let told = ''
  for (let waitMs = WAIT_MS_MIN; ; waitMs = Math.min(2 * waitMs, WAIT_MS_MAX)) {
    try {
      return await request()
    } catch (error) {
      if (!(error instanceof ClientError) || !mayPass(error)) throw error
      if (error.message !== told) warn(`${error.message}; trying again`)
      told = error.message
    }
    await sleep(waitMs)
  }
}

/** A proxy responds with 502 while its server is down. */
function mayPass({ kind, status }: ClientError): boolean {
  return kind === 'unreachable' || kind === 'no-space' || status === 502
}
