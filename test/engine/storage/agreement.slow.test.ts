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

const STATEMENTS = [
  'SELECT * FROM m',
  'SELECT f, i FROM m WHERE time >= 10 AND time < 40',
  'SELECT f FROM m WHERE f > 5 AND b = true',
  'SELECT s, i FROM m WHERE s =~ /^x/ OR i != 3',
  "SELECT i FROM m WHERE host = 'h3' OR i > 7",
  'SELECT f FROM m WHERE f / 2 > i',
  'SELECT * FROM m GROUP BY host ORDER BY time DESC LIMIT 1',
  'SELECT f FROM m GROUP BY host LIMIT 2 OFFSET 1',
  'SELECT i FROM m ORDER BY time DESC LIMIT 7',
  'SELECT f FROM m WHERE i > 2 LIMIT 99999999999999999999',
  'SELECT i::float / i, i, i::float FROM m',
  'SELECT count(f), sum(i), mean(i), min(f), max(i), spread(f) FROM m',
  'SELECT sum(w), mean(w), min(w), max(w), first(w), last(f), count(w) FROM m WHERE time >= 3 AND time < 60 GROUP BY time(9ns), dc',
  'SELECT count(*) FROM m GROUP BY host',
  'SELECT sum(i), count(s), count(b) FROM m WHERE time >= 0 AND time < 60 GROUP BY time(10ns), dc',
  'SELECT mean(f), max(f), min(i) FROM m WHERE time >= 5 AND time < 55 GROUP BY time(7ns,3ns), host fill(none)',
  'SELECT first(f), last(i) FROM m WHERE time >= 0 AND time < 60 GROUP BY time(20ns), host',
  'SELECT stddev(f) FROM m WHERE time >= 0 AND time < 60 GROUP BY time(15ns)',
  'SELECT max(i) FROM m GROUP BY dc',
  'SELECT top(i, 3), s FROM m GROUP BY dc',
  'SELECT bottom(f, host, 2) FROM m ORDER BY time DESC',
  'SELECT median(f), percentile(i, 90) FROM m GROUP BY dc',
  "SELECT mean(i) FROM m WHERE dc = 'd1' AND i > 2 GROUP BY host",
]

/** Every function that storage may compute, in every kind of group. */
const PUSHABLE = [
  'SELECT min(f) FROM m',
  'SELECT max(i) FROM m',
  'SELECT min(b) FROM m GROUP BY dc',
  'SELECT max(b), min(b) FROM m WHERE time >= 0 AND time < 60 GROUP BY time(9ns)',
  'SELECT max(i), min(i) FROM m GROUP BY host',
  'SELECT first(i) FROM m',
  'SELECT last(i) FROM m GROUP BY dc',
  'SELECT first(b) FROM m GROUP BY dc',
  'SELECT last(b), first(b), first(f), last(f) FROM m GROUP BY dc',
  'SELECT first(i), last(f) FROM m WHERE time >= 0 AND time < 60 GROUP BY time(7ns)',
  'SELECT first(s), last(s) FROM m GROUP BY host',
  'SELECT last(i), s, host FROM m GROUP BY dc',
  'SELECT first(s), f FROM m GROUP BY host ORDER BY time DESC',
  'SELECT last(b), i, host FROM m WHERE f > 0',
  'SELECT max(i), s, host FROM m GROUP BY dc',
  'SELECT min(f), * FROM m WHERE time >= 7 AND time < 50 ORDER BY time DESC',
  'SELECT max(w), i FROM m GROUP BY host',
  'SELECT median(i) FROM m WHERE time >= 0 AND time < 60 GROUP BY time(11ns), dc',
  'SELECT median(f) FROM m GROUP BY host',
  'SELECT percentile(i, 37.5) FROM m WHERE i > 2 GROUP BY dc',
  'SELECT percentile(f, 0.5), percentile(f, 100), percentile(f, 101) FROM m GROUP BY host',
  'SELECT percentile(f, 80) FROM m',
  'SELECT percentile(i, 50) FROM m ORDER BY time DESC',
  'SELECT percentile(f, 33), count(f) FROM m WHERE time >= 0 AND time < 60 GROUP BY time(13ns)',
  'SELECT count(distinct(i)), count(distinct(s)), count(distinct(b)) FROM m GROUP BY dc',
  'SELECT count(distinct(i)) FROM m WHERE time >= 0 AND time < 60 GROUP BY time(8ns) fill(0)',
  'SELECT mode(b) FROM m GROUP BY host',
  'SELECT mode(i), mode(s) FROM m GROUP BY dc',
  'SELECT derivative(max(f), 1ns) FROM m WHERE time >= 20 AND time < 60 GROUP BY time(5ns), dc',
  'SELECT sum(max), min(median) FROM (SELECT max(f), median(i) FROM m GROUP BY host)',
  'SELECT max(last) FROM (SELECT last(i) FROM m GROUP BY dc)',
  'SELECT mean(p) FROM (SELECT percentile(f, 60) AS p FROM m WHERE time >= 0 AND time < 60 GROUP BY time(6ns), host)',
]

