/** Renders the tables of docs/metrics.md; a test compares them with the file. */

import { toSnakeNames } from '../../client/documents/read-shape.js'
import { type CounterRow, ENGINE_COUNTERS } from '../../engine/index.js'
import { CLICKHOUSE_METRICS } from './clickhouse-metrics.js'
import { CLUSTER_METRICS } from './cluster-metrics.js'
import { INPUT_METRICS } from './input-metrics.js'
import { LABELLED_METRICS, type LabelledMetric } from './labelled-metrics.js'
import { POSTGRES_COUNTERS } from './postgres-counters.js'
import { REQUEST_COUNTERS } from './request-counters.js'
import { LATENCIES } from './request-metrics.js'
import { TIER_METRICS } from './tier-metrics.js'

export function renderMetricsManual(): string {
  const latencies = Object.entries(LATENCIES).map(([name, text]) => `| \`hyperbyte_${name}\` | ${text} |`)
  return [
    ...renderTable('Database', 'hyperbyte', ENGINE_COUNTERS),
    ...renderTable('HTTP', 'httpd', REQUEST_COUNTERS, 'http_'),
    '## PostgreSQL clients',
    '',
    '| `/metrics` | Kind | Meaning |',
    '|---|---|---|',
    ...Object.values(POSTGRES_COUNTERS).map(
      ({ metric, kind, text }) => `| \`hyperbyte_${metric}\` | ${kind} | ${text} |`,
    ),
    '',
    '## Durations',
    '',
    'Histograms, in seconds.',
    '',
    '| `/metrics` | Meaning |',
    '|---|---|',
    ...latencies,
    '',
    ...renderLabelled('Databases, refusals and continuous queries', LABELLED_METRICS),
    ...renderLabelled('Inputs', INPUT_METRICS),
    ...renderLabelled('Tiering', TIER_METRICS),
    ...renderLabelled('ClickHouse', CLICKHOUSE_METRICS),
    '## Cluster',
    '',
    'Only on nodes of a [cluster](cluster.md).',
    '',
    '| `/metrics` | Meaning |',
    '|---|---|',
    ...Object.entries(CLUSTER_METRICS).map(([name, text]) => `| \`hyperbyte_cluster_${name}\` | ${text} |`),
    '',
  ].join('\n')
}

/** `prefix`: the prefix of the names in `debug metrics`. */
function renderTable(title: string, module: string, rows: Record<string, CounterRow>, prefix = ''): string[] {
  const lines = Object.entries(rows).map(([key, { kind, unit, metric, text, sampleKey = key, statsKey = key }]) => {
    const names = [`hyperbyte_${metric}`, `${prefix}${snakeName(key)}`, snakeName(sampleKey), statsKey]
    return `| ${[...names.map((name) => `\`${name}\``), kind, unit, text].join(' | ')} |`
  })
  return [
    `## ${title}`,
    '',
    `| \`/metrics\` | \`debug metrics\` | \`/api/v1/top\` | \`/debug/vars\`, \`${module}\` | Kind | Unit | Meaning |`,
    '|---|---|---|---|---|---|---|',
    ...lines,
    '',
  ]
}

function renderLabelled(title: string, metrics: Readonly<Record<string, LabelledMetric>>): string[] {
  const lines = Object.entries(metrics).map(
    ([name, { labels, text }]) =>
      `| \`hyperbyte_${name}\` | ${labels.map((label) => `\`${label}\``).join(', ')} | ${text} |`,
  )
  return [`## ${title}`, '', '| `/metrics` | Labels | Meaning |', '|---|---|---|', ...lines, '']
}

function snakeName(name: string): string {
  return Object.keys(toSnakeNames({ [name]: 0 }))[0]
}
