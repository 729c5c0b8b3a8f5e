/** A node that is behind does not act as if it were current. Each script ends with the same checks as a storm. */

import { expect, test } from 'vitest'
import { ALL_TIME } from '../../src/engine/domain/time-range.ts'
import type { MetaCommand } from '../../src/engine/index.ts'
import { CREATE, HOUR_NS } from './data-cluster.ts'
import type { DataNode } from './data-node.ts'
import { deleteBefore, type Script, ScriptedCluster } from './scripted-cluster.ts'

const MINUTE_MS = 60_000
const DROP_MEASUREMENT: MetaCommand = {
  kind: 'remove-rows',
  rows: { database: 'db', retentionPolicy: '', measurement: 'm', range: ALL_TIME, condition: null, isDrop: true },
}

/** All nodes have the value 0 at the time 100, and so the float field `v`. */
async function open(script?: Script) {
  const cluster = await ScriptedCluster.open(script)
  const [leader, other, last] = cluster.leaderFirst
  await cluster.write(leader, 'm,host=0 v=0 100', 'all')
  return { cluster, leader, other, last }
}

/** '' = it is ready. */
function unreadiness({ running }: DataNode, use: 'writes' | 'queries' = 'writes'): string {
  try {
    running!.member.checkReady(use)
    return ''
  } catch (error) {
    return (error as Error).message
  }
}

function valuesOn(node: DataNode): string[] {
  return node
    .shown()
    .map(({ value }) => value)
    .sort()
}

test('the majority stays ready when a firewall closes the port of a node that still calls out', async () => {
  const { cluster, leader, other, last } = await open()
  for (const { address } of [leader, other]) cluster.network.closedLinks.add(`${address} ${last.address}`)
  for (let second = 0; second < 30; second++) {
    await cluster.wait(1)
    expect([unreadiness(leader), unreadiness(other)]).toEqual(['', ''])
  }
  expect(unreadiness(last)).toBe('write needs 2 of 3 nodes, 1 is in contact')
  await cluster.write(other, 'm,host=0 w=1 1')
  expect(await cluster.settle()).toEqual(['0', '1'])
})

test('a node that can call nobody is not ready, although the others call it', async () => {
  const { cluster, leader, other, last } = await open()
  for (const { address } of [leader, other]) cluster.network.closedLinks.add(`${last.address} ${address}`)
  await cluster.wait(15)
  expect(unreadiness(last, 'queries')).toMatch(/is \d+ s behind node/)
})

test('a node that is cut off from the leader alone is not ready for writes', async () => {
  const { cluster, leader, other, last } = await open()
  cluster.cut(last, [leader])
  await cluster.wait(10)
  expect([leader, other, last].map((node) => unreadiness(node))).toEqual([
    '',
    '',
    `node ${last.id} is not receiving metadata changes from the leader, node ${leader.id}; check the network between them`,
  ])
})

test.each([
  ['CREATE DATABASE x', 'DROP DATABASE x'],
  ['CREATE RETENTION POLICY x ON db DURATION 1d REPLICATION 1', 'DROP RETENTION POLICY x ON db'],
  [
    'DROP RETENTION POLICY autogen ON db',
    'CREATE RETENTION POLICY autogen ON db DURATION 0s REPLICATION 1 SHARD DURATION 1h',
  ],
])('after a %s that a node has missed, its %s is done or refused', async (first, second) => {
  const { cluster, leader, last } = await open()
  const names = (): string[] =>
    [...leader.running!.state.meta.databases.values()].flatMap(({ name, retentionPolicies }) =>
      retentionPolicies.map((policy) => `${name}.${policy.name}`),
    )
  cluster.cut(last)
  await cluster.ask(leader, first)
  await expect(cluster.ask(last, second)).rejects.toThrow('no leader: this change needs 2 of 3 nodes')
  cluster.delay(last, 300)
  cluster.network.cutLinks.clear()
  await cluster.ask(last, second)
  expect(names()).toEqual(['db.autogen'])
})

