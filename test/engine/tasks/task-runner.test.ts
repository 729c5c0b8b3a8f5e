import { randomBytes } from 'node:crypto'
import { expect, onTestFinished, test } from 'vitest'
import { measureSections } from '../../../src/client/sections/sections.js'
import { taskAdminOf } from '../../../src/daemon/tasks/task-admin.js'
import { taskContextOf } from '../../../src/daemon/tasks/task-owner.js'
import { NO_LIMITS } from '../../../src/engine/index.js'
import { openTestEngine } from '../open-test-engine.js'
import { day } from '../views/open-view.js'

const HOUR_NS = 3_600_000_000_000n
const START_NS = day(1)
const flux = `option task = {name: "counts", every: 1h}
from(bucket: "db") |> range(start: -task.every) |> aggregateWindow(every: 1h, fn: count) |> to(bucket: "sums")`

/** The database has two points in each of the next six hours. */
async function openTask() {
  const clock = { hour: 0n, wrongHours: 0n }
  const nowNs = () => START_NS + (clock.hour + clock.wrongHours) * HOUR_NS
  const db = await openTestEngine({
    nowNs,
    monotonicMs: () => Number(clock.hour) * 3_600_000,
    randomBytes,
    hasHousekeeping: false,
  })
  onTestFinished(() => db.remove())
  await db.ask(
    `CREATE DATABASE sums; ALTER RETENTION POLICY autogen ON db SHARD DURATION 1h; CREATE USER ada WITH PASSWORD 'p' WITH ALL PRIVILEGES`,
  )
  await db.write(Array.from({ length: 12 }, (_, i) => `m v=1 ${START_NS + (BigInt(i) * HOUR_NS) / 2n}`).join('\n'))
  const context = taskContextOf(db.engine, NO_LIMITS, new AbortController().signal)
  const admin = taskAdminOf(db.engine, { kind: 'unrestricted' }, context)
  const { id } = await admin.create({ flux, owner: { kind: 'user', name: 'ada' } })
  const countsAt = async (hour: bigint, wrongHours = 0n) => {
    Object.assign(clock, { hour, wrongHours })
    await db.engine.tasks.runDue(context)
    return (await db.ask('SELECT v FROM m', 'sums')).map((row) => Number(row.split('v=')[1]))
  }
  const errors = async () => (await admin.runs(id)).map(({ log }) => log[0]?.message ?? null)
  return { db, admin, id, countsAt, errors }
}

test('each scheduled time runs once, also after a pause, and a repeated run changes nothing', async () => {
  const { admin, id, countsAt, errors } = await openTask()
  expect([await countsAt(0n), await countsAt(1n), await countsAt(1n)]).toEqual([[], [2], [2]])
  await admin.change(id, { status: 'inactive' })
  expect(await countsAt(3n)).toEqual([2])
  await admin.change(id, { status: 'active' })
  await admin.run(id, (await admin.runs(id))[0].scheduledFor)
  expect([await countsAt(3n), await errors()]).toEqual([
    [2, 2, 2],
    [null, null, null, null],
  ])
})

test('the times that ran under a clock that was ahead run again', async () => {
  const { db, countsAt } = await openTask()
  await countsAt(1n)
  await countsAt(1n, 30n)
  await db.write(`m v=1 ${START_NS + HOUR_NS + 1n}`)
  expect(await countsAt(2n)).toEqual([2, 3, 2, 2, 2, 2])
})

test('a late run does not replace a result whose raw points may have expired', async () => {
  const { db, countsAt, errors } = await openTask()
  await db.write(`m v=9i ${START_NS + HOUR_NS}`, 'sums')
  await db.ask('ALTER RETENTION POLICY autogen ON db DURATION 2h')
  expect([await countsAt(3n), await errors()]).toEqual([
    [9, 2, 2],
    [null, null, expect.stringContaining('may have expired')],
  ])
  expect(measureSections(db.engine).find(({ key }) => key === 'failedTasks')?.state).toMatchObject([
    { name: 'counts', isFailing: false },
  ])
})

test('a task has the current privileges of its owner', async () => {
  const { db, countsAt, errors } = await openTask()
  await db.ask(`CREATE USER root WITH PASSWORD 'p' WITH ALL PRIVILEGES; REVOKE ALL PRIVILEGES FROM ada`)
  await countsAt(1n)
  await db.ask('DROP USER ada')
  expect([await countsAt(2n), await errors()]).toEqual([
    [],
    [expect.stringContaining('is gone'), expect.stringContaining('could not find bucket')],
  ])
})

test.each([
  '{name: "a"}',
  '{name: "a", every: 1ms}',
  '{name: "a", every: 1h, cron: "* * * * *"}',
  '{name: "a", cron: "soon"}',
  '{name: "a", cron: "0 0 31 2 *"}',
])('the option %s is refused', async (option) => {
  await expect((await openTask()).admin.create({ flux: `option task = ${option}\nbuckets()` })).rejects.toMatchObject({
    code: 'invalid',
  })
})
