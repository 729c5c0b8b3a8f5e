/**
 * All servers of a ClickHouse. A probe finds out which of them respond, and which shard each has. ClickHouse is usable while each
 * shard has a server. Otherwise statements fail at once, and those that run are ended.
 */

import { HyperbyteError } from '../domain/errors.js'
import type { ClickHouseAccess } from './clickhouse-options.js'
import type { Block } from './native-format.js'
import {
  createStatements,
  createView,
  FIRST_SHARD,
  layoutOf,
  type Place,
  type TableNames,
  tableNamesOf,
} from './schema.js'
import { ClickHouseError, Server, type Statement } from './server.js'
import { stringLiteral } from './sql-text.js'

export const CLICKHOUSE_VERSION_MIN = [25, 8] as const
/** A server that is silent for this long counts as down. */
const PROBE = { timeoutMs: 10_000, isProbe: true }
const CLOSED = 'this server is stopping'

export interface ServerFacts extends Place {
  readonly version: string
  readonly replicaCount: number
  readonly hasTables: boolean
  /** Of the table of points on this server. */
  readonly partCount: number
  readonly byteCount: number
  readonly valueCount: number
  readonly freeBytes: number
}

export interface ServerState {
  readonly server: Server
  /** From the last probe that succeeded. */
  facts: ServerFacts | null
  /** Why the server is not used. */
  fault: string | null
}

export class Servers {
  readonly tables: TableNames
  readonly states: readonly ServerState[]
  readonly #access: ClickHouseAccess
  readonly #probing = new Map<ServerState, Promise<void>>()
  #turn = 0
  #isClosed = false

  constructor(access: ClickHouseAccess) {
    this.#access = access
    this.tables = tableNamesOf(access)
    this.states = access.urls.map((url) => ({
      server: new Server(url, access),
      facts: null,
      fault: `${url} was not asked yet`,
    }))
  }

  get shardCount(): number {
    return Math.max(1, ...this.states.map(({ facts }) => facts?.weights.length ?? 0))
  }

  get shards(): number[] {
    return Array.from({ length: this.shardCount }, (_, i) => i + 1)
  }

  /** 0 = the tables have no replicas. */
  get replicaCount(): number {
    return Math.max(0, ...this.states.map(({ facts }) => (facts?.replica ? facts.replicaCount : 0)))
  }

  get live(): Server[] {
    return this.states.filter(isUsable).map(({ server }) => server)
  }

