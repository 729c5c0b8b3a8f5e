import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import type { DayDigests } from '../../../src/engine/upkeep/row-digests.js'
import { openTestEngine, type TestEngine } from '../open-test-engine.js'

const DAY_NS = 86_400_000_000_000n

async function open(): Promise<TestEngine> {
  const engine = await openTestEngine()
  onTestFinished(() => engine.remove())
  return engine
}

function digestsOf({ engine }: TestEngine): Promise<DayDigests> {
  return engine.replica.buckets.digests(true)
}

test('a digest tells what queries see, however the points are spread over files', async () => {
  const [one, other] = [await open(), await open()]
  await one.write(`m,host=a v=1,s="x" 1\nm,host=b v=2 2\nm,host=a v=3 ${DAY_NS}`)
  await other.write('m,host=b v=7 2')
  await other.engine.flush()
  await other.write('m,host=b v=2 2\nm,host=a s="x" 1')
  await other.engine.flush()
  await other.write(`m,host=a v=3 ${DAY_NS}\nm,host=a v=1 1\nm,host=a v=1 3`)
  await other.ask('DELETE FROM m WHERE time = 3')
  const { days, unsure } = await digestsOf(one)
  expect(unsure).toEqual([])
  expect(days.map(({ startNs, digest }) => [startNs, digest])).toEqual([
    // Pinned: nodes of two versions must not take each other for wrong.
    [0n, '2-bd065eacaccab7e1'],
    [DAY_NS, '1-8b244431897fa42'],
  ])
  expect((await digestsOf(other)).days).toEqual(days)

  await one.write('m,host=b v=2.5 2')
  const changed = (await digestsOf(one)).days
  expect(changed[0].digest).not.toBe(days[0].digest)
  expect(changed[1]).toEqual(days[1])
})

test('nothing is said of points that are being written', async () => {
  const engine = await open()
  await engine.write('m v=1 1')
  await digestsOf(engine)
  await engine.write('m v=2 9')
  const { days, unsure } = await engine.engine.replica.buckets.digests(false)
  expect(days).toHaveLength(1)
  expect(unsure).toMatchObject([{ startNs: 9n, endNs: 10n }])
})

test('the digest of many fields is that of released nodes', async () => {
  const engine = await open()
  await engine.write(`m ${Array.from({ length: 37 }, (_, i) => `f${i}=${i}`)} 1\nm f5=1 2`)
  expect((await digestsOf(engine)).days).toMatchObject([{ digest: '2-8b265ed91c4f5233' }])
})

test('a day whose file cannot be read is marked as failed', async () => {
  const engine = await open()
  await engine.write('m v=1 1')
  await engine.engine.flush()
  await rm(join(engine.dataDir, 'data', 'db'), { recursive: true })
  expect(await digestsOf(engine)).toMatchObject({ days: [], unsure: [{ hasFailed: true }] })
})
