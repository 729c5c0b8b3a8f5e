/**
 * Compares what two HyperbyteDBs have outside their databases: the version of InfluxDB that they stand in for, and
 * Telegraf's configurations. A backfill replaces none of these on the target, so `run` and `verify` name each difference.
 */

import type { Target } from '../../client/target.ts'
import { isHyperbyte, readVersion2Target } from '../metadata/copy-aliases.ts'
import { listTelegrafs } from '../metadata/list-telegrafs.ts'
import { scriptStates } from '../switch/source-state.ts'
import { type Copies, isWholeCopy } from './copy-tasks.ts'
import type { SettingDifference } from './definition-ledger.ts'
import type { ServerSource } from './server-source.ts'

const OTHER_VERSION: SettingDifference = {
  subject: 'version of InfluxDB',
  source: '2',
  target: '1',
  advice: 'the source acts as InfluxDB 2.x, but the target as 1.x; run hyperbyte influxdb-version 2 --org NAME there',
}

/** Finds none unless the whole server is copied. A configuration that only the target has is the user's own. */
export async function compareSettings(
  source: ServerSource,
  target: Target,
  copies: Copies,
): Promise<SettingDifference[]> {
  if (!(await isHyperbyte(source.client)) || !(await isHyperbyte(target))) return []
  if (!(await isWholeCopy(source, copies))) return []
  const [here, there] = await Promise.all([source.client, target].map(readSettings))
  const differences = here.isVersion2 && !there.isVersion2 ? [OTHER_VERSION] : []
  for (const [subject, state] of Object.entries(here.states)) {
    if (there.states[subject] === state) continue
    const isThere = subject in there.states
    const step = `send its JSON from the source to ${isThere ? 'PUT /api/v2/telegrafs/ID' : 'POST /api/v2/telegrafs'}`
    const advice = `${subject} ${isThere ? 'differs' : 'is missing'} on the target; ${step} there`
    differences.push({ subject, source: 'present', target: isThere ? 'a different one' : 'none', advice })
  }
  return differences
}

async function readSettings(server: Target) {
  const isVersion2 = (await readVersion2Target(server)) !== undefined
  return { isVersion2, states: scriptStates({ telegrafs: await listTelegrafs(server) }) }
}
