import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import Query from '../../src/commands/query.js'
import { openServerFor } from '../daemon/http/open-test-server.js'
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
  for (const format of ['csv', 'line']) {
    expect((await query('SELECT v FROM cpu GROUP BY *', '--format', format)).stderr).toContain(SEAM)
    expect((await query('SELECT v FROM cpu GROUP BY *', '--format', format, '--rollups', 'off')).stderr).toBe('')
  }
})
