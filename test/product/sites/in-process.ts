/**
 * One node in the process of the test: the engine behind the HTTP server. Background work runs only when a step asks for it, so a
 * history repeats exactly. Each start takes other thresholds, which send small data down every way to read and to write.
 */

import { randomBytes } from 'node:crypto'
import { cp, rename, rm } from 'node:fs/promises'
import { uptime } from 'node:os'
import path from 'node:path'
import { createSystemClock } from '../../../src/daemon/system-clock.ts'
import { SHARING_LIMITS, type SharingLimits } from '../../../src/engine/compaction/pack-tables.ts'
import { type Engine, type EngineOptions, openEngine } from '../../../src/engine/index.ts'
import type { LocalEngine } from '../../../src/engine/local-engine.ts'
import { hasWal } from '../../../src/engine/wal/wal-folder.ts'
import { openTierStore } from '../../../src/object-store/tier-store.ts'
import { openServerFor, type TestServer } from '../../daemon/http/open-test-server.ts'
import { openTestPostgres } from '../../daemon/postgres/open-test-postgres.ts'
import {
  BY_OPERATORS,
  BY_PAGES,
  CACHE_ALL,
  IN_FILE_ORDER,
  IN_PARTS,
  IN_SPANS,
  testEngineOptions,
} from '../../engine/open-test-engine.ts'
import { makeOldWal } from '../../engine/wal/make-old-wal.ts'
import { type Answer, askPostgres } from '../client.ts'
import type { Place, Site, SiteClock, World } from './site.ts'

/** Their lengths have no common divisor, so a tuning picks from each list independently. */
const READ_LIMITS = [
  {},
  IN_FILE_ORDER,
  { walkedSeriesMin: 0, ...IN_SPANS },
  { sparseFieldsMin: 0, sparseDensityMax: 1 },
  { fewRows: 0, ...IN_SPANS },
  { ...BY_OPERATORS, ...IN_PARTS },
  IN_SPANS,
]
const WRITERS: Partial<EngineOptions>[] = [{}, { threadBytesMin: 0 }, { compression: { codec: 'snappy', level: 0 } }]
const CACHE_BYTES = [2 ** 24, 200_000]

/**
 * A read goes through its sources once for each part. `IN_PARTS` has room for a single row of a rollup, so a query would take a thousand
 * passes. With these sizes it takes a few dozen.
 */
const PART_BYTES = { usual: 16_384, large: 65_536 }

function readLimitsOf(tuning: number, isLarge = false): EngineOptions['readLimits'] {
  const limits = READ_LIMITS[tuning % READ_LIMITS.length]
  const parts = 'partBytesMax' in limits && { partBytesMax: isLarge ? PART_BYTES.large : PART_BYTES.usual }
  return { ...limits, ...parts, ...(tuning % 17 < 9 && BY_PAGES), ...CACHE_ALL }
}

function noteWay({ kind, reason }: { kind: string; reason: string }): void {
  takenWays.add(kind)
  if (reason.includes('near end')) searchingWays.add(kind)
}

/** The ways that have read a span of a search from the near end. */
export const searchingWays = new Set<string>()

/** From a few rows of each series to some thousand. */
const pieceSizeOf = (tuning: number): number => 1000 + 200 * (tuning % 11) ** 2

/** With tiny limits, tables move between shared files and their own, and a shard group has several shared files. */
function sharingLimitsOf(tuning: number): SharingLimits {
  const size = 1 + (tuning % 13)
  return size > 8 ? SHARING_LIMITS : { tableRowsMax: 30 * size, fileRowsMax: 60 * size, columnsMax: 6 + 2 * size }
}

/** The ways of reading that the queries of all sites have taken. */
export const takenWays = new Set<string>()

