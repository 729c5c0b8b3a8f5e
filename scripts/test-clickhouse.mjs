// `npm run test:clickhouse`: installs a ClickHouse, and runs the tests that need one. Arguments go to vitest.
// HYPERBYTE_TEST=long takes all repetitions. HYPERBYTE_TEST_CLICKHOUSE=URL,… and HYPERBYTE_TEST_CLICKHOUSE_CLUSTER=NAME run the tests
// that stop no server against another ClickHouse, whose user `default` has no password.
import { prepare } from './prepare.mjs'
import { report, runVitest } from './run-vitest.mjs'

prepare()
await import('./install-clickhouse.mjs')
const args = ['--config=vitest.clickhouse.config.ts', '--reporter=default', '--reporter=json', ...process.argv.slice(2)]
report([await runVitest(args, { mode: process.env.HYPERBYTE_TEST ?? 'built' })])
