/** A leader of an older version can lose a slice that it takes over. So no repair starts while the cluster has such a node. */

import { expect, test } from 'vitest'
import { SAFE_TAKEOVER_LEVEL } from '../../../src/engine/metadata/meta-state.js'
import { RollupUnderTest } from '../rollups/open-rollup.js'
import { TestMembers } from '../test-members.js'
import { day } from '../views/open-view.js'

const ADVICE = 'finish the upgrade first'

test('REPAIR and UNDO REPAIR wait for the last node, and a preview does not', async () => {
  const { db, finishUpgrade } = await openDuringUpgrade()
  await db.write('m v=2 1')
  const repair = 'REPAIR m SET v = v * 10'
  for (const text of [repair, 'UNDO REPAIR 1']) await expect(db.ask(text)).rejects.toThrow(ADVICE)
  const preview = await db.ask(`EXPLAIN ${repair}`)
  expect(db.engine.repairs.list()).toEqual([])

  await finishUpgrade()
  expect(await db.ask(`EXPLAIN ${repair}`)).toEqual(preview)
  await db.ask(repair)
  expect(await new RollupUnderTest(db).row('SELECT v FROM m')).toBe('v=20')
})

test('a rollup that must convert a field waits for the last node, and its raw points do not expire meanwhile', async () => {
  const { db, finishUpgrade } = await openDuringUpgrade()
  const rollup = new RollupUnderTest(db)
  await db.ask('CREATE RETENTION POLICY days ON db DURATION 30d REPLICATION 1 DEFAULT')
  await db.write(`cpu v=1i ${day(14)}`)
  await rollup.settle('CREATE ROLLUP ON db EVERY 1h DURATION INF')
  await db.write(`cpu v=1.5 ${day(13)}`)
  await rollup.settle('ALTER RETENTION POLICY days ON db DURATION 2d')
  expect(db.engine.views.list()).toMatchObject([{ error: expect.stringContaining(ADVICE) }])
  expect(await rollup.totals()).toBe('count=2 sum=2.5')

  await finishUpgrade()
  await expect.poll(() => rollup.settle().then(() => db.ask('SELECT v FROM cpu'))).toEqual([])
  expect(db.engine.views.list()).toMatchObject([{ error: null }])
  expect(await rollup.totals()).toBe('count=2 sum=2.5')
})

async function openDuringUpgrade() {
  const members = await TestMembers.open(1, () => ({ hasHousekeeping: false }))
  const raise = (level: number) => members.agreement(1).change({ kind: 'raise-level', level, instance: 'test' })
  await raise(SAFE_TAKEOVER_LEVEL - 1)
  return { db: members.at(1), finishUpgrade: () => raise(SAFE_TAKEOVER_LEVEL) }
}
