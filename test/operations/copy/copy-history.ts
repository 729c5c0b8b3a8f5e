/**
 * One generated history of a backfill: both sides change at random, between runs that are killed, lose responses, follow, and decide with
 * `--redo` and `--keep-target`. `copy-model.ts` judges each command. A kill ends the run at a random request, and puts the journal back to
 * what it was at that moment. In some histories, the switch or `influx restore` makes the first copy (`first-copies.ts`).
 */

import { existsSync, mkdtempDisposableSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { expect } from 'vitest'
import { ClientError } from '../../../src/client/client-error.ts'
import type { HttpClient } from '../../../src/client/http-client.ts'
import { listDatabases } from '../../../src/client/list-schema.ts'
import { runStatement } from '../../../src/client/run-statement.ts'
import { ALL_TIME, HOUR_NS, NS_PER_MS } from '../../../src/engine/client.ts'
import { backfillDatabases } from '../../../src/operations/backfill/backfill-databases.ts'
import {
  type BackfillOptions,
  DEFAULT_PACE,
  type MeasurementRange,
  type SourceAddress,
  WHOLE_DATABASE,
} from '../../../src/operations/backfill/backfill-options.ts'
import type { OpenSlice } from '../../../src/operations/backfill/copy-points.ts'
import { dumpFiles } from '../../../src/operations/backfill/dump-files.ts'
import { StateDirectory } from '../../../src/operations/backfill/state-directory.ts'
import { verifyDatabases } from '../../../src/operations/backfill/verify-databases.ts'
import { writeDump } from '../../../src/operations/backfill/write-dump.ts'
import { copyDifferences } from '../../../src/operations/diff/copy-differences.ts'
import { diffTargets } from '../../../src/operations/diff/diff-targets.ts'
import { NO_PROGRESS } from '../../../src/operations/progress.ts'
import { RejectedLines } from '../../../src/operations/rejected-lines.ts'
import { openTestClient } from '../../client/open-test-client.ts'
import { SETUP } from '../../conformance/influxd-2.ts'
import { Random } from '../../support/random.ts'
import { stopServed } from '../../support/serve-bin.ts'
import { mockVersion2, type Responses } from '../backfill/files/mock-version2.ts'
import { openStandIn } from '../backfill/influxdb3/stand-in.ts'
import { CopyModel, keyOf, type Place, placeOf, type Values } from './copy-model.ts'
import { type FirstCopy, restoreWithFaults, switchWithKills } from './first-copies.ts'
import { backupOf, directoryOf, updateFolder, version2BackupOf, version2ResponsesOf } from './influx-sources.ts'

/** How the values of the source become files, for the kinds that have files. */
const FILES_OF = { directory: directoryOf, backup: backupOf, switch: directoryOf, restore: version2BackupOf }

export type HistoryKind = 'server' | 'core' | 'version2' | keyof typeof FILES_OF

export interface HistorySetting {
  readonly seed: number
  readonly kind: HistoryKind
  readonly sourceUrl: string
  readonly targetUrl: string
}

const STEP_COUNT = 30
const KILLED = new Error('killed')
const PACE = { ...DEFAULT_PACE, slicePointCount: 12 }
const WITH_TOKEN = { credentials: { kind: 'token', token: SETUP.token } } as const
const MEASUREMENTS = ['cpu', 'mem']
const OLD_TIMES = Array.from({ length: 24 }, (_, i) => BigInt(i + 1) * 20n * HOUR_NS)

/** Resolves with the number of slices that runs have left to the user. */
export async function runHistory(setting: HistorySetting): Promise<number> {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'hyperbyte-copies-'))
  await using source = await openTestClient(setting.sourceUrl)
  const timesInFiles = () => OLD_TIMES.slice(0, 12)
  const isShown = (database: string) => database === `core${setting.seed}`
  await using core = await openStandIn(setting.sourceUrl, { fileCountMax: 5, timesInFiles, isShown })
  const version2 = setting.kind === 'version2' ? await mockVersion2({}) : null
  const sourceUrl = setting.kind === 'core' ? core.url : (version2?.url ?? setting.sourceUrl)
  return await new History({ ...setting, sourceUrl }, folder.path, source, version2?.responses).run()
}

