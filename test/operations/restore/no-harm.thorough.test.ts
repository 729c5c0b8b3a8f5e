/** A restore that undoes a mistake loses no more than the mistake did. */

import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { openAt } from '../../engine/open-test-engine.ts'
import { countsOf, openIncident } from './open-incident.ts'

const TO_SERVER = 'restore --host URL --temp-dir . --database db'

async function dropAfterBackup() {
  const incident = await openIncident()
  const { db, put, save, mark } = incident
  await put('temp', 1, 1000)
  await put('power', 1, 1000)
  const set = await save()
  await put('power', 1001, 1840)
  await db.engine.flush()
  const at = mark()
  await db.ask('DROP MEASUREMENT temp')
  return { at, set, ...incident }
}

test('replace refuses a moment that it cannot reach, and works after the --log that it names', async () => {
  const { db, at, set, run, json, save } = await dropAfterBackup()
  const line = `${TO_SERVER} --at ${at} --if-exists replace`
  const { exit, stderr } = await run(line)
  expect([exit, await countsOf(db)]).toEqual([7, { power: 1840 }])
  expect(stderr).toContain(`would end at ${set.time}`)
  expect(stderr).toMatch(/hyperbyte backup --repo \S+ --log/)
  await save('--log')
  const restored = await json(line)
  expect([restored.is_time_reached, await countsOf(db)]).toEqual([true, { power: 1840, temp: 1000 }])
  await save('--keep-last 1')
  expect((await json('backup list')).sets).toContainEqual(
    expect.objectContaining({ id: restored.safety_set, pinned: false }),
  )
})

test('--into refuses it too, while a restore that replaces nothing only warns', async () => {
  const { db, at, run, json, countsIn } = await dropAfterBackup()
  await db.engine.close()
  expect(await run(`restore --at ${at} --into node --if-exists replace`)).toMatchObject({ exit: 7 })
  expect(await countsIn('node')).toEqual({ power: 1840 })
  expect(await json(`restore --at ${at} --into copy`)).toMatchObject({ is_time_reached: false })
  expect(await json(`restore --at ${at} --into copy --if-exists replace`)).toMatchObject({ replaced: true })
})

test('replace goes on when the target has nothing newer', async () => {
  const { db, put, save, mark, json } = await openIncident()
  await put('temp', 1, 10)
  await put('power', 1, 10)
  await save()
  await db.engine.flush()
  const at = mark()
  await db.ask('DROP MEASUREMENT temp')
  expect(await json(`${TO_SERVER} --at ${at} --if-exists replace`)).toMatchObject({ is_time_reached: false })
  expect(await countsOf(db)).toEqual({ power: 10, temp: 10 })
})

test.each(['--rp side', '--start -1h'])('replace with %s does not drop the rest of the database', async (part) => {
  const { db, put, save, run } = await openIncident()
  await db.ask('CREATE RETENTION POLICY side ON db DURATION INF REPLICATION 1')
  await put('temp', 1, 10)
  await save()
  expect(await run(`${TO_SERVER} ${part} --if-exists replace`)).toMatchObject({ exit: 7 })
  expect(await countsOf(db)).toEqual({ temp: 10 })
})

test("with the package's flags, a backup after the mistake keeps the set from before it", async () => {
  const { db, put, save, mark, json, countsIn } = await openIncident()
  const defaults = readFileSync(new URL('../../../deploy/debian/hyperbyte-backup.default', import.meta.url), 'utf8')
  const [, flags] = /^BACKUP_FLAGS="(.*)"$/m.exec(defaults)!
  for (const last of [10, 1000]) await put('temp', 1, last).then(() => save(flags))
  const at = mark()
  await db.engine.flush()
  await db.ask('DROP MEASUREMENT temp')
  await save(flags)
  await json(`restore --at ${at} --into check`)
  expect(await countsIn('check')).toEqual({ temp: 1000 })
})

