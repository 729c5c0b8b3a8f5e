/** Says how much a comparison of nodes has covered, and what it has left out. Pure. */

import type { ComparisonCoverage } from '../../client/documents/cluster-documents.ts'
import { formatCounted } from '../progress/format-quantity.ts'

/** Each node that has compared gives a report, and the worst one counts. `verdict` is the sentence for nodes that agree, or null if they do not. */
export function describeCoverage(
  reports: readonly ComparisonCoverage[],
  verdict: string | null,
): { lines: string[]; hasGaps: boolean } {
  const known = reports.toSorted((a, b) => a.days - b.days)
  const worst = known.find(hasGaps) ?? known.at(0)
  const hasAnyGaps = known.some(hasGaps)
  const isWhole = worst?.changing_days === 0
  const head = verdict === null || hasAnyGaps ? [] : [isWhole ? verdict : 'the compared days have no difference']
  const healed = [...new Set(known.flatMap((report) => report.healed_nodes))].map(
    (node) => `node ${node} had damaged or missing files, and has replaced them from another node`,
  )
  return { lines: [...healed, ...head, ...(worst ? detailsOf(worst) : [])], hasGaps: hasAnyGaps }
}

/** The current day of a busy cluster always changes. That is a gap only if nothing else was compared. */
function hasGaps({
  days,
  changing_days,
  failed_days,
  absent_nodes,
  remaining_shard_groups,
}: ComparisonCoverage): boolean {
  return failed_days + remaining_shard_groups > 0 || absent_nodes.length > 0 || (days === 0 && changing_days > 0)
}

function detailsOf({
  days,
  points,
  changing_days,
  failed_days,
  failures,
  absent_nodes,
  remaining_shard_groups,
}: ComparisonCoverage): string[] {
  const counted = (count: number) => `${formatCounted(count, 'day')} of measurements`
  const omissions = [
    ...absent_nodes.map((node) => `node ${node}, which is unreachable or behind; see hyperbyte cluster status`),
    ...(changing_days === 0
      ? []
      : [`${counted(changing_days)} with ongoing writes, deletes, compaction or expiry; run the command again later`]),
    ...(failed_days === 0
      ? []
      : [`${counted(failed_days)} without a checksum; see hyperbyte debug damage and the log of each node below`]),
    ...(remaining_shard_groups > 0
      ? [
          `${formatCounted(remaining_shard_groups, 'shard group')} that were skipped because of too many differences; repair the differences, and compare again`,
        ]
      : []),
  ]
  return [
    `compared ${formatCounted(points, 'point')} in ${counted(days)}`,
    ...omissions.map((text) => `not compared: ${text}`),
    ...failures.map(
      ({ node, database, retention_policy, measurement, day }) =>
        `  node ${node}: ${database}.${retention_policy}.${measurement} on ${day}`,
    ),
  ]
}
