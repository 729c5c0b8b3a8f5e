/**
 * Gets samples from a running server. Each host has its own connection, so that a slow or dead host does not delay the
 * others. After a failure the next host is asked: first the named ones, then the other nodes of their cluster.
 * A server without our API is asked as an InfluxDB 1.x.
 */

import { ClientError } from '../../client/client-error.ts'
import {
  type NodeSample,
  readColumnList,
  readMeasurementList,
  readServerSample,
  type ServerSample,
} from '../../client/documents/server-sample.ts'
import { type ClientOptions, HttpClient } from '../../client/http-client.ts'
import { listNewest } from '../../client/newest-of-series.ts'
import { columnOf, runStatement } from '../../client/run-statement.ts'
import type { ConfirmedAction, DetailAnswer, DetailRequest } from '../model/top-state.ts'
import { sampleInfluxdb } from './influxdb-sample.ts'
import { readFieldChart } from './read-field-chart.ts'
import type { HeardSample, SampleSource } from './sample-source.ts'

const SAMPLE_PATH = '/api/v1/top'

type Access = Pick<ClientOptions, 'hosts' | 'credentials' | 'unixSocket'>

export class ServerSampleSource implements SampleSource {
  #options: ClientOptions
  readonly #clients = new Map<string, HttpClient>()
  /** Hosts that answered without our API. */
  readonly #others = new Set<string>()
  /** The members of the cluster, each as it was when it last told its URL. */
  #members: readonly NodeSample[] = []
  /** The server's clock minus that of this machine. */
  #clockOffsetMs = 0
  #isClosed = false
  host: string

  constructor(options: ClientOptions) {
    this.#options = options
    this.host = options.hosts[0]
  }

