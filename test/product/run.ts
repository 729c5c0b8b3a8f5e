/** The state of one history while it runs: the model, the site that has the rows now, and a transcript of what was sent. */

import { mkdtemp } from 'node:fs/promises'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { FakeS3 } from '../operations/backup/store/fake-s3.ts'
import { ARROW_HEADERS } from '../support/arrow-frames.ts'
import { runHere } from '../support/run-here.ts'
import { type Answer, ask, post } from './client.ts'
import { DATABASES, type DatabaseName, type Setting } from './history.ts'
import { Database } from './model/database.ts'
import type { Rollup } from './model/rollup.ts'
import { VIEW_POLICY, type View } from './model/view.ts'
import { printDuration, printSelect } from './print-statement.ts'
import type { Feature, Fill, Place, Site, World } from './sites/site.ts'

export type Model = Record<DatabaseName, Database>

const WAIT_MS_MAX = 90_000
/** Changed buckets wait for one quiet turn, and a view on a view needs as many again. */
const VIEW_TURNS = 6

export class Run {
  model: Model
  /** The model at the last backup. */
  backedUp: Model | null = null
  site!: Site
  place!: Place
  /** The node that the current step talks to. */
  node = 0
  readonly transcript: string[] = []
  /** Flushes and merges that go on beside the next steps. */
  readonly underWay: Promise<unknown>[] = []
  readonly #sites = new Set<Site>()

  constructor(
    public world: World,
    readonly setting: Setting,
    readonly folder: string,
    readonly s3: FakeS3,
  ) {
    this.model = { db: new Database(setting.groupLengths), other: new Database(setting.groupLengths) }
  }

  get url(): string {
    return this.site.urls[this.node]
  }

  get isInfluxd(): boolean {
    return this.world.successor !== undefined
  }

  has(feature: Feature): boolean {
    return !this.world.lacks.includes(feature)
  }

