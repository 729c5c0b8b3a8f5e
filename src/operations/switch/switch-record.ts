/**
 * The files of `serve --from-influxdb` in a data directory:
 *
 *   from-influxdb.unfinished/   the state of a backfill, and in `source` the fingerprint of the files that it reads
 *   from-influxdb.json          the record of the finished switch
 *
 * The folder is created before the database, and the record is written after the verification. In between, no other command
 * opens the directory. So an unfinished copy holds no acknowledged write, and may be emptied.
 */

import { existsSync } from 'node:fs'
import { readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { replaceFile } from '../../engine/client.js'
import { makeDirectory, SWITCH_RECORD, SWITCH_STAGE, syncPath } from '../../engine/index.js'
import type { InfluxPlace } from '../influx-files/influx-files.js'
import type { ShardStates } from './source-state.js'

export interface SwitchRecord {
  readonly place: InfluxPlace
  /** Null if the directory had its data before, and nothing was copied. */
  readonly shards: ShardStates | null
  /** The first start has found an empty volume. */
  readonly hadNoFiles?: boolean
}

export function isSwitched(dataDir: string): boolean {
  return existsSync(join(dataDir, SWITCH_RECORD))
}

export async function readRecord(dataDir: string): Promise<SwitchRecord> {
  return JSON.parse(await readFile(join(dataDir, SWITCH_RECORD), 'utf8')) as SwitchRecord
}

export async function saveRecord(dataDir: string, record: SwitchRecord): Promise<void> {
  await replaceFile(join(dataDir, SWITCH_RECORD), `${JSON.stringify(record)}\n`)
  await rm(join(dataDir, SWITCH_STAGE), { recursive: true, force: true })
}

export async function markUnfinished(dataDir: string): Promise<void> {
  await makeDirectory(join(dataDir, SWITCH_STAGE))
  await syncPath(dataDir)
}

export function backfillFolderOf(dataDir: string): string {
  return join(dataDir, SWITCH_STAGE, 'backfill')
}

/** Null if no copy has begun. */
export async function readFingerprint(dataDir: string): Promise<string | null> {
  const path = join(dataDir, SWITCH_STAGE, 'source')
  return existsSync(path) ? await readFile(path, 'utf8') : null
}

export async function saveFingerprint(dataDir: string, fingerprint: string): Promise<void> {
  await replaceFile(join(dataDir, SWITCH_STAGE, 'source'), fingerprint)
}