  async sample(waitMs: number): Promise<HeardSample> {
    const { host } = this
    try {
      const sample = await within(waitMs, host, this.#sampleOf(host))
      this.#learnMembers(host, sample)
      this.#clockOffsetMs = Date.parse(sample.time) - Date.now() || 0
      return { sample, host }
    } catch (error) {
      const spares = this.#members.flatMap((node) => spareHostOf(node, this.#options) ?? [])
      const hosts = [...new Set([...this.#options.hosts, ...spares])]
      this.host = hosts[(hosts.indexOf(host) + 1) % hosts.length]
      throw error
    }
  }

  async detail(request: DetailRequest, signal: AbortSignal): Promise<DetailAnswer> {
    try {
      return await this.#ask(request, signal)
    } catch (error) {
      const isDenied = error instanceof ClientError && error.kind === 'denied'
      const advice = isDenied ? `; this page needs a login with read access to ${request.database}` : ''
      return { kind: 'failed', reason: (error as Error).message + advice }
    }
  }

  async act(action: ConfirmedAction): Promise<string> {
    const client = await this.#clientOf(this.host)
    const cancelOn = (node: number, search: object) =>
      client.postJson('/api/v1/cluster/cancel', { search: { node: String(node), ...search } })
    switch (action.kind) {
      case 'kill-query':
        if (action.node !== undefined) await cancelOn(action.node, { query: action.id })
        else await runStatement(client, `KILL QUERY ${action.id}`)
        return `query ${action.id} is ending`
      case 'compact':
        await client.postJson('/api/v1/compact')
        return 'compaction has started; press 8 to see its progress'
      case 'cancel-job':
        if (action.node !== undefined) await cancelOn(action.node, { job: action.id })
        else await client.postJson('/api/v1/jobs/cancel', { search: { id: action.id } })
        return `job ${action.id} is stopping`
    }
  }

  logIn(secret: string): void {
    const { credentials } = this.#options
    const user = credentials.kind === 'password' ? credentials.username : ''
    const [, username, password] = user === '' ? (/^([^:]*):([\s\S]*)$/.exec(secret) ?? []) : ['', user, secret]
    this.#options = {
      ...this.#options,
      credentials:
        username === undefined && /^[!-~]{32,}$/.test(secret)
          ? { kind: 'token', token: secret }
          : { kind: 'password', username: username ?? '', password: password ?? secret },
    }
    for (const client of this.#clients.values()) void client.close()
    this.#clients.clear()
    // A spare host that was safe without a login may not be safe with one.
    if (!this.#options.hosts.includes(this.host)) this.host = this.#options.hosts[0]
  }

  async close(): Promise<void> {
    this.#isClosed = true
    // Do not wait for running requests, because one that hangs would delay the exit.
    await Promise.all([...this.#clients.values()].map((client) => client.abandon()))
  }

  #learnMembers(host: string, { nodes }: ServerSample): void {
    const known = (node: NodeSample) =>
      this.#members.find(({ id, address }) => id === node.id && address === node.address)
    if (!this.#options.hosts.includes(host) && !nodes.some(known)) {
      throw new ClientError('unexpected', `${host} is not a node of this cluster`)
    }
    this.#members = nodes
      .filter(({ role }) => role !== 'single')
      .map((node) => (node.listenUrl === '' ? (known(node) ?? node) : node))
  }

  async #sampleOf(host: string): Promise<ServerSample> {
    const client = await this.#clientOf(host)
    if (!this.#others.has(host)) {
      try {
        return readServerSample(await client.getJson(SAMPLE_PATH))
      } catch (error) {
        if (!(error instanceof ClientError) || error.status !== 404) throw error
        this.#others.add(host)
      }
    }
    return await sampleInfluxdb(client, host)
  }

  async #ask(request: DetailRequest, signal: AbortSignal): Promise<DetailAnswer> {
    const client = await this.#clientOf(this.host)
    const nowMs = Date.now() + this.#clockOffsetMs
    switch (request.kind) {
      case 'measurements': {
        const search = { db: request.database, rp: request.retentionPolicy }
        const list = readMeasurementList(await client.getJson('/api/v1/measurements', { search }))
        return { kind: 'measurements', list }
      }
      case 'columns': {
        const search = { db: request.database, rp: request.retentionPolicy, measurement: request.measurement }
        return { kind: 'columns', list: readColumnList(await client.getJson('/api/v1/columns', { search })) }
      }
      case 'ages':
        return { kind: 'ages', nowMs, series: await listNewest(client, { signal, ...request }) }
      case 'chart':
        return await readFieldChart(client, { nowMs, signal, ...request })
      case 'explain': {
        const series = await runStatement(client, `EXPLAIN ${request.text}`, { database: request.database })
        const lines = series.flatMap((each) => columnOf([each], each.columns[0]))
        return { kind: 'text', text: lines.join('\n') }
      }
    }
  }

  async #clientOf(host: string): Promise<HttpClient> {
    const opened = this.#clients.get(host)
    if (opened !== undefined) return opened
    const client = await HttpClient.open({ ...this.#options, hosts: [host] })
    if (this.#isClosed) await client.abandon()
    // Rates come from the counters of one node, and actions name its queries and jobs.
    this.#clients.set(host, client.stayWithNode())
    return client
  }
}

async function within<T>(waitMs: number, host: string, work: Promise<T>): Promise<T> {
  const late = Promise.withResolvers<never>()
  const text = `no response from ${host} within ${waitMs / 1000} s`
  using _timer = setTimeout(() => late.reject(new ClientError('unreachable', text)), waitMs)
  // The race also handles the error of a request that fails after the deadline.
  return await Promise.race([work, late.promise])
}

/**
 * Finds the nodes in a sample that the dashboard may ask when the hosts that the user has named fail. Pure.
 * Null if the node has not told its URL, or if it would be less safe than the named hosts.
 */
export function spareHostOf(
  { listenUrl, address }: Pick<NodeSample, 'listenUrl' | 'address'>,
  access: Access,
): string | null {
  if (access.unixSocket !== null || !URL.canParse(listenUrl) || !URL.canParse(`http://${address}`)) return null
  const url = new URL(listenUrl)
  const { hostname } = new URL(`http://${address}`)
  if (['0.0.0.0', '[::]'].includes(url.hostname)) url.hostname = hostname
  const named = access.hosts.map((host) => new URL(host)).filter(({ protocol }) => protocol === url.protocol)
  if (named.length === 0) return null
  if (isLocal(url)) return isLocal({ hostname }) && named.some(isLocal) ? url.origin : null
  // A local address may be a tunnel, whose user wants no password on the network in plain text.
  const isExposing = url.protocol === 'http:' && access.credentials.kind !== 'none' && named.every(isLocal)
  return isExposing ? null : url.origin
}

function isLocal({ hostname }: { readonly hostname: string }): boolean {
  return /^(localhost|\[::1\]|127(\.\d+){3})$/.test(hostname)
}
