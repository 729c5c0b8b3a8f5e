/** A backfill from files copies each point below its source, or says where the point is and how to copy it. */

import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { readdirSync, rmSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest'
import type { Engine } from '../../../../src/engine/index.ts'
import { openServerFor, type TestServer } from '../../../daemon/http/open-test-server.ts'
import { openTestEngine, type TestEngine } from '../../../engine/open-test-engine.ts'
import { runHere } from '../../../support/run-here.ts'
import { splitShellWords } from '../../../support/split-shell-words.ts'
import {
  type Files,
  folderWith,
  legacyMeta,
  metaDb,
  portable,
  tarOf,
  WEEK_NS,
} from '../../influx-files/make-influx-files.ts'
import { tsmFile, walWrite } from '../../influx-files/shard/write-files.ts'

const [NOVEMBER, DECEMBER] = ['20231101T000000Z', '20231201T000000Z']
const NAME = '000000001-000000001.tsm'
/** Each shard has one point, whose value is its id. */
const pointOf = (id: number) => [BigInt(id - 2) * WEEK_NS + 5n, id] as const
const tsm = (id: number) => tsmFile([{ key: 't#!~#v', type: 'float', blocks: [[pointOf(id)]] }])
const wal = (id: number) => walWrite('t#!~#v', 'float', [pointOf(id)])
const archive = (id: number) => tarOf({ [NAME]: tsm(id) })
const below = (folder: string, files: Files): Files =>
  Object.fromEntries(Object.entries(files).map(([name, content]) => [`${folder}/${name}`, content]))

const SHARDS = {
  [`data/home/rp/1/${NAME}`]: tsm(1),
  'data/home/rp/2/fields.idx': '',
  'wal/home/rp/2/_00001.wal': wal(2),
}
const WHOLE = { 'meta/meta.db': metaDb({ home: [1, 2] }), ...SHARDS }
const OLD_BACKUP = { 'meta.00': legacyMeta(metaDb({ home: [1] })), 'home.rp.00001.00': await archive(1) }
const ARCHIVES = { 'home.rp.00001.00': await archive(1), 'home.rp.00002.00': await archive(2) }
const ADD_ON = await tarOf({ './addon.json': '{}', ...below('data/influxdb', WHOLE) })

let target: TestEngine
let server: TestServer<Engine>

beforeAll(async () => {
  target = await openTestEngine()
  server = await openServerFor(target.engine)
})

afterAll(async () => {
  await server.server.close()
  await target.remove()
})

/** The source is the folder `old`, unless the words name another. */
async function open(files: Files) {
  const folder = folderWith(below('old', files))
  await target.ask('DROP DATABASE home; DROP DATABASE later')
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const call = async (args: readonly string[]) => {
    const { exit, stdout, stderr } = await runHere(['backfill', ...args], { cwd: folder })
    return { exit, text: (stdout + stderr).replaceAll(`${folder}/`, '') }
  }
  return {
    folder,
    run: (words = '') => {
      const source = words.includes('--source ') ? [] : ['--source', 'old']
      const to = words.includes('--data-dir') ? [] : ['--to', server.server.url]
      return call(['run', '--source-jobs', '1', ...source, ...to, '--keep-expired', ...splitShellWords(words)])
    },
    verify: () => call(['verify']),
    values: async (database = 'home') =>
      (await target.ask('SELECT v FROM rp.t', database)).map((row) => Number(row.split('v=')[1])),
  }
}

const saying = (exit: number, text: string) => ({ exit, text: expect.stringContaining(text) })

/** The flags of the first hint, for a copy into the database `later`. */
const hintOf = ({ text }: { text: string }) =>
  /into a new one: (.*)/.exec(text)![1].replace('NEW_NAME', 'later').replace('NEW_DIR', 'later')

describe('points that a run leaves behind', () => {
  test('the hint for an older backup keeps corrected values, and the run ends with 0 once the backup is moved', async () => {
    const corrected = { 'wal/home/rp/1/_00001.wal': walWrite('t#!~#v', 'float', [[pointOf(1)[0], 9]]) }
    const { folder, run, verify, values } = await open({ ...WHOLE, ...corrected, ...below('backup', OLD_BACKUP) })
    const first = await run()
    expect(first).toMatchObject(saying(3, 'could overwrite newer values and bring deleted points back'))
    expect(await run(hintOf(first))).toMatchObject({ exit: 0 })
    expect([await values(), await values('later')]).toEqual([[9, 2], [1]])
    expect(await run()).toMatchObject({ exit: 3 })
    rmSync(join(folder, 'old/backup'), { recursive: true })
    expect([await run(), await verify()]).toMatchObject([{ exit: 0 }, { exit: 0 }])
  })

  test.each([
    [NOVEMBER, 'b', [[1], [2]]],
    [DECEMBER, 'a', [[2], [1]]],
  ])('with --source-backup %s, the backup of another server is named', async (stamp, other, expected) => {
    const { run, verify, values } = await open({
      ...below('a', await portable(NOVEMBER, metaDb({ home: [1] }), { 'home/1': { [NAME]: tsm(1) } })),
      ...below('b', await portable(DECEMBER, metaDb({ home: [2] }, 8n), { 'home/2': { [NAME]: tsm(2) } })),
    })
    const first = await run(`--source-backup ${stamp}`)
    expect(first).toMatchObject(saying(3, 'it is a backup of another server'))
    expect(await verify()).toMatchObject(saying(3, `left behind: old/${other}/`))
    expect(await run(hintOf(first))).toMatchObject({ exit: 0 })
    expect([await values(), await values('later')]).toEqual(expected)
  })

  test.each<[string, Files, number[]]>([
    ['a database inside another', { [`data/home/x/rp/3/${NAME}`]: tsm(3), 'data/home/_series/00/0000': 'index' }, [3]],
    ['data.old', { [`data.old/home/rp/3/${NAME}`]: tsm(3) }, [3]],
    [
      'data.old and wal.old',
      { [`data.old/home/rp/3/${NAME}`]: tsm(3), 'wal.old/home/rp/3/_00001.wal': wal(4) },
      [3, 4],
    ],
  ])('the hint for %s copies just that', async (_, files, expected) => {
    const { run, values } = await open({ ...WHOLE, ...files })
    expect(await run(hintOf(await run()))).toMatchObject({ exit: 0 })
    expect(await values('later')).toEqual(expected)
  })

  test('the series index is no database', async () => {
    const { run } = await open({ [`x/rp/3/${NAME}`]: tsm(3), '_series/00/0000': 'index' })
    expect(await run('--data-dir new')).toMatchObject({ exit: 0, text: expect.not.stringContaining('_series') })
  })

  test('data.old does not take the WAL and meta.db of the live data', async () => {
    const { run } = await open({ ...WHOLE, [`data.old/home/rp/3/${NAME}`]: tsm(3) })
    expect(await run('--source old/data.old')).toMatchObject(
      saying(2, '--source-wal /dev/null --source-meta /dev/null'),
    )
  })

  test('a backup beside the data directory is named, and can be chosen', async () => {
    const { run, verify, values } = await open({ ...WHOLE, ...OLD_BACKUP })
    const way = 'old/home.rp.00001.00: it is a backup, and only the data directory is read'
    expect(await run()).toMatchObject(saying(3, way))
    expect(await values()).toEqual([1, 2])
    expect(await verify()).toMatchObject(saying(3, way))
    expect(await run('--source-backup meta.00 --state other')).toMatchObject(saying(3, 'another data directory'))
    expect(await run('--source old/data --state third')).toMatchObject({ exit: 0 })
  })

  test('a database that a new meta.db does not know is named, and --all-shards copies it', async () => {
    const later = { [`data/later/rp/1/${NAME}`]: tsm(1), [`data/later/rp/2/${NAME}`]: tsm(2) }
    const { run, verify, values } = await open({ ...SHARDS, ...later, 'meta/meta.db': metaDb({ later: [1, 2] }) })
    const way = 'old/data/home/rp/1, old/data/home/rp/2: meta.db does not know the shard'
    expect(await run()).toMatchObject(saying(3, way))
    expect(await verify()).toMatchObject(saying(3, way))
    expect(await run('--database later --state later')).toMatchObject({ exit: 0 })
    expect(await run('--database home --state home')).toMatchObject(saying(6, '--all-shards'))
    expect(await run('--all-shards')).toMatchObject({ exit: 0 })
    expect(await values()).toEqual([1, 2])
    expect(await verify()).toMatchObject({ exit: 0 })
  })

  test.each([
    ['remembers it', { home: [-1, 2] }, 0],
    ['has a gap for it', { home: [2] }, 0],
    ['has given its id to another shard', { home: [2], _internal: [1] }, 3],
  ])('a shard counts as dropped, or not, if meta.db %s', async (_, shards, exit) => {
    const { run } = await open({ ...SHARDS, 'meta/meta.db': metaDb(shards) })
    expect(await run()).toMatchObject(saying(exit, '--all-shards'))
  })

  test.each(['legacy', 'portable'])(
    'shards that were dropped after each %s backup come with --all-shards',
    async (form) => {
      const backupOf = async (stamp: string, id: number) => {
        const meta = metaDb({ home: [id] })
        const legacy = { 'meta.00': legacyMeta(meta), [`home.rp.0000${id}.00`]: await archive(id) }
        return below(
          stamp,
          form === 'legacy' ? legacy : await portable(stamp, meta, { [`home/${id}`]: { [NAME]: tsm(id) } }),
        )
      }
      const { run, verify, values } = await open({ ...(await backupOf(NOVEMBER, 1)), ...(await backupOf(DECEMBER, 2)) })
      expect(await run()).toMatchObject(saying(0, 'without --all-shards, these shards are left out'))
      expect(await values()).toEqual([2])
      expect(await run('--all-shards')).toMatchObject({ exit: 0 })
      expect(await values()).toEqual([1, 2])
      expect(await verify()).toMatchObject({ exit: 0 })
    },
  )

  test('the advice for a file that influxd has set aside works, also when its name is taken', async () => {
    const { folder, run, values } = await open({
      'meta/meta.db': metaDb({ home: [1] }),
      [`data/home/rp/1/${NAME}.bad`]: tsm(1),
      [`data/home/rp/1/${NAME}`]: tsm(2),
    })
    const { exit, text } = await run()
    expect(exit).toBe(3)
    execFileSync('mv', splitShellWords(/again: mv (.*)/.exec(text)![1]), { cwd: folder })
    expect(await run()).toMatchObject({ exit: 0 })
    expect(await values()).toEqual([1, 2])
  })

  test.each([
    [`data/home/rp/3.old/${NAME}`, 'not in the folder of a shard'],
    [`before/data/home/rp/3/${NAME}`, '--source old/before --database home --to-database NEW_NAME'],
    ['wal.old/home/rp/3/_00001.wal', '--source-wal old/wal.old'],
    [`saved/${NOVEMBER}.s1.tar.gz`, 'no manifest lists the archive'],
  ])('the stray file %s is named', async (path, way) => {
    const { run } = await open({ ...WHOLE, [path]: tsm(3) })
    expect(await run()).toMatchObject(saying(3, way))
  })

  test('the WAL beside the data is named when a flag names another', async () => {
    const { run } = await open({ ...WHOLE, 'other/x': '' })
    expect(await run('--source-wal old/other')).toMatchObject(saying(3, '--source-wal old/wal reads'))
  })

  test('the WAL of a shard without a folder is copied, and the folder is missed', async () => {
    const { run, values } = await open({
      ...WHOLE,
      'meta/meta.db': metaDb({ home: [1, 2, 3] }),
      'wal/home/rp/3/_00001.wal': wal(3),
    })
    expect(await run()).toMatchObject(saying(3, 'old/data/home/rp/3: the folder is missing'))
    expect(await values()).toEqual([1, 2, 3])
  })

  test('statistics, snapshots, links and other archives do not count', async () => {
    const { folder, run } = await open({
      ...WHOLE,
      [`data/_internal/monitor/9/${NAME}`]: tsm(9),
      [`data/home/rp/1/1.tmp/${NAME}`]: tsm(1),
      'logs/a.b.20240101.01': 'text',
      'logs/old.tar': 'text',
    })
    symlinkSync('data', join(folder, 'old/again'))
    symlinkSync('../..', join(folder, 'old/logs/up'))
    expect(await run()).toMatchObject(saying(0, 'not searched for points: old/logs/old.tar\n'))
  })
})

describe('a field whose type changes', () => {
  const DAY_NS = WEEK_NS / 7n
  const KEEP = '--on-type-conflict keep'
  const shardOf = (id: number, type: 'float' | 'integer', timesNs: bigint[]): Files => ({
    [`data/home/rp/${id}/${NAME}`]: tsmFile([
      { key: 't#!~#v', type, blocks: [timesNs.map((timeNs) => [timeNs, type === 'float' ? id : BigInt(id)] as const)] },
    ]),
  })

  test('without meta.db, the guessed shard duration keeps the types apart', async () => {
    const { run, verify, values } = await open({ ...shardOf(1, 'float', [5n]), ...shardOf(2, 'integer', [DAY_NS]) })
    expect(await run(KEEP)).toMatchObject(saying(0, 'shard duration of 24h is a guess'))
    expect(await values()).toEqual([1, 2])
    expect(await verify()).toMatchObject({ exit: 0 })
  })

  test('if no shard duration does, the run names the guess and the remedy', async () => {
    const { run } = await open({ ...shardOf(1, 'float', [5n]), ...shardOf(2, 'integer', [6n]) })
    expect(await run(KEEP)).toMatchObject(saying(3, 'or use --on-type-conflict suffix'))
  })

  test('verify accepts a shard whose points lie around a shard of another type', async () => {
    const { run, verify } = await open({
      'meta/meta.db': metaDb({ home: [9] }),
      ...shardOf(9, 'float', [5n, 7n * WEEK_NS + 5n]),
      ...shardOf(4, 'integer', [2n * WEEK_NS + 5n]),
    })
    expect(await run(`${KEEP} --all-shards`)).toMatchObject({ exit: 0 })
    expect(await target.ask('SELECT v FROM rp.t WHERE time > 1w AND time < 3w', 'home')).toHaveLength(1)
    expect(await verify()).toMatchObject({ exit: 0 })
  })
})

describe('finding the source', () => {
  test.each<[string, Files]>([
    [
      'backups in DATE/DATABASE',
      below('2023-12-01/home', { 'meta.00': legacyMeta(WHOLE['meta/meta.db']), ...ARCHIVES }),
    ],
    [
      'a legacy backup in meta and data',
      { 'meta/meta.00': legacyMeta(WHOLE['meta/meta.db']), ...below('data', ARCHIVES) },
    ],
  ])('%s: all points arrive', async (_, files) => {
    const { run, values } = await open(files)
    expect(await run()).toMatchObject({ exit: 0 })
    expect(await values()).toEqual([1, 2])
  })

  test('a directory in which 2.x was started asks for the version, and the hint for 1.x works', async () => {
    const { run, values } = await open({ ...WHOLE, 'influxd.bolt': 'bolt' })
    expect(await run()).toMatchObject(saying(2, 'for 1.x, use --source old/data'))
    expect(await run('--source old/data')).toMatchObject({ exit: 0 })
    expect(await values()).toEqual([1, 2])
  })

  test('a legacy backup without meta.00 says so, and the hint works', async () => {
    const { run, values } = await open(ARCHIVES)
    const outcome = await run()
    expect(outcome).toMatchObject(saying(8, 'old/meta.00, the meta file of the backup, is missing'))
    expect(outcome.text).toContain('--source-meta /dev/null')
    expect(await run('--source-meta /dev/null')).toMatchObject({ exit: 0 })
    expect(await values()).toEqual([1, 2])
  })

  test('the hint names a data directory further down, or a tar', async () => {
    expect(await (await open(below('data/influxdb', WHOLE))).run()).toMatchObject(
      saying(6, 'use --source old/data/influxdb\n'),
    )
    const unpacked = { 'a0d7b954_influxdb.tar': ADD_ON, 'ssl.tar': ADD_ON }
    expect(await (await open(unpacked)).run()).toMatchObject(saying(6, 'use --source old/a0d7b954_influxdb.tar\n'))
  })

  test('many databases raise no warning of Node.js', async () => {
    const names = Array.from({ length: 24 }, (_, index) => `d${index}`)
    const { run } = await open({
      'meta/meta.db': metaDb(Object.fromEntries(names.map((name) => [name, []]))),
      'data/x': '',
    })
    const warn = vi.spyOn(process, 'emitWarning')
    onTestFinished(() => warn.mockRestore())
    expect(await run('--data-dir new')).toMatchObject({ exit: 0 })
    expect(await run('--state other')).toMatchObject({ exit: 0 })
    expect(warn.mock.calls.join()).not.toContain('MaxListeners')
  })
})

describe('a tar as the source', () => {
  const backupWith = (name: string, content: Buffer) =>
    tarOf({ [`./${name}`]: content, './homeassistant.tar.gz': randomBytes(600), './backup.json': '{}' })

  test.each([
    ['a backup of Home Assistant', () => backupWith('a0d7b954_influxdb.tar.gz', gzipSync(ADD_ON))],
    ['one without compression', () => backupWith('a0d7b954_influxdb.tar', ADD_ON)],
    [
      'a decrypted one, padded with zeros',
      () => backupWith('a0d7b954_influxdb.tar.gz', Buffer.concat([gzipSync(ADD_ON), Buffer.alloc(200_000)])),
    ],
    ['the archive of the add-on', async () => gzipSync(ADD_ON)],
    [
      'a backup of InfluxDB',
      () => tarOf(below('../../b', { 'meta.00': legacyMeta(WHOLE['meta/meta.db']), ...ARCHIVES })),
    ],
  ])('%s is copied once, and leaves no file behind', async (_, make) => {
    const { folder, run, verify, values } = await open({ 'b.tar': await make() })
    expect(await run('--source old/b.tar')).toMatchObject({ exit: 0 })
    expect(await values()).toEqual([1, 2])
    expect(await run('--source old/b.tar')).toMatchObject(saying(0, '0 shards (2 more unchanged)'))
    expect(await verify()).toMatchObject({ exit: 0 })
    expect(readdirSync(folder, { recursive: true }).join()).not.toMatch(/\.tsm|meta\./)
  })

  test.each([
    [
      2,
      'old/b.tar:x_influxdb.tar.gz is encrypted',
      () => backupWith('x_influxdb.tar.gz', Buffer.from('SecureTar\x02'.padEnd(999, '\0'))),
    ],
    [
      8,
      'old/b.tar:x_influxdb.tar.gz is not a tar file, or is truncated',
      () => backupWith('x_influxdb.tar.gz', gzipSync(ADD_ON).subarray(0, 200)),
    ],
    [8, 'old/b.tar is not a tar file, or is truncated', async () => ADD_ON.subarray(0, 2048)],
    [6, 'old/b.tar has no files of InfluxDB', () => backupWith('share.tar.gz', gzipSync(ADD_ON))],
    [
      2,
      'several data directories: old/b.tar:a, old/b.tar:b',
      () => tarOf({ ...below('a', WHOLE), ...below('b', WHOLE) }),
    ],
    [3, `damaged: old/b.tar:data/home/rp/1/${NAME}`, () => tarOf({ ...WHOLE, [`data/home/rp/1/${NAME}`]: 'cut' })],
  ])('exit code %i: %s', async (exit, text, make) => {
    const { run } = await open({ 'b.tar': await make() })
    expect(await run('--source old/b.tar')).toMatchObject(saying(exit, text))
  })
})

test('write limits arrive from files and from a server, and reject no point of a later run', async () => {
  const HOUR_NS = 3_600_000_000_000n
  const { folder, run, verify, values } = await open({
    ...WHOLE,
    'meta/meta.db': metaDb({ home: [1, 2] }, 7n, [HOUR_NS, 48n * HOUR_NS]),
  })
  const limited = [expect.stringContaining('futureWriteLimit=1h0m0s pastWriteLimit=48h0m0s')]
  expect(await run()).toMatchObject({ exit: 0 })
  expect(await target.ask('SHOW RETENTION POLICIES ON home')).toEqual(limited)
  folderWith({ 'old/wal/home/rp/2/_00002.wal': walWrite('t#!~#v', 'float', [[9n, 3]]) }, folder)
  expect(await run()).toMatchObject({ exit: 0 })
  expect(await values()).toEqual([1, 2, 3])
  expect(await verify()).toMatchObject({ exit: 0 })
  const { url } = server.server
  const args = [
    '--source',
    url,
    '--to',
    url,
    '--yes',
    '--database',
    'home',
    '--to-database',
    'later',
    '--state',
    'copy',
  ]
  expect(await runHere(['backfill', 'run', ...args], { cwd: folder })).toMatchObject({ exit: 0 })
  expect(await runHere(['backfill', 'run', ...args, '--redo', 't'], { cwd: folder })).toMatchObject({ exit: 0 })
  expect(await target.ask('SHOW RETENTION POLICIES ON later')).toEqual(limited)
})
