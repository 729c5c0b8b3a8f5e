/**
 * Release 0.10.0 wrote `kept-logins`: the directory `data` as `kill -9` leaves it, its backups in `repo`, and the `state` of the backfill that
 * has filled `plant`. The server ran with authentication, and its admin is `ada`. The database `gone` was dropped between the two backups,
 * which has suspended the scope of `reader.token`. The point of `unit=b` is only in the WAL.
 */

import { execFileSync } from 'node:child_process'
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { runHere } from '../support/run-here.ts'
import { serveBin, stopServed } from '../support/serve-bin.ts'

const FIXTURE = path.join(import.meta.dirname, '../fixtures/released/kept-logins.tar.gz')
const ADMIN = 'u=ada&p=correct-horse'
/** The points of `unit=a`, one for each second. They have too many decimals for the packing of short floats. */
const TEMPERATURES = Array.from({ length: 2000 }, (_, i) => 20 + ((i * 7) % 1000) / 1024 + 2 ** -30)

function unpack(): string {
  const cwd = mkdtempSync(path.join(tmpdir(), 'hyperbyte-released-'))
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  execFileSync('tar', ['-xzf', FIXTURE, '-C', cwd])
  return cwd
}

async function serve(cwd: string, dataDir: string) {
  const server = await serveBin(['--data-dir', dataDir], { cwd })
  onTestFinished(async () => void (await stopServed(server)))
  /** Resolves with the values of the first field, or with the status of a refusal. */
  const ask = async (login: string, database: string, q: string) => {
    const body = new URLSearchParams({ q })
    const response = await fetch(`${server.url}/query?db=${database}&${login}`, { method: 'POST', body })
    const { results } = await response.json()
    return response.ok ? results[0].series?.[0].values.map((row: number[]) => row[1]) : response.status
  }
  return { url: server.url, adminUrl: server.url.replace('//', '//ada:correct-horse@'), ask }
}

test.each(['data', 'restored'])('the directory %s has its points, and asks for a login', async (dataDir) => {
  const cwd = unpack()
  if (dataDir === 'restored')
    expect(await runHere(['restore', '--repo', 'repo', '--into', dataDir], { cwd })).toMatchObject({ exit: 0 })
  const { ask } = await serve(cwd, dataDir)
  expect(await ask(ADMIN, 'plant', "SELECT temp FROM boiler WHERE unit = 'a'")).toEqual(TEMPERATURES)
  expect(await ask(ADMIN, 'plant', "SELECT temp FROM boiler WHERE unit = 'b'")).toEqual(
    dataDir === 'data' ? [5] : undefined,
  )
  expect(await ask('', 'plant', 'SELECT temp FROM boiler')).toBe(401)
})

test('a restore of the dropped database gives the token its scope again', async () => {
  const cwd = unpack()
  const { ask, adminUrl } = await serve(cwd, 'data')
  const reader = `u=reader&p=${readFileSync(path.join(cwd, 'reader.token'), 'utf8').trim()}`
  expect(await ask(reader, 'gone', 'SELECT v FROM m')).toBe(403)
  const [first] = readdirSync(path.join(cwd, 'repo/sets'))
    .map((file) => path.parse(file).name)
    .sort()
  const restore = ['restore', '--set', first, '--repo', 'repo', '--host', adminUrl, '-d', 'gone']
  expect(await runHere(restore, { cwd })).toMatchObject({ exit: 0 })
  expect(await ask(reader, 'gone', 'SELECT v FROM m')).toEqual([1])
})

test('with the state of the backfill, a later run keeps a delete on the target', async () => {
  const cwd = unpack()
  const [source, target] = [await serve(cwd, 'source'), await serve(cwd, 'data')]
  await source.ask('', 'plant', 'CREATE DATABASE plant')
  const lines = [...TEMPERATURES, 99].map((temp, i) => `boiler,unit=a temp=${temp} ${1_700_000_000 + i}`)
  await fetch(`${source.url}/write?db=plant&precision=s`, { method: 'POST', body: lines.join('\n') })
  await target.ask(ADMIN, 'plant', 'DELETE FROM boiler WHERE time = 1700000000s')
  const run = ['backfill', 'run', '--source', source.url, '--to', target.adminUrl, '--state', 'state', '--same-target']
  expect(await runHere(run, { cwd })).toMatchObject({ exit: 0 })
  expect(await target.ask(ADMIN, 'plant', 'SELECT temp FROM boiler')).toEqual([...TEMPERATURES.slice(1), 99])
})
