/** Says which points of InfluxDB's files could not be read. Pure. */

import { formatTime } from '../../engine/index.js'
import type { SourceDamage } from '../../operations/influx-files/shard.js'

const SHOWN_MAX = 20

export function describeDamages(damages: readonly SourceDamage[]): string[] {
  const lines = damageDocuments(damages.slice(0, SHOWN_MAX)).map(({ path, reason, series, field, first, last }) => {
    const parts = [series && `series ${series}`, field && `field ${field}`, first && `${first} to ${last}`].filter(
      Boolean,
    )
    return `damaged: ${path}: ${reason}${parts.length === 0 ? '' : ` (${parts.join(', ')})`}`
  })
  return damages.length > SHOWN_MAX ? [...lines, `and ${damages.length - SHOWN_MAX} more; --json lists all`] : lines
}

export function damageDocuments(damages: readonly SourceDamage[]) {
  const timeOf = (timeNs: string | undefined) => (timeNs === undefined ? null : formatTime(BigInt(timeNs)))
  return damages.map(({ path, reason, series = null, field = null, firstNs, lastNs }) => ({
    path,
    reason,
    series,
    field,
    first: timeOf(firstNs),
    last: timeOf(lastNs),
  }))
}
