// `npm test`: everything. Types, lint, import rules, and all tests, the slow ones included. Prints the slowest files, then
// one line of numbers taken from the test runner's own reports, in which a failed check counts as one failure.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { prepare, ROOT } from './prepare.mjs'

const CHECKS = [
  ['npx', '--no-install', 'tsc', '--noEmit'],
  ['npx', '--no-install', 'biome', 'check', '--error-on-warnings', '.'],
  [process.execPath, 'scripts/check-imports.mjs'],
]
const SLOWEST_COUNT = 20
/** Tests that compute give way to the servers of the waiting tests, which have timeouts. */
const COMPUTING_NICENESS = 2

const manifest = readManifest()
prepare()
const failures = []
if (readManifest() !== manifest) failures.push('oclif.manifest.json was stale; the build has written it: commit it')
// One vitest would run projects with different numbers of workers in turn, and leave the cores idle while tests wait.
const [waiting, computing] = await Promise.all([
  runTests('waiting', 0),
  runTests('!waiting', COMPUTING_NICENESS),
  runChecks(),
])
printSlowest([...waiting.files, ...computing.files])
const [passedCount, skippedCount] = ['passedCount', 'skippedCount'].map((key) => waiting[key] + computing[key])
const failedCount = failures.length + waiting.failedCount + computing.failedCount
for (const failure of [...failures, ...waiting.failedNames, ...computing.failedNames])
  console.error(`failed: ${failure}`)
console.log(`${passedCount} passed, ${failedCount} failed${skippedCount > 0 ? `, ${skippedCount} skipped` : ''}`)
process.exitCode = failedCount > 0 ? 1 : 0

function readManifest() {
  return readFileSync(path.join(ROOT, 'oclif.manifest.json'), 'utf8')
}

async function succeeds([command, ...args], env = {}) {
  const child = spawn(command, args, {
    cwd: ROOT,
    stdio: ['ignore', 'inherit', 'inherit'],
    env: { ...process.env, ...env },
  })
  const [status] = await once(child, 'exit')
  return status === 0
}

async function runChecks() {
  for (const check of CHECKS) if (!(await succeeds(check))) failures.push(check.join(' '))
}

async function runTests(projects, niceness) {
  const folder = mkdtempSync(path.join(tmpdir(), 'hyperbyte-test-'))
  const file = path.join(folder, 'report.json')
  const vitest = ['npx', '--no-install', 'vitest', 'run', `--project=${projects}`, `--outputFile.json=${file}`]
  const isGreen = await succeeds(['nice', '-n', String(niceness), ...vitest], { HYPERBYTE_TEST: 'built' })
  try {
    return countTests(JSON.parse(readFileSync(file, 'utf8')), isGreen)
  } catch (error) {
    console.error(`the test runner left no report: ${error.message}`)
    return { files: [], failedNames: [], passedCount: 0, failedCount: 1, skippedCount: 0 }
  } finally {
    rmSync(folder, { recursive: true })
  }
}

/** A file that could not even be loaded has no tests to count, and is one failure; so is an error outside of all tests. */
function countTests(report, isGreen) {
  const files = report.testResults.map((file) => ({ ...file, name: path.relative(ROOT, file.name) }))
  const failed = files.filter((file) => file.status === 'failed')
  const broken = failed.filter((file) => file.assertionResults.length === 0)
  for (const file of broken) console.error(`could not run ${file.name}: ${file.message}`)
  const failedCount = report.numFailedTests + broken.length
  return {
    files,
    failedNames: failed.map((file) => file.name),
    passedCount: report.numPassedTests,
    failedCount: failedCount === 0 && !isGreen ? 1 : failedCount,
    skippedCount: report.numPendingTests + report.numTodoTests,
  }
}

function printSlowest(files) {
  const timed = files.map(({ name, startTime, endTime }) => ({ name, seconds: (endTime - startTime) / 1000 }))
  console.log(`The ${SLOWEST_COUNT} slowest files, from their first test to their last:`)
  for (const { name, seconds } of timed.sort((a, b) => b.seconds - a.seconds).slice(0, SLOWEST_COUNT)) {
    console.log(`${seconds.toFixed(0).padStart(5)} s  ${name}`)
  }
}
