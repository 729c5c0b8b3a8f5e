/** `influx backup` and `influx restore` in the image. */

import { once } from 'node:events'
import { readdirSync, statSync } from 'node:fs'
import { createServer, request } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { folderWith, tarOf, WEEK_NS } from '../operations/influx-files/make-influx-files.ts'
import { tsmFile } from '../operations/influx-files/shard/write-files.ts'
import { clientFor, expectMigrated } from '../operations/influx-files/version2/expect-migrated.ts'
import {
  backupOf,
  boltOf,
  catalogWith,
  HOME,
  idOf,
  metaOf,
  ORG,
  SCRIPT,
  SHED,
  TOKENS,
} from '../operations/influx-files/version2/make-version2.ts'
import { needs } from '../support/needs.ts'
import { INIT, openStack } from './open-stack.ts'

const STAMP = '20250101T000000Z'

async function openServer(init = INIT) {
  const image = openStack(init)
  const server = await image.serve()
  const client = clientFor(server.url, 'chosen-token')
  const post = async (route: string, body: object) =>
    (await client.send(`/api/v2/${route}`, JSON.stringify(body))).json()
  const get = async (route: string) => (await client.send(`/api/v2/${route}`)).json()
  const sums = (...names: string[]) => Promise.all(names.map((name) => client.sum(`bucket: "${name}"`)))
  return { ...image, server, client, post, get, sums }
}

/** Asks `admit` before each request, and refuses the request if that resolves with false. */
async function openProxy(url: string, admit: (line: string) => Promise<boolean>): Promise<string> {
  const proxy = createServer(async (req, res) => {
    if (!(await admit(`${req.method} ${req.url}`))) return void res.writeHead(400).end()
    const options = { method: req.method, headers: req.headers }
    req.pipe(
      request(url + req.url, options, (answer) => answer.pipe(res.writeHead(answer.statusCode!, answer.headers))),
    )
  }).listen(0, '127.0.0.1')
  onTestFinished(() => void proxy.close().closeAllConnections())
  await once(proxy, 'listening')
  return `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`
}

test('a bucket comes from its newest backup, under its own name or another one', async () => {
  const { cwd, client, server, post, get, sums, succeed, fail } = await openServer()
  await post('buckets', { name: 'Küche/°C' })
  await server.ask('CREATE RETENTION POLICY side ON home DURATION INF REPLICATION 1')
  await server.ask('CREATE CONTINUOUS QUERY c ON home BEGIN SELECT sum(v) INTO side.n FROM m GROUP BY time(52w) END')
  for (const name of ['home', 'home/side', 'Küche/°C']) await client.write(name, 'm v=1 1')
  await succeed('influx backup saved --compression none')
  for (const name of ['home', 'home/side']) await client.write(name, 'm v=2 2')
  await succeed('influx backup saved -b home; influx backup part -b home/side')
  for (const name of readdirSync(join(cwd, 'saved')))
    expect(statSync(join(cwd, 'saved', name)).mode & 0o777).toBe(0o600)
  await fail('influx restore saved', 1, 'already exists')
  await fail('influx restore part -b home', 1, 'not found')
  await fail('influx restore part --full', 1, 'needs a backup of all buckets')
  await fail('influx restore saved -t wrong-token', 1, '401 Unauthorized')
  await succeed('influx restore saved -b home --new-bucket copy; influx restore saved -b home/side --new-bucket side')
  expect(await sums('copy', 'side')).toEqual(['3', '1'])
  // The usual way to replace a bucket leaves it stored under the name of the copy.
  const [{ id }] = (await get('buckets?name=copy')).buckets
  await succeed(`influx bucket delete -n Küche/°C; influx bucket update -i ${id} -n kept; influx backup saved`)
  await succeed(
    `influx bucket update -i ${id} -n later; influx restore saved -b kept; influx restore saved -b Küche/°C`,
  )
  await succeed('influx bucket delete -n home/side; influx restore part')
  expect(await sums('kept', 'later', 'Küche/°C', 'home/side', 'home')).toEqual(['3', '3', '1', '3', '3'])
  // The buckets of one database now come from two backups.
  await client.write('home/side', 'm v=4 4')
  await succeed('influx backup saved -b home/side; influx restore saved --full')
  expect(await sums('kept', 'later', 'home/side', 'home')).toEqual(['3', 404, '7', '3'])
})

