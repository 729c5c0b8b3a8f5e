/**
 * The network between the nodes of a test: a proxy before each node, which can be told to let nothing through from one node to
 * another. As on a broken line, connections stay open, say nothing, and go on when the line is back. Needs Linux, because only
 * the system knows which node a connection comes from.
 */

import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net'
import { socketInodes } from '../conformance/harness/listening-ports.js'

export interface LinkedNode {
  /** Where the node listens. */
  readonly port: number
  /** Undefined before it serves clients, and when it is gone. */
  pid(): number | undefined
}

interface Connection {
  readonly from: number
  readonly to: number
  readonly ends: readonly [Socket, Socket]
}

export class NodeLinks {
  readonly #nodes: ReadonlyMap<number, LinkedNode>
  readonly #proxies = new Map<number, Server>()
  readonly #connections = new Set<Connection>()
  #isCut: (from: number, to: number) => boolean = () => false

  private constructor(nodes: ReadonlyMap<number, LinkedNode>) {
    this.#nodes = nodes
  }

  static async open(nodes: ReadonlyMap<number, LinkedNode>): Promise<NodeLinks> {
    const links = new NodeLinks(nodes)
    for (const [node, { port }] of nodes) {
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

  async #accept(client: Socket, to: number, port: number): Promise<void> {
    client.on('error', () => {})
    const from = await this.#callerOf(client).catch(() => undefined)
    // The node is gone, or has just started and tries again.
    if (from === undefined || client.destroyed) return void client.destroy()
    const server = connect(port, '127.0.0.1').pause()
    const connection: Connection = { from, to, ends: [client, server] }
    this.#connections.add(connection)
    this.#join(connection, client, server)
    this.#join(connection, server, client)
    if (!this.#isCut(from, to)) for (const end of connection.ends) end.resume()
  }

  /** The system's table of sockets takes many milliseconds to read. The other connections must flow meanwhile. */
  async #callerOf({ remotePort, localPort }: Socket): Promise<number | undefined> {
    const [from, to] = [remotePort!, localPort!].map((port) => port.toString(16).toUpperCase().padStart(4, '0'))
    const line = new RegExp(`:${from} \\w+:${to} 01 .*`).exec(await readFile('/proc/net/tcp', 'utf8'))?.[0]
    const inode = line?.split(/\s+/)[8] ?? ''
    return [...this.#nodes].find(([, { pid }]) => hasSocket(pid(), inode))?.[0]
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

function hasSocket(pid: number | undefined, inode: string): boolean {
  try {
    return pid !== undefined && socketInodes(pid).has(inode)
  } catch {
    // The process has just ended.
    return false
  }
}
