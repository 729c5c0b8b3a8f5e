/**
 * Reports each packet that Node's HTTP parser has read. A parse error has only the last packet, but firmware often sends
 * a request in many. A plain `data` listener would move all reading from C++ to JavaScript, and allocate a buffer for each
 * packet. So this wraps the parser's undocumented callback. On a Node without it, only unsplit requests are normalised.
 */

import { EventEmitter } from 'node:events'
import type { Socket } from 'node:net'

interface Parser {
  readonly constructor: { readonly kOnExecute: number }
  [slot: number]: ((result: unknown) => void) | undefined
  getCurrentBuffer?(): Buffer
}

/** `copy` returns the packet, and works only during the call. */
export function watchPackets(socket: Socket & { parser?: Parser }, onParsed: (copy: () => Buffer) => void): void {
  // Bytes that were put back into the socket come as events. The socket's own `on` would detach the parser.
  EventEmitter.prototype.on.call(socket, 'data', (packet: Buffer) => onParsed(() => packet))
  const { parser } = socket
  const onExecute = parser?.[parser.constructor.kOnExecute]
  if (!onExecute || !parser.getCurrentBuffer) return
  const copy = parser.getCurrentBuffer.bind(parser)
  parser[parser.constructor.kOnExecute] = (result) => {
    onExecute(result)
    if (!socket.destroyed) onParsed(copy)
  }
}
