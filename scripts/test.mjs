// `npm test`: everything. Types, lint, import rules, and all tests, the slow ones included. Prints the slowest files, then
// one line of numbers taken from the test runner's own reports, in which a failed check counts as one failure.
import { readFileSync } from 'node:fs'
import path from 'node:path'
import { prepare, ROOT } from './prepare.mjs'
import { report, runVitest, succeeds } from './run-vitest.mjs'

const CHECKS = [
  ['npx', '--no-install', 'tsc', '--noEmit'],
  ['npx', '--no-install', 'biome', 'check', '--error-on-warnings', '.'],
  [process.execPath, 'scripts/check-imports.mjs'],
]
/** Tests that compute give way to the servers of the waiting tests, which have timeouts. */
const COMPUTING_NICENESS = 2

const manifest = readManifest()
prepare()
const failures = []
if (readManifest() !== manifest) failures.push('oclif.manifest.json was stale; the build has written it: commit it')
// One vitest would run projects with different numbers of workers in turn, and leave the cores idle while tests wait.
const [waiting, computing] = await Promise.all([
  runVitest(['--project=waiting'], { mode: 'built' }),
  runVitest(['--project=!waiting'], { mode: 'built', niceness: COMPUTING_NICENESS }),
  runChecks(),
])
report([waiting, computing], failures)

function readManifest() {
  return readFileSync(path.join(ROOT, 'oclif.manifest.json'), 'utf8')
}

async function runChecks() {
  for (const check of CHECKS) if (!(await succeeds(check))) failures.push(check.join(' '))
}
