import { mkdtemp, readdir, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { Duckdb } from '../../../src/engine/duckdb/duckdb.js'
import { openDuckdbs } from '../../../src/engine/duckdb/open-duckdbs.js'

test('a query and a SQL statement that both spill to disk read their own rows back', async () => {
  const dataDir = await mkdtemp(path.join(tmpdir(), 'hyperbyte-test-'))
  const opened: Duckdb[] = []
  onTestFinished(async () => {
    for (const each of opened) await each.close()
    await rm(dataDir, { recursive: true })
  })
  const settings = { dataDir, duckdbMemoryBytesMax: 2 ** 26, duckdbThreads: 1 }
  const { duckdb, sqlOptions } = await openDuckdbs(settings)
  const forSql = await Duckdb.open(sqlOptions)
  opened.push(duckdb, forSql)
  // 96 MB each.
  const rowsOf = (salt: number): string => `SELECT hash(i, ${salt}) AS h FROM range(12000000) AS r(i)`
  await duckdb.run(`CREATE TABLE t AS ${rowsOf(1)}`)
  await forSql.run(`CREATE TABLE t AS ${rowsOf(2)}`)
  const sql = `SELECT (SELECT bit_xor(h) FROM t) = (SELECT bit_xor(h) FROM (${rowsOf(1)}))`
  const answers: unknown[] = []
  for await (const { columns } of duckdb.stream(sql, [], ['boolean'], null)) answers.push(columns[0].values[0])
  expect(answers).toEqual([1])
  expect(await readdir(dataDir)).toEqual(['tmp', 'tmp.sql-'])
})
