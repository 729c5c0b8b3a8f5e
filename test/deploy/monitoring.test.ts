import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { beforeAll, expect, test } from 'vitest'
import { CLICKHOUSE_METRICS } from '../../src/daemon/metrics/clickhouse-metrics.js'
import { CLUSTER_METRICS } from '../../src/daemon/metrics/cluster-metrics.js'
import { INPUT_METRICS } from '../../src/daemon/metrics/input-metrics.js'
import { TIER_METRICS } from '../../src/daemon/metrics/tier-metrics.js'
import { openServerFor } from '../daemon/http/open-test-server.js'
import { openTestEngine } from '../engine/open-test-engine.js'

const fileOf = (name: string) => fileURLToPath(new URL(`../../deploy/monitoring/${name}`, import.meta.url))
let served: string[]

beforeAll(async () => {
  const db = await openTestEngine()
  await db.ask('CREATE CONTINUOUS QUERY q ON db BEGIN SELECT mean(v) INTO a FROM m GROUP BY time(1m) END')
  const { send, server } = await openServerFor(db.engine)
  const { text } = await send('GET', '/metrics')
  await server.close()
  await db.remove()
  served = [...text.match(/^\w+/gm)!, ...Object.keys(CLUSTER_METRICS).map((name) => `hyperbyte_cluster_${name}`)]
  served.push(
    ...Object.keys({ ...INPUT_METRICS, ...CLICKHOUSE_METRICS, ...TIER_METRICS }).map((name) => `hyperbyte_${name}`),
  )
})

test.each(['grafana-dashboard.json', 'prometheus-alerts.yaml'])('a server has every metric that %s uses', (name) => {
  const used = readFileSync(fileOf(name), 'utf8').match(/\b(hyperbyte|process|nodejs)_\w+/g)!
  expect(used.length).toBeGreaterThan(10)
  expect(used.filter((metric) => !served.includes(metric))).toEqual([])
})

test.each(['grafana-dashboard.json', 'prometheus-alerts.yaml'])('the manual names %s', (name) => {
  expect(readFileSync(new URL('../../docs/metrics.md', import.meta.url), 'utf8')).toContain(`deploy/monitoring/${name}`)
})

test('promtool accepts the rules', ({ skip }) => {
  const { error, status, stderr } = spawnSync('promtool', ['check', 'rules', fileOf('prometheus-alerts.yaml')])
  if (error !== undefined) skip('promtool is not installed')
  expect(status, String(stderr)).toBe(0)
})
