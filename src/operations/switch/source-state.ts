/**
 * Tells whether InfluxDB's files have changed. During a copy any change counts. After it only other points do, because an
 * influxd that merely runs compacts its files. `_internal` never counts.
 */

import { createHash } from 'node:crypto'
import { isDeepStrictEqual } from 'node:util'
import { ALL_TIME } from '../../engine/index.js'
import { ShardReaders } from '../backfill/files/shard-readers.js'
import type { InfluxFiles, InfluxShard } from '../influx-files/influx-files.js'
import type { ProgressSink } from '../progress.js'
import { Digest } from '../rows/digest.js'
import { runParallel } from '../run-parallel.js'
import { upsert } from '../upsert.js'

/** The files of each shard and the hash of its points, by `DATABASE/POLICY/ID`. */
export type ShardStates = Record<string, { readonly layers: readonly string[]; readonly hash: string }>

export function namedShards({ databases }: InfluxFiles): (readonly [name: string, shard: InfluxShard])[] {
  return databases.flatMap(({ name, policies }) =>
    policies.flatMap((policy) => policy.shards.map((shard) => [`${name}/${policy.name}/${shard.id}`, shard] as const)),
  )
}

/** Changes with the metadata, and with the name, size or time of a file with points. */
export function fingerprintOf({ databases, users }: InfluxFiles): string {
  return hashOf([databases, users])
}

/** A hash of each user's password and rights, by name. */
export function userStates(users: InfluxFiles['users']): Record<string, string> {
  return Object.fromEntries(
    users.map(({ name, passwordHash, isAdmin, privileges }) => [name, hashOf([passwordHash, isAdmin, privileges])]),
  )
}

export async function readShardStates(
  files: InfluxFiles,
  readers: ShardReaders,
  { progress, signal }: { readonly progress: ProgressSink; readonly signal: AbortSignal },
): Promise<ShardStates> {
  const shards = namedShards(files)
  const states: ShardStates = {}
  let done = 0
  await runParallel(shards, readers.jobCount, async ([name, shard]) => {
    states[name] = { layers: shard.layers, hash: await hashPoints(shard, readers, signal) }
    progress.update({ phase: 'checksum', done: ++done, total: shards.length, unit: 'shards', details: [] })
  })
  return states
}

/** Names a shard with other points, or returns null. It reads only shards with changed files, the smallest first. */
export async function findWrittenShard(
  files: InfluxFiles,
  states: ShardStates,
  signal: AbortSignal,
): Promise<string | null> {
  const changed = namedShards(files).filter(([name, { layers }]) => !isDeepStrictEqual(layers, states[name]?.layers))
  const added = changed.find(([name]) => states[name] === undefined)
  if (added !== undefined) return added[0]
  const readers = new ShardReaders(1)
  for (const [name, shard] of changed.sort(([, a], [, b]) => a.byteCount - b.byteCount)) {
    if ((await hashPoints(shard, readers, signal)) !== states[name].hash) return name
  }
  return null
}

/** The states with the present files, for shards whose points are known to be unchanged. */
export function withPresentFiles(states: ShardStates, files: InfluxFiles): ShardStates {
  const present = namedShards(files).map(([name, { layers }]) => [name, { ...states[name], layers }])
  return { ...states, ...Object.fromEntries(present) }
}

async function hashPoints(shard: InfluxShard, readers: ShardReaders, signal: AbortSignal): Promise<string> {
  const { files, close } = await shard.open({ copied: [], scratch: '', signal })
  try {
    const measurements = new Set((await readers.survey(files, signal)).measurements.map(({ name }) => name))
    const digests = new Map<string, Digest>()
    for await (const { columns } of readers.read(files, { measurements, window: ALL_TIME }, signal)) {
      for (const part of columns) upsert(digests, part.measurement, () => new Digest()).add(part)
    }
    const lines = [...digests].flatMap(([name, digest]) =>
      Array.from(digest.fields(), ([field, { low, high }]) => `${name} ${field} ${low} ${high}`),
    )
    return hashOf(lines.sort())
  } finally {
    close()
  }
}

function hashOf(document: unknown): string {
  const text = JSON.stringify(document, (_, value) => {
    if (value instanceof Map) return [...value].sort()
    return typeof value === 'bigint' ? `${value}` : value
  })
  return createHash('sha256').update(text).digest('hex')
}
