import { describe, onTestFinished } from 'vitest'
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
