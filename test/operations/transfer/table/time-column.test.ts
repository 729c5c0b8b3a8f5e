/** Columns of times that are odd: two units, no zone, and the hour that clocks show twice. */

import { expect, test } from 'vitest'
import { readTables, refusalOf } from './read-tables.js'

test('seconds among milliseconds are refused, and their rows named', async () => {
  const text = 'time,v\n1764770700,1\n1764770760000,2\n1764770820000,3\n1764770880,4\n'
  const refusal = await refusalOf({ 'm.csv': text })
  expect(refusal).toContain('most numbers are times in ms, but 1764770700 in line 2, 5 is one in s')
  expect((await readTables({ 'm.csv': text }, { unit: 'ms' })).lines).toHaveLength(4)
})

test('a time without a zone is read as UTC, which is said once', async () => {
  const remark = 'times without a zone are read as UTC; --timezone Europe/Zurich reads them as local times'
  const warnings = async (time: string, zone = '') =>
    (await readTables({ 'm.csv': `time,v\n${time},1\n` }, { zone })).warnings
  expect(await warnings('2024-01-01 12:00:00')).toEqual([remark])
  expect(await warnings('13.01.2024 12:00')).toEqual([remark])
  expect(await warnings('2024-01-01 12:00:00', 'Europe/Zurich')).toEqual([])
  expect(await warnings('2024-01-01T12:00:00Z')).toEqual([])
  expect(await warnings('13.01.2024 12:00 +01:00')).toEqual([])
  expect(await warnings('2024-01-01')).toEqual([])
  expect(await warnings('1700000000')).toEqual([])
})

/** Clocks of one day → minutes since the clock showed 01:00, in the order of the rows. */
async function minutesOf(rows: readonly string[]): Promise<readonly number[]> {
  const text = rows.map((row, v) => `2024-10-27 ${row},${v}`).join('\n')
  const { lines } = await readTables({ 'm.csv': `time,host,v\n${text}\n` }, { zone: 'Europe/Zurich', tags: ['host'] })
  const first = Date.UTC(2024, 9, 26, 23) / 60_000
  const found = lines.map((line) => [Number(/v=(\d+)/.exec(line)![1]), Number(line.split(' ').at(-1)) / 6e10 - first])
  return found.toSorted(([a], [b]) => a - b).map(([, minute]) => minute)
}

test.each([
  ['a row each hour', ['01:00,a', '02:00,a', '02:00,a', '03:00,a'], [0, 60, 120, 180]],
  ['two rows at one time', ['02:30,a', '02:30,a'], [90, 150]],
  ['two series', ['02:00,a', '02:00,b', '02:30,a', '02:30,b', '02:00,a', '02:00,b'], [60, 60, 90, 90, 120, 120]],
  ['one series after the other', ['02:30,a', '02:00,a', '02:15,b', '02:10,b'], [90, 120, 75, 130]],
  ['the newest row first', ['03:00,a', '02:30,a', '02:00,a', '02:30,a', '02:00,a'], [180, 150, 120, 90, 60]],
  ['a row that is there twice', ['02:00,a', '02:10,a', '02:10,a', '02:20,a', '02:00,a'], [60, 70, 70, 80, 120]],
])('the hour that clocks show twice: %s', async (_, rows, minutes) => {
  expect(await minutesOf(rows)).toEqual(minutes)
})
