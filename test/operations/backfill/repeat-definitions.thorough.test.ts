/** Repeats a backfill between two of our servers, while their definitions change. */

import { copyFileSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { ClientError } from '../../../src/client/client-error.ts'
import { HASHES_PATH } from '../../../src/client/documents/token-documents.ts'
import { HttpClient } from '../../../src/client/http-client.ts'
import Run from '../../../src/commands/backfill/run.ts'
import Verify from '../../../src/commands/backfill/verify.ts'
import { tokenAdminOf } from '../../../src/daemon/auth/token-admin.ts'
import { runInProcess } from '../../commands/run-in-process.ts'
import { openServerFor } from '../../daemon/http/open-test-server.ts'
import { openTestEngine, TEST_NOW_NS } from '../../engine/open-test-engine.ts'
import { SECRET_HASH } from '../../support/influxdb-hashes.ts'
import { Random } from '../../support/random.ts'
import { seedsFrom } from '../../support/seed.ts'

const createUser = (name: string) => `CREATE USER ${name} WITH PASSWORD HASH '${SECRET_HASH}'`
const createQuery = (name: string) =>
  `CREATE CONTINUOUS QUERY ${name} ON db BEGIN SELECT max(v) INTO out FROM m GROUP BY time(100w) END`
const createPolicy = (name: string, days: number) =>
  `CREATE RETENTION POLICY ${name} ON db DURATION ${days}d REPLICATION 1 SHARD DURATION 1d`
const VIEW = 'CREATE MATERIALIZED VIEW sums ON db INTO month AS SELECT sum(v) FROM autogen.m GROUP BY time(1d)'

async function serve(statements: string) {
  const db = await openTestEngine()
  await db.ask(`CREATE USER ada WITH PASSWORD 'secret' WITH ALL PRIVILEGES; ${statements}`)
  const { server } = await openServerFor(db.engine, { isAuthEnabled: true })
  onTestFinished(() => server.close().then(() => db.remove()))
  const { catalog } = db.engine
  const tokens = tokenAdminOf(db.engine)
  return {
    db,
    tokens,
    url: server.url.replace('//', '//ada:secret@'),
    createToken: (name: string, details = {}) => tokens.create({ names: [name], scopes: ['read:db'], ...details }),
    /** The state of each definition, by its name in the flags. */
    list: (): Record<string, string> => {
      const users = [...catalog.meta.users.values()].filter(({ name }) => name !== 'ada')
      const { retentionPolicies = [], continuousQueries = [], views = [] } = catalog.database('db') ?? {}
      const entries = [
        ...users.flatMap(({ name, isAdmin, grants }) => [
          [`user ${name}`, 'yes'],
          [`admin right of ${name}`, isAdmin && 'yes'],
          [`privilege of ${name} on db`, grants.get('db')?.replace('NO PRIVILEGES', '')],
        ]),
        ...(catalog.meta.tokens ?? []).map(({ name }) => [`token ${name}`, 'yes']),
        ...continuousQueries.map(({ name }) => [`continuous query ${name} on db`, 'yes']),
        ...views.map(({ name }) => [`view ${name} on db`, 'yes']),
        ...retentionPolicies.map(({ name, durationNs }) => [
          `policy ${name} on db`,
          `${durationNs / 86_400_000_000_000n}`,
        ]),
      ]
      return Object.fromEntries(entries.filter(([, state]) => state))
    },
  }
}

async function open(statements = '') {
  vi.setSystemTime(Number(TEST_NOW_NS / 1_000_000n))
  onTestFinished(() => void vi.useRealTimers())
  const [source, target] = [await serve(statements), await serve('DROP DATABASE db')]
  await source.db.write(`m v=1 ${TEST_NOW_NS - 1n}`)
  const state = join(target.db.dataDir, 'state')
  const flags = ['--source', source.url, '--to', target.url, '--state', state]
  const run = async (...more: string[]) => {
    const { exit, stderr } = await runInProcess(Run, ...flags, '--users', '--yes', ...more)
    return { exit, warnings: stderr.match(/(?<=^warning: ).*/gm) ?? [] }
  }
  return { source, target, state, run, verify: () => runInProcess(Verify, ...flags) }
}

const outcome = (exit: number, ...texts: string[]) => ({
  exit,
  warnings: texts.map((text) => expect.stringContaining(text)),
})

test('what the target has dropped, revoked or narrowed stays so, until the user asks for it', async () => {
  const users = `${createUser('eva')}; GRANT READ ON db TO eva; ${createUser('leo')}; GRANT ALL ON db TO leo; GRANT ALL PRIVILEGES TO leo`
  const { source, target, run } = await open(
    `${users}; ${createQuery('q')}; ${createPolicy('month', 30)}; ${createPolicy('week', 7)} PAST LIMIT 1d; ${VIEW}`,
  )
  await source.createToken('leaked')
  expect(await run()).toEqual(outcome(0))
  expect(target.list()).toEqual(source.list())
  await target.tokens.revoke('leaked')
  await target.db.ask(
    'DROP USER eva; REVOKE WRITE ON db FROM leo; REVOKE ALL PRIVILEGES FROM leo; DROP CONTINUOUS QUERY q ON db',
  )
  await target.db.ask('DROP MATERIALIZED VIEW sums ON db; ALTER RETENTION POLICY week ON db DURATION 2d PAST LIMIT 0s')
  const changed = target.list()
  const subjects = [
    'policy week on db',
    'view sums on db',
    'write limit of week on db',
    'continuous query q on db',
    'user eva',
    'admin right of leo',
    'privilege of leo on db',
    'token leaked',
  ]
  for (const _ of ['second', 'third']) {
    expect(await run()).toEqual(outcome(0, ...subjects.map((subject) => `add --recreate '${subject}'`)))
    expect(target.list()).toEqual(changed)
  }
  await expect(run('--recreate', 'user nobody')).rejects.toMatchObject({ kind: 'missing' })
  expect(await run(...subjects.flatMap((subject) => ['--recreate', subject]))).toEqual(outcome(0))
  expect(target.list()).toEqual(source.list())
})

test('what the source has dropped or changed fails each run, until the target agrees', async () => {
  const { source, target, run } = await open(
    ['leo', 'ann', 'bob'].map(createUser).join(';') +
      `; GRANT READ ON db TO leo; ${createPolicy('week', 7)}; CREATE DATABASE old`,
  )
  await run()
  await source.db.ask(
    "DROP USER leo; SET PASSWORD FOR ann = 'new'; DROP USER bob; ALTER RETENTION POLICY week ON db DURATION 2d; DROP DATABASE old",
  )
  for (const _ of ['second', 'third']) {
    const steps = [
      'DURATION 48h',
      'hyperbyte user password ann',
      'DROP USER "leo"',
      'DROP USER "bob"',
      'DROP DATABASE "old"',
    ]
    expect(await run()).toEqual(outcome(3, ...steps))
  }
  await target.db.ask(
    "DROP USER leo; SET PASSWORD FOR ann = 'new'; ALTER RETENTION POLICY week ON db DURATION 2d; DROP DATABASE old",
  )
  expect(await run('--leave-out', 'user bob')).toEqual(outcome(0))
  expect(await run()).toEqual(outcome(0))
  expect(target.list()).toEqual({ ...source.list(), 'user bob': 'yes' })
})

test('a revoked token does not return under a new name, and a dropped user gets no new one', async () => {
  const { source, target, run } = await open(createUser('eva'))
  const value = 'v'.repeat(32)
  await source.createToken('panel', { value })
  await run()
  await target.tokens.revoke('panel')
  await target.db.ask('DROP USER eva')
  await source.tokens.revoke('panel')
  await source.createToken('wall', { value })
  await source.createToken('laptop', { user: 'eva' })
  expect(await run()).toEqual(outcome(0, 'user eva', 'token panel', 'token laptop is not copied'))
  expect((await target.tokens.list()).tokens).toEqual([])
})

test.each([
  ['database other', 'DROP DATABASE other'],
  ['policy week on db', 'DROP RETENTION POLICY week ON db'],
])('a run neither creates the %s again, nor succeeds without it, and copies the rest', async (subject, drop) => {
  const { source, target, run, verify } = await open(`${createPolicy('week', 7)}; CREATE DATABASE other`)
  const write = (db: string, rp: string, value: number) =>
    fetch(`${source.url.replace('ada:secret@', '')}/write?u=ada&p=secret&db=${db}&rp=${rp}`, {
      method: 'POST',
      body: `n v=${value} ${TEST_NOW_NS - BigInt(value)}`,
    })
  for (const value of [1, 2, 3]) {
    for (const [db, rp] of [
      ['db', 'week'],
      ['other', ''],
      ['db', ''],
    ])
      expect((await write(db, rp, value)).status).toBe(204)
    expect(await run()).toEqual(
      value === 1 ? outcome(0) : outcome(3, `lacks the ${subject}, which an earlier run has copied`),
    )
    expect((await target.db.ask('SELECT count(v) FROM n')).join()).toContain(`count=${value}`)
    if (value === 1) await target.db.ask(drop)
  }
  expect(await verify()).toMatchObject({ exit: 8 })
  expect(await run('--leave-out', subject)).toEqual(outcome(0))
  expect(await verify()).toMatchObject({ exit: 0 })
  const { catalog } = target.db.engine
  expect([catalog.database('other'), target.list()['policy week on db']].filter(Boolean)).toHaveLength(1)
})

test.each(['CREATE USER', 'GRANT READ'])(
  'a kill right after %s does not let the next run undo a revocation',
  async (statement) => {
    const { target, state, run } = await open(`${createUser('eva')}; GRANT READ ON db TO eva`)
    const [ledger, killed] = ['definitions.jsonl', 'killed'].map((name) => join(state, name))
    const { query } = HttpClient.prototype
    const spy = vi.spyOn(HttpClient.prototype, 'query').mockImplementation(function (this: HttpClient, call) {
      if (call.text.startsWith(statement)) copyFileSync(ledger, killed)
      return query.call(this, call)
    })
    await run().finally(() => spy.mockRestore())
    copyFileSync(killed, ledger)
    const subject = statement === 'CREATE USER' ? 'user eva' : 'privilege of eva on db'
    await target.db.ask(statement === 'CREATE USER' ? 'DROP USER eva' : 'REVOKE ALL ON db FROM eva')
    expect(await run()).toEqual(outcome(3, `the ${subject} is not copied`))
    expect(target.list()[subject]).toBeUndefined()
    expect(await run('--recreate', subject)).toEqual(outcome(0))
    expect(target.list()['privilege of eva on db']).toBe('READ')
  },
)

test('with a state of 0.9.0, a missing user or token is named, and a new one is created', async () => {
  const { source, target, state, run } = await open(
    `${createUser('eva')}; GRANT READ ON db TO eva; ${createUser('leo')}; GRANT READ ON db TO leo`,
  )
  await source.createToken('leaked')
  await run()
  rmSync(join(state, 'definitions.jsonl'))
  writeFileSync(join(state, 'tokens.json'), JSON.stringify({ leaked: 'digest' }))
  await target.tokens.revoke('leaked')
  await target.db.ask('DROP USER eva; REVOKE READ ON db FROM leo')
  await source.db.ask(createUser('new'))
  for (const _ of ['second', 'third'])
    expect(await run()).toEqual(
      outcome(3, 'user eva is not copied', 'privilege of leo on db is not copied', 'token leaked is not copied'),
    )
  expect(Object.keys(target.list())).toEqual(['user leo', 'user new', 'policy autogen on db'])
  expect(await run('--recreate', 'uncertain')).toEqual(outcome(0))
  expect(target.list()).toEqual(source.list())
})

test.each(seedsFrom(1, 6))(
  'generated changes on both sides never revive anything, and hide nothing (seed %i)',
  async (seed) => {
    const random = new Random(seed)
    const { source, target, run } = await open(`${createUser('p0')}; ${createUser('p1')}`)
    type Side = typeof source
    // Each definition has its states from the narrowest to the widest, and the way to set one.
    const grant = (name: string) => (side: Side, to?: string) =>
      side.db.ask(to ? `GRANT ${to} ON db TO ${name}` : `REVOKE ALL ON db FROM ${name}`)
    const kinds: Record<string, [(string | undefined)[], (side: Side, to?: string) => Promise<unknown>]> = {}
    for (const i of [0, 1]) {
      const either = (create: string, drop: string) => (side: Side, to?: string) => side.db.ask(to ? create : drop)
      kinds[`user u${i}`] = [[undefined, 'yes'], either(createUser(`u${i}`), `DROP USER u${i}`)]
      kinds[`admin right of p${i}`] = [
        [undefined, 'yes'],
        either(`GRANT ALL PRIVILEGES TO p${i}`, `REVOKE ALL PRIVILEGES FROM p${i}`),
      ]
      kinds[`privilege of p${i} on db`] = [[undefined, 'READ', 'ALL PRIVILEGES'], grant(`p${i}`)]
      kinds[`continuous query q${i} on db`] = [
        [undefined, 'yes'],
        either(createQuery(`q${i}`), `DROP CONTINUOUS QUERY q${i} ON db`),
      ]
      kinds[`token t${i}`] = [
        [undefined, 'yes'],
        (side, to) => (to ? side.createToken(`t${i}`, { value: `${i}`.repeat(32) }) : side.tokens.revoke(`t${i}`)),
      ]
      kinds[`policy r${i} on db`] = [
        ['2', '7', '30'],
        (side, to) => side.db.ask(`ALTER RETENTION POLICY r${i} ON db DURATION ${to}d`),
      ]
      await source.db.ask(createPolicy(`r${i}`, 7))
    }
    await run()
    // The last state on which both sides agreed.
    const agreed: Record<string, string | undefined> = source.list()
    for (let round = 0; round < 8; round++) {
      for (const [subject, [states, set]] of Object.entries(kinds)) {
        for (const side of [source, target]) {
          const [now, to] = [side.list()[subject], random.pick(states)]
          // The target's own definitions are not the subject.
          const isAllowed = side === source || agreed[subject] !== undefined
          if (isAllowed && to !== now && random.chance(0.4)) await set(side, to)
        }
      }
      const [here, before] = [source.list(), target.list()]
      const { exit, warnings } = await run()
      const expected = { ...before }
      const outdated = Object.entries(kinds).flatMap(([subject, [states]]) => {
        const [ofSource, ofTarget, base] = [here, before, agreed].map((side) => states.indexOf(side[subject]))
        if (ofTarget === base && ofSource > base) expected[subject] = here[subject]
        if (expected[subject] === here[subject]) agreed[subject] = here[subject]
        return ofSource !== base && ofSource < ofTarget ? [subject] : []
      })
      expect(target.list()).toEqual(expected)
      const named = warnings.flatMap((text) => /--leave-out '(.*)'/.exec(text)?.[1] ?? [])
      expect([exit, named.sort()]).toEqual([outdated.length > 0 ? 3 : 0, outdated.sort()])
    }
  },
)

test('new-passwords has only the password that works for a user who was created again', async () => {
  const { source, target, state, run } = await open(['eva', 'evan'].map(createUser).join(';'))
  // Like InfluxDB, the source does not give out its hashes.
  const { getJson } = HttpClient.prototype
  const spy = vi.spyOn(HttpClient.prototype, 'getJson').mockImplementation(function (this: HttpClient, path, ...rest) {
    const isWithheld = path === HASHES_PATH && this.name.endsWith(new URL(source.url).host)
    return isWithheld ? Promise.reject(new ClientError('missing', 'not found')) : getJson.call(this, path, ...rest)
  })
  onTestFinished(() => spy.mockRestore())
  const file = join(state, 'new-passwords')
  const readLogins = () =>
    readFileSync(file, 'utf8')
      .match(/.+/g)!
      .map((line) => line.split('\t'))
  const recreate = async () => {
    await target.db.ask('DROP USER eva')
    expect(await run('--recreate', 'user eva')).toMatchObject({ exit: 0 })
  }
  await run()
  await recreate()
  expect(readLogins().map(([name]) => name)).toEqual(['evan', 'eva'])
  for (const [name, password] of readLogins()) {
    const response = await fetch(`${new URL(target.url).origin}/query?q=SHOW DATABASES&u=${name}&p=${password}`)
    expect(response.status, await response.text()).toBe(200)
  }
  expect(statSync(file).mode & 0o777).toBe(0o600)

  spy.mockRestore()
  await recreate()
  expect(readLogins().map(([name]) => name)).toEqual(['evan'])
})
