// `npm test`: types, lint, import rules, and all tests but the heavy ones and those of ClickHouse. Prints the costliest files,
// then one line of numbers taken from the test runner's own reports, in which a failed check counts as one failure.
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
const NICENESS = { waiting: 12, computing: 14 }

const manifest = readManifest()
prepare()
const failures = []
if (readManifest() !== manifest) failures.push('oclif.manifest.json was stale; the build has written it: commit it')
// One vitest would run projects with different numbers of workers in turn, and leave the cores idle while tests wait.
const run = (projects, niceness) =>
  runVitest(
    projects.map((name) => `--project=${name}`),
    { mode: 'built', niceness },
  )
const [, ...runs] = await Promise.all([
  runChecks(),
  run(['waiting'], NICENESS.waiting),
  run(['fast', 'computing', 'mocking'], NICENESS.computing),
])
report(runs, failures)

function readManifest() {
  return readFileSync(path.join(ROOT, 'oclif.manifest.json'), 'utf8')
}

async function runChecks() {
  for (const check of CHECKS)
    if (!(await succeeds(['nice', '-n', String(NICENESS.waiting), ...check]))) failures.push(check.join(' '))
}
