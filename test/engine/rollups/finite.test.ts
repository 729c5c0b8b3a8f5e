import { expect, test } from 'vitest'
import { day } from '../views/open-view.js'
import { KEEP_A_WEEK, RollupUnderTest } from './open-rollup.js'

/** The hourly rollup's duration ends inside its shard group of the days 22 to 16. */
const POLICY = 'CREATE RETENTION POLICY autogen_1h ON db DURATION INF REPLICATION 1 SHARD DURATION 1w'
const both = (duration: string): string =>
  `CREATE ROLLUP ON db EVERY 1h DURATION ${duration}; CREATE ROLLUP ON db EVERY 1d DURATION INF`

async function openFinite(): Promise<RollupUnderTest> {
  const lines = [23, 22, 20, 12].map((daysAgo) => `cpu v=1 ${day(daysAgo)}`).join('\n')
  const rollup = await RollupUnderTest.open(lines, `${POLICY}; ${both('INF')}; ${KEEP_A_WEEK}`)
  await rollup.settle('ALTER RETENTION POLICY autogen_1h ON db DURATION 18d')
  return rollup
}

test('late history reaches the buckets that outlast the duration of a rollup in its oldest shard group', async () => {
  const rollup = await openFinite()
  const drops = ['1h', '1d'].map((every) => `DROP MATERIALIZED VIEW autogen_${every} ON db`).join('; ')
  await rollup.db.ask(`ALTER RETENTION POLICY autogen ON db DURATION INF; ${drops}`)
  await rollup.db.write(`cpu v=10 ${day(21)}`)
  await rollup.settle(`${both('18d')}; ${KEEP_A_WEEK}`)
  expect(await rollup.totals(`WHERE time >= ${day(22)}`)).toBe('count=4 sum=13')
})

test('SET time moves no buckets from times that a rollup has lost to times that it keeps', async () => {
  const rollup = await openFinite()
  const shift = (by: string) => rollup.db.ask(`REPAIR cpu SET time = time ${by} WHERE time < ${day(22)} WITH ROLLUPS`)
  await expect(shift('+ 2d')).rejects.toThrow('rollup autogen_1h has expired before 2023-10-23')
  await shift('- 2d')
  expect(await rollup.totals(`WHERE time < ${day(24)}`)).toBe('count=1 sum=1')
})
