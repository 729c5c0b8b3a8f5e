/** Arranges the sets and chains of a repository as a tree of timelines. Restores are recorded; `splitWal` finds the other forks. Pure. */

import { earlier, type LogPosition, later, type PastRestore, type Run } from '../../../engine/index.js'
import { type Chain, endNsOf } from '../archive/chain.js'
import { type History, ownerOf } from '../history.js'
import type { SetOrigin } from '../made-order.js'
import { parseTimeNs } from '../set-id.js'
import { positionIn, RunTree } from './run-tree.js'
import { type Branch, splitWal, type WalRange } from './split-wal.js'
import {
  lastBackupNs,
  type RepositoryContent,
  type TargetOrigin,
  type Timeline,
  type TimelineTree,
} from './timeline.js'

/** Everything of one server between two restores. */
interface HistoryContent {
  readonly instance: string
  readonly history: History
  readonly parent: HistoryContent | null
  readonly sets: SetOrigin[]
  readonly chains: Chain[]
  target: TargetOrigin | null
  timelines: readonly Timeline[]
}

const TARGET_ID = ''
/** Stands for the WAL of a target that has never been backed up. */
const UNSAVED: Run = { id: '', after: 0n, follows: 'nothing' }

export function buildTimelines({ sets, chains }: RepositoryContent, origin: TargetOrigin | null = null): TimelineTree {
  const target = origin?.runs.length === 0 && chains.length > 0 ? { ...origin, runs: [UNSAVED] } : origin
  const runs = new RunTree([...sets, ...chains, target].map((each) => each?.runs ?? []))
  const histories = new Map<string, HistoryContent>()
  const contentOf = (instance: string, history: History): HistoryContent => {
    const key = ownerOf({ instance, restores: history })
    if (!histories.has(key)) {
      const parent = history.length === 0 ? null : contentOf(instance, history.slice(0, -1))
      histories.set(key, { instance, history, parent, sets: [], chains: [], target: null, timelines: [] })
    }
    return histories.get(key)!
  }
  for (const set of sets)
    if (set.instance !== null && !set.isSafety) contentOf(set.instance, set.restores).sets.push(set)
  for (const chain of chains) contentOf(chain.instance, chain.restores).chains.push(chain)
  if (target !== null && histories.has(ownerOf({ instance: target.instance }))) {
    contentOf(target.instance, target.restores).target = target
  }
  for (const content of histories.values()) content.timelines = splitByMembership(content, runs)
  return {
    sets,
    chains,
    runs,
    target: origin,
    timelines: [...histories.values()].flatMap(({ timelines }) => timelines),
  }
}

/** A single server may become a cluster, and a node a single server. If both then go on, one of them runs on a copy. */
function splitByMembership(content: HistoryContent, runs: RunTree): Timeline[] {
  const { sets, chains, target } = content
  const [first, second] = [true, false].map((isFirst) => {
    const isIn = ({ node }: { node: number }): boolean => ((node === 0) === (sets.at(0)?.node === 0)) === isFirst
    return {
      ...content,
      sets: sets.filter(isIn),
      chains: chains.filter(isIn),
      target: target && isIn(target) ? target : null,
    }
  })
  const beginNs = second.sets.at(0)?.timeNs
  if (beginNs === undefined || lastBackupNs(first)! <= beginNs) return timelinesOf(content, runs)
  const parents = timelinesOf(first, runs)
  return [
    ...parents,
    ...timelinesOf(second, runs, { origin: 'snapshot', beginNs, earliestNs: parents[0].earliestNs, parents }),
  ]
}

/** The first timeline has the oldest branch of each node. Each further branch is a timeline, together with the nodes that have not forked. */
function timelinesOf(content: HistoryContent, runs: RunTree, beginning = beginningOf(content, runs)): Timeline[] {
  const { instance, history, sets, chains, target } = content
  const ranges = rangesOf(content)
  const wals = [...new Set(ranges.map(({ node }) => node))].map((node) =>
    splitWal(
      ranges.filter((range) => range.node === node),
      runs,
    ),
  )
  const forked = wals.filter(({ length }) => length > 1)
  const groups = [forked.map(([first]) => first), ...forked.flatMap((wal) => wal.slice(1).map((branch) => [branch]))]
  const ends = groups.map((group) => group.flatMap(({ tips }) => tips.map(({ end }) => end)))
  const homes = findHomes(groups, ends, sets, runs)
  const timelines: Timeline[] = []
  for (const [index, group] of groups.entries()) {
    const isOn = ({ id }: { id: string }): boolean => homes.get(id)?.includes(index) ?? true
    const isOwn = ({ id }: { id: string }): boolean => isOn({ id }) && (homes.get(id) ?? groups).length === 1
    // A chain can start from a set that an idle parent has taken after the fork.
    const starts = new Set(chains.filter(isOn).map(({ set }) => set))
    const places = { sets: sets.filter((set) => isOn(set) || starts.has(set.id)), chains: chains.filter(isOn) }
    const own = { sets: sets.filter(isOwn), chains: chains.filter(isOwn) }
    const parents = timelines.filter((_, other) => groups[other].some((branch) => group[0].parents.includes(branch)))
    const earliestNs = group.at(0)?.isBeginExact ? group[0].beginNs : beginning.earliestNs
    const rivalry = group.at(0)?.rivalry ?? null
    timelines.push({
      instance,
      history,
      endNs: lastBackupNs(own),
      name: (own.sets.at(-1) ?? own.chains.at(-1))?.id ?? null,
      borrowed: group.flatMap((branch) => borrowedChains(branch, chains)),
      rivalry: rivalry && { ...rivalry, sinceNs: later(rivalry.sinceNs, beginning.earliestNs ?? 0n) },
      ends: ends[index],
      hasTarget: target !== null && isOn({ id: TARGET_ID }),
      ...places,
      ...(index === 0 ? beginning : { origin: 'snapshot', beginNs: group[0].beginNs, earliestNs, parents }),
    })
  }
  return timelines
}

