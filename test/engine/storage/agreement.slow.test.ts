/**
 * The engine against the plainest possible database: the same random writes (late, repeated, sparse, flushed and merged
 * at random moments) and the same statements. Limits force the ways to read, and each test checks which ways were taken.
 * All must give the oracle's result, also when random deletes come in between and the engine is opened again.
 */

import { cp, mkdtemp } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterEach, expect, test } from 'vitest'
import type { EngineOptions } from '../../../src/engine/index.js'
import type { PlannedRead } from '../../../src/engine/query/scan.js'
import { repetitions } from '../../support/repetitions.js'
import { BY_SQL, openAt, openTestEngine, type TestEngine } from '../open-test-engine.js'
import { ask, encodeEvents, requestOf } from '../query/ask.js'
import { MemoryDatabase } from '../query/memory-database.js'
import {
  LISTS,
  PUSHABLE,
  randomDeletion,
  randomLines,
  roundFloats,
  STATEMENTS,
  seededRandom,
} from '../random-history.js'

/** More of them: `HYPERBYTE_SEED=100 HYPERBYTE_SEEDS=20`. */
const DELETE_SEEDS = Array.from(
  { length: Number(process.env.HYPERBYTE_SEEDS ?? 1) },
  (_, i) => Number(process.env.HYPERBYTE_SEED ?? 11) + i,
)

let opened: TestEngine | null = null
const takenWays = new Set<string>()

afterEach(async () => {
  await opened?.remove()
  opened = null
  takenWays.clear()
})

const ALL = [...STATEMENTS, ...PUSHABLE]
/** No aggregate is worth pushing down to SQL. */
const SQL_ROWS = { ...BY_SQL, fewRows: Number.POSITIVE_INFINITY }
const LOCATED = { locatedSeriesMin: 0, locatedShareMin: 0 }
const WITHOUT_SQL = ['blocks', 'ends', 'first-rows', 'kernel', 'peaks']

for (const [way, seriesCount, readLimits, seeds, statements, kinds] of [
  ['cached blocks', 6, {}, [1], ALL, WITHOUT_SQL],
  ['located series', 40, LOCATED, [3], ALL, ['blocks', 'ends', 'kernel', 'peaks']],
  ['blocks that are not copied', 6, { fewRows: 0 }, [2], ALL, ['blocks', 'peaks', 'sql', 'sql-aggregate']],
  ['SQL scans', 300, SQL_ROWS, [4], STATEMENTS, ['sql']],
  ['SQL scans in parts', 8, { ...SQL_ROWS, sqlPartBytesMin: 16 }, [6], STATEMENTS, ['sql']],
  ['SQL aggregates', 20, BY_SQL, [5], ALL, ['sql', 'sql-aggregate']],
] as const) {
  for (const seed of seeds) {
    test(`answers by ${way} are the oracle's, seed ${seed}`, async () => {
      const db = await openTestEngine({ columnCacheBytesMax: 200_000, readLimits })
      opened = db
      const oracle = new MemoryDatabase()
      const random = seededRandom(seed)
      for (let batch = 0; batch < 12; batch++) {
        const lines = randomLines(random, seriesCount)
        await db.write(lines)
        oracle.write('db', lines)
        if (random() < 0.3) await db.engine.flush()
        if (random() < 0.15) await db.engine.compact()
        if ((batch + 1) % repetitions({ short: 12, long: 6 }) === 0) await compareAll(db, oracle, statements)
      }
      await db.engine.compact()
      await compareAll(db, oracle, statements)
      expect([...takenWays].sort()).toEqual(kinds)
    })
  }
}

const FIRST_ROWS = [1, 2, 5].flatMap((limit) =>
  ['ASC', 'DESC'].flatMap((order) => [
    `SELECT * FROM m GROUP BY host ORDER BY time ${order} LIMIT ${limit}`,
    `SELECT f, b FROM m GROUP BY host ORDER BY time ${order} LIMIT ${limit}`,
    `SELECT w FROM m WHERE time >= 45 AND time < 170 ORDER BY time ${order} LIMIT ${limit}`,
  ]),
)

test("the first and last rows are the oracle's when files follow each other in time", async () => {
  const db = await openTestEngine({ columnCacheBytesMax: 200_000 })
  opened = db
  const oracle = new MemoryDatabase()
  const random = seededRandom(7)
  // Some meet at one time, some do not touch, and the last ones come late.
  for (const startNs of [0, 59, 118, 200, 30, 100]) {
    // Not every host is in every file.
    const lines = randomLines(random, startNs === 200 ? 4 : 8, startNs)
    await db.write(lines)
    oracle.write('db', lines)
    await compareAll(db, oracle, FIRST_ROWS)
    await db.engine.flush()
  }
  await compareAll(db, oracle, FIRST_ROWS)
  await askBoth(db, oracle, 'DELETE FROM m WHERE time >= 210')
  await compareAll(db, oracle, FIRST_ROWS)
  expect([...takenWays]).toEqual(['first-rows'])
})

