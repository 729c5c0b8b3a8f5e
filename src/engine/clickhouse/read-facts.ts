/** Asks one server of ClickHouse for its place in the cluster and the state of its tables. It refuses a server that cannot hold our rows. */

import { HyperbyteError } from '../domain/errors.js'
import type { ClickHouseAccess } from '../ports/clickhouse-options.js'
import { FIRST_SHARD, layoutOf, type Place } from './schema.js'
import type { Server } from './server.js'
import { stringLiteral } from './sql-text.js'

const CLICKHOUSE_VERSION_MIN = [25, 8] as const
/** A server that is silent for this long counts as down. */
export const PROBE = { timeoutMs: 10_000, isProbe: true }

export interface ServerFacts extends Place {
  readonly version: string
  readonly replicaCount: number
  /** `internal_replication` of its shard. Without it, an insert goes to every replica. */
  readonly isReplicationInternal: boolean
  readonly hasTables: boolean
  /** Of the table of points on this server. */
  readonly partCount: number
  readonly byteCount: number
  readonly valueCount: number
  readonly freeBytes: number
  /** The parts of the fullest partition, in any table of the database. */
  readonly partitionPartCount: number
  /** Whether deleted values are still on its disk. */
  readonly hasMasks: boolean
}

interface ProbeRow {
  readonly version: string
  readonly layout: string
  readonly engine: string
  readonly hasKeeper: number
  /** Shard, weight, whether it is this server, address, and `internal_replication` of each replica. */
  readonly replicas: readonly (readonly [number, number, number, string, number])[]
  readonly partitions: readonly [partCountMax: string, hasMasks: number]
  readonly totals: readonly [parts: string, bytes: string, values: string]
  readonly freeBytes: string
}

export async function readFacts(
  server: Server,
  { database, cluster }: ClickHouseAccess,
  isNew: boolean,
): Promise<ServerFacts> {
  const refuse = (text: string): never => {
    throw new HyperbyteError('unsupported', `ClickHouse at ${server.url} ${text}`)
  }
  if (isNew) {
    const version = await server.version(PROBE)
    const [year, month] = version.split('.').map(Number)
    const [yearMin, monthMin] = CLICKHOUSE_VERSION_MIN
    if (!(year * 100 + month >= yearMin * 100 + monthMin))
      refuse(`has version ${version}; ${yearMin}.${monthMin} or newer is needed`)
  }
  const inDatabase = `database = ${stringLiteral(database)}`
  const points = stringLiteral(cluster === '' ? 'points' : 'points_local')
  const [row] = await server.rows<ProbeRow>(
    `SELECT version() AS version, any(comment) AS layout, any(engine) AS engine,
      (sum(ifNull(active_parts, 0)), sum(ifNull(total_bytes, 0)), sum(ifNull(total_rows, 0))) AS totals,
      (SELECT count() > 0 FROM system.tables WHERE database = 'system' AND name = 'zookeeper') AS hasKeeper,
      (SELECT groupArray((shard_num, shard_weight, is_local, host_name || ':' || toString(port), internal_replication)) FROM system.clusters
        WHERE cluster = ${stringLiteral(cluster)}) AS replicas,
      (SELECT (max(partCount), max(isMasked)) FROM
        (SELECT count() AS partCount, max(has_lightweight_delete) AS isMasked FROM system.parts
          WHERE ${inDatabase} AND active GROUP BY table, partition_id)) AS partitions,
      (SELECT min(unreserved_space) FROM system.disks) AS freeBytes FROM system.tables WHERE ${inDatabase} AND name = ${points}`,
    PROBE,
  )
  const replicas = cluster === '' ? ([[FIRST_SHARD, 1, 1, '', 1]] as const) : row.replicas
  const [shard, , , address, isInternal] =
    replicas.find(([, , isLocal]) => isLocal) ?? refuse(`is no member of a cluster "${cluster}" in its remote_servers`)
  const replicaCount = replicas.filter(([each]) => each === shard).length
  const isReplicated = row.layout === '' ? cluster !== '' && row.hasKeeper === 1 : row.engine.startsWith('Replicated')
  if (replicaCount > 1 && !isReplicated) {
    refuse(
      row.layout === ''
        ? 'has replicas, but shows no Keeper; hyperbyte doctor checks the privileges'
        : 'has replicas, but its tables were made without a Keeper',
    )
  }
  const weights = [...new Map(replicas.map(([each, weight]) => [each, weight])).values()]
  const place = { shard, weights, replica: isReplicated ? address : null }
  if (row.layout !== '' && row.layout !== layoutOf(place)) {
    refuse(`has the tables of "${row.layout}", and is now "${layoutOf(place)}": shards cannot be added or moved`)
  }
  const [partCount, byteCount, valueCount] = row.totals.map(Number)
  const sizes = { partCount, byteCount, valueCount, freeBytes: Number(row.freeBytes) }
  const partitions = { partitionPartCount: Number(row.partitions[0]), hasMasks: row.partitions[1] === 1 }
  const replication = { replicaCount, isReplicationInternal: isInternal === 1 }
  return { ...place, ...sizes, ...partitions, ...replication, version: row.version, hasTables: row.layout !== '' }
}