class History {
  readonly #setting: HistorySetting
  readonly #folder: string
  readonly #source: HttpClient
  /** The responses of a running InfluxDB 2.x. */
  readonly #responses: Responses | undefined
  /** A switch makes a server of its own. */
  #targetUrl: string
  #target!: HttpClient
  readonly #random: Random
  readonly #database: string
  readonly #state: StateDirectory
  readonly #model = new CopyModel()
  readonly #log: string[] = []
  /** The usual move: nothing is deleted, the target only gets the points of its own clients, and no run is killed. Then no run may stop. */
  readonly #isPeaceful: boolean
  readonly #times: readonly bigint[]
  #valueCount = 0
  #open: readonly OpenSlice[] = []
  #openCount = 0
  /** A killed run leaves these to the next one. */
  #redone: readonly MeasurementRange[] = []

  constructor(setting: HistorySetting, folder: string, source: HttpClient, responses?: Responses) {
    this.#setting = setting
    this.#folder = folder
    this.#source = source
    this.#responses = responses
    this.#targetUrl = setting.targetUrl
    this.#random = Random.scattered(setting.seed)
    this.#database = `${setting.kind}${setting.seed}`
    this.#state = new StateDirectory(join(folder, 'state'))
    this.#isPeaceful = this.#random.chance(0.25)
    const recent = Array.from({ length: 12 }, (_, i) => BigInt(Date.now() + (i - 10) * 180_000) * NS_PER_MS)
    this.#times = this.#isServer ? [...OLD_TIMES, ...recent] : OLD_TIMES
  }

