/** What clients without a login get from a node that has missed writes. behind.servers.test.ts has those with a login. */

import { beforeAll, expect, test } from 'vitest'
import { requireBuild, runBin } from '../support/built-bin.ts'
import { TestCluster } from './test-cluster.ts'

const NODES = [1, 2, 3]
const COUNT = 'SELECT count(v) FROM m'

beforeAll(requireBuild)

test('after its restart, a node gives all acknowledged points or an error', async () => {
  const cluster = await TestCluster.start()
  await cluster.ask(1, 'CREATE DATABASE db')
  await cluster.writeSurely(3, 'm v=1 0')
  await cluster.stop(3, 'SIGTERM')
  for (let from = 1; from < 50_000; from += 5000)
    await cluster.writeSurely(1, Array.from({ length: 5000 }, (_, i) => `m v=1 ${from + i}`).join('\n'))
  await cluster.startNode(3)
  let answer: unknown
  await expect.poll(async () => (answer = await cluster.ask(3, COUNT).catch(() => null))).not.toBeNull()
  expect(answer).toEqual([['1970-01-01T00:00:00Z', 50_001]])
})

test('a node that is cut off answers only at `one`, tells the age, and keeps the points that it takes after a DELETE', async () => {
  const cluster = await TestCluster.start({}, undefined, { hasLinks: true })
  const query = (node: number, q: string, consistency = '') =>
    fetch(`${cluster.urlOf(node)}/query`, { method: 'POST', body: new URLSearchParams({ db: 'db', q, consistency }) })
  const exportFrom = (node: number) => runBin(['export', '-d', 'db', '--host', cluster.urlOf(node)])
  await cluster.ask(1, 'CREATE DATABASE db')
  await cluster.writeSurely(3, 'm v=1 1')
  cluster.links.cut((from, to) => from === 3 || to === 3)
  await expect.poll(() => cluster.ask(1, 'DELETE FROM m').catch(String)).toBeUndefined()
  await cluster.writeSurely(1, 'other v=1 1')
  const [refusal, exported] = await Promise.all([cluster.ask(3, COUNT).catch(String), exportFrom(3)])
  expect(refusal).toMatch(/needs 2 of 3 nodes|no leader/)
  expect(refusal).toContain('consistency=one reads what this node has')
  expect(exported).toMatchObject({ exit: 10, stderr: expect.stringContaining('--read-consistency one') })
  const age = async () => Number((await query(3, COUNT, 'one')).headers.get('x-hyperbyte-stale-seconds'))
  await expect.poll(age).toBeGreaterThanOrEqual(3)
  await expect.poll(() => cluster.write(3, 'm v=7 7', 'any')).toBe('204')
  const copy = await query(1, 'SELECT v INTO copy FROM m')
  expect((await exportFrom(1)).stderr).toMatch('points that no other node has are missing')
  const silent = copy.headers.get('x-hyperbyte-silent-nodes')
  expect(await copy.text()).toMatch(`"level":"warning","text":"no response from node ${silent}: points that no`)
  cluster.links.heal()
  for (const node of NODES)
    await expect
      .poll(() => cluster.ask(node, 'SELECT v FROM m').catch(String))
      .toEqual([['1970-01-01T00:00:00.000000007Z', 7]])
  expect(await (await fetch(`${cluster.urlOf(3)}/metrics`)).text()).toMatch(/^hyperbyte_late_rows_kept_total [1-9]/m)
})
