/** What clients get from a real node that is behind. The simulator's scripts of the same name have the rest. */

import { afterAll, beforeAll, expect, test } from 'vitest'
import { requireBuild, runBin } from '../support/built-bin.ts'
import { repetitions } from '../support/repetitions.ts'
import { TestCluster } from './test-cluster.ts'

const NODES = [1, 2, 3]

let cluster: TestCluster
let end = async (): Promise<void> => {}
let admin = ''

beforeAll(async () => {
  requireBuild()
  const environment = { HYPERBYTE_HTTP_AUTH_ENABLED: 'true' }
  const onEnd = (stop: () => Promise<void>): void => {
    end = stop
  }
  cluster = await TestCluster.start(environment, undefined, { hasLinks: true, onEnd, isLocked: true })
})

afterAll(() => end())

function post(node: number, path: string, user: string, body: string | URLSearchParams): Promise<Response> {
  const headers: Record<string, string> = user === '' ? {} : { authorization: `Token ${user}:secret` }
  return fetch(`${cluster.urlOf(node)}${path}`, { method: 'POST', headers, body })
}

async function textOf(answer: Promise<Response>): Promise<string> {
  const response = await answer
  return `${response.status} ${await response.text()}`.trim()
}

function query(node: number, user: string, q: string, consistency = ''): Promise<Response> {
  return post(node, '/query', user, new URLSearchParams({ db: 'db', epoch: 'ns', q, consistency }))
}

function write(node: number, user: string, line: string, search = ''): Promise<string> {
  return textOf(post(node, `/write?db=db&${search}`, user, line))
}

async function change(q: string): Promise<void> {
  await expect.poll(() => textOf(query(1, admin, q))).not.toMatch('error')
}

function run(node: number, ...args: string[]) {
  const environment = { HYPERBYTE_USERNAME: admin, HYPERBYTE_PASSWORD: 'secret' }
  return runBin([...args, '--host', cluster.urlOf(node)], { environment })
}

async function heal(): Promise<void> {
  cluster.links.heal()
  for (const node of NODES) await cluster.waitForReady(node)
}

test('of three requests for a first admin through three nodes at once, one succeeds', async () => {
  const create = (node: number) =>
    textOf(query(node, '', `CREATE USER a${node} WITH PASSWORD 'secret' WITH ALL PRIVILEGES`))
  const answers = await Promise.all(NODES.map(create))
  const winners = NODES.filter((_, i) => !answers[i].includes('error'))
  expect(winners, answers.join('\n')).toHaveLength(1)
  admin = `a${winners[0]}`
  expect((await textOf(query(1, admin, 'SHOW USERS', 'quorum'))).match(/"a\d"/g)).toEqual([`"${admin}"`])
})

test('a query sees each write that another node has just acknowledged', async () => {
  await change('CREATE DATABASE db')
  for (let i = 1; i <= repetitions({ short: 30, long: 100 }); i++) {
    expect(await write((i % 3) + 1, admin, `m v=${i} ${i}`)).toBe('204')
    expect(await textOf(query(((i + 1) % 3) + 1, admin, 'SELECT count(v) FROM m'))).toMatch(`[[0,${i}]]`)
  }
  expect(await textOf(query(1, admin, 'SELECT v FROM m', 'qourum'))).toMatch(/^400 .*use one, quorum or all/)
})

test('a node that is cut off refuses nothing for good, copies nothing, and stops accepting logins', async () => {
  await change("CREATE USER bob WITH PASSWORD 'secret'; CREATE USER eve WITH PASSWORD 'secret'; GRANT ALL ON db TO eve")
  await expect.poll(() => write(3, 'eve', 'm v=0 0')).toBe('204')
  expect(await write(3, 'bob', 'm v=0 0')).toMatch(/^403/)
  expect((await query(3, 'eve', 'SELECT v FROM m')).headers.has('x-hyperbyte-stale-seconds')).toBe(false)
  cluster.links.cut((from, to) => from === 3 || to === 3)
  const changing = change(
    'GRANT ALL ON db TO bob; DROP USER eve; CREATE RETENTION POLICY new ON db DURATION 0s REPLICATION 1',
  )
  const [exported, ...answers] = await Promise.all([
    run(3, 'export', '-d', 'db'),
    write(3, 'bob', 'm v=1 1', 'consistency=one'),
    write(3, admin, 'm v=1 1', 'consistency=one&rp=new'),
    write(3, admin, 'm v="text" 1', 'consistency=one'),
    textOf(query(3, 'bob', 'SELECT v FROM m')),
    textOf(query(3, admin, 'SELECT v FROM m')),
  ])
  for (const answer of answers) expect(answer).toMatch(/^503 .* needs 2 of 3 nodes/)
  expect(answers.join()).not.toMatch('retention policy not found')
  expect([exported.exit, exported.stdout]).toEqual([10, ''])
  await changing
  await expect.poll(() => textOf(query(3, 'eve', 'SELECT v FROM m', 'one'))).toMatch(/^503 .* needs 2 of 3 nodes/)
  await expect.poll(() => cluster.readinessOf(3, '?queries')).toBe(503)
  // After a restart, it cannot know how long it was away.
  await cluster.stop(3, 'SIGTERM')
  await cluster.startNode(3)
  const alone = [textOf(query(3, 'eve', 'SELECT v FROM m', 'one')), write(3, 'eve', 'm v=0 0', 'consistency=one')]
  for (const answer of await Promise.all(alone)) expect(answer).toMatch(/^503/)
  expect((await fetch(`${cluster.urlOf(3)}/metrics?u=${admin}&p=secret`)).status).toBe(200)
  expect(await write(1, admin, 'm v=1 1', 'consistency=all')).toMatch(/^503 .*consistency quorum/)
  await heal()
  expect(await write(3, 'bob', 'm v=1 1', 'rp=new')).toBe('204')
  expect(await textOf(query(3, 'eve', 'SELECT v FROM m'))).toMatch(/^401/)
})

test('when the port of a node is closed, each node tells who cannot reach whom, and the others stay ready', async () => {
  const name = RegExp.escape(await cluster.nameOf(3, { authorization: `Token ${admin}:secret` }))
  cluster.links.cut((_, to) => to === 3)
  const text = new RegExp(`nodes \\S+, \\S+ cannot reach node ${name} at 127.0.0.1:\\d+, although it runs`)
  await expect.poll(async () => (await run(1, 'cluster', 'status')).stdout).toMatch(text)
  for (const node of [1, 3]) {
    const { stdout } = await run(node, 'debug', 'status')
    expect(stdout).toMatch(text)
    expect(stdout).not.toMatch(/start it again|s behind node/)
  }
  expect(await Promise.all(NODES.map((node) => cluster.readinessOf(node)))).toEqual([200, 200, 503])
})
