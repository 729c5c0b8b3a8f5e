import { afterAll, beforeAll, expect, test } from 'vitest'
import { openTestEngine, type TestEngine } from './open-test-engine.js'

const FIRST_MS = Date.parse('2018-01-01T00:00:00Z')
/** 37 minutes, so that the points fall on all times of the day. */
const STEP_MS = 2_220_000
const ROW_COUNT = 14_300
const CALLS = 'count(v), sum(v), min(v), last(v)'

let db: TestEngine

beforeAll(async () => {
  db = await openTestEngine()
  const lines = Array.from({ length: ROW_COUNT }, (_, i) => `m,t=${i % 2} v=${i % 97}i ${FIRST_MS + i * STEP_MS}000000`)
  await db.write(lines.slice(0, -1000).join('\n'))
  await db.engine.flush()
  await db.write(lines.slice(-1000).join('\n'))
})

afterAll(() => db.remove())

// São Paulo skips and repeats its midnight, and Lord Howe moves by half an hour.
test.each(['Europe/Berlin', 'America/Sao_Paulo', 'Australia/Lord_Howe', 'Asia/Kathmandu'])(
  'storage cuts local time in %s into the same buckets as the operators',
  async (zone) => {
    for (const interval of ['90m', '2h', '7h', '1d', '1d, 2h', '1d, -90m', '1w', '30d', '1mo']) {
      const rest = `FROM m WHERE time >= '2018-01-03' AND time < '2019-02-01' GROUP BY time(${interval}), t fill(none) tz('${zone}')`
      // Storage has no `stddev` of so few rows, and so returns the rows.
      const expected = (await db.ask(`SELECT ${CALLS}, stddev(v) ${rest}`)).map((row) => row.replace(/ stddev=.*/, ''))
      expect(await db.ask(`SELECT ${CALLS} ${rest}`), interval).toEqual(expected)
    }
  },
)

test.each(['1d', '1mo'])('the kernel computes buckets of %s in local time', async (interval) => {
  const select = `SELECT ${CALLS} FROM m WHERE time < '2019-02-01' GROUP BY time(${interval}) tz('Europe/Berlin')`
  expect((await db.ask(`EXPLAIN ANALYZE ${select}`)).join('\n')).toContain('way: kernel')
})
