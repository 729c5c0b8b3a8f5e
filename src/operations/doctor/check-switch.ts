/** Checks a data directory of `serve --from-influxdb`: is the copy finished, and has influxd written points since? */

import { isDeepStrictEqual } from 'node:util'
import { quoteForShell } from '../../client/text/quote-for-shell.js'
import { unfinishedSwitch } from '../../engine/index.js'
import { findInfluxFiles } from '../influx-files/find-influx-files.js'
import { layoutOf } from '../influx-files/recognise-influx-files.js'
import { statOf } from '../influx-files/source-disk.js'
import { findWrittenShard, withPresentFiles } from '../switch/source-state.js'
import { isSwitched, readRecord, type SwitchRecord } from '../switch/switch-record.js'
import { type Finding, ok, warn } from './finding.js'

const CHECK = 'influxdb'

/** Never throws. After a compaction, `save` gets a record with which the next check need not read the shards again. */
export async function checkSwitch(dataDir: string, save?: (record: SwitchRecord) => Promise<void>): Promise<Finding[]> {
  if (unfinishedSwitch(dataDir) !== null) {
    return [warn(CHECK, 'the copy is unfinished', 'hyperbyte serve --from-influxdb DIR resumes it')]
  }
  if (!isSwitched(dataDir)) return []
  try {
    const { place, shards } = await readRecord(dataDir)
    const layout = layoutOf(place.path)
    if (shards === null || layout?.kind !== 'directory' || statOf(layout.data) === null) return []
    const files = await findInfluxFiles(place)
    const written = await findWrittenShard(files, shards)
    if (written !== null) return [describeWrites(place.path, written)]
    const present = withPresentFiles(shards, files)
    if (!isDeepStrictEqual(present, shards)) await save?.({ place, shards: present })
    return [ok(CHECK, `${place.path} has no new points since the switch`)]
  } catch (error) {
    const text = `cannot tell whether influxd has written since the switch: ${(error as Error).message}`
    return [warn(CHECK, text, "fix this, or remove InfluxDB's files if you no longer need them")]
  }
}

function describeWrites(path: string, shard: string): Finding {
  return warn(
    CHECK,
    `influxd has written or deleted points in ${path} since the switch, for example in the shard ${shard}`,
    `to add its points, run hyperbyte backfill run --source ${quoteForShell(path)} --to URL --start TIME --on-type-conflict keep. ` +
      'To copy everything again, start with a new data directory, which lacks the writes to this one. ' +
      'If you keep InfluxDB current with the change feed, do nothing',
  )
}
