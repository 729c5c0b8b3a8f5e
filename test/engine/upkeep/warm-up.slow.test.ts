import { afterEach, expect, onTestFinished, test, vi } from 'vitest'
import { BlockLoader } from '../../../src/engine/storage/blocks/block-loader.js'
import { openTestEngine, type TestEngine } from '../open-test-engine.js'

const ROWS = 20_000
/** A small integer takes a byte. Times with equal steps take next to nothing. */
const FILE_BYTES = ROWS

let db: TestEngine
afterEach(() => db.remove())

function cachedBytes(): number {
  return db.engine.observe.stats().columnCacheBytes
}

async function writeFile(day: number): Promise<void> {
  const lines = Array.from({ length: ROWS }, (_, i) => `m v=${i % 100}i,s="text" ${day * 86_400_000_000_000 + i}`)
  await db.write(lines.join('\n'))
  await db.engine.flush()
}

test('a new file is in the cache before anybody asks for it', async () => {
  db = await openTestEngine()
  await writeFile(1)
  await expect.poll(cachedBytes).toBeGreaterThan(FILE_BYTES)
  expect(await db.ask('SELECT sum(v), last(s) FROM m')).toEqual(['m | time=0 sum=990000 last=text'])
})

/** The warm half holds two of the files. */
const SMALL_CACHE = { columnCacheBytesMax: 6 * FILE_BYTES }

test('half of the cache is left to what people ask for', async () => {
  db = await openTestEngine({ hasHousekeeping: false, ...SMALL_CACHE })
  for (const day of [1, 8, 15, 22, 29]) await writeFile(day)
  await db.engine.requireFiles().warmUp(60_000)
  expect(cachedBytes()).toBeGreaterThan(2 * FILE_BYTES)
  expect(cachedBytes()).toBeLessThanOrEqual(3 * FILE_BYTES)
})

test('a new file is decoded although queries have filled the cache, and its first query decodes nothing', async () => {
  db = await openTestEngine({ hasHousekeeping: false, ...SMALL_CACHE })
  for (const day of [1, 8, 15, 22, 29, 36]) await writeFile(day)
  await db.engine.requireFiles().warmUp(60_000)
  await db.ask('SELECT sum(v) FROM m')
  await writeFile(43)
  await db.engine.requireFiles().warmUp(60_000)
  const decode = vi.spyOn(BlockLoader.prototype, 'loadAtOnce')
  onTestFinished(() => decode.mockRestore())
  expect(await db.ask('SELECT sum(v) FROM m WHERE time >= 43d')).toEqual(['m | time=3715200000000000 sum=990000'])
  expect(decode).not.toHaveBeenCalled()
  await db.ask('SELECT sum(v) FROM m')
  expect(decode).toHaveBeenCalled()
})

test('a file that is dropped while it is decoded leaves nothing in the cache', async () => {
  db = await openTestEngine({ hasHousekeeping: false })
  await writeFile(1)
  await Promise.all([db.engine.requireFiles().warmUp(60_000), db.ask('DROP MEASUREMENT m')])
  expect(cachedBytes()).toBe(0)
})
