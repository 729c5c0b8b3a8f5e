/**
 * Shows one of our servers as an InfluxDB 3 Core 3.12, as far as a backfill can tell. It has Core's token check, process ID, system tables and limit
 * of files. It reads the points with InfluxQL, and SQLite runs the SQL over them. `from-influxdb3.thorough.test.ts` also runs on a real Core.
 *
 * Each policy is a database, and a file has up to ten minutes of a table. A name that ends with a date was dropped.
 */

import { randomUUID } from 'node:crypto'
import { createServer } from 'node:http'
import { DatabaseSync } from 'node:sqlite'
import { text } from 'node:stream/consumers'
import { listOwnDatabases, listPolicies } from '../../../../src/client/list-schema.ts'
import { rowsOf, runStatement } from '../../../../src/client/run-statement.ts'
import { parseGoDuration } from '../../../../src/client/text/parse-duration.ts'
import { quoteName, quoteSqlName } from '../../../../src/engine/client.ts'
import { listTables } from '../../../../src/operations/rows/list-tables.ts'
import { openTestClient } from '../../../client/open-test-client.ts'
import { listen } from '../../../support/listen.ts'

export interface StandInOptions {
  readonly token?: string
  readonly fileCountMax: number
  /** The times of a table that are in files, ascending. All other points are only in the WAL. */
  readonly timesInFiles: (table: string) => readonly bigint[]
  /** Only the databases that pass are shown. */
  readonly isShown?: (database: string) => boolean
}

const FILE_NS = 600_000_000_000n
const DROPPED = /-\d{8}T\d{6}$/
const BOUNDS = /FROM "((?:[^"]|"")*)" WHERE time >= to_timestamp_nanos\((\S+)\) AND time <= to_timestamp_nanos\((\S+)\)/

