/** Deletes values from the table `points`, on one replica of each shard. Each function resolves when no query sees them any more. */

import { setTimeout as sleep } from 'node:timers/promises'
import type { TimeRange } from '../domain/time-range.js'
import { isWithin } from '../metadata/field-types.js'
import { rangeOfPartition } from './schema.js'
import type { Server } from './server.js'
import type { Servers } from './servers.js'
import { isIn, isInRange, stringLiteral } from './sql-text.js'

/** A DELETE without a partition makes ClickHouse read every part. With one, it only renames the others. */
const NAMED_PARTITIONS_MAX = 8
const ATTEMPTS_MAX = 10
const RETRY_MS = 200
/** By default ClickHouse refuses to drop more than 50 GB. */
const DROP_SETTINGS = { max_partition_size_to_drop: 0, alter_sync: 2 }

export async function deleteWhere(servers: Servers, condition: string): Promise<void> {
  const table = servers.tables.localPoints
  await onEachShard(servers, async (server) => {
    const found = await server.rows<{ id: string }>(
      `SELECT DISTINCT _partition_id AS id FROM ${table} WHERE ${condition} LIMIT ${NAMED_PARTITIONS_MAX + 1}`,
    )
    const places =
      found.length > NAMED_PARTITIONS_MAX ? [''] : found.map(({ id }) => `IN PARTITION ID ${stringLiteral(id)}`)
    for (const place of places) await runDelete(server, `DELETE FROM ${table} ${place} WHERE ${condition}`)
  })
}

/** A DROP PARTITION interrupts all mutations of its table. ClickHouse reports that as a failure, although it goes on with them. */
async function runDelete(server: Server, sql: string): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    try {
      await server.run({ sql, settings: { lightweight_deletes_sync: 2 } })
      return
    } catch (error) {
      if (attempt === ATTEMPTS_MAX || !(error as Error).message.includes('(ABORTED)')) throw error
      await sleep(attempt * RETRY_MS)
    }
  }
}

/** Deletes all values of the policies in the range. Whole partitions cost nothing. */
export async function deleteRange(
  servers: Servers,
  policies: readonly bigint[],
  range: TimeRange | null,
): Promise<void> {
  const table = servers.tables.localPoints
  const isWhole = (key: readonly bigint[]): boolean => {
    const times = rangeOfPartition(key)
    return range === null || (times !== null && isWithin(times, range))
  }
  await onEachShard(servers, async (server) => {
    const partitions = await listPartitions(server, table)
    await dropPartitions(
      server,
      table,
      partitions.filter((key) => policies.includes(key[0]) && isWhole(key)),
    )
  })
  if (range !== null) await deleteWhere(servers, `${isIn('policy', policies)} AND ${isInRange(range)}`)
}

/** Returns the key of each partition. */
export async function listPartitions(server: Server, table: string): Promise<bigint[][]> {
  const [database, name] = table.replaceAll('`', '').split('.').map(stringLiteral)
  const sql = `SELECT DISTINCT partition FROM system.parts WHERE database = ${database} AND table = ${name} AND active`
  return (await server.rows<{ partition: string }>(sql)).map(({ partition }) => partition.match(/-?\d+/g)!.map(BigInt))
}

export async function dropPartitions(server: Server, table: string, keys: readonly bigint[][]): Promise<void> {
  if (keys.length === 0) return
  const drops = keys.map((key) => `DROP PARTITION ID '${key.join('-')}'`)
  await server.run({ sql: `ALTER TABLE ${table} ${drops.join(', ')}`, settings: DROP_SETTINGS })
}

async function onEachShard(servers: Servers, work: (server: Server) => Promise<void>): Promise<void> {
  const results = await Promise.allSettled(servers.shards.map((shard) => servers.use(shard, work)))
  for (const result of results) if (result.status === 'rejected') throw result.reason
}
