/** A backfill from InfluxDB 3 Core. The expected values are those of the same lines, written directly into one of our servers. */

import { mkdtempDisposableSync, readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { openServerFor } from '../../../daemon/http/open-test-server.ts'
import { openTestEngine } from '../../../engine/open-test-engine.ts'
import { outcomeOf, spawnBin } from '../../../support/built-bin.ts'
import { listen } from '../../../support/listen.ts'
import { runHere } from '../../../support/run-here.ts'
import { openTestCore, type TestCore, TOKEN } from './test-core.ts'

const MINUTE_NS = 60_000_000_000n
/** A Monday, on which a shard group begins. */
const START_NS = 1_767_571_200_000_000_000n
const NOW_NS = BigInt(Date.now()) * 1_000_000n
const environment = { HYPERBYTE_SOURCE_TOKEN: TOKEN }
const LOADED = '--all-files-loaded'

const lineCount = (length: number, lineAt: (at: bigint) => string) =>
  Array.from({ length }, (_, at) => lineAt(BigInt(at)))

/** 450 files in one shard group. */
const LONG = lineCount(900, (at) => `long,host=h${at % 3n} v=${at}.5,n=${at}i ${START_NS + at * 5n * MINUTE_NS + at}`)
const LONG_IN_WAL = [
  `long,host=h0 v=-1 ${START_NS}`,
  `long,host=late v=1 ${START_NS + 1n}`,
  `long,host=h0 v=2 ${START_NS - 100_000n * MINUTE_NS}`,
  `long,host=h0 v=3 ${NOW_NS}`,
  `young v=4 ${NOW_NS + 100_000n * MINUTE_NS}`,
]
const AWKWARD = [
  'types,Room=a f=0.1,i=9223372036854775807i,u=18446744073709551615u,b=true,s="" 1',
  'types,Room=a f=-0,i=-9223372036854775808i,u=1u,b=false,s="123n" 2',
  'types f=1e300,i=9007199254740993i -1',
  'types,Room=b f=5e-324 -604800000000000',
  'types,Room=b f=12345678901234568 1767571200123456789',
  String.raw`types,Room=°C\ x\,y s="ends with },{",z="\"},{\"time\":\\" 3`,
  'types,Room=c s="\uFEFF\t😀" 4',
  `Odd.name\\ "it's",__proto__=p,first_ns=q c0=1,c1=2,at=3,a.b=4,A"b=5 5`,
]
const WIDE = lineCount(24_000, (at) => `wide,id=${at % 4n} v=${at} ${START_NS + (at / 4n) * 1_000_000n}`)
const MONTH = [`recent v=1 ${NOW_NS - MINUTE_NS}`]
const WEEK = [`recent v=2 ${NOW_NS - MINUTE_NS}`]

let core: TestCore
/** A Core has at most five databases. Only this one changes during the tests. */
let second: TestCore

beforeAll(async () => {
  const databases = {
    plant: { lines: LONG },
    awkward: { lines: AWKWARD.slice(0, 4) },
    yard: { retention: '30d', lines: MONTH },
    'yard/week': { retention: '7d', lines: WEEK },
  }
  core = await openTestCore({ databases })
  await core.write('plant', LONG_IN_WAL)
  await core.write('awkward', AWKWARD.slice(4))
  await core.createAndDrop('plant', 'gone')
  await core.createAndDrop('old')
  second = await openTestCore({ databases: { wide: { lines: WIDE } } })
}, 300_000)

afterAll(() => Promise.all([core, second].map((each) => each?.[Symbol.asyncDispose]())))

async function openTarget(source = core.url) {
  const stack = new AsyncDisposableStack()
  onTestFinished(() => stack.disposeAsync())
  const db = stack.adopt(await openTestEngine(), (each) => each.remove())
  const { url } = stack.adopt((await openServerFor(db.engine)).server, (server) => server.close())
  const cwd = stack.use(mkdtempDisposableSync(join(tmpdir(), 'hyperbyte-core-'))).path
  const ask = async (q: string, database = '') =>
    (await fetch(`${url}/query?db=${database}&epoch=ns`, { method: 'POST', body: new URLSearchParams({ q }) })).text()
  const json = async (...words: string[]) => {
    const { exit, stdout, stderr } = await runHere(['backfill', ...words, '--json'], { cwd, environment })
    return { exit, stderr, ...JSON.parse(stdout) }
  }
  const expectCopied = async (database: string, lines: readonly string[], policy = 'autogen') => {
    await ask('DROP DATABASE db; CREATE DATABASE db')
    expect((await fetch(`${url}/write?db=db`, { method: 'POST', body: lines.join('\n') })).status).toBe(204)
    const describe = (policy: string) => `SHOW FIELD KEYS FROM ${policy}././; SELECT * FROM ${policy}././ GROUP BY *`
    const expected = await ask(describe('autogen'), 'db')
    expect(expected).toContain('"statement_id":1,"series"')
    expect(await ask(describe(policy), database)).toBe(expected)
  }
  const args = ['run', '--source', source, '--to', url, LOADED]
  return { url, cwd, args, ask, json, expectCopied, run: (...flags: string[]) => json(...args, ...flags) }
}

/** `change` gets each query and its answer. */
async function proxy(change: (sql: string, answer: () => Promise<string>) => Promise<string>): Promise<string> {
  const server = createServer(async (req, res) => {
    const body = await text(req)
    const headers = { authorization: req.headers.authorization!, 'content-type': 'application/json' }
    const answer = async () => {
      const response = await fetch(second.url + req.url, { method: req.method, headers, body: body || null })
      res.writeHead(response.status, { 'x-influxdb-version': response.headers.get('x-influxdb-version') ?? '' })
      return await response.text()
    }
    res.end(await change(body && JSON.parse(body).q, answer))
  })
  onTestFinished(() => void server.close().closeAllConnections())
  return await listen(server)
}

test('all databases arrive with their retention, types and nanoseconds, from many files and from the WAL', async () => {
  const { ask, json, run, expectCopied } = await openTarget()
  const copy = await run()
  expect(copy).toMatchObject({ exit: 0, rejected: 0, slices_halved: 0 })
  expect(copy.stderr).not.toContain('--gen1-lookback-duration')
  await expectCopied('plant', [...LONG, ...LONG_IN_WAL])
  await expectCopied('awkward', AWKWARD)
  await expectCopied('yard', MONTH)
  await expectCopied('yard', WEEK, 'week')
  expect(await ask('SHOW DATABASES')).not.toMatch(/old|_internal/)
  expect(await ask('SHOW RETENTION POLICIES ON yard')).toMatch(/"autogen","720h0m0s".*true.*"week","168h0m0s"/)
  for (const flags of [[], ['--sample', '0%']])
    expect(await json('verify', LOADED, ...flags)).toMatchObject({ exit: 0, points: copy.points })
  expect(await run()).toMatchObject({ exit: 0, points: 0 })
})

test('verify names a value that differs, and a point at a time that the source lacks', async () => {
  const { url, json, run } = await openTarget()
  await run('-d', 'plant')
  await fetch(`${url}/write?db=plant`, { method: 'POST', body: `long,host=h0 v=7 ${START_NS}\nyoung v=1 0` })
  const { exit, differences } = await json('verify', LOADED)
  expect(exit).toBe(8)
  expect(new Set(differences.map(({ measurement }: never) => measurement))).toEqual(new Set(['long', 'young']))
})

test('verify does not compare the shard duration, which the source lacks', async () => {
  const { ask, json, run } = await openTarget()
  await run('-d', 'yard')
  await ask('ALTER RETENTION POLICY autogen ON yard SHARD DURATION 2d')
  expect(await json('verify', LOADED)).toMatchObject({ exit: 0 })
  await ask('ALTER RETENTION POLICY autogen ON yard DURATION 60d')
  expect(await json('verify', LOADED)).toMatchObject({ exit: 8, differences: [{ what: 'policy' }] })
})

test('a killed run goes on where it was', async () => {
  const { cwd, args, json, run, expectCopied } = await openTarget(second.url)
  const flags = ['-d', 'wide', '--slice-points', '2000']
  const child = spawnBin(['backfill', ...args, ...flags, '--rate', '4000'], { cwd, environment })
  const ended = outcomeOf(child)
  await expect.poll(async () => (await json('status')).points, { timeout: 60_000 }).toBeGreaterThan(2000)
  child.kill('SIGKILL')
  await ended
  const rest = await run(...flags)
  expect(rest.exit).toBe(0)
  expect(rest.points).toBeLessThan(WIDE.length - 2000)
  expect(rest.points / rest.slices).toBeLessThanOrEqual(2000)
  await expectCopied('wide', WIDE)
})

/** Presses Ctrl-C while a run waits for its first rows. Returns the command that it prints for resuming. */
async function resumeCommandOf(...flags: string[]) {
  const asked = Promise.withResolvers<void>()
  const source = await proxy((sql, answer) => {
    if (!sql.startsWith('SELECT *')) return answer()
    asked.resolve()
    return new Promise(() => {})
  })
  const { url, cwd } = await openTarget(source)
  const start = ['backfill', 'run', '--source', source, '--to', url]
  const child = spawnBin([...start, ...flags], { cwd, environment })
  onTestFinished(() => void child.kill('SIGKILL'))
  const ended = outcomeOf(child)
  await Promise.race([asked.promise, ended])
  child.kill('SIGINT')
  const { exit, stderr } = await ended
  expect(exit, stderr).toBe(130)
  return /hyperbyte backfill run .*/.exec(stderr)?.[0].replace(start.join(' '), '…')
}

test('the command that resumes a stopped run omits --all-files-loaded', async () => {
  expect(await resumeCommandOf(LOADED, '-d', 'wide')).toBe('hyperbyte … -d wide')
})

test('the command that resumes a stopped run omits --same-target, and keeps the word after it', async () => {
  expect(await resumeCommandOf(LOADED, '--same-target', '--database=wide')).toBe('hyperbyte … --database=wide')
})

test.each([
  ['before its first byte', () => 0],
  ['between two rows', (body: string) => body.indexOf('},{', body.length * 0.7) + 1],
  ['within a row', (body: string) => body.indexOf('},{', body.length * 0.7) + 9],
])('after a response that ends %s, each value is read once', async (_, lengthOf) => {
  let cutCount = 0
  const source = await proxy(async (sql, answer) => {
    const body = await answer()
    return sql.startsWith('SELECT *') && cutCount++ === 0 ? body.slice(0, lengthOf(body)) : body
  })
  const { run, expectCopied } = await openTarget(source)
  expect(await run('-d', 'wide')).toMatchObject({ exit: 0, points: WIDE.length, slices_halved: 1 })
  await expectCopied('wide', WIDE)
})

test('a tag and a field that are newer than the plan arrive as such', async () => {
  const lines = ['grows v=1 1', 'grows,site=b v=2,note="new" 1']
  await second.write('grows', [lines[0]])
  const source = await proxy(async (sql, answer) => {
    if (sql.startsWith('SELECT *')) await second.write('grows', [lines[1]])
    return await answer()
  })
  const { run, expectCopied } = await openTarget(source)
  expect(await run('-d', 'grows')).toMatchObject({ exit: 0 })
  await expectCopied('grows', lines)
})

test('an infinite value is rejected by name, and the rest of its row arrives', async () => {
  await second.write('infinite', ['m,a=b v=7.5,w=1 1'])
  // Only InfluxDB 3 stores 1e999, and it sends that as null.
  const source = await proxy(async (_, answer) => (await answer()).replace('"v":7.5', '"v":null'))
  const { cwd, json, run, expectCopied } = await openTarget(source)
  expect(await run('-d', 'infinite', '--errors-file', 'rejected')).toMatchObject({ exit: 3, rejected: 1 })
  expect(readFileSync(join(cwd, 'rejected'), 'utf8')).toContain('m,a=b v=Inf 1')
  expect((await json('verify', LOADED)).stderr).toContain('m,a=b v=Inf 1: the value is infinite')
  await expectCopied('infinite', ['m,a=b w=1 1'])
})

test('without a terminal, run, verify and dump need their own flag, and a plan only warns', async () => {
  const { url, cwd, ask, run } = await openTarget()
  const source = ['--source', core.url, '-d', 'yard']
  const expectRefused = async (...words: string[]) => {
    const outcome = await runHere(['backfill', ...words], { cwd, environment })
    expect(outcome).toMatchObject({ exit: 2, stderr: expect.stringMatching(/100y; then add --all-files-loaded/) })
  }
  await expectRefused('run', ...source, '--to', url, '--yes')
  await expectRefused('dump', ...source, '--out', 'dump')
  expect(await ask('SHOW DATABASES')).not.toContain('yard')
  expect(await run('-d', 'yard')).toMatchObject({ exit: 0 })
  await expectRefused('run')
  await expectRefused('verify')
  const plan = await runHere(['backfill', 'plan', '--source', core.url, '--no-estimate'], { cwd, environment })
  expect([plan.exit, plan.stdout.match(/--gen1-lookback-duration/g)?.length]).toEqual([0, 1])
})

/** Restarts Core before the query that `isDue` chooses. The new process hides all points, until `showAll` is called. */
async function restartingProxy(isDue: (sql: string) => boolean) {
  let restarting: Promise<void> | undefined
  let isHiding = true
  const source = await proxy(async (sql, answer) => {
    if (isHiding && isDue(sql)) restarting ??= second.restart()
    await restarting
    const body = await answer()
    return restarting && isHiding && sql.includes('FROM "') ? '[]' : body
  })
  const showAll = () => {
    isHiding = false
  }
  return { source, showAll }
}

const RESTARTED = { exit: 7, stderr: expect.stringContaining('has restarted') }

test.each([
  ['plans', 'min(CAST', 0],
  ['counts', 'count(', 0],
  ['reads', 'SELECT *', 3],
])('if Core restarts while a run %s, the run fails, and the next one copies the rest', async (_, words, skipped) => {
  let count = 0
  const { source, showAll } = await restartingProxy((sql) => sql.includes(words) && count++ === skipped)
  const { cwd, args, run, expectCopied } = await openTarget(source)
  const flags = ['-d', 'wide', '--slice-points', '4000', '--source-jobs', '1']
  expect(await runHere(['backfill', ...args, ...flags], { cwd, environment })).toMatchObject(RESTARTED)
  showAll()
  expect(await run(...flags)).toMatchObject({ exit: 0 })
  await expectCopied('wide', WIDE)
})

test('if Core restarts during a dump, the dump fails, and the next one writes the rest', async () => {
  let count = 0
  const { source, showAll } = await restartingProxy((sql) => sql.startsWith('SELECT *') && count++ === 3)
  const { url, cwd, json, expectCopied } = await openTarget()
  const dump = [
    'dump',
    '--source',
    source,
    '-d',
    'wide',
    '--slice-points',
    '4000',
    '--source-jobs',
    '1',
    '--out',
    'dump',
    LOADED,
  ]
  expect(await runHere(['backfill', ...dump], { cwd, environment })).toMatchObject(RESTARTED)
  showAll()
  expect(await json(...dump)).toMatchObject({ exit: 0 })
  expect(await json('load', '--from-dir', 'dump', '--to', url)).toMatchObject({ exit: 0 })
  await expectCopied('wide', WIDE)
})

test('if Core restarts, verify gives no verdict', async () => {
  let isVerifying = false
  const { source } = await restartingProxy((sql) => isVerifying && sql.startsWith('SELECT *'))
  const { cwd, run } = await openTarget(source)
  expect(await run('-d', 'wide')).toMatchObject({ exit: 0 })
  isVerifying = true
  expect(await runHere(['backfill', 'verify', LOADED], { cwd, environment })).toMatchObject(RESTARTED)
})

test('if Core restarts, --follow ends', async () => {
  const { cwd, args } = await openTarget(second.url)
  const child = spawnBin(['backfill', ...args, '-d', 'wide', '--follow', '--interval', '50ms'], { cwd, environment })
  onTestFinished(() => void child.kill('SIGKILL'))
  const ended = outcomeOf(child)
  await new Promise((resolve) =>
    child.stderr!.on('data', (text) => `${text}`.includes('has caught up') && resolve(null)),
  )
  await second.restart()
  expect(await ended).toMatchObject(RESTARTED)
})

test('InfluxDB 3 is refused as the target, also with --yes', async () => {
  const { url, cwd } = await openTarget()
  const args = ['backfill', 'run', '--source', url, '--to', second.url, '--yes']
  const outcome = await runHere(args, { cwd, environment: { HYPERBYTE_TOKEN: TOKEN } })
  expect(outcome).toMatchObject({ exit: 2, stderr: expect.stringContaining('which a backfill can only read') })
})

test('--follow copies new points, tables and late points', async () => {
  const lines = [`live v=1 ${NOW_NS}`, `live v=2 ${NOW_NS + 1n}`, `other v=3 ${NOW_NS}`, 'live v=4 5']
  await second.write('live', [lines[0]])
  const { cwd, args, ask, expectCopied } = await openTarget(second.url)
  const child = spawnBin(['backfill', ...args, '-d', 'live', '--follow', '--interval', '50ms'], { cwd, environment })
  onTestFinished(() => void child.kill('SIGKILL'))
  const expectValue = (value: number) =>
    expect.poll(() => ask('SELECT v FROM /./', 'live'), { timeout: 60_000 }).toContain(`,${value}]`)
  await expectValue(1)
  await second.write('live', lines.slice(1))
  for (const value of [2, 3, 4]) await expectValue(value)
  await expectCopied('live', lines)
})

test('a plan and a dump keep to --start and --measurement', async () => {
  const { url, json, expectCopied } = await openTarget()
  const scope = ['--source', core.url, '-d', 'plant', '-m', 'long', '--start', '2026-01-05T00:05:00Z']
  expect(await json('plan', ...scope)).toMatchObject({ exit: 0, slices: 2, estimated_point_count: 2 * 899 + 1 })
  expect(await json('dump', ...scope, '--out', 'dump', LOADED)).toMatchObject({ exit: 0 })
  expect(await json('load', '--from-dir', 'dump', '--to', url)).toMatchObject({ exit: 0 })
  await expectCopied('plant', [...LONG.slice(1), LONG_IN_WAL[3]])
})

test.each([
  ['no token', {}, [], 5, '--source-token-file'],
  ['an empty token', { HYPERBYTE_SOURCE_TOKEN: '' }, [], 5, '--source-token-file'],
  ['a wrong token', { HYPERBYTE_SOURCE_TOKEN: 'apiv3_wrong' }, [], 5, '--source-token-file'],
  ['--users', environment, ['--users'], 2, 'token create --value-file'],
  ['a dropped table', environment, ['-d', 'plant', '-m', 'gone'], 6, 'there are long, young'],
  ['the name of a policy as a database', environment, ['-d', 'yard/week'], 6, 'yard'],
])('with %s, the run says what to do', async (_, environment, flags, exit, advice) => {
  const { cwd, args } = await openTarget()
  const outcome = await runHere(['backfill', ...args, ...flags], { cwd, environment })
  expect(outcome).toMatchObject({ exit, stderr: expect.stringContaining(advice) })
})

test('our own server has the same routes, but is read with InfluxQL', async () => {
  const source = await openTarget()
  await source.ask('CREATE CONTINUOUS QUERY q ON db BEGIN SELECT sum(v) INTO s FROM m GROUP BY time(1h) END')
  const plan = await source.json('plan', '--source', source.url, '-d', 'db')
  expect(plan).toMatchObject({ exit: 0, continuous_queries: [{ name: 'q' }], warnings: [] })
})
