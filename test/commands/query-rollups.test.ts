import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import Query from '../../src/commands/query.js'
import { openServerFor } from '../daemon/http/open-test-server.js'
import { openTestPostgres, textRows } from '../daemon/postgres/open-test-postgres.js'
import { pointsOfDays, RollupUnderTest, SEAM } from '../engine/rollups/open-rollup.js'
import { runInProcess } from './run-in-process.js'

test('query reads rollups unless they are off, and each format warns of expired points', async () => {
  const rollup = await RollupUnderTest.open(pointsOfDays(10, 7))
  const { server } = await openServerFor(rollup.db.engine)
  onTestFinished(() => server.close())
  const out = join(rollup.db.dataDir, 'answer')
  const query = async (...args: string[]) => {
    const { stderr } = await runInProcess(Query, '--host', server.url, '-d', 'db', '--out', out, ...args)
    return { stderr, stdout: readFileSync(out, 'utf8') }
  }
  expect((await query('SELECT count(v) FROM cpu')).stdout).toContain(' 216')
  expect((await query('SELECT count(v) FROM cpu', '--rollups', 'off')).stdout).toContain(' 72')
  const sql = await query('--sql', 'SELECT count(*) AS n FROM cpu', '--format', 'csv')
  expect(sql).toEqual({ stdout: expect.stringContaining('72'), stderr: expect.stringContaining(SEAM) })
  for (const format of ['csv', 'line']) {
    expect((await query('SELECT v FROM cpu GROUP BY *', '--format', format)).stderr).toContain(SEAM)
    expect((await query('SELECT v FROM cpu GROUP BY *', '--format', format, '--rollups', 'off')).stderr).toBe('')
  }
})

test.each([
  ['cpu', 72, 1],
  ['cpu a JOIN cpu b USING (time)', 72, 1],
  ["cpu WHERE time < '2023-11-06'", 0, 1],
  ["cpu WHERE time >= '2023-11-06'", 72, 0],
  ["cpu WHERE time < '2023-11-03'", 0, 0],
  ['recent', 72, 0],
  ['autogen_1h.cpu', 72, 0],
])('SQL over %s counts %d rows, with %d notices', async (from, count, noticeCount) => {
  const { db } = await RollupUnderTest.open(`${pointsOfDays(10, 7)}\n${pointsOfDays(8, 7, 'recent')}`)
  const server = await openTestPostgres(db)
  onTestFinished(() => server.close())
  const text = `SELECT count(*) FROM ${from}`
  const notices: string[] = []
  const client = (await server.connect()).on('notice', ({ message }) => notices.push(String(message)))
  expect(await textRows(client, text)).toEqual([[String(count)]])
  expect(notices).toEqual(Array(noticeCount).fill(expect.stringContaining(SEAM)))
  const { results } = await (await fetch(`${server.httpUrl}/sql?db=db`, { method: 'POST', body: text })).json()
  expect(results[0].messages ?? []).toEqual(notices.map((text) => ({ level: 'warning', text })))
})

test('SQL names the rollup of a measurement whose points have all expired', async () => {
  const server = await openTestPostgres((await RollupUnderTest.open(pointsOfDays(10, 9))).db)
  onTestFinished(() => server.close())
  await expect(textRows(await server.connect(), 'SELECT * FROM cpu')).rejects.toThrow(SEAM)
})
