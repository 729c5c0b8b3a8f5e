import { expect, test } from 'vitest'
import { runBin } from '../support/built-bin.ts'
import { TestCluster } from './test-cluster.ts'

test('commands take the name of a node, and its successor has the same name', async () => {
  const cluster = await TestCluster.start({ HYPERBYTE_CLUSTER_NODE_NAME: 'db' })
  const run = (...words: string[]) => runBin([...words, '--host', cluster.urlOf(1)])
  const hosts = () => [2, 3].flatMap((node) => ['--host', cluster.urlOf(node)])
  await cluster.ask(1, 'CREATE DATABASE db')
  await cluster.writeSurely(1, 'm v=1 1')
  const [name, lostId] = [await cluster.nameOf(3), await cluster.idOf(3)]
  expect(name).toMatch(/^db:\d+$/)
  expect((await run('cluster', 'status')).stdout).toMatch(new RegExp(`^${lostId} +${name} `, 'm'))
  for (const command of ['topology', 'raft']) {
    expect((await run('debug', command)).stdout).toMatch(new RegExp(`^${lostId} +${name} `, 'm'))
  }
  expect((await run('debug', 'replication')).stdout).toMatch(new RegExp(`^${name} +db:\\d+ `, 'm'))
  expect(JSON.parse((await run('debug', 'raft', '--node', name, '--json')).stdout).nodes).toMatchObject([
    { id: Number(lostId) },
  ])
  expect(JSON.parse((await run('cluster', 'repair', '--node', name, '--json')).stdout).nodes).toMatchObject([
    { node: Number(lostId) },
  ])
  expect(await run('cluster', 'remove', 'nobody')).toMatchObject({ exit: 6 })

  await cluster.stop(3, 'SIGKILL')
  await cluster.replaceNode(3)
  await expect.poll(async () => (await run('cluster', 'status')).stdout).toMatch(/db#\d .* away/)
  expect((await run('debug', 'status')).stdout).toMatch(new RegExp(`node db#${lostId} (is|has been) unreachable`))
  const repo = `${cluster.directoryOf(1)}-repo`
  expect(await run('backup', '--repo', repo, '--from-node', name, ...hosts())).toMatchObject({ exit: 0 })
  expect((await runBin(['backup', 'show', '--repo', repo])).stdout).toContain(', node 4,')

  // The name might mean the lost node or its successor, and a removal must not guess.
  const refused = await run('cluster', 'remove', name, '--force')
  expect(refused).toMatchObject({ exit: 2, stderr: expect.stringContaining(`give one of db#${lostId}, db#4`) })
  expect((await run('cluster', 'remove', `db#${lostId}`, '--force')).stdout).toContain(`removed node ${lostId}`)
  await expect.poll(() => cluster.nameOf(3)).toBe(name)
})
