/** A balancer that gives each new connection to the next server, as a Service of Kubernetes does. It closes when the test ends. */

import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { pipeline } from 'node:stream'
import { onTestFinished } from 'vitest'

/** Returns its URL. The caller may change `urls` later. */
export async function balanceConnections(urls: readonly string[]): Promise<string> {
  const sockets = new Set<Socket>()
  let count = 0
  const server = createServer((client) => {
    const { hostname, port } = new URL(urls[count++ % urls.length])
    sockets.add(client)
    pipeline(client, connect(Number(port), hostname), client, () => sockets.delete(client))
  })
  onTestFinished(() => {
    server.close()
    for (const socket of sockets) socket.destroy()
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
}
