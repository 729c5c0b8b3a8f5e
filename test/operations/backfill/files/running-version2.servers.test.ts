/** With HYPERBYTE_INFLUXD2 and HYPERBYTE_GOLDEN=write, the first test records the responses that the mock sends in the others. */

import { readdirSync, readFileSync, statSync } from 'node:fs'
import type { ServerResponse } from 'node:http'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { expect, onTestFinished, test } from 'vitest'
import { SETUP, startInfluxd2 } from '../../../conformance/influxd-2.ts'
import { outcomeOf, spawnBin } from '../../../support/built-bin.ts'
import { needs } from '../../../support/needs.ts'
import { runHere } from '../../../support/run-here.ts'
import { serveBin, stopServed } from '../../../support/serve-bin.ts'
import { folderWith } from '../../influx-files/make-influx-files.ts'
import { clientFor } from '../../influx-files/version2/expect-migrated.ts'
import { healthWith, mockVersion2, readRecording, saveRecording } from './mock-version2.ts'

const WITH_TOKEN = { HYPERBYTE_SOURCE_TOKEN: SETUP.token }
const DAY_NS = 86_400_000_000_000n
const TASK = 'option task = {name: "copy", every: 1000h}\nfrom(bucket: "db") |> range(start: -1h) |> to(bucket: "°C 2")'

async function backfill(cwd: string, line: string, environment: Record<string, string> = WITH_TOKEN) {
  const { exit, stdout, stderr } = await runHere(['backfill', ...line.split(' ')], { cwd, environment })
  return { exit, stdout, text: stdout + stderr }
}

async function succeed(cwd: string, line: string): Promise<string> {
  const { exit, text } = await backfill(cwd, line)
  expect(exit, text).toBe(0)
  return text
}

function filesIn(folder: string): string[] {
  const entries = readdirSync(folder, { recursive: true, withFileTypes: true })
  return entries.filter((entry) => entry.isFile()).map(({ parentPath, name }) => join(parentPath, name))
}

/** `goOn` gives the source a later point, an overwritten one, a new field, a new measurement and a new shard. */
async function expectWholeCopy(url: string, goOn: () => Promise<void> | void) {
  const cwd = folderWith({ token: `${SETUP.token}\n` })
  const plan = await succeed(cwd, `plan --source ${url} --source-token-file token`)
  expect(plan).toContain('InfluxDB 2.x server')
  expect(plan).toMatch(/server {2}1 token {3}1 task/)
  expect(plan).toContain(`backfill run --source ${url} --source-token-file token --to URL --users`)

  expect(await succeed(cwd, `run --source ${url} --data-dir copy --users`)).toContain(
    '5 points with 9 values, 4 shards',
  )
  expect(await succeed(cwd, 'verify')).toContain('no difference')
  const repeated = await succeed(cwd, 'run --users')
  await goOn()
  expect((await backfill(cwd, 'verify')).exit).toBe(8)
  const continued = await succeed(cwd, 'run --users')
  expect(await succeed(cwd, 'verify')).toContain('no difference')
  expect(await succeed(cwd, 'status')).toContain('100')
  for (const path of filesIn(join(cwd, 'hyperbyte-backfill')))
    expect(readFileSync(path, 'latin1'), path).not.toMatch(new RegExp(`${SETUP.token}|\\$2a\\$|sha256`))

  const server = await serveBin(['--data-dir', 'copy'], { cwd, environment: { HYPERBYTE_HTTP_AUTH_ENABLED: 'true' } })
  onTestFinished(async () => void (await stopServed(server, 'SIGKILL')))
  const operator = clientFor(server.url, SETUP.token)
  const { results } = await (await operator.send('/query?db=db&epoch=ns&q=SELECT * FROM m, n')).json()
  expect(results[0].series.map(({ values }: { values: unknown }) => values)).toEqual([
    [
      [Number(-9223372036854775806n), null, -1, null, null, null, null, null],
      [1, true, 1.5, 'a', 2, null, 'x\ny', 3],
      [3, null, 7, 'a', null, 8, null, null],
      [Number(10n * DAY_NS), null, 4, 'b', null, null, null, null],
    ],
    [
      [4, null, 9, null, null, null, null, null],
      [Number(20n * DAY_NS), null, 10, null, null, null, null, null],
    ],
  ])
  expect(await operator.sum('bucket: "°C 2"')).toBe('5')
  expect(await (await operator.send('/api/v2/tasks')).json()).toMatchObject({
    tasks: [{ flux: TASK, status: 'inactive' }],
  })
  expect(await clientFor(server.url, 'x'.repeat(40)).sum()).toBe(401)
  return { repeated, continued }
}

