import { expect, test } from 'vitest'
import { CONFORMANCE, CONFORMANCE_ON_CLICKHOUSE, chooseTests } from '../../scripts/choose-tests.mjs'

const COSTLY = [
  CONFORMANCE,
  'test/clickhouse/kills.test.ts',
  'test/cluster/repair.heavy.test.ts',
  'test/docs/examples.servers.test.ts',
  'test/engine/deletes.slow.test.ts',
  'test/engine/query/limits.slow.test.ts',
  'test/engine/storage/files.mocked.test.ts',
  'test/tui/app/keys.alone.test.tsx',
]
const files = [...COSTLY, 'src/tui/app/keys.ts', 'test/tui/keys.test.ts', 'test/tui/app/app.thorough.test.ts']
const choose = (changed: string[], commit = '00000000') => chooseTests({ files, changed, commit })

test('the four quarters have each costly test once, and the conformance cases always run', () => {
  const choices = ['a0000000', 'a0000001', 'a0000002', 'a0000003'].map((commit) => choose([], commit))
  expect(choices.map(({ share, related }) => [share, related])).toEqual(
    [1, 2, 3, 4].map((share) => [share, [CONFORMANCE]]),
  )
  expect(choices.flatMap(({ sampled }) => sampled).sort()).toEqual(
    [...COSTLY.slice(1), CONFORMANCE_ON_CLICKHOUSE].sort(),
  )
})

test.each([
  ['src/tui/app/keys.ts', ['test/tui/app/keys.alone.test.tsx']],
  ['src/engine/query/scan.ts', ['test/engine/deletes.slow.test.ts', 'test/engine/query/limits.slow.test.ts']],
  ['src/engine/clickhouse/inserts.ts', [CONFORMANCE_ON_CLICKHOUSE, COSTLY[1], 'test/engine/deletes.slow.test.ts']],
  ['test/cluster/test-cluster.ts', ['test/cluster/repair.heavy.test.ts']],
  ['test/engine/query/limits.slow.test.ts', ['test/engine/query/limits.slow.test.ts']],
  ['docs/start/tutorial.md', ['test/docs/examples.servers.test.ts']],
  ['LICENSE', []],
])('a change of %s adds its tests, and they run only once', (file, expected) => {
  const { related, sampled } = choose([file])
  expect(related.filter((each) => each !== CONFORMANCE)).toEqual(expected)
  expect(sampled.filter((each) => related.includes(each))).toEqual([])
})
