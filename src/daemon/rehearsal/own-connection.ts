/** A connection from the server to itself, on which requests take the same way as those of clients. Nobody else can use it. */

import { once } from 'node:events'
import { createServer, type RequestListener } from 'node:http'
import { type AddressInfo, connect, Server } from 'node:net'

const LOOPBACK = '127.0.0.1'

export interface OwnConnection {
  /** Resolves when the answer is sent, or the connection has ended. Nobody reads the answer. */
  get(target: string): Promise<void>
  close(): void
}

export async function openOwnConnection(onRequest: RequestListener): Promise<OwnConnection> {
  let onEnd = (): void => {}
  const listener = createServer({ noDelay: true }, (req, res) => {
    res.once('close', () => onEnd())
    onRequest(req, res)
  }).listen(0, LOOPBACK)
  await once(listener, 'listening')
  const client = connect({ host: LOOPBACK, port: (listener.address() as AddressInfo).port, noDelay: true }).resume()
  listener.prependListener('connection', (socket) => {
    const isOwn = socket.remoteAddress === client.localAddress && socket.remotePort === client.localPort
    if (!isOwn) socket.destroy()
    // Only frees the port. The `close` of HTTP would end this connection, too.
    else Server.prototype.close.call(listener)
  })
  listener.on('error', () => client.destroy())
  client.on('error', () => client.destroy())
  client.on('close', () => {
    listener.close()
    onEnd()
  })
  return {
    get: (target) =>
      new Promise((resolve, reject) => {
        if (client.destroyed) return reject(new Error('the connection has ended'))
        onEnd = resolve
        client.write(`GET ${target} HTTP/1.1\r\nHost: ${LOOPBACK}\r\n\r\n`)
      }),
    close: () => void client.destroy(),
  }
}
