import { readFile, rm, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import { Archive } from '../../../src/operations/backup/archive/archive.ts'
import { parsePlace } from '../../../src/operations/backup/archive/find-moment.ts'
import { listChanges } from '../../../src/operations/backup/archive/list-changes.ts'
import { copyBackups } from '../../../src/operations/backup/copy-backups.ts'
import { NO_RULES } from '../../../src/operations/backup/plan-retention.ts'
import { Repository } from '../../../src/operations/backup/repository/repository.ts'
import { DirectoryStore } from '../../../src/operations/backup/store/directory-store.ts'
import { readTimelines } from '../../../src/operations/backup/timelines/read-timelines.ts'
import type { BackupChoice } from '../../../src/operations/restore/choose-backup.ts'
import { openTestRepository, type TestRepository, testPace } from './open-test-repository.ts'

const HOUR_MS = 3_600_000
const DAY_MS = 24 * HOUR_MS
let repo: TestRepository
let passedMs: number
let count: number

beforeEach(async () => {
  ;[passedMs, count] = [0, 0]
  repo = await openTestRepository({ monotonicMs: () => passedMs, hasMaintenance: false })
})

afterEach(() => repo.remove())

function pass(ms: number): void {
  passedMs += ms
  repo.moveClock(ms)
}

/** Writes the next point, and returns a moment after it. */
async function put(): Promise<BackupChoice> {
  pass(1000)
  await repo.source.write(`m v=1 ${++count}`)
  pass(1000)
  return { kind: 'at', timeNs: repo.nowNs() - 500_000_000n }
}

/** The number of restored points, and why the moment was not reached. */
async function restored(choice: BackupChoice, store = repo.store) {
  await rm(path.join(repo.folder, 'copy'), { recursive: true, force: true })
  const { rows, shortfall } = await repo.restore('copy', { choice, store, isVerified: true })
  return shortfall === undefined ? rows : `${rows}${shortfall.text.replace(/^\S+Z/, '')}`
}

async function objectFiles(): Promise<string[]> {
  const archive = new Archive(repo)
  return (await archive.objects((await archive.chains())[0])).map(({ key }) => repo.store.fileOf(key))
}

test('a restore has the users, policies, views and repairs of its moment', async () => {
  const { source, create, archive, askRestored } = repo
  await source.ask(`CREATE USER old WITH PASSWORD 'secret'`)
  await create()
  await put()
  await source.ask(`DROP USER old; CREATE USER ann WITH PASSWORD 'secret'; GRANT READ ON db TO ann`)
  await source.ask('REPAIR m SET v = 7; CREATE ROLLUP ON db EVERY 1h DURATION INF')
  await source.ask('ALTER RETENTION POLICY autogen ON db SHARD DURATION 1d')
  const moment = await put()
  const shown = 'SHOW USERS; SHOW GRANTS FOR ann; SHOW RETENTION POLICIES; SHOW REPAIRS; SELECT v FROM m'
  const then = await source.ask(shown)
  await source.ask('DROP DATABASE db; DROP USER ann')
  await archive()
  await restored(moment)
  expect(await askRestored('copy', shown)).toEqual(then)
  expect(await askRestored('copy', 'SHOW MATERIALIZED VIEWS')).toEqual([expect.stringContaining('CREATE ROLLUP')])
  expect((await askRestored('copy', 'UNDO REPAIR 1; SELECT sum(v) FROM m')).at(-1)).toContain('sum=2')
})

test('no place within a repair gives a state that lacks its points', async () => {
  await put()
  await repo.create()
  await repo.source.ask('REPAIR m SET v = 7')
  const { chain } = await repo.archive()
  const states = new Set<string>()
  for (let sequence = chain.after; sequence <= chain.last; sequence++) {
    const isReached = typeof (await restored({ kind: 'place', chain: chain.id, sequence })) === 'number'
    states.add(`${isReached} ${await repo.askRestored('copy', 'SELECT v FROM m')}`)
  }
  expect([...states]).toEqual(['true m | time=1 v=1', 'false m | time=1 v=1', 'true m | time=1 v=7'])
})

describe('a wrong clock', () => {
  test.each([2000, -2000])('of %i days hides no later moment', async (days) => {
    await repo.create()
    const before = await put()
    await repo.archive()
    repo.moveClock(days * DAY_MS)
    const skippedNs = repo.nowNs() - BigInt(days * DAY_MS - 1500) * 1_000_000n
    await put()
    await repo.create()
    repo.moveClock(-days * DAY_MS)
    const after = await put()
    await put()
    await repo.archive()
    expect([await restored(before), await restored(after), await restored({ kind: 'end' })]).toEqual([1, 3, 4])
    expect(await restored({ kind: 'at', timeNs: skippedNs })).toMatch(/has jumped over that time/)
  })

  test('makes a repeated time unreachable, and the list names the place before a statement instead', async () => {
    await repo.create()
    const first = await put()
    for (let i = 0; i < 3; i++) await put()
    repo.moveClock(-8000)
    await put()
    await repo.source.ask('DROP MEASUREMENT m')
    await repo.archive()
    expect(await restored(first)).toBe('1: the clock of the server was set back, so that time occurred twice')
    const repository = await Repository.open(repo.store)
    const [{ at }] = await listChanges(repository, await readTimelines(repository))
    expect(await restored({ kind: 'place', ...parsePlace(at)! })).toBe(5)
  })
})

test.each([
  ['a missing object', 1, (files: string[]) => rm(files[1])],
  ['a missing last object', 2, (files: string[]) => rm(files[2])],
  ['a swapped object', 1, async (files: string[]) => writeFile(files[1], await readFile(files[2]))],
  ['a cut object', 1, async (files: string[]) => writeFile(files[1], (await readFile(files[1])).subarray(0, -1))],
  ['a missing head', 0, (files: string[]) => rm(path.join(files[0], '../../heads'), { recursive: true })],
])('verify reports %s, and a restore stops before it', async (_, rows, damage) => {
  await repo.create()
  for (let i = 0; i < 3; i++) await put().then(() => repo.archive())
  expect((await repo.verify()).archive).toMatchObject({ objects: 3, faults: [] })
  await damage(await objectFiles())
  expect((await repo.verify()).archive?.faults).toHaveLength(1)
  expect(await restored({ kind: 'end' })).toMatch(new RegExp(`^${rows}: `))
})

test('a run that is cut off before its head leaves an overlap, which readers pass over', async () => {
  await repo.create()
  await repo.archive()
  await put()
  const failing = vi.spyOn(Archive.prototype, 'writeHead').mockRejectedValueOnce(new Error('killed'))
  await expect(repo.archive().finally(() => failing.mockRestore())).rejects.toThrow('killed')
  await put()
  await repo.source.engine.flush()
  await repo.archive()
  expect([(await objectFiles()).length, await restored({ kind: 'end' })]).toEqual([2, 2])
})

test('a minute makes the same requests in a long archive as in a new one', async () => {
  await repo.create()
  await repo.archive()
  const spies = (['list', 'read', 'write', 'size'] as const).map((name) => vi.spyOn(repo.store, name))
  const minutes: unknown[] = []
  for (let i = 0; i < 20; i++) {
    await put().then(() => repo.archive())
    minutes.push([spies[0].mock.calls.flat(), spies.map(({ mock }) => mock.calls.length)])
    for (const spy of spies) spy.mockClear()
  }
  expect(minutes.at(-1)).toEqual([['locks/', 'locks/', 'log/heads/'], (minutes[0] as unknown[])[1]])
})

describe('prune', () => {
  const rules = { rules: { ...NO_RULES, last: 1 }, keepLogMs: 3 * DAY_MS }
  const copyTo = (to: DirectoryStore) =>
    copyBackups({
      from: repo.store,
      to,
      set: 'all',
      jobCount: 2,
      waitLockMs: 0,
      isDryRun: false,
      isReadBack: true,
      pace: testPace(),
    })

  async function live(days: number, atNight = async (): Promise<unknown> => null): Promise<BackupChoice[]> {
    const moments: BackupChoice[] = []
    for (let day = 0; day < days; day++) {
      await repo.create()
      moments.push(await put())
      await repo.archive()
      await repo.prune(rules)
      await atNight()
      pass(DAY_MS)
    }
    return moments
  }

  test('keeps the last days reachable with any rule for sets, and a copy keeps what it has got', async () => {
    const [daily, rare] = ['daily', 'rare'].map((name) => new DirectoryStore(path.join(repo.folder, name)))
    const moments = await live(12, () => copyTo(daily).then(() => count % 10 === 2 && copyTo(rare)))
    expect([await restored(moments[8]), (await objectFiles()).length <= 7]).toEqual([9, true])
    await expect(restored(moments[0])).rejects.toMatchObject({ kind: 'missing' })
    for (const store of [daily, rare]) {
      expect([await restored(moments[0], store), await restored({ kind: 'end' }, store)]).toEqual([1, 12])
      expect((await repo.verify({ store })).archive?.faults).toEqual([])
    }
  })

  test('removes nothing after a jump of the clock, and the start of the archive only with the archive', async () => {
    const moments = await live(2)
    repo.moveClock(40 * DAY_MS)
    await live(2)
    expect(await restored(moments[0])).toBe(1)
    const [{ set }] = await new Archive(repo).chains()
    await expect(repo.prune({ setIds: [set] })).rejects.toMatchObject({ kind: 'conflict' })
    await repo.prune({ keepLogMs: 0 })
    expect([(await repo.verify()).archive, (await repo.prune({ setIds: [set] })).removed]).toEqual([null, [set]])
  })

  test('keeps a safety set for its time, or while it is pinned', async () => {
    const safety = { labels: { 'replaced-by-restore': 'db' }, keepMs: 2.5 * DAY_MS }
    const ids = [(await repo.create(safety)).manifest.id, (await repo.create(safety)).manifest.id]
    const repository = await Repository.open(repo.store)
    await repository.setPin(ids[0], true)
    await live(3)
    expect(await Promise.all(ids.map((id) => repository.hasBackup(id)))).toEqual([true, true])
    await live(1)
    expect(await Promise.all(ids.map((id) => repository.hasBackup(id)))).toEqual([true, false])
  })

  test('--keep-within spares the sets before a jump of the clock, and warns', async () => {
    const pace = testPace()
    const warn = vi.spyOn(pace, 'warn')
    const backUp = async (days: number) => {
      repo.moveClock(days * DAY_MS)
      await repo.create()
      return (await repo.prune({ rules: { ...NO_RULES, withinMs: 30 * DAY_MS }, pace })).removed.length
    }
    expect([await backUp(0), await backUp(0), await backUp(40), await backUp(1)]).toEqual([0, 0, 0, 0])
    expect(warn).toHaveBeenCalledWith(expect.stringContaining('or the clock is wrong'))
    expect([await backUp(15), await backUp(14.5)]).toEqual([0, 3])
  })
})