test('--full replaces everything, but only from an intact backup', async () => {
  const { client, server, post, get, sums, succeed, fail } = await openServer()
  await post('buckets', { name: 'shed' })
  await client.write('home', 'm v=1 1')
  const [{ id }] = (await get('buckets?name=home')).buckets
  const permissions = [{ action: 'read', resource: { type: 'buckets', id } }]
  const create = async () => {
    await post('tasks', { flux: SCRIPT })
    await post('telegrafs', { name: 'agent', config: '[agent]' })
    return clientFor(server.url, (await post('authorizations', { permissions })).token)
  }
  const kept = await create()
  const user = await post('users', { name: 'former' })
  const headers = { authorization: 'Token chosen-token' }
  await fetch(`${server.url}/api/v2/users/${user.id}`, { method: 'PATCH', headers, body: '{"status":"inactive"}' })
  const stateOf = async () => [
    (await get('tasks')).tasks.map(({ id, status }) => [id, status]),
    await get('telegrafs'),
    (await get('buckets')).buckets,
    (await get('users')).users.map(({ name, status }) => [name, status]),
    (await get('authorizations')).authorizations.map(({ id, user, permissions }) => [id, user, permissions]).sort(),
  ]
  const before = await stateOf()
  await succeed('influx backup saved; cp -r saved damaged; for f in damaged/*blob*; do echo x >> $f; done')
  const later = await create()
  await post('buckets', { name: 'later' })
  await post('users', { name: 'later' })
  await client.write('home', 'm v=2 2')
  await fail('influx restore damaged --full', 1, 'damaged')
  expect(await later.sum()).toBe('3')
  await succeed('influx restore saved --full')
  expect([await kept.sum(), await later.sum(), await sums('later')]).toEqual(['1', 401, [404]])
  expect(await stateOf()).toEqual(before)
  await succeed('influx restore --full saved/replaced-*')
  expect([await later.sum(), (await get('buckets?name=later')).buckets.length]).toEqual(['3', 1])
})

test('writers get 503 from a stopped --full until its repetition has brought back their bucket and token', async () => {
  const { server, post, get, succeed, fail } = await openServer()
  const { id } = await post('buckets', { name: 'Küche/°C' })
  const login = await post('authorizations', { permissions: [{ action: 'write', resource: { type: 'buckets', id } }] })
  await succeed(`influx backup saved; influx auth delete -i ${login.id}; mkdir saved/replaced-20200101T000000Z`)
  const write = (token = login.token) => clientFor(server.url, token).write('Küche/°C', 'm v=1 1')
  const cut = await openProxy(server.url, async () => (await get('buckets')).buckets.some((each) => each.id === id))
  await fail(`influx restore saved --full --host ${cut}`, 1, 'run the same command again')
  const statuses = new Set<number>()
  const watched = await openProxy(server.url, async () => {
    statuses.add(await write()).add(await write('chosen-token'))
    return true
  })
  await succeed(`influx restore saved --full --host ${watched}; test ! -e saved/replaced-20200101T000000Z`)
  expect([statuses, await write(), await write('wrong-token')]).toEqual([new Set([503, 204]), 204, 401])
})

