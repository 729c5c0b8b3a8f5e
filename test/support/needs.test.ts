import { readdirSync, readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { judgeSkips } from '../../scripts/judge-skips.mjs'

const SKIPPED = ['tiering [needs minio] moves', 'tiering [needs minio] mounts [needs root]', 'owns [needs root]', 'a']

test('the report counts the tests of each missing need', () => {
  expect(judgeSkips(SKIPPED, null)).toEqual({
    lines: ['skipped: 2 tests need minio', 'skipped: 2 tests need root'],
    failures: [],
  })
})

test('with a list, a skip fails unless it has needs and all of them are listed', () => {
  const { lines, failures } = judgeSkips(SKIPPED, { root: 'another user runs it' })
  expect(lines).toContain('skipped: 2 tests need root: another user runs it')
  expect(failures.map((line) => line.split(':')[0])).toEqual([SKIPPED[0], SKIPPED[1], 'a'])
})

test('tests skip only through `needs`', () => {
  const folder = new URL('../', import.meta.url)
  const skipping = readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((name) => /\.test\.tsx?$/.test(name))
    .filter((name) => /\b(test|it|describe)\.(skip|runIf|todo)/.test(readFileSync(new URL(name, folder), 'utf8')))
  expect(skipping).toEqual([])
})
