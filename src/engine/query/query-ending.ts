/** Ends a query early when the client leaves or the time is up. KILL QUERY ends it in the same way. */

import { HyperbyteError } from '../domain/errors.js'
import type { Ending, EndSignal } from '../domain/work/ending.js'

export interface EndWatch {
  /** The time limit begins again, with this length; 0 = no limit. */
  limit(timeoutMs: number): void
  stop(): void
}

/** Aborts `ending` with the reason of the first event. `timeoutMs` 0 = no limit. */
export function watchForEnd(ending: Ending, client: EndSignal, timeoutMs: number): EndWatch {
  const forward = (): void => ending.abort(client.reason)
  if (client.aborted) forward()
  client.addEventListener('abort', forward)
  const end = (): void => ending.abort(new HyperbyteError('query-timeout', 'query-timeout limit exceeded'))
  let timer: NodeJS.Timeout | undefined
  const limit = (ms: number): void => {
    clearTimeout(timer)
    timer = ms > 0 ? setTimeout(end, ms).unref() : undefined
  }
  limit(timeoutMs)
  return {
    limit,
    stop: () => {
      client.removeEventListener('abort', forward)
      clearTimeout(timer)
    },
  }
}
