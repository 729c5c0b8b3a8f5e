/** Checks each server of ClickHouse, and that all shards are named. */

import { serverProblems } from '../../client/sections/clickhouse-section.ts'
import type { ExaminedServer } from '../../engine/index.ts'
import { type Finding, fail, ok, warn } from './finding.ts'

const CHECK = 'clickhouse'

export function judgeClickHouse(servers: readonly ExaminedServer[], username: string): Finding[] {
  return [...servers.flatMap((server) => assessHealth(server, username)), ...judgeShards(servers)]
}

function assessHealth({ url, fault, lag, facts, missing }: ExaminedServer, username: string): Finding[] {
  const lack = (privileges: readonly string[]) => `${username} lacks privileges at ${url}: ${privileges.join(', ')}`
  const hint = 'grant them in ClickHouse; deploy/clickhouse/users.xml has the statements'
  if (missing.serving.length > 0) return [fail(CHECK, lack(missing.serving), hint)]
  if (fault !== null || facts === null) {
    return [fail(CHECK, fault ?? url, 'check that server, and the section [clickhouse] of the configuration')]
  }
  const { version, shard, hasTables, partCount, freeBytes } = facts
  const content = hasTables ? `${partCount} parts` : 'no tables yet'
  return [
    ok(CHECK, `${url}: version ${version}, shard ${shard}, ${content}, ${(freeBytes / 2 ** 30).toFixed(1)} GiB free`),
    ...serverProblems({ url, ...facts }).map(({ severity, text, hint }) =>
      (severity === 'critical' ? fail : warn)(CHECK, text, hint),
    ),
    ...(lag === null ? [] : [warn(CHECK, lag, 'queries skip this replica until it has caught up')]),
    ...(missing.backups.length > 0 ? [warn(CHECK, `for backup and restore, ${lack(missing.backups)}`, hint)] : []),
  ]
}

/** A server that has failed its own check may be the missing shard. */
function judgeShards(servers: readonly ExaminedServer[]): Finding[] {
  const all = servers.flatMap(({ fault, facts }) => (fault === null && facts !== null ? facts : []))
  if (all.length < servers.length) return []
  const [{ weights }] = all
  const countOf = (shard: number): number => all.filter((facts) => facts.shard === shard).length
  const unnamed = weights.findIndex((_, i) => countOf(i + 1) === 0) + 1
  const hint = 'name all servers of clickhouse.cluster in clickhouse.url'
  if (unnamed > 0) return [fail('shards', `clickhouse.url names no server of shard ${unnamed}`, hint)]
  const uneven = all.find(({ shard, replicaCount }) => countOf(shard) !== replicaCount)
  if (uneven === undefined) return [ok('shards', `${weights.length}, on ${all.length} servers`)]
  const { shard, replicaCount } = uneven
  const text = `shard ${shard} has ${replicaCount} replicas, and clickhouse.url names ${countOf(shard)}`
  if (countOf(shard) < replicaCount) return [warn('shards', text, hint)]
  return [fail('shards', text, 'set clickhouse.cluster to the cluster of these servers, and name each of them once')]
}
