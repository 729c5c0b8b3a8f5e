/**
 * A cluster of an older version gets a new one, one node after the other, while all nodes take writes. `npm run test:release -- upgrade` builds the
 * releases for it, and names them in HYPERBYTE_RELEASED_BINS. Otherwise this build speaks the first release's protocol.
 */

import { mkdtemp, readdir, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { beforeAll, expect, onTestFinished, test } from 'vitest'
import { BIN, requireBuild } from '../support/built-bin.js'
import { SECRET_HASH } from '../support/influxdb-hashes.js'
import { pollUntil } from '../support/poll-until.js'
import { runHere } from '../support/run-here.js'
import { TestCluster, WRITER_REST_MS } from './test-cluster.js'

const NODES = [1, 2, 3]
const [RELEASED_BIN, ...BINS_WITH_VIEWS] = process.env['HYPERBYTE_RELEASED_BINS']?.split(path.delimiter) ?? []
const SPEAK_OLDER = { NODE_OPTIONS: `--import=${new URL('../support/speak-older.mjs', import.meta.url)}` }
const OLDER = { bin: RELEASED_BIN ?? BIN, environment: RELEASED_BIN === undefined ? SPEAK_OLDER : {} }
const NEWER = { environment: { HYPERBYTE_POSTGRES_BIND_ADDRESS: '127.0.0.1:0' } }
const SHARED = { environment: { ...NEWER.environment, HYPERBYTE_DATA_LAYOUT: 'shared' } }
const ROLLUP = 'CREATE ROLLUP ON db EVERY 1h DURATION INF'
const KEEP_SINCE_1965 = `ALTER RETENTION POLICY autogen ON db DURATION ${Math.round((Date.now() - Date.parse('1965-01-01')) / 86_400_000)}d`
const PRIOR_QUERY =
  'CREATE CONTINUOUS QUERY held ON db BEGIN SELECT last(v) INTO held FROM m GROUP BY time(1h) fill(prior) END'

beforeAll(requireBuild)

/** Writes the points 1, 2, … through each node until `stop`, which returns how many there are. */
function writeThroughAll(cluster: TestCluster): { stop(): Promise<number> } {
  let isOver = false
  const writing = NODES.map(async (node) => {
    let count = 0
    for (; !isOver; count++) {
      let answer = ''
      await pollUntil(
        async () => {
          // The node may be down.
          answer = await cluster.write(node, `m,node=${node} v=1 ${count + 1}`).catch(() => 'no answer')
          // Clients throw points away that are refused with 4xx.
          expect(answer).toMatch(/^204|^5|^no answer/)
          return answer === '204'
        },
        () => `node ${node} takes a write: ${answer}`,
      )
      await sleep(WRITER_REST_MS)
    }
    return count
  })
  return {
    stop: async () => {
      isOver = true
      return (await Promise.all(writing)).reduce((sum, count) => sum + count, 0)
    },
  }
}

/** The nodes may just elect a leader. */
async function change(cluster: TestCluster, node: number, text: string): Promise<void> {
  let fault = ''
  await pollUntil(
    async () => {
      fault = await cluster.ask(node, text).then(() => '', String)
      return fault === ''
    },
    () => `node ${node} makes a change: ${fault}`,
  )
}

async function expectChangesThroughAll(cluster: TestCluster, step: string): Promise<void> {
  for (const node of NODES) {
    const name = `${step}_${node}`
    await change(cluster, node, `CREATE RETENTION POLICY ${name} ON db DURATION 0s REPLICATION 1`)
    await change(cluster, node, `CREATE USER ${name} WITH PASSWORD 'secret'`)
    await cluster.writeSurely((node % 3) + 1, `${name} v=1 1\n${name} v=2 2`)
    await change(cluster, node, `DELETE FROM ${name} WHERE time = 1`)
    for (const each of NODES) {
      let answer: unknown
      await pollUntil(
        async () => {
          answer = await cluster.ask(each, `SELECT v FROM ${name}`)
          return JSON.stringify(answer) === '[["1970-01-01T00:00:00.000000002Z",2]]'
        },
        () => `node ${each} has what node ${node} left of ${name}: ${JSON.stringify(answer)}`,
      )
    }
  }
}

async function restart(cluster: TestCluster, node: number, version: Partial<typeof OLDER>): Promise<void> {
  await cluster.stop(node, 'SIGTERM')
  await cluster.startNode(node, version)
  await cluster.waitForReady(node)
}

/** The cluster must have run `expectChangesThroughAll`, which leaves small measurements. */
async function switchLayout(cluster: TestCluster, nodes: readonly number[]): Promise<void> {
  for (const node of nodes) {
    const folder = path.join(cluster.directoryOf(node), 'data', 'db')
    expect(await readdir(folder)).toContain('autogen')
    await restart(cluster, node, SHARED)
    const { exit, stderr } = await runHere(['debug', 'compact', '--host', cluster.urlOf(node), '--yes', '--wait'])
    expect(exit, stderr).toBe(0)
    expect(await readdir(folder)).not.toContain('autogen')
    expect(await readdir(path.join(folder, 'autogen.shared'))).toContain('shared.files')
  }
}

test('nodes are upgraded one after the other, no write is lost, and what is new works after the last one', async () => {
  const folder = await mkdtemp(path.join(tmpdir(), 'hyperbyte-upgrade-'))
  onTestFinished(() => rm(folder, { recursive: true, force: true }))
  const backup = (node: number) =>
    runHere(['backup', '--repo', path.join(folder, 'repo'), '--host', cluster.urlOf(node)])
  const upgrade = (node: number, version: Partial<typeof OLDER> = NEWER) => restart(cluster, node, version)
  const cluster = await TestCluster.start(OLDER.environment, undefined, OLDER)
  await cluster.ask(1, 'CREATE DATABASE db')
  const writers = writeThroughAll(cluster)
  // The layout waits for the last node too.
  await upgrade(2, SHARED)
  await expectChangesThroughAll(cluster, 'first')
  const mixed = await backup(2)
  expect(mixed.exit, mixed.stderr).toBe(0)
  // As long as one node is left, the others can go back.
  await upgrade(2, OLDER)
  await upgrade(1)
  await upgrade(2)
  await expectChangesThroughAll(cluster, 'second')
  const view = 'CREATE MATERIALIZED VIEW counts ON db AS SELECT count(v) FROM m GROUP BY time(1d)'
  await expect(cluster.ask(2, view)).rejects.toThrow('finish the upgrade first')
  const user = `CREATE USER ann WITH PASSWORD HASH '${SECRET_HASH}'`
  await expect(cluster.ask(2, user)).rejects.toThrow('finish the upgrade first')
  await expect(cluster.ask(2, ROLLUP)).rejects.toThrow(/rollups need .* finish the upgrade first/)
  await expect(cluster.ask(2, PRIOR_QUERY)).rejects.toThrow(/fill\(prior\) needs .* finish the upgrade first/)
  await upgrade(3)
  await expectChangesThroughAll(cluster, 'third')
  await pollUntil(
    async () => {
      await cluster.writeSurely(3, `new f${Date.now()}=1 1`)
      return (await runHere(['debug', 'raft', '--host', cluster.urlOf(3), '--log', '20'])).stdout.includes(
        'claim-types',
      )
    },
    () => 'the nodes claim the types of new fields',
  )
  await cluster.ask(3, user)
  // The password is checked against the hash.
  await cluster.ask(1, "CREATE USER ann WITH PASSWORD 'secret'")
  await expect(cluster.ask(2, "CREATE USER ann WITH PASSWORD 'other'")).rejects.toThrow('user already exists')
  const { exit, stderr } = await backup(3)
  expect(exit, stderr).toBe(0)
  await switchLayout(cluster, [2])
  const count = await writers.stop()
  for (const node of NODES) await cluster.waitForCount(node, count)

  await cluster.stop(1, 'SIGTERM')
  if (RELEASED_BIN === undefined) {
    await cluster.startNode(1, OLDER)
    await pollUntil(
      async () => /start this node with the version that they have|run the same version/.test(cluster.logOf(1)),
      () => `the older version is told what to do: ${cluster.logOf(1)}`,
    )
    expect(await cluster.readinessOf(1)).toBe(503)
  } else {
    // The WAL has stayed in segments.
    await expect(cluster.startNode(1, OLDER)).rejects.toThrow('reads formats up to 2')
  }
  for (const text of [view, ROLLUP, PRIOR_QUERY]) await expect.poll(() => cluster.ask(3, text)).toBeUndefined()
}, 900_000)

/** The nodes may just elect a leader. */
async function expectEverywhere(cluster: TestCluster, text: string, rows: unknown): Promise<void> {
  for (const node of NODES) {
    await expect
      .poll(() => cluster.ask(node, text).catch(String), { message: `node ${node}`, interval: 200 })
      .toEqual(rows)
  }
}

test.for(BINS_WITH_VIEWS)(
  'a view follows writes and deletes, and keeps its frozen buckets, during an upgrade from %s',
  { timeout: 900_000 },
  async (bin) => {
    const older = { bin }
    const cluster = await TestCluster.start({}, undefined, older)
    await cluster.ask(1, 'CREATE DATABASE db; CREATE RETENTION POLICY years ON db DURATION INF REPLICATION 1')
    await change(
      cluster,
      1,
      'CREATE MATERIALIZED VIEW sums ON db INTO years AS SELECT sum(v) FROM /.*/ GROUP BY time(1d) KEEP NAMES',
    )
    const frozen = [['1960-01-01T00:00:00Z', 7]]
    await cluster.writeSurely(1, `old v=7 ${Date.parse('1960-01-01')}000000`)
    await expectEverywhere(cluster, 'SELECT v FROM years.old', frozen)
    await change(cluster, 1, KEEP_SINCE_1965)
    await expectEverywhere(cluster, 'SHOW FIELD KEYS FROM autogen.old', undefined)
    const writers = writeThroughAll(cluster)
    // The second step goes back.
    const steps = [
      [2, NEWER],
      [2, older],
      [1, NEWER],
      [2, NEWER],
      [3, NEWER],
    ] as const
    for (const [step, [node, version]] of steps.entries()) {
      // The view has these changes still before it when the node stops.
      await cluster.writeSurely(node, `late v=1 ${2 * step}\nlate v=100 ${2 * step + 1}`)
      await change(cluster, node, `DELETE FROM late WHERE time = ${2 * step + 1}`)
      await restart(cluster, node, version)
      await expectEverywhere(cluster, 'SELECT v FROM years.late', [['1970-01-01T00:00:00Z', step + 1]])
      await expectEverywhere(cluster, 'SELECT v FROM years.old', frozen)
    }
    await expectChangesThroughAll(cluster, 'upgraded')
    // From 0.5.0 on, a new directory is shared already.
    if (BINS_WITH_VIEWS.indexOf(bin) < 2) await switchLayout(cluster, NODES)
    const count = await writers.stop()
    for (const node of NODES) await cluster.waitForCount(node, count)
    await expectEverywhere(cluster, 'SELECT v FROM years.m', [['1970-01-01T00:00:00Z', count]])
    await expectEverywhere(cluster, 'SELECT v FROM years.old', frozen)
  },
)

test.for(BINS_WITH_VIEWS.slice(1, 2))(
  'a rollup goes on during an upgrade from %s, and its new forms and repairs wait for the last node',
  { timeout: 900_000 },
  async (bin) => {
    const older = { bin }
    const cluster = await TestCluster.start({}, undefined, older)
    const expectSum = (sum: number) =>
      expectEverywhere(cluster, 'SELECT sum(sum_v) FROM autogen_1h.m', [['1970-01-01T00:00:00Z', sum]])
    await cluster.ask(1, 'CREATE DATABASE db')
    await change(cluster, 1, ROLLUP)
    await cluster.writeSurely(1, `m v=100 ${Date.parse('1960-01-01')}000000\nm v=1 0\nm v=3 1000000000`)
    await change(cluster, 1, KEEP_SINCE_1965)
    await expectEverywhere(cluster, 'SELECT v FROM m WHERE time < 0', undefined)
    await change(cluster, 1, 'REPAIR m SET v = 5 WHERE time > 0')
    await expectSum(106)
    const double = 'REPAIR m SET v = v * 2 WITH ROLLUPS'
    for (const node of [1, 2]) {
      await restart(cluster, node, NEWER)
      // The older node still starts a repair, and the others take part in it.
      await change(cluster, 3, `REPAIR m SET v = ${5 + node} WHERE time > 0`)
      await expectSum(106 + node)
      for (const text of [
        double,
        'REPAIR m SET v = 9',
        'REPAIR m SET time = time + 1h',
        'UNDO REPAIR 1',
        'STOP REPAIR 1',
        `${ROLLUP} ON CONFLICT ADD`,
      ]) {
        await expect(cluster.ask(node, text), text).rejects.toThrow('finish the upgrade first')
      }
    }
    await restart(cluster, 2, older)
    await expectEverywhere(cluster, 'SELECT area_v FROM autogen_1h.m', undefined)
    for (const node of [2, 3]) await restart(cluster, node, NEWER)
    await expectEverywhere(cluster, 'SELECT area_v FROM autogen_1h.m', [['1970-01-01T00:00:00Z', 4]])
    const [[id]] = await cluster.ask(3, double)
    await expectSum(216)
    await cluster.ask(2, `UNDO REPAIR ${id}`)
    await expectSum(108)
    await cluster.ask(1, 'SELECT *::field INTO db.autogen.:MEASUREMENT FROM _repairs."1"./.*/ GROUP BY *')
    await expectSum(104)
  },
)

test.for(BINS_WITH_VIEWS.slice(2, 3))(
  'a repair of overlapping buckets waits for the last node of %s',
  { timeout: 900_000 },
  async (bin) => {
    const cluster = await TestCluster.start({}, undefined, { bin })
    const expectSum = (sum: number) =>
      expectEverywhere(cluster, 'SELECT sum(v) FROM m', [['1970-01-01T00:00:00Z', sum]])
    const old = `${Date.parse('1960-01-01')}000000`
    await cluster.ask(1, 'CREATE DATABASE db')
    await change(cluster, 1, ROLLUP)
    await cluster.writeSurely(1, `m,h=a v=10 ${old}\nm,h=b v=20 ${old}\nm,h=c v=850 0\nm,h=d v=900 0`)
    await change(cluster, 1, KEEP_SINCE_1965)
    await expectEverywhere(cluster, 'SELECT v FROM m WHERE time < 0', undefined)
    await change(cluster, 1, 'REPAIR m DELETE WHERE v > 300')
    const join = "REPAIR m SET h = 'a' WHERE h = 'b' ON CONFLICT KEEP WITH ROLLUPS"
    await restart(cluster, 1, NEWER)
    await expect(cluster.ask(1, join)).rejects.toThrow('finish the upgrade first')
    for (const node of [2, 3]) await restart(cluster, node, NEWER)
    await expect.poll(() => cluster.ask(1, join)).toHaveLength(1)
    await expectSum(10)
    await change(cluster, 2, "DROP SERIES WHERE h = 'c'")
    await cluster.ask(3, 'UNDO REPAIR 1')
    await expectSum(910)
  },
)

test.for(RELEASED_BIN === undefined ? [] : [RELEASED_BIN, ...BINS_WITH_VIEWS])(
  'a node that goes back to %s reads and merges files with small pages',
  async (bin) => {
    const older = { bin }
    const cluster = await TestCluster.start({}, undefined, older)
    await cluster.ask(1, 'CREATE DATABASE db')
    await restart(cluster, 2, NEWER)
    const line = (_: unknown, i: number) =>
      `m,h=${i % 2} v=${Math.sqrt(i)},d=${i % 9},ok=${i % 3 === 0},s="s${i % 5}"${i % 3 ? '' : `,n=${i * i}i,u="u${i}"`} ${i}`
    await cluster.writeSurely(2, Array.from({ length: 30_000 }, line).join('\n'))
    const read = async () =>
      JSON.stringify([
        await cluster.ask(2, "SELECT * FROM m WHERE h = '1'"),
        await cluster.ask(2, 'SELECT sum(n) FROM m'),
      ])
    const expected = await read()
    for (const _writer of ['this version', 'the release']) {
      await cluster.writeSurely(2, line(null, 1))
      expect(await runHere(['debug', 'compact', '--host', cluster.urlOf(2), '--yes', '--wait'])).toMatchObject({
        exit: 0,
      })
      await restart(cluster, 2, older)
      expect((await read()) === expected).toBe(true)
    }
  },
)
