/** A replace loses no acknowledged point: each one is in the safety set or in the restored database. */

import { once } from 'node:events'
import { createServer, request } from 'node:http'
import type { AddressInfo } from 'node:net'
import { buffer } from 'node:stream/consumers'
import { expect, onTestFinished, test } from 'vitest'
import { countsOf, openIncident } from './open-incident.js'

async function openSite() {
  const clock = { skippedMs: 0 }
  const incident = await openIncident(() => ({ monotonicMs: () => performance.now() + clock.skippedMs }))
  const alias = { name: 'sensors', id: '0123456789abcdef' }
  await incident.db.engine.applyMeta({ kind: 'set-alias', database: 'db', retentionPolicy: 'autogen', alias })
  await incident.put('temp', 1, 3)
  await incident.save()
  let count = 0
  const write = async (path = '/write?db=db') =>
    (await fetch(incident.url + path, { method: 'POST', body: `probe v=1 ${++count}` })).status
  const proxy = await openProxy(incident.url)
  const replace = (flags = '') => incident.run(`restore --host ${proxy.url} --temp-dir . --if-exists replace${flags}`)
  const undo = ({ stderr }: { stderr: string }) => replace(` --set ${/backed up as (\S+),/.exec(stderr)![1]}`)
  return { clock, write, proxy, replace, undo, ...incident }
}

/** `before` gets the path and body of each request. If it returns a status, the server does not get the request. */
async function openProxy(upstream: string) {
  const proxy = { url: '', before: async (_request: string): Promise<number | undefined> => undefined }
  const server = createServer(async (req, res) => {
    const { method, headers, url } = req
    const body = await buffer(req)
    const status = await proxy.before(`${url} ${body}`)
    if (status !== undefined) return void res.writeHead(status).end()
    request(upstream + url, { method, headers }, (answer) =>
      answer.pipe(res.writeHead(answer.statusCode!, answer.headers)),
    ).end(body)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  proxy.url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  return proxy
}

test('writes get 204 or 503 at each step of a replace, and the undo brings back those that it dropped', async () => {
  const { db, write, proxy, replace, undo } = await openSite()
  const statuses: number[] = []
  proxy.before = async () => void statuses.push(await write(), await write('/api/v2/write?bucket=sensors'))
  const replaced = await replace()
  expect(replaced.exit, replaced.stderr).toBe(0)
  proxy.before = async () => undefined
  const { probe: keptCount } = await countsOf(db)
  await undo(replaced)
  const { probe: savedCount } = await countsOf(db)
  expect(keptCount + savedCount).toBe(statuses.filter((status) => status === 204).length)
  expect(new Set(statuses)).toEqual(new Set([204, 503]))
})

test('a pause spares other databases, and also refuses SELECT INTO', async () => {
  const { db, write } = await openSite()
  await db.ask('CREATE DATABASE other')
  await db.engine.pauses.take({ kind: 'begin', id: 'a', databases: ['db'] })
  expect([await write(), await write('/write?db=other'), await write('/write?db=none')]).toEqual([503, 204, 404])
  await db.ask('SELECT v INTO db..probe FROM other..probe').catch(() => {})
  expect(await countsOf(db)).toEqual({ temp: 3 })
})

test('a pause begins after the writes that are under way', async () => {
  const { db, put } = await openSite()
  const writing = put('temp', 4, 20_000)
  await db.engine.pauses.take({ kind: 'begin', id: 'a', databases: ['db'] })
  expect(await countsOf(db)).toEqual({ temp: 20_000 })
  await writing
})

test('a restore that stalls until its pause has lapsed drops nothing, and saves the new points in its next run', async () => {
  const { db, write, clock, proxy, replace, undo, run } = await openSite()
  proxy.before = async (request) => {
    if (!request.includes('DROP+DATABASE') || clock.skippedMs > 0) return
    clock.skippedMs = 30_000
    await write()
  }
  expect(await replace()).toMatchObject({ exit: 7, stderr: expect.stringContaining('has ended early') })
  expect(await countsOf(db)).toEqual({ probe: 1, temp: 3 })
  for (const flags of ['', ' --if-exists merge', ' --if-exists merge --resume', ' --if-exists replace']) {
    const { exit, stderr } = await run(`restore --host ${proxy.url} --temp-dir .${flags}`)
    expect([exit, stderr]).toEqual([7, expect.stringContaining('--if-exists replace of db has not finished')])
    expect(await countsOf(db)).toEqual({ probe: 1, temp: 3 })
  }
  const replaced = await replace(' --resume')
  expect(replaced.stderr).toContain('after an undo, restore it too')
  expect(await countsOf(db)).toEqual({ temp: 3 })
  await undo(replaced)
  expect(await countsOf(db)).toEqual({ probe: 1, temp: 3 })
})

test('a restore that fails ends its pause', async () => {
  const { write, proxy, replace } = await openSite()
  proxy.before = async (request) => (request.includes('DROP+DATABASE') ? 400 : undefined)
  expect((await replace()).stderr).toContain('has not finished replacing db')
  expect(await write()).toBe(204)
})

test('a server that cannot pause is refused by name, and keeps its points', async () => {
  const { db, write, proxy, replace } = await openSite()
  await write()
  proxy.before = async (request) => (request.includes('write-pauses') ? 404 : undefined)
  expect(await replace()).toMatchObject({ exit: 7, stderr: expect.stringContaining('is not HyperbyteDB') })
  expect(await countsOf(db)).toEqual({ probe: 1, temp: 3 })
})
