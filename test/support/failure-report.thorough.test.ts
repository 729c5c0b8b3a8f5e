import { spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { ROOT } from '../../scripts/prepare.mjs'
import { countTests } from '../../scripts/run-vitest.mjs'

const FILES = {
  'hook.test.js': `describe('group', () => { beforeAll(() => { throw new Error('no server') }); test('a', () => {}) })`,
  'load.test.js': `throw new Error('no module')`,
  'plain.test.js': `test('good', () => {}); test('bad', () => { throw new Error('wrong sum') })`,
  'stray.test.js': `test('b', async () => { Promise.reject(new Error('not awaited')); await new Promise(setImmediate) })`,
}

test('the summary counts each failure and gives its cause, wherever it arose', () => {
  const folder = mkdtempSync(path.join(tmpdir(), 'failures-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  for (const [name, text] of Object.entries(FILES)) writeFileSync(path.join(folder, name), text)
  const report = path.join(folder, 'report.json')
  const vitest = [path.join(ROOT, 'node_modules/vitest/vitest.mjs'), 'run', '--globals', '--maxWorkers=1']
  const reporting = [`--reporter=${path.join(ROOT, 'scripts/json-reporter.mjs')}`, `--outputFile.json=${report}`]
  const { status } = spawnSync(process.execPath, [...vitest, ...reporting], { cwd: folder })

  expect(countTests(JSON.parse(readFileSync(report, 'utf8')), new Map(), status === 0)).toMatchObject({
    passedCount: 2,
    failedCount: 4,
    failures: expect.arrayContaining([
      expect.stringContaining('hook.test.js > group: Error: no server'),
      expect.stringContaining('load.test.js: Error: no module'),
      expect.stringContaining('plain.test.js > bad: Error: wrong sum'),
      expect.stringContaining('outside of all tests: Error: not awaited'),
    ]),
  })
})
