/**
 * Random late writes, deletes, expiry and crashes under three views. After each round, each view must equal its SELECT over the source
 * on every node, and must have kept the buckets whose raw data has expired. HYPERBYTE_SEED=N tries another history.
 */

import { SeededRandom } from '../../bench/seeded-random.js'

/** Servers with the database `db`. The first node is 1. */
export interface ViewWorld {
  readonly nodeCount: number
  nowS(): number
  /** Returns rows as `TestEngine.ask` does. */
  ask(node: number, text: string): Promise<string[]>
  write(node: number, lines: string): Promise<void>
  /** Ends the node without warning, and starts it again. */
  crash(node: number): Promise<void>
  /** Lets some of the background work happen. */
  idle(random: SeededRandom): Promise<void>
  /** Lets all of it happen, until `complaint` returns null. */
  settle(complaint: () => Promise<string | null>): Promise<void>
}

const HOUR_S = 3600
const HISTORY_HOURS = 4000

/** Buckets of 90 minutes cross the bounds of shard groups. The last view reads the first. */
const VIEWS = [
  {
    create: 'sums ON db INTO years AS SELECT sum(v), count(w) FROM a GROUP BY time(90m), host',
    wanted: ['SELECT sum(v), count(w) FROM a', 'GROUP BY time(90m), host fill(none)'],
    stored: ['SELECT sum, count FROM years.sums', 'GROUP BY host'],
    frozenS: 5400,
  },
  {
    create: 'peaks ON db INTO years AS SELECT max(*) FROM /.*/ GROUP BY time(30m), * KEEP NAMES',
    wanted: ['SELECT max(v) AS v, max(w) AS w FROM a, b', 'GROUP BY time(30m), host, rack fill(none)'],
    stored: ['SELECT v, w FROM years.a, years.b', 'GROUP BY host, rack'],
    frozenS: 1800,
  },
  {
    create: 'totals ON db INTO years AS SELECT sum(sum) FROM years.sums GROUP BY time(3h)',
    wanted: ['SELECT sum(sum) FROM years.sums', 'GROUP BY time(3h) fill(none)'],
    stored: ['SELECT sum FROM years.totals', ''],
    frozenS: null,
  },
] as const

/** Returns the number of rounds. */
export async function runViewModel(world: ViewWorld, isOver: (round: number) => boolean): Promise<number> {
  const random = new SeededRandom(Number(process.env['HYPERBYTE_SEED'] ?? 1))
  const anyNode = (): number => 1 + random.below(world.nodeCount)
  const nodes = Array.from({ length: world.nodeCount }, (_, i) => i + 1)
  /** Raw data before it has expired. */
  let floorS = (Math.floor(world.nowS() / HOUR_S) - HISTORY_HOURS) * HOUR_S
  const frozen: string[][] = VIEWS.map(() => [])
  const anyTimeS = (): number => floorS + HOUR_S + random.below(8 * HOUR_S)
  const anyLine = (): string => {
    const tags = `host=h${random.below(3)}${random.choice(['', ',rack=r1'])}`
    const fields = random.choice([['v'], ['w'], ['v', 'w']]).map((name) => `${name}=${random.below(1000)}i`)
    return `${random.choice(['a', 'b'])},${tags} ${fields.join(',')} ${anyTimeS()}000000000`
  }
  const write = () => world.write(anyNode(), Array.from({ length: 1 + random.below(20) }, anyLine).join('\n'))
  const anyDelete = (): string => {
    const [name, host, fromS] = [random.choice(['a', 'b']), `host = 'h${random.below(3)}'`, anyTimeS()]
    const span = `time >= ${fromS}s AND time < ${fromS + random.below(2 * HOUR_S)}s`
    return random.choice([
      `DELETE FROM ${name} WHERE ${span}`,
      `DELETE FROM autogen.${name} WHERE ${host} AND ${span}`,
      `DELETE WHERE rack = 'r1' AND ${span}`,
      `DELETE FROM /.*/ WHERE ${host} AND time < ${fromS}s`,
      `DROP SERIES FROM ${name} WHERE ${host}`,
      random.choice([`DELETE FROM ${name}`, `DROP MEASUREMENT ${name}`]),
    ])
  }
  const rowsOf = async (node: number, [select, rest]: readonly string[], condition: string): Promise<string[]> => {
    const rows = await world.ask(node, `${select} WHERE ${condition} ${rest}`)
    // A column without any value may be missing, and the measurements of a named view differ.
    return rows.map((row) => row.replace(/^(sums|totals|a(?= host=h\d \|)) /, '').replaceAll(/ \w+=null/g, '')).sort()
  }
  const firstLiveS = (frozenS: number | null): number => (frozenS === null ? 0 : Math.ceil(floorS / frozenS) * frozenS)
  const difference = async (): Promise<string | null> => {
    for (const node of nodes) {
      const states = await world.ask(node, 'SHOW MATERIALIZED VIEWS')
      if (!states.every((row) => /buckets_waiting=0 .* last_error=$/.test(row))) return states.join('\n')
      for (const [i, { create, wanted, stored, frozenS }] of VIEWS.entries()) {
        const live = `time >= ${firstLiveS(frozenS)}s`
        const expected = [...frozen[i], ...(await rowsOf(node, wanted, live))].sort()
        const found = await rowsOf(node, stored, 'time >= 0')
        if (found.join() === expected.join()) continue
        const only = (some: string[], others: string[]) => some.filter((row) => !others.includes(row)).join('\n')
        return `node ${node}, ${create}\nlacks:\n${only(expected, found)}\nhas:\n${only(found, expected)}`
      }
    }
    return null
  }
  /** The cut is in the middle of a shard group, so the passing of time drops no further one. */
  const keepFromFloor = (): Promise<string[]> => {
    const durationS = world.nowS() - floorS - HOUR_S / 2
    return world.ask(anyNode(), `ALTER RETENTION POLICY autogen ON db DURATION ${durationS}s SHARD DURATION 1h`)
  }
  const expire = async (): Promise<void> => {
    floorS += HOUR_S * (1 + random.below(2))
    // Only a shard group that existed can expire.
    await world.write(1, `other v=1i ${floorS - 1}000000000`)
    for (const [i, { stored, frozenS }] of VIEWS.entries()) {
      frozen[i] = await rowsOf(1, stored, `time < ${firstLiveS(frozenS)}s`)
    }
    await keepFromFloor()
    if (random.below(3) === 0) await world.crash(anyNode())
    await world.settle(async () => {
      const left = await Promise.all(nodes.map((node) => world.ask(node, `SELECT * FROM /.*/ WHERE time < ${floorS}s`)))
      return left.flat()[0] ?? null
    })
    if (random.below(3) === 0) await world.ask(anyNode(), 'ALTER RETENTION POLICY autogen ON db DURATION INF')
  }

  await keepFromFloor()
  await world.ask(1, 'CREATE RETENTION POLICY years ON db DURATION INF REPLICATION 1')
  await world.write(1, `other v=1i ${floorS + HOUR_S - 1}000000000`)
  await write()
  for (const { create } of VIEWS) await world.ask(anyNode(), `CREATE MATERIALIZED VIEW ${create}`)
  let round = 0
  for (; !isOver(round); round++) {
    const crashStep = random.below(8)
    for (let step = 0; step < 8; step++) {
      if (random.below(4) === 0) await world.ask(anyNode(), anyDelete())
      else await write()
      if (random.below(2) === 0) await world.idle(random)
      if (step === crashStep) await world.crash(anyNode())
    }
    await world.settle(difference)
    if (round % 2 === 0) await expire()
  }
  await world.settle(difference)
  return round
}
