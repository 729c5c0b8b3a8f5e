/**
 * How the cost of each operation grows when one dimension of the data grows tenfold. A small measurement, `probe`, stays the same beside
 * it, for the operations that should not grow at all.
 */
import { readdirSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { BenchServer } from './bench-server.js'
import { diskUsageOf } from './disk-usage.js'
import { getHead, postHead, queryPath } from './http-connection.js'
import { DIMENSIONS, type Dimension, type DimensionName, START_S } from './loads/dimensions.js'
import { inRequestsOf, timestampOf } from './loads/load.js'
import { statusOf } from './measure-views.js'
import { PingProbe } from './ping-probe.js'
import { readEndedChildrenSeconds } from './process-files.js'
import { DATABASE, type ServerKind } from './server-kinds.js'
import { timeCommand } from './time-command.js'

export type OperationCost = {
  operation: string
  /** Whether its own data is the same at both sizes. */
  isFixed: boolean
  cpuSeconds: number
  /** The longest wait for `/ping`. */
  stallMs: number
}

/** `load` is the work until all rows are in files. */
export type ShapeRun = {
  load: { cpuSeconds: number; peakBytes: number; fileCount: number }
  costs: OperationCost[]
  peakBytes: number
}

/** `large` has the reference first. */
export type ShapeResult = { dimension: DimensionName; size: number; small: ShapeRun; large: ShapeRun[] }

type ShapeOptions = { repository: string; workDir: string; scale: number }

/** A cheap operation is repeated, because Linux counts CPU time in steps of 10 ms. */
const REPEAT_COUNT = 20
const PROBE = Array.from({ length: 100 }, (_, i) => `probe,id=${i % 20} v=${i} ${timestampOf(START_S + i)}`).join('\n')

export async function measureShape(
  kinds: ServerKind[],
  dimension: DimensionName,
  options: ShapeOptions,
): Promise<ShapeResult> {
  const size = Math.ceil(DIMENSIONS[dimension].size * options.scale)
  const small = await new Operations(kinds.at(-1)!, options).run(DIMENSIONS[dimension], size)
  const large: ShapeRun[] = []
  for (const kind of kinds) large.push(await new Operations(kind, options).run(DIMENSIONS[dimension], 10 * size))
  return { dimension, size, small, large }
}

class Operations {
  readonly #kind: ServerKind
  readonly #repository: string
  readonly #folder: string
  readonly #costs: OperationCost[] = []
  #server!: BenchServer

  constructor(kind: ServerKind, { repository, workDir }: ShapeOptions) {
    this.#kind = kind
    this.#repository = repository
    this.#folder = join(workDir, 'shape')
  }

  async run(dimension: Dimension, size: number): Promise<ShapeRun> {
    this.#server = await BenchServer.start(this.#kind, this.#folder, 'settle')
    const load = await this.#load(dimension, size)
    if (dimension.deletes) await this.#measure('the deletes', () => this.#askAll(dimension.deletes!(size)))
    await this.#server.stop()
    this.#server = await BenchServer.start(this.#kind, this.#folder)
    this.#costs.push({ operation: 'a start', isFixed: false, cpuSeconds: this.#server.usage().cpuSeconds, stallMs: 0 })
    await this.#repeat('narrow queries', (i) => `SELECT mean(v) FROM probe WHERE id = '${i}'`)
    await this.#measure('a wide query', () => this.#askAll(['SELECT last(*), count(*) FROM /./']))
    await this.#measure('SHOW', () =>
      this.#askAll(['MEASUREMENTS', 'FIELD KEYS', 'TAG VALUES WITH KEY = host'].map((each) => `SHOW ${each}`)),
    )
    await this.#repeat('narrow deletes', (i) => `DROP SERIES FROM probe WHERE id = '${i}'`)
    if (this.#kind.compact !== undefined) await this.#operate()
    await this.#server.stop()
    rmSync(this.#folder, { recursive: true })
    return { load, costs: this.#costs, peakBytes: this.#server.usage().peakRssBytes }
  }

  async #load(dimension: Dimension, size: number): Promise<ShapeRun['load']> {
    const server = this.#server
    const bodies = Array.from(inRequestsOf(5000, dimension.lines(size)), ({ body }) => body)
    await this.#measure('writes', async () => {
      for (let i = 0; i < (dimension.databaseCount?.(size) ?? 1); i++) {
        const database = `${DATABASE}${i || ''}`
        await server.execute(`CREATE DATABASE ${database}`)
        for (const body of bodies)
          await this.#request(postHead(`/write?db=${database}`, Buffer.byteLength(body)) + body)
      }
      await server.write(PROBE)
    })
    await this.#measure('flush and merge', () => this.#kind.compact?.(server.port) ?? waitForEmptyWal(server))
    const cpuSeconds = this.#costs.reduce((sum, cost) => sum + cost.cpuSeconds, 0)
    return { cpuSeconds, peakBytes: server.usage().peakRssBytes, fileCount: diskUsageOf(server.dataDir).fileCount }
  }

  /** What influxd does not have, or has in another form. */
  async #operate(): Promise<void> {
    const server = this.#server
    for (const path of ['/metrics', '/api/v1/top']) {
      await this.#measure(`${REPEAT_COUNT} times ${path}`, async () => {
        for (let i = 0; i < REPEAT_COUNT; i++) await this.#request(getHead(path))
      })
    }
    await this.#command('backup', '--host', `http://127.0.0.1:${server.port}`)
    await this.#command('restore', '--into', join(this.#folder, 'restored'))
    await this.#measure('a rollup', async () => {
      await server.execute(`CREATE ROLLUP ON ${DATABASE} EVERY 1h DURATION INF`)
      while ((await statusOf(server)).waitingCount > 0) await sleep(200)
    })
  }

  /** Counts the CPU time of the command too. */
  async #command(name: string, ...flags: string[]): Promise<void> {
    const secondsBefore = readEndedChildrenSeconds()
    const cost = await this.#measure(name, () =>
      timeCommand(this.#repository, [name, '--repo', join(this.#folder, 'repo'), ...flags]),
    )
    cost.cpuSeconds += readEndedChildrenSeconds() - secondsBefore
  }

  async #repeat(operation: string, statementOf: (i: number) => string): Promise<void> {
    const statements = Array.from({ length: REPEAT_COUNT }, (_, i) => statementOf(i))
    const cost = await this.#measure(`${REPEAT_COUNT} ${operation}`, () => this.#askAll(statements))
    cost.isFixed = true
  }

  async #measure(operation: string, work: () => Promise<unknown>): Promise<OperationCost> {
    const probe = await PingProbe.start(this.#server.port)
    const secondsBefore = this.#server.usage().cpuSeconds
    await work()
    const cpuSeconds = this.#server.usage().cpuSeconds - secondsBefore
    const cost = { operation, isFixed: false, cpuSeconds, stallMs: Math.max(...(await probe.stop())) }
    this.#costs.push(cost)
    return cost
  }

  async #askAll(statements: Iterable<string>): Promise<void> {
    for (const text of statements) {
      const body = await this.#request(postHead(queryPath(DATABASE, text), 0))
      if (body.includes('"error"')) throw new Error(`${this.#kind.name}: ${text}: ${body.subarray(-200)}`)
    }
  }

  async #request(request: string): Promise<Buffer> {
    const { status, body } = await this.#server.request(request, { isBodyKept: true })
    if (status >= 300) throw new Error(`${this.#kind.name}: ${request.slice(0, 60)}: ${status} ${body}`)
    return body
  }
}

/** An influxd that was started to settle snapshots each cache a second after its last write. */
async function waitForEmptyWal({ dataDir }: BenchServer): Promise<void> {
  const folder = join(dataDir, 'wal')
  const hasRows = (name: string): boolean =>
    name.endsWith('.wal') && Boolean(statSync(join(folder, name), { throwIfNoEntry: false })?.size)
  while (readdirSync(folder, { recursive: true }).map(String).some(hasRows)) await sleep(250)
}
