/** Streams a binary response with backpressure. */

import type { Exchange } from './exchange.js'

/**
 * Sends the pieces as fast as the client reads. An error in the middle closes the connection, so that the client does
 * not take the answer for complete.
 */
export async function sendBytes(exchange: Exchange, pieces: AsyncIterable<Uint8Array>): Promise<void> {
  const { res } = exchange
  let wake: () => void = () => undefined
  for (const event of ['drain', 'close']) res.on(event, () => wake())
  for await (const piece of pieces) {
    if (res.closed || res.destroyed) return
    // Send the head with the first piece: an error before that can still get its own status.
    if (!res.headersSent) writeHead(exchange)
    if (res.write(piece) || res.closed) continue
    await new Promise<void>((resolve) => {
      wake = resolve
    })
  }
  if (!res.headersSent) writeHead(exchange)
  res.end()
}

function writeHead(exchange: Exchange): void {
  exchange.res.writeHead(200, [...exchange.headers(), 'Content-Type', 'application/octet-stream'])
}
