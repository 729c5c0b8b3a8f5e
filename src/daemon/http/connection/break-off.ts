/** Ends a connection so that the client sees that the response is not complete. */

import type { ServerResponse } from 'node:http'

/** In HTTP/1.0, which nginx speaks, a closed connection is the normal end, so this resets it. Only plain TCP has a reset. */
export function breakOff(res: ServerResponse): void {
  const { socket, httpVersion } = res.req
  const isPlainTcp = socket.localPort !== undefined && !('encrypted' in socket)
  if (httpVersion === '1.0' && socket.writable && isPlainTcp) socket.resetAndDestroy()
  else res.destroy()
}
