/** Makes the plan of one database of the source, or of each. It keeps nothing. */

import type { SourceDamage } from '../influx-files/shard.ts'
import type { BackfillScope, SourceAddress } from './backfill-options.ts'
import type { BackfillPlan } from './backfill-plan.ts'
import { HIDDEN_FILES, LOAD_ALL_FILES } from './influxdb3/one-process.ts'
import { isFromInfluxdb3, type SourceCall, withBackfillSource } from './open-source.ts'

export interface PlanningOptions extends Pick<SourceCall, 'progress' | 'signal'> {
  readonly source: SourceAddress
  /** Absent: all. */
  readonly database?: string | undefined
  readonly scope: BackfillScope
  readonly isEstimated: boolean
}

export interface Planned {
  readonly product: 'InfluxDB' | 'HyperbyteDB'
  readonly plans: readonly BackfillPlan[]
  /** As far as the indexes and the WAL of the source's files show them. */
  readonly damages: readonly SourceDamage[]
}

export function planDatabases({ database: only, scope, isEstimated, ...call }: PlanningOptions): Promise<Planned> {
  // A plan copies nothing, so it warns instead of asking.
  const address = { ...call.source, confirmAllFiles: async () => {} }
  return withBackfillSource(address, { ...call, saved: undefined, state: null }, async (source) => {
    if (only === undefined && source.kind === 'files') source.noteAllDamages()
    const plans = await Array.fromAsync(only === undefined ? await source.listDatabases() : [only], (database) =>
      source.plan({ ...scope, database, isEstimated, areNamesChecked: only !== undefined }),
    )
    if (source.kind === 'files') return { product: 'InfluxDB', plans, damages: source.damages }
    if (isFromInfluxdb3(source)) return { product: 'InfluxDB', plans: plans.map(warnOfHiddenFiles), damages: [] }
    const { isHyperbyte } = await source.client.ping()
    return { product: isHyperbyte ? 'HyperbyteDB' : 'InfluxDB', plans, damages: [] }
  })
}

function warnOfHiddenFiles(plan: BackfillPlan): BackfillPlan {
  return { ...plan, warnings: [`${HIDDEN_FILES}; to copy those too, ${LOAD_ALL_FILES}`, ...plan.warnings] }
}