const LISTS = [
  'SHOW SERIES',
  'SHOW MEASUREMENTS',
  'SHOW FIELD KEYS',
  'SHOW TAG KEYS',
  'SHOW TAG VALUES WITH KEY = host',
  'SHOW SERIES WHERE time > 20',
]

/** More of them: `HYPERBYTE_SEED=100 HYPERBYTE_SEEDS=20`. */
const DELETE_SEEDS = Array.from(
  { length: Number(process.env.HYPERBYTE_SEEDS ?? 1) },
  (_, i) => Number(process.env.HYPERBYTE_SEED ?? 11) + i,
)

/** A few seconds each on a quiet machine. */
const TIMEOUT_MS = 90_000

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
    test(`answers by ${way} are the oracle's, seed ${seed}`, { timeout: TIMEOUT_MS }, async () => {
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

test("the first and last rows are the oracle's when files follow each other in time", {
  timeout: TIMEOUT_MS,
}, async () => {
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

test("series that live for a short time give the oracle's answers", { timeout: TIMEOUT_MS }, async () => {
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
    test(`after deletes the answers by ${way} are the oracle's, seed ${seed}`, { timeout: TIMEOUT_MS }, async () => {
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

/** Some reach no point, some all of them. */
function randomDeletion(random: () => number, seriesCount: number): string {
  const pick = (count: number): number => Math.floor(random() * count)
  const tags = [
    `host = 'h${pick(seriesCount)}'`,
    `host =~ /h[${pick(10)}${pick(10)}]/`,
    `dc != 'd${pick(3)}'`,
    `dc = 'd${pick(3)}'`,
  ][pick(4)]
  const startNs = pick(60)
  const time = [`time >= ${startNs} AND time < ${startNs + pick(15)}`, `time < ${pick(30)}`, `time = ${startNs}`][
    pick(3)
  ]
  const where = [` WHERE ${tags} AND ${time}`, ` WHERE ${time}`, ` WHERE ${tags}`][Math.min(2, pick(5))]
  if (random() < 0.04) return ['DELETE FROM m', 'DROP SERIES FROM /m/', 'DROP MEASUREMENT m'][pick(3)]
  if (random() < 0.2) return `DROP SERIES FROM m WHERE ${tags}`
  return `DELETE FROM m${where}`
}

/** Sums in another order differ in the last digits. */
function roundFloats(json: string): string {
  return json.replace(/\d+\.\d{8,}(e-?\d+)?/g, (text) => String(Number(Number(text).toPrecision(12))))
}

/** Of any size: files are read with as few bytes a value as their integers need. */
function randomInteger(random: () => number): bigint {
  const limit = 2n ** BigInt(Math.floor(random() * 64))
  return [limit - 1n, -limit, BigInt(Math.floor(random() * 10))][Math.floor(random() * 3)]
}

/** Times begin at `startNs`. */
function randomLines(random: () => number, seriesCount: number, startNs = 0): string {
  const lines: string[] = []
  for (let i = 0; i < 60; i++) {
    const host = Math.floor(random() * seriesCount)
    const fields = [
      `f=${(random() * 10).toFixed(3)}`,
      `i=${Math.floor(random() * 10)}i`,
      `s="${'xyz'[Math.floor(random() * 3)]}"`,
      `b=${random() < 0.5}`,
      `w=${randomInteger(random)}i`,
    ].filter(() => random() < 0.7)
    if (fields.length === 0) fields.push('i=1i')
    lines.push(`m,host=h${host},dc=d${host % 3} ${fields.join(',')} ${startNs + Math.floor(random() * 60)}`)
  }
  return lines.join('\n')
}

/** Mulberry32. */
function seededRandom(seed: number): () => number {
  let state = seed
  return () => {
    state = (state + 0x6d2b79f5) | 0
    let t = Math.imul(state ^ (state >>> 15), 1 | state)
    t = (t + Math.imul(t ^ (t >>> 7), 61 | t)) ^ t
    return ((t ^ (t >>> 14)) >>> 0) / 4294967296
  }
}
