/** Writes the model's values in the forms that InfluxDB gives them: as a directory, as a backup, and as the responses of a running 2.x. */

import { hash } from 'node:crypto'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { healthWith, type Responses } from '../backfill/files/mock-version2.ts'
import {
  type Files,
  folderWith,
  integer,
  message,
  portable,
  tarOf,
  WEEK_NS,
} from '../influx-files/make-influx-files.ts'
import { tsmFile } from '../influx-files/shard/write-files.ts'
import { boltOf, catalogWith, ORG } from '../influx-files/version2/make-version2.ts'
import { placeOf, type Values } from './copy-model.ts'

/** Shard N has week N - 1. */
const SHARD_IDS = [1, 2, 3]
const STAMP = '20260105T020000Z'
const TSM_NAME = '000000001-000000001.tsm'

export function directoryOf(database: string, values: Values): Files {
  const shards = shardsOf(values).flatMap(([id, file]) => [
    [`data/${database}/autogen/${id}/${TSM_NAME}`, file],
    [`wal/${database}/autogen/${id}/_00001.wal`, ''],
  ])
  return { 'meta/meta.db': metaOf(database), ...Object.fromEntries(shards) }
}

export function backupOf(database: string, values: Values): Promise<Files> {
  const archives = shardsOf(values).map(([id, file]) => [`${database}/${id}`, { [TSM_NAME]: file }])
  return portable(STAMP, metaOf(database), Object.fromEntries(archives), 'autogen')
}

export async function version2BackupOf(bucket: string, values: Values): Promise<Files> {
  const fileNameOf = (id: number) => `${STAMP}.${id}.tar.gz`
  const shardGroups = SHARD_IDS.map((id) => ({ shards: [{ id, fileName: fileNameOf(id) }] }))
  const buckets = [{ bucketID: idOf(bucket), retentionPolicies: [{ name: 'autogen', shardGroups }] }]
  return {
    [`${STAMP}.manifest`]: JSON.stringify({ manifestVersion: 2, buckets }),
    [`${STAMP}.bolt.gz`]: gzipSync(boltWith(bucket)),
    ...Object.fromEntries((await archivesOf(bucket, values)).map(([id, tar]) => [fileNameOf(id), gzipSync(tar)])),
  }
}

export async function version2ResponsesOf(bucket: string, values: Values): Promise<Responses> {
  const head = '--part\r\nContent-Disposition: attachment; name="kv"\r\n\r\n'
  return {
    ...healthWith(),
    metadata: Buffer.concat([Buffer.from(head), boltWith(bucket), Buffer.from('\r\n--part--\r\n')]),
    ...Object.fromEntries((await archivesOf(bucket, values)).map(([id, tar]) => [`shards/${id}`, tar])),
  }
}

/** A file keeps its time of modification unless its content changes. */
export function updateFolder(folder: string, files: Files): void {
  const isChanged = ([path, bytes]: [string, string | Buffer]) =>
    !existsSync(join(folder, path)) || !readFileSync(join(folder, path)).equals(Buffer.from(bytes))
  folderWith(Object.fromEntries(Object.entries(files).filter(isChanged)), folder)
}

function shardsOf(values: Values): (readonly [id: number, tsm: Buffer])[] {
  return SHARD_IDS.map((id) => {
    const own = [...values]
      .map(([key, value]) => ({ ...placeOf(key), value }))
      .filter(({ timeNs }) => timeNs / WEEK_NS === BigInt(id - 1))
      .sort((a, b) => Number(a.timeNs - b.timeNs))
    const byKey = Map.groupBy(own, ({ measurement, host, field }) => `${measurement},host=${host}#!~#${field}`)
    const keys = Array.from(byKey, ([key, points]) => ({
      key,
      type: 'float' as const,
      blocks: [points.map(({ timeNs, value }) => [timeNs, value] as const)],
    }))
    return [id, tsmFile(keys)]
  })
}

function archivesOf(bucket: string, values: Values): Promise<(readonly [id: number, tar: Buffer])[]> {
  return Array.fromAsync(
    shardsOf(values),
    async ([id, file]) => [id, await tarOf({ [TSM_NAME]: file }, `${idOf(bucket)}/autogen/${id}/`)] as const,
  )
}

/** Its only policy is endless. */
function metaOf(database: string): Buffer {
  const groups = SHARD_IDS.map(BigInt).map((id) => {
    const times = [integer(2, (id - 1n) * WEEK_NS), integer(3, id * WEEK_NS), integer(4, 0n)]
    return message(5, ...times, message(5, integer(1, id)))
  })
  const policy = message(3, message(1, 'autogen'), integer(2, 0n), integer(3, WEEK_NS), ...groups)
  const databases = message(5, message(1, database), message(2, 'autogen'), policy)
  return Buffer.concat([integer(2, 1n), integer(3, 7n), databases, integer(9, 50n)])
}

/** The histories share a target, where a bucket keeps its ID. */
function idOf(bucket: string): string {
  return hash('sha256', bucket).slice(0, 16)
}

function boltWith(bucket: string): Buffer {
  return boltOf({
    ...catalogWith(),
    bucketsv1: { [idOf(bucket)]: { name: bucket, orgID: ORG } },
    v1_tsm1_metadata: { 'meta.db': metaOf(idOf(bucket)) },
    dbrpv1: {},
    dbrpdefaultv1: {},
    tasksv1: {},
  })
}