  async say(statement: string, database = 'db', url = this.url): Promise<Answer> {
    this.transcript.push(`${url === this.url ? database : `another server's ${database}`}> ${statement}`)
    return (await ask(url, database, [statement]))[0]
  }

  /** `frame` has the same points as an Arrow stream, which is then sent instead of the lines. */
  async write(
    database: string,
    policy: string,
    lines: readonly string[],
    frame: Uint8Array | null = null,
  ): Promise<void> {
    const shown = lines.length > 6 ? [...lines.slice(0, 3), `… ${lines.length} lines …`, lines.at(-1)] : lines
    this.transcript.push(`write to ${database}.${policy}${frame ? ' as Arrow' : ''}:\n    ${shown.join('\n    ')}`)
    const bucket = encodeURIComponent(`${database}/${policy}`)
    const isVersion3 = this.has('version-3') && lines.length % 2 === 0
    const route = isVersion3 ? `api/v3/write_lp?db=${bucket}&precision=ns` : `write?db=${database}&rp=${policy}`
    await post(`${this.url}/${route}`, frame ?? lines.join('\n'), frame ? ARROW_HEADERS : {})
  }

  /** Returns what it printed. Throws unless it exits with one of the codes. */
  async command(args: readonly string[], { stdin = '', exits = [0], environment = {} } = {}): Promise<string> {
    this.transcript.push(`$ hyperbyte ${args.join(' ').replaceAll(`${this.folder}/`, '')}`)
    const { exit, stdout, stderr } = await runHere(args, {
      stdin,
      environment: { ...this.#environment, ...environment },
      cwd: this.folder,
    })
    if (!exits.includes(exit!)) throw new Error(`${args[0]} exits with code ${exit}:\n${stdout}${stderr}`)
    return stdout
  }

  async createDatabase(database: string, url = this.url): Promise<void> {
    const length = printDuration(this.setting.groupLengths.autogen)
    await this.say(`CREATE DATABASE ${database} WITH SHARD DURATION ${length} NAME autogen`, database, url)
    for (const policy of ['side', VIEW_POLICY] as const) await this.createPolicy(database, policy, url)
  }

  async createPolicy(
    database: string,
    policy: keyof Setting['groupLengths'],
    url = this.url,
    name: string = policy,
  ): Promise<void> {
    const settings = `DURATION INF REPLICATION 1 SHARD DURATION ${printDuration(this.setting.groupLengths[policy])}`
    await this.say(`CREATE RETENTION POLICY ${name} ON ${database} ${settings}`, database, url)
  }

  async createRollupPolicy({ name }: Rollup, url = this.url): Promise<void> {
    await this.createPolicy('db', 'autogen', url, name)
  }

  async createRollup({ every }: Rollup): Promise<void> {
    await this.say(`CREATE ROLLUP ON db.autogen EVERY ${every} DURATION INF`)
  }

  async createView({ name, question }: View): Promise<void> {
    const isKeepingNames = question.measurements === null
    const select = printSelect(isKeepingNames ? { ...question, calls: [{ name: 'mean', field: '*' }] } : question)
    const ending = isKeepingNames ? ' KEEP NAMES' : ''
    await this.say(`CREATE MATERIALIZED VIEW ${name} ON db INTO ${VIEW_POLICY} AS ${select}${ending}`)
  }

  async newPlace(): Promise<Place> {
    const folder = await mkdtemp(path.join(this.folder, 'site-'))
    const tierUrl = `s3://bucket/${path.basename(this.folder)}-${path.basename(folder)}`
    const seed = this.setting.tuning
    const layout = this.place?.layout ?? (seed % 4 === 2 ? 'per-measurement' : 'shared')
    return {
      ...this.place,
      folder,
      seed,
      layout,
      isLarge: this.setting.isLarge,
      tuning: this.place?.tuning ?? seed,
      tierUrl,
      environment: this.#environment,
    }
  }

  async open(world: World, place: Place, fill?: Fill): Promise<Site> {
    const site = await world.open(place, fill)
    this.#sites.add(site)
    return site
  }

  /** The history goes on at a new site. `fill` runs before its start, and `load` after it, while the old one still runs. */
  async moveTo(place: Place, { fill, load }: { fill?: Fill; load?: (url: string) => Promise<unknown> }): Promise<void> {
    await this.rest()
    const world = this.site === undefined ? this.world : (this.world.successor ?? this.world)
    const site = await this.open(world, place, fill)
    await load?.(site.urls[0])
    if (this.site !== undefined) await this.close(this.site)
    Object.assign(this, { world, site, place, node: 0 })
  }

  async start(): Promise<void> {
    await this.moveTo(await this.newPlace(), {})
    for (const database of DATABASES) await this.createDatabase(database)
  }

  async restart(
    how: 'restart' | 'kill',
    tuning = this.place.tuning,
    whileDown?: () => Promise<unknown>,
  ): Promise<void> {
    this.transcript.push(`${how} node ${this.node + 1}, tuning ${tuning}, layout ${this.place.layout}`)
    await this.rest()
    await this.site.stop(how, this.node)
    await whileDown?.()
    this.place = { ...this.place, tuning }
    await this.site.start(this.node, this.place)
  }

  async rest(): Promise<void> {
    await Promise.all(this.underWay.splice(0))
  }

  /** Lets background work happen, until `check` no longer throws. */
  async eventually(check: () => Promise<unknown>): Promise<void> {
    const endMs = performance.now() + WAIT_MS_MAX
    for (let attempt = 1; ; attempt++) {
      while (await this.site.runRepairs?.());
      for (let turn = 0; turn < VIEW_TURNS; turn++) while (await this.site.runViews());
      try {
        return void (await check())
      } catch (error) {
        if (this.site.isSelfRunning ? performance.now() > endMs : attempt === 3) throw error
        if (this.site.isSelfRunning) await sleep(Math.min(1000, 100 * attempt))
      }
    }
  }

  async close(site: Site): Promise<void> {
    if (this.#sites.delete(site)) await site.close()
  }

  async end(): Promise<void> {
    await Promise.allSettled(this.underWay)
    for (const site of this.#sites) await this.close(site)
  }

  get #environment(): Record<string, string> {
    const keys = { AWS_ACCESS_KEY_ID: 'key', AWS_SECRET_ACCESS_KEY: 'secret', AWS_ENDPOINT_URL_S3: this.s3.endpoint }
    const noFile = path.join(this.folder, 'none')
    return { ...keys, AWS_CONFIG_FILE: noFile, AWS_SHARED_CREDENTIALS_FILE: noFile, HYPERBYTE_TIER_AFTER: '0' }
  }
}
