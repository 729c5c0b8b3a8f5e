import { readdir } from 'node:fs/promises'
import { expect, onTestFinished, test, vi } from 'vitest'
import { Duckdb } from '../../../../src/engine/duckdb/duckdb.js'
import { openTestEngine } from '../../open-test-engine.js'

const ROWS = 8000
const WEEK_NS = 7 * 86_400_000_000_000

test('a flush that runs out of memory at its second file leaves no file of its first try', async () => {
  let db = await openTestEngine()
  onTestFinished(() => db.remove())
  const { run } = Duckdb.prototype
  let copyCount = 0
  const spy = vi.spyOn(Duckdb.prototype, 'run').mockImplementation(async function (this: Duckdb, sql) {
    if (sql.startsWith('COPY') && ++copyCount === 2) throw new Error('Out of Memory Error: no room')
    await run.call(this, sql)
  })
  onTestFinished(() => spy.mockRestore())
  await db.write('few v=1 1')
  await db.write(Array.from({ length: 2 * ROWS }, (_, i) => `m v=1 ${(i % 2) * WEEK_NS + i}`).join('\n'))
  await db.engine.flush()
  const names = await readdir(db.dataDir, { recursive: true })
  expect([copyCount, names.filter((name) => name.endsWith('.parquet')).length]).toEqual([4, 3])
  db = await db.reopen()
  expect(db.engine.damages.list()).toEqual([])
  expect(await db.ask('SELECT count(v) FROM few, m')).toEqual(['few | time=0 count=1', `m | time=0 count=${2 * ROWS}`])
})
