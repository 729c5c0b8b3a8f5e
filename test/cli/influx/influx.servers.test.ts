/** Each command of `influx` against one server with authentication. The tests build on the setup, and on nothing else of each other. */

import { once } from 'node:events'
import { chmodSync, cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { outcomeOf, runBin, spawnBin } from '../../support/built-bin.ts'
import { runHere } from '../../support/run-here.ts'
import { type ServedBin, serveBin, stopServed } from '../../support/serve-bin.ts'

/** Each token and password of these tests has this word, or the form of a generated token. */
const SECRET = /hush|hb_|[\w-]{86}==/
const TOKEN = '-hush-token-with-more-than-32-characters'
const ORG = '0000000000000001'
const ID = expect.stringMatching(/^[\da-f]{16}$/)
const MISSING = 'f'.repeat(16)
const folder = mkdtempSync(join(tmpdir(), 'influx-'))
const environment = { INFLUX_CONFIGS_PATH: join(folder, 'saved/configs') }
let server: ServedBin

interface Options {
  readonly stdin?: string
  readonly variables?: Record<string, string>
}

/** A text is split at its spaces, but not within single quotes. */
async function influx(line: string, { stdin, variables }: Options = {}) {
  const words = Array.from(line.matchAll(/'([^']*)'|\S+/g), ([word, quoted]) => quoted ?? word)
  const outcome = await runHere(['influx', ...words], {
    stdin,
    cwd: folder,
    environment: { ...environment, ...variables },
  })
  expect(outcome.stderr).not.toMatch(SECRET)
  return outcome
}

async function text(line: string, options?: Options): Promise<string> {
  const { exit, stdout, stderr } = await influx(line, options)
  expect(exit, stderr).toBe(0)
  return stdout
}

const json = async (line: string, options?: Options) => JSON.parse(await text(`${line} --json`, options))
const table = async (line: string) =>
  (await text(line))
    .replace(/\n$/, '')
    .split('\n')
    .map((row) => row.split(/\t+/))
const newBucket = async (name: string): Promise<string> => (await json(`bucket create -n ${name}`)).id
const pointsOf = (bucket: string) =>
  `'from(bucket: "${bucket}") |> range(start: 0, stop: 100) |> drop(columns: ["_start", "_stop"])'`
const sumOf = async (bucket: string, more = '') =>
  /,([\d.]+)\r\n/.exec(
    await text(`query -r 'from(bucket: "${bucket}") |> range(start: 0) |> group() |> sum()' ${more}`),
  )?.[1]

async function fails(line: string, message: string, options?: Options): Promise<void> {
  const { exit, stdout, stderr } = await influx(line, options)
  expect({ exit, stdout, stderr }).toEqual({ exit: 1, stdout: '', stderr: expect.stringContaining(message) })
  expect(stderr).toMatch(/^Error: /m)
}

async function statusOf(path: string, login: string, body?: object): Promise<number> {
  const headers = { authorization: login.includes(':') ? `Basic ${btoa(login)}` : `Token ${login}` }
  const response = await fetch(server.url + path, {
    headers,
    ...(body && { method: 'POST', body: JSON.stringify(body) }),
  })
  await response.text()
  return response.status
}

beforeAll(async () => {
  server = await serveBin(['--data-dir', join(folder, 'data')], {
    environment: { HYPERBYTE_HTTP_AUTH_ENABLED: 'true' },
  })
  const setup = `setup --host ${server.url} -u ada -o family -b home -t ${TOKEN} --http-debug`
  await fails(`${setup} -f -p hush`, 'password is too short')
  await fails(`${setup} -p hush-hush`, 'setup was canceled')
  await fails(`${setup} -f -p hush-hush --configs-path /dev/null/configs`, 'cannot save')
  expect(await text(setup, { stdin: 'hush-hush\n720\ny\n' })).toBe('User\tOrganization\tBucket\nada\tfamily\t\thome\n')
})

afterAll(async () => {
  const { stderr } = await stopServed(server)
  rmSync(folder, { recursive: true })
  expect(stderr).not.toMatch(SECRET)
})

test('setup saves its token in a private file, and works once', async () => {
  expect(statSync(environment.INFLUX_CONFIGS_PATH).mode & 0o777).toBe(0o600)
  expect(await json('config')).toEqual({ url: server.url, token: TOKEN, org: 'family', active: true })
  expect((await table('bucket list -n home'))[1][2]).toBe('720h0m0s')
  await fails('setup -f -u a -p hush-hush -o b -b c', 'instance has already been set up')
})

test('setup --json prints one object without the token, and saves nothing in /dev/null', async () => {
  const empty = await serveBin(['--data-dir', join(folder, 'empty')], {
    environment: { HYPERBYTE_HTTP_AUTH_ENABLED: 'true' },
  })
  try {
    const setup = `setup --host ${empty.url} --configs-path /dev/null -f -u bob -p hush-hush -o lab -b Küche`
    expect(await json(setup)).toEqual({ user: 'bob', organization: 'lab', bucket: 'Küche' })
  } finally {
    await stopServed(empty)
  }
})

test('a bucket name from a script with CRLF is refused with its cause', () =>
  fails("bucket create -n 'a\r'", 'control characters'))

test('ping, version and org list', async () => {
  expect(await text('ping')).toBe('OK\n')
  expect(await text('version')).toMatch(/^Influx CLI /)
  expect(await text('org ls')).toBe(`ID\t\t\tName\n${ORG}\tfamily\n`)
  expect(await json('org list')).toMatchObject([{ id: ORG, name: 'family' }])
  expect(await influx('ping --host /tmp')).toMatchObject({ exit: 2, stderr: expect.stringContaining('not an address') })
  await fails('org list -t hush --http-debug', 'failed to list orgs: 401 Unauthorized')
})

test('bucket', async () => {
  const row = await text('bucket create --name=a/b -r 1w2d --hide-headers')
  const [id] = row.split('\t')
  expect(row).toBe(`${id}\ta/b\t216h0m0s\t24h0m0s\t${ORG}\timplicit\n`)
  await fails(
    'bucket create -n a/b',
    'failed to create bucket: 422 Unprocessable Entity: bucket with name a/b already exists',
  )
  await fails('bucket create -n x -r 30', '--retention must be a duration')
  await fails('bucket create -n x -r 1ns', 'at least')
  await fails('bucket list -n x', 'not found')
  expect(await text('bucket list -n a/b --json --hide-headers')).toMatch(/^\[\n\t\{\n\t\t"id": "/)
  expect(await json(`bucket update -i ${id} -n °C -r 0`)).toMatchObject({
    id,
    name: '°C',
    retentionRules: [{ everySeconds: 0 }],
  })
  await fails(`bucket update -i ${MISSING} -r 1d`, '404 Not Found')
  expect(await table('bucket delete -n °C')).toEqual([
    ['ID', 'Name', 'Retention', 'Shard group duration', 'Organization ID', 'Schema Type', 'Deleted'],
    [id, '°C', 'infinite', expect.any(String), ORG, 'implicit', 'true'],
  ])
  await fails(`bucket delete -i ${id}`, 'not found')
})

test('bucket list has each bucket once, also beyond one page', async () => {
  const names = Array.from({ length: 22 }, (_, at) => `many-${at + 10}`)
  for (const name of names) await newBucket(name)
  const listed = (await table('bucket find --hide-headers')).map(([, name]) => name)
  expect(listed.filter((name) => /many|home/.test(name))).toEqual(['home', ...names])
  expect((await json('bucket ls --offset 1 --limit 2')).map(({ name }) => name)).toEqual(listed.slice(1, 3))
})

test('write takes an argument, files, stdin and CSV, with a token that can only write', async () => {
  const id = await newBucket('written')
  const variables = {
    INFLUX_TOKEN: (await json(`auth create --write-bucket ${id}`)).token,
    INFLUX_BUCKET_NAME: 'written',
  }
  writeFileSync(join(folder, 'a.lp.gz'), gzipSync('m v=2 2\n'))
  writeFileSync(join(folder, 'b.csv'), '#datatype measurement,,dateTime:number\nm,v,time\nm,4,3\n')
  expect(await text("write 'm v=1 1' -p s -f a.lp.gz -f b.csv", { variables })).toBe('')
  await text(`write --bucket-id ${id}`, { stdin: Array.from({ length: 60_000 }, (_, at) => `n v=1 ${at}`).join('\n') })
  expect(await sumOf('written')).toBe('60007')
  await fails("write 'm v=1 1' -b home", 'failed to write data: 403', { variables })
  await fails("write 'm v='", 'failed to write data: 400 Bad Request: unable to parse', { variables })
  await fails('write -b written -f gone.lp', 'cannot read gone.lp')
})

test('--rate-limit sends at most the bytes of a second in one request', async () => {
  await newBucket('paced')
  const { stderr } = await influx('write -b paced --rate-limit 14B/s --http-debug', {
    stdin: 'm v=1 1\nm v=1 2\nm v=1 3\n',
  })
  expect([stderr.match(/^POST/gm)?.length, await sumOf('paced')]).toEqual([2, '3'])
  await fails('write -b paced --rate-limit fast', 'must be like 5MB/s')
})

test('--errors-file takes the bad rows of CSV, and never the place of the input', async () => {
  await newBucket('sorted')
  writeFileSync(join(folder, 'rows.csv'), 'm|measurement,v|long,t|dateTime\nm,"1,5\n°C",1\nm,2,2\nm,3,never\n')
  await fails('write -b sorted -f rows.csv --errors-file ./rows.csv', 'would overwrite the input')
  await fails('write -b sorted -f rows.csv --errors-file gone/bad.csv', 'gone/bad.csv')
  expect((await influx('write -b sorted -f rows.csv --errors-file bad.csv')).exit).toBe(0)
  expect(readFileSync(join(folder, 'bad.csv'), 'utf8')).toMatch(
    /^# error : line 2: .*\nm,"1,5\n°C",1\n# error : line 5: .*\nm,3,never\n$/,
  )
  expect(await sumOf('sorted')).toBe('2')
})

test('--skipRowOnError writes all other lines of a long gzipped file', async () => {
  await newBucket('kiln')
  const lines = Array.from({ length: 60_000 }, (_, at) => `kiln celsius=${at === 1 ? '' : 1} ${at}`)
  writeFileSync(join(folder, 'kiln.lp.gz'), gzipSync(lines.join('\n')))
  expect(await influx('write -b kiln -f kiln.lp.gz --skipRowOnError')).toMatchObject({
    exit: 0,
    stderr: 'invalid point on line 2: missing field value\n',
  })
  expect(await sumOf('kiln')).toBe('59999')
})

test('a refused write ends while its pipe stays open', async () => {
  const child = spawnBin(['influx', 'write', '-b', 'home'], { environment })
  child.stdin!.write('no point\n')
  expect(await outcomeOf(child)).toMatchObject({ exit: 1, stderr: expect.stringContaining('unable to parse') })
})

test('the flags of write replace the header of a CSV file, and skip bad rows', async () => {
  const dry = 'write dryrun --format csv -p s'
  const stdin = 'x,y,z\n1,2i,1\n2,oops,2\n'
  const headed = (names: string) => `${dry} --skipHeader 1 --header '#constant measurement,m' --header ${names}`
  expect(await text(headed('a,b|ignored,t|dateTime'), { stdin })).toBe('m a=1 1000000000\nm a=2 2000000000\n')
  const wrong = 'm|measurement,v|long,w,t|dateTime\nx,no,1,1\nx,2,2,2\n'
  expect(await text(`${dry} --skipRowOnError`, { stdin: wrong })).toBe('x v=2i,w=2 2000000000\n')
})

test('query prints tables, or CSV that write reads again', async () => {
  for (const name of ['read', 'copy']) await newBucket(name)
  await text('write -b read -p s', { stdin: 'm,h=a v=1.5 1\nm,h=a v=2 2\nm,h=b v=4 1\n' })
  const lines = (await text(`query ${pointsOf('read')} -o family`)).split('\n')
  expect(lines.slice(0, 5)).toEqual([
    'Result: _result',
    'Table: keys: [_field, _measurement, h]',
    '         _field:string     _measurement:string                h:string                      _time:time                  _value:float',
    '----------------------  ----------------------  ----------------------  ------------------------------  ----------------------------',
    '                     v                       m                       a  1970-01-01T00:00:01.000000000Z                           1.5',
  ])
  expect(lines.filter((line) => /^(Result|Table)/.test(line))).toHaveLength(3)
  expect(await text('query', { stdin: pointsOf('copy').slice(1, -1) })).toBe('')
  await text('write -b copy --format csv', { stdin: await text(`query ${pointsOf('read')} --raw`) })
  expect(await sumOf('copy')).toBe('7.5')
  await fails(`query ${pointsOf('gone')}`, 'failed to execute query: 404 Not Found')
})

test('query fails on an error after its first rows, and ends quietly on a closed pipe', async () => {
  const rows = 'import "generate" generate.from(count: 50000, fn: (n) => n, start: 2020-01-01, stop: 2021-01-01)'
  const failing = `${rows} |> map(fn: (r) => ({r with _value: 1 / (49999 - r._value)}))`
  for (const flag of ['', '--raw'])
    expect(await influx(`query '${failing}' ${flag}`)).toMatchObject({
      exit: 1,
      stderr: expect.stringContaining('zero'),
    })
  const child = spawnBin(['influx', 'query', rows], { environment })
  child.stdout!.once('data', () => child.stdout!.destroy())
  expect(await outcomeOf(child)).toMatchObject({ exit: 0, stderr: '' })
})

test('delete includes both times, and only what its predicate names', async () => {
  await newBucket('cut')
  await text('write -b cut -p s', { stdin: 'm v=1 1\nm v=2 2\nm v=4 3\nn v=8 1\n' })
  const range = '--start 1970-01-01T00:00:01Z --stop 1970-01-01T00:00:02Z'
  expect(await text(`delete -b cut ${range} -p _measurement="m"`)).toBe('')
  expect(await sumOf('cut')).toBe('12')
  await fails(`delete -b gone ${range}`, 'not found')
  await fails('delete -b cut --start 1970-01-01T00:00:01Z', 'Required flag "stop" not set')
})

test('auth', async () => {
  const bucket = await newBucket('guarded')
  const made = await json(`auth create -d reader --read-bucket ${bucket} --read-dashboards`)
  const permissions = [`read:orgs/${ORG}/buckets/${bucket}`, `read:orgs/${ORG}/dashboards`]
  expect(made).toEqual({
    id: ID,
    description: 'reader',
    token: expect.any(String),
    status: 'active',
    userName: 'ada',
    userID: ID,
    permissions,
  })
  const rows = await table('auth list')
  expect(rows[0]).toEqual(['ID', 'Description', 'Token', 'User Name', 'User ID', 'Permissions'])
  expect(rows[1].slice(1, 4)).toEqual(["ada's Token", TOKEN, 'ada'])
  expect(await json(`auth list -i ${made.id}`)).toEqual({ ...made, token: '' })
  expect(await json(`auth list -t ${made.token} --http-debug`)).toEqual([])
  expect(await json(`bucket list -t ${made.token}`)).toMatchObject([{ name: 'guarded' }])
  await fails(`auth create --all-access -t ${made.token}`, '401 Unauthorized')
  await fails('auth create --read-bucket guarded', 'invalid bucket ID')
  await fails(`auth delete --id ${made.token}`, 'invalid authorization ID')
  expect((await json(`auth inactive -i ${made.id}`)).status).toBe('inactive')
  await fails(`bucket list -t ${made.token}`, '401 Unauthorized')
  expect((await json(`auth active -i ${made.id}`)).status).toBe('active')
  expect((await table(`auth delete -i ${made.id}`))[1].slice(-2)).toEqual([`[${permissions.join(' ')}]`, 'true'])
  await fails(`auth active -i ${made.id}`, 'not found')
  await text(`bucket create -n by-operator -t ${(await json('auth create --operator')).token}`)
})

test('a token has the form of InfluxDB, which logs hide, and may name a missing bucket', async () => {
  const { exit, stdout, stderr } = await influx(`auth create --write-bucket ${MISSING} --json`)
  expect([exit, stderr]).toEqual([0, `WARN: no bucket has the ID ${MISSING}, so write grants nothing\n`])
  const { id, token } = JSON.parse(stdout)
  expect(token).toMatch(/^\w[\w-]{85}==$/)
  await fails(`write -b home 'm v=1' -t ${token}`, '403')
  await text(`auth delete -i ${id}`)
  const search = new URLSearchParams({ u: token, p: 'x', db: token })
  expect(await statusOf(`/query?${search}`, 'a:b')).toBe(401)
  await expect.poll(server.log).toContain('[REDACTED]')
  expect(server.log()).not.toContain(token.slice(0, 80))
})

test('the API takes the scheme in small letters, and its errors have only the keys of InfluxDB', async () => {
  const write = { method: 'POST', headers: { authorization: `token ${TOKEN}` }, body: 'm v=1' }
  expect((await fetch(`${server.url}/api/v2/write?bucket=home`, write)).status).toBe(204)
  const setup = await fetch(`${server.url}/api/v2/setup`, { method: 'POST', body: '{}' })
  expect(await setup.json()).toEqual({ code: 'conflict', message: 'onboarding has already been completed' })
})

test('apply names what it skips, and applies nothing of a template with alerts', async () => {
  const files = join(import.meta.dirname, 'original/files')
  await fails(`apply -f ${files}/garden.yml -f ${files}/alerts.yml --force yes`, 'has the CheckDeadman "silence"')
  expect(await influx(`apply -f ${files}/garden.yml`)).toMatchObject({
    exit: 1,
    stdout: expect.stringMatching(/\| \+ +\| bucket-1 +\| 0{16} \| garden +\| 168h0m0s /),
  })
  await fails('bucket list -n garden', 'not found')
  mkdirSync(join(folder, 'templates/inner'), { recursive: true })
  cpSync(`${files}/garden.yml`, join(folder, 'templates/inner/garden.yml'))
  expect((await influx('apply -f templates --force yes')).stderr).toContain('the template is empty')
  const { stdout, stderr } = await influx('apply -R -f templates --force yes --json')
  expect(stderr.match(/\w+ "\w+"(?= is skipped)/g)).toEqual([
    'Dashboard "overview"',
    'Variable "bed"',
    'Label "outdoor"',
  ])
  const withHexIds = (key: string, value: unknown, { source }: { source: string }) =>
    key === 'id' && typeof value === 'number' ? BigInt(source).toString(16).padStart(16, '0') : value
  const { buckets, telegrafConfigs } = JSON.parse(stdout.split(/(?<=^}\n)/m)[1], withHexIds).Summary
  const [{ telegrafConfig: telegraf }] = telegrafConfigs
  const task = (await json('task list')).find(({ name }: { name: string }) => name === 'means of "garden"')
  expect(buckets).toMatchObject([{ id: (await json('bucket list -n garden'))[0].id, retentionPeriod: 604_800e9 }])
  expect((await json(`telegrafs -i ${telegraf.id}`)).config).toBe('[[inputs.cpu]]\n')
  expect(await json(`task delete -i ${task.id}`)).toMatchObject({ description: 'one value a day', offset: '90s' })
  await fails('apply --force yes', 'not valid YAML or JSON in line 2', { stdin: 'a: 1\nb: hush: [' })
})

test('apply and write download their input', async () => {
  const template = 'kind: Bucket\nmetadata: { name: fetched }'
  await using web = createServer(({ url }, response) => response.end(url === '/t.yml' ? template : 'm v=3 1'))
  await once(web.listen(0, '127.0.0.1'), 'listening')
  const address = `http://127.0.0.1:${(web.address() as AddressInfo).port}`
  await text(`apply -u ${address}/t.yml --force yes`)
  await text(`write -b fetched -u ${address}/points`)
  expect(await sumOf('fetched')).toBe('3')
})

test('user', async () => {
  const user = await json('user create -n eve -p hush-first --http-debug')
  expect(user).toMatchObject({ id: ID, name: 'eve', status: 'active' })
  await fails('user create -n eve', 'already exists')
  expect(await table('user list -n eve')).toEqual([
    ['ID', 'Name'],
    [user.id, 'eve'],
  ])
  expect(await text('user password -n eve', { stdin: 'hush-second\n' })).toBe(
    'Successfully updated password for user "eve"\n',
  )
  await fails('user password -n eve -p hush', 'too short')
  expect([await statusOf('/api/v2/me', 'eve:hush-first'), await statusOf('/api/v2/me', 'eve:hush-second')]).toEqual([
    401, 200,
  ])
  const { token, userName } = await json('auth create -u eve --read-buckets')
  expect(userName).toBe('eve')
  await fails(`user create -n mallory -t ${token}`, '401 Unauthorized')
  const addMember = (login: string) => statusOf(`/api/v2/orgs/${ORG}/members`, login, { id: user.id })
  expect([await addMember(token), await addMember(TOKEN)]).toEqual([401, 201])
  expect((await table(`user delete -i ${user.id}`))[1]).toEqual([user.id, 'eve', 'true'])
  await fails(`user list -i ${user.id}`, 'not found')
})

test('v1 dbrp and v1 auth let a client of 1.x read a bucket', async () => {
  const bucket = await newBucket('mapped')
  const mapping = await json(`v1 dbrp create --bucket-id ${bucket} --db old --rp week --default`)
  expect(mapping).toMatchObject({
    id: ID,
    database: 'old',
    bucketID: bucket,
    retention_policy: 'week',
    default: true,
    orgID: ORG,
  })
  const heading = ['ID', 'Database', 'Bucket ID', 'Retention Policy', 'Default', 'Organization ID']
  await text(`v1 dbrp update --id ${mapping.id} --rp year`)
  const rows = await table(`v1 dbrp list --bucket-id ${bucket}`)
  expect(rows).toEqual([
    ...[heading, [mapping.id, 'old', bucket, 'year', 'true', ORG], ['']],
    ...[
      ['VIRTUAL DBRP MAPPINGS (READ-ONLY)'],
      ['-'.repeat(34)],
      heading,
      [ID, 'mapped', bucket, 'autogen', 'true', ORG],
    ],
  ])
  await fails(`v1 dbrp create --bucket-id ${MISSING} --db a --rp b`, 'not found')
  await fails(`v1 dbrp delete --id ${rows[6][0]}`, 'virtual')

  const create = `v1 auth create --read-bucket ${bucket} --http-debug --username`
  const login = await json(`${create} bob --password hush-first -d grafana`)
  expect(login).toMatchObject({
    id: ID,
    token: 'bob',
    status: 'active',
    permissions: [`read:orgs/${ORG}/buckets/${bucket}`],
  })
  expect(await table('v1 auth list --username bob')).toEqual([
    ['ID', 'Description', 'Username', 'v2 User Name', 'v2 User ID', 'Permissions'],
    [login.id, 'grafana', 'bob', 'ada', login.userID, `[${login.permissions}]`],
  ])
  await fails(`${create} bob --password hush-first`, 'already exists')
  await fails(`${create} ada --password hush-other`, 'already exists')
  expect(await influx(`${create} ada --password hush-hush`)).toMatchObject({
    exit: 0,
    stderr: expect.stringContaining('all rights'),
  })
  const read = () => statusOf('/query?db=old&q=SELECT+*+FROM+m', 'bob:hush-second')
  expect(await read()).toBe(401)
  await text('v1 auth set-password --username bob --password hush-second')
  expect(await read()).toBe(200)
  expect((await json('v1 auth set-inactive --username bob')).status).toBe('inactive')
  expect(await read()).toBe(401)
  expect((await table(`v1 auth delete --id ${login.id}`))[1].at(-1)).toBe('true')
  await fails('v1 auth delete --username bob', 'not found')
  // The original looks up this user after it has deleted the login.
  expect(await statusOf(`/api/v2/users/${login.userID}`, TOKEN)).toBe(200)
  expect(await text('v1 shell', { stdin: 'SHOW DATABASES\n' })).toContain('\nold\n')
  expect((await json(`v1 dbrp delete --id ${mapping.id}`)).retention_policy).toBe('year')
})

test('task', async () => {
  writeFileSync(
    join(folder, 't.flux'),
    'option task = {name: "tick", every: 1s}\nfrom(bucket: "home") |> range(start: -1m)',
  )
  const { id, name } = await json('task create -f t.flux')
  expect(name).toBe('tick')
  expect(await text('task list --hide-headers')).toBe(`${id}\ttick\t${ORG}\tfamily\tactive\t1s\t\t\n`)
  await expect
    .poll(async () => (await json(`task run list --task-id ${id}`)).at(-1)?.status, { timeout: 20_000 })
    .toBe('success')
  const runs = await table(`task run list --task-id ${id}`)
  expect(runs[0]).toEqual(['ID', 'TaskID', 'Status', 'ScheduledFor', 'StartedAt', 'FinishedAt', 'RequestedAt'])
  const ofRun = `--task-id ${id} --run-id ${runs.at(-1)![0]}`
  expect((await table(`task log list ${ofRun}`)).map((row) => row[2])).toEqual([
    'Message',
    expect.any(String),
    'Completed(success)',
  ])
  expect(await json(`task log list ${ofRun}`)).toHaveLength(2)
  expect(await text(`task run retry ${ofRun}`)).toContain('queued as run')
  expect((await json(`task update -i ${id} --status inactive`)).status).toBe('inactive')
  await fails('task create 1+', 'failed to create task: 400')
  expect((await table(`task delete -i ${id}`))[0]).toEqual([
    'ID',
    'Name',
    'Organization ID',
    'Organization',
    'Status',
    'Every',
    'Cron',
    'ScriptID',
  ])
  for (const line of [`list -i ${id}`, `run list --task-id ${id}`, `log list --task-id ${id}`])
    await fails(`task ${line}`, 'not found')
})

test('config keeps the file of a switched stack, and a flag wins over a variable over that file', async () => {
  const file = join(folder, 'brought')
  writeFileSync(
    file,
    `[old]\n  url = "${server.url}"\n  token = "hush"\n  org = "o"\n  active = true\n# \n# [eu-central]\n`,
  )
  chmodSync(file, 0o644)
  const options = { variables: { INFLUX_CONFIGS_PATH: file } }
  const withToken = (INFLUX_TOKEN: string) => ({ variables: { INFLUX_TOKEN, ...options.variables } })
  await fails('org list', '401', options)
  await text('org list', withToken(TOKEN))
  await text(`org list --token ${TOKEN}`, withToken('hush'))
  expect(await text(`config create -n new -u ${server.url} -p ada:hush-hush --hide-headers`, options)).toBe(
    `\tnew\t${server.url}\t\n`,
  )
  expect(statSync(file).mode & 0o777).toBe(0o600)
  await text('org list -c new', options)
  expect((await json('config', options)).cookie).toBeDefined()
  await text('config old', options)
  await fails(`config create -n new -u ${server.url}`, 'already exists', options)
  await fails('config set -n gone -o x', 'not found', options)
  await text('config set -n new -o family -a', options)
  expect(await json('config ls', options)).toMatchObject({
    old: { previous: true },
    new: { org: 'family', active: true },
  })
  expect((await json('config -', options)).org).toBe('o')
  expect(await text('config rm old gone', options)).toMatch(
    /^Active\tName\tURL\t+Org\tDeleted\n\*\told\t\S+\to\ttrue\n$/,
  )
  expect(readFileSync(file, 'utf8')).toMatch(/^\[new\]\n[^[]*active = true/)
  writeFileSync(file, '[a]\ntoken = hush\n')
  await fails('org list', 'not valid TOML in line 2', options)
})

test('wrong usage exits with 1, and quotes no value', async () => {
  await fails('bucket list --tokn=hush', 'flag provided but not defined: -tokn')
  await fails('user create -n x -p two hush', 'too many arguments')
  await fails('bucket list -o a --org-id b', 'ambiguous org')
  await fails('bucket make', 'unknown command')
  for (const line of ['stacks', 'org create -n x', 'secret list'])
    await fails(line, 'is not supported: HyperbyteDB has no')
  expect((await runBin(['influx', 'v1', 'dbrp', 'create', '--help'])).stdout).toMatch(/--bucket-id VALUE +required/)
})

test('a server of version 1 lists each bucket once, and a delete spares the other policy', async () => {
  const old = await serveBin(['--data-dir', join(folder, 'old')])
  try {
    const host = `--host ${old.url}`
    for (const name of ['db', 'db/other']) {
      expect(await json(`bucket create -n ${name} ${host}`)).toMatchObject({ id: ID, name })
      await text(`write -b ${name} 'm v=1 1' ${host}`)
    }
    await fails(`bucket create -n db ${host}`, 'already exists')
    expect((await table(`bucket list --hide-headers ${host}`)).map((row) => row.slice(0, 2))).toEqual([
      [ID, 'db'],
      [ID, 'db/other'],
    ])
    await text(`delete -b db --start 1970-01-01T00:00:00Z --stop 1971-01-01T00:00:00Z ${host}`)
    expect([await sumOf('db', host), await sumOf('db/other', host)]).toEqual([undefined, '1'])
  } finally {
    await stopServed(old)
  }
})

test('--extra-http-header reaches a proxy with each request', async () => {
  const seen: unknown[] = []
  const proxy = createServer(({ headers }, res) => {
    seen.push([headers['x-team'], headers['x-site']])
    res.end('{"buckets":[]}')
  }).listen(0, '127.0.0.1')
  onTestFinished(() => void proxy.close())
  await once(proxy, 'listening')
  const list = `bucket list -t other --host http://127.0.0.1:${(proxy.address() as AddressInfo).port}`
  await text(`${list} --extra-http-header X-Team:blue --extra-http-header 'X-Site: a:b'`)
  await text(list, { variables: { INFLUX_EXTRA_HTTP_HEADER: 'X-Team:blue,X-Site:a:b' } })
  expect(new Set(seen.map(String))).toEqual(new Set(['blue,a:b']))
  await fails(`${list} --extra-http-header hush`, 'must be NAME:VALUE')
})

test('restore names the substitutes of --on-conflict', () => fails('restore . --on-conflict skip', '--new-bucket'))
