import { describe, onTestFinished } from 'vitest'
import { testRowStore } from '../engine/row-store-contract.js'
import { repetitions } from '../support/repetitions.js'
import { TestDatabase } from './test-database.js'

const seeds = Array.from({ length: repetitions({ short: 1, long: 10 }) }, (_, i) => i + 1)

describe.each(['one', 'all'] as const)('rows in ClickHouse, on %s of its shards', (shards) => {
  const optionsOf = () => {
    const database = TestDatabase.shared(shards)
    onTestFinished(() => database.drop())
    return database.engineOptions()
  }
  // Many series go to ClickHouse as a table.
  testRowStore(
    optionsOf,
    seeds.flatMap((seed) => [[seed, 6] as const, [100 + seed, 600] as const]),
  )
})
