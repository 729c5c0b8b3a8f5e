/** Passes the requests of a server to a handler, through one queue for each connection. */

import type { Server } from 'node:http'
import type { Socket } from 'node:net'
import { Server as SecureServer } from 'node:tls'
import { type RequestHandler, RequestQueue } from './request-queue.js'

export function serveConnections(server: Server, handler: RequestHandler): void {
  const queues = new WeakMap<Socket, RequestQueue>()
  // Without this undocumented switch, Node discards the requests of a client that has closed its side.
  Object.assign(server, { httpAllowHalfOpen: true })
  server.on(server instanceof SecureServer ? 'secureConnection' : 'connection', (socket: Socket) => {
    socket.allowHalfOpen = true
    queues.set(socket, new RequestQueue(socket, handler))
  })
  server.on('request', (req, res) => queues.get(req.socket)!.add(res))
}
