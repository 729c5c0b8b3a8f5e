/**
 * A repository is a tree of timelines, as in PostgreSQL. A restore into a directory forks a timeline, and so does a directory that was
 * copied or put back. Sets and chains are places on timelines. docs/internals/decisions/redo-log.md has a drawing.
 */

import { type LogPosition, later, type Run } from '../../../engine/index.js'
import { type Chain, endNsOf, setsIn } from '../archive/chain.js'
import type { History } from '../history.js'
import type { SetOrigin } from '../made-order.js'
import type { RunTree } from './run-tree.js'

export interface Timeline {
  readonly instance: string
  readonly history: History
  /** How it began. `snapshot`: from a directory that was copied or put back. */
  readonly origin: 'original' | 'restore' | 'snapshot'
  /** Null for an original. */
  readonly beginNs: bigint | null
  /** It may have begun as early as this. The two differ when only its first backup shows the fork. */
  readonly earliestNs: bigint | null
  /**
   * Another timeline was seen first, but either one may be the original: they have started from the very same state, or share no backup.
   * `mayHaveRun`: this one may have been up meanwhile.
   */
  readonly rivalry: { readonly sinceNs: bigint; readonly mayHaveRun: boolean } | null
  /** The time of its last backup; null when it has none of its own. */
  readonly endNs: bigint | null
  /** The timeline that it has left. There are several when it has left a part that they share. */
  readonly parents: readonly Timeline[]
  /** The ID of a set, or else of a chain, that is on no other timeline. `--set` takes it. */
  readonly name: string | null
  /** In the order made, without safety sets. Sets and chains from before a snapshot are on both timelines. */
  readonly sets: readonly SetOrigin[]
  readonly chains: readonly Chain[]
  /** The chains of younger timelines, and up to when they also show this one. */
  readonly borrowed: readonly { readonly chain: Chain; readonly untilNs: bigint }[]
  /** Where its WALs end. */
  readonly ends: readonly LogPosition[]
  readonly hasTarget: boolean
}

/** The server that gets the rows of a restore. */
export interface TargetOrigin {
  readonly instance: string
  readonly restores: History
  readonly node: number
  readonly runs: readonly Run[]
  readonly sequence: bigint
  readonly timeNs: bigint
}

export interface RepositoryContent {
  /** In the order made, with safety sets and those that cannot be read. */
  readonly sets: readonly SetOrigin[]
  /** Each from its first remaining set on. */
  readonly chains: readonly Chain[]
}

export interface TimelineTree extends RepositoryContent {
  /** A timeline follows its parents. */
  readonly timelines: readonly Timeline[]
  readonly runs: RunTree
  readonly target: TargetOrigin | null
}

/** The timeline on which a set or chain was made. */
export function timelineOf({ timelines }: TimelineTree, id: string): Timeline | undefined {
  return timelines.find(({ name }) => name === id) ?? timelines.find((timeline) => isOn(timeline, id))
}

export function isOn({ sets, chains }: Timeline, id: string): boolean {
  return sets.some((set) => set.id === id) || chains.some((chain) => chain.id === id)
}

export function ancestorsOf(timeline: Timeline): Set<Timeline> {
  const ancestors = new Set(timeline.parents)
  for (const { parents } of ancestors) for (const parent of parents) ancestors.add(parent)
  return ancestors
}

/** The chain with the newest records of a timeline, unless its last set is newer. Only the WALs of two nodes compare by time. */
export function newestChain({ sets, chains }: RepositoryContent): Chain | null {
  const set = sets.findLast(({ isSelection }) => !isSelection)
  const isNewer = (chain: Chain): boolean =>
    set === undefined ||
    setsIn(chain, [set]).length > 0 ||
    (chain.node === set.node ? chain.last > set.sequence : endNsOf(chain) > set.timeNs)
  const byAge = (a: Chain, b: Chain) => Number((a.node === b.node && a.last - b.last) || endNsOf(a) - endNsOf(b))
  return chains.filter(isNewer).sort(byAge).at(-1) ?? null
}

/** The time of the last backup made, which a wrong clock may have put before others. */
export function lastBackupNs(content: RepositoryContent): bigint | null {
  const [set, chain] = [content.sets.at(-1), newestChain(content)]
  if (chain === null) return set?.timeNs ?? null
  const isPassed = set === undefined || (chain.node === set.node && chain.last > set.sequence)
  return isPassed ? endNsOf(chain) : later(endNsOf(chain), set.timeNs)
}
