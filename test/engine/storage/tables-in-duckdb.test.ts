import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { Duckdb } from '../../../src/engine/duckdb/duckdb.js'
import { BY_SQL, openTestEngine, type TestEngine } from '../open-test-engine.js'

const ROWS = 10_000

let db: TestEngine

beforeEach(async () => {
  db = await openTestEngine({ readLimits: BY_SQL })
  await db.write(Array.from({ length: ROWS }, (_, i) => `m,host=h${i % 2} v=${1 + (i % 2)} ${i}`).join('\n'))
})

afterEach(async () => {
  vi.restoreAllMocks()
  await db.remove()
})

/** The next time that rows go to DuckDB, its memory does not suffice. The result returns that instance. */
function failAppend(): () => Duckdb {
  let failed: Duckdb | null = null
  vi.spyOn(Duckdb.prototype, 'append').mockImplementationOnce(function (this: Duckdb) {
    failed = this
    return Promise.reject(new Error('no room in a test'))
  })
  return () => failed as unknown as Duckdb
}

async function tablesIn(duckdb: Duckdb): Promise<number> {
  const sql = 'SELECT count(*)::BIGINT FROM duckdb_tables()'
  for await (const { columns } of duckdb.stream(sql, [], ['integer'], null)) return Number(columns[0].values[0])
  return -1
}

test('a query that fails leaves no table behind', async () => {
  await db.engine.flush()
  const failed = failAppend()
  await expect(db.ask('SELECT v FROM m')).rejects.toThrow('no room')
  expect(await tablesIn(failed())).toBe(0)
  expect(await db.ask('SELECT v FROM m')).toHaveLength(ROWS)
})
