import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { DEFAULT_HTTP_SETTINGS } from '../../../src/daemon/http/http-settings.js'
import { startHttpServer } from '../../../src/daemon/http/start-http-server.js'
import { findSubject, questionOf } from '../../../src/daemon/rehearsal/dashboard-questions.js'
import { rehearse } from '../../../src/daemon/rehearsal/rehearse.js'
import { openTestEngine, type TestEngine } from '../../engine/open-test-engine.js'

const ROWS = 120_000

let db: TestEngine

beforeEach(async () => {
  db = await openTestEngine()
})

afterEach(() => db.remove())

async function load(seriesOf: (row: number) => string): Promise<void> {
  for (let from = 0; from < ROWS; from += 20_000) {
    const lines = Array.from(
      { length: 20_000 },
      (_, i) => `${seriesOf(from + i)} usage=${i}i ${1_600_000_000 + from + i}000000000`,
    )
    await db.write(lines.join('\n'))
  }
  await db.engine.flush()
  db.engine.forgetStatements()
}

test.each([
  ['with tags', (i: number) => `cpu,host=it's\\ ${i % 10}`],
  ['without tags', () => 'cpu'],
])('the questions before the first client find data %s, and leave no trace', async (_, seriesOf) => {
  await load(seriesOf)
  const { engine } = db
  const query = vi.spyOn(engine, 'query')
  const log = { info: vi.fn(), warn: vi.fn(), error: vi.fn() }
  const settings = { ...DEFAULT_HTTP_SETTINGS, bindPort: 0, isAuthEnabled: true }
  const server = await startHttpServer(engine, settings, log, {}, async (context, closing) => {
    await rehearse(context, closing)
    expect(context.metrics.counts.requestCount).toBe(0)
  })
  try {
    expect(query.mock.calls.length).toBeGreaterThan(8)
    expect(query.mock.calls[1][0].text).toMatch(/^SELECT max\("usage"\) FROM .* GROUP BY time\(1m\)$/)
    expect(engine.observe.statements(10)).toEqual([])
    expect([...log.warn.mock.calls, ...log.error.mock.calls]).toEqual([])
    expect((await fetch(`${server.url}/query?db=db&q=SELECT+*+FROM+cpu`)).status).toBe(403)
  } finally {
    await server.close()
  }
  for (let turn = 0; turn < 20; turn++) {
    const text = questionOf(findSubject(engine)!, turn, (1_600_000_000 + ROWS) * 1000)
    expect(await db.ask(text), text).not.toEqual([])
  }
})

test('a new server rehearses when it has data, unseen by clients, until it closes', async () => {
  const { engine } = db
  const query = vi.spyOn(engine, 'query')
  const log = { info: vi.fn(), warn: vi.fn(), error: vi.fn() }
  const settings = { ...DEFAULT_HTTP_SETTINGS, bindPort: 0, concurrentQueryCountMax: 1 }
  const server = await startHttpServer(engine, settings, log, {}, rehearse)
  try {
    await load((i) => `cpu,host=${i % 10}`)
    await vi.waitUntil(() => query.mock.calls.length > 8, { timeout: 20_000, interval: 1 })
    const answer = await fetch(`${server.url}/query?q=SHOW+QUERIES`)
    expect(await answer.text()).toMatch(/"values":\[\[\d,"SHOW QUERIES"[^[]*$/)
    expect(engine.observe.statements(10).filter(({ fingerprint }) => fingerprint.startsWith('SELECT'))).toEqual([])
  } finally {
    await server.close()
  }
  query.mockClear()
  await new Promise((resolve) => setTimeout(resolve, 1200))
  expect(query).not.toHaveBeenCalled()
})

test('a port that is taken is reported without a rehearsal', async () => {
  const log = { info: vi.fn(), warn: vi.fn(), error: vi.fn() }
  const other = await startHttpServer(db.engine, { ...DEFAULT_HTTP_SETTINGS, bindPort: 0 }, log)
  const settings = { ...DEFAULT_HTTP_SETTINGS, bindPort: other.address.port }
  const beforeListening = vi.fn(rehearse)
  try {
    await expect(startHttpServer(db.engine, settings, log, {}, beforeListening)).rejects.toThrow('EADDRINUSE')
    expect(beforeListening).not.toHaveBeenCalled()
  } finally {
    await other.close()
  }
})
