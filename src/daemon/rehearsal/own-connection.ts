/** A connection from the server to itself, on which requests take the same way as those of clients. Nobody else can use it. */

import { once } from 'node:events'
import { createServer as createHttpServer, type RequestListener } from 'node:http'
import { type AddressInfo, connect, createServer } from 'node:net'

const LOOPBACK = '127.0.0.1'

export interface OwnConnection {
  /** Resolves when the answer is sent, or the connection has ended. Nobody reads the answer. */
  get(target: string): Promise<void>
  close(): void
}

export async function openOwnConnection(onRequest: RequestListener): Promise<OwnConnection> {
  let onEnd = (): void => {}
  const http = createHttpServer((req, res) => {
    res.once('close', () => onEnd())
    onRequest(req, res)
  })
  const listener = createServer({ noDelay: true }).listen(0, LOOPBACK)
  await once(listener, 'listening')
  const client = connect({ host: LOOPBACK, port: (listener.address() as AddressInfo).port, noDelay: true }).resume()
  listener.on('connection', (socket) => {
    const isOwn = socket.remoteAddress === client.localAddress && socket.remotePort === client.localPort
    if (!isOwn) return void socket.destroy()
    listener.close()
    http.emit('connection', socket)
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
