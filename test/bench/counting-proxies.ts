/** TCP proxies on the loopback address that count the bytes in both directions. */
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Server } from 'node:net'

export class CountingProxies {
  byteCount = 0
  readonly #servers: Server[] = []

  /** Returns the port of a new proxy for this port. */
  async open(port: number): Promise<number> {
    const server = createServer({ noDelay: true }, (client) => {
      const target = connect({ host: '127.0.0.1', port, noDelay: true })
      for (const [from, to] of [
        [client, target],
        [target, client],
      ]) {
        from.on('data', ({ length }) => (this.byteCount += length))
        from.on('error', () => to.destroy()).pipe(to)
      }
    })
    this.#servers.push(server)
    await once(server.listen(0, '127.0.0.1').unref(), 'listening')
    return (server.address() as AddressInfo).port
  }

  close(): void {
    for (const server of this.#servers) server.close()
  }
}
