/**
 * The tables that the released version (commit 2f0555ec) left in the database `released`, as CREATE statements and rows, and the data
 * directory of its node. It had overwritten one value, and dropped the measurement `gone` and the unit c.
 */

import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { openAt } from '../engine/open-test-engine.js'
import { TestDatabase } from './test-database.js'

async function loadFixture(database: TestDatabase, folder: string): Promise<void> {
  execFileSync('tar', ['-xzf', 'test/fixtures/released/clickhouse.tar.gz', '-C', folder])
  const read = (name: string) => readFileSync(path.join(folder, 'tables', name))
  await database.ask('CREATE DATABASE $db')
  for (const table of ['meta', 'names', 'points', 'readable']) {
    await database.ask(String(read(`${table}.sql`)).replaceAll('released.', () => '$db.'))
    if (table === 'readable') continue
    const query = `INSERT INTO ${database.options.database}.${table} FORMAT Native`
    const url = `${database.options.urls[0]}/?${new URLSearchParams({ query })}`
    expect(await (await fetch(url, { method: 'POST', body: read(`${table}.native`) })).text()).toBe('')
  }
}

test.each([
  ['data', 'refuse'],
  ['empty', 'adopt'],
] as const)('released tables are read, written and deleted from, with the directory %s', async (directory, ifOwned) => {
  const [database, folder] = [TestDatabase.shared('one'), mkdtempSync(path.join(tmpdir(), 'hyperbyte-released-'))]
  onTestFinished(() => database.drop().then(() => rmSync(folder, { recursive: true })))
  await loadFixture(database, folder)
  const { ask, write, engine } = await openAt(path.join(folder, directory), database.engineOptions({ ifOwned }))
  onTestFinished(() => engine.close())
  const sums = () => ask('SELECT count(temp), sum(temp), last(note), count("on") FROM boiler GROUP BY unit', 'plant')
  expect(await sums()).toEqual([
    'boiler unit=a | time=0 count=25 sum=295 last=n23 count_1=24',
    'boiler unit=b | time=0 count=24 sum=387 last=n23 count_1=24',
  ])
  expect(await ask('SELECT * FROM days.limits', 'plant')).toEqual([
    'limits | time=1699920000000000000 f=-5e-324 i=9223372036854775807',
  ])
  expect(await ask('SHOW SERIES', 'plant')).toEqual([' | key=boiler,unit=a', ' | key=boiler,unit=b', ' | key=limits'])
  expect(await ask('SHOW GRANTS FOR bob', '')).toEqual([' | database=plant privilege=READ'])
  await expect(write('boiler,unit=a temp=1.5 1793491200000000000', 'plant')).rejects.toThrow('field type conflict')
  await write('boiler,unit=a temp=8i 1793491200000000000', 'plant')
  await ask("DROP SERIES FROM boiler WHERE unit = 'b'", 'plant')
  expect(await sums()).toEqual(['boiler unit=a | time=0 count=25 sum=296 last=n23 count_1=24'])
})
