/** The nodes of docs/cluster/cluster.md, as processes of their own. */

import { beforeAll, expect, test } from 'vitest'
import { ARROW_HEADERS, frameOfPoints } from '../support/arrow-frames.ts'
import { requireBuild, runBin } from '../support/built-bin.ts'
import { TestCluster } from './test-cluster.ts'

beforeAll(requireBuild)

test('three nodes share databases and points, and one that was killed gets what it missed', async () => {
  const cluster = await TestCluster.start({ HYPERBYTE_CLUSTER_SECRET: 's'.repeat(32) })
  await cluster.ask(1, 'CREATE DATABASE db')
  expect(await cluster.write(2, 'm,host=a v=1 1000000000')).toBe('204')
  await cluster.waitForCount(3, 1)
  expect(await cluster.ask(3, 'SELECT * FROM m')).toEqual([['1970-01-01T00:00:01Z', 'a', 1]])

  await cluster.stop(3, 'SIGKILL')
  for (let i = 2; i <= 20; i++) expect(await cluster.write((i % 2) + 1, `m,host=b v=${i} ${i}000000000`)).toBe('204')
  await cluster.ask(2, 'CREATE RETENTION POLICY later ON db DURATION 2d REPLICATION 1')

  // Node 2 has what node 1 took, and hands it on.
  await cluster.stop(1, 'SIGKILL')
  await cluster.startNode(3)
  // Its first answer knows of all changes.
  expect(await cluster.ask(3, 'SHOW RETENTION POLICIES ON db')).toHaveLength(2)
  await cluster.waitForCount(3, 20)
  expect(await cluster.write(3, 'm,host=c v=21 21000000000')).toBe('204')

  await cluster.startNode(1)
  for (const node of [1, 2, 3]) await cluster.waitForCount(node, 21)
  for (const node of [1, 2, 3]) {
    const body = 'SELECT host, sum(v) FROM m GROUP BY host ORDER BY host'
    const answer = await fetch(`${cluster.urlOf(node)}/sql?db=db&consistency=quorum`, { method: 'POST', body })
    expect(await answer.text()).toContain('"values":[["a",1],["b",209],["c",21]]')
  }
  const { stdout } = await runBin(['debug', 'status', '--host', cluster.urlOf(2)])
  for (const node of [1, 2, 3])
    expect(stdout).toMatch(new RegExp(`^ *${node} +\\S+ +127\\.0\\.0\\.1:\\d+ +active`, 'm'))

  // An Arrow stream is replicated as any write is.
  const point = { tags: { host: 'a' }, time: 1n, fields: { n: 7n }, types: { n: 'integer' as const } }
  const frame = { method: 'POST', headers: ARROW_HEADERS, body: frameOfPoints('frame', [point]) }
  expect((await fetch(`${cluster.urlOf(2)}/write?db=db&consistency=all`, frame)).status).toBe(204)
  for (const node of [1, 2, 3])
    expect(await cluster.ask(node, 'SELECT host, n FROM frame', 'one')).toEqual([
      ['1970-01-01T00:00:00.000000001Z', 'a', 7],
    ])

  // An import compares its rows with those of a quorum, whichever node it asks.
  const importOn = async (node: number, value: number) => {
    const args = ['import', '--host', cluster.urlOf(node), '-d', 'db', '-m', 'logged', '--format', 'csv', '-']
    return (await runBin(args, { stdin: `time,v\n1735689600,${value}\n` })).exit
  }
  expect([await importOn(1, 1), await importOn(2, 2), await importOn(3, 1)]).toEqual([0, 2, 0])

  // Without a majority nothing is acknowledged, soon nothing is stored, and only queries at `one` go on.
  await cluster.waitForReady(3)
  expect(await cluster.write(3, 'other v=0 98')).toBe('204')
  await cluster.stop(1, 'SIGTERM')
  cluster.pause(2)
  expect(await cluster.write(3, 'other v=0 99')).toBe(
    '504 {"error":"timeout: stored on 1 of the 2 nodes that the write needs"}',
  )
  expect(await cluster.write(3, 'm v=0 99')).toBe('503 {"error":"write needs 2 of 3 nodes, 1 is in contact"}')
  expect(await cluster.readinessOf(3)).toBe(503)
  await expect.poll(() => cluster.readinessOf(3, '?queries')).toBe(503)
  await expect(cluster.ask(3, 'CREATE DATABASE none')).rejects.toThrow('no leader: this change needs 2 of 3 nodes')
  // Who asks for less gets it.
  expect(await cluster.write(3, 'm v=22 22000000000', 'one')).toBe('204')
  await cluster.waitForCount(3, 22)

  cluster.resume(2)
  await cluster.waitForCount(2, 22)
  expect(await cluster.write(2, 'm v=0 99', 'all')).toContain('503 {"error":"write needs 3 of 3 nodes')
})
