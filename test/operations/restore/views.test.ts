import path from 'node:path'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { toSelection } from '../../../src/operations/backup/selection.js'
import { TargetDatabases } from '../../../src/operations/restore/target-databases.js'
import { openTestClient } from '../../client/open-test-client.js'
import { openServerFor } from '../../daemon/http/open-test-server.js'
import { openAt, openTestEngine } from '../../engine/open-test-engine.js'
import { runTurns } from '../../engine/views/run-turns.js'
import { openTestRepository, type TestRepository } from '../backup/open-test-repository.js'

const YEARS = 'DURATION INF REPLICATION 1'

let repo: TestRepository

/** The set has one late point in a file, and one in the WAL. The view has seen neither. */
beforeAll(async () => {
  repo = await openTestRepository()
  const { source } = repo
  await source.ask(`CREATE RETENTION POLICY years ON db ${YEARS}; CREATE DATABASE other`)
  await source.ask('CREATE MATERIALIZED VIEW sums ON db INTO years AS SELECT sum(v) FROM m GROUP BY time(1s)')
  await source.write('m v=1 0\nm v=2 5000000000')
  await runTurns(source)
  await source.write('m v=10 1')
  await source.engine.flush()
  await source.write('m v=20 5000000001')
  await repo.create()
})

afterAll(() => repo.remove())

function only(retentionPolicies: string[]) {
  return toSelection({ databases: ['db'], excluded: [], retentionPolicies, startNs: null, endNs: null })
}

test.each([
  ['db', {}],
  ['copy', { selection: only([]), renames: { database: 'copy', retentionPolicy: null } }],
])('a view that is restored as %s goes on with its waiting buckets', async (database, options) => {
  await repo.restore(database, options)
  const restored = await openAt(path.join(repo.folder, database), {})
  onTestFinished(() => restored.engine.close())
  expect(restored.engine.views.list()).toMatchObject([{ database, waitingCount: 2 }])
  await runTurns(restored)
  expect(await restored.ask('SELECT sum FROM years.sums', database)).toEqual([
    'sums | time=0 sum=11',
    'sums | time=5000000000 sum=22',
  ])
})

test('a restore of one policy has the points of the view, but not the view', async () => {
  await repo.restore('part', { selection: only(['years']) })
  expect(await repo.askRestored('part', 'SHOW MATERIALIZED VIEWS; SELECT count(sum) FROM years.sums')).toEqual([
    'sums | time=0 count=2',
  ])
})

test('a restore into a server creates the view, also under another name', async () => {
  const target = await openTestEngine()
  const { server } = await openServerFor(target.engine)
  const client = await openTestClient(server.url)
  onTestFinished(async () => {
    await client.close()
    await server.close()
    await target.remove()
  })
  const database = { ...repo.source.engine.catalog.database('db')!, name: 'copy' }
  const databases = new TargetDatabases(client)
  await databases.create(database)
  expect(await databases.define(database)).toEqual([])
  expect(target.engine.views.list()).toMatchObject([{ database: 'copy', name: 'sums' }])
})
