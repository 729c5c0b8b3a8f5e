/** Builds the document of `GET /api/v1/top` from facts about engine, requests, process and activity. */

import { hostname } from 'node:os'
import { describeEnd, RENEWAL_HINT } from '../../client/documents/certificate-end.ts'
import {
  type DatabaseSample,
  type HistogramSample,
  type NodeSample,
  SAMPLE_SCHEMA,
  type ServerSample,
  type StorageSample,
} from '../../client/documents/server-sample.ts'
import { BACKUP_CALL_PROBE } from '../../client/health/node-reasons.ts'
import { safetySection } from '../../client/sections/safety-section.ts'
import { type FoundSection, measureSections, NODE_SECTIONS, sampleOf } from '../../client/sections/sections.ts'
import { thisMachine } from '../../config/this-machine.ts'
import {
  type DatabaseInsight,
  ENGINE_COUNTERS,
  type Engine,
  type QueryInfo,
  type StatementInfo,
  type StorageInsight,
  shownMeasurement,
} from '../../engine/index.ts'
import type { ServerActivity } from '../activity/server-activity.ts'
import type { ClientRecords } from '../clients/client-records.ts'
import { describeDamages } from '../debug/make-damage.ts'
import { newestNote } from '../debug/to-debug-backup.ts'
import { nameForSample } from '../metrics/name-counters.ts'
import { REQUEST_COUNTERS } from '../metrics/request-counters.ts'
import type { RequestMetrics } from '../metrics/request-metrics.ts'
import type { BackupCalls } from './backup-calls.ts'
import { clientSamples, refusalSamples } from './client-samples.ts'
import type { GrowthHistory } from './growth-history.ts'
import type { SlowFacts } from './process-facts.ts'

const DATABASE_COUNT_MAX = 200
const STATEMENT_COUNT_MAX = 50
const QUERY_COUNT_MAX = 100
const MERGE_COUNT_MAX = 50
const EVENT_COUNT_MAX = 100
const EXPIRY_COUNT_MAX = 5
/** Without a limit, a statement of megabytes would be sent every second. */
const TEXT_CHARACTERS_MAX = 4000

export interface SampleSources {
  readonly engine: Engine
  readonly requests: RequestMetrics
  readonly activity: ServerActivity
  readonly clients: ClientRecords
  readonly version: string
  readonly dataDir: string
  readonly startedAtMs: number
  readonly backupAgeMsMax: number | null
}

interface SampleFacts extends SampleSources {
  readonly nowMs: number
  readonly address: string
  readonly listenUrl: string
  readonly writeLatency: HistogramSample
  readonly queryLatency: HistogramSample
  readonly slow: SlowFacts
  readonly backupCalls: BackupCalls
  readonly growth: GrowthHistory
  /** Why the cluster lets this node take no writes; null = it does, undefined = a single node. */
  readonly refusal: string | null | undefined
}

export function buildSample(facts: SampleFacts): ServerSample {
  const { nowMs, version, engine, activity } = facts
  const { observe } = engine
  const sections = measureSections(engine, NODE_SECTIONS)
  const id = hostname()
  const storage = observe.storage()
  const databases = [...observe.databases()].sort((a, b) => b.byteCount - a.byteCount)
  return {
    schema: SAMPLE_SCHEMA,
    time: timeText(nowMs),
    product: 'hyperbyte',
    version,
    clusterName: '',
    nodes: [nodeOf(id, facts, storage, sections)],
    replication: [],
    raft: null,
    databases: databases.slice(0, DATABASE_COUNT_MAX).map((database) => databaseOf(database, facts)),
    databaseCount: databases.length,
    storage: storageOf(storage),
    ...sampleOf(sections),
    queries: engine.runningQueries().slice(0, QUERY_COUNT_MAX).map(queryOf),
    statements: observe.statements(STATEMENT_COUNT_MAX).map(statementOf),
    jobs: activity.jobs.list(),
    events: activity.events.list(EVENT_COUNT_MAX).map((event) => ({ ...event, node: id })),
    backup: backupOf(facts),
    verdict: null,
  }
}

