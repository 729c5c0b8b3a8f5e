/** The directory of a node is set back to an older copy, or emptied. */

import { cp, rename, rm } from 'node:fs/promises'
import { beforeAll, expect, test } from 'vitest'
import { requireBuild, runBin } from '../support/built-bin.ts'
import { pollUntil } from '../support/poll-until.ts'
import { TestCluster } from './test-cluster.ts'

beforeAll(requireBuild)

async function write(cluster: TestCluster, from: number, to: number): Promise<void> {
  for (let time = from; time < to; time++) await cluster.writeSurely((time % 3) + 1, `m v=${time}i ${time}`)
}

test('a node with an old copy of its directory takes no part, and a new one takes its place', async () => {
  const cluster = await TestCluster.start()
  await cluster.ask(1, 'CREATE DATABASE db')
  await write(cluster, 0, 10)
  for (const node of [1, 2, 3]) await cluster.waitForCount(node, 10)
  const [directory, image] = [cluster.directoryOf(2), `${cluster.directoryOf(2)}.image`]
  const id = await cluster.idOf(2)
  await cluster.stop(2, 'SIGTERM')
  await cp(directory, image, { recursive: true })
  await cluster.startNode(2)
  await cluster.waitForReady(2)
  await write(cluster, 10, 20)

  await cluster.stop(2, 'SIGKILL')
  await rm(directory, { recursive: true })
  await rename(image, directory)
  await cluster.startNode(2)
  await pollUntil(
    async () => cluster.logOf(2).includes('this node takes no part any more'),
    () => cluster.logOf(2),
  )
  await expect(cluster.ask(2, 'SELECT count(v) FROM m')).rejects.toThrow('its directory is an old copy')
  expect(await cluster.write(2, 'm v=1i 1', 'one')).toContain('503')
  expect(await cluster.readinessOf(2, '?queries')).toBe(503)
  await cluster.writeSurely(1, 'm v=20i 20')
  const status = await runBin(['debug', 'status', '--host', cluster.urlOf(1)])
  const name = status.stdout.match(new RegExp(`^${id} +(\\S+)`, 'm'))?.[1]
  // The verdict names the node, while the node's own refusal has its ID.
  expect(status.stdout).toMatch(new RegExp(`node (${name}|${id}) takes no part`))

  await cluster.stop(2, 'SIGTERM')
  await cluster.remove(id, 1)
  await cluster.replaceNode(2)
  await cluster.waitForCount(2, 21)
  await write(cluster, 21, 30)
  for (const node of [1, 2, 3]) await cluster.waitForCount(node, 30)
}, 600_000)

test('nodes whose disks were emptied one after the other join anew, and the old ones are removed later', async () => {
  const cluster = await TestCluster.start()
  await cluster.ask(1, 'CREATE DATABASE db')
  await write(cluster, 0, 10)
  let count = 10
  // When node 1 comes back, nobody can be asked what it had of the log of the removed one.
  for (const node of [3, 1]) {
    const id = await cluster.idOf(node)
    await cluster.stop(node, 'SIGKILL')
    await cluster.replaceNode(node)
    await cluster.waitForCount(node, count)
    await cluster.remove(id, 2)
    await write(cluster, count, count + 10)
    count += 10
    for (const each of [1, 2, 3]) await cluster.waitForCount(each, count)
  }
}, 600_000)
