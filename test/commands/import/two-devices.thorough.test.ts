/** The files of two devices do not become one series, although their clocks differ and no value is replaced. */

import { mkdirSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import Import from '../../../src/commands/import.ts'
import { selectParquet } from '../../operations/transfer/table/make-parquet.ts'
import { Random } from '../../support/random.ts'
import { repetitions } from '../../support/repetitions.ts'
import { seedsFrom } from '../../support/seed.ts'
import { at, runCommand, serveImports } from './run-import.ts'

const open = serveImports()
const MINUTES = ['00', '10', '20', '30']
const QUESTION = { exit: 2, stderr: expect.stringContaining('is it from another device?') }

const logger = (title: string, second: string, temp: number): string =>
  `${title}\ntime,temp\n${MINUTES.map((minute) => `2025-05-01T10:${minute}:${second}Z,${temp}\n`).join('')}`
const pointsOf = (tags: string, second: string, temp: number): string[] =>
  MINUTES.map((minute) => `m${tags} temp=${temp}i ${at(`10:${minute}:${second}`)}`)
const LOGGERS = { 'fridge/m.csv': logger('SN:1001', '00', 4), 'freezer/m.csv': logger('SN:2002', '07', -20) }
const FRIDGE = pointsOf('', '00', 4)

/** A row at each of these seconds. */
const table = (seconds: readonly number[]): string =>
  `time,v\n${seconds.map((second) => `${1_746_000_000 + second},1\n`).join('')}`

test.each(['07', '00'])(
  'two files in one import get the question of two titles, with the second %s',
  async (second) => {
    const place = await open({ ...LOGGERS, 'freezer/m.csv': logger('SN:2002', second, -20) })
    const { exit, hint } = await place.run('fridge/m.csv freezer/m.csv')
    expect({ exit, points: await place.points() }).toEqual({ exit: 2, points: [] })
    expect(await place.follow(hint)).toMatchObject({ exit: 0 })
    expect(await place.points()).toEqual([
      ...pointsOf(',title=SN:1001', '00', 4),
      ...pointsOf(',title=SN:2002', second, -20),
    ])
  },
)

test.each(['07', '00'])('without titles, no answer is suggested, with the second %s', async (second) => {
  const place = await open({ 'a.csv': logger('', '00', 4), 'b.csv': logger('', second, -20) })
  expect(await place.run('a.csv b.csv -m m')).toMatchObject({ exit: 2, hint: expect.stringMatching(/^choose /) })
  expect(await place.points()).toEqual([])
})

test.each(['07', '00'])('each file can get its own measurement, with the second %s', async (second) => {
  const place = await open({ 'a.csv': logger('', '00', 4), 'b.csv': logger('', second, -20) })
  expect((await place.run('a.csv b.csv -m m')).hint).toMatch(/^choose --measurement='' or --(?:interleave|duplicates)/)
  const lines = ['', 'a', '']
  const { stderr } = await place.runOnTerminal('a.csv b.csv -m m', () => lines.shift()!)
  expect(await place.follow(/(?<=^ {2})hyperbyte import .*/m.exec(stderr)![0])).toMatchObject({ exit: 0 })
  expect(await place.points()).toEqual([
    ...FRIDGE.map((line) => `a${line.slice(1)}`),
    ...pointsOf('', second, -20).map((line) => `b${line.slice(1)}`),
  ])
})

test.each(['07', '00'])('the hint names the column of the device, with the second %s', async (second) => {
  const named = (text: string, device: string) =>
    text.replace('temp', 'temp,device').replace(/(?<=\d)$/gm, `,${device}`)
  const place = await open({ 'a.csv': named(logger('', '00', 4), 'a'), 'b.csv': named(logger('', second, -20), 'b') })
  await place.follow((await place.run('a.csv b.csv -m m')).hint)
  expect(await place.points()).toEqual([...pointsOf(',device=a', '00', 4), ...pointsOf(',device=b', second, -20)])
})

test('a file that writes nothing new is not asked about, and hides no file that does', async () => {
  const place = await open({
    'a.csv': table([0, 10, 20, 30]),
    'gap.csv': table([0, 30]),
    'b.csv': table([5, 25]),
    'around.csv': table([-5, 0, 10, 20, 30, 35]),
    'field.csv': table([0, 30]).replace('v', 'w'),
  })
  for (const words of ['a.csv gap.csv', 'gap.csv', 'gap.csv a.csv', 'gap.csv gap.csv'])
    expect(await place.run(`${words} -m m`), words).toMatchObject({ exit: 0 })
  for (const words of ['gap.csv b.csv', 'b.csv gap.csv', 'b.csv a.csv', 'around.csv b.csv', 'field.csv'])
    expect(await place.run(`${words} -m m`), words).toMatchObject(QUESTION)
  expect(await place.points()).toHaveLength(4)
  for (const flags of ['--interleave', ''])
    expect(await place.run(`a.csv b.csv -m n ${flags}`)).toMatchObject({ exit: 0 })
})

test.each(['', '--duplicates keep', '--dedup-column temp', '--dry-run'])(
  'the second import stops, with the flags "%s"',
  async (flags) => {
    const place = await open(LOGGERS)
    await place.run('fridge/m.csv')
    expect(await place.run(`freezer/m.csv ${flags}`)).toMatchObject({
      ...QUESTION,
      hint: 'choose --measurement NAME or --interleave',
    })
    expect(await place.points()).toEqual(FRIDGE)
  },
)

test('a terminal has no default for that question, and takes the name of a measurement', async () => {
  const place = await open(LOGGERS)
  await place.run('fridge/m.csv')
  const lines = ['', 'freezer', '']
  await place.runOnTerminal('freezer/m.csv', () => lines.shift()!)
  expect(await place.points()).toEqual([...pointsOf('', '07', -20).map((line) => `freezer${line.slice(1)}`), ...FRIDGE])
})

test('--interleave joins the rows, and still replaces no stored value', async () => {
  const place = await open({ ...LOGGERS, 'other/m.csv': logger('SN:1001', '00', 5) })
  await place.run('fridge/m.csv')
  expect(await place.run('freezer/m.csv --interleave')).toMatchObject({ exit: 0 })
  expect(await place.run('other/m.csv --interleave')).toMatchObject({ exit: 2 })
  expect(await place.points()).toEqual([...pointsOf('', '07', -20), ...FRIDGE])
})

test.each(['Logger A,2025-05-01 09:00\n', ''])(
  'a later title with a date stops the import, after the title %j',
  async (first) => {
    const place = await open({
      'm.csv': first + logger('', '00', 4).slice(1) + logger('Logger B,2025-05-01 09:00', '07', -20),
    })
    const { exit, stderr } = await place.run('m.csv')
    expect([exit, stderr, await place.points()]).toEqual([2, expect.stringContaining('--map title=tag:title'), []])
    await place.run('m.csv --map title=tag:title')
    expect(await place.points()).toEqual(
      expect.arrayContaining(pointsOf(String.raw`,title=Logger\ B\ 2025-05-01\ 09:00`, '07', -20)),
    )
  },
)

test('so does a title whose date stands above the times', async () => {
  const one = (name: string, second: string) =>
    `${name},2025-05-01 09:00\nno,time,temp\n1,2025-05-01T10:00:${second}Z,4\n2,2025-05-01T10:10:${second}Z,4\n`
  const place = await open({ 'm.csv': one('Logger A', '00') + one('Logger B', '07') })
  expect(await place.run('m.csv')).toMatchObject({ exit: 2, stderr: expect.stringContaining('another title') })
})

test.each([
  ['a later file', [40, 50]],
  ['an earlier file', [-20, -10]],
  ['a file that fills a gap', [13, 16]],
  ['a file that has grown', [0, 10, 20, 30, 40]],
  ['a file that overlaps', [50, 40, 30, 20]],
  ['a file with more rows in between', [0, 5, 10, 15, 20]],
])('%s needs no flag, after the first one or with it', async (_, seconds) => {
  const place = await open({
    'a.csv': `Export of May\n${table([0, 10, 20, 30])}`,
    'b.csv': `Export of June\n${table(seconds)}`,
  })
  for (const words of ['a.csv -m m', 'b.csv -m m', 'a.csv b.csv -m n'])
    expect(await place.run(words)).toMatchObject({ exit: 0 })
})

test.each(seedsFrom(1, repetitions({ short: 12, long: 300 })))(
  'the rule alone decides, in one run and in two (seed %i)',
  async (seed) => {
    const random = Random.scattered(seed)
    const [a, b] = [0, 1].map(() => random.sample(1 + random.below(4), 7))
    const isNew = b.some((second) => !a.includes(second))
    const isAsked =
      isNew && a.some((second) => second > Math.min(...b) && second < Math.max(...b) && !b.includes(second))
    const place = await open({ 'a.csv': table(a), 'b.csv': table(b) })
    await place.run('a.csv -m m')
    for (const words of ['b.csv -m m', 'a.csv b.csv -m n'])
      expect(await place.run(words), `${a} and ${b}`).toMatchObject(isAsked ? QUESTION : { exit: 0 })
  },
)

test('a file that is compared in several parts finds a point between two parts, and passes a second time in any order', async () => {
  const columns = Array.from({ length: 255 }, (_, index) => `1 AS v${index}`).join()
  const make = (order: string) =>
    selectParquet(`SELECT 1746000000 + 10 * i AS time, ${columns} FROM range(8192) AS t(i) ORDER BY ${order}`)
  const place = await open({ 'm.parquet': make('i'), 'mixed.parquet': make('i % 7, i'), 'stray.csv': table([40_955]) })
  await place.run('stray.csv -m m')
  expect(await place.run('m.parquet --batch 2048')).toMatchObject(QUESTION)
  for (const name of ['m', 'mixed'])
    expect(await place.run(`${name}.parquet --batch 2048 -m n`)).toMatchObject({ exit: 0 })
})

test('a dry run compares the stored values, and writes nothing', async () => {
  const place = await open({ ...LOGGERS, 'other/m.csv': logger('SN:1001', '00', 5), 'later/m.csv': table([0]) })
  await place.run('fridge/m.csv')
  expect(await place.run('other/m.csv --dry-run')).toMatchObject({
    exit: 2,
    stderr: expect.stringContaining('would replace'),
  })
  expect(await place.run('later/m.csv --dry-run')).toMatchObject({
    exit: 0,
    stderr: expect.not.stringContaining('warning'),
  })
  expect(await place.points()).toEqual(FRIDGE)
})

test('a dry run that cannot read the target says so, goes on, and creates nothing', async () => {
  const place = await open(LOGGERS)
  const notCompared = {
    exit: 0,
    stderr: expect.stringMatching(/not compared with stored points.*would import 4 rows/s),
  }
  await place.execute('DROP DATABASE DB')
  expect(await place.run('fridge/m.csv --dry-run')).toMatchObject(notCompared)
  expect((await place.run('fridge/m.csv --dry-run --create-database')).stderr).not.toContain('warning')
  await expect(place.execute('SHOW RETENTION POLICIES')).rejects.toThrow('database not found')
  mkdirSync(join(place.folder, 'empty'))
  for (const target of [
    ['--data-dir', 'empty'],
    ['--unix-socket', join(place.folder, 'none.sock')],
  ])
    expect(
      await runCommand(Import, ['import'], ['fridge/m.csv', '-d', 'db', '--dry-run', ...target], place.folder),
    ).toMatchObject(notCompared)
  expect(readdirSync(join(place.folder, 'empty'))).toEqual([])
})
