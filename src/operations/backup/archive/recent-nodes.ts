/**
 * Finds the nodes of a cluster that a repository backs up. A chain is pruned only at a set of its own node. So a node that gets no more
 * sets, such as one that has stood in during an outage, must drop out: its chain would grow forever.
 */

import type { LogState } from '../../../engine/index.js'
import { BackupError } from '../backup-error.js'
import type { Repository } from '../repository/repository.js'
import { setTimeMs } from '../set-id.js'

/** One nightly backup may fail. */
const RECENT_MS = 48 * 3_600_000

/** Returns the nodes that have a set from the two days before the cluster's newest set. Reads no older manifest. */
export async function readRecentNodes(
  repository: Pick<Repository, 'completeSets' | 'manifest'>,
  { instanceId, timeNs }: Pick<LogState, 'instanceId' | 'timeNs'>,
): Promise<number[]> {
  const nodes = new Set<number>()
  let oldestMs: number | null = null
  for (const { id } of (await repository.completeSets()).toReversed()) {
    const timeMs = setTimeMs(id)
    if (oldestMs !== null && timeMs < oldestMs) break
    const set = await repository.manifest(id).catch((error) => {
      if (!(error instanceof BackupError)) throw error
      return null
    })
    if (set?.instance !== instanceId || set.position === undefined || set.node === 0) continue
    nodes.add(set.node)
    // A set that a wrong clock has dated ahead does not age the others.
    if (timeMs <= timeNs / 1_000_000n) oldestMs ??= timeMs - RECENT_MS
  }
  return [...nodes].sort((a, b) => a - b)
}
