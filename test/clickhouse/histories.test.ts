/** The generated test of the whole product, with the rows in ClickHouse. docs/internals/generated-test.md describes it. */

import { expect, onTestFinished, test } from 'vitest'
import { checkHistories, timeoutOf } from '../product/check-histories.js'
import { RESTORES } from '../product/history.js'
import { inProcess } from '../product/sites/in-process.js'
import type { World } from '../product/sites/site.js'
import { repetitions } from '../support/repetitions.js'
import { TestDatabase } from './test-database.js'

const PLAN = { name: 'clickhouse', historyCount: 3, roundCount: 2, seconds: repetitions({ short: 0, long: 270 }) }
const OTHER_RESTORES = RESTORES.filter((how) => how !== 'into').map((how) => `restore-${how}` as const)

const CLICKHOUSE: World = {
  lacks: ['views', 'sql', 'feed', 'repairs', 'tier', 'lose', 'switch-layout', ...OTHER_RESTORES],
  open: (place, fill) => {
    const database = TestDatabase.shared(place.seed % 2 === 0 ? 'one' : 'all')
    onTestFinished(() => database.drop())
    const world = inProcess([], () => database.engineOptions())
    return world.open(place, fill && ((dataDir) => fill(dataDir, database.environment)))
  },
}

test('after any history, every reader of ClickHouse agrees with the model', timeoutOf(PLAN), async () => {
  expect(await checkHistories(CLICKHOUSE, PLAN)).toContain('read')
})
