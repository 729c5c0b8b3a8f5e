/** The commands that copy and compare see stored points, and a restore keeps the totals across the cutoff. */

import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { beforeAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest'
import { openServerFor } from '../daemon/http/open-test-server.ts'
import { openAt, openTestEngine, type TestEngine } from '../engine/open-test-engine.ts'
import { HOURLY, KEEP_A_WEEK, MINUTE_NS, RollupUnderTest } from '../engine/rollups/open-rollup.ts'
import { DAY_NS } from '../engine/views/open-view.ts'
import { requireBuild } from '../support/built-bin.ts'
import { runHere } from '../support/run-here.ts'

const TOTALS = 'count=2160 sum=6480'
/** The commands read the system's clock. */
const NOW_NS = BigInt(Date.now()) * 1_000_000n
const TODAY = { hasMaintenance: false, nowNs: () => NOW_NS }

let folder: string

beforeAll(requireBuild)

beforeEach(async () => {
  folder = await mkdtemp(path.join(tmpdir(), 'hyperbyte-rollups-'))
  return () => rm(folder, { recursive: true, force: true })
})

async function command(...args: string[]): Promise<string> {
  const { exit, stdout, stderr } = await runHere(args, { cwd: folder })
  expect(exit, stdout + stderr).toBe(stdout.includes('older than the retention policy allows') ? 3 : 0)
  return stdout
}

async function serve(db: TestEngine) {
  const { server } = await openServerFor(db.engine)
  onTestFinished(() => server.close().then(() => db.remove()))
  return Object.assign(new RollupUnderTest(db), { url: server.url })
}

async function serveEmpty() {
  const db = await openTestEngine(TODAY)
  await db.ask('DROP DATABASE db')
  return await serve(db)
}

/** Has the points of the thirty days before its clock. */
async function serveMonth(nowNs = NOW_NS) {
  const db = await openTestEngine({ ...TODAY, nowNs: () => nowNs })
  const lineOf = (i: number): string => `cpu,host=a v=${[1, 2, 6][i % 3]} ${nowNs - BigInt(20 * i) * MINUTE_NS}`
  await db.write(Array.from({ length: 2160 }, (_, i) => lineOf(i)).join('\n'))
  return await serve(db)
}

test('rollups=off, export, backfill and debug diff see the stored points', async () => {
  const [source, copy] = [await serveMonth(), await serveEmpty()]
  await source.settle(`${HOURLY}; ${KEEP_A_WEEK}`)
  await source.db.ask('ALTER RETENTION POLICY autogen ON db DURATION INF')
  const rawCount = (await source.db.ask('SELECT v FROM cpu')).length
  const rowCount = (await source.db.ask('SELECT count_v FROM autogen_1h.cpu')).length
  expect(rawCount).toBeLessThan(1080)

  const count = async (rollups: string): Promise<string> => {
    const response = await fetch(`${source.url}/query?db=db&q=SELECT count(v) FROM cpu&rollups=${rollups}`)
    return `${response.status} ${await response.text()}`
  }
  expect(await count('on')).toMatch(/,2160\]\].*only rollup autogen_1h has data/)
  expect(await count('off')).toContain(`,${rawCount}]]}]}]}`)
  expect(await count('never')).toMatch(/^400 .*use on or off/)

  const lines = await command('export', '--host', source.url, '-d', 'db', '--rp', 'autogen', '--format', 'line')
  expect(lines.match(/^cpu,host=a v=/gm)).toHaveLength(rawCount)

  const ends = ['--source', source.url, '--to', copy.url, '--state', 'state']
  await command('backfill', 'run', ...ends, '--yes')
  await command('backfill', 'verify', ...ends, '--sample', '0%')
  const verified = JSON.parse(await command('backfill', 'verify', ...ends, '--json'))
  expect(verified).toMatchObject({ points: rawCount + 9 * rowCount, differences: [] })
  await command('debug', 'diff', source.url, copy.url, '--level', 'row')
  expect(await copy.totals()).toBe(TOTALS)
  await command('query', '--host', copy.url, HOURLY)
  expect(await copy.totals()).toBe(TOTALS)
})

