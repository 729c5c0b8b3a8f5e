/** Checks a route for the two things that only the records show: a node that was behind, and a timeline that has lost its head. */

import { Archive, isDamage } from '../archive/archive.js'
import { type Chain, endNsOf } from '../archive/chain.js'
import { ChainReader } from '../archive/chain-reader.js'
import { isBehind } from '../archive/is-behind.js'
import { ownerOf } from '../history.js'
import type { Repository } from '../repository/repository.js'
import type { LogGoal, Route } from './choose-routes.js'
import type { RepositoryContent } from './timeline.js'

export class RouteChecker {
  readonly #archive: Archive
  readonly #content: RepositoryContent
  readonly #readers = new Map<Chain, ChainReader>()

  constructor(repository: Repository, content: RepositoryContent) {
    this.#content = content
    this.#archive = new Archive(repository)
  }

  /** Returns the first route without a doubt, or else the first one with its doubt. */
  async chooseComplete(routes: readonly Route[]): Promise<Route | null> {
    let first: Route | null = null
    for (const route of routes) {
      if (route.goal === null) return route
      const doubt = route.goal.doubt ?? (await this.#findDoubt(route.goal))
      if (doubt === null) return route
      first ??= { ...route, goal: { ...route.goal, doubt } }
    }
    return first
  }

  async readerOf(chain: Chain): Promise<ChainReader> {
    if (!this.#readers.has(chain)) this.#readers.set(chain, await ChainReader.open(this.#archive, chain))
    return this.#readers.get(chain)!
  }

  async #findDoubt({ chain, atNs, after, through }: LogGoal): Promise<LogGoal['doubt']> {
    if (chain === null) return null
    const mayBeOverwritten = atNs !== null && !chain.hasOwnFolder && chain.runs.length > 1
    const mayBeBehind = chain.node !== 0 && (atNs !== null || through !== chain.last)
    if (!mayBeOverwritten && !mayBeBehind) return null
    const reader = await this.readerOf(chain)
    try {
      if (mayBeOverwritten && (await reader.isOverwrittenAt(atNs))) {
        return { cause: 'another timeline was alive at that time, and version 0.6.0 has overwritten its chain' }
      }
      if (!mayBeBehind) return null
      const sequence = atNs === null ? through! : await reader.sequenceAt(atNs, { after, last: through ?? chain.last })
      if (!(await isBehind(reader.recordsAround(sequence + 1n), { sequence, atNs }))) return null
      const next = atNs === null ? await reader.recordAt(sequence + 1n) : null
      const advice = adviseOnOutage(this.#content, chain, atNs ?? next?.acceptedNs ?? next?.loggedNs ?? endNsOf(chain))
      return {
        cause: `node ${chain.node} was down or behind at that moment, and lacked changes that the cluster had. ${advice}`,
      }
    } catch (error) {
      if (!isDamage(error)) throw error
      return { cause: error.message, isDamage: true }
    }
  }
}

/** Another node can help only if it has a set from before the moment, and has not been archived since the moment. */
function adviseOnOutage({ sets, chains }: RepositoryContent, behind: Chain, atNs: bigint): string {
  const owner = ownerOf(behind)
  const nodes = new Set<number>()
  for (const { instance, restores, node, position, timeNs, isSafety } of sets) {
    const isStart = instance !== null && position !== null && !isSafety && timeNs <= atNs
    if (isStart && node !== 0 && node !== behind.node && ownerOf({ instance, restores }) === owner) nodes.add(node)
  }
  for (const chain of chains) if (ownerOf(chain) === owner && endNsOf(chain) >= atNs) nodes.delete(chain.node)
  return nodes.size > 0
    ? `Run backup --log with the --host of node ${[...nodes].join(' or ')}, and then run backup list --changes`
    : 'No backup of another node has them. To cover the next outage, back up two nodes every night, each with --from-node ID'
}
