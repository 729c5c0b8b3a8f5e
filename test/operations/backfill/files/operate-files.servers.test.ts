/** What an operator meets in a backfill from the files of a real influxd: choices, second runs, limits, damage and wrong flags. */

import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { ServerProcess } from '../../../conformance/harness/server-process.ts'
import { startHyperbyte } from '../../../conformance/hyperbyte.ts'
import { startInfluxd } from '../../../conformance/influxd.ts'
import { faultsOf, parseShape } from '../../../support/json-shape.ts'
import { needs } from '../../../support/needs.ts'
import { pollUntil } from '../../../support/poll-until.ts'
import { runHere } from '../../../support/run-here.ts'
import { tsmFile } from '../../influx-files/shard/write-files.ts'
import { query, write } from '../from-influxd.ts'

const HOUR_NS = 3_600_000_000_000n
const NOW_NS = BigInt(Date.now()) * 1_000_000n
const THIS_WEEK = 1_700_000_000_000_000_000n
const LAST_YEAR = 1_670_000_000_000_000_000n

needs('influxd').describe("a backfill from InfluxDB's files", () => {
  let folder: string
  let source: ServerProcess
  let target: ServerProcess

  const filesIn = (path: string, ending: string) =>
    readdirSync(join(folder, path), { recursive: true, encoding: 'utf8' })
      .filter((name) => name.endsWith(ending))
      .map((name) => join(folder, path, name))
  /** Waits until influxd has moved all points into TSM files. */
  const settle = () =>
    pollUntil(
      () => filesIn('old/wal', '.wal').every((path) => !statSync(path, { throwIfNoEntry: false })?.size),
      () => source.output(),
    )

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'hyperbyte-files-'))
    const env = {
      INFLUXDB_META_DIR: join(folder, 'old/meta'),
      INFLUXDB_DATA_DIR: join(folder, 'old/data'),
      INFLUXDB_DATA_WAL_DIR: join(folder, 'old/wal'),
      INFLUXDB_DATA_CACHE_SNAPSHOT_MEMORY_SIZE: '1',
      INFLUXDB_RETENTION_ENABLED: 'false',
    }
    ;[source, target] = await Promise.all([startInfluxd('tsi1', '', env), startHyperbyte()])
    for (const database of ['mixed', 'clash', 'growing', 'tags']) await query(source, `CREATE DATABASE ${database}`)
    await write(source, '', [`power v=1i ${LAST_YEAR}`, `power v=1.5 ${THIS_WEEK}`, `cpu v=1 ${THIS_WEEK}`], 'mixed')
    await write(source, '', [`m v=1.5 ${LAST_YEAR}`, `m v="new",v_string="own" ${THIS_WEEK}`], 'clash')
    await write(source, '', [`m v=1 ${LAST_YEAR}`, `m v=2 ${THIS_WEEK}`, `m v=3 ${THIS_WEEK + 1n}`], 'growing')
    await write(source, '', ['a', 'b', 'c'].map((id) => `two\\ words,id=${id} v=1 1`).concat('few v=1 1'), 'tags')
    await query(source, 'CREATE DATABASE aged WITH SHARD DURATION 1h NAME short')
    const minutes = Array.from({ length: 300 }, (_, i) => `m v=${i} ${NOW_NS - (BigInt(i) * HOUR_NS) / 60n}`)
    await write(source, '', minutes, 'aged')
    await query(source, 'ALTER RETENTION POLICY short ON aged DURATION 2h')
    await settle()
  })

  afterAll(async () => {
    await Promise.all([source.stop(), target.stop()])
    rmSync(folder, { recursive: true, force: true })
  })

  async function backfill(words: string, environment = {}) {
    const {
      exit: code,
      stdout,
      stderr,
    } = await runHere(['backfill', ...words.split(' '), '--json'], {
      cwd: folder,
      environment,
    })
    return { code, stderr, ...JSON.parse(stdout || '{}') }
  }
  const answerOf = async (database: string, text: string) =>
    ((await query(target, text, database)) as { results: { series: { values: unknown[][] }[] }[] }).results[0].series[0]
      .values

  test('a field of several types waits for a choice, and then only its measurement is copied', async () => {
    const first = await backfill(`run --source old -d mixed --to ${target.url} --state s-mixed`)
    expect(first).toMatchObject({ code: 3, rows: 1, left_out: [{ field: 'power.v', types: ['float', 'integer'] }] })
    const verified = await runHere(['backfill', 'verify', '--state', 's-mixed'], { cwd: folder })
    expect(verified.stdout).toContain('--on-type-conflict keep copies power')
    expect(await backfill('run --state s-mixed --on-type-conflict float')).toMatchObject({ code: 0, rows: 2 })
    expect(await answerOf('mixed', 'SHOW FIELD KEYS FROM power')).toEqual([['v', 'float']])
    expect(await backfill('verify --state s-mixed')).toMatchObject({ code: 0, points: 3 })
    expect(await backfill('verify --state s-mixed --sample 0%')).toMatchObject({ code: 0, points: 3 })
    const { measurements } = await backfill('status --state s-mixed')
    expect(measurements).toMatchObject([
      { measurement: 'cpu', done: true, points: 1 },
      { measurement: 'power', done: true, points: 2 },
    ])
  })

  test.each(['old', 'SOURCE'])('suffix keeps a field that has the new name already, from %s', async (from) => {
    const name = `clash_${from}`
    const place = `--source ${from.replace('SOURCE', source.url)} -d clash --to ${target.url} --to-database ${name}`
    expect(await backfill(`run ${place} --state s-${name} --on-type-conflict suffix`)).toMatchObject({ code: 0 })
    expect(await answerOf(name, 'SELECT v, v_string, v_string_2 FROM m')).toEqual([
      [Number(LAST_YEAR), 1.5, null, null],
      [Number(THIS_WEEK), null, 'own', 'new'],
    ])
    expect(await backfill(`verify --state s-${name}`)).toMatchObject({ code: 0, points: 3 })
  })

  test('skipped values are rejected once, verify names them, and the choice cannot change afterwards', async () => {
    const run = 'run --source old -d mixed -m power --data-dir skipped --state s-skip --on-type-conflict'
    expect(await backfill(`${run} skip`)).toMatchObject({ code: 3, rejected: 1 })
    expect(await backfill(`${run} skip`)).toMatchObject({ code: 0, rows: 0, rejected: 0 })
    expect(await backfill('verify --state s-skip')).toMatchObject({
      code: 0,
      stderr: expect.stringContaining('the integer values of power.v are not compared'),
    })
    expect(await backfill(`${run} suffix`)).toMatchObject({
      code: 7,
      error: { message: expect.stringContaining('--on-type-conflict skip') },
    })
  })

  test('a second run reads only the changed shards, and verify names a delete between the runs', async () => {
    const run = 'run --source old -d growing --data-dir growing --state s-growing --source-jobs 1'
    expect(await backfill(run)).toMatchObject({ code: 0, rows: 3, files: { shards: 2, unchanged_shards: 0 } })
    expect(await backfill(run)).toMatchObject({ code: 0, rows: 0, files: { shards: 0, unchanged_shards: 2 } })
    await write(source, '', [`m v=4 ${THIS_WEEK}`], 'growing')
    await settle()
    expect(await backfill('verify --state s-growing')).toMatchObject({ code: 8, differences: [{ what: 'sum' }] })
    expect(await backfill(run)).toMatchObject({ code: 0, rows: 1, files: { shards: 1, unchanged_shards: 1 } })
    expect(await backfill('verify --state s-growing')).toMatchObject({ code: 0, points: 3 })
    expect(await backfill(`${run} --redo m@2023-01-01..2024-01-01`)).toMatchObject({ code: 0, rows: 2 })
    await query(source, `DELETE FROM m WHERE time = ${LAST_YEAR}`, 'growing')
    expect(await backfill(run)).toMatchObject({ code: 0 })
    expect(await backfill('verify --state s-growing')).toMatchObject({ code: 8, differences: [{ what: 'extra' }] })
  })

  test('expired points are counted, and --keep-expired copies them later', async () => {
    const plan = await backfill('plan --source old -d aged')
    expect(plan.warnings).toEqual([expect.stringMatching(/shards of aged\.short .* past the duration of 2h/)])
    expect(faultsIn(plan)).toEqual([])
    const first = await backfill(`run --source old -d aged --to ${target.url} --state s-aged`)
    expect(first).toMatchObject({ code: 3, rejected: 0 })
    expect(first.files.expired_shards).toBeGreaterThan(1)
    expect(await answerOf('aged', 'SELECT count(v) FROM m')).toEqual([[0, first.rows]])
    expect(first.rows).toBeLessThanOrEqual(120)
    expect(await backfill('run --state s-aged --keep-expired')).toMatchObject({ code: 0 })
    expect(await answerOf('aged', 'SELECT count(v) FROM m')).toEqual([[0, 300]])
    expect(await backfill('run --state s-aged')).toMatchObject({ code: 0, rows: 0 })
    expect(await answerOf('aged', 'SHOW RETENTION POLICIES')).toEqual([['short', '0s', '1h0m0s', 1, true]])
    expect(await backfill('verify --state s-aged')).toMatchObject({ code: 0, points: 300 })
  })

  test('points that a limit has rejected are copied when it is raised', async () => {
    const run = 'run --source old -d tags --data-dir tags --state s-tags'
    expect(await backfill(run, { HYPERBYTE_DATA_MAX_VALUES_PER_TAG: '2' })).toMatchObject({ code: 3, rejected: 1 })
    expect(await backfill(run)).toMatchObject({ code: 0, rows: 1 })
    expect(await backfill('verify --state s-tags')).toMatchObject({ code: 0, points: 4 })
  })

  test('a target that was wiped is named, and needs a new state', async () => {
    const run = 'run --source old -d tags --data-dir wiped --state s-wiped'
    expect(await backfill(run)).toMatchObject({ code: 0, rows: 4 })
    rmSync(join(folder, 'wiped'), { recursive: true })
    expect(await backfill(run)).toMatchObject({ code: 3, rows: 0, stderr: expect.stringContaining('a new --state') })
    expect(await backfill(`${run}-again`)).toMatchObject({ code: 0, rows: 4 })
  })

  test('a dropped measurement is named until the user decides, and is not copied again before', async () => {
    const run = 'run --source old -d tags --data-dir dropped --state s-dropped'
    const drop = () =>
      runHere(['query', '--data-dir', 'dropped', '-d', 'tags', '-e', 'DROP MEASUREMENT few'], { cwd: folder })
    expect(await backfill(run)).toMatchObject({ code: 0, rows: 4 })
    await drop()
    const lost = { code: 3, rows: 0, undecided: [{ cause: 'lost', range: expect.stringMatching(/"few"@/) }] }
    expect(await backfill(run)).toMatchObject(lost)
    const { undecided } = await backfill(run)
    expect(await backfill(`${run} --redo ${undecided[0].range}`)).toMatchObject({ code: 0, rows: 1 })
    await drop()
    expect(await backfill(`${run} --keep-target few`)).toMatchObject({ code: 0, rows: 0 })
    expect(await backfill(run)).toMatchObject({ code: 0, rows: 0 })
  })

  test('a later run names what was dropped or changed on the source, and verify outlives a dropped database', async () => {
    const view = (name: string) =>
      `CREATE CONTINUOUS QUERY q ON tags BEGIN SELECT ${name}(v) INTO o FROM few GROUP BY time(100w) END`
    const users = ['ann', 'bob', 'eve'].map(
      (name) => `CREATE USER ${name} WITH PASSWORD 'one'; GRANT ALL ON tags TO ${name}`,
    )
    await query(source, ['CREATE DATABASE brief', view('min'), ...users].join(';'))
    const run = 'run --source old -d tags -d brief --data-dir changed --state s-changed --users'
    expect(await backfill(run)).toMatchObject({ code: 0, files: { kept_passwords: 3 } })
    await query(source, `DROP CONTINUOUS QUERY q ON tags; ${view('max')}; DROP USER ann; REVOKE ALL ON tags FROM bob`)
    await query(source, "SET PASSWORD FOR eve = 'two'")
    const { code, stderr } = await backfill(run)
    expect(code).toBe(3)
    expect(stderr.match(/(?<=run ).*(?= there)/g)).toEqual([
      'DROP CONTINUOUS QUERY "q" ON "tags"',
      'hyperbyte user password eve',
      'DROP USER "ann"',
      'REVOKE ALL ON "tags" FROM "bob"',
    ])
    await query(source, 'DROP DATABASE brief')
    expect(await backfill('run --state s-changed')).toMatchObject({
      code: 3,
      stderr: expect.stringContaining('the database brief was dropped on the source'),
    })
    const differences = [{ database: 'brief', what: 'policy', source: 'none' }]
    expect(await backfill('verify --state s-changed')).toMatchObject({ code: 8, differences })
  })

  test('of two types in one shard, keep copies the one that influxd shows', async () => {
    const shard = join(folder, 'twice/data/d/autogen/1')
    mkdirSync(shard, { recursive: true })
    const lost = { key: 'm,id=a#!~#v', type: 'float' as const, blocks: [[[1, 1.5] as const]] }
    const shown = { key: 'm,id=b#!~#v', type: 'integer' as const, blocks: [[[1, 7n] as const]] }
    writeFileSync(join(shard, '000000001-000000001.tsm'), tsmFile([lost, shown]))
    writeFileSync(
      join(shard, 'fields.idx'),
      Buffer.from('\0\x06\x01\x03\n\x0a\n\x01m\x12\x05\n\x01v\x10\x02', 'latin1'),
    )
    const run = `run --source twice --to ${target.url} --state s-twice --on-type-conflict keep`
    expect(await backfill(run)).toMatchObject({ code: 3, rejected: 1 })
    expect(await answerOf('d', 'SELECT id, v FROM m')).toEqual([[1, 'b', 7]])
  })

  test('a damaged block is named by each run, until the file is replaced', async () => {
    for (const part of ['meta', 'data/tags', 'wal/tags'])
      cpSync(join(folder, 'old', part), join(folder, 'hurt', part), { recursive: true })
    const [path] = filesIn('hurt/data', '.tsm')
    const intact = readFileSync(path)
    writeFileSync(
      path,
      intact.map((byte, at) => (at === 12 ? byte ^ 1 : byte)),
    )
    const run = 'run --source hurt -d tags --data-dir healed --state s-hurt'
    const damages = [{ path, series: 'few', field: 'v', first: '1970-01-01T00:00:00.000000001Z' }]
    const first = await backfill(run)
    expect(first).toMatchObject({ code: 3, rows: 3, files: { damages } })
    expect(faultsIn(first)).toEqual([])
    expect(await backfill(run)).toMatchObject({ code: 3, rows: 0, files: { damages } })
    expect(await backfill('verify --state s-hurt')).toMatchObject({ code: 3, differences: [], damages })
    writeFileSync(path, intact)
    expect(await backfill(run)).toMatchObject({ code: 0, files: { damages: [] } })
    expect(await backfill('verify --state s-hurt')).toMatchObject({ code: 0, points: 4 })
  })

  test.each([
    ['run --source old --data-dir old/new --state s', 2, 'is inside the source'],
    ['run --source old --data-dir new --state old/new', 2, 'is inside the source'],
    ['run --source old --data-dir new --state s --follow', 2, '--follow needs a running InfluxDB'],
    ['run --source old --data-dir new --state s -d gone', 6, 'has no database'],
    ['run --source old/meta/meta.db --data-dir new --state s', 2, 'is a file'],
    ['run --source SOURCE --data-dir new --state s --keep-expired', 2, 'needs a directory as --source'],
    ['run --source SOURCE --state s-mixed', 7, 'belongs to a backfill from'],
    ['dump --source old -d tags --out dump', 2, 'is a path'],
  ])('%s is refused', async (words, code, message) => {
    const outcome = await runHere(['backfill', ...words.replace('SOURCE', source.url).split(' ')], { cwd: folder })
    expect(outcome).toMatchObject({ exit: code, stderr: expect.stringContaining(message) })
    expect(existsSync(join(folder, 'old/new'))).toBe(false)
  })
})

/** Against docs/reference/json-output.md. */
function faultsIn({ code, stderr, schema, ...document }: Record<string, unknown>): string[] {
  const page = readFileSync(new URL('../../../../docs/reference/json-output.md', import.meta.url), 'utf8')
  const lines = /```text\n(.*?)\n```/s.exec(page.slice(page.indexOf(`## ${schema}\n`)))![1].split('\n')
  return faultsOf(document, parseShape(lines))
}