  /** Why ClickHouse is not usable; null = it is. */
  get fault(): string | null {
    if (this.#isClosed) return CLOSED
    const shard = this.shards.find((each) => this.#stateOf(each) === undefined)
    if (shard === undefined) return null
    const candidates = this.states.filter(({ facts }) => facts === null || facts.shard === shard)
    const reasons = candidates.map(
      ({ server, fault }) =>
        fault ??
        `ClickHouse at ${server.url} has no tables of this server: check clickhouse.cluster and clickhouse.database, and whether its disk was emptied`,
    )
    return reasons.join('; ') || `clickhouse.url names no server of shard ${shard}`
  }

  /** Throws `unavailable`. */
  check(): void {
    const { fault } = this
    if (fault !== null) throw new HyperbyteError('unavailable', fault)
  }

  /** Calls `use` with the shard's first server that responds; without a shard, with each server in turn. Throws `unavailable`. */
  async use<T>(shard: number | null, use: (server: Server) => Promise<T>): Promise<T> {
    const server = this.#choose(shard)
    try {
      return await use(server)
    } catch (error) {
      this.#noteFailure(server, error)
      throw error
    }
  }

  /** As `use`, for a SELECT. It is repeated once when the connection fails before the first block. */
  async *blocks(shard: number | null, statement: Statement): AsyncGenerator<Block> {
    for (let mayRepeat = true; ; mayRepeat = false) {
      const server = this.#choose(shard)
      try {
        for await (const block of server.blocks(statement)) {
          mayRepeat = false
          yield block
        }
        return
      } catch (error) {
        this.#noteFailure(server, error)
        if (!mayRepeat || !(error instanceof ClickHouseError) || error.number !== 0) throw error
      }
    }
  }

  /** Never rejects. A silent server delays only its own next probe. */
  async probe(): Promise<void> {
    for (const state of this.states) {
      if (this.#probing.has(state)) continue
      this.#probing.set(
        state,
        this.#probeOne(state).finally(() => this.#probing.delete(state)),
      )
    }
    await Promise.all(this.#probing.values())
  }

  /**
   * Makes the tables on the servers that lack them. Once the database is in use, that is only done on a new replica: a shard that has
   * lost its tables has lost rows.
   */
  async createTables(isNodeNew: boolean): Promise<void> {
    const isNew = isNodeNew && (await this.#isUnused())
    const lacking = this.states.filter(({ facts, fault }) => fault === null && !facts!.hasTables)
    const allowed = lacking.filter(({ facts }) => isNew || (facts!.replica !== null && this.#stateOf(facts!.shard)))
    for (const { server, facts } of allowed) {
      for (const sql of createStatements(this.#access, facts!)) await server.run({ sql })
    }
    for (const { server, facts } of allowed) {
      if (facts!.shard === FIRST_SHARD) await server.run({ sql: createView(this.tables, this.#access.database) })
    }
    if (allowed.length > 0) await this.probe()
  }

  /** Ends the statements that run. Later ones fail. */
  close(): void {
    this.#isClosed = true
    for (const { server } of this.states) server.interrupt(CLOSED, 'all')
  }

  async #isUnused(): Promise<boolean> {
    const first = this.states.find(({ facts, fault }) => fault === null && facts!.shard === FIRST_SHARD)
    if (first === undefined) return false
    const { meta } = this.tables
    const exists = (await first.server.run({ sql: `EXISTS ${meta}` })).trim() === '1'
    return !exists || (await first.server.rows(`SELECT 1 FROM ${meta} LIMIT 1`)).length === 0
  }

  #choose(shard: number | null): Server {
    this.check()
    if (shard !== null) return this.#stateOf(shard)!.server
    const { live } = this
    return live[this.#turn++ % live.length]
  }

  #noteFailure(server: Server, error: unknown): void {
    const state = this.states.find((each) => each.server === server)!
    if (error instanceof ClickHouseError && error.isUnsent) state.fault = error.message
  }

  #stateOf(shard: number): ServerState | undefined {
    return this.states.find((state) => isUsable(state) && state.facts!.shard === shard)
  }

  async #probeOne(state: ServerState): Promise<void> {
    try {
      state.facts = await readFacts(state.server, this.#access, state.facts === null || state.fault !== null)
      state.fault = null
    } catch (error) {
      const wasUsable = isUsable(state)
      state.fault = (error as Error).message
      if (!wasUsable) return
      // A statement on another server waits for this one, unless a replica takes over.
      for (const { server } of this.fault === null ? [state] : this.states)
        server.interrupt(`interrupted: ${state.fault}`, 'work')
    }
  }
}

function isUsable({ facts, fault }: ServerState): boolean {
  return fault === null && facts !== null && facts.hasTables
}

interface ProbeRow {
  readonly version: string
  readonly layout: string
  readonly engine: string
  readonly hasKeeper: number
  /** Shard, weight, whether it is this server, and address of each replica. */
  readonly replicas: readonly (readonly [number, number, number, string])[]
  readonly totals: readonly [parts: string, bytes: string, values: string]
  readonly freeBytes: string
}

async function readFacts(
  server: Server,
  { database, cluster }: ClickHouseAccess,
  isNew: boolean,
): Promise<ServerFacts> {
  const refuse = (text: string): never => {
    throw new HyperbyteError('unsupported', `ClickHouse at ${server.url} ${text}`)
  }
  if (isNew) {
    const version = await server.version(PROBE)
    const [year, month] = version.split('.').map(Number)
    const [yearMin, monthMin] = CLICKHOUSE_VERSION_MIN
    if (!(year * 100 + month >= yearMin * 100 + monthMin))
      refuse(`has version ${version}; ${yearMin}.${monthMin} or newer is needed`)
  }
  const table = `system.tables WHERE database = ${stringLiteral(database)} AND name = '${cluster === '' ? 'points' : 'points_local'}'`
  const [row] = await server.rows<ProbeRow>(
    `SELECT version() AS version, any(comment) AS layout, any(engine) AS engine,
      (sum(ifNull(active_parts, 0)), sum(ifNull(total_bytes, 0)), sum(ifNull(total_rows, 0))) AS totals,
      (SELECT count() > 0 FROM system.tables WHERE database = 'system' AND name = 'zookeeper') AS hasKeeper,
      (SELECT groupArray((shard_num, shard_weight, is_local, host_name || ':' || toString(port))) FROM system.clusters
        WHERE cluster = ${stringLiteral(cluster)}) AS replicas,
      (SELECT min(unreserved_space) FROM system.disks) AS freeBytes FROM ${table}`,
    PROBE,
  )
  const replicas = cluster === '' ? ([[FIRST_SHARD, 1, 1, '']] as const) : row.replicas
  const [shard, , , address] =
    replicas.find(([, , isLocal]) => isLocal) ?? refuse(`is no member of a cluster "${cluster}" in its remote_servers`)
  const replicaCount = replicas.filter(([each]) => each === shard).length
  const isReplicated = row.layout === '' ? cluster !== '' && row.hasKeeper === 1 : row.engine.startsWith('Replicated')
  if (replicaCount > 1 && !isReplicated) {
    refuse(
      row.layout === ''
        ? 'has replicas, but shows no Keeper; hyperbyte doctor checks the privileges'
        : 'has replicas, but its tables were made without a Keeper',
    )
  }
  const weights = [...new Map(replicas.map(([each, weight]) => [each, weight])).values()]
  const place = { shard, weights, replica: isReplicated ? address : null }
  if (row.layout !== '' && row.layout !== layoutOf(place)) {
    refuse(`has the tables of "${row.layout}", and is now "${layoutOf(place)}": shards cannot be added or moved`)
  }
  const [partCount, byteCount, valueCount] = row.totals.map(Number)
  const sizes = { partCount, byteCount, valueCount, freeBytes: Number(row.freeBytes) }
  return { ...place, ...sizes, version: row.version, replicaCount, hasTables: row.layout !== '' }
}
