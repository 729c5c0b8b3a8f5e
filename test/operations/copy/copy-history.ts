/**
 * One generated history of a backfill: both sides change at random, between runs that are killed, lose responses, follow, and decide with
 * `--redo` and `--keep-target`. `copy-model.ts` judges each command. A kill ends the run at a random request, and puts the journal back to
 * what it was at that moment.
 */

import { existsSync, mkdtempDisposableSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { expect } from 'vitest'
import { ClientError } from '../../../src/client/client-error.ts'
import type { HttpClient } from '../../../src/client/http-client.ts'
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
import { Random } from '../../support/random.ts'
import { openStandIn } from '../backfill/influxdb3/stand-in.ts'
import { type Files, folderWith, metaDb, portable, WEEK_NS } from '../influx-files/make-influx-files.ts'
import { tsmFile } from '../influx-files/shard/write-files.ts'
import { CopyModel, keyOf, type Place, placeOf, type Values } from './copy-model.ts'

export const SOURCE_KINDS = ['server', 'core', 'directory', 'backup'] as const

export interface HistorySetting {
  readonly seed: number
  readonly kind: (typeof SOURCE_KINDS)[number]
  readonly sourceUrl: string
  readonly targetUrl: string
}

const STEP_COUNT = 30
const KILLED = new Error('killed')
const PACE = { ...DEFAULT_PACE, slicePointCount: 12 }
const MEASUREMENTS = ['cpu', 'mem']
const SHARD_IDS = [2, 3, 4]
const OLD_TIMES = Array.from({ length: 24 }, (_, i) => BigInt(i + 1) * 20n * HOUR_NS)

/** Resolves with the number of slices that runs have left to the user. */
export async function runHistory(setting: HistorySetting): Promise<number> {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'hyperbyte-copies-'))
  await using source = await openTestClient(setting.sourceUrl)
  await using target = await openTestClient(setting.targetUrl)
  const timesInFiles = () => OLD_TIMES.slice(0, 12)
  const isShown = (database: string) => database === `core${setting.seed}`
  await using core = await openStandIn(setting.sourceUrl, { fileCountMax: 5, timesInFiles, isShown })
  const sourceUrl = setting.kind === 'core' ? core.url : setting.sourceUrl
  return await new History({ ...setting, sourceUrl }, folder.path, source, target).run()
}

class History {
  readonly #setting: HistorySetting
  readonly #folder: string
  readonly #source: HttpClient
  readonly #target: HttpClient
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

  constructor(setting: HistorySetting, folder: string, source: HttpClient, target: HttpClient) {
    this.#setting = setting
    this.#folder = folder
    this.#source = source
    this.#target = target
    this.#random = Random.scattered(setting.seed)
    this.#database = `${setting.kind}${setting.seed}`
    this.#state = new StateDirectory(join(folder, 'state'))
    this.#isPeaceful = this.#random.chance(0.25)
    const recent = Array.from({ length: 12 }, (_, i) => BigInt(Date.now() + (i - 10) * 180_000) * NS_PER_MS)
    this.#times = this.#isServer ? [...OLD_TIMES, ...recent] : OLD_TIMES
  }

  async run(): Promise<number> {
    const isServer = this.#isServer
    using _lock = { [Symbol.dispose]: this.#state.lock() }
    if (isServer) await runStatement(this.#source, `CREATE DATABASE ${this.#database} WITH NAME rp`)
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
    const place = { database: this.#database, retentionPolicy: 'rp', precision: 'ns', isCompressed: false }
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

  /** A shard's file changes its name only when its values change. */
  async #writeFiles(): Promise<void> {
    const shards = SHARD_IDS.map((id) => {
      const own = [...this.#model.source]
        .map(([key, value]) => ({ ...placeOf(key), value }))
        .filter(({ timeNs }) => (timeNs - 1n) / WEEK_NS === BigInt(id - 2))
        .sort((a, b) => Number(a.timeNs - b.timeNs))
      const byKey = Map.groupBy(own, ({ measurement, host, field }) => `${measurement},host=${host}#!~#${field}`)
      const keys = Array.from(byKey, ([key, points]) => ({
        key,
        type: 'float' as const,
        blocks: [points.map(({ timeNs, value }) => [timeNs, value] as const)],
      }))
      return [id, tsmFile(keys)] as const
    })
    const meta = metaDb({ [this.#database]: SHARD_IDS })
    const name = '000000001-000000001.tsm'
    const archives = Object.fromEntries(shards.map(([id, file]) => [`${this.#database}/${id}`, { [name]: file }]))
    const files: Files =
      this.#setting.kind === 'backup'
        ? await portable('20260105T020000Z', meta, archives)
        : Object.fromEntries([
            ['meta/meta.db', meta],
            ['wal/.keep', ''],
            ...shards.map(([id, file]) => [`data/${this.#database}/rp/${id}/${name}`, file]),
          ])
    const folder = join(this.#folder, 'influxdb')
    const isChanged = ([path, bytes]: [string, string | Buffer]) =>
      !existsSync(join(folder, path)) || !readFileSync(join(folder, path)).equals(Buffer.from(bytes))
    folderWith(Object.fromEntries(Object.entries(files).filter(isChanged)), folder)
  }

  #sourceAddress(connect = (url: string) => openTestClient(url)): SourceAddress {
    if (this.#isServer) return { address: this.#setting.sourceUrl, connect, confirmAllFiles: async () => {} }
    return { address: join(this.#folder, 'influxdb'), isExpiredKept: true }
  }

  /** `onStep` is called before and after each write, and for each part of a read. It may throw. */
  async #openFaulty(url: string, onStep: () => void): Promise<HttpClient> {
    const client = await openTestClient(url)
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
      journal = readFileSync(path)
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
      const target = { ...open, open: () => connect(this.#setting.targetUrl) }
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
    const text = 'SELECT * FROM rp./cpu|mem/ GROUP BY *'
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
      openTarget: () => openTestClient(this.#setting.targetUrl),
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
