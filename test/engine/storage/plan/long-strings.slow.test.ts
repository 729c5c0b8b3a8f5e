import { afterAll, afterEach, beforeAll, expect, test, vi } from 'vitest'
import { Duckdb } from '../../../../src/engine/duckdb/duckdb.js'
import { openTestEngine, type TestEngine } from '../../open-test-engine.js'

const ROWS = 8000
const HOSTS = 400
/** 48 MB in two blocks. A read holds 32 MiB. */
const textOf = (row: number): string => String(row).padEnd(6000, 'x')

let db: TestEngine

beforeAll(async () => {
  db = await openTestEngine({ flushBytesMax: 2 ** 28, memoryBytesMax: 2 ** 29, duckdbMemoryBytesMax: 2 ** 29 })
  for (let from = 0; from < ROWS; from += 1000) {
    const rows = Array.from({ length: 1000 }, (_, i) => from + i)
    await db.write(rows.map((row) => `m,host=${row % HOSTS} s="${textOf(row)}" ${row}`).join('\n'))
    if (from % 2000 > 0) await db.engine.flush()
  }
  // A flush writes smaller blocks than a merge.
  await db.engine.requireFiles().compact()
})

afterEach(() => vi.restoreAllMocks())
afterAll(() => db.remove())

test('the ends of many series decode each block of long texts once', async () => {
  const loads = vi.spyOn(Duckdb.prototype, 'collect')
  expect(await db.ask('SELECT s FROM m ORDER BY time DESC LIMIT 1')).toEqual([
    `m | time=${ROWS - 1} s=${textOf(ROWS - 1)}`,
  ])
  expect(loads).toHaveBeenCalledTimes(2)
})

test('the last value of many series decodes each block of long texts once', async () => {
  const loads = vi.spyOn(Duckdb.prototype, 'collect')
  expect(await db.ask('SELECT last(s) FROM m')).toEqual([`m | time=${ROWS - 1} last=${textOf(ROWS - 1)}`])
  expect(loads.mock.calls.length).toBeLessThanOrEqual(2)
})

test('all rows of many series do not decode a block of long texts for each series', async () => {
  const loads = vi.spyOn(Duckdb.prototype, 'collect')
  expect(await db.ask('SELECT s FROM m WHERE s =~ /^77x/ GROUP BY host')).toEqual([
    `m host=77 | time=77 s=${textOf(77)}`,
  ])
  expect(loads.mock.calls.length).toBeLessThanOrEqual(2)
})
