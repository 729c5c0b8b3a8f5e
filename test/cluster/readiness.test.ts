import { setTimeout as sleep } from 'node:timers/promises'
import { expect, onTestFinished, test } from 'vitest'
import { Gate, type GateDependencies } from '../../src/cluster/gate.ts'
import type { LogAnswer } from '../../src/cluster/transport/requests.ts'
import { openPuller } from './open-puller.ts'

const NS_PER_S = 1_000_000_000n
const CLOCK = 1000n * NS_PER_S

/** Node 1 reads the log of node 2. Each call of `answer` is one answer of node 2. */
function reading() {
  let position = 0n
  const waiting: ((answer: LogAnswer) => void)[] = []
  const replica = {
    clock: CLOCK,
    positionOf: () => position,
    // These records have only their stamp.
    applyLog: async (_origin: number, records: Uint8Array) => BigInt(records.toString()) * NS_PER_S,
    passLog: (_origin: number, through: bigint) => {
      position = through
    },
  }
  const readLog = () => new Promise<LogAnswer>((resolve) => waiting.push(resolve))
  const puller = openPuller({ voters: [1, 2], learners: [] }, replica, readLog)
  const answer = async (records: string, through: bigint, end: bigint): Promise<void> => {
    waiting.shift()!({ records: Buffer.from(records), through, end, settledIndex: 0, schema: 1 })
    await sleep(1)
  }
  onTestFinished(async () => {
    const closed = puller.close()
    await answer('', position, position)
    await closed
  })
  return { puller, answer }
}

/** Of node 1, which lacks nothing. */
function gateOf(parts: Partial<GateDependencies>): Gate {
  return new Gate({
    id: 1,
    members: () => ({ voters: [1, 2, 3], learners: [] }),
    writeConsistency: 'quorum',
    writeConsistencyMax: 'all',
    staleMsMax: 0,
    isInContact: () => true,
    canReach: () => true,
    leaderOf: () => 0,
    msWithoutLeader: () => 0,
    clockAheadMs: () => 0,
    needsFiles: () => false,
    hasLostRecords: () => false,
    msBehind: () => 0,
    copiedPercent: () => null,
    log: { info: () => {}, warn: () => {}, error: () => {} },
    ...parts,
  })
}

test('a node that finds its removal in the log says so, also when nobody else is there', () => {
  const gate = gateOf({ members: () => ({ voters: [2, 3], learners: [], removed: [1] }) })
  expect(() => gate.checkQuery()).toThrow('node 1 was removed')
})

test('a node that lacks rows still drops, unless it does not vote', () => {
  const lacking = { needsFiles: () => true, copiedPercent: () => 0 }
  expect(() => gateOf(lacking).checkQuery()).toThrow('node is joining: 0 % copied')
  expect(() => gateOf(lacking).checkQuery({ needsRows: false })).not.toThrow()
  const learner = gateOf({ ...lacking, members: () => ({ voters: [2, 3], learners: [1] }) })
  expect(() => learner.checkQuery({ needsRows: false })).toThrow('node is joining')
})

test('load balancers do not ask a node until it has most of what the nodes in contact have written', async () => {
  const { puller, answer } = reading()
  const inContact = new Set([1, 2])
  const gate = gateOf({ isInContact: (node) => inContact.has(node), msBehind: (node) => puller.msBehind(node) })
  const check = (): void => gate.checkCurrent()
  expect(check).toThrow('node 1 does not know yet how far it is behind node 2')
  await answer('940', 10n, 99n)
  expect(check).toThrow('node 1 is 60 s behind node 2')
  // Queries are answered all the same.
  gate.checkQuery()
  await answer('991', 90n, 99n)
  check()
  await answer('', 99n, 99n)
  expect(puller.msBehind(2)).toBe(0)
  inContact.add(3)
  expect(check).toThrow('node 3')
})

test('a write gets the consistency that it asks for, at most the cap; `any` takes what there is', () => {
  const withNodes = (count: number, parts: Partial<GateDependencies> = {}) =>
    gateOf({ isInContact: (node) => node <= count, ...parts })
  expect([undefined, 'any', 'one', 'all'].map((asked) => withNodes(3).checkWrite(asked as 'any'))).toEqual([
    'quorum',
    'quorum',
    'one',
    'all',
  ])
  expect(() => withNodes(2).checkWrite('all')).toThrow(/needs 3 of 3 nodes, 2 are in contact; .*consistency quorum/)
  expect(withNodes(2, { writeConsistencyMax: 'quorum' }).checkWrite('all')).toBe('quorum')
  expect(() => withNodes(1).checkWrite()).toThrow(/needs 2 of 3 nodes, 1 is in contact$/)
  expect(withNodes(1).checkWrite('any')).toBe('one')
})

test.each([
  [[0, 90, 90], "90 s ahead of the majority's"],
  [[0, -90, -200], "90 s behind the majority's"],
  [[0, 90, -90], null],
  [[0, 90, 0], null],
  [[0, 59, 59], null],
  [[0, 90], null],
  [[0, 90, 90, 90], "90 s ahead of the majority's"],
  [[0, 0, 90, 90], null],
])('a clock that is %j s ahead of those of the voters: %s', (aheadSeconds, refusal) => {
  const members = () => ({ voters: aheadSeconds.map((_, i) => i + 1), learners: [] })
  const check = () => gateOf({ members, clockAheadMs: (node) => 1000 * aheadSeconds[node - 1] }).checkWrite()
  if (refusal === null) expect(check()).toBe('quorum')
  else expect(check).toThrow(refusal)
})
