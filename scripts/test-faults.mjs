// `npm run test:faults`: the long form of the fault suite. Arguments are names of its files. See docs/internals/fault-suite.md.
import { prepare } from './prepare.mjs'
import { report, runVitest } from './run-vitest.mjs'

prepare()
const names = process.argv.length > 2 ? process.argv.slice(2) : ['']
const files = names.map((name) => `test/faults/${name}`)
report([await runVitest(['--reporter=verbose', '--reporter=json', ...files], { mode: 'long' })])
