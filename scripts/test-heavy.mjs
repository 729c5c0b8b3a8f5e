// `npm run test:heavy`: the tests that move much data or start dozens of servers. See vitest.config.ts.
import { prepare } from './prepare.mjs'
import { report, runVitest } from './run-vitest.mjs'

prepare()
report([await runVitest(['--project=urgent', '--project=heavy'], { mode: 'built' })])
