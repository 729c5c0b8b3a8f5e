/** Turns a request into a timeline, a backup to start from, and the records after that backup. All commands choose here. Pure. */

import type { LogPosition } from '../../../engine/index.ts'
import { backupsIn, type Chain, endNsOf, endOf, type PlacedBackup } from '../archive/chain.ts'
import { type ArchivePosition, findMoment } from '../archive/find-moment.ts'
import { isBackupIn, isSameHistory } from '../history.ts'
import type { ManifestOrigin } from '../made-order.ts'
import { sourceOf } from './build-timelines.ts'
import { chooseTimeline } from './choose-timeline.ts'
import { positionIn } from './epoch-tree.ts'
import { chooseBaseBackup, goalOn, type LogGoal, type RestoreRoute, withUnreadable } from './route.ts'
import { isOn, newestChain, type RepositoryContent, type Timeline, type TimelineTree, timelineOf } from './timeline.ts'
import { doubtIfUnlinked } from './version-0-6.ts'

/** `of` names the timeline by one of its backups or chains. */
export type MomentChoice =
  /** The newest backup. */
  | { readonly kind: 'latest'; readonly of?: string }
  | { readonly kind: 'at'; readonly timeNs: bigint; readonly of?: string }
  /** The end of the archive. */
  | { readonly kind: 'end'; readonly of?: string }
  | { readonly kind: 'place'; readonly chain: string; readonly sequence: bigint }

interface Start {
  readonly set: ManifestOrigin
  readonly goal: LogGoal
}

/** Returns one route for each node whose WAL has the moment, or else the one that comes closest, if any. Throws `usage`. */
export function chooseRoutes(tree: TimelineTree, choice: MomentChoice): RestoreRoute[] {
  if (choice.kind === 'place') {
    const chain = tree.chains.find(({ id, last }) => id === choice.chain && choice.sequence <= last)
    return chain === undefined ? [] : routesToRecord(timelineOf(tree, chain.id)!, chain, choice.sequence)
  }
  const timeline = chooseTimeline(tree, choice.kind === 'at' ? choice.timeNs : null, choice.of)
  if (timeline === null) return []
  if (choice.kind === 'at')
    return routesToTime(tree, timeline, choice.timeNs).map((route) => doubtIfUnlinked(tree, route, choice.of))
  const set = (choice.of === undefined ? withUnreadable(tree, timeline.sets) : timeline.sets).at(-1)
  if (set === undefined) return []
  if (choice.kind === 'latest' || set.instance === null) return [{ timeline, set, goal: null }]
  const chain = newestChain(timeline)
  if (chain !== null) return routesToRecord(timeline, chain, chain.last)
  return [{ timeline, set, goal: { ...goalOn(timeline, null), through: set.sequence } }]
}

function routesToRecord(timeline: Timeline, chain: Chain, through: bigint): RestoreRoute[] {
  const set = chooseBaseBackup(backupsIn(chain, timeline.sets).filter(({ sequence }) => sequence <= through))
  return set === undefined ? [] : [{ timeline, set, goal: { ...goalOn(timeline, chain), through } }]
}

/**
 * Finds the routes to a time on one timeline. It takes the first of these that exists. Pure.
 *
 * 1. The chains that have the time, one for each node.
 * 2. The chain or backup that ends closest before the time. Later backups may lead on from there.
 */
function routesToTime(tree: TimelineTree, timeline: Timeline, atNs: bigint): RestoreRoute[] {
  const places = withInherited(tree, timeline)
  return findStarts(tree, timeline, places, atNs).map(({ set, goal }) => {
    const foreignSets = findForeignBackups(tree, timeline, places, set)
    return { timeline, set, goal: { ...goal, atNs, ...(foreignSets.length > 0 && { foreignSets }) } }
  })
}