needs('InfluxDB 2').test('a running InfluxDB 2 is copied whole, and only with the token of an operator', async () => {
  const influxd = await startInfluxd2()
  onTestFinished(() => influxd.stop())
  const operator = clientFor(influxd.url, SETUP.token)
  const post = async (path: string, body: object | string) => {
    const response = await operator.send(`/api/v2/${path}`, typeof body === 'string' ? body : JSON.stringify(body))
    expect(response.ok, await response.clone().text()).toBe(true)
    return response.status === 204 ? null : await response.json()
  }
  const states: Record<string, string>[] = []
  const record = async () => {
    const state: Record<string, string> = {}
    for (const name of ['metadata', ...[1, 2, 3, 4, 5].map((id) => `shards/${id}`)]) {
      const response = await operator.send(`/api/v2/backup/${name}`)
      if (response.ok) state[name] = Buffer.from(await response.arrayBuffer()).toString('base64')
    }
    states.push(state)
  }
  const [{ id: orgID }] = (await (await operator.send('/api/v2/orgs')).json()).orgs
  await post('buckets', { orgID, name: '°C 2' })
  await post('tasks', { orgID, flux: TASK })
  const write = (lines: string, bucket = 'db') => post(`write?org=o&bucket=${bucket}`, lines)
  await write('m,h=a f=1.5,i=2i,u=3u,s="x\ny",b=true 1\nm,h=a f=99 2\nm,h=a f=6 3')
  await write(`m,h=b f=4 ${10n * DAY_NS}`)
  await write('m f=-1 -9223372036854775806')
  await write('t v=5 1', '°C 2')
  // A backup writes the cache to a TSM file, so the delete becomes a tombstone.
  await (await operator.send('/api/v2/backup/shards/1')).arrayBuffer()
  await post('delete?org=o&bucket=db', {
    start: '1970-01-01T00:00:00.000000002Z',
    stop: '1970-01-01T00:00:00.000000002Z',
  })
  await record()
  await expectWholeCopy(influxd.url, async () => {
    await write(`m,h=a f=7,new=8 3\nn f=9 4\nn f=10 ${20n * DAY_NS}`)
    await record()
  })
  if (process.env['HYPERBYTE_GOLDEN'] === 'write') saveRecording(states)

  const types = await (await operator.send('/api/v2/resources')).json()
  const permissions = types
    .filter((type: string) => type !== 'instance')
    .flatMap((type: string) => ['read', 'write'].map((action) => ({ action, resource: { type, orgID } })))
  const { token } = await post('authorizations', { orgID, permissions })
  const refused = await backfill(folderWith({}), `plan --source ${influxd.url}`, { HYPERBYTE_SOURCE_TOKEN: token })
  expect([refused.exit, refused.text]).toEqual([5, expect.stringContaining("needs an operator's token")])
})

test('a recorded InfluxDB 2 is copied whole, and a second run brings what was written meanwhile', async () => {
  const [before, after] = readRecording()
  const { url, responses } = await mockVersion2(before)
  const { repeated, continued } = await expectWholeCopy(url, () => void Object.assign(responses, after))
  // A real influxd may compact a shard at any time, which is then copied again.
  expect(repeated).toContain('0 shards (4 more unchanged)')
  expect(continued).toContain('3 points with 4 values, 2 shards')
})

