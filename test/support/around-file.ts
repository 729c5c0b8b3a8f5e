/** Runs around each test file. The files of a worker share its process, so this undoes what a server in it has changed. */

import { appendFileSync, existsSync, readFileSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import os from 'node:os'
import { afterAll, expect } from 'vitest'

const STAT = '/proc/self/stat'
const TICKS_PER_SECOND = 100

// A backup lowers the priority of its process, and only root can undo that. All later servers of this worker would inherit it, and starve.
os.setPriority = () => {}
syncBuiltinESMExports()

const umask = process.umask()
const startSeconds = cpuSeconds()

afterAll(() => {
  process.umask(umask)
  // scripts/run-vitest.mjs lists the costliest files.
  const costs = process.env['TEST_COSTS']
  if (costs) appendFileSync(costs, `${(cpuSeconds() - startSeconds).toFixed(1)} ${expect.getState().testPath}\n`)
})

/** Of this process, and on Linux also of its children that have ended. */
function cpuSeconds(): number {
  const { user, system } = process.cpuUsage()
  const ticks = existsSync(STAT) ? readFileSync(STAT, 'utf8').split(') ')[1].split(' ').slice(13, 15) : []
  return (user + system) / 1e6 + ticks.reduce((sum, each) => sum + Number(each), 0) / TICKS_PER_SECOND
}
