/** Answers dashboards. A sample is built at most once a second; in between, all clients get the same text. */

import type { Histogram } from 'prom-client'
import {
  type CancelRequest,
  CLOCK_MS_MAX,
  type ClusterDocument,
  type ClusterMember,
  membersOf,
  type NodeServer,
} from '../../client/documents/cluster-documents.ts'
import { toSnakeNames } from '../../client/documents/read-json.ts'
import {
  type HistogramSample,
  type NodeSample,
  type RaftSample,
  readNodeSample,
  type ServerSample,
} from '../../client/documents/server-sample.ts'
import { assessHealth } from '../../client/health/assess-health.ts'
import { HyperbyteError } from '../../engine/index.ts'
import type { ClusterControl, HttpSettings } from '../http/http-settings.ts'
import { BackupCalls } from './backup-calls.ts'
import { buildSample, type SampleSources } from './build-sample.ts'
import { GrowthHistory } from './growth-history.ts'
import { healthFactsOf } from './health-facts.ts'
import { type DiskFacts, ProcessFacts, readDisk } from './process-facts.ts'
import type { RunningFacts } from './running-facts.ts'
import { switchProblemsOf } from './switch-problems.ts'

const SAMPLE_AGE_MS_MAX = 1000
const WATCH_INTERVAL_MS = 60_000

export interface StatusSources extends SampleSources {
  readonly inputs: RunningFacts['inputs']
  readonly switchWatch?: HttpSettings['switchWatch']
  readonly nowMs: () => number
  /** Absent on a single node. */
  readonly cluster?: ClusterControl | undefined
}

/** From this lag on, balancers ask other nodes. */
const LAG_SECONDS_MAX = 10

export class ServerStatus implements NodeServer {
  /** Empty until the server listens. */
  listenUrl = ''
  readonly backupCalls: BackupCalls
  readonly #sources: StatusSources
  readonly #facts: ProcessFacts
  readonly #growth = new GrowthHistory()
  #timer: NodeJS.Timeout | undefined
  #text: Promise<string> | null = null
  #builtAtMs = Number.NEGATIVE_INFINITY

  constructor(sources: StatusSources) {
    this.#sources = sources
    this.backupCalls = new BackupCalls(sources.dataDir)
    this.#facts = new ProcessFacts(sources.dataDir)
    sources.cluster?.describeServer(this)
  }

  /** Measures the growth of the data from now until `close`. */
  startWatching(): void {
    this.#timer = setInterval(() => void this.#watchGrowth(), WATCH_INTERVAL_MS).unref()
    void this.#watchGrowth()
  }

  async describe(isWorkWanted: boolean): Promise<unknown> {
    const { nodes, queries, statements, jobs, events, databases } = await this.#measure('', this.#sources.nowMs())
    const written = databases.map(({ name, pointCount }) => ({ name, pointCount }))
    return toSnakeNames({
      ...nodes[0],
      work: isWorkWanted ? { queries, statements, jobs, events, databases: written } : null,
    })
  }

  cancel({ kind, id }: CancelRequest): void {
    const { engine, activity } = this.#sources
    if (kind === 'query') engine.killQuery(id)
    const refusal = kind === 'job' ? activity.jobs.cancel(String(id)) : null
    if (refusal !== null) throw new HyperbyteError('conflict', refusal)
  }

  /** The sample as JSON. `address`: the server's address that the client used. */
  sample(address: string): Promise<string> {
    const nowMs = this.#sources.nowMs()
    if (this.#text === null || Math.abs(nowMs - this.#builtAtMs) >= SAMPLE_AGE_MS_MAX) {
      this.#builtAtMs = nowMs
      this.#text = this.#build(address, nowMs)
    }
    return this.#text
  }

  /** For `debug status`, which reads the disk itself. */
  async runningFacts(disk: DiskFacts): Promise<RunningFacts> {
    return this.#runningFacts(disk, (await this.#sources.cluster?.view?.document()) ?? null)
  }

