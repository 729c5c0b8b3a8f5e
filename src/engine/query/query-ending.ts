/** Ends a query early when the client leaves or the time is up. KILL QUERY ends it in the same way. */

import type { Ending, EndSignal } from '../domain/ending.js'
import { HyperbyteError } from '../domain/errors.js'

/** Aborts `ending` with the reason of the first event. `timeoutMs` 0 = no limit. Returns a function that stops the watch. */
export function watchForEnd(ending: Ending, client: EndSignal, timeoutMs: number): () => void {
  const forward = (): void => ending.abort(client.reason)
  if (client.aborted) forward()
  client.addEventListener('abort', forward)
  const end = (): void => ending.abort(new HyperbyteError('query-timeout', 'query-timeout limit exceeded'))
  const timer = timeoutMs > 0 ? setTimeout(end, timeoutMs).unref() : undefined
  return () => {
    client.removeEventListener('abort', forward)
    clearTimeout(timer)
  }
}
