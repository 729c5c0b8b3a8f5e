/**
 * A port of 127.0.0.1 that stays free while nobody listens on it, for servers that come later or come back. It is below the range
 * from which the system serves those who ask for any port.
 *
 * Each test process has blocks of ports of its own, and hands out each port once. It owns a block while it listens on the block's
 * first port. So the claim also holds against other test runners, and ends with the process.
 */

import { randomInt } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type Server } from 'node:net'

const FIRST = 20_000
const BLOCK_PORT_COUNT = 40
const BLOCK_COUNT = 300

const unused: number[] = []

export async function lastingPort(): Promise<number> {
  for (;;) {
    const port = unused.pop()
    if (port === undefined) await claimBlock()
    // Another program may listen there, or a server that an earlier owner has left behind.
    else if (await isFree(port)) return port
  }
}

async function claimBlock(): Promise<void> {
  const start = randomInt(BLOCK_COUNT)
  for (let i = 0; i < BLOCK_COUNT; i++) {
    const first = FIRST + ((start + i) % BLOCK_COUNT) * BLOCK_PORT_COUNT
    const claim = await listenOn(first)
    if (claim === null) continue
    claim.unref()
    for (let port = first + 1; port < first + BLOCK_PORT_COUNT; port++) unused.push(port)
    return
  }
  throw new Error(`all ${BLOCK_COUNT} blocks of ports from ${FIRST} on are taken`)
}

async function isFree(port: number): Promise<boolean> {
  const probe = await listenOn(port)
  if (probe !== null) await once(probe.close(), 'close')
  return probe !== null
}

/** Null when the port is taken. */
async function listenOn(port: number): Promise<Server | null> {
  const server = createServer((socket) => socket.destroy()).listen(port, '127.0.0.1')
  return await once(server, 'listening').then(
    () => server,
    () => null,
  )
}