  close(): void {
    clearInterval(this.#timer)
    this.#facts.rest()
  }

  async #build(address: string, nowMs: number): Promise<string> {
    const view = this.#sources.cluster?.view ?? null
    const [sample, cluster] = await Promise.all([this.#measure(address, nowMs), view?.dashboard()])
    const { engine, dataDir } = this.#sources
    const disk = await this.#facts.slow(nowMs)
    const running = this.#runningFacts(disk, cluster ?? null)
    const facts = healthFactsOf({ engine, dataDir, disk, nowNs: BigInt(nowMs) * 1_000_000n, running })
    const judged = { ...sample, verdict: assessHealth(facts, sample.time) }
    return JSON.stringify(toSnakeNames(cluster === undefined ? judged : withCluster(judged, cluster)))
  }

  #runningFacts({ usedBytes, freeBytes }: DiskFacts, cluster: ClusterDocument | null): RunningFacts {
    const { backupAgeMsMax, requests, clients, nowMs } = this.#sources
    return {
      backupAgeMsMax,
      requestCounts: requests.counts,
      inputs: this.#sources.inputs,
      switchTroubles: [
        ...switchProblemsOf(this.#sources.engine, this.#sources.switchWatch),
        ...this.backupCalls.problems(nowMs()),
      ],
      clients,
      cluster,
      refusal: this.#sources.cluster?.refusalOf('writes') ?? null,
      diskFullInSeconds: this.#growth.secondsUntilFull(usedBytes, freeBytes, nowMs()),
    }
  }

  /** Measures this server alone, without the other nodes of a cluster. */
  async #measure(address: string, nowMs: number): Promise<ServerSample> {
    const { requests, cluster } = this.#sources
    const [slow, writeLatency, queryLatency] = await Promise.all([
      this.#facts.slow(nowMs),
      readHistogram(requests.writeLatency.histogram),
      readHistogram(requests.queryLatency.histogram),
    ])
    const measured = {
      nowMs,
      address,
      listenUrl: this.listenUrl,
      slow,
      writeLatency,
      queryLatency,
      growth: this.#growth,
      backupCalls: this.backupCalls,
    }
    return buildSample({ ...this.#sources, ...measured, refusal: cluster?.refusalOf('writes') })
  }

  async #watchGrowth(): Promise<void> {
    const { engine, nowMs, dataDir } = this.#sources
    if (nowMs() - this.#builtAtMs > WATCH_INTERVAL_MS) this.#facts.rest()
    if (!this.#growth.isDue(nowMs())) return
    const { usedBytes } = await readDisk(dataDir)
    const databases = new Map(engine.observe.databases().map(({ name, byteCount }) => [name, byteCount]))
    this.#growth.add({ atMs: nowMs(), usedBytes, databases })
  }
}

/** Prometheus counts all values below each bound; the sample has the number of values in each bucket. */
async function readHistogram(histogram: Histogram): Promise<HistogramSample> {
  const { values } = await histogram.get()
  const buckets = values.filter(({ metricName }) => metricName?.endsWith('_bucket'))
  const bounds = buckets.map(({ labels }) => Number(labels['le'])).filter((bound) => Number.isFinite(bound))
  const counts = buckets.map(({ value }, i) => value - (buckets[i - 1]?.value ?? 0))
  return { boundsSeconds: bounds, counts }
}

/** Adds to the sample of one server what the nodes of its cluster say of themselves and of each other. Pure. */
export function withCluster(sample: ServerSample, cluster: ClusterDocument): ServerSample {
  return {
    ...sample,
    nodes: membersOf(cluster).map((member) => nodeOf(member, cluster)),
    replication: cluster.views.flatMap(({ node, readers }) =>
      readers
        .filter(({ seconds }) => seconds !== null)
        .map((reader) => ({
          from: sampleIdOf(node),
          to: sampleIdOf(reader.node),
          lagSeconds: reader.seconds ?? 0,
          entryCount: Number(reader.records),
        })),
    ),
    raft: raftOf(cluster),
  }
}

function nodeOf(member: ClusterMember, { views, leader }: ClusterDocument): NodeSample {
  const { id, address, behind_s: lagSeconds, clock_ms } = member
  // Of a node that is away nothing is known but its name.
  const view = views.find(({ node }) => node === id)
  const own = readNodeSample(view?.server)
  return {
    ...own,
    id: sampleIdOf(id),
    name: member.name ?? '',
    address: address ?? '',
    role: id === leader ? 'leader' : 'follower',
    state: stateOf(member, view?.server ? own.state : 'silent'),
    work: own.work && {
      ...own.work,
      node: id,
      events: own.work.events.map((event) => ({ ...event, node: sampleIdOf(id) })),
    },
    lagSeconds,
    probes: [
      ...own.probes,
      ...(clock_ms === null ? [] : [clockProbe(clock_ms)]),
      ...(view === undefined ? [] : [pointsProbe(view.differing_days)]),
    ],
  }
}

function stateOf({ state, behind_s }: ClusterMember, own: NodeSample['state']): NodeSample['state'] {
  if (state === 'away' || state === 'removed') return 'down'
  if (state === 'joining') return 'joining'
  return state === 'needs-files' || (behind_s ?? 0) > LAG_SECONDS_MAX ? 'lagging' : own
}

function clockProbe(ms: number): NodeSample['probes'][number] {
  const isPassing = Math.abs(ms) <= CLOCK_MS_MAX
  const difference = `${(Math.abs(ms) / 1000).toFixed(1)} s ${ms > 0 ? 'ahead' : 'behind'}`
  return { name: 'clock', isPassing, message: isPassing ? 'in sync with the responding node' : difference }
}

function pointsProbe(dayCount: number): NodeSample['probes'][number] {
  const message =
    dayCount === 0
      ? 'the same as on the other nodes'
      : `the points of ${dayCount} days differ from those on other nodes`
  return { name: 'points', isPassing: dayCount === 0, message }
}

function raftOf({ node, leader, term, views }: ClusterDocument): RaftSample {
  const asked = views.find((view) => view.node === node)
  return {
    term,
    leader: leader === null ? '' : sampleIdOf(leader),
    commitIndex: asked?.raft.commit_index ?? 0,
    snapshotIndex: asked?.raft.snapshot_index ?? 0,
    members: views.map(({ node: id, raft }) => ({
      id: sampleIdOf(id),
      lastIndex: raft.last_index,
      appliedIndex: raft.applied_index,
    })),
    elections: (asked?.elections ?? []).map((election) => ({ ...election, leader: sampleIdOf(election.leader) })),
  }
}

function sampleIdOf(node: number): string {
  return `node ${node}`
}
