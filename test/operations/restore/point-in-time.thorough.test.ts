import { afterEach, beforeEach, expect, test } from 'vitest'
import type { Checkpoint } from '../../../src/engine/index.ts'
import { backupTimeMs } from '../../../src/operations/backup/backup-id.ts'
import { BytePace } from '../../../src/operations/backup/byte-pace.ts'
import type { BackupSelection } from '../../../src/operations/backup/repository/manifest.ts'
import { NO_PROGRESS } from '../../../src/operations/progress.ts'
import { openTestRepository, type TestRepository } from '../backup/open-test-repository.ts'

let repo: TestRepository

beforeEach(async () => {
  repo = await openTestRepository()
})

afterEach(() => repo.remove())

const MINUTE_NS = 60_000_000_000n

/** The moment of a set; the test's clock stands still between two backups. */
function momentOf(id: string): bigint {
  return BigInt(backupTimeMs(id)) * 1_000_000n
}

test('a restore to a moment takes the set before it and what later sets log up to it', async () => {
  const { source, create, restore, askRestored } = repo
  await source.write('m v=1 1')
  const first = await create()
  await source.write('m v=2 2')
  const second = await create()
  await source.write('m v=3 3')
  await create()
  const at = async (name: string, timeNs: bigint) => {
    const outcome = await restore(name, { choice: { kind: 'at', timeNs } })
    return { outcome, rows: await askRestored(name, 'SELECT v FROM m') }
  }
  // Written after the first backup, in its minute.
  const between = await at('between', momentOf(first.manifest.id) + MINUTE_NS / 2n)
  expect(between.outcome.set).toBe(first.manifest.id)
  expect(between.rows).toEqual(['m | time=1 v=1', 'm | time=2 v=2'])
  const later = await at('later', momentOf(second.manifest.id))
  expect(later.outcome.set).toBe(second.manifest.id)
  expect(later.rows).toEqual(['m | time=1 v=1', 'm | time=2 v=2', 'm | time=3 v=3'])
  await expect(restore('never', { choice: { kind: 'at', timeNs: 0n } })).rejects.toMatchObject({ kind: 'missing' })
})

test('where later logs do not follow without a gap, the set is as near as it gets', async () => {
  const { source, create, restore, askRestored } = repo
  await source.write('m v=1 1')
  const first = await create()
  await source.write('m v=2 2')
  await source.engine.flush()
  await source.write('m v=3 3')
  await create()
  const timeNs = momentOf(first.manifest.id) + MINUTE_NS / 2n
  expect(await restore('copy', { choice: { kind: 'at', timeNs } })).toMatchObject({ time: first.manifest.time })
  expect(await askRestored('copy', 'SELECT v FROM m')).toEqual(['m | time=1 v=1'])
})

test('a dry run knows the moment; a policy that is not there is missed', async () => {
  const { source, create, restore } = repo
  await source.write('m v=1 1')
  const first = await create()
  await source.write('m v=2 2')
  await create()
  const choice = { kind: 'at' as const, timeNs: momentOf(first.manifest.id) + MINUTE_NS / 2n }
  const planned = await restore('copy', { choice, isDryRun: true })
  expect(planned).toMatchObject({ logRecords: 2 })
  const { time } = await restore('copy', { choice })
  expect(planned.time).toBe(time)
  const selection = { databases: null, excluded: [], retentionPolicies: ['autogen', 'none'], start: null, end: null }
  await expect(restore('part', { selection })).rejects.toThrow(/does not contain the retention policy none$/)
})

test('databases that were made after the set and before the moment come back', async () => {
  const { source, create, restore, askRestored } = repo
  await source.write('m v=1 1')
  const first = await create()
  await source.ask('CREATE DATABASE late', '')
  await source.write('n v=5 5', 'late')
  await source.write('m v=2 2')
  await create()
  await restore('copy', { choice: { kind: 'at', timeNs: momentOf(first.manifest.id) + MINUTE_NS / 2n } })
  expect(await askRestored('copy', 'SELECT v FROM m')).toEqual(['m | time=1 v=1', 'm | time=2 v=2'])
  expect(await askRestored('copy', 'SELECT v FROM late.autogen.n')).toEqual(['n | time=5 v=5'])
})

