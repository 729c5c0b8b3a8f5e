/** Finds the troubles of ClickHouse: servers that are away, full disks, and merges that fall behind. Pure. */

import type { ClickHouseSample, ClickHouseServerSample } from '../documents/clickhouse-sample.js'
import type { StatusReason } from './node-reasons.js'

type Trouble = Omit<StatusReason, 'node'>

const MIB = 2 ** 20
const FREE_CRITICAL = 1024 * MIB
/** A merge needs room for its result. */
const FREE_SHARE_WARNED = 0.1
/** Half of the default of `max_parts_in_total`, at which ClickHouse refuses inserts. */
const PART_COUNT_WARNED = 50_000
/** Half of the default of `parts_to_delay_insert`. ClickHouse refuses inserts at 3,000 parts in a partition. */
const PARTITION_PART_COUNT_WARNED = 500

export function clickhouseReasons({ fault, servers }: ClickHouseSample): Trouble[] {
  const hint = 'check ClickHouse, and run hyperbyte doctor; the node retries each second'
  if (fault !== null)
    return [{ code: 'clickhouse_away', severity: 'critical', text: `writes and queries fail: ${fault}`, hint }]
  return servers.flatMap((server): Trouble[] => {
    if (server.fault === null) return serverTroubles(server)
    // Otherwise the shard has only replicas that are behind. They take writes.
    if (!servers.some(({ shard, fault }) => fault === null && (shard === server.shard || server.shard === 0)))
      return [{ code: 'clickhouse_away', severity: 'critical', text: `queries fail: ${server.fault}`, hint }]
    return [{ code: 'clickhouse_replica_away', severity: 'warning', text: server.fault, hint }]
  })
}

export function serverTroubles({
  url,
  freeBytes,
  byteCount,
  partCount,
  partitionPartCount,
}: Omit<ClickHouseServerSample, 'fault'>): Trouble[] {
  const troubles: Trouble[] = []
  if (freeBytes < Math.max(FREE_CRITICAL, byteCount * FREE_SHARE_WARNED)) {
    troubles.push({
      code: 'clickhouse_disk_tight',
      severity: freeBytes < FREE_CRITICAL ? 'critical' : 'warning',
      text: `ClickHouse at ${url} has ${Math.round(freeBytes / MIB)} MiB of disk free`,
      hint: 'free disk space there, or shorten a retention policy',
    })
  }
  const isCrowded = partitionPartCount > PARTITION_PART_COUNT_WARNED
  if (isCrowded || partCount > PART_COUNT_WARNED) {
    const hint = 'raise clickhouse.insert-interval, and look at system.merges there'
    troubles.push({
      code: 'clickhouse_parts',
      severity: 'warning',
      text: `ClickHouse at ${url} has ${isCrowded ? `${partitionPartCount} parts in one partition` : `${partCount} parts`}`,
      hint,
    })
  }
  return troubles
}
