/** Repeats `backfill run` between two of our servers, while either side changes. */

import { execFileSync } from 'node:child_process'
import { globSync, mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { openServerFor } from '../../daemon/http/open-test-server.ts'
import { openTestEngine } from '../../engine/open-test-engine.ts'
import { outcomeOf, spawnBin } from '../../support/built-bin.ts'
import { runHere } from '../../support/run-here.ts'

const SPIKE = 'temp v=20 60\ntemp v=850 120\ntemp v=21 180'
/** Release 0.9.0 wrote `dump` and `state`, from a database `demo` with `SPIKE` and a point of `door`. */
const RELEASED = join(import.meta.dirname, '../../fixtures/released/backfill.tar.gz')

async function openSide() {
  const db = await openTestEngine()
  const { server } = await openServerFor(db.engine)
  onTestFinished(async () => {
    await server.close()
    await db.remove()
  })
  const ask = async (q: string) => {
    const response = await fetch(`${server.url}/query?db=demo&epoch=s`, {
      method: 'POST',
      body: new URLSearchParams({ q }),
    })
    return ((await response.json()).results[0].series?.[0].values ?? []).map((row: number[]) => row[1])
  }
  const write = async (body: string) => {
    const response = await fetch(`${server.url}/write?db=demo&precision=s`, { method: 'POST', body })
    expect(response.status).toBe(204)
  }
  await ask('CREATE DATABASE demo')
  return { url: server.url, ask, write, values: () => ask('SELECT v FROM temp') }
}

async function openCopy(lines: string) {
  const [source, target] = [await openSide(), await openSide()]
  const folder = mkdtempDisposableSync(join(tmpdir(), 'hyperbyte-repeated-'))
  onTestFinished(() => folder.remove())
  const cwd = folder.path
  await source.write(lines)
  const args = ['backfill', 'run', '--source', source.url, '--to', target.url, '-d', 'demo', '--state', 'state']
  const json = async (...words: string[]) => {
    const { exit, stdout } = await runHere([...words, '--json'], { cwd })
    return { exit, ...JSON.parse(stdout) }
  }
  return { source, target, cwd, args, json, run: (...flags: string[]) => json(...args, ...flags) }
}

test("a new point of the source arrives, and the target's delete and correction stay", async () => {
  const { source, target, run } = await openCopy(SPIKE)
  await run()
  await target.ask('DELETE FROM temp WHERE time = 120s')
  await target.write('temp v=22 180')
  await source.write('temp v=23 240')
  expect(await run()).toMatchObject({ exit: 0, points: 1 })
  expect(await target.values()).toEqual([20, 22, 23])
})

test("late points and corrections of the source arrive among the points of the target's own clients", async () => {
  const { source, target, run } = await openCopy(SPIKE)
  await run()
  await target.write('temp v=1 90\ntemp v=2 300')
  await source.write('temp v=19 70\ntemp v=25 120')
  expect(await run()).toMatchObject({ exit: 0, points: 2 })
  expect(await target.values()).toEqual([20, 19, 1, 25, 21, 2])
})

test.each([
  ['--redo', [20, 19, 850, 21, 23]],
  ['--keep-target', [20, 21, 23]],
])('a late point beside a deleted one stops each run, until %s decides', async (flag, values) => {
  const { source, target, run } = await openCopy(SPIKE)
  await run()
  await target.ask('DELETE FROM temp WHERE time = 120s')
  await source.write('temp v=19 70\ntemp v=23 240')
  const range = '"demo"."autogen"."temp"@1970-01-01T00:01:00Z..1970-01-01T00:03:00.000000001Z'
  for (const _ of [1, 2]) expect(await run()).toMatchObject({ exit: 7, undecided: [{ range, cause: 'changed' }] })
  expect(await target.values()).toEqual([20, 21, 23])
  for (const flags of [[flag, range], []]) expect(await run(...flags)).toMatchObject({ exit: 0 })
  expect(await target.values()).toEqual(values)
})

/** Leaves the journal as a kill does that comes after the target has got the points. */
function forgetDone(cwd: string): void {
  const path = join(cwd, globSync('state/**/journal.jsonl', { cwd })[0])
  const lines = readFileSync(path, 'utf8').split('\n')
  writeFileSync(path, lines.filter((line) => !line.includes('"kind":"done"')).join('\n'))
}

test.each([
  ['DELETE FROM temp WHERE time = 120s', [20, 21]],
  ['DROP MEASUREMENT temp', []],
  ['REPAIR temp DELETE WHERE v > 100', [20, 21]],
])('what %s removes between a kill and the next run stays removed', async (statement, values) => {
  const { target, cwd, run } = await openCopy(SPIKE)
  await run()
  forgetDone(cwd)
  await target.ask(statement)
  await expect.poll(target.values).toEqual(values)
  for (const _ of [1, 2]) expect(await run()).toMatchObject({ exit: 7, undecided: [{ cause: 'changed' }] })
  for (const flags of [['--keep-target', 'temp'], []]) expect(await run(...flags)).toMatchObject({ exit: 0 })
  expect(await target.values()).toEqual(values)
})

test('a killed run resumes without a flag after a delete that has taken nothing of its own', async () => {
  const { source, target, cwd, run } = await openCopy(SPIKE)
  await run()
  forgetDone(cwd)
  await target.write('other v=1 60')
  await target.ask('DELETE FROM other')
  expect(await run()).toMatchObject({ exit: 0, points: 0 })
  await source.write('temp v=19 70')
  expect(await run()).toMatchObject({ exit: 0, points: 1 })
})

test('a follower says that it leaves out a point which is about to expire', async () => {
  const { source, target, cwd, args } = await openCopy('temp v=1')
  for (const side of [source, target])
    await side.ask('ALTER RETENTION POLICY autogen ON demo DURATION 1h SHARD DURATION 1h')
  await source.write(`temp v=2 ${Math.floor(Date.now() / 1000) - 3600 + 40}`)
  const follower = spawnBin([...args, '--follow', '--interval', '100ms'], { cwd })
  onTestFinished(() => void follower.kill())
  let stderr = ''
  follower.stderr.on('data', (text) => (stderr += text))
  await expect.poll(() => stderr).toMatch(/not copied, because the policy demo\.autogen of the target no longer keeps/)
})

test('a first run overwrites no value of the target, unless --redo names it', async () => {
  const { target, run } = await openCopy(SPIKE)
  await target.write('temp v=1 60\ntemp v=22 180')
  expect(await run()).toMatchObject({ exit: 7, points: 1 })
  expect(await run('--redo', 'temp@..1970-01-01T00:02:00Z')).toMatchObject({ exit: 7 })
  expect(await target.values()).toEqual([20, 850, 22])
  expect(await run('--redo', '@..')).toMatchObject({ exit: 0 })
  expect(await target.values()).toEqual([20, 850, 21])
})

test('a printed range means one policy, and a name may have an @', async () => {
  const { source, target, run } = await openCopy('a@b v=1 60\na@b v=2 120')
  await source.ask('CREATE RETENTION POLICY other ON demo DURATION INF REPLICATION 1')
  await source.ask('SELECT v INTO other."a@b" FROM "a@b"')
  await run()
  await target.ask('DELETE FROM "a@b"')
  const { undecided } = await run()
  expect(await run('--redo', undecided[0].range)).toMatchObject({ exit: 3, points: 2, undecided: [undecided[1]] })
  expect(await run('--keep-target', 'a@b')).toMatchObject({ exit: 0, points: 0 })
})

test('differing results of a continuous query stay, and the printed command computes them again', async () => {
  const { source, target, cwd, args, run } = await openCopy('temp v=1 60')
  await source.ask(
    'CREATE CONTINUOUS QUERY q ON demo BEGIN SELECT sum(v) AS v INTO sums FROM temp GROUP BY time(1h) END',
  )
  await run()
  await target.write('sums v=1 0')
  await source.write('temp v=2 120\nsums v=3 0')
  const { exit, stderr } = await runHere(args, { cwd })
  expect([exit, await target.ask('SELECT v FROM sums')]).toEqual([3, [1]])
  await runHere([.../hyperbyte (cq run .*)/.exec(stderr)![1].split(' '), '--host', target.url], { cwd })
  expect(await target.ask('SELECT v FROM sums')).toEqual([3])
  expect(await run()).toMatchObject({ exit: 0 })
})

test('a finished dump is not taken for a current one', async () => {
  const { source, json } = await openCopy(SPIKE)
  const dump = () => json('backfill', 'dump', '--source', source.url, '-d', 'demo', '--out', 'dump')
  expect([await dump(), await dump()]).toMatchObject([{ exit: 0, points: 3 }, { exit: 7 }])
})

test('a large slice is cut before it is read, and a killed run goes on where it was', async () => {
  const lines = Array.from({ length: 50_000 }, (_, i) => `bench speed=${i},torque=1 ${1_799_020_800 + i}`)
  const { target, cwd, args, json, run } = await openCopy(lines.join('\n'))
  const child = spawnBin([...args, '--slice-points', '1000', '--rate', '30000'], { cwd })
  const ended = outcomeOf(child)
  const status = () => json('backfill', 'status', '--state', 'state')
  await expect.poll(async () => (await status()).points, { timeout: 60_000 }).toBeGreaterThan(40_000)
  child.kill('SIGKILL')
  await ended
  const { points, measurements } = await status()
  expect(measurements[0].fraction_done).toBeCloseTo(points / 100_000)
  const [heldCount] = await target.ask('SELECT count(speed) FROM bench')
  const rest = await run('--slice-points', '1000')
  expect(rest).toMatchObject({ exit: 0, points: 100_000 - 2 * heldCount })
  expect(rest.points / rest.slices).toBeGreaterThan(800)
  expect(rest.points / rest.slices).toBeLessThanOrEqual(1000)
  expect(await json('backfill', 'verify', '--state', 'state')).toMatchObject({ exit: 0, points: 100_000 })
})

test('a dump of 0.9.0 loads, and its state stops where the two sides differ', async () => {
  const { source, target, cwd, json, run } = await openCopy(`${SPIKE}\ndoor open=true 700000`)
  execFileSync('tar', ['-xzf', RELEASED, '-C', cwd])
  expect(await json('backfill', 'load', '--from-dir', 'dump', '--to', target.url)).toMatchObject({ exit: 0 })
  expect([await target.values(), await target.ask('SELECT open FROM door')]).toEqual([[20, 850, 21], [true]])
  await target.ask('DELETE FROM temp WHERE time = 120s')
  await source.write('temp v=5 700000')
  const undecided = [{ range: expect.stringMatching(/"temp"@1969-12-29/), cause: 'changed' }]
  expect(await run('--same-target')).toMatchObject({ exit: 7, undecided })
  expect(await target.values()).toEqual([20, 21, 5])
})
