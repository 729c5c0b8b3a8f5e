import { afterAll, beforeAll, expect, test } from 'vitest'
import { openServerFor } from '../../daemon/http/open-test-server.ts'
import { openTestEngine } from '../../engine/open-test-engine.ts'
import { repetitions, scaleTimeout } from '../../support/repetitions.ts'
import { seedsFrom } from '../../support/seed.ts'
import { type HistoryKind, runHistory } from './copy-history.ts'

/** The stand-in for InfluxDB 3 Core makes each query twice as slow. A switch and a restore start up to three processes. */
const COUNTS = {
  server: { short: 4, long: 100 },
  core: { short: 2, long: 100 },
  version2: { short: 2, long: 100 },
  directory: { short: 2, long: 100 },
  backup: { short: 2, long: 100 },
  switch: { short: 1, long: 50 },
  restore: { short: 1, long: 50 },
} satisfies Record<HistoryKind, object>

const stack = new AsyncDisposableStack()
let urls: { sourceUrl: string; targetUrl: string }

beforeAll(async () => {
  const start = async (): Promise<string> => {
    const db = stack.adopt(await openTestEngine(), (each) => each.remove())
    return stack.adopt((await openServerFor(db.engine)).server, (server) => server.close()).url
  }
  urls = { sourceUrl: await start(), targetUrl: await start() }
})

afterAll(() => stack.disposeAsync())

test.each(Object.keys(COUNTS) as HistoryKind[])(
  '%s: each run copies a value or names its time, and undoes no change of the target',
  { timeout: scaleTimeout(300_000) },
  async (kind) => {
    let openCount = 0
    for (const seed of seedsFrom(1, repetitions(COUNTS[kind]))) openCount += await runHistory({ seed, kind, ...urls })
    expect(openCount).toBeGreaterThan(0)
  },
)