function nodeOf(id: string, facts: SampleFacts, storage: StorageInsight, sections: FoundSection[]): NodeSample {
  const { nowMs, startedAtMs, engine, slow, growth, requests, writeLatency, queryLatency, refusal } = facts
  const stats = engine.observe.stats()
  const damages = engine.damages.list()
  const cpu = process.cpuUsage()
  const memory = process.memoryUsage()
  return {
    id,
    name: '',
    address: facts.address,
    listenUrl: facts.listenUrl,
    state: stats.isReadOnly ? 'read-only' : 'active',
    role: refusal === undefined ? 'single' : 'follower',
    version: facts.version,
    startedAt: timeText(startedAtMs),
    uptimeSeconds: (nowMs - startedAtMs) / 1000,
    processId: process.pid,
    platform: `${process.platform} ${process.arch}`,
    runtimeVersion: `Node.js ${process.version}`,
    dataDir: facts.dataDir,
    configDigest: '',
    cpuSeconds: (cpu.user + cpu.system) / 1e6 + stats.sqlProcessCpuSeconds,
    cpuCount: coreCount,
    rssBytes: memory.rss + stats.sqlProcessBytes,
    heapUsedBytes: memory.heapUsed,
    heapTotalBytes: memory.heapTotal,
    externalBytes: memory.external,
    eventLoopDelaySeconds: slow.eventLoopDelaySeconds,
    openFileCount: slow.openFileCount,
    lagSeconds: null,
    frozenMemtableCount: storage.frozenMemtableCount,
    ...nameForSample(ENGINE_COUNTERS, stats),
    http: { ...nameForSample(REQUEST_COUNTERS, requests.counts), writeLatency, queryLatency },
    disk: {
      totalBytes: slow.totalBytes,
      freeBytes: slow.freeBytes,
      fullInSeconds: growth.secondsUntilFull(slow.usedBytes, slow.freeBytes, nowMs),
    },
    probes: [
      {
        name: 'ready',
        isPassing: !stats.isReadOnly,
        message: stats.isReadOnly ? `refuses writes: ${engine.observe.writeRefusal()}` : 'accepts writes and queries',
      },
      {
        name: 'stored data',
        isPassing: damages.length === 0,
        message: damages.length === 0 ? 'no data loss has been detected' : describeDamages(damages),
      },
      ...safetySection
        .reasons(engine.failedChecks())
        .map(({ text }) => ({ name: 'safety check', isPassing: false, message: text })),
      ...facts.backupCalls
        .problems(nowMs)
        .map(({ text }) => ({ name: BACKUP_CALL_PROBE, isPassing: false, message: text })),
      ...metadataProbes(engine),
      ...sections.flatMap(sectionProbes),
      ...certificateProbes(requests.counts.certificateEndSeconds * 1000, nowMs),
      ...(refusal === undefined
        ? []
        : [{ name: 'cluster', isPassing: refusal === null, message: refusal ?? 'enough nodes are up for writes' }]),
    ],
    clients: clientSamples(facts.clients, nowMs),
    clientCount: facts.clients.servedCount,
    refusals: refusalSamples(facts.clients, nowMs),
    work: null,
  }
}

function sectionProbes({ key, outage, state }: FoundSection): NodeSample['probes'] {
  if (outage === undefined) return []
  const fault = outage.faultOf(state)
  return [{ name: key, isPassing: fault === null, message: fault ?? outage.passingText }]
}

function certificateProbes(endsAtMs: number, nowMs: number): NodeSample['probes'] {
  if (endsAtMs === 0) return []
  const end = describeEnd(endsAtMs, nowMs)
  const message =
    end === null ? `it expires on ${new Date(endsAtMs).toISOString().slice(0, 10)}` : `it ${end}; ${RENEWAL_HINT}`
  return [{ name: 'certificate', isPassing: end === null, message }]
}

/** Read once, because listing the processors takes longer than building the rest of the sample. */
const coreCount = thisMachine().cpuCount

