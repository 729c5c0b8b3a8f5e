/**
 * Makes up for what version 0.6.0 has not recorded in a repository:
 *
 *   its backups have a position, but no epochs     its epochs have no start time
 *   its prune may remove a chain's first backup    a copy may overwrite the chain of its original
 *
 * Where that leaves the timeline of a moment open, the restore gets a doubt, and exits with code 3.
 */

import { shell } from '../../../engine/client.ts'
import type { WalEpoch } from '../../../engine/index.ts'
import type { Archive } from '../archive/archive.ts'
import { backupsIn, type Chain, startAt } from '../archive/chain.ts'
import { ChainReader } from '../archive/chain-reader.ts'
import type { ManifestOrigin } from '../made-order.ts'
import { positionIn } from './epoch-tree.ts'
import type { RestoreRoute } from './route.ts'
import type { TargetOrigin, TimelineTree } from './timeline.ts'
import type { WalRange } from './wal-range.ts'

export const OVERWRITTEN = {
  cause: 'another timeline was in use at that time, and version 0.6.0 has overwritten its archived WAL',
}

/** A chain whose first backup is gone counts from its next backup, or not at all. */
export function fromFirstBackup(chain: Chain, backups: readonly ManifestOrigin[]): Chain[] {
  if (backups.some(({ id }) => id === chain.set)) return [chain]
  return backupsIn(chain, backups)
    .slice(0, 1)
    .map((backup) => startAt(chain, backup))
}

/** Dates the epochs of the chains near a fork by their first records. Returns null when no such epoch lacks its date. */
export async function withDatedEpochs(archive: Archive, tree: TimelineTree): Promise<Chain[] | null> {
  const forked = new Set(tree.timelines.flatMap(({ ends, chains }) => (ends.length > 0 ? chains : [])))
  const isUndated = (chain: Chain): boolean =>
    forked.has(chain) && chain.runs.some(({ startNs }) => startNs === undefined)
  if (!tree.chains.some(isUndated)) return null
  const chains: Chain[] = []
  for (const chain of tree.chains) chains.push(isUndated(chain) ? await dateEpochs(archive, chain) : chain)
  return chains
}

async function dateEpochs(archive: Archive, chain: Chain): Promise<Chain> {
  const reader = await ChainReader.open(archive, chain)
  const runs: WalEpoch[] = []
  for (const epoch of chain.runs) {
    const startNs = epoch.startNs ?? (await reader.recordAt(epoch.after + 1n))?.loggedNs
    runs.push(startNs === undefined ? epoch : { startNs, ...epoch })
  }
  return { ...chain, runs }
}

/** An epoch without a date has begun before the backup `last` that has it. Only a chain shows that its server was idle until then. */
export function latestUndatedStartNs(idle: WalRange, last: WalRange): bigint | undefined {
  return idle.kind === 'chain' ? last.toNs : undefined
}

/**
 * A target that has never been backed up shows no epochs, and neither does one of a version before 0.6.0. Beside backups that have a
 * position, it is the former, and gets an epoch that no backup precedes.
 */
export function withTargetEpoch(target: TargetOrigin, backups: readonly ManifestOrigin[]): TargetOrigin {
  if (target.runs.length > 0 || backups.every(({ position }) => position === null)) return target
  return { ...target, runs: [{ id: '', after: 0n, follows: 'nothing' }] }
}

/** Whether the folder of the chain may also have objects of another timeline. */
export function mayShareFolder({ hasOwnFolder, runs }: Chain): boolean {
  return !hasOwnFolder && runs.length > 1
}

/**
 * A copy from before the first backup looks like a gap in the WAL. So when the request names a server, by a backup or as its target, a
 * route must share an epoch with that server.
 */
export function doubtIfUnlinked(
  { runs, target, chains }: TimelineTree,
  route: RestoreRoute,
  of: string | undefined,
): RestoreRoute {
  const { timeline, goal } = route
  const meant = of === undefined ? timeline.hasTarget && target : timeline.sets.find(({ id }) => id === of)
  if (!meant || goal === null || chains.length === 0) return route
  const end = positionIn(meant.runs, meant.sequence) ?? ('position' in meant ? meant.position : null)
  // From the backup of a parent, the log goes on in the first own one.
  const used = timeline.sets.includes(route.set) ? route.set : timeline.sets.at(0)
  if (end === null || !used?.position || used.node !== meant.node) return route
  if (runs.rootOf(end)?.startNs !== undefined || runs.endOfCommonEpoch(used.position, end) !== null) return route
  const cause = `version 0.6.0 has not recorded whether the backup ${used.id} is of this server or of a copy. To take it, pass ${shell`--set ${used.id}`}`
  return { ...route, goal: { ...goal, doubt: goal.doubt ?? { cause } } }
}