test.each([
  ['"1"', 'string'],
  ['9007199254740993i', 'integer'],
])('a node that is behind refuses a float for a field that has got %s in a new shard group', async (value, type) => {
  const { cluster, leader, last } = await open()
  cluster.delay(last, 600)
  await cluster.write(leader, `m,host=0 state=${value} ${HOUR_NS}`)
  expect(valuesOn(last)).toEqual(['0'])
  await expect(cluster.write(last, `m,host=0 state=2 ${HOUR_NS + 1n}`)).rejects.toThrow(
    `already exists as type ${type}`,
  )
  expect(await cluster.settle()).toEqual(['0', value.replace(/["i]/g, '')])
})

test('of three types that a field gets through three nodes at once, one is acknowledged', async () => {
  const { cluster } = await open()
  const outcomes: string[] = []
  for (const [i, value] of ['1', '2i', '"3"'].entries()) {
    const node = cluster.nodes[i]
    const write = () => node.write(`m,host=0 w=${value} ${i}`).then(() => `${i + 1}`, String)
    node.running!.process.after(0, async () => outcomes.push(await write()))
  }
  await cluster.waitFor(() => outcomes.length === 3)
  const [acknowledged, ...refused] = outcomes.sort()
  expect(refused).toEqual([expect.stringMatching('field type conflict'), expect.stringMatching('field type conflict')])
  expect(await cluster.settle()).toEqual(['0', acknowledged])
})

test('a node that has missed a DROP does not refuse the new type of a field', async () => {
  const { cluster, leader, last } = await open()
  cluster.cut(last)
  await cluster.change(leader, DROP_MEASUREMENT)
  await expect(cluster.write(last, 'm,host=0 v="1" 1', 'one')).rejects.toMatchObject({ code: 'unavailable' })
  cluster.network.heal()
  await cluster.write(last, 'm,host=0 v="1" 1', 'one')
  expect(await cluster.settle()).toEqual(['1'])
})

test('a write of known fields asks no other node before it is stored', async () => {
  const { cluster, last } = await open()
  cluster.delay(last, 500)
  await cluster.wait(3)
  const begunMs = cluster.time.nowMs
  await cluster.write(last, 'm,host=1 v=1 1', 'one')
  expect(cluster.time.nowMs - begunMs).toBeLessThan(500)
})

test.each([
  ['a copy', 'SELECT * INTO copy FROM empty', undefined],
  ['a read with consistency=quorum', 'SELECT * FROM empty', 'quorum'],
] as const)('%s waits for the confirmed rows, and is refused without a majority', async (what, text, consistency) => {
  const { cluster, leader, last } = await open()
  cluster.delay(last, 1200)
  await cluster.write(leader, 'm,host=0 v=1 1')
  expect(valuesOn(last)).toEqual(['0'])
  await cluster.ask(last, text, consistency)
  expect(valuesOn(last)).toEqual(['0', '1'])
  cluster.cut(last)
  await expect(cluster.ask(last, text, consistency)).rejects.toThrow(`${what} needs 2 of 3 nodes`)
})

test('a read at quorum gets the rows of a frozen node from the node that has confirmed them, at once', async () => {
  const { cluster, leader, other, last } = await open()
  cluster.cut(other, [last])
  await cluster.write(other, 'm,host=0 v=1 1')
  other.pause()
  const begunMs = cluster.time.nowMs
  await cluster.ask(last, 'SELECT * FROM empty', 'quorum')
  expect(cluster.time.nowMs - begunMs).toBeLessThan(500)
  expect(valuesOn(last)).toEqual(valuesOn(leader))
})

test.each([
  ['DELETE', [deleteBefore(200n)]],
  ['DROP MEASUREMENT', [DROP_MEASUREMENT]],
  ['DROP and CREATE DATABASE', [{ kind: 'drop-database', name: 'db' }, CREATE]],
] as const)('%s takes what a node accepted alone before it, and not what it accepted after', async (_, commands) => {
  for (const isCrashed of [false, true]) {
    const { cluster, leader, last } = await open()
    cluster.cut(last)
    await cluster.write(last, 'm,host=0 v=1 1', 'one')
    for (const command of commands) await cluster.change(leader, command)
    await cluster.wait(5)
    await cluster.write(last, 'm,host=0 v=2 2\nm,host=0 v=3 3', 'one')
    await cluster.flush(last)
    await cluster.write(leader, 'm,host=0 v=4 3')
    if (isCrashed) {
      const { appliedIndex } = last.running!.state
      cluster.delay(last, 300)
      cluster.network.cutLinks.clear()
      await cluster.waitFor(() => last.running!.state.appliedIndex > appliedIndex)
      await cluster.restart(last)
    }
    const { counts } = last.running!.lateWrites
    expect(await cluster.settle()).toEqual(['2', '4'])
    expect(counts).toEqual({ keptCount: 2, removedCount: 1 })
  }
})

test('a restart does not report late writes again', async () => {
  const { cluster, leader, last } = await open()
  cluster.cut(last)
  await cluster.write(last, 'm,host=0 v=1 1', 'one')
  await cluster.change(leader, deleteBefore(50n))
  cluster.network.cutLinks.clear()
  await cluster.waitFor(() => last.running!.lateWrites.counts.removedCount === 1 && !last.running!.lateWrites.isDue)
  await cluster.wait(0.05)
  await cluster.restart(last)
  expect(last.running!.state.meta.removals).toHaveLength(1)
  await cluster.wait(3)
  expect(last.running!.lateWrites.counts.removedCount).toBe(0)
})

test('a write with a new field succeeds when the leader ends before it has answered', async () => {
  const { cluster, leader, other } = await open()
  cluster.delay(leader, 100)
  const writing = cluster.write(other, 'm,host=0 w=1 1')
  // The claim has reached the leader by then, and the others have not confirmed it.
  cluster.time.after(150, () => leader.crash())
  await writing
  expect(await cluster.settle()).toEqual(['0', '1'])
})

test('two nodes of five are not removed while only one of the rest has a confirmed value', async () => {
  const { cluster, leader } = await open({ voterCount: 5 })
  const [, second, third, ...lost] = cluster.leaderFirst
  const links = [second, third].flatMap((node) => [leader, ...lost].map(({ address }) => `${node.address} ${address}`))
  for (const link of links) cluster.network.closedLinks.add(link)
  await cluster.wait(2)
  await cluster.write(leader, 'm,host=0 v=1 1')
  const remove = (node: DataNode) => cluster.on(leader, () => leader.running!.member.takeOut(node.id, true))
  await remove(lost[0])
  await expect(remove(lost[1])).rejects.toThrow('only 1 of the 3 other nodes have received all acknowledged points')
})

test('with stale-max, a node serves clients only so long without a leader, also after a restart', async () => {
  const { cluster, last } = await open({ staleMsMax: 10_000 })
  cluster.cut(last)
  await cluster.wait(8)
  expect(unreadiness(last, 'queries')).toBe('')
  expect(last.running!.member.msStale).toBeGreaterThanOrEqual(8000)
  await cluster.wait(4)
  expect(unreadiness(last, 'queries')).toMatch(/has had no leader for 1[23] s, and cluster.stale-max is 10 s/)
  await expect(cluster.write(last, 'm,host=0 v=1 1', 'one')).rejects.toThrow('cluster.stale-max')
  await cluster.restart(last)
  await expect(cluster.ask(last, 'SELECT * FROM empty')).rejects.toThrow('no leader since its start')
  cluster.network.heal()
  await cluster.waitFor(() => unreadiness(last) === '')
  expect(last.running!.member.msStale).toBeLessThan(3000)
})

test.each([50 * MINUTE_MS, 24 * 60 * MINUTE_MS, -5 * MINUTE_MS])(
  'a clock that is %i ms ahead stamps nothing, and leaves no trace when it is set right',
  async (aheadMs) => {
    const { cluster, leader, other, last } = await open()
    other.clockAheadMs = aheadMs
    const refusal = `is ${Math.abs(aheadMs) / 1000} s ${aheadMs > 0 ? 'ahead of' : 'behind'} the majority's`
    await expect(cluster.write(other, 'm,host=0 v=1 1', 'one')).rejects.toThrow(refusal)
    await cluster.restart(other)
    await cluster.wait(3)
    await expect(cluster.write(other, 'm,host=0 v=1 1', 'one')).rejects.toThrow(refusal)
    await expect(cluster.change(other, deleteBefore(9n))).rejects.toThrow(refusal)
    expect(unreadiness(leader)).toBe('')
    other.clockAheadMs = 0
    await cluster.wait(5)
    cluster.cut(last)
    for (let i = 0; i < 3; i++) await cluster.write(other, 'm,host=0 v=2 1')
    await cluster.write(last, 'm,host=0 v=3 1', 'one')
    expect(await cluster.settle()).toEqual(['0', '3'])
  },
)

test('a node that has missed a join helps the new voter to elect a leader', async () => {
  const { cluster, leader, last } = await open()
  last.crash()
  const newcomer = cluster.join()
  await cluster.waitFor(() => leader.members.some(({ id }) => id === newcomer.id))
  // It becomes a voter without the log of the node that is down.
  await cluster.waitFor(() => newcomer.running !== null && newcomer.refusalOf('one') === null)
  cluster.lost.add(leader)
  leader.crash()
  await cluster.restart(newcomer)
  expect(await cluster.settle()).toEqual(['0'])
})
