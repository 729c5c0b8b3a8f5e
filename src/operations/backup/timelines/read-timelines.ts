/** Reads the picture of a repository from its manifests and the heads of its chains. */

import type { Run } from '../../../engine/index.js'
import { Archive } from '../archive/archive.js'
import { type Chain, setsIn, startAt } from '../archive/chain.js'
import { ChainReader } from '../archive/chain-reader.js'
import { readAllOrigins, type SetOrigin } from '../made-order.js'
import type { Repository } from '../repository/repository.js'
import { buildTimelines } from './build-timelines.js'
import type { TimelineTree } from './timeline.js'

export async function readTimelines(repository: Repository): Promise<TimelineTree> {
  const archive = new Archive(repository)
  // The heads come first, so that the set of a new chain is among the sets.
  const heads = await archive.chains()
  const sets = await readAllOrigins(repository)
  const tree = buildTimelines({ sets, chains: heads.flatMap((chain) => fromFirstSet(chain, sets)) })
  const forked = new Set(tree.timelines.flatMap(({ ends, chains }) => (ends.length > 0 ? chains : [])))
  const isUndated = (chain: Chain): boolean =>
    forked.has(chain) && chain.runs.some(({ startNs }) => startNs === undefined)
  if (!tree.chains.some(isUndated)) return tree
  const chains: Chain[] = []
  for (const chain of tree.chains) chains.push(isUndated(chain) ? await withStarts(archive, chain) : chain)
  return buildTimelines({ sets, chains })
}

/** The `prune` of an earlier version may have removed the set from which a chain starts. */
function fromFirstSet(chain: Chain, sets: readonly SetOrigin[]): Chain[] {
  if (sets.some(({ id }) => id === chain.set)) return [chain]
  return setsIn(chain, sets)
    .slice(0, 1)
    .map((set) => startAt(chain, set))
}

/** Version 0.6.0 has not stored when a run began, but the first record of the run tells it. */
async function withStarts(archive: Archive, chain: Chain): Promise<Chain> {
  const reader = await ChainReader.open(archive, chain)
  const runs: Run[] = []
  for (const run of chain.runs) {
    const startNs = run.startNs ?? (await reader.recordAt(run.after + 1n))?.loggedNs
    runs.push(startNs === undefined ? run : { startNs, ...run })
  }
  return { ...chain, runs }
}
