/**
 * The page `/metrics` for Prometheus: all rows of the tables of counters, histograms of durations, and prom-client's
 * metrics of the process and of Node. It is the same for every user; labelled-metrics.ts has the metrics with names.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { Counter, collectDefaultMetrics, Gauge, Registry } from 'prom-client'
import { type CounterRow, type CounterValues, ENGINE_COUNTERS } from '../../engine/index.js'
import type { ClusterControl } from '../http/http-settings.js'
import type { ListenerServices } from '../listener-services.js'
import { registerClusterMetrics } from './cluster-metrics.js'
import { POSTGRES_COUNTERS } from './postgres-counters.js'
import { REQUEST_COUNTERS } from './request-counters.js'
import type { RequestMetrics } from './request-metrics.js'

/** After this time there are some delays to tell. */
const FIRST_DELAYS_MS = 50

export class MetricsPage {
  readonly #registry = new Registry()
  readonly #tables: readonly (() => void)[]
  #isWatching = false

  /** `cluster`: absent on a single node. */
  constructor(
    requests: RequestMetrics,
    { engine: { observe }, postgresCounts }: ListenerServices,
    cluster?: ClusterControl,
  ) {
    this.#registry.registerMetric(requests.writeLatency.histogram)
    this.#registry.registerMetric(requests.queryLatency.histogram)
    this.#tables = [
      this.#register(REQUEST_COUNTERS, () => requests.counts),
      this.#register(POSTGRES_COUNTERS, () => postgresCounts),
      this.#register(ENGINE_COUNTERS, () => observe.stats()),
      ...(cluster === undefined ? [] : [registerClusterMetrics(this.#registry, cluster)]),
    ]
  }

  get contentType(): string {
    return this.#registry.contentType
  }

  async print(): Promise<string> {
    if (!this.#isWatching) {
      // From the first request on, because the measurement of delays wakes the process a hundred times a second.
      this.#isWatching = true
      collectDefaultMetrics({ register: this.#registry })
      this.#addEarlierProcessorTime()
      await sleep(FIRST_DELAYS_MS)
    }
    for (const update of this.#tables) update()
    return await this.#registry.metrics()
  }

  /** prom-client counts from the call that registers its metrics. */
  #addEarlierProcessorTime(): void {
    const { user, system } = process.cpuUsage()
    const microseconds = {
      process_cpu_user_seconds_total: user,
      process_cpu_system_seconds_total: system,
      process_cpu_seconds_total: user + system,
    }
    for (const [name, value] of Object.entries(microseconds)) {
      const counter = this.#registry.getSingleMetric(name) as Counter
      counter.inc(value / 1e6)
    }
  }

  /** Returns a function that updates the metrics of the table, all from one reading. */
  #register<Rows extends Record<string, CounterRow>>(rows: Rows, read: () => CounterValues<Rows>): () => void {
    const setters = Object.entries(rows).map(([key, row]) => [key, this.#setterOf(row)] as const)
    return () => {
      const values = read()
      for (const [key, set] of setters) set(Number(values[key]))
    }
  }

  #setterOf({ kind, metric, text }: CounterRow): (value: number) => void {
    const options = { name: `hyperbyte_${metric}`, help: text, registers: [this.#registry] }
    if (kind === 'gauge') {
      const gauge = new Gauge(options)
      return (value) => gauge.set(value)
    }
    const counter = new Counter(options)
    return (value) => {
      counter.reset()
      counter.inc(value)
    }
  }
}
