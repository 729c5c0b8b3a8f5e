/** Builds the layouts of InfluxDB around files whose content is any text. The tests against a real influxd check the formats. */

import { mkdirSync, mkdtempSync, readSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { gzipSync } from 'node:zlib'
import { pack } from 'tar-stream'
import { delimited, integerKey } from '../../../src/client/codec/protobuf.ts'
import type { InfluxFiles, InfluxShard } from '../../../src/operations/influx-files/influx-files.ts'
import type { OpenShardFile } from '../../../src/operations/influx-files/shard.ts'

export type Files = Readonly<Record<string, string | Buffer>>

export const WEEK_NS = 604_800_000_000_000n
export const HASH = '$2a$10$hash'

export function folderWith(files: Files, folder = mkdtempSync(join(tmpdir(), 'influx-files-'))): string {
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true })
    writeFileSync(join(folder, name), content)
  }
  return folder
}

export function continuousQueryOn(database: string): string {
  return `CREATE CONTINUOUS QUERY cq ON "${database}" BEGIN SELECT mean(v) INTO hourly FROM idle GROUP BY time(1h) END`
}

/** `shards`: the ids in policy `rp` of each database. Shard N begins in week N - 2; a negative id is in a deleted group. `limits`: future and past. */
export function metaDb(
  shards: Readonly<Record<string, readonly number[]>>,
  serverId = 7n,
  limits: readonly bigint[] = [],
): Buffer {
  const group = (id: number): Buffer => {
    const startNs = BigInt(Math.abs(id) - 2) * WEEK_NS + 1n
    const times = [integer(2, startNs), integer(3, startNs + WEEK_NS), integer(4, id < 0 ? 5n : 0n)]
    return message(5, ...times, message(5, integer(1, BigInt(Math.abs(id)))))
  }
  const databases = Object.entries(shards).map(([name, ids]) => {
    const durations = [integer(2, 2n ** 60n + 1n), integer(3, WEEK_NS), ...limits.map((ns, at) => integer(7 + at, ns))]
    const policy = message(3, message(1, 'rp'), ...durations, ...ids.map(group), message(6, message(1, 'kapacitor')))
    const query = message(4, message(1, 'cq'), message(2, continuousQueryOn(name)))
    return message(5, message(1, name), message(2, 'rp'), policy, query)
  })
  const grants = ['a', 'b', 'c', 'd'].map((name, level) => message(4, message(1, name), integer(2, BigInt(level))))
  const user = message(6, message(1, 'ann'), message(2, HASH), integer(3, 0n), ...grants)
  return Buffer.concat([integer(2, 1n), integer(3, serverId), ...databases, user, integer(9, 50n)])
}

/** `archives`: the files of each `DATABASE/ID`. */
export async function portable(
  stamp: string,
  meta: Buffer,
  archives: Record<string, Files>,
  policy = 'rp',
): Promise<Files> {
  const files: Record<string, Buffer | string> = { [`${stamp}.meta`]: message(1, meta) }
  const listed = []
  for (const [shard, content] of Object.entries(archives)) {
    const [database, id] = shard.split('/')
    const fileName = `${stamp}.s${id}.tar.gz`
    files[fileName] = gzipSync(await tarOf(content, `${database}/${policy}/${id}/`))
    listed.push({ database, policy, shardID: Number(id), fileName })
  }
  return { [`${stamp}.manifest`]: JSON.stringify({ meta: { fileName: `${stamp}.meta` }, files: listed }), ...files }
}

export function legacyMeta(meta: Buffer): Buffer {
  const head = Buffer.from('00000000595901010000000000000000', 'hex')
  head.writeUInt32BE(meta.length, 12)
  return Buffer.concat([head, meta, Buffer.from('\0\0\0\0\0\0\0\x05null\n')])
}

export function tarOf(files: Files, prefix = ''): Promise<Buffer> {
  const tar = pack()
  for (const [name, content] of Object.entries(files)) tar.entry({ name: prefix + name, mtime: new Date(0) }, content)
  tar.finalize()
  return buffer(tar as unknown as AsyncIterable<Buffer>)
}

export function shardsOf(files: InfluxFiles): InfluxShard[] {
  return files.databases.flatMap(({ policies }) => policies.flatMap(({ shards }) => shards))
}

export function textOf({ descriptor, byteCount }: OpenShardFile): string {
  const bytes = Buffer.alloc(byteCount)
  readSync(descriptor, bytes, 0, byteCount, 0)
  return bytes.toString()
}

/** The contents in the order of reading. Tombstones follow their file after a minus. */
export async function contentsOf(shard: InfluxShard, scratch = folderWith({})) {
  using opened = await shard.open({ scratch, signal: new AbortController().signal })
  const { files, damages } = opened
  const tsm = files.tsmFiles.map((file) => textOf(file) + (file.tombstones ? `-${textOf(file.tombstones)}` : ''))
  const texts = [...tsm, ...files.walSegments.map(textOf)]
  return { texts, damages }
}

export function message(field: number, ...pieces: (Buffer | string)[]): Buffer {
  return Buffer.concat(delimited(field, [Buffer.concat(pieces.map((piece) => Buffer.from(piece)))]))
}

export function integer(field: number, value: bigint): Buffer {
  const bytes = [integerKey(field)]
  let rest = BigInt.asUintN(64, value)
  for (; rest >= 0x80n; rest >>= 7n) bytes.push(Number(rest & 0x7fn) | 0x80)
  return Buffer.from([...bytes, Number(rest)])
}