test('--full makes writers wait, keeps the logins for 1.x, and can be repeated after its own login has ended', async () => {
  const { cwd, client, server, post, get, sums, succeed } = await openServer()
  const [{ id }] = (await get('buckets?name=home')).buckets
  const { id: gone } = await post('buckets', { name: 'gone' })
  await succeed(`influx v1 dbrp create --bucket-id ${id} --db old --rp week --default
influx v1 auth create --username panel --password panel-password -d Küche --write-bucket ${id}
influx v1 auth create --username idle --password idle-password -d unused --read-bucket ${gone}
influx bucket delete -n gone; influx backup saved`)
  const permissions = [{ action: 'write', resource: { type: 'buckets', id } }]
  const writer = clientFor(server.url, (await post('authorizations', { permissions })).token)
  await succeed('influx backup saved')
  const statuses: number[] = []
  const watched = await openProxy(server.url, async () => {
    const body = `m v=1 ${statuses.length}`
    const old = await fetch(`${server.url}/write?db=old&u=panel&p=panel-password`, { method: 'POST', body })
    statuses.push(old.status, await writer.write('home', `m v=1 ${statuses.length + 1}`))
    return true
  })
  await succeed(`influx restore saved --full --host ${watched}`)
  expect(new Set(statuses)).toEqual(new Set([204, 503]))
  expect(await sums('home')).toEqual([String(statuses.length - 1 - statuses.lastIndexOf(503))])

  const other = await openServer()
  const cut = await openProxy(other.server.url, async () => (await other.client.sum()) !== 401)
  await other.fail(`influx restore ${cwd}/saved --full --host ${cut}`, 1, 'run the same command again')
  expect(await other.client.sum()).toBe(401)
  await other.succeed(`influx restore ${cwd}/saved --full`)
  const loginsOf = async ({ send }: typeof client) => {
    const read = async (path: string) => (await send(path)).json()
    return [
      (await read('/private/legacy/authorizations')).authorizations.map((each) => [
        each.token,
        each.description,
        each.permissions,
      ]),
      (await read('/api/v2/users')).users.map(({ name }) => name),
      (await read('/api/v1/tokens')).tokens.map(({ name }) => name).sort(),
    ]
  }
  const logins = await loginsOf(client)
  expect(logins.slice(0, 2)).toEqual([
    [
      ['panel', 'Küche', [expect.anything()]],
      ['idle', 'unused', []],
    ],
    ['ada'],
  ])
  expect(await loginsOf(other.client)).toEqual(logins)
})

needs('user namespaces').test('--full drops nothing without room to unpack', async () => {
  const { client, sums, succeed, fail } = await openServer()
  await client.write('home', Array.from({ length: 5000 }, (_, at) => `m v=1 ${at}`).join('\n'))
  await succeed('influx backup saved; mkdir small')
  const script = 'mount -t tmpfs -o size=16k none small && TMPDIR=$PWD/small influx restore saved --full'
  await fail(`unshare -rm sh -c '${script}'`, 1, 'more room in TMPDIR')
  expect(await sums('home')).toEqual(['5000'])
})

test('backups of InfluxDB 2 are read, also beside ours', async () => {
  const { cwd, client, server, sums, succeed, fail, run } = await openServer({ ...INIT, BUCKET: 'first' })
  const files = await backupOf(STAMP)
  folderWith(files, join(cwd, 'saved'))
  folderWith({ ...files, [`${STAMP}.1.tar.gz`]: files[`${STAMP}.1.tar.gz`].slice(0, 60) }, join(cwd, 'cut'))
  folderWith(await backupOf(STAMP, [SHED], 'plain'), join(cwd, 'part'))
  await fail('influx restore cut --full', 1, 'damaged')
  await fail('influx restore part --full', 1, 'needs a backup of all buckets')
  await fail('influx restore saved -b gone', 1, 'not found')
  await succeed(`influx restore saved --bucket-id ${HOME} --new-bucket copy; influx restore part`)
  expect(await sums('copy', 'shed', 'home', 'first')).toEqual(['1', '1', 404, ''])
  await client.write('shed', 'm v=2 2')
  await succeed('influx backup saved -b shed')
  const { exit, stderr } = await run('influx restore saved --full')
  expect([exit, stderr]).toEqual([0, expect.not.stringMatching(new RegExp(Object.values(TOKENS).join('|')))])
  expect(await clientFor(server.url, 'chosen-token').sum('bucket: "shed"')).toBe('3')
  await succeed(`rm saved/*.hyperbyte.*; influx restore saved --full`)
  await expectMigrated(server.url, 'active')
  expect(await client.sum()).toBe(401)
})