  async run(): Promise<number> {
    const isServer = this.#isServer
    await using stack = new AsyncDisposableStack()
    stack.defer(this.#state.lock())
    if (isServer) await runStatement(this.#source, `CREATE DATABASE ${this.#database}`)
    const steps = {
      source: () => this.#writeSource(this.#newValues(1 + this.#random.below(6))),
      'own points': () => this.#writeTarget(this.#newValues(3, 'own')),
      run: () => this.#backfill(),
      'lost responses': () => this.#backfill({}, 'lose'),
      verify: () => this.#verify(),
      ...(isServer && { follow: () => this.#follow() }),
      ...(!this.#isPeaceful && {
        'source deletes': () => this.#delete('source'),
        both: () => this.#writeBoth(),
        target: () => this.#writeTarget(this.#newValues(1)),
        'target deletes': () => this.#delete('target'),
        kill: () => this.#backfill({}, 'kill'),
        decide: () => this.#decide(),
      }),
      ...(isServer && this.#random.chance(0.3) && !this.#isPeaceful && { fix: () => this.#fix() }),
    }
    try {
      await this.#writeSource(this.#newValues(60))
      await this.#openTarget(stack)
      if (this.#random.chance(0.5) && !this.#isPeaceful) await this.#backfill({}, 'kill')
      await this.#backfill()
      for (let count = 0; count < STEP_COUNT; count++) {
        const name = this.#random.pick([...Object.keys(steps), 'source', 'source', 'run']) as keyof typeof steps
        this.#log.push(name)
        await steps[name]!()
      }
      for (const _ of ['resumed', 'whole']) await this.#backfill()
      await this.#decide(null)
      await this.#backfill()
      expect(this.#open, 'a decision lasts').toEqual([])
      await this.#verify()
      if (isServer) await this.#dump()
    } catch (error) {
      throw new Error(`${this.#database} has failed after:\n${this.#log.join('\n')}\n${error}`, { cause: error })
    }
    return this.#openCount
  }

  async #openTarget(stack: AsyncDisposableStack): Promise<void> {
    const { kind } = this.#setting
    const copy: FirstCopy = {
      folder: this.#folder,
      sourceFolder: this.#sourceFolder,
      random: this.#random,
      log: (line) => this.#log.push(line),
      changeSource: () => this.#delete('source').then(() => this.#writeSource(this.#newValues(6))),
    }
    if (kind === 'switch')
      this.#targetUrl = stack.adopt(
        await switchWithKills(copy),
        async (each) => void (await stopServed(each, 'SIGKILL')),
      ).url
    this.#target = stack.use(await openTestClient(this.#targetUrl))
    if (kind === 'restore') await this.#restore(copy)
    else if (kind !== 'switch') return
    const expected = new Map([...this.#model.source, ...this.#model.target])
    expect(await this.#readTarget(), 'the first copy has the source, and each acknowledged point').toEqual(expected)
    this.#model.judge(expected, { isWhole: false, open: [], redone: [], kept: [] })
  }

  async #restore(copy: FirstCopy): Promise<void> {
    const writeTarget = async () => {
      const values = this.#newValues(2, 'own')
      try {
        await this.#write(this.#target, values)
        this.#model.writeOnTarget(values)
      } catch (error) {
        // The bucket does not exist yet.
        if (!(error instanceof ClientError && error.kind === 'missing')) throw error
      }
    }
    const onDeleted = () => this.#model.deleteOnTarget([...this.#model.target.keys()])
    await restoreWithFaults({ ...copy, targetUrl: this.#targetUrl, bucket: this.#database, writeTarget, onDeleted })
  }

  get #sourceFolder(): string {
    return join(this.#folder, 'influxdb')
  }

  get #isServer(): boolean {
    return ['server', 'core'].includes(this.#setting.kind)
  }

  /** With several jobs, each command starts threads for the files, which takes longer than the rest of it. */
  get #jobCount(): number {
    return this.#isServer || this.#setting.seed % 25 === 0 ? 2 : 1
  }

  #newValues(count: number, host?: string): Values {
    const random = this.#random
    const newPlace = (): Place => ({
      measurement: random.pick(MEASUREMENTS),
      host: host ?? random.pick(['a', 'b']),
      field: random.pick(['u', 'v']),
      timeNs: random.pick(this.#times),
    })
    const values = new Map(Array.from({ length: count }, () => [keyOf(newPlace()), ++this.#valueCount]))
    this.#log.push(`  ${[...values].join('; ')}`)
    return values
  }

  async #write(server: HttpClient, values: Values): Promise<void> {
    const lines = Array.from(values, ([key, value]) => {
      const { measurement, host, field, timeNs } = placeOf(key)
      return `${measurement},host=${host} ${field}=${value} ${timeNs}`
    })
    const place = { database: this.#database, retentionPolicy: 'autogen', precision: 'ns', isCompressed: false }
    await server.write({ ...place, body: Buffer.from(lines.join('\n')) })
  }

  async #writeSource(values: Values): Promise<void> {
    for (const [key, value] of values) this.#model.source.set(key, value)
    await (this.#isServer ? this.#write(this.#source, values) : this.#writeFiles())
  }

  async #writeTarget(values: Values): Promise<void> {
    this.#model.writeOnTarget(values)
    await this.#write(this.#target, values)
  }

  async #writeBoth(): Promise<void> {
    const values = this.#newValues(3)
    await this.#writeSource(values)
    await this.#writeTarget(values)
  }

  async #delete(side: 'source' | 'target'): Promise<void> {
    const keys = [...this.#model[side].keys()]
    const { measurement, host, timeNs } = placeOf(this.#random.pick(keys))
    const endNs = timeNs + this.#random.pick([1n, 1n, 1n, 100n * HOUR_NS])
    const deleted = keys.filter((key) => {
      const place = placeOf(key)
      return place.measurement === measurement && place.host === host && place.timeNs >= timeNs && place.timeNs < endNs
    })
    this.#log.push(`  ${deleted.join('; ')}`)
    if (side === 'source') this.#model.deleteOnSource(deleted)
    else this.#model.deleteOnTarget(deleted)
    if (side === 'source' && !this.#isServer) return await this.#writeFiles()
    const text = `DELETE FROM ${measurement} WHERE host = '${host}' AND time >= ${timeNs} AND time < ${endNs}`
    await runStatement(side === 'source' ? this.#source : this.#target, text, { database: this.#database })
  }

  async #writeFiles(): Promise<void> {
    const [database, values] = [this.#database, this.#model.source]
    if (this.#responses) Object.assign(this.#responses, await version2ResponsesOf(database, values))
    else updateFolder(this.#sourceFolder, await FILES_OF[this.#setting.kind as keyof typeof FILES_OF](database, values))
  }

  #sourceAddress(connect = (url: string) => this.#connect(url)): SourceAddress {
    if (this.#isServer) return { address: this.#setting.sourceUrl, connect, confirmAllFiles: async () => {} }
    return this.#responses ? { address: this.#setting.sourceUrl, connect } : { address: this.#sourceFolder }
  }

  #connect(url: string): Promise<HttpClient> {
    return openTestClient(url, this.#responses && url === this.#setting.sourceUrl ? WITH_TOKEN : {})
  }

  /** `onStep` is called before and after each write, and for each part of a read. It may throw. */
  async #openFaulty(url: string, onStep: () => void): Promise<HttpClient> {
    const client = await this.#connect(url)
    const [write, read] = [client.writeColumns.bind(client), client.readColumns.bind(client)]
    client.writeColumns = async (call) => {
      onStep()
      const count = await write(call)
      onStep()
      return count
    }
    client.readColumns = async function* (call) {
      for await (const columns of read(call)) {
        yield columns
        onStep()
      }
    }
    const stream = client.streamApi.bind(client)
    client.streamApi = async function* (call) {
      for await (const piece of stream(call)) {
        yield piece
        if (String(call.body).includes('SELECT *')) onStep()
      }
    }
    const download = client.readApi.bind(client)
    client.readApi = async function* (path, ...rest) {
      for await (const piece of download(path, ...rest)) {
        yield piece
        if (/shards\/\d+$/.test(path)) onStep()
      }
    }
    return client
  }

  /** Resolves with null if the command was killed. */
  async #withFault<T>(
    state: StateDirectory,
    fault: 'kill' | 'lose' | undefined,
    run: (connect: (url: string) => Promise<HttpClient>, signal: AbortSignal) => Promise<T>,
  ): Promise<T | null> {
    const path = join(state.path, 'journal.jsonl')
    const end = new AbortController()
    let stepsLeft = fault ? 1 + this.#random.below(20) : Infinity
    let journal: Buffer | null = null
    const onStep = (): void => {
      end.signal.throwIfAborted()
      if (--stepsLeft !== 0) return
      if (fault === 'lose') throw new ClientError('unreachable', 'the connection broke')
      // A first run downloads the shards of a 2.x for its plan, before it has a journal.
      journal = existsSync(path) ? readFileSync(path) : null
      end.abort(KILLED)
      throw KILLED
    }
    try {
      return await run((url) => this.#openFaulty(url, onStep), end.signal)
    } catch (error) {
      if (error !== KILLED) throw error
      if (journal !== null) writeFileSync(path, journal)
      return null
    }
  }

  async #backfill(changes: Partial<BackfillOptions> = {}, fault?: 'kill' | 'lose'): Promise<void> {
    const state = this.#state
    const isResumed = state.readJournal().isInterrupted
    const rejected = new RejectedLines(null)
    const open = { hosts: null, dataDir: null }
    const outcome = await this.#withFault(state, fault, (connect, signal) => {
      const target = { ...open, open: () => connect(this.#targetUrl) }
      const sides = { state, source: this.#sourceAddress(connect), target, databases: [this.#database] }
      // A follower is stopped when it says that it has caught up, or that it cannot.
      const stop = (text: string) => /caught up|left out/.test(text) && changes.follow && ended.abort(KILLED)
      const ended = new AbortController()
      const reporter = { update() {}, warn: stop, note: stop }
      const context = { reporter, rejected, signal: AbortSignal.any([signal, ended.signal]) }
      return backfillDatabases({ ...sides, pace: { ...PACE, jobCount: this.#jobCount }, ...changes }, context)
    })
    expect(rejected.reasons).toEqual([])
    this.#open = outcome?.tally.openSlices ?? []
    this.#openCount += this.#open.length
    this.#log.push(
      `  ${outcome ? 'ended' : 'stopped'} ${this.#open.map((each) => Object.values(each).join(' ')).join('; ')}`,
    )
    if (this.#isPeaceful) expect(this.#open).toEqual([])
    const redone = [...this.#redone, ...(changes.redo ?? [])]
    this.#redone = outcome === null ? redone : []
    // A resumed run has finished a redo too, but has compared the other ranges by their counts.
    const isWhole = (outcome !== null || (this.#isPeaceful && changes.follow != null)) && !isResumed
    const facts = { isWhole, open: this.#open, redone, kept: changes.keptOnTarget ?? [] }
    this.#model.judge(await this.#readTarget(), facts)
  }

  #follow(): Promise<void> {
    return this.#backfill({ follow: { intervalMs: 1, overlapMs: 600_000 } })
  }

  async #decide(fault = this.#random.pick(['kill', null, null] as const)): Promise<void> {
    const choices = Object.groupBy(this.#open, () => this.#random.pick(['redo', 'keptOnTarget'] as const))
    this.#log.push(`  redo ${choices.redo?.map(({ measurement, startNs }) => `${measurement} ${startNs}`)}`)
    await this.#backfill(choices, fault ?? undefined)
  }

  async #readTarget(): Promise<Values> {
    const values: Values = new Map()
    // The first run may have been killed while it made its plan.
    if (!(await listDatabases(this.#target)).includes(this.#database)) return values
    const text = 'SELECT * FROM autogen./cpu|mem/ GROUP BY *'
    for (const { name, tags, columns, values: rows } of await runStatement(this.#target, text, {
      database: this.#database,
    })) {
      for (const [time, ...row] of rows ?? []) {
        for (const [at, value] of row.entries()) {
          const place = { measurement: name!, host: tags!['host'], field: columns![at + 1], timeNs: BigInt(time!) }
          if (value !== null) values.set(keyOf(place), Number(value))
        }
      }
    }
    return values
  }

  async #verify(): Promise<void> {
    const { verification } = await verifyDatabases({
      state: this.#state,
      source: this.#sourceAddress(),
      openTarget: () => openTestClient(this.#targetUrl),
      window: ALL_TIME,
      sample: 1,
      jobCount: this.#jobCount,
      progress: NO_PROGRESS,
      signal: new AbortController().signal,
    })
    const { source, target } = this.#model
    const differing = [...source.keys(), ...target.keys()].filter((key) => source.get(key) !== target.get(key))
    const found = verification.differences.filter(({ what }) => what !== 'policy')
    expect(new Set(found.map(({ measurement, field }) => `${measurement} ${field}`))).toEqual(
      new Set(differing.map(placeOf).map(({ measurement, field }) => `${measurement} ${field} float`)),
    )
    expect(verification.pointCount).toBe(source.size)
  }

  /** `debug diff --fix` is the user's own change of the target. */
  async #fix(): Promise<void> {
    const call = { progress: NO_PROGRESS, signal: new AbortController().signal }
    const scope = { databases: [this.#database], databaseAtB: null, measurement: null, startNs: null, endNs: null }
    const how = { level: 'bucket', rowCountMax: 1, limiterOf: () => null, files: null } as const
    const { parts } = await diffTargets(this.#source, this.#target, { ...scope, ...how, ...call })
    await copyDifferences(this.#source, this.#target, parts, { ...call, limiter: null, toDatabase: null })
    this.#model.writeOnTarget(this.#model.source)
    expect(await this.#readTarget()).toEqual(this.#model.target)
  }

  async #dump(): Promise<void> {
    const state = new StateDirectory(join(this.#folder, 'dump'))
    for (const fault of ['kill', 'lose'] as const) {
      const { isPlanned, isInterrupted } = state.readJournal()
      if (isPlanned && !isInterrupted) break
      await this.#withFault(state, fault, (connect, signal) => {
        const options = { state, source: this.#sourceAddress(connect), database: this.#database }
        const context = { reporter: { ...NO_PROGRESS, note() {} }, rejected: new RejectedLines(null), signal }
        return writeDump({ ...options, scope: WHOLE_DATABASE, pace: PACE }, context)
      })
    }
    const lines = dumpFiles(state, '').flatMap(({ path }) => gunzipSync(readFileSync(path)).toString().split('\n'))
    const dumped = lines.flatMap((line) => {
      const [, measurement, host, fields = '', time] = /^(\w+),host=(\w+) (\S+) (\d+)$/.exec(line) ?? []
      return Array.from(
        fields.matchAll(/(\w)=(\d+)/g),
        ([, field, value]) => `${measurement} ${host} ${field} ${time},${value}`,
      )
    })
    expect(dumped.sort()).toEqual(Array.from(this.#model.source, String).sort())
    rmSync(state.path, { recursive: true })
  }
}
