/** Checks a route for the two things that only the records show: a node that was behind, and a timeline that has lost its head. */

import { Archive, isDamage } from '../archive/archive.js'
import type { Chain } from '../archive/chain.js'
import { ChainReader } from '../archive/chain-reader.js'
import { isBehind } from '../archive/is-behind.js'
import type { Repository } from '../repository/repository.js'
import type { LogGoal, Route } from './choose-routes.js'

export class RouteChecker {
  readonly #archive: Archive
  readonly #readers = new Map<Chain, ChainReader>()

  constructor(repository: Repository) {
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
      return {
        cause: `node ${chain.node} was down or behind at that moment, and lacked changes that the cluster had. Run backup --log with the --host of a node that was up`,
      }
    } catch (error) {
      if (!isDamage(error)) throw error
      return { cause: error.message, isDamage: true }
    }
  }
}