export async function openStandIn(ownUrl: string, options: StandInOptions) {
  const { token, fileCountMax, timesInFiles, isShown = () => true } = options
  const target = await openTestClient(ownUrl)
  const listPlaces = async () => {
    const places = await Array.fromAsync((await listOwnDatabases(target)).filter(isShown), async (database) =>
      (await listPolicies(target, database)).map(({ name: retentionPolicy, duration }) => {
        const name = retentionPolicy === 'autogen' ? database : `${database}/${retentionPolicy}`
        return { name, target, database, retentionPolicy, retentionNs: parseGoDuration(duration) || null }
      }),
    )
    return places.flat()
  }
  type Place = Awaited<ReturnType<typeof listPlaces>>[number]
  let places: Place[] = []
  let processId = randomUUID()

  function listFiles(table: string) {
    const chunks = Map.groupBy(timesInFiles(table), (ns) => ns - (((ns % FILE_NS) + FILE_NS) % FILE_NS))
    return Array.from(chunks.values(), (times) => [times[0], times.at(-1)!])
  }

  async function askSystem(sql: string, own: Place | undefined): Promise<string> {
    using sqlite = openSqlite()
    const table = /system\.(\w+)/.exec(sql)![1]
    const create = (columns: string) => createTable(sqlite, `system.${table}`, columns.split(', '))
    if (!own && table === 'databases') {
      const add = create('database_name, retention_period_ns, deleted')
      for (const { name, retentionNs } of [{ name: '_internal', retentionNs: null }, ...places])
        add(name, retentionNs, +DROPPED.test(name))
    } else if (!own && table === 'tables') {
      const add = create('database_name, table_name, deleted')
      for (const place of places)
        for (const { measurement } of await listTables(place)) add(place.name, measurement, +DROPPED.test(measurement))
    } else if (own && table === 'influxdb_schema') {
      const add = create('measurement, key, data_type')
      for (const { measurement, tagKeys, types } of await listTables(own)) {
        for (const key of tagKeys) add(measurement, key, 'tag')
        for (const [key, [type]] of types) add(measurement, key, type === 'unsigned' ? 'uinteger' : type)
        add(measurement, 'time', 'time')
      }
    } else if (own && table === 'parquet_files') {
      const add = create('table_name, min_time, max_time')
      for (const { measurement } of await listTables(own))
        for (const edges of listFiles(measurement)) add(measurement, ...edges)
    }
    return answerOf(sqlite, sql)
  }

  async function askPoints(sql: string, own: Place, table: string, bounds: string): Promise<string> {
    const q = `SELECT * FROM ${quoteName(own.retentionPolicy)}.${quoteName(table)} WHERE ${bounds}`
    if (sql.startsWith('SELECT *')) {
      const body = JSON.stringify({ db: own.database, q })
      const answer = await fetch(`${ownUrl}/api/v3/query_influxql`, { method: 'POST', body })
      return (await answer.text()).replaceAll(`{"iox::measurement":${JSON.stringify(table)},`, '{')
    }
    using sqlite = openSqlite()
    const fields = Array.from(sql.matchAll(/count\("((?:[^"]|"")*)"\)/g), ([, name]) => name.replaceAll('""', '"'))
    const add = createTable(sqlite, quoteSqlName(table), ['time', ...fields])
    // The other queries only count the values.
    for (const row of rowsOf(await runStatement(target, q, { database: own.database })))
      add(BigInt(row['time']!), ...fields.map((name) => (row[name] == null ? null : 1)))
    return answerOf(sqlite, sql)
  }

  async function query(body: string): Promise<[status: number, body: string]> {
    const { db, q: sql } = JSON.parse(body)
    if (!places.some(({ name }) => name === db)) places = await listPlaces()
    const own = places.find(({ name }) => name === db)
    if (!own && db !== '_internal') return [404, JSON.stringify({ error: `query error: database not found: ${db}` })]
    if (sql.includes(' FROM system.')) return [200, await askSystem(sql, own)]
    const [, quoted, first, last] = BOUNDS.exec(sql)!
    const table = quoted.replaceAll('""', '"')
    const files = listFiles(table)
    const { length } = files.filter(([min, max]) => min <= BigInt(last) && max >= BigInt(first))
    if (length > fileCountMax)
      return [500, `External error: Query would scan ${fileCountMax} Parquet files, exceeding the file limit.`]
    return [200, await askPoints(sql, own!, table, `time >= ${first} AND time <= ${last}`)]
  }

  const server = createServer(async (req, res) => {
    const body = await text(req)
    if (token !== undefined && req.headers.authorization !== `Bearer ${token}`)
      return res.writeHead(401).end('{"error": "the request was not authenticated"}')
    if (req.url === '/ping')
      return res
        .writeHead(200, { 'x-influxdb-version': '3.12.4', 'x-influxdb-build': 'Core' })
        .end(JSON.stringify({ process_id: processId }))
    if (req.url !== '/api/v3/query_sql') return res.writeHead(404).end('not found')
    const [status, answer] = await query(body).catch((error) => [400, String(error)] as const)
    res.writeHead(status).end(answer)
  })
  const close = async () => {
    server.close().closeAllConnections()
    await target.close()
  }
  const restart = async () => {
    processId = randomUUID()
  }
  return { url: await listen(server), restart, [Symbol.asyncDispose]: close }
}

function openSqlite(): DatabaseSync {
  const sqlite = new DatabaseSync(':memory:', { readBigInts: true })
  sqlite.function('to_timestamp_nanos', { useBigIntArguments: true }, (timeNs) => timeNs)
  sqlite.exec(`ATTACH ':memory:' AS system`)
  return sqlite
}

/** Returns a function that adds a row. */
function createTable(sqlite: DatabaseSync, table: string, columns: readonly string[]) {
  sqlite.exec(`CREATE TABLE ${table} (${columns.map((name) => quoteSqlName(name))})`)
  const statement = sqlite.prepare(`INSERT INTO ${table} VALUES (${columns.map(() => '?')})`)
  return (...values: (string | bigint | number | null)[]) => statement.run(...values)
}

function answerOf(sqlite: DatabaseSync, sql: string): string {
  return JSON.stringify(sqlite.prepare(sql).all(), (_, value) =>
    typeof value === 'bigint' ? JSON.rawJSON(`${value}`) : (value ?? undefined),
  )
}
