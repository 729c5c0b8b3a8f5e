/** DuckDB runs the two queries of docs/formats/parquet.md on a database with an overwrite, a delete, late columns and rows in memory. */

import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { DuckDBInstance } from '@duckdb/node-api'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { runStatement } from '../../src/client/run-statement.js'
import { DirectoryTarget } from '../../src/daemon/directory-target.js'
import { NO_PROGRESS } from '../../src/operations/progress.js'
import { exportDatabase } from '../../src/operations/transfer/export-database.js'
import { testEngineOptions } from '../engine/open-test-engine.js'

const PAGE = readFileSync(new URL('../../docs/formats/parquet.md', import.meta.url), 'utf8')
const [OF_EXPORT, OF_DIRECTORY] = [...PAGE.matchAll(/```sql\n(.*?)\n```/gs)].map(([, sql]) => sql)

let folder: string
let source: DirectoryTarget

beforeAll(async () => {
  folder = mkdtempSync(path.join(tmpdir(), 'hyperbyte-other-tools-'))
  source = await DirectoryTarget.open(testEngineOptions(path.join(folder, 'hyperbyte-data')))
  const write = (lines: string) =>
    source.write({ database: 'db', retentionPolicy: '', precision: 's', body: Buffer.from(lines), isCompressed: false })
  await runStatement(source, 'CREATE DATABASE db')
  for (const lines of ['cpu v=1 1\ncpu v=2 2', 'cpu v=10 1\ncpu,host=late v=3,late=4 3']) {
    await write(lines)
    await source.engine.flush()
  }
  await runStatement(source, 'DELETE FROM cpu WHERE time = 2s', { database: 'db' })
  await write('cpu v=5 5')
})

afterAll(async () => {
  await source.close()
  rmSync(folder, { recursive: true })
})

/** Rows of seconds, `host`, `v` and `late`. */
async function rowsOf(sql: string): Promise<unknown[]> {
  const instance = await DuckDBInstance.create(':memory:')
  const connection = await instance.connect()
  try {
    const here = sql.replace("'", `'${folder}/`)
    return (await connection.runAndReadAll(`SELECT epoch(time), host, v, late FROM (${here}) ORDER BY 1, 3`)).getRows()
  } finally {
    connection.closeSync()
    instance.closeSync()
  }
}

test('DuckDB reads from an export what a query returns', async () => {
  await exportDatabase({
    source,
    database: 'db',
    retentionPolicy: '',
    measurements: [],
    window: { startNs: -(2n ** 63n), endNs: 2n ** 63n - 1n },
    where: '',
    format: 'parquet',
    isCompressed: false,
    isDaily: false,
    directory: path.join(folder, 'exported'),
    isResumed: false,
    tempDir: folder,
    progress: NO_PROGRESS,
    signal: new AbortController().signal,
  })
  expect(await rowsOf(OF_EXPORT)).toEqual([
    [1, null, 10, null],
    [3, 'late', 3, 4],
    [5, null, 5, null],
  ])
})

test('DuckDB reads all columns of the data directory, with old rows and without those in memory', async () => {
  const table = path.join(folder, 'hyperbyte-data/data/db/autogen/cpu')
  writeFileSync(path.join(table, readdirSync(table)[0], '00_000000ff.parquet.tmp'), 'unfinished')
  expect(await rowsOf(OF_DIRECTORY)).toEqual([
    [1, null, 1, null],
    [1, null, 10, null],
    [2, null, 2, null],
    [3, 'late', 3, 4],
  ])
})
