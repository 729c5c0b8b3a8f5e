/** Ends a connection so that the client sees that the response is not complete. */

import type { ServerResponse } from 'node:http'
import type { Socket } from 'node:net'

export function breakOff(res: ServerResponse): void {
  // In HTTP/1.0, which nginx speaks, a closed connection is the normal end of a response.
  if (res.req.httpVersion === '1.0') resetIfPossible(res.req.socket)
  res.destroy()
}

/** Node cannot reset a TLS connection or a Unix socket. */
export function resetIfPossible(socket: Socket): void {
  if (socket.writable && socket.localPort !== undefined && !('encrypted' in socket)) socket.resetAndDestroy()
}