function backupOf({ engine, backupAgeMsMax }: SampleFacts): ServerSample['backup'] {
  const note = newestNote(engine.backups.list())
  return {
    time: timeOfNs(note?.timeNs ?? null),
    isWhole: note?.covers === 'all',
    isVerified: note !== null && note.verified !== 'none',
    ageSecondsMax: backupAgeMsMax === null ? null : backupAgeMsMax / 1000,
  }
}

function databaseOf(database: DatabaseInsight, { growth, nowMs }: SampleFacts): DatabaseSample {
  const grown = growth.ofDatabase(database.name, database.byteCount, nowMs)
  return {
    name: database.name,
    pointCount: database.writtenRowCount,
    seriesCount: database.seriesCount,
    measurementCount: database.measurementCount,
    ...storedOf(database),
    growthBytes: grown?.bytes ?? null,
    growthSeconds: grown?.seconds ?? 0,
    policies: database.policies.map(({ policy, ...stored }) => ({
      name: policy.name,
      isDefault: policy.name === database.defaultRetentionPolicy,
      durationSeconds: Number(policy.durationNs / 1_000_000_000n),
      shardGroupSeconds: Number(policy.shardGroupDurationNs / 1_000_000_000n),
      ...storedOf(stored),
    })),
  }
}

type Stored = Omit<DatabaseInsight['policies'][number], 'policy'>

/** Translates names of the engine into names of the document. */
export function storedOf({ fileCount, byteCount, rowCount, memoryRowCount, minNs, maxNs }: Stored) {
  return {
    fileCount,
    fileBytes: byteCount,
    rowCount,
    memoryRowCount,
    oldestTime: timeOfNs(minNs),
    newestTime: timeOfNs(maxNs),
  }
}

function storageOf(storage: StorageInsight): StorageSample {
  const fileCount = storage.sizeClasses.reduce((sum, each) => sum + each.fileCount, 0)
  return {
    sizeClasses: storage.sizeClasses,
    smallFileShare: fileCount === 0 ? 0 : storage.sizeClasses[0].fileCount / fileCount,
    isFlushing: storage.isFlushing,
    isCompacting: storage.isMerging,
    mergeQueue: storage.mergeQueue.slice(0, MERGE_COUNT_MAX).map(({ table, bucketStartNs, ...group }) => ({
      ...table,
      measurement: shownMeasurement(table),
      bucketStart: timeOfNs(bucketStartNs),
      ...group,
    })),
    mergeQueueCount: storage.mergeQueue.length,
    mergeQueueBytes: storage.mergeQueue.reduce((sum, { byteCount }) => sum + byteCount, 0),
    expiries: storage.expiries.slice(0, EXPIRY_COUNT_MAX).map(({ atNs, ...expiry }) => ({
      ...expiry,
      nextExpiry: timeOfNs(atNs),
    })),
  }
}

function queryOf(query: QueryInfo): ServerSample['queries'][number] {
  return {
    id: String(query.id),
    text: query.text.slice(0, TEXT_CHARACTERS_MAX),
    database: query.database,
    user: query.user,
    panel: query.panel,
    client: '',
    status: query.status,
    ageSeconds: query.elapsedMs / 1000,
    rowCount: query.readRowCount,
    memoryBytes: query.heldBytes,
  }
}

export function statementOf(statement: StatementInfo): ServerSample['statements'][number] {
  return {
    fingerprint: statement.fingerprint,
    database: statement.database,
    panel: statement.panel,
    callCount: statement.callCount,
    errorCount: statement.errorCount,
    rowCount: statement.rowCount,
    totalSeconds: statement.totalMs / 1000,
    p99Seconds: statement.p99Ms / 1000,
    maxSeconds: statement.maxMs / 1000,
    lastAt: timeText(statement.lastAtMs),
  }
}

function timeText(ms: number): string {
  return new Date(ms).toISOString()
}

/** '' = none; times outside of what a calendar of JavaScript holds do not occur: InfluxDB's end in 2262. */
function timeOfNs(ns: bigint | null): string {
  return ns === null ? '' : timeText(Number(ns / 1_000_000n))
}

function metadataProbes(engine: Engine) {
  const shortage = engine.metadataShortage()
  return shortage?.isFull ? [{ name: 'metadata', isPassing: false, message: shortage.text }] : []
}
