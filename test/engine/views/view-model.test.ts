/** The model of view-model.ts on engines in this process. test/faults/views.slow.test.ts runs it on real servers. */

import { expect, onTestFinished, test } from 'vitest'
import type { SeededRandom } from '../../bench/seeded-random.js'
import { repetitions } from '../../support/repetitions.js'
import { openTestEngine, TEST_NOW_NS, type TestEngine } from '../open-test-engine.js'
import { TestMembers } from '../test-members.js'
import { runTurn } from './run-turns.js'
import { runViewModel, type ViewWorld } from './view-model.js'

const ROUND_COUNT = repetitions({ short: 4, long: 150 })
const OPTIONS = { hasHousekeeping: false }

interface Nodes extends Pick<ViewWorld, 'crash'> {
  all(): readonly TestEngine[]
  replicate(): Promise<void>
}

function worldOf({ all, crash, replicate }: Nodes): ViewWorld {
  const idle = async (random: SeededRandom): Promise<void> => {
    const node = random.choice(all())
    await random.choice([replicate, () => node.engine.flush(), () => runTurn(node), () => runTurn(node)])()
  }
  const settle: ViewWorld['settle'] = async (complaint) => {
    for (let turn = 0; turn < 30; turn++) {
      for (const node of all()) {
        await node.engine.retention.acceptClock()
        await runTurn(node)
      }
      await replicate()
      if ((await complaint()) === null) return
    }
    expect(await complaint()).toBeNull()
  }
  return {
    nodeCount: all().length,
    nowS: () => Number(TEST_NOW_NS / 1_000_000_000n),
    ask: (node, text) => all()[node - 1].ask(text),
    write: (node, lines) => all()[node - 1].write(lines),
    crash,
    idle,
    settle,
  }
}

test('views on one node equal their SELECT, and keep expired buckets', async () => {
  let db = await openTestEngine(OPTIONS)
  onTestFinished(() => db.remove())
  const crash = async (): Promise<void> => {
    db = await db.crash()
  }
  await runViewModel(worldOf({ all: () => [db], crash, replicate: async () => {} }), (round) => round === ROUND_COUNT)
})

test('views on three nodes with changing leaders equal their SELECT, and keep expired buckets', async () => {
  const members = await TestMembers.open(3, () => OPTIONS)
  await members.agreement(1).change({ kind: 'raise-level', level: 5, instance: 'test' })
  const replicate = async (): Promise<void> => {
    for (const to of [1, 2, 3]) for (const from of [1, 2, 3]) if (to !== from) await members.bring(to, from)
  }
  const crash = async (node: number): Promise<void> => {
    members.leader = (members.leader % 3) + 1
    await members.crash(node)
  }
  await runViewModel(worldOf({ all: () => members.nodes, crash, replicate }), (round) => round === ROUND_COUNT)
})
