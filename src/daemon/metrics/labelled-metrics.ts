/**
 * The metrics of databases, refusals, continuous queries and views, on `/metrics` only. Their labels have names of clients and databases,
 * so they are printed for each request, from the entries that its user may see.
 */

import { Counter, Gauge, Registry } from 'prom-client'
import type { ClickHouseSample } from '../../client/documents/clickhouse-sample.js'
import { REFUSAL_CAUSES, type RefusalCause } from '../../client/documents/refusal-causes.js'
import type { TierSample } from '../../client/documents/tier-sample.js'
import type { ContinuousQueryInfo, DatabaseInsight, ViewStatus } from '../../engine/index.js'
import type { ClientRecords } from '../clients/client-records.js'
import type { RefusedClient } from '../clients/refused-clients.js'
import type { InputCounters } from '../inputs/input-counters.js'
import { lastSuccessNsOf } from '../status/continuous-query-states.js'
import { CLICKHOUSE_METRICS } from './clickhouse-metrics.js'
import { INPUT_METRICS } from './input-metrics.js'
import { TIER_METRICS } from './tier-metrics.js'

export interface LabelledSources {
  readonly clients: ClientRecords
  readonly refused: readonly Readonly<RefusedClient>[]
  readonly databases: readonly DatabaseInsight[]
  readonly queries: readonly ContinuousQueryInfo[]
  readonly views: readonly ViewStatus[]
  readonly inputs: readonly InputCounters[]
  readonly clickhouse: ClickHouseSample | null
  readonly tier: TierSample | null
}

/** The values of the labels, and the value of the time series. */
type Series = readonly [labels: readonly string[], value: number]

export interface LabelledMetric {
  readonly labels: readonly string[]
  readonly text: string
  readonly read: (sources: LabelledSources) => readonly Series[]
}

const CAUSES = Object.keys(REFUSAL_CAUSES) as readonly RefusalCause[]

/** By their names after `hyperbyte_`. Those that end with `_total` are counters, the others gauges. */
export const LABELLED_METRICS: Readonly<Record<string, LabelledMetric>> = {
  database_points_written_total: ofDatabase('Points written through this node.', 'writtenRowCount'),
  database_series: ofDatabase('Series.', 'seriesCount'),
  database_bytes: ofDatabase('Size of the live Parquet files.', 'byteCount'),
  refused_requests_total: {
    labels: ['cause', 'use'],
    text: 'Requests refused, whole or in part. `use` is `write`, `query` or `other`.',
    read: ({ clients }) =>
      CAUSES.flatMap((cause) =>
        Object.entries(clients.totalsOf(cause).requestCounts).map(([use, count]): Series => [[cause, use], count]),
      ),
  },
  refused_points_total: {
    labels: ['cause'],
    text: 'Points refused by partial writes. A request that is refused before its body is parsed adds none.',
    read: ({ clients }) => CAUSES.map((cause) => [[cause], clients.totalsOf(cause).pointCount]),
  },
  client_refused_requests_total: {
    labels: ['cause', 'use', 'user', 'client', 'database'],
    text: 'Requests refused, by client: at most 50 named clients for each cause. Only admins get this metric.',
    read: ({ refused }) =>
      refused.map(({ cause, use, user, address, database, count }) => [[cause, use, user, address, database], count]),
  },
  continuous_query_successes_total: ofQuery('Successful runs since the query was created.', (run) => run?.okCount ?? 0),
  continuous_query_failures_total: ofQuery('Failed runs since the query was created.', (run) => run?.failCount ?? 0),
  continuous_query_failing: ofQuery('1 when the last run failed, else 0.', (run) => (run?.error ? 1 : 0)),
  continuous_query_last_success_timestamp_seconds: ofQuery(
    'When the last successful run began; 0 when there was none.',
    (run) => Number((lastSuccessNsOf(run) ?? 0n) / 1_000_000_000n),
  ),
  continuous_query_failed_intervals: ofQuery(
    'Time ranges whose runs failed and that no later run has computed.',
    (run) => run?.failedRanges?.length ?? 0,
  ),
  view_buckets_waiting: ofView('Buckets that the materialized view has to compute.', (view) => view.waitingCount),
  view_complete_timestamp_seconds: ofView(
    'Each bucket before this time is computed, waiting or frozen; 0 before the first run.',
    (view) => Number((view.completeNs ?? 0n) / 1_000_000_000n),
  ),
  view_failing: ofView('1 while the view has an error, else 0.', (view) => (view.error === null ? 0 : 1)),
  view_held_bytes: ofView(
    'Files of expired raw data that stay until the view has computed them.',
    (view) => view.heldByteCount,
  ),
}

function ofDatabase(text: string, key: 'writtenRowCount' | 'seriesCount' | 'byteCount'): LabelledMetric {
  return { labels: ['database'], text, read: ({ databases }) => databases.map((each) => [[each.name], each[key]]) }
}

function ofQuery(text: string, read: (run: ContinuousQueryInfo['run']) => number): LabelledMetric {
  return {
    labels: ['database', 'query'],
    text,
    read: ({ queries }) => queries.map(({ database, name, run }) => [[database, name], read(run)]),
  }
}

function ofView(text: string, read: (view: ViewStatus) => number): LabelledMetric {
  return {
    labels: ['database', 'view'],
    text,
    read: ({ views }) => views.map((view) => [[view.database, view.name], read(view)]),
  }
}

export async function printLabelledMetrics(sources: LabelledSources): Promise<string> {
  const registry = new Registry()
  for (const [name, { labels, text, read }] of Object.entries({
    ...LABELLED_METRICS,
    ...INPUT_METRICS,
    ...(sources.clickhouse && CLICKHOUSE_METRICS),
    ...(sources.tier && TIER_METRICS),
  })) {
    const options = { name: `hyperbyte_${name}`, help: text, labelNames: labels, registers: [registry] }
    const metric = name.endsWith('_total') ? new Counter(options) : new Gauge(options)
    for (const [values, value] of read(sources)) metric.labels(...values).inc(value)
  }
  return await registry.metrics()
}