function findStarts(tree: TimelineTree, timeline: Timeline, places: RepositoryContent, atNs: bigint): Start[] {
  const startsOf = (moment: ArchivePosition): Start[] => startFor(timeline, moment, atNs)
  const own = ownMoments(timeline, atNs)
  const covering = own.filter((moment) => hasTime(moment, atNs)).flatMap(startsOf)
  if (covering.length > 0) return covering

  const backups = places.sets.filter((backup) => isBackupIn(timeline.history, backup))
  const lastBackup = withUnreadable(tree, backups)
    .filter(({ timeNs }) => timeNs <= atNs)
    .sort((a, b) => Number(a.timeNs - b.timeNs))
    .at(-1)
  const ended = own.filter(({ span }) => (lastBackup?.timeNs ?? 0n) <= span.toNs)
  const closest = ended.sort((a, b) => Number(endNsOf(b.chain) - endNsOf(a.chain))).flatMap(startsOf)
  if (closest.length > 0 || lastBackup === undefined) return closest.slice(0, 1)
  const chain = places.chains.findLast((each) => backupsIn(each, [lastBackup]).length > 0) ?? null
  return [{ set: lastBackup, goal: goalOn(timeline, chain) }]
}

/** One for each node. Its chain may end before the time. */
function ownMoments({ chains }: Timeline, atNs: bigint): ArchivePosition[] {
  const nodes = [...new Set(chains.map(({ node }) => node))].sort((a, b) => a - b)
  const chainsOf = (node: number): Chain[] => chains.filter((chain) => chain.node === node)
  return nodes.flatMap((node) => findMoment(chainsOf(node), atNs) ?? [])
}

function hasTime({ through, span }: ArchivePosition, atNs: bigint): boolean {
  return through !== null || atNs <= span.toNs
}

/** Empty when the timeline has no backup of that chain from before the moment. */
function startFor(timeline: Timeline, { chain, span, through, isAmbiguous }: ArchivePosition, atNs: bigint): Start[] {
  const isEarlier = ({ position: { sequence }, timeNs }: PlacedBackup): boolean =>
    (span !== chain.spans[0] && sequence <= span.after) || (timeNs <= atNs && sequence <= (through ?? sequence))
  const set = chooseBaseBackup(backupsIn(chain, timeline.sets).filter(isEarlier))
  const doubt = isAmbiguous ? { cause: 'the clock of the server was set back, so that time occurred twice' } : null
  return set === undefined ? [] : [{ set, goal: { ...goalOn(timeline, chain), after: span.after, through, doubt } }]
}

/** Until its first backup, a restored server depends on the places from which it was restored. */
function withInherited(tree: TimelineTree, timeline: Timeline): RepositoryContent {
  const { timelines, runs } = tree
  const { instance, history } = timeline
  const { parents } = timelines.find((each) => each.instance === instance && isSameHistory(each.history, history))!
  if (parents.length === 0) return timeline
  const source = sourceOf(history.at(-1)!)
  const isUsable = (end: LogPosition | null): boolean =>
    end === null || source === null || !runs.haveParted(end, source)
  const isCommon = (place: ManifestOrigin | Chain): boolean =>
    place.restores.length < history.length - 1 || parents.slice(1).every((parent) => isOn(parent, place.id))
  const { sets, chains } = withInherited(tree, parents[0])
  return {
    sets: [...sets.filter((backup) => isCommon(backup) && isUsable(backup.position)), ...timeline.sets],
    chains: [...chains.filter((chain) => isCommon(chain) && isUsable(endOf(chain))), ...timeline.chains],
  }
}

/** Beside an archive, a backup counts only if it certainly continues the base. The backup of a node does not show when that node was behind. */
function findForeignBackups(
  { sets, chains, runs }: TimelineTree,
  { ends }: Timeline,
  places: RepositoryContent,
  base: ManifestOrigin,
): string[] {
  const own = new Set(places.sets)
  const isForeign = (backup: ManifestOrigin): boolean => {
    const position = backup.position ?? positionIn(backup.runs, backup.sequence)
    if (backup.isSafety ? ends.some((end) => position === null || runs.haveParted(position, end)) : !own.has(backup))
      return true
    if (chains.length === 0) return false
    if (backup.node !== 0) return true
    if (base.position === null || position === null || !isSameHistory(backup.restores, base.restores)) return false
    return !runs.leadsTo(base.position, position)
  }
  return sets.filter((backup) => backup.id > base.id && isForeign(backup)).map(({ id }) => id)
}
