import { expect, test } from 'vitest'
import { DATA_PLANTS, type DataPlant } from './data-plants.js'
import { runDataWorld } from './data-world.js'
import { BrokenRule } from './raft-judge.js'
import { failureOf } from './shrink.js'

/** Each takes a sixth of a second. */
const SEED_COUNT = 100
/** The rarest one needs 21. */
const PLANTED_SEED_COUNT = 200

test('all nodes end with what was confirmed and not deleted, whatever is cut off, killed or lost', async () => {
  let confirmedCount = 0
  for (let seed = 1; seed <= SEED_COUNT; seed++) {
    const failure = await failureOf(async () => {
      confirmedCount += (await runDataWorld({ seed })).confirmedCount
    })
    const again = `npm run simulate -- --world data --seed ${seed}`
    if (failure !== null) throw new Error(`${again}: ${failure.message}`, { cause: failure })
  }
  expect(confirmedCount).toBeGreaterThan(50 * SEED_COUNT)
})

/** Each of them has found a fault of the program. */
const FOUND_SEEDS = [39, 80, 239, 250, 358, 430, 484, 604, 954, 1307, 1736, 2080, 3219, 3261, 3695, 4613, 6194, 11_305]

test.each(FOUND_SEEDS)('seed %i stays clean', async (seed) => {
  expect(await failureOf(() => runDataWorld({ seed }))).toBeNull()
})

test('a seed gives the same run each time', async () => {
  const first = await runDataWorld({ seed: 7 })
  expect(await runDataWorld({ seed: 7 })).toEqual(first)
  expect(await runDataWorld({ seed: 8 })).not.toEqual(first)
})

/** In scripts.slow.test.ts. */
const SCRIPTED: readonly DataPlant[] = ['silent-nodes-not-awaited', 'old-records-taken', 'handed-on-over-a-gap']

test.each(DATA_PLANTS.filter((plant) => !SCRIPTED.includes(plant)))('a planted fault is found: %s', async (plant) => {
  const plants = new Set([plant])
  let failure: Error | null = null
  for (let seed = 1; seed <= PLANTED_SEED_COUNT && !(failure instanceof BrokenRule); seed++) {
    failure = await failureOf(() => runDataWorld({ seed, plants }))
  }
  expect(failure).toBeInstanceOf(BrokenRule)
})