/** Returns the groups that have each place. A place without an entry is in all of them. */
function findHomes(
  groups: readonly Branch[][],
  ends: readonly LogPosition[][],
  sets: readonly SetOrigin[],
  runs: RunTree,
) {
  const homes = new Map<string, number[]>()
  for (const [index, group] of groups.entries()) {
    for (const { id } of group.flatMap(({ ranges }) => [...ranges])) {
      if (homes.get(id)?.push(index) === undefined) homes.set(id, [index])
    }
  }
  // The WAL of a selection may not have been synced, so such a set proves no fork. It goes to the youngest timeline that it fits.
  for (const set of sets.filter(({ position }) => position === null)) {
    const position = positionIn(set.runs, set.sequence)
    const fits = (group: readonly Branch[], index: number): boolean =>
      index === 0 ||
      ((group[0].beginNs ?? 0n) <= set.timeNs && !ends[index].some((end) => position && runs.haveParted(position, end)))
    homes.set(set.id, [groups.findLastIndex(fits)])
  }
  return homes
}

function borrowedChains({ twins }: Branch, chains: readonly Chain[]): Timeline['borrowed'] {
  return [...twins].flatMap(([{ ranges }, untilNs]) => {
    const ids = [...ranges].filter(({ kind, fromNs }) => kind === 'chain' && fromNs < untilNs).map(({ id }) => id)
    return chains.filter(({ id }) => ids.includes(id)).map((chain) => ({ chain, untilNs }))
  })
}

function rangesOf({ sets, chains, target }: HistoryContent): WalRange[] {
  const ranges: WalRange[] = []
  for (const [rank, { id, node, runs, position, sequence: after, timeNs }] of sets.entries()) {
    const end = position && (positionIn(runs, after) ?? position)
    if (end !== null) ranges.push({ id, kind: 'set', node, after, end, fromNs: timeNs, toNs: timeNs, rank })
  }
  for (const chain of chains) {
    const { id, node, after, last, runs, spans } = chain
    const [end, rank] = [positionIn(runs, last)!, sets.findIndex((set) => set.id === chain.set)]
    ranges.push({ id, kind: 'chain', node, after, end, fromNs: spans[0].fromNs, toNs: endNsOf(chain), rank })
  }
  const end = target && positionIn(target.runs, target.sequence)
  if (target === null || end === null) return ranges
  const { node, sequence: after, timeNs } = target
  return [
    ...ranges,
    { id: TARGET_ID, kind: 'target', node, after, end, fromNs: timeNs, toNs: timeNs, rank: sets.length },
  ]
}

function beginningOf(
  { history, parent, sets }: HistoryContent,
  runs: RunTree,
): Pick<Timeline, 'origin' | 'beginNs' | 'earliestNs' | 'parents'> {
  if (parent === null) return { origin: 'original', beginNs: null, earliestNs: null, parents: [] }
  const restore = history.at(-1)!
  const restoreNs = parseTimeNs(restore.time)
  const source = sourceOf(restore)
  const setNs = restore.setTime === null ? null : parseTimeNs(restore.setTime)
  const fits = (timeline: Timeline): boolean =>
    (timeline.beginNs ?? 0n) <= restoreNs &&
    (source === null
      ? timeline.sets.some(({ timeNs }) => timeNs === setNs)
      : timeline.ends.some((end) => runs.leadsTo(source, end)))
  const parents = parent.timelines.filter(fits)
  // The machine that ran the restore may have another clock than the server.
  const beginNs = earlier(restoreNs, sets.at(0)?.timeNs ?? restoreNs)
  return { origin: 'restore', beginNs, earliestNs: beginNs, parents: parents.length > 0 ? parents : parent.timelines }
}

/** The position that was restored; null when it is not recorded. */
export function sourceOf({ end }: PastRestore): LogPosition | null {
  return end?.run === undefined ? null : { run: end.run, sequence: BigInt(end.record) }
}
