/**
 * The network between the nodes of a test: a proxy before each node, which can be told to let nothing through from one node to
 * another. As on a broken line, connections stay open, say nothing, and go on when the line is back.
 *
 * Each node calls from a loopback address of its own, which needs Linux. A proxy must accept at once: nodes give up on a connection
 * after 3 s, and a lookup in /proc/net/tcp takes longer than that on a busy machine.
 */

import assert from 'node:assert'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net'
import { fileURLToPath } from 'node:url'

const CALL_FROM = fileURLToPath(new URL('call-from.cjs', import.meta.url))
/** Followed by the number of the node. */
const CALLER_PREFIX = '127.0.1.'

interface Connection {
  readonly from: number
  readonly to: number
  readonly ends: readonly [Socket, Socket]
}

export class NodeLinks {
  readonly #proxies = new Map<number, Server>()
  readonly #connections = new Set<Connection>()
  #isCut: (from: number, to: number) => boolean = () => false

  /** `ports`: where the nodes 1, 2, … listen. */
  static async open(ports: readonly number[]): Promise<NodeLinks> {
    const links = new NodeLinks()
    for (const [index, port] of ports.entries()) {
      const node = index + 1
      const proxy = createServer({ pauseOnConnect: true }, (socket) => links.#accept(socket, node, port))
      proxy.listen(0, '127.0.0.1')
      await once(proxy, 'listening')
      links.#proxies.set(node, proxy)
    }
    return links
  }

  /** What the others are told. */
  portOf(node: number): number {
    return (this.#proxies.get(node)!.address() as AddressInfo).port
  }

  /** Adds the variables that let the proxies recognize the node. */
  environmentOf(node: number, environment: Readonly<Record<string, string>>): Record<string, string> {
    const options = `${environment['NODE_OPTIONS'] ?? ''} --require=${JSON.stringify(CALL_FROM)}`
    return { ...environment, NODE_OPTIONS: options, TEST_CALL_FROM: `${CALLER_PREFIX}${node}` }
  }

  /** Connections that `from` has opened to `to` stand still where `isCut` says so, and others flow. */
  cut(isCut: (from: number, to: number) => boolean): void {
    this.#isCut = isCut
    for (const { from, to, ends } of this.#connections) {
      for (const end of ends) isCut(from, to) ? end.pause() : end.resume()
    }
  }

  heal(): void {
    this.cut(() => false)
  }

  close(): void {
    for (const proxy of this.#proxies.values()) proxy.close()
    for (const { ends } of this.#connections) for (const end of ends) end.destroy()
  }

  #accept(client: Socket, to: number, port: number): void {
    // The caller has closed the connection already.
    if (client.remoteAddress === undefined) return void client.destroy()
    assert(client.remoteAddress.startsWith(CALLER_PREFIX), `no node has the address ${client.remoteAddress}`)
    const from = Number(client.remoteAddress.slice(CALLER_PREFIX.length))
    const server = connect(port, '127.0.0.1').pause()
    const connection: Connection = { from, to, ends: [client, server] }
    this.#connections.add(connection)
    this.#join(connection, client, server)
    this.#join(connection, server, client)
    if (!this.#isCut(from, to)) for (const end of connection.ends) end.resume()
  }

  #join(connection: Connection, source: Socket, target: Socket): void {
    source.on('data', (bytes) => {
      if (!target.write(bytes)) source.pause()
    })
    target.on('drain', () => {
      if (!this.#isCut(connection.from, connection.to)) source.resume()
    })
    source.on('error', () => {})
    source.on('close', () => {
      target.destroy()
      this.#connections.delete(connection)
    })
  }
}
