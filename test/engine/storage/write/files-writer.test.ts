import { readdir } from 'node:fs/promises'
import { expect, onTestFinished, test, vi } from 'vitest'
import { Duckdb } from '../../../../src/engine/duckdb/duckdb.js'
import { openTestEngine } from '../../open-test-engine.js'

const ROWS = 8000

test('a merge that runs out of memory is repeated, and leaves no file of its first try', async () => {
  let db = await openTestEngine()
  onTestFinished(() => db.remove())
  const { run } = Duckdb.prototype
  let copyCount = 0
  const spy = vi.spyOn(Duckdb.prototype, 'run').mockImplementation(async function (this: Duckdb, sql) {
    if (sql.startsWith('COPY') && ++copyCount === 1) throw new Error('Out of Memory Error: no room')
    await run.call(this, sql)
  })
  onTestFinished(() => spy.mockRestore())
  await db.write('few v=1 1')
  for (const half of [0, 1]) {
    await db.write(Array.from({ length: ROWS }, (_, i) => `m v=1 ${2 * i + half}`).join('\n'))
    await db.engine.flush()
  }
  await db.engine.requireFiles().compact()
  const names = await readdir(db.dataDir, { recursive: true })
  expect([copyCount, names.filter((name) => name.endsWith('.parquet')).length]).toEqual([2, 2])
  db = await db.reopen()
  expect(db.engine.damages.list()).toEqual([])
  expect(await db.ask('SELECT count(v) FROM few, m')).toEqual(['few | time=0 count=1', `m | time=0 count=${2 * ROWS}`])
})