test('a server of version 2 with logins takes the copy, with the buckets under their names', async () => {
  const { url } = await mockVersion2(readRecording()[0])
  const token = 't'.repeat(40)
  const cwd = folderWith({ token })
  const server = await serveBin(['--data-dir', 'copy'], { cwd, environment: { HYPERBYTE_HTTP_AUTH_ENABLED: 'true' } })
  onTestFinished(async () => void (await stopServed(server, 'SIGKILL')))
  const body = JSON.stringify({ ...SETUP, username: 'new', bucket: 'first', token })
  expect((await fetch(`${server.url}/api/v2/setup`, { method: 'POST', body })).status).toBe(201)
  // A refused login must not leave a plan for version 1 behind.
  expect((await backfill(cwd, `run --source ${url} --to ${server.url} --users`)).exit).toBe(5)
  expect(filesIn(join(cwd, 'hyperbyte-backfill')).join()).not.toContain('plan')
  await succeed(cwd, `run --source ${url} --to ${server.url} --token-file token --users`)
  expect(await succeed(cwd, 'verify --token-file token')).toContain('9 values')
  expect(await clientFor(server.url, SETUP.token).sum('bucket: "°C 2"')).toBe('5')
})

test('a bucket that is renamed between two runs stops the second one before it writes', async () => {
  const [before, after] = readRecording()
  const { url, responses } = await mockVersion2(before)
  const cwd = folderWith({})
  await succeed(cwd, `run --source ${url} --data-dir copy --users`)
  const metadata = Buffer.from(after['metadata'].toString('latin1').replaceAll('C 2"', 'C 3"'), 'latin1')
  Object.assign(responses, after, { metadata })
  expect(await backfill(cwd, 'run --users')).toMatchObject({
    exit: 7,
    text: expect.stringContaining('°C 2 was renamed to °C 3'),
  })
  Object.assign(responses, after)
  expect(await succeed(cwd, 'run --users')).toContain('3 points with 4 values, 2 shards')
})

test.each([
  ['run --data-dir copy', '', 5, "needs an operator's token"],
  ['plan', 'the-token-of-a-reader', 5, '--source-token-file'],
  ['run --data-dir copy --follow', SETUP.token, 2, '--follow needs a running InfluxDB 1.x'],
  ['run --data-dir copy --all-shards', SETUP.token, 2, '--all-shards needs a directory'],
  ['run --data-dir copy --source-org other', SETUP.token, 6, 'other'],
  ['dump --database db --out dump', SETUP.token, 2, 'copy it with hyperbyte backfill run'],
])('backfill %s with the token "%s" exits with code %i', async (line, token, exit, text) => {
  const { url } = await mockVersion2(readRecording()[0])
  const outcome = await backfill(
    folderWith({}),
    `${line} --source ${url}`,
    token ? { HYPERBYTE_SOURCE_TOKEN: token } : {},
  )
  expect([outcome.exit, outcome.text]).toEqual([exit, expect.stringContaining(text)])
})

test.each([
  ['is missing, as in 2.0', () => undefined],
  ['is a login page', () => Buffer.from('<html>\r\n\r\n</html>')],
  ['is cut', (whole: Buffer) => whole.subarray(0, 9000)],
])('metadata that %s gets an error with another way', async (_, change) => {
  const { metadata, ...shards } = readRecording()[0]
  const { url } = await mockVersion2({ ...shards, metadata: change(metadata)! })
  const { exit, text } = await backfill(folderWith({}), `plan --source ${url}`)
  expect([exit, text]).toEqual([1, expect.stringContaining('run influx backup DIR')])
})

const FAILURE = '{"code":"internal error","message":"disk failed"}'

