/** An InfluxDB 3 Core for tests: the real one that HYPERBYTE_INFLUXDB3 names, or else the stand-in. */

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, vi } from 'vitest'
import { runStatement } from '../../../../src/client/run-statement.ts'
import { openTestClient } from '../../../client/open-test-client.ts'
import { listeningPorts } from '../../../conformance/harness/listening-ports.ts'
import { openServerFor } from '../../../daemon/http/open-test-server.ts'
import { openTestEngine } from '../../../engine/open-test-engine.ts'
import { openStandIn } from './stand-in.ts'

const PROGRAM = process.env['HYPERBYTE_INFLUXDB3'] ?? ''
const PATIENCE = { timeout: 120_000, interval: 500 }
export const TOKEN = 'apiv3_the-token-of-the-admin-in-all-tests'

export interface CoreContent {
  /** The retention period of each database, such as `30d`, and its lines in Parquet files. */
  readonly databases: Readonly<Record<string, { readonly retention?: string; readonly lines: readonly string[] }>>
}

export interface TestCore extends AsyncDisposable {
  readonly url: string
  /** These points stay in the WAL. */
  write(database: string, lines: readonly string[]): Promise<void>
  /** Creates a table with one point and drops it. Without a name, it does so with the database. */
  createAndDrop(database: string, table?: string): Promise<void>
  /** A new process answers at the same address. */
  restart(): Promise<void>
}

export function openTestCore(content: CoreContent): Promise<TestCore> {
  return PROGRAM === '' ? openOwn(content) : startReal(content)
}

async function openOwn({ databases }: CoreContent): Promise<TestCore> {
  const stack = new AsyncDisposableStack()
  const db = stack.adopt(await openTestEngine(), (each) => each.remove())
  const { url } = stack.adopt((await openServerFor(db.engine)).server, (server) => server.close())
  const client = stack.use(await openTestClient(url))
  await runStatement(client, 'DROP DATABASE db')
  const write = async (name: string, lines: readonly string[]) => {
    const [database, retentionPolicy = ''] = name.split('/')
    if (!(database in databases)) await runStatement(client, `CREATE DATABASE "${database}"`)
    const body = Buffer.from(lines.join('\n'))
    await client.write({ database, retentionPolicy, precision: 'ns', body, isCompressed: false })
  }
  for (const [name, { retention = 'INF', lines }] of Object.entries(databases)) {
    const [database, policy] = name.split('/')
    const terms = `DURATION ${retention} REPLICATION 1`
    const create = policy ? `RETENTION POLICY "${policy}" ON "${database}"` : `DATABASE "${database}" WITH`
    await runStatement(client, `CREATE ${create} ${terms}`)
    await write(name, lines)
  }
  const all = Object.values(databases).flatMap(({ lines }) => lines)
  const linesOfTable = Map.groupBy(all, (line) => /^\w+/.exec(line)![0])
  const timesInFiles = (table: string) =>
    Array.from(BigInt64Array.from(linesOfTable.get(table) ?? [], (line) => BigInt(line.split(' ').at(-1)!)).sort())
  const standIn = stack.use(await openStandIn(url, { token: TOKEN, fileCountMax: 432, timesInFiles }))
  const createAndDrop = (database: string, table?: string) =>
    table ? write(database, [`${table}-20270101T000000 v=1 1`]) : write(`${database}-20270101T000000`, ['t v=1 1'])
  return {
    url: standIn.url,
    restart: standIn.restart,
    write,
    createAndDrop,
    [Symbol.asyncDispose]: () => stack.disposeAsync(),
  }
}

/** A first process moves the points from its WAL to files, which the second one does only after an hour. */
async function startReal({ databases }: CoreContent): Promise<TestCore> {
  const stack = new AsyncDisposableStack()
  const folder = stack.use(mkdtempDisposableSync(join(tmpdir(), 'influxdb3-'))).path
  writeFileSync(join(folder, 'token.json'), JSON.stringify({ token: TOKEN, name: '_admin' }), { mode: 0o600 })
  let url = ''
  const send = async (method: string, path: string, body?: string) => {
    const headers = { authorization: `Bearer ${TOKEN}`, 'content-type': 'application/json' }
    const answer = await fetch(`${url}/api/v3/${path}`, { method, headers, body })
    const text = await answer.text()
    if (!answer.ok) throw new Error(`${path}: ${text}`)
    return text
  }
  const start = async (...flags: string[]) => {
    const args = [
      ...[
        'serve',
        '--disable-telemetry-upload',
        '--disable-package-management',
        `--http-bind=127.0.0.1:${url === '' ? 0 : new URL(url).port}`,
        '--node-id=node0',
        '--object-store=file',
      ],
      ...[`--data-dir=${folder}/data`, `--admin-token-file=${folder}/token.json`, '--wal-flush-interval=50ms'],
    ]
    const child = spawn(PROGRAM, [...args, ...flags], { cwd: folder, stdio: 'ignore' })
    const exited = once(child, 'exit')
    const stop = async () => void (child.kill() && (await exited))
    stack.defer(stop)
    const isReady = () => {
      url = `http://127.0.0.1:${listeningPorts(child.pid!)[0]}`
      return send('GET', 'configure/database?format=json')
    }
    await vi.waitFor(isReady, PATIENCE)
    return stop
  }
  const write = async (database: string, lines: readonly string[]) =>
    void (await send('POST', `write_lp?db=${database}&precision=nanosecond`, lines.join('\n')))
  let stop: () => Promise<void>
  const restart = async () => {
    await stop()
    stop = await start()
  }
  try {
    stop = await start('--force-snapshot-max-age=1s')
    for (const [db, { retention, lines }] of Object.entries(databases)) {
      await send('POST', 'configure/database', JSON.stringify({ db, retention_period: retention }))
      await write(db, lines)
    }
    for (const [db, { lines }] of Object.entries(databases)) {
      const body = JSON.stringify({ db, q: 'SELECT sum(row_count) AS n FROM system.parquet_files' })
      await vi.waitFor(
        async () => expect(await send('POST', 'query_sql', body)).toBe(`[{"n":${lines.length}}]`),
        PATIENCE,
      )
    }
    await restart()
  } catch (error) {
    await stack.disposeAsync()
    throw error
  }
  const createAndDrop = async (db: string, table?: string) => {
    await write(db, [`${table ?? 't'} v=1 1`])
    await send('DELETE', table ? `configure/table?db=${db}&table=${table}` : `configure/database?db=${db}`)
  }
  return { url, restart, write, createAndDrop, [Symbol.asyncDispose]: () => stack.disposeAsync() }
}
