/** Lists the times that the archive reaches, and its destructive statements, for `backup list`. */

import { historyAt, isSameHistory } from '../history.js'
import { findOtherCopy, readOrigins, type SetOrigin } from '../made-order.js'
import type { Repository } from '../repository/repository.js'
import { formatTimeNs } from '../set-id.js'
import { Archive, type ArchivedChange, coverOf } from './archive.js'
import { type Chain, setsIn, startAt } from './chain.js'
import { findMoment, printPlace } from './find-moment.js'

export interface ListedChain {
  readonly chain: Chain
  readonly times: readonly { readonly fromNs: bigint; readonly toNs: bigint }[]
  readonly byteCount: number
  /** Objects are missing or damaged, so some of the times are not reachable. */
  readonly isDamaged: boolean
}

export interface ListedChange extends ArchivedChange {
  readonly chain: Chain
  /** The value of `restore --at` that ends just before it. */
  readonly at: string
}

export async function listChains(repository: Repository): Promise<ListedChain[]> {
  const archive = new Archive(repository)
  const listed: ListedChain[] = []
  for (const chain of await usableChains(repository)) {
    const { cover, gaps } = coverOf(await archive.objects(chain), chain)
    const times: { fromNs: bigint; toNs: bigint }[] = []
    for (const { fromNs, toNs, isJump } of chain.spans) {
      const last = times.at(-1)
      if (last === undefined || isJump || fromNs < last.toNs) times.push({ fromNs, toNs })
      else last.toNs = toNs
    }
    const byteCount = cover.reduce((sum, object) => sum + object.byteCount, 0)
    listed.push({
      chain,
      times,
      byteCount,
      isDamaged: gaps.length > 0 || (await archive.lastDamaged(chain)) > chain.after,
    })
  }
  return listed
}

/** Oldest first. */
export async function listChanges(
  repository: Repository,
  onDamage?: (reason: string) => void,
): Promise<ListedChange[]> {
  const chains = await usableChains(repository)
  const sets = (await readOrigins(repository)).filter(({ instance }) => instance !== null)
  const listed: ListedChange[] = []
  for (const chain of chains) {
    const own = chains.filter(({ restores }) => isSameHistory(restores, chain.restores))
    for (const change of await new Archive(repository).changes(chain, chain.after, onDamage)) {
      const { sequence, timeNs } = change
      const found = findMoment(own, timeNs - 1n)
      const isHit = found?.chain === chain && found.span.after < sequence && sequence <= (found.through ?? sequence)
      const at =
        isMeantByTime(chain, sets, timeNs - 1n) && isHit && !found.isAmbiguous
          ? formatTimeNs(timeNs - 1n)
          : printPlace(chain, sequence - 1n)
      listed.push({ chain, at, ...change })
    }
  }
  return listed
}

/** With several servers or copies in one repository, a time alone may not say which one is meant. */
function isMeantByTime({ instance, restores }: Chain, sets: readonly SetOrigin[], timeNs: bigint): boolean {
  const newest = sets.at(-1)
  if (newest === undefined || sets.some((set) => set.instance !== instance)) return false
  const other = findOtherCopy(sets, newest, (history) => historyAt(history, timeNs))
  return other === undefined && isSameHistory(historyAt(newest.restores, timeNs), restores)
}

/** Whether known damage lies between the chain's last set and its end. */
export async function isEndCutOff(repository: Repository, chain: Chain): Promise<boolean> {
  const last = await new Archive(repository).lastDamaged(chain)
  return (
    last > chain.after && setsIn(chain, await readOrigins(repository)).every(({ position }) => position.sequence < last)
  )
}

/** Each chain from its first remaining set on. */
export async function usableChains(repository: Repository): Promise<Chain[]> {
  const usable: Chain[] = []
  for (const chain of await new Archive(repository).chains()) {
    if (await repository.hasSet(chain.set)) usable.push(chain)
    else for (const set of setsIn(chain, await readOrigins(repository)).slice(0, 1)) usable.push(startAt(chain, set))
  }
  return usable
}
