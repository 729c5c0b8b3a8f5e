/** Programs read the server's numbers by name: what version 0.1.0 has, stays. Newer names need no line in the golden file. */

import { readFileSync } from 'node:fs'
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { metricsOf } from '../../../src/cli/debug/metrics-of-server.js'
import type { Engine } from '../../../src/engine/index.js'
import { openTestEngine, type TestEngine } from '../../engine/open-test-engine.js'
import { openServerFor, type TestServer } from '../http/open-test-server.js'

type Names = Record<'metrics' | 'top' | 'vars' | 'debugMetrics', readonly string[]>

const RELEASED: Names = JSON.parse(readFileSync(new URL('../../golden/released-names.json', import.meta.url), 'utf8'))

let database: TestEngine
let server: TestServer<Engine>

beforeAll(async () => {
  database = await openTestEngine()
  server = await openServerFor(database.engine)
  await database.write('m,h=a f=1 1')
  await database.ask('SELECT f FROM m')
  // A job, and the event of its end.
  await server.send('POST', '/api/v1/compact')
  await vi.waitUntil(async () => (await getJson('/api/v1/events')).events.length > 0, { timeout: 60_000 })
})

afterAll(async () => {
  await server.server.close()
  await database.remove()
})

async function getJson(path: string) {
  return JSON.parse((await server.send('GET', path)).text)
}

/** `{nodes: [{id: 'a'}]}` → `nodes`, `nodes[].id`, and what lies between */
function namesIn(value: unknown, path = ''): string[] {
  if (typeof value !== 'object' || value === null) return [path]
  const inner = Array.isArray(value)
    ? value.map((each) => [`${path}[]`, each] as const)
    : Object.entries(value).map(([name, each]) => [path === '' ? name : `${path}.${name}`, each] as const)
  return [path, ...inner.flatMap(([name, each]) => namesIn(each, name))]
}

function missing(released: readonly string[], present: readonly string[]): string[] {
  return released.filter((name) => !present.includes(name))
}

test('/metrics has every released metric, of the same type', async () => {
  const { text } = await server.send('GET', '/metrics')
  const present = [...text.matchAll(/^# TYPE (.+)$/gm)].map(([, nameAndType]) => nameAndType)
  expect(missing(RELEASED.metrics, present)).toEqual([])
})

test("the dashboard's sample has every released key", async () => {
  expect(missing(RELEASED.top, namesIn(await getJson('/api/v1/top')))).toEqual([])
})

test('/debug/vars has every released number', async () => {
  const entries = Object.values<{ name?: string; values?: object }>(await getJson('/debug/vars'))
  const modules = Object.fromEntries(entries.map(({ name, values }) => [name, values]))
  expect(missing(RELEASED.vars, namesIn(modules))).toEqual([])
})

test('debug metrics has every released number', async () => {
  const { metrics } = metricsOf(await getJson('/api/v1/debug/server'))
  expect(missing(RELEASED.debugMetrics, Object.keys(metrics))).toEqual([])
})
