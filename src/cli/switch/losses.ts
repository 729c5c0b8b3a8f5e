/** Says what a copy of `serve --from-influxdb` would lack, and how to go on. A loss is something that influxd would have served. */

import type { InfluxFiles } from '../../operations/influx-files/influx-files.js'
import { NO_META } from '../../operations/influx-files/join-meta.js'
import { NO_WAL } from '../../operations/influx-files/list-directory.js'
import type { SourceDamage } from '../../operations/influx-files/shard.js'
import { describeDamages } from '../backfill/describe-damages.js'
import { OperationError } from '../failure/operation-error.js'

/** A backfill only warns of these. A server that starts unattended must not go on. */
export const MISSING_PARTS: ReadonlyMap<string, string> = new Map([
  [
    NO_WAL,
    'the WAL with the newest points was not found; name it with INFLUXDB_DATA_WAL_DIR, or with --config influxdb.conf',
  ],
  [
    NO_META,
    'meta.db with the users and policies is missing or empty; name its folder with INFLUXDB_META_DIR, or with --config influxdb.conf',
  ],
])

export function lossesOf(files: InfluxFiles, damages: readonly SourceDamage[] = files.damages): string[] {
  const missing = files.warnings.flatMap((text) => MISSING_PARTS.get(text) ?? [])
  return [...missing, ...describeDamages(damages.filter(({ isLeftBehind }) => !isLeftBehind))].map(explainFlags)
}

/** Names old backups and other files with points that influxd does not serve. */
export function notesOf({ damages }: InfluxFiles): string[] {
  return describeDamages(damages.filter(({ isLeftBehind }) => isLeftBehind)).map(explainFlags)
}

/** The copy has all databases and policies of InfluxDB, so a continuous query that misses one fails there too. */
export function isOfDeadQuery(refusal: string): boolean {
  return /^continuous query .* is not carried over: (database|retention policy) not found/.test(refusal)
}

/** The messages of a backfill name flags that `serve` does not have. */
export function explainFlags(text: string): string {
  return / --(source|all-shards|keep-expired|json)/.test(text) ? `${text} (with hyperbyte backfill run)` : text
}

export function refuseLosses(losses: readonly string[], exit: 'partial' | 'mismatch'): void {
  if (losses.length === 0) return
  throw new OperationError(['the server does not start with an incomplete copy of InfluxDB:', ...losses].join('\n  '), {
    exit,
    hint: 'fix this and start again, or serve the rest with --accept losses (HYPERBYTE_ACCEPT=losses); see "If the start stops" in docs/start/migrating.md',
  })
}