test('a block with a wrong checksum in a backup of InfluxDB 2 stops the restore before the server changes', async () => {
  const { cwd, sums, fail } = await openServer({ ...INIT, BUCKET: 'first' })
  const tsm = tsmFile([{ key: 'm#!~#v', type: 'float', blocks: [[[1, 1]]] }])
  // The checksum of the first block follows the header of five bytes.
  tsm[5] ^= 1
  const tar = await tarOf({ '000000001-000000001.tsm': tsm }, `${SHED}/autogen/2/`)
  folderWith({ ...(await backupOf(STAMP, undefined, 'plain')), [`${STAMP}.2.tar`]: tar }, join(cwd, 'saved'))
  for (const flag of ['', '--full']) await fail(`influx restore saved ${flag}`, 1, 'a block has a wrong checksum')
  expect(await sums('first', 'home', 'shed')).toEqual(['', 404, 404])
})

test('a new bucket keeps its name and ID, although it is stored under the same names as the bucket of the backup', async () => {
  const { cwd, get, sums, succeed } = await openServer({ ...INIT, BUCKET: 'first' })
  // InfluxDB's bucket `shed` was renamed between two backups.
  const bolt = boltOf(catalogWith({ bucketsv1: { [SHED]: { name: 'barn', orgID: ORG } } }))
  folderWith(await backupOf(STAMP, [SHED], 'plain'), join(cwd, 'older'))
  folderWith({ ...(await backupOf(STAMP, [SHED], 'plain')), [`${STAMP}.bolt`]: bolt }, join(cwd, 'newer'))
  const idOfBucket = async (name: string) => (await get(`buckets?name=${name}`)).buckets[0].id
  await succeed('influx restore newer; influx restore older')
  expect(await sums('barn', 'shed')).toEqual(['1', '1'])
  expect([await idOfBucket('barn'), await idOfBucket('shed')]).toEqual([SHED, expect.not.stringMatching(SHED)])

  await succeed(`influx bucket update -i ${SHED} -n kept; influx backup saved -b kept; influx bucket delete -n kept`)
  await succeed('influx restore saved -b kept --new-bucket barn')
  expect(await sums('barn', 'kept')).toEqual(['1', 404])
  expect(await idOfBucket('barn')).not.toBe(SHED)
})

test('an old backup of InfluxDB 2 restores its buckets without their expired points', async () => {
  const { cwd, sums, run } = await openServer({ ...INIT, BUCKET: 'first' })
  const bolt = boltOf(catalogWith({ v1_tsm1_metadata: { 'meta.db': metaOf([HOME, SHED], WEEK_NS) } }))
  folderWith({ ...(await backupOf(STAMP, [HOME, SHED], 'plain')), [`${STAMP}.bolt`]: bolt }, join(cwd, 'saved'))
  expect(await run('influx restore saved -b shed')).toMatchObject({
    exit: 0,
    stderr: expect.stringContaining('older than their bucket keeps'),
  })
  expect(await sums('shed', 'home')).toEqual(['', 404])
})

test("a bucket of InfluxDB 2 is restored although another organization had its name, or its neighbour's", async () => {
  const { cwd, sums, succeed } = await openServer({ ...INIT, BUCKET: 'first' })
  const [other, twin] = [idOf(3), idOf(13)]
  const bolt = boltOf(
    catalogWith({
      organizationsv1: { [other]: { name: 'club' } },
      bucketsv1: { [twin]: { name: 'home', orgID: other } },
    }),
  )
  const backup = async (ids: string[]) => ({ ...(await backupOf(STAMP, ids, 'plain')), [`${STAMP}.bolt`]: bolt })
  folderWith(await backup([HOME]), join(cwd, 'one'))
  folderWith(await backup([HOME, SHED]), join(cwd, 'both'))
  await succeed('influx restore one && influx restore both -b shed')
  expect(await sums('home', 'shed')).toEqual(['1', '1'])
})