describe.each([
  ['of today', 0n, true],
  ['whose raw points have partly expired since', 4n, true],
  ['whose raw points have all expired since', 30n, true],
  ['whose last raw points have just passed the duration', 7n, true],
  ['of a rollup that has computed nothing yet', 4n, false],
])('a backup %s', (_, ageDays, isComputed) => {
  test.each(['--into', '--host'])('keeps the totals through restore %s', async (flag) => {
    const source = await serveMonth(NOW_NS - ageDays * DAY_NS - MINUTE_NS)
    await source.db.ask(`${HOURLY}; ${KEEP_A_WEEK}`)
    if (isComputed) await source.settle()
    await command('backup', '--repo', 'repo', '--host', source.url)
    const server = flag === '--host' ? await serveEmpty() : null
    const dataDir = path.join(folder, 'restored')
    await command(
      'restore',
      '--repo',
      'repo',
      '--verify',
      flag,
      ...(server ? [server.url, '--temp-dir', folder] : [dataDir]),
    )
    const restored = server ?? new RollupUnderTest(await openAt(dataDir, TODAY))
    try {
      expect(await restored.totals()).toBe(TOTALS)
      await restored.settle()
      expect(await restored.totals()).toBe(TOTALS)
      expect(restored.db.engine.views.list()[0].error).toBeNull()
    } finally {
      if (server === null) await restored.db.engine.close()
    }
  })
})

test('restore --host keeps a late point that is past the duration, in a shard group that has not expired', async () => {
  const [source, target] = [await serveEmpty(), await serveEmpty()]
  await source.settle(`CREATE DATABASE db; ${HOURLY}`)
  await source.db.write(`cpu v=5 ${NOW_NS - 7n * DAY_NS - MINUTE_NS}`)
  await source.db.ask(KEEP_A_WEEK)
  await command('backup', '--repo', 'repo', '--host', source.url)
  await command('restore', '--repo', 'repo', '--host', target.url, '--temp-dir', folder)
  expect(await target.totals()).toBe('count=1 sum=5')
})

test('restore --host keeps the cutoff of a rollup that got older history later', async () => {
  const [source, target] = [await serveMonth(), await serveEmpty()]
  await source.settle(`${HOURLY}; ${KEEP_A_WEEK}`)
  await source.db.ask('ALTER RETENTION POLICY autogen ON db DURATION INF; DROP MATERIALIZED VIEW autogen_1h ON db')
  await source.db.write(`cpu,host=a v=20 ${NOW_NS - 90n * DAY_NS}`)
  await command('query', '--host', source.url, HOURLY)
  await source.settle()
  await command('backup', '--repo', 'repo', '--host', source.url)
  await command('restore', '--repo', 'repo', '--host', target.url, '--temp-dir', folder)
  await target.settle()
  expect(await target.totals()).toBe('count=2161 sum=6500')
})

test('an export of the default policy is complete while no point has expired into the rollup', async () => {
  const source = await serveMonth()
  await source.settle(HOURLY)
  expect(await source.db.ask('SELECT count_v FROM autogen_1h.cpu')).not.toEqual([])
  const lines = await command('export', '--host', source.url, '-d', 'db')
  expect(lines.match(/^cpu,host=a v=/gm)).toHaveLength(2160)
})

test('a running rollup adopts an imported export when it is created again', async () => {
  const [source, target] = [await serveMonth(), await serveEmpty()]
  await source.settle(`${HOURLY}; ${KEEP_A_WEEK}`)
  await command('export', '--host', source.url, '-d', 'db', '--all-policies', '--out', 'points')
  await target.settle(`CREATE DATABASE db; ${HOURLY}`)
  await command('import', '--host', target.url, 'points')
  await target.settle()
  await command('query', '--host', target.url, HOURLY)
  for (const statements of ['', KEEP_A_WEEK]) {
    await target.settle(statements)
    expect(await target.totals()).toBe(TOTALS)
  }
})

test('debug status names a dispute and its choices, and a merge says how many buckets it keeps', async () => {
  const server = await serveEmpty()
  const write = (minute: bigint) => server.db.write(`cpu v=1 ${(NOW_NS / DAY_NS - 20n) * DAY_NS + minute * MINUTE_NS}`)
  await server.db.ask(`CREATE DATABASE db; ${HOURLY}`)
  await write(0n)
  await command('backup', '--repo', 'repo', '--host', server.url)
  await write(40n)
  await server.settle(KEEP_A_WEEK)
  const merge = ['--repo', 'repo', '--host', server.url, '--temp-dir', folder, '--if-exists', 'merge']
  expect(await command('restore', ...merge)).toContain('kept 1 rollup bucket of the target')
  await server.db.ask('ALTER RETENTION POLICY autogen ON db DURATION INF; DROP MATERIALIZED VIEW autogen_1h ON db')
  await write(20n)
  await command('query', '--host', server.url, HOURLY)
  const { exit, stdout } = await runHere(['debug', 'status', '--check', '--host', server.url])
  expect(exit).toBe(8)
  expect(stdout).toContain('rollup autogen_1h of db waits for your choice: 1 raw value overlaps 1 bucket')
  expect(stdout).toContain(`${HOURLY} ON CONFLICT ADD`)
})