test('without an archive, a restore prints the grants and the default policy that a DROP DATABASE has taken', async () => {
  const { db, put, save, run } = await openIncident()
  await db.ask('DROP DATABASE db; CREATE DATABASE db WITH DURATION 52w NAME year')
  await db.ask(`CREATE USER sensor WITH PASSWORD 'secret'; GRANT WRITE ON db TO sensor`)
  await put('temp', 1, 1000)
  await save()
  await db.ask('DROP DATABASE db; CREATE DATABASE db')
  const { exit, stderr } = await run(`${TO_SERVER} --if-exists merge --quiet`)
  const statements = [...stderr.matchAll(/run: (.*)/g)].map(([, text]) => text)
  expect([exit, statements]).toEqual([
    0,
    ['GRANT WRITE ON "db" TO "sensor"', 'ALTER RETENTION POLICY "year" ON "db" DEFAULT'],
  ])
  expect(await db.ask('SHOW GRANTS FOR sensor')).toEqual([])
  await db.ask(statements.join(';'))
  expect(await countsOf(db)).toEqual({ temp: 1000 })
})

test('a database that the newest set lacks leads to the last set that has it', async () => {
  const { db, save, run } = await openIncident()
  const { id } = await save()
  await db.ask('DROP DATABASE db')
  await save()
  expect(await run(TO_SERVER)).toMatchObject({ exit: 6, stderr: expect.stringContaining(`--set ${id}`) })
})

test.each([
  ['--into copy', 'copy'],
  ['--host URL --temp-dir .', null],
])('a policy whose rollup is left out keeps its points: %s', async (target, directory) => {
  const { db, folder, put, save, run } = await openIncident()
  await put('temp', 1, 10)
  await db.ask('CREATE ROLLUP ON db EVERY 1h DURATION INF; ALTER RETENTION POLICY autogen ON db DURATION 30d')
  await save()
  await db.ask('DROP DATABASE db')
  const { stderr } = await run(`restore ${target} --database db --rp autogen`)
  expect(stderr).toContain('db.autogen keeps its points for ever')
  const restored = directory === null ? db : await openAt(`${folder}/${directory}`, {})
  expect(await restored.ask('SHOW RETENTION POLICIES')).toEqual([expect.stringContaining('name=autogen duration=0s')])
  await restored.engine.close()
})

test('replace with --at latest refuses to discard what the archive lacks', async () => {
  const { db, put, save, run, json, countsIn } = await openIncident()
  await put('temp', 1, 60)
  await save('--log')
  await put('temp', 61, 72)
  expect(await run(`${TO_SERVER} --at latest --if-exists replace`)).toMatchObject({ exit: 7 })
  await db.engine.close()
  const line = 'restore --at latest --into node --if-exists replace'
  expect(await run(line)).toMatchObject({ exit: 7, stderr: expect.stringContaining('--log saves') })
  await json('backup --log --data-dir node')
  await json(line)
  expect(await countsIn('node')).toEqual({ temp: 72 })
})

test('a database that a collector has created again: the way past a new type, and to the old duration', async () => {
  const { db, put, save, run, json } = await openIncident()
  await db.ask('ALTER RETENTION POLICY autogen ON db DURATION 7d')
  await put('temp', 1, 5)
  await save()
  const [, time] = /time=(\d+)/.exec((await db.ask('SELECT last(v) FROM temp'))[0])!
  await db.ask('DROP DATABASE db; CREATE DATABASE db')
  await db.write(`temp,room=b v=7i ${time}`)
  const line = `${TO_SERVER} --if-exists merge`
  expect(await run(line)).toMatchObject({ exit: 7, stderr: expect.stringContaining('REPAIR … CAST') })
  await db.ask('REPAIR temp CAST v AS float')
  expect((await json(line)).suggested_statements).toEqual([
    expect.stringMatching(/"autogen" ON "db" DURATION (168h|7d|604800)/),
  ])
  expect(await countsOf(db)).toEqual({ temp: 6 })
})
