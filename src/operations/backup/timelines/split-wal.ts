/**
 * Finds the forks that no restore has made: those of a data directory that was copied or put back. It takes the places of one node in
 * one history, and returns the WALs that they belong to. Pure.
 *
 * The runs usually prove whether two places are on one WAL. They are forgotten when rows change without a record, and the sets of
 * version 0.6.0 lack them. Two such places are on one WAL if the later one begins after the earlier one has ended.
 */

import { earlier, type LogPosition, later } from '../../../engine/index.js'
import type { RunTree } from './run-tree.js'
import type { Timeline } from './timeline.js'

/** A set, a chain or the target of a restore, as a range of one WAL. */
export interface WalRange {
  readonly id: string
  readonly kind: 'set' | 'chain' | 'target'
  readonly node: number
  readonly after: bigint
  readonly end: LogPosition
  readonly fromNs: bigint
  readonly toNs: bigint
  /** The place of its first set in the order in which sets were made. */
  readonly rank: number
}

export interface Branch {
  /** Newest first. The ranges before a fork are in both branches. */
  readonly ranges: Set<WalRange>
  /** The ranges that no other one is known to continue. */
  readonly tips: WalRange[]
  /** Null for the branch that was there first. */
  beginNs: bigint | null
  /** False: `beginNs` is only its first backup. */
  isBeginExact: boolean
  rivalry: Timeline['rivalry']
  parents: Branch[]
  /** Younger branches, and up to when they are the same as this one. */
  readonly twins: Map<Branch, bigint>
}

/** Returns the oldest branch first. */
export function splitWal(ranges: readonly WalRange[], runs: RunTree): Branch[] {
  const branches: Branch[] = []
  const newestFirst = ranges.toSorted(
    (a, b) => Number(b.end.sequence - a.end.sequence || b.toNs - a.toNs) || b.rank - a.rank,
  )
  for (const range of newestFirst) {
    const possible = branches.filter((branch) => !hasOutlived(range, branch, runs))
    const proven = possible.filter(({ tips }) => tips.some(({ end }) => runs.leadsTo(range.end, end)))
    const homes = proven.length > 0 ? proven : possible.filter((branch) => mayPrecede(range, branch, runs))
    if (homes.length === 0) {
      homes.push({
        ranges: new Set(),
        tips: [],
        beginNs: null,
        isBeginExact: false,
        rivalry: null,
        parents: [],
        twins: new Map(),
      })
      branches.push(homes[0])
    }
    for (const home of homes) {
      home.ranges.add(range)
      if (proven.length === 0) home.tips.push(range)
    }
  }
  for (const [index, branch] of branches.entries())
    for (const other of branches.slice(0, index)) link(branch, other, runs)
  return branches.sort((a, b) => Number((a.beginNs ?? 0n) - (b.beginNs ?? 0n)))
}

function hasOutlived({ kind, end, toNs }: WalRange, { tips }: Branch, runs: RunTree): boolean {
  return tips.some((tip) => runs.hasOutlived(end, toNs, tip.end, kind === 'chain' ? tip.toNs : undefined))
}

function mayPrecede(range: WalRange, { tips, ranges }: Branch, runs: RunTree): boolean {
  for (const { end } of tips) {
    const root = runs.rootOf(end)
    if (root !== undefined && (root.follows === 'nothing' || root.after < range.end.sequence)) return false
    if (runs.haveParted(range.end, end)) return false
  }
  for (const next of ranges) {
    if (runs.leadsTo(next.end, range.end)) continue
    if (next.after < range.end.sequence || next.rank < range.rank) return false
    if (range.fromNs < next.fromNs && next.fromNs < range.toNs) return false
  }
  return true
}

/** The branch that has stayed in the common run for longer was there first. Otherwise it is the one that has started first. */
function link(a: Branch, b: Branch, runs: RunTree): void {
  const both = [leave(a, b, runs), leave(b, a, runs)]
  // Only the original has seen the clean stop that followed the copy.
  if (both.some(({ follows }) => follows === 'crash'))
    for (const each of both) each.hasStayed ||= each.follows === 'stop'
  const [elder, younger] = both.sort(
    (x, y) => Number(y.after - x.after) || Number(y.hasStayed) - Number(x.hasStayed) || Number(x.timeNs - y.timeNs),
  )
  const { branch, timeNs } = younger
  if (branch.beginNs === null || timeNs > branch.beginNs) {
    branch.beginNs = timeNs
    branch.isBeginExact = younger.isExact
    branch.parents = []
  }
  if (timeNs === branch.beginNs) branch.parents.push(elder.branch)
  const isStopped = elder.isExact && younger.isExact && elder.after === younger.after
  // Nothing is known about a copy before its first backup.
  if (
    !younger.isExact &&
    branch.tips.some(({ end }) => runs.rootOf(end)?.follows === 'nothing') &&
    younger.sharedNs === 0n
  )
    branch.rivalry = { sinceNs: 0n, mayHaveRun: true }
  else if (isStopped && !elder.hasStayed) {
    branch.rivalry = {
      sinceNs: earlier(elder.timeNs, branch.rivalry?.sinceNs ?? timeNs),
      mayHaveRun: younger.follows === 'crash' || branch.rivalry?.mayHaveRun === true,
    }
  }
  elder.branch.twins.set(branch, isStopped ? earlier(elder.timeNs, timeNs) : elder.sharedNs)
}

/** Without the start of its first own run, a branch counts from its first own backup. */
function leave(branch: Branch, other: Branch, runs: RunTree) {
  const departure = branch.tips
    .flatMap((tip) => other.tips.flatMap(({ end }) => runs.departure(tip.end, end) ?? []))
    .at(0)
  let [seenNs, sharedNs] = [branch.tips[0].toNs, 0n]
  let hasStayed = false
  for (const range of branch.ranges) {
    if (other.ranges.has(range)) sharedNs = later(sharedNs, range.fromNs)
    else {
      seenNs = earlier(seenNs, range.toNs)
      hasStayed ||= hasOutlived(range, other, runs)
    }
  }
  const startNs = departure?.run?.startNs
  return {
    branch,
    after: departure?.after ?? 0n,
    timeNs: startNs ?? seenNs,
    isExact: startNs !== undefined,
    follows: departure?.run?.follows,
    sharedNs,
    hasStayed,
  }
}
