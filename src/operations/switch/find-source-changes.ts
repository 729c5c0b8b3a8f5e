/** Compares InfluxDB's files with the record of the switch, to find the points, users and passwords that the copy lacks. */

import { stat } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { quoteForShell } from '../../client/text/quote-for-shell.js'
import { findInfluxFiles } from '../influx-files/find-influx-files.js'
import type { InfluxFiles, InfluxPlace } from '../influx-files/influx-files.js'
import { listSome } from '../influx-files/join-meta.js'
import { layoutOf } from '../influx-files/recognise-influx-files.js'
import { statOf } from '../influx-files/source-disk.js'
import { findWrittenShard, userStates, withPresentFiles } from './source-state.js'
import { isSwitched, readRecord, saveRecord } from './switch-record.js'

export interface SourceChange {
  /** `influxdb_unchecked`: the comparison is impossible, and nothing shows a change. */
  readonly code: 'influxdb_points' | 'influxdb_users' | 'influxdb_unchecked'
  readonly text: string
  readonly hint: string
}

const ACCEPT = 'restart with HYPERBYTE_STATUS_ACCEPT_INFLUXDB_CHANGES'

/**
 * Never throws. Null: nothing was copied, or InfluxDB's files are gone.
 * With `isSaved` it updates the record after a compaction, so that the next call need not read those shards again.
 */
export async function findSourceChanges(
  dataDir: string,
  { isSaved = false, arePointsCompared = true, signal = new AbortController().signal } = {},
): Promise<SourceChange[] | null> {
  if (!isSwitched(dataDir)) return null
  let hasRun = false
  try {
    const record = await readRecord(dataDir)
    const { place, shards, users } = record
    if (shards === null) return null
    hasRun = (await metaChangedAtMs(place)) > record.finishedAtMs
    const layout = layoutOf(place.path)
    if (layout?.kind !== 'directory' || statOf(layout.data) === null) return null
    const files = await findInfluxFiles(place)
    const ofUsers = users === undefined ? suspectUsers(files, hasRun) : compareUsers(files, users)
    if (!arePointsCompared) return ofUsers
    const written = await findWrittenShard(files, shards, signal)
    if (written !== null) return [describeWrites(place.path, written), ...ofUsers]
    const present = withPresentFiles(shards, files)
    if (isSaved && !isDeepStrictEqual(present, shards)) await saveRecord(dataDir, { ...record, shards: present })
    return ofUsers
  } catch (error) {
    const text = `cannot tell whether influxd has written since the switch: ${(error as Error).message}`
    const hint = `compare the files as root: sudo hyperbyte serve --check --data-dir ${quoteForShell(dataDir)}`
    if (!hasRun || !arePointsCompared) return [{ code: 'influxdb_unchecked', text, hint }]
    return [{ code: 'influxdb_points', text: `influxd has run again; ${text}`, hint: `${hint}. Then ${ACCEPT}=points` }]
  }
}

/** A user who may not read InfluxDB's shards can usually see this time. It is 0 otherwise. */
async function metaChangedAtMs({ path, metaPath }: InfluxPlace): Promise<number> {
  for (const folder of metaPath ? [metaPath] : [join(path, 'meta'), join(dirname(path), 'meta')]) {
    const facts = await stat(join(folder, 'meta.db')).catch(() => null)
    if (facts !== null) return facts.mtimeMs
  }
  return 0
}

function compareUsers(files: InfluxFiles, copied: Readonly<Record<string, string>>): SourceChange[] {
  const present = userStates(files.users)
  const names = Object.keys({ ...copied, ...present }).filter((name) => copied[name] !== present[name])
  return names.length === 0
    ? []
    : [describeUsers(`users, passwords or rights have changed in InfluxDB since the switch: ${listSome(names)}`)]
}

/** A record of 0.5.0 has no users. */
function suspectUsers({ users }: InfluxFiles, hasRun: boolean): SourceChange[] {
  if (!hasRun || users.length === 0) return []
  return [describeUsers("InfluxDB's meta.db has changed since the switch, so its users or passwords may differ")]
}

function describeUsers(text: string): SourceChange {
  const hint = `repeat each CREATE USER, SET PASSWORD, GRANT, REVOKE and DROP USER on this server. Then ${ACCEPT}=all`
  return { code: 'influxdb_users', text, hint }
}

function describeWrites(path: string, shard: string): SourceChange {
  return {
    code: 'influxdb_points',
    text: `influxd has written or deleted points in ${path} since the switch, for example in the shard ${shard}`,
    hint:
      `to add its points, run hyperbyte backfill run --source ${quoteForShell(path)} --to URL --start TIME --on-type-conflict keep. ` +
      `Afterwards, or if InfluxDB gets points on purpose, ${ACCEPT}=points`,
  }
}
