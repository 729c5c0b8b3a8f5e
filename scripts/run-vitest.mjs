// Runs vitest for `npm test` and `npm run test:clickhouse`, and counts the tests in its own reports.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { stripVTControlCharacters } from 'node:util'
import { judgeSkips } from './judge-skips.mjs'
import { ROOT } from './prepare.mjs'

const SLOWEST_COUNT = 20
const FAILURE_CHARACTERS_MAX = 900

export async function succeeds([command, ...args], env = {}) {
  const child = spawn(command, args, {
    cwd: ROOT,
    stdio: ['ignore', 'inherit', 'inherit'],
    env: { ...process.env, ...env },
  })
  const [status] = await once(child, 'exit')
  return status === 0
}

/** `mode` is the value of HYPERBYTE_TEST. */
export async function runVitest(args, { mode, niceness = 0 }) {
  const folder = mkdtempSync(path.join(tmpdir(), 'hyperbyte-test-'))
  const file = path.join(folder, 'report.json')
  const vitest = ['npx', '--no-install', 'vitest', 'run', ...args, `--outputFile.json=${file}`]
  const isGreen = await succeeds(['nice', '-n', String(niceness), ...vitest], { HYPERBYTE_TEST: mode })
  try {
    return countTests(JSON.parse(readFileSync(file, 'utf8')), isGreen)
  } catch (error) {
    console.error(error.message)
    return { files: [], failures: ['the test runner left no report'], passedCount: 0, failedCount: 1, skippedCount: 0 }
  } finally {
    rmSync(folder, { recursive: true })
  }
}

/** A file that could not even be loaded has no tests to count, and is one failure; so is an error outside of all tests. */
function countTests(report, isGreen) {
  const files = report.testResults.map((file) => ({ ...file, name: path.relative(ROOT, file.name) }))
  const failed = files.filter((file) => file.status === 'failed')
  const broken = failed.filter((file) => file.assertionResults.length === 0)
  const failedCount = report.numFailedTests + broken.length
  const failures = failed.flatMap(describeFailures)
  if (failures.length === 0 && !isGreen) failures.push('an error outside of all tests; see "Unhandled" above')
  return {
    files,
    failures,
    passedCount: report.numPassedTests,
    failedCount: failedCount === 0 && !isGreen ? 1 : failedCount,
    skippedCount: report.numPendingTests + report.numTodoTests,
  }
}

/** One line for each failed test, with the start of its error. */
function describeFailures({ name, message, assertionResults }) {
  const tests = assertionResults.filter(({ status }) => status === 'failed')
  const lines = tests.map(({ fullName, failureMessages }) => `${name} > ${fullName}: ${failureMessages.join(' ')}`)
  return (lines.length > 0 ? lines : [`${name}: ${message}`]).map((line) =>
    stripVTControlCharacters(line).replaceAll(ROOT, '').replace(/\s+/g, ' ').slice(0, FAILURE_CHARACTERS_MAX),
  )
}

function printSlowest(files) {
  const timed = files.map(({ name, startTime, endTime }) => ({ name, seconds: (endTime - startTime) / 1000 }))
  console.log(`The ${SLOWEST_COUNT} slowest files, from their first test to their last:`)
  for (const { name, seconds } of timed.sort((a, b) => b.seconds - a.seconds).slice(0, SLOWEST_COUNT)) {
    console.log(`${seconds.toFixed(0).padStart(5)} s  ${name}`)
  }
}

/** ALLOWED_SKIPS names a file that lists the needs which may be missing. Without it, all may. */
function judgeSkipsOf(files) {
  const names = files.flatMap(({ name, status, assertionResults }) =>
    assertionResults
      .filter((test) => test.status !== 'passed' && test.status !== 'failed')
      // A hook that fails also skips its tests, and is reported by itself.
      .filter((test) => status !== 'failed' || test.fullName.includes('[needs '))
      .map((test) => `${name} > ${test.fullName}`),
  )
  const list = process.env.ALLOWED_SKIPS
  return judgeSkips(names, list === undefined ? null : JSON.parse(readFileSync(list, 'utf8')))
}

/**
 * Prints the slowest files, what skipped tests need, the failures and one line of numbers, and sets the exit code.
 * Each of `otherFailures` counts as one failed test.
 */
export function report(runs, otherFailures = []) {
  const files = runs.flatMap((run) => run.files)
  const skips = judgeSkipsOf(files)
  const failures = [...otherFailures, ...skips.failures]
  const sum = (key) => runs.reduce((count, run) => count + run[key], 0)
  const [failedCount, skippedCount] = [failures.length + sum('failedCount'), sum('skippedCount')]
  printSlowest(files)
  for (const line of skips.lines) console.log(line)
  for (const failure of [...failures, ...runs.flatMap((run) => run.failures)]) console.log(`failed: ${failure}`)
  console.log(
    `${sum('passedCount')} passed, ${failedCount} failed${skippedCount > 0 ? `, ${skippedCount} skipped` : ''}`,
  )
  process.exitCode = failedCount > 0 ? 1 : 0
}
