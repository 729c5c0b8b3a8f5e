/** Three nodes of ours as one cluster on this machine. A node that is killed starts again with its data. */
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { BenchServer, findFreePort } from './bench-server.js'
import { getHead } from './http-connection.js'
import { memberOf, type ServerKind } from './server-kinds.js'

/** What `/api/v1/cluster` says, as far as it matters here. */
export type ClusterState = { node: number; leader: number | null; nodes: { id: number; state: string; role: string }[] }

const NODE_COUNT = 3
const WAIT_MS_MAX = 60_000
/** Below the ports that the system gives to connections: one of those could take the port of a node that is down. */
const FIRST_PORT = 20_000
const PORT_COUNT = 12_000

export class BenchCluster {
  readonly nodes: BenchServer[] = []
  readonly #kinds: ServerKind[]
  readonly #folder: string

  static async start(kind: ServerKind, folder: string): Promise<BenchCluster> {
    const cluster = await BenchCluster.found(kind, folder)
    for (let node = 1; node < NODE_COUNT; node++) await cluster.startNode(node)
    await cluster.waitUntilWhole()
    return cluster
  }

  /** Starts only the first node. */
  static async found(kind: ServerKind, folder: string): Promise<BenchCluster> {
    const addresses: string[] = []
    for (let node = 0; node < NODE_COUNT; node++) addresses.push(`127.0.0.1:${await findLastingPort()}`)
    const kinds = addresses.map((address, node) => memberOf(kind, address, node === 0 ? undefined : addresses[0]))
    const cluster = new BenchCluster(kinds, folder)
    await cluster.startNode(0)
    await cluster.waitUntilWhole()
    return cluster
  }

  static folderOf(folder: string, node: number): string {
    return join(folder, `node-${node + 1}`)
  }

  private constructor(kinds: ServerKind[], folder: string) {
    this.#kinds = kinds
    this.#folder = folder
  }

  async startNode(node: number): Promise<void> {
    this.nodes[node] = await BenchServer.start(this.#kinds[node]!, BenchCluster.folderOf(this.#folder, node))
  }

  /** Every node knows a leader, and that all vote. */
  async waitUntilWhole(timeoutMs = WAIT_MS_MAX): Promise<void> {
    const endMs = performance.now() + timeoutMs
    const isWhole = (state: ClusterState | undefined) =>
      state?.leader != null &&
      state.nodes.length === this.nodes.length &&
      state.nodes.every(({ state, role }) => state === 'active' && role !== 'learner')
    for (;;) {
      const states = await Promise.all(this.nodes.map(stateOf))
      if (states.every(isWhole)) return
      if (performance.now() > endMs) throw new Error(`the nodes do not come together: ${JSON.stringify(states)}`)
      await sleep(250)
    }
  }

  async stop(): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.stop()))
  }
}

/** Undefined while the node joins. */
export async function stateOf(node: BenchServer): Promise<ClusterState | undefined> {
  const { status, body } = await node.request(getHead('/api/v1/cluster'))
  return status === 200 ? (JSON.parse(body.toString()) as ClusterState) : undefined
}

async function findLastingPort(): Promise<number> {
  for (;;) {
    const port = FIRST_PORT + Math.floor(Math.random() * PORT_COUNT)
    const found = await findFreePort(port).catch(() => undefined)
    if (found !== undefined) return found
  }
}
