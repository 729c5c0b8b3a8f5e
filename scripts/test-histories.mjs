// `npm run test:histories`: the long form of the generated test, in 15 minutes on two cores. See docs/internals/generated-test.md.
import { prepare } from './prepare.mjs'
import { report, runVitest } from './run-vitest.mjs'

prepare()
process.env.HYPERBYTE_TEST_BUILT = '1'
await import('./install-clickhouse.mjs')
const run = (...args) => runVitest(['--reporter=default', '--reporter=json', ...args], { mode: 'long' })
const oneNode = run('test/product/one-node')
const clickhouse = oneNode.then(() => run('--config=vitest.clickhouse.config.ts', 'test/clickhouse/histories'))
report(await Promise.all([oneNode, clickhouse, run('test/product/processes')]))
