/** Types the blocks of docs/start/tutorial.md into one shell, in their order, and checks the results that the page claims. */

import { spawn } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { expect, onTestFinished } from 'vitest'
import { cleanEnvironment } from '../support/built-bin.js'
import { lastingPort } from '../support/lasting-port.js'
import { has, needs } from '../support/needs.js'
import { pollUntil } from '../support/poll-until.js'
import { serveBin, stopServed } from '../support/serve-bin.js'

const ROOT = fileURLToPath(new URL('../..', import.meta.url))
const PAGE = readFileSync(`${ROOT}docs/start/tutorial.md`, 'utf8')
const DAY_MS = 86_400_000
const DONE = 'end of block'

/** The returned function resolves with the output of a block. It rejects when a command exits with another code than 0. */
function openShell(): (block: string) => Promise<string> {
  const shell = spawn('bash', ['-e', '-O', 'expand_aliases'], { cwd: ROOT, env: cleanEnvironment() })
  onTestFinished(() => void shell.kill())
  let output = ''
  shell.stdout.setEncoding('utf8').on('data', (text) => (output += text))
  return async (block) => {
    output = ''
    shell.stdin.write(`{\n${block}\n} </dev/null 2>&1; echo ${DONE}\n`)
    await pollUntil(
      () => output.includes(DONE),
      () => block + output,
      () => [shell],
    )
    return output
  }
}

function maximaOf(chart: string): Record<string, number> {
  return Object.fromEntries(
    Array.from(chart.matchAll(/(bedroom|garage|kitchen).* max +([\d.]+)/g), ([, room, max]) => [room, Number(max)]),
  )
}

needs('bash').test('the commands of the tutorial give the results that it describes', async () => {
  const [bind, postgres] = [`127.0.0.1:${await lastingPort()}`, `127.0.0.1:${await lastingPort()}`]
  const page = PAGE.replaceAll('127.0.0.1:8086', bind).replaceAll('127.0.0.1:15432', postgres)
  const blocks = Array.from(page.matchAll(/```sh\n(.*?)\n```/gs), ([, block]) => block)
  const [start, setUp, chart, repair, repairedChart, explain, rollUp, oldest, rolledChart, sql, backUp, ...cleanUp] =
    blocks
  // `npm start` itself may build again, while other tests run the bundle.
  expect(start).toBe('npm start -- --demo')
  const server = await serveBin(['--demo', '--postgres', postgres, '--log-level', 'info'], { bind })
  onTestFinished(() => void server.child.kill())
  const type = openShell()
  const expectRepairedMonth = async (block: string) => {
    const output = await type(block)
    expect(Object.values(maximaOf(output)).map((max) => max < 26)).toEqual([true, true, true])
    const rows = await type(block.split('\n').at(-1)!.replace('--format chart', '--format csv'))
    expect(rows.match(/kitchen.*,[\d.]+$/gm)?.length).toBeGreaterThanOrEqual(30 * 4)
    return output
  }
  const oldestDays = async () => {
    const [time] = /\d{4}-\S+Z/.exec(await type(`${oldest} --format table`))!
    return (Date.now() - Date.parse(time)) / DAY_MS
  }

  await type(setUp)
  expect(maximaOf(await type(chart)).kitchen).toBe(85)
  expect(await type(`${repair} --format table`)).toMatch(/points +conflicts\n +1 +1 +0/)
  await expectRepairedMonth(repairedChart)

  const [, percent] = /^autogen_1h.* ([\d.]+)$/m.exec(await type(`${explain} --format table`))!
  expect(Number(percent)).toBeLessThan(33)
  expect(await oldestDays()).toBeCloseTo(30, 1)
  await type(rollUp)
  await expect.poll(oldestDays, { interval: 3000, timeout: 200_000 }).toBeLessThan(14.01)
  expect(await oldestDays()).toBeGreaterThanOrEqual(7)
  expect(await expectRepairedMonth(rolledChart)).toContain('rollup autogen_1h')

  if (has('psql')) expect(await type(sql)).toMatch(/db1 +\| +\d.*\n web1 .*\n web2 .*\n\(3 rows\)/)
  await expectRepairedMonth(backUp)
  for (const block of cleanUp) await type(block)
  expect(await stopServed(server, 'SIGINT')).toMatchObject({ exit: 0 })
})