test("series that live for a short time give the oracle's answers", async () => {
  const db = await openTestEngine()
  opened = db
  const oracle = new MemoryDatabase()
  const random = seededRandom(8)
  // The first file has two blocks, and one series lies in both. The last rows stay in memory.
  for (const [startNs, endNs] of [
    [0, 13_000],
    [13_000, 14_000],
    [13_900, 15_000],
  ]) {
    if (startNs > 0) await db.engine.flush()
    const lines = Array.from({ length: endNs - startNs }, (_, i) => {
      const host = Math.floor((startNs + i) / 200) * 4 + (i % 4)
      return `m,host=h${host},dc=d${host % 3} i=${Math.floor(random() * 1000)}i,s="é${random()}" ${startNs + i}`
    }).join('\n')
    await db.write(lines)
    oracle.write('db', lines)
  }
  for (const range of [
    'time >= 4150 AND time < 4500',
    'time >= 12900 AND time <= 14100',
    'time > 14700 AND time < 16000',
  ]) {
    await compareAll(db, oracle, [
      `SELECT s, host FROM m WHERE ${range} AND dc != 'd1' ORDER BY time DESC LIMIT 20`,
      `SELECT sum(i), count(i) FROM m WHERE ${range} GROUP BY time(100ns), dc`,
      `SELECT last(s), first(i) FROM m WHERE ${range} GROUP BY host`,
      `SELECT count(s) FROM m WHERE ${range} AND s =~ /77/`,
    ])
  }
  await compareAll(db, oracle, ['SELECT sum(i), count(s), median(i) FROM m GROUP BY dc'])
  expect([...takenWays].sort()).toEqual(['blocks', 'ends', 'kernel'])
})

for (const [way, seriesCount, readLimits, seeds, kinds] of [
  ['cached blocks', 6, {}, DELETE_SEEDS, ['blocks', 'first-rows', 'kernel']],
  ['located series', 12, LOCATED, DELETE_SEEDS, ['blocks', 'kernel']],
  ['SQL scans', 12, SQL_ROWS, DELETE_SEEDS, ['sql']],
  ['SQL aggregates', 12, BY_SQL, DELETE_SEEDS, ['sql', 'sql-aggregate']],
] as const) {
  for (const seed of seeds) {
    test(`after deletes the answers by ${way} are the oracle's, seed ${seed}`, async () => {
      let db = await openTestEngine({ columnCacheBytesMax: 200_000, readLimits })
      opened = db
      const oracle = new MemoryDatabase()
      await ask(oracle, 'CREATE DATABASE db')
      const underWay: Promise<void>[] = []
      const random = seededRandom(seed)
      for (let step = 0; step < 30; step++) {
        const dice = random()
        if (dice < 0.4) {
          const lines = randomLines(random, seriesCount)
          await db.write(lines)
          oracle.write('db', lines)
        } else if (dice < 0.75) {
          const text = randomDeletion(random, seriesCount)
          await askBoth(db, oracle, text)
        } else if (dice < 0.95) {
          const work = dice < 0.87 ? db.engine.flush() : db.engine.compact()
          // Half of them go on while the next writes and deletes come.
          if (random() < 0.5) await work
          else underWay.push(work)
        } else {
          await Promise.all(underWay.splice(0))
          if (dice < 0.98) opened = db = await db.reopen()
          else opened = db = await crash(db, { columnCacheBytesMax: 200_000, readLimits })
        }
        if (step === 15) await compareAll(db, oracle, [...STATEMENTS, ...LISTS])
      }
      await Promise.all(underWay)
      await db.engine.compact()
      await compareAll(db, oracle, [...STATEMENTS, ...LISTS])
      expect([...takenWays].sort()).toEqual(kinds)
    })
  }
}

/** What is on the disk now, opened as after a crash. */
async function crash(db: TestEngine, options: Partial<EngineOptions>): Promise<TestEngine> {
  const copy = await mkdtemp(path.join(tmpdir(), 'hyperbyte-test-'))
  await cp(db.dataDir, copy, { recursive: true })
  await db.remove()
  return openAt(copy, options)
}

async function compareAll(db: TestEngine, oracle: MemoryDatabase, statements: readonly string[]): Promise<void> {
  for (const text of statements) await askBoth(db, oracle, text)
}

async function askBoth(db: TestEngine, oracle: MemoryDatabase, text: string): Promise<void> {
  const options = { database: 'db', onPlan: ({ kind }: PlannedRead) => takenWays.add(kind) }
  expect(roundFloats(await encodeEvents(db.engine.query(requestOf(text, options)))), text).toBe(
    roundFloats(await ask(oracle, text, options)),
  )
}
