// Runs vitest for `npm test` and the other test scripts, and counts the tests in its own reports.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { stripVTControlCharacters } from 'node:util'
import { judgeSkips } from './judge-skips.mjs'
import { ROOT } from './prepare.mjs'

const COSTLIEST_COUNT = 30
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
export async function runVitest(args, { mode }) {
  const folder = mkdtempSync(path.join(tmpdir(), 'hyperbyte-test-'))
  const file = path.join(folder, 'report.json')
  const costs = path.join(folder, 'costs.txt')
  writeFileSync(costs, '')
  const vitest = [process.execPath, 'node_modules/vitest/vitest.mjs', 'run', ...args, `--outputFile.json=${file}`]
  const isGreen = await succeeds(vitest, {
    HYPERBYTE_TEST: mode,
    TEST_COSTS: costs,
  })
  try {
    return countTests(JSON.parse(readFileSync(file, 'utf8')), readCosts(costs), isGreen)
  } catch (error) {
    console.error(error.message)
    return { files: [], failures: ['the test runner left no report'], passedCount: 0, failedCount: 1, skippedCount: 0 }
  } finally {
    rmSync(folder, { recursive: true })
  }
}

/** Seconds of CPU time by test file, as test/support/around-file.ts writes them. */
function readCosts(file) {
  const lines = readFileSync(file, 'utf8').matchAll(/^(\S+) (.+)$/gm)
  return new Map(Array.from(lines, ([, seconds, name]) => [name, Number(seconds)]))
}

/** A file that could not be loaded, a hook that failed and an error outside of all tests each count as one failed test. */
export function countTests(report, costs, isGreen) {
  const files = report.testResults.map((file) => ({
    ...file,
    name: path.relative(ROOT, file.name),
    cpuSeconds: costs.get(file.name) ?? 0,
  }))
  const failures = [...files.flatMap(errorsOfTests), ...report.otherErrors].map(describeError)
  if (failures.length === 0 && !isGreen) failures.push('the test runner failed, but reported no error')
  return {
    files,
    failures,
    passedCount: report.numPassedTests,
    failedCount: failures.length,
    skippedCount: report.numPendingTests + report.numTodoTests,
  }
}

function errorsOfTests({ name, assertionResults }) {
  return assertionResults
    .filter(({ status }) => status === 'failed')
    .map(({ fullName, failureMessages }) => ({ place: `${name} > ${fullName}`, text: failureMessages.join(' ') }))
}

/** One line, with the start of the error. */
function describeError({ place, text }) {
  const line = stripVTControlCharacters(`${place}: ${text}`)
  return line.replaceAll(ROOT, '').replace(/\s+/g, ' ').slice(0, FAILURE_CHARACTERS_MAX)
}

/** The cores are busy for the whole run, so CPU time says which file makes it long. */
function printCostliest(files) {
  const total = files.reduce((sum, { cpuSeconds }) => sum + cpuSeconds, 0)
  const column = (seconds) => `${seconds.toFixed(0).padStart(5)} s`
  console.log(`The tests took ${total.toFixed(0)} s of CPU time. The costliest files, with CPU and elapsed time:`)
  for (const file of files.toSorted((a, b) => b.cpuSeconds - a.cpuSeconds).slice(0, COSTLIEST_COUNT)) {
    console.log(`${column(file.cpuSeconds)} ${column((file.endTime - file.startTime) / 1000)}  ${file.name}`)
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
 * Prints the costliest files, what skipped tests need, the failures and one line of numbers, and sets the exit code.
 * Each of `otherFailures` counts as one failed test.
 */
export function report(runs, otherFailures = []) {
  const files = runs.flatMap((run) => run.files)
  const skips = judgeSkipsOf(files)
  const failures = [...otherFailures, ...skips.failures]
  const sum = (key) => runs.reduce((count, run) => count + run[key], 0)
  const [failedCount, skippedCount] = [failures.length + sum('failedCount'), sum('skippedCount')]
  printCostliest(files)
  for (const line of skips.lines) console.log(line)
  for (const failure of [...failures, ...runs.flatMap((run) => run.failures)]) console.log(`failed: ${failure}`)
  console.log(
    `${sum('passedCount')} passed, ${failedCount} failed${skippedCount > 0 ? `, ${skippedCount} skipped` : ''}`,
  )
  process.exitCode = failedCount > 0 ? 1 : 0
}