test('the log of one node of a cluster goes on in its own sets, and a restore tells when there is none', async () => {
  const { source, create, restore, askRestored } = repo
  const createFrom = (nodeId: number) => {
    const openCheckpoint = async (): Promise<Checkpoint> => {
      const checkpoint = await source.engine.requireFiles().checkpoint()
      return {
        info: { ...checkpoint.info, nodeId },
        registry: () => checkpoint.registry(),
        wal: () => checkpoint.wal(),
        file: (id) => checkpoint.file(id),
        release: () => checkpoint.release(),
      }
    }
    return create({ openCheckpoint })
  }
  const warnings: string[] = []
  const pace = new BytePace({
    bytesPerSecond: null,
    progress: { ...NO_PROGRESS, warn: (text) => void warnings.push(text) },
    signal: new AbortController().signal,
  })
  await source.write('m v=1 1')
  const { manifest } = await createFrom(1)
  await source.write('m v=2 2')
  await createFrom(2)
  const choice = { kind: 'at' as const, timeNs: momentOf(manifest.id) + MINUTE_NS / 2n }
  await restore('before', { choice, pace })
  expect(await askRestored('before', 'SELECT v FROM m')).toEqual(['m | time=1 v=1'])
  expect(warnings.splice(0)).toEqual([expect.stringContaining('from an earlier moment')])
  await createFrom(1)
  await restore('after', { choice, pace })
  expect(await askRestored('after', 'SELECT v FROM m')).toEqual(['m | time=1 v=1', 'm | time=2 v=2'])
  expect(warnings).toEqual([])
})

const ALL = { databases: null, excluded: [], retentionPolicies: null, start: null, end: null }
const PARTS = { all: null, db: { ...ALL, databases: ['db'] }, 'not other': { ...ALL, excluded: ['other'] } }

/** Two sets with a write to two databases between them. The function restores the moment after that write. */
async function backUpParts(first: BackupSelection | null, second: BackupSelection | null) {
  const { source, create, restore, askRestored } = repo
  await source.ask('CREATE DATABASE other', '')
  const write = (v: number) => Promise.all(['db', 'other'].map((name) => source.write(`m v=${v} ${v}`, name)))
  await write(1)
  const { manifest } = await create({ selection: first })
  await write(2)
  await create({ selection: second })
  return async (name: string, selection: BackupSelection | null) => {
    const warnings: string[] = []
    const progress = { ...NO_PROGRESS, warn: (text: string) => void warnings.push(text) }
    const pace = new BytePace({ bytesPerSecond: null, progress, signal: new AbortController().signal })
    const choice = { kind: 'at' as const, timeNs: momentOf(manifest.id) + MINUTE_NS / 2n }
    const { rows } = await restore(name, { choice, selection, pace })
    return { warnings, rows, values: await askRestored(name, 'SELECT v FROM m') }
  }
}

const REACHED = { warnings: [], rows: 2, values: ['m | time=1 v=1', 'm | time=2 v=2'] }

test.each([
  ['db', 'db'],
  ['db', 'not other'],
  ['not other', 'not other'],
  ['db', 'all'],
] as const)('a set of %s goes on in a set of %s, and gains no other database', async (first, second) => {
  const restore = await backUpParts(PARTS[first], PARTS[second])
  expect(await restore('copy', null)).toEqual(REACHED)
})

test.each([PARTS.db, PARTS['not other'], { ...ALL, databases: ['db'], retentionPolicies: ['autogen'] }])(
  'a later set that has too little is named, and helps a restore of its part: %j',
  async (part) => {
    const restore = await backUpParts(null, part)
    const { warnings, values } = await restore('whole', null)
    expect(warnings).toEqual([expect.stringMatching(/earlier moment.* has only some .* --database/)])
    expect(values).toEqual(['m | time=1 v=1'])
    expect(await restore('part', part)).toEqual(REACHED)
  },
)
