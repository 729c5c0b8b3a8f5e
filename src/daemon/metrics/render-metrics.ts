/** Renders the tables of docs/metrics.md; a test compares them with the file. */

import { snakeName } from '../../client/documents/read-shape.js'
import type { MetricGroup } from '../../client/sections/metric-group.js'
import { SECTIONS } from '../../client/sections/sections.js'
import { type CounterRow, ENGINE_COUNTERS } from '../../engine/index.js'
import { POSTGRES_COUNTERS } from './postgres-counters.js'
import { REQUEST_COUNTERS } from './request-counters.js'
import { LATENCIES } from './request-metrics.js'
import { SERVER_METRICS } from './server-metrics.js'

export function renderMetricsManual(): string {
  const ofPostgres = Object.values(POSTGRES_COUNTERS).map(({ metric, text }) => ({ name: metric, text }))
  const latencies = Object.entries(LATENCIES).map(([name, text]) => ({ name, text }))
  return [
    ...renderTable('Database', 'hyperbyte', ENGINE_COUNTERS),
    ...renderTable('HTTP', 'httpd', REQUEST_COUNTERS, 'http_'),
    ...renderGroups('PostgreSQL clients', [{ labels: [], metrics: ofPostgres }]),
    ...renderGroups('Histograms of durations', [{ labels: [], metrics: latencies }]),
    ...Object.entries(SERVER_METRICS).flatMap(([title, groups]) => renderGroups(title, groups)),
    ...SECTIONS.flatMap(({ title, metrics }) => renderGroups(title, metrics)),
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

function renderGroups(title: string, groups: readonly Omit<MetricGroup<never>, 'read'>[]): string[] {
  const lines = groups.flatMap(({ labels, metrics }) => {
    const labelText = labels.map((label) => `\`${label}\``).join(', ')
    return metrics.map(({ name, text }) => `| \`hyperbyte_${name}\` | ${labelText} | ${text} |`)
  })
  return lines.length === 0
    ? []
    : [`## ${title}`, '', '| `/metrics` | Labels | Meaning |', '|---|---|---|', ...lines, '']
}
