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

export function clickhouseReasons({ fault, servers }: ClickHouseSample): Trouble[] {
  const hint = 'check ClickHouse, and run hyperbyte doctor; the node retries each second'
  if (fault !== null)
    return [{ code: 'clickhouse_away', severity: 'critical', text: `writes and queries fail: ${fault}`, hint }]
  return servers.flatMap((server): Trouble[] => {
    if (server.fault === null) return serverTroubles(server)
    return [{ code: 'clickhouse_replica_away', severity: 'warning', text: server.fault, hint }]
  })
}

export function serverTroubles({
  url,
  freeBytes,
  byteCount,
  partCount,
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
  if (partCount > PART_COUNT_WARNED) {
    const hint = 'raise clickhouse.insert-interval, and look at system.merges there'
    troubles.push({
      code: 'clickhouse_parts',
      severity: 'warning',
      text: `ClickHouse at ${url} has ${partCount} parts`,
      hint,
    })
  }
  return troubles
}