export const ONE_NODE: World = inProcess([], ({ tierUrl, environment }) => ({
  changeFeed: { ageMsMax: Number.POSITIVE_INFINITY, byteCountMax: Number.POSITIVE_INFINITY },
  tier: {
    store: openTierStore(tierUrl, environment),
    afterMs: 0,
    afterByPolicy: [],
    cacheBytesMax: 2 ** 22,
    uploadBytesPerSecond: 0,
    timing: { roundMs: 86_400_000 },
  },
}))

export function inProcess(lacks: World['lacks'], optionsOf: (place: Place) => Partial<EngineOptions>): World {
  return {
    lacks,
    open: async (place, fill) => {
      const site = new InProcessSite(path.join(place.folder, 'node'), optionsOf(place))
      await fill?.(site.dataDir)
      await site.start(0, place)
      return site
    },
  }
}

class InProcessSite implements Site {
  readonly isSelfRunning = false
  readonly clock: SiteClock = {
    set: async (_node, errorMs) => {
      this.#clockErrorMs = errorMs
    },
    settle: () => this.#served!.engine.retention.enforce(),
  }
  #clockErrorMs = 0
  readonly #options: Partial<EngineOptions>
  #served: TestServer<Engine> | null = null

  constructor(
    readonly dataDir: string,
    options: Partial<EngineOptions>,
  ) {
    this.#options = options
  }

  get urls(): string[] {
    return [this.#served!.server.url]
  }

  async start(_node: number, { tuning, layout, isLarge }: Place): Promise<void> {
    // As after an upgrade.
    const wal = path.join(this.dataDir, 'wal')
    if (tuning % 3 === 0 && hasWal(wal)) await makeOldWal(wal)
    const engine = await openEngine({
      ...testEngineOptions(this.dataDir),
      nowNs: createSystemClock(() => Date.now() + this.#clockErrorMs),
      uptimeMs: () => uptime() * 1000,
      randomBytes,
      hasMaintenance: false,
      readLimits: readLimitsOf(tuning, isLarge),
      ...WRITERS[tuning % WRITERS.length],
      columnCacheBytesMax: CACHE_BYTES[tuning % CACHE_BYTES.length],
      layout,
      sharingLimits: sharingLimitsOf(tuning),
      repairPieceSize: pieceSizeOf(tuning),
      ...this.#options,
    })
    if (tuning % 5 === 0) await engine.files?.warmUp(1000)
    const query = engine.query.bind(engine)
    engine.query = (request) => query({ onPlan: noteWay, ...request })
    this.#served = await openServerFor(engine)
  }

  /** A kill leaves the files as they are now. No flush or merge may be running. */
  async stop(how: 'restart' | 'kill'): Promise<void> {
    const killed = `${this.dataDir}.killed`
    if (how === 'kill') await cp(this.dataDir, killed, { recursive: true })
    await this.close()
    if (how !== 'kill') return
    await rm(this.dataDir, { recursive: true })
    await rename(killed, this.dataDir)
  }

  flush(): Promise<void> {
    return this.#served!.engine.flush()
  }

  /** ClickHouse merges by itself. */
  async merge(): Promise<void> {
    await this.#served!.engine.files?.compact()
  }

  runViews(): Promise<boolean> {
    return this.#served!.engine.views.runRound(new AbortController().signal)
  }

  runRepairs(): Promise<boolean> {
    return this.#served!.engine.repairs.runRound(new AbortController().signal)
  }

  async askPostgres(statement: string, isStoredOnly?: boolean): Promise<Answer> {
    const listener = await openTestPostgres(this.#served!, { dialect: 'postgresql' })
    return await askPostgres(listener.port, 'db', statement, isStoredOnly).finally(() => listener.close())
  }

  errors(): readonly string[] {
    return this.#served?.logged ?? []
  }

  violations(): readonly string[] {
    const engine = this.#served!.engine as LocalEngine
    return [...(engine.files?.checkTables() ?? []), ...engine.failedChecks().map(({ violation }) => violation)]
  }

  async close(): Promise<void> {
    const served = this.#served
    this.#served = null
    await served?.server.close()
    await served?.engine.close()
  }
}
