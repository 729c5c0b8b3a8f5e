import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { Duckdb } from '../../../src/engine/duckdb/duckdb.js'

const MIB = 2 ** 20

let directory: string
let duckdb: Duckdb

beforeAll(async () => {
  directory = mkdtempSync(path.join(tmpdir(), 'hyperbyte-duckdb-'))
  duckdb = await Duckdb.open({
    dataDir: directory,
    tempDir: path.join(directory, 'tmp'),
    memoryBytesMax: 64 * MIB,
    tempBytesMax: 8 * MIB,
    threads: 2,
  })
})

afterAll(async () => {
  await duckdb.close()
  rmSync(directory, { recursive: true })
})

async function countRows(sql: string, signal: AbortSignal | null = null): Promise<number> {
  let rowCount = 0
  for await (const chunk of duckdb.stream(sql, [], ['integer'], signal)) rowCount += chunk.rowCount
  return rowCount
}

describe('a streamed result', () => {
  it('has every row', async () => {
    expect(await countRows('SELECT range FROM range(1000000)')).toBe(1_000_000)
  })

  it('that fails after its first rows is an error, not a shorter answer', async () => {
    const sql = `SELECT CASE WHEN range = 900000 THEN error('no') ELSE range END FROM range(1000000)`
    await expect(countRows(sql)).rejects.toThrow('Invalid Input Error: no')
  })

  it('leaves its connection ready when the reader stops early', async () => {
    for await (const chunk of duckdb.stream('SELECT range FROM range(1000000)', [], ['integer'], null)) {
      expect(chunk.rowCount).toBeGreaterThan(0)
      break
    }
    expect(await countRows('SELECT range FROM range(10)')).toBe(10)
  })

  it('that needs more memory and temporary files than it may have says what to do', async () => {
    const sql = 'SELECT range FROM range(20000000) ORDER BY hash(range)'
    await expect(countRows(sql)).rejects.toThrow(/raise duckdb\.memory-limit/)
  })

  it('ends when its signal aborts', async () => {
    const controller = new AbortController()
    const rows = duckdb.stream('SELECT range FROM range(100000000)', [], ['integer'], controller.signal)
    await rows.next()
    controller.abort()
    await expect(rows.next()).rejects.toMatchObject({ code: 'query-interrupted' })
  })
})

it('a table of thousands of columns is filled in their order and in that of its rows, with pauses', async () => {
  const columnCount = 600
  const rowCount = 1500
  const names = Array.from({ length: columnCount }, (_, i) => `n${i} BIGINT`).join(', ')
  const values = BigInt64Array.from({ length: rowCount + columnCount }, (_, i) => BigInt(i))
  let pauseCount = 0
  const pause = async (): Promise<void> => {
    pauseCount++
  }
  await duckdb.createTable('broad', names, new Array(columnCount).fill('integer'), pause, async (appender) => {
    for (let from = 0; from < rowCount; from += 500) {
      const slices = Array.from({ length: columnCount }, (_, i) => ({
        column: { type: 'integer' as const, values, validity: null },
        start: from + i,
      }))
      await appender.append(slices, 500)
    }
  })
  const wrong =
    'SELECT n0 FROM broad WHERE n0 <> rowid OR n255 <> rowid + 255 OR n256 <> rowid + 256 OR n599 <> rowid + 599'
  expect(await countRows('SELECT n0 FROM broad')).toBe(rowCount)
  expect(await countRows(wrong)).toBe(0)
  expect(await countRows('SELECT 1::BIGINT FROM duckdb_tables()')).toBe(1)
  expect(pauseCount).toBeGreaterThanOrEqual(12)
  await duckdb.run('DROP TABLE broad')
})

it('nothing stays behind of what failed while other statements held all memory', async () => {
  const column = { type: 'integer', values: new BigInt64Array(2048), validity: null } as const
  const holders: AsyncGenerator<unknown>[] = []
  const failures: unknown[] = []
  const holdAllMemory = async (): Promise<void> => {
    for (const sql of ['SELECT range FROM range(200000) ORDER BY hash(range)', 'FROM range(3000)', 'FROM range(3)']) {
      for (const count = failures.length + 5; failures.length < count;) {
        holders.push(duckdb.stream(sql, [], ['integer'], null))
        await holders
          .at(-1)!
          .next()
          .catch((error) => failures.push(error))
      }
    }
  }
  const created = duckdb.createTable(
    'failed',
    'n BIGINT',
    ['integer'],
    async () => {},
    async (appender) => {
      await appender.append([{ column, start: 0 }], 2048)
      await holdAllMemory()
    },
  )
  const error = await created.catch((cause) => duckdb.explain(cause))
  expect(error).toMatchObject({
    code: 'limit-exceeded',
    message: expect.stringContaining('left next to other queries'),
  })
  for (const holder of holders) await holder.return(undefined)

  // As many at once as there were connections.
  expect(new Set(await Promise.all(holders.map(() => countRows('FROM range(3)'))))).toEqual(new Set([3]))
  await expect.poll(() => countRows(`SELECT 1::BIGINT FROM duckdb_tables() WHERE table_name = 'failed'`)).toBe(0)
})

it.each([1, 600])('a failed append of %d columns gives its memory back at once, and can be repeated', async (count) => {
  const table = `repeated${count}`
  await duckdb.run(`CREATE TABLE ${table} (${Array.from({ length: count }, (_, i) => `n${i} BIGINT`).join(', ')})`)
  const column = { type: 'integer', values: new BigInt64Array(100), validity: null } as const
  const append = (end: () => void): Promise<void> =>
    duckdb.append(
      table,
      new Array(count).fill('integer'),
      async () => {},
      async (appender) => {
        await appender.append(new Array(count).fill({ column, start: 0 }), 100)
        await appender.flush()
        end()
      },
    )
  const used = `SELECT 1::BIGINT FROM duckdb_memory() WHERE tag = 'IN_MEMORY_TABLE' AND memory_usage_bytes > 0`
  await expect(append(() => expect.unreachable('stopped'))).rejects.toThrow('stopped')
  expect(await countRows(used)).toBe(0)
  await append(() => {})
  expect(await countRows(`SELECT n0 FROM ${table}`)).toBe(100)
  await duckdb.dropTable(table)
})
