import { describe, expect, onTestFinished, test } from 'vitest'
import { openTestEngine } from '../engine/open-test-engine.js'
import { testRowStore } from '../engine/row-store-contract.js'
import { TestDatabase } from './test-database.js'

describe.each(['one', 'all'] as const)('rows in ClickHouse, on %s of its shards', (shards) => {
  const optionsOf = () => {
    const database = TestDatabase.shared(shards)
    onTestFinished(() => database.drop())
    return database.engineOptions()
  }
  testRowStore(optionsOf)
})

test.each(['p', 'k', 'n', 'g', 'id'])('the database may have the name of the alias %s', async (name) => {
  const database = TestDatabase.shared('one')
  Object.assign(database.options, { database: name })
  onTestFinished(() => database.drop())
  const db = await openTestEngine(database.engineOptions())
  onTestFinished(() => db.remove())
  await db.write('m,h=a v=1.5 1')
  expect(await db.ask('SELECT sum(v) FROM m')).toEqual([expect.stringContaining('sum=1.5')])
  expect(await database.ask('SELECT series, field, float FROM $db.readable')).toBe('m,h=a\tv\t1.5')
})