test.each<[string, (whole: Buffer, response: ServerResponse) => void]>([
  ['an error', (_, response) => response.writeHead(500).end(FAILURE)],
  ["a proxy's 404", (_, response) => response.writeHead(404).end('<html>')],
  ['half of an archive', (whole, response) => response.end(whole.subarray(0, 600))],
  ['an archive without its end', (whole, response) => response.end(whole.subarray(0, -1024))],
  [
    'an error after the end of an archive',
    (whole, response) => response.end(Buffer.concat([whole, Buffer.from(FAILURE)])),
  ],
])('a shard that comes as %s stops the run, which resumes later', async (_, send) => {
  const [before] = readRecording()
  const whole = before['shards/2']
  let count = 0
  // The first download is for the plan.
  const { url } = await mockVersion2({
    ...before,
    'shards/2': (response) => (++count === 2 ? send(whole, response) : response.end(whole)),
  })
  const cwd = folderWith({})
  const { exit, text } = await backfill(cwd, `run --source ${url} --data-dir copy --users`)
  expect([exit, text]).toEqual([1, expect.stringContaining(`cannot download ${url}/api/v2/backup/shards/2`)])
  expect(readdirSync(join(cwd, 'hyperbyte-backfill/unpacked'))).toEqual([])
  expect(await succeed(cwd, 'run --users')).toContain('1 shard (3 more unchanged)')
  expect(await succeed(cwd, 'verify')).toContain('9 values')
})

test('a connection that breaks in a shard is tried again, and a shard that a healthy server lacks counts as empty', async () => {
  const { 'shards/2': _, ...before } = readRecording()[0]
  const whole = before['shards/1']
  let count = 0
  const { url } = await mockVersion2({
    ...before,
    ...healthWith(),
    'shards/1': (response) =>
      count++ % 2 === 0 ? response.write(whole.subarray(0, 600), () => response.destroy()) : response.end(whole),
  })
  expect(await succeed(folderWith({}), `run --source ${url} --data-dir copy --users`)).toContain(
    '4 points with 8 values',
  )
})

const UNKNOWN = 'InfluxDB does not find this shard'

test.each([
  [
    'could not open',
    healthWith('2 shard(s) failed to load: shard 12: a; b; shard 2: [shard 2] EOF'),
    'InfluxDB could not open this shard: [shard 2] EOF;',
  ],
  ['lacks, while it withholds the details', { '/health': Buffer.from('{"name":"influxdb","status":"fail"}') }, UNKNOWN],
  ['lacks, before 2.10', { '/health': Buffer.from('{"name":"influxdb","status":"pass","checks":[]}') }, UNKNOWN],
  ['lacks, behind a proxy without /health', {}, UNKNOWN],
])('a shard that InfluxDB %s is named by plan, each run and verify', async (_, health, fault) => {
  const { 'shards/2': whole, ...others } = readRecording()[0]
  const { url, responses } = await mockVersion2({ ...others, ...health })
  const cwd = folderWith({})
  for (const line of [`plan --source ${url}`, `run --source ${url} --data-dir copy --users`, 'run --users', 'verify']) {
    const { exit, text } = await backfill(cwd, line)
    expect([line, exit, text]).toEqual([line, 3, expect.stringContaining(`/autogen/2: ${fault}`)])
    expect(text).toContain(
      "give InfluxDB's directory as --source (1970-01-05T00:00:00Z to 1970-01-11T23:59:59.999999999Z)",
    )
  }
  responses['shards/2'] = whole
  await succeed(cwd, 'run --users')
  expect(await succeed(cwd, 'verify')).toContain('9 values')
})

test('a field and a measurement that appear between plan and copy are not lost', async () => {
  const [before, after] = readRecording()
  let count = 0
  const { url } = await mockVersion2({
    ...before,
    'shards/1': (response) => response.end((count++ === 0 ? before : after)['shards/1']),
  })
  const cwd = folderWith({})
  for (const _ of ['first', 'again'])
    await succeed(cwd, `run --source ${url} --data-dir copy --users --on-type-conflict keep`)
  expect(await succeed(cwd, 'verify')).toMatch(/no difference: compared 11 values/)
})

