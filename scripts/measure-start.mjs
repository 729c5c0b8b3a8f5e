// `npm run bench:start -- OTHER/bin/run.js…`: the CPU time (user and system) of short commands, by turns with other builds.
// Prints the median of each, and this build's share of each other one. Node with an empty program is the floor.
import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { BIN, startServer } from './start-server.mjs'

const ROUND_COUNT = Number(process.env.ROUNDS ?? 21)
const bins = [BIN, ...process.argv.slice(2)]
const folder = mkdtempSync(path.join(tmpdir(), 'hyperbyte-start-'))
const { child, url } = await startServer(folder)
try {
  await fetch(`${url}/query?q=CREATE+DATABASE+db`, { method: 'POST' })
  const commands = [['ping'], ['write', '-d', 'db', 'm v=1 1'], ['query', '-d', 'db', 'SELECT * FROM m']]
  console.log(`node alone: ${medians([['-e', '']])[0]} ms`)
  for (const args of commands) {
    const [own, ...others] = medians(bins.map((bin) => [bin, ...args, '--host', url]))
    const compared = others.map((ms, i) => `, ${(own / ms).toFixed(2)} of the ${ms} ms of ${bins[i + 1]}`)
    console.log(`${args[0]}: ${own} ms${compared.join('')}`)
  }
} finally {
  child.kill()
  await once(child, 'exit')
  rmSync(folder, { recursive: true })
}

function medians(calls) {
  const rounds = Array.from({ length: ROUND_COUNT }, () => calls.map(cpuMsOf))
  return calls.map((_, i) => rounds.map((round) => round[i]).sort((a, b) => a - b)[ROUND_COUNT >> 1])
}

function cpuMsOf(args) {
  const timed = ['-c', 'TIMEFORMAT="%U %S"; time "$@"', 'bash', process.execPath, ...args]
  const { status, stderr } = spawnSync('bash', timed, { encoding: 'utf8', env: { ...process.env, LC_NUMERIC: 'C' } })
  if (status !== 0) throw new Error(stderr)
  const [user, system] = stderr.trim().split('\n').at(-1).split(' ').map(Number)
  return Math.round(1000 * (user + system))
}
