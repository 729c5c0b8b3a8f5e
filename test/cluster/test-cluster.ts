/** Three real processes on this machine that are one cluster, on ports that only they have. */

import { mkdtemp, readdir, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { onTestFinished } from 'vitest'
import type { ClusterDocument } from '../../src/client/documents/cluster-documents.ts'
import { runBin } from '../support/built-bin.ts'
import { lastingPort } from '../support/lasting-port.ts'
import { pollUntil } from '../support/poll-until.ts'
import { repetitions } from '../support/repetitions.ts'
import { type ServedBin, serveBin, stopServed } from '../support/serve-bin.ts'
import { NodeLinks } from './node-links.ts'

export interface TestClusterOptions {
  /** Has a folder for each node then, and is not removed. Absent: a temporary one. */
  readonly directory?: string
  /** The entry of the build that the nodes start with; absent: this one. */
  readonly bin?: string | undefined
  /** Authentication is on, so the nodes do not show the cluster. They vote when they are ready. */
  readonly isLocked?: boolean
  /** The nodes reach each other through `links`. */
  readonly hasLinks?: boolean
  /** Takes the function that stops the cluster, for tests that share one. Absent: it stops when the test ends. */
  readonly onEnd?: (end: () => Promise<void>) => void
}

interface StartNodeOptions {
  readonly through?: number | null
  readonly bin?: string | undefined
  readonly environment?: Readonly<Record<string, string>>
}

const NODES = [1, 2, 3]

/** Nodes with authentication need it. */
export const CLUSTER_SECRET = { HYPERBYTE_CLUSTER_SECRET: 'c'.repeat(32) }

/** Between two writes of a client that writes throughout a test. Without it, the client would take all cores. */
export const WRITER_REST_MS = repetitions({ short: 100, long: 0 })

/** Its nodes are 1, 2 and 3 here. The last two join at the same time, so the cluster may call them 3 and 2. */
export class TestCluster {
  readonly #directory: string
  readonly #ports: readonly number[]
  readonly environment: Readonly<Record<string, string>>
  readonly #nodes = new Map<number, ServedBin>()
  #links: NodeLinks | null = null
  #isLocked = false

  private constructor(directory: string, ports: readonly number[], environment: Readonly<Record<string, string>>) {
    this.environment = environment
    this.#directory = directory
    this.#ports = ports
  }

  /** `prepare` may put data into the directory of the first node. It also gets the addresses that the nodes will have. */
  static async start(
    environment: Readonly<Record<string, string>> = {},
    prepare: (dataDir: string, addresses: readonly string[]) => Promise<void> = async () => {},
    options: TestClusterOptions = {},
  ): Promise<TestCluster> {
    const directory = options.directory ?? (await mkdtemp(path.join(tmpdir(), 'hyperbyte-cluster-')))
    const ports = [await lastingPort(), await lastingPort(), await lastingPort()]
    const cluster = new TestCluster(directory, ports, environment)
    const { onEnd = onTestFinished, isLocked = false } = options
    cluster.#isLocked = isLocked
    onEnd(async () => {
      for (const node of cluster.#nodes.keys()) await cluster.stop(node, 'SIGKILL')
      cluster.#links?.close()
      if (options.directory === undefined) await rm(directory, { recursive: true, force: true })
    })
    if (options.hasLinks) cluster.#links = await NodeLinks.open(ports)
    await prepare(
      cluster.directoryOf(1),
      ports.map((port) => `127.0.0.1:${port}`),
    )
    await Promise.all(NODES.map((node) => cluster.startNode(node, { bin: options.bin })))
    for (const node of NODES) {
      if (options.isLocked) await cluster.waitForReady(node)
      else
        await cluster.#waitFor(node, 'all nodes vote', ({ nodes }) => {
          return nodes.length === 3 && nodes.every(({ state, role }) => state === 'active' && role !== 'learner')
        })
    }
    return cluster
  }

  get links(): NodeLinks {
    return this.#links!
  }

  directoryOf(node: number): string {
    return path.join(this.#directory, `n${node}`)
  }

  /** The directory itself stays: it may be a disk of its own. */
  async emptyDirectoryOf(node: number): Promise<void> {
    const directory = this.directoryOf(node)
    for (const name of await readdir(directory)) await rm(path.join(directory, name), { recursive: true })
  }

  /** Starts an empty one, and waits until it has everything. */
  async replaceNode(node: number): Promise<void> {
    await this.emptyDirectoryOf(node)
    await this.startNode(node, { through: node === 1 ? 2 : 1 })
    await this.waitForReady(node, '?queries')
    await this.#waitFor(node, 'it votes', ({ node: id, nodes }) =>
      nodes.some((each) => each.id === id && each.state === 'active' && each.role !== 'learner'),
    )
  }

  /** `through`: whom it joins when it is new; null = it founds the cluster. */
  async startNode(
    node: number,
    { through = node === 1 ? null : 1, environment = this.environment, bin }: StartNodeOptions = {},
  ): Promise<void> {
    const own = `127.0.0.1:${this.#ports[node - 1]}`
    const told = (each: number): string => `127.0.0.1:${this.#links?.portOf(each) ?? this.#ports[each - 1]}`
    const join = through === null ? [] : ['--join', told(through)]
    const all = {
      HYPERBYTE_CLUSTER_ADVERTISE_ADDRESS: told(node),
      ...(this.#isLocked && CLUSTER_SECRET),
      ...(this.#links?.environmentOf(node, environment) ?? environment),
    }
    const args = ['--data-dir', this.directoryOf(node), '--cluster', own, ...join]
    this.#nodes.set(node, await serveBin(args, { environment: all, bin }))
  }

  async stop(node: number, signal: NodeJS.Signals): Promise<void> {
    const served = this.#nodes.get(node)
    this.#nodes.delete(node)
    if (served !== undefined) await stopServed(served, signal)
  }

  urlOf(node: number): string {
    return this.#nodes.get(node)!.url
  }

  /** What the cluster calls this node. */
  async idOf(node: number): Promise<string> {
    return String(((await (await fetch(`${this.urlOf(node)}/api/v1/cluster`)).json()) as ClusterDocument).node)
  }

  async nameOf(node: number, headers: Record<string, string> = {}): Promise<string> {
    const response = await fetch(`${this.urlOf(node)}/api/v1/cluster`, { headers })
    const { node: own, nodes } = (await response.json()) as ClusterDocument
    return nodes.find(({ id }) => id === own)!.name!
  }

  async findLeader(): Promise<number> {
    const { nodes } = (await (await fetch(`${this.urlOf(1)}/api/v1/cluster`)).json()) as ClusterDocument
    const ids = await Promise.all(NODES.map((node) => this.idOf(node)))
    return NODES[ids.indexOf(String(nodes.find(({ role }) => role === 'leader')!.id))]
  }

  /** Tries again, as an operator does during an election. `isForced`: the node does not come back. */
  async remove(id: string, through: number, { isForced = true } = {}): Promise<void> {
    const args = ['cluster', 'remove', id, '--host', this.urlOf(through), ...(isForced ? ['--force'] : [])]
    let refusal = ''
    await pollUntil(
      async () => {
        const { exit, stderr } = await runBin(args)
        refusal = stderr
        return exit === 0 || stderr.includes(`node ${id} was removed`)
      },
      () => refusal,
    )
  }

  /** The answer to the first statement; throws its error. */
  async ask(node: number, text: string, consistency = ''): Promise<unknown> {
    const body = new URLSearchParams({ q: text, db: 'db', consistency })
    const response = await fetch(`${this.urlOf(node)}/query`, { method: 'POST', body })
    if (!response.ok) throw new Error(await response.text())
    const answer = (await response.json()) as { results: [{ error?: string; series?: [{ values: unknown[][] }] }] }
    const [{ error, series }] = answer.results
    if (error !== undefined) throw new Error(error)
    return series?.[0].values
  }

  /** The status, and what the server says of a refusal. */
  async write(node: number, lines: string, consistency = ''): Promise<string> {
    const response = await fetch(`${this.urlOf(node)}/write?db=db&consistency=${consistency}`, {
      method: 'POST',
      body: lines,
    })
    return `${response.status} ${await response.text()}`.trim()
  }

  /** As a client that tries again. */
  async writeSurely(node: number, lines: string): Promise<void> {
    let answer = ''
    await pollUntil(
      async () => {
        answer = await this.write(node, lines)
        return answer === '204'
      },
      () => `node ${node} takes a write: ${answer}`,
      () => [this.#nodes.get(node)?.child],
    )
  }

  async readinessOf(node: number, query = ''): Promise<number> {
    return (await fetch(`${this.urlOf(node)}/health/ready${query}`)).status
  }

  /** The process stays, and answers nothing. */
  pause(node: number): void {
    this.#nodes.get(node)!.child.kill('SIGSTOP')
  }

  resume(node: number): void {
    this.#nodes.get(node)!.child.kill('SIGCONT')
  }

  processIdOf(node: number): number {
    return this.#nodes.get(node)!.child.pid!
  }

  logOf(node: number): string {
    return this.#nodes.get(node)!.log()
  }

  async waitForReady(node: number, query = ''): Promise<void> {
    let answer = ''
    await pollUntil(
      async () => {
        const response = await fetch(`${this.urlOf(node)}/health/ready${query}`).catch(() => null)
        answer = (await response?.text()) ?? 'no answer'
        return response?.status === 200
      },
      () => `node ${node} is ready: ${answer}\n${this.logOf(node)}`,
      () => [this.#nodes.get(node)?.child],
    )
  }

  async waitForCount(node: number, count: number): Promise<void> {
    let answer: unknown
    await pollUntil(
      async () => {
        // A node that copies files refuses queries.
        answer = await this.ask(node, 'SELECT count(v) FROM m', 'one').catch((error) => String(error))
        return JSON.stringify(answer) === JSON.stringify([['1970-01-01T00:00:00Z', count]])
      },
      () => `node ${node} has ${count} points, not ${JSON.stringify(answer)}`,
      () => [this.#nodes.get(node)?.child],
    )
  }

  /** Waits until all that the node has taken is in files, and its log has let go of what it does not keep. */
  async waitForFlush(node: number): Promise<void> {
    await pollUntil(
      async () => /^hyperbyte_wal_bytes 0$/m.test(await (await fetch(`${this.urlOf(node)}/metrics`)).text()),
      () => `node ${node} has flushed its log\n${this.logOf(node)}`,
      () => [this.#nodes.get(node)?.child],
    )
  }

  async #waitFor(node: number, what: string, isSo: (status: ClusterDocument) => boolean): Promise<void> {
    let status: ClusterDocument | null = null
    await pollUntil(
      async () => {
        const response = await fetch(`${this.urlOf(node)}/api/v1/cluster`).catch(() => null)
        status = response?.ok ? ((await response.json()) as ClusterDocument) : null
        return status !== null && isSo(status)
      },
      () =>
        `${what}: ${JSON.stringify(status?.nodes)}\n${[...this.#nodes].map(([each, { log }]) => `node ${each}: ${log()}`).join('\n')}`,
      () => [this.#nodes.get(node)?.child],
    )
  }
}