test('a shard is downloaded only after InfluxDB has ended a flush that was running', async () => {
  const [before, after] = readRecording()
  let isFlushing = true
  const { url } = await mockVersion2({
    ...before,
    'flush/1': async (response) => {
      // InfluxDB gives up after this time, and responds as usual.
      if (isFlushing) await delay(1057)
      response.end(Buffer.alloc(1024))
      isFlushing = false
    },
    'shards/1': (response) => response.end((isFlushing ? before : after)['shards/1']),
  })
  expect(await succeed(folderWith({}), `run --source ${url} --data-dir copy --users`)).toContain('with 11 values')
})

test('a token that the source has lost fails each later run, until the target has lost it too', async () => {
  const [before] = readRecording()
  const { url, responses } = await mockVersion2(before)
  const cwd = folderWith({})
  await succeed(cwd, `run --source ${url} --data-dir copy --users`)
  const replaced = before['metadata'].toString('latin1').replace(/(?<=influxdb2-sha256\$)..../g, 'AAAA')
  responses['metadata'] = Buffer.from(replaced, 'latin1')
  expect((await backfill(cwd, 'run --users')).exit).toBe(3)
  const { exit, text } = await backfill(cwd, 'run --users')
  expect(exit).toBe(3)
  const command = /hyperbyte (token revoke \S+)/.exec(text)![1].split(' ')
  expect(await runHere([...command, '--data-dir', 'copy'], { cwd })).toMatchObject({ exit: 0 })
  await succeed(cwd, 'run --users')
})

test('no shard is downloaded in the quiet hours', async () => {
  const [before] = readRecording()
  let count = 0
  const counted = Object.keys(before).map((name) => [name, () => count++])
  const { url } = await mockVersion2({ ...Object.fromEntries(counted), metadata: before['metadata'] })
  const timeIn = (hours: number) => new Date(Date.now() + hours * 3_600_000).toISOString().slice(11, 16)
  const line = `backfill run --source ${url} --data-dir copy --quiet-hours ${timeIn(-1)}-${timeIn(1)}`
  const child = spawnBin(line.split(' '), { cwd: folderWith({}), environment: { ...WITH_TOKEN, TZ: 'UTC' } })
  const ended = outcomeOf(child)
  child.stderr!.on('data', (text) => String(text).includes('quiet hours: waiting') && child.kill('SIGINT'))
  expect([(await ended).exit, count]).toEqual([130, 0])
})

test('one shard at a time is on the disk, in a private folder', async () => {
  const [before] = readRecording()
  const cwd = folderWith({})
  const seen: [folderCount: number, mode: number][] = []
  const watch = (bytes: Buffer) => (response: ServerResponse) => {
    const unpacked = join(cwd, 'hyperbyte-backfill/unpacked')
    const scratch = join(unpacked, readdirSync(unpacked)[0])
    seen.push([readdirSync(scratch).length, statSync(scratch).mode & 0o777])
    response.end(bytes)
  }
  const shards = Object.entries(before).map(([name, bytes]) => [name, name === 'metadata' ? bytes : watch(bytes)])
  const { url } = await mockVersion2(Object.fromEntries(shards))
  await succeed(cwd, `run --source ${url} --data-dir copy --users --source-jobs 4`)
  expect(seen).toEqual(Array(8).fill([1, 0o700]))
})

test.each(['plan', 'run --data-dir copy'])('Ctrl-C ends a stalled download of %s, and removes it', async (line) => {
  const [before] = readRecording()
  const { url } = await mockVersion2({
    ...before,
    'shards/1': (response) => void response.write(before['shards/1'].subarray(0, 600)),
  })
  const cwd = folderWith({})
  const child = spawnBin(['backfill', ...line.split(' '), '--source', url], {
    cwd,
    environment: { ...WITH_TOKEN, TMPDIR: cwd },
  })
  const ended = outcomeOf(child)
  const unpacked = () => filesIn(cwd).filter((path) => /\/shard-\w+\/\d+$/.test(path))
  await expect.poll(unpacked).not.toEqual([])
  child.kill('SIGINT')
  expect((await ended).exit).toBe(130)
  expect(readdirSync(cwd, { recursive: true }).join()).not.toContain('shard-')
})
