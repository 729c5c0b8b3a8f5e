/** Turns a request into a timeline, a set to start from, and the records after that set. All commands choose here. Pure. */

import type { LogPosition } from '../../../engine/index.js'
import { type Chain, endNsOf, endOf, type PlacedSet, setsIn } from '../archive/chain.js'
import { findMoment, type Moment } from '../archive/find-moment.js'
import type { LateRecords } from '../archive/late-records.js'
import { type History, isSameHistory, isSetIn } from '../history.js'
import type { SetOrigin } from '../made-order.js'
import { sourceOf } from './build-timelines.js'
import { chooseTimeline } from './choose-timeline.js'
import { RULES } from './clock-rules.js'
import { positionIn } from './run-tree.js'
import {
  type Fork,
  isOn,
  newestChain,
  type RepositoryContent,
  type SharedChain,
  type Timeline,
  type TimelineTree,
  timelineOf,
} from './timeline.js'
import { doubtIfUnlinked } from './version-0-6.js'

/** `of` names the timeline by one of its sets or chains. */
export type MomentChoice =
  /** The newest set. */
  | { readonly kind: 'latest'; readonly of?: string }
  | { readonly kind: 'at'; readonly timeNs: bigint; readonly of?: string }
  /** The end of the archive. */
  | { readonly kind: 'end'; readonly of?: string }
  | { readonly kind: 'place'; readonly chain: string; readonly sequence: bigint }

/** Which records follow those of the set. */
export interface LogGoal {
  /** The history that the database had at the chosen moment. */
  readonly history: History
  /** The part of the archive that continues the set; null = none. */
  readonly chain: Chain | null
  /** The log ends before the first later record, apart from those up to `after`: the clock has jumped since them. */
  readonly atNs: bigint | null
  readonly after: bigint
  /** The log ends with this record at the latest. */
  readonly through: bigint | null
  /** The chain is that of a copy, and has the chosen timeline only up to this record. */
  readonly lastShared?: bigint
  /** In a cluster: the records near the moment that were logged on its wrong side. */
  readonly late?: LateRecords
  /** Why even this goal may not be the asked moment. */
  readonly doubt: { readonly cause: string; readonly isDamage?: true } | null
  /** Later sets whose records must not continue the log. */
  readonly foreignSets?: readonly string[]
}

export interface Route {
  readonly timeline: Timeline
  readonly set: SetOrigin
  /** Null when only the set is restored. */
  readonly goal: LogGoal | null
}

/** Returns one route for each node whose WAL has the moment, or else the one that comes closest, if any. Throws `usage`. */
export function chooseRoutes(tree: TimelineTree, choice: MomentChoice): Route[] {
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
  const shared = findLongerSharedChain(timeline, chain?.last ?? set.sequence)
  if (shared !== undefined) return routesToRecord(timeline, shared.chain, shared.fork.younger.after)
  if (chain !== null) return routesToRecord(timeline, chain, chain.last)
  return [{ timeline, set, goal: { ...goalOn(timeline, null), through: set.sequence } }]
}

/** The last records of a timeline without a backup of its own may be only in the chain of its copy. */
function findLongerSharedChain({ endNs, sharedChains }: Timeline, last: bigint): SharedChain | undefined {
  const lastOf = ({ fork }: SharedChain): bigint => fork.younger.after
  const longer = sharedChains.filter((each) => endNs === null && lastOf(each) > last && each.chain.last >= lastOf(each))
  return longer.sort((a, b) => Number(lastOf(a) - lastOf(b))).at(-1)
}

function routesToRecord(timeline: Timeline, chain: Chain, through: bigint): Route[] {
  const set = chooseBaseSet(setsIn(chain, timeline.sets).filter(({ sequence }) => sequence <= through))
  return set === undefined ? [] : [{ timeline, set, goal: { ...goalOn(timeline, chain), through } }]
}

function routesToTime(tree: TimelineTree, timeline: Timeline, atNs: bigint): Route[] {
  const places = withInherited(tree, timeline)
  const routeFrom = (set: SetOrigin, goal: LogGoal): Route => {
    const foreignSets = findForeignSets(tree, timeline, places, set)
    return { timeline, set, goal: { ...goal, atNs, ...(foreignSets.length > 0 && { foreignSets }) } }
  }
  const routesTo = ({ chain, span, through, isAmbiguous }: Moment): Route[] => {
    const isEarlier = ({ position: { sequence }, timeNs }: PlacedSet): boolean =>
      (span !== chain.spans[0] && sequence <= span.after) || (timeNs <= atNs && sequence <= (through ?? sequence))
    const set = chooseBaseSet(setsIn(chain, timeline.sets).filter(isEarlier))
    const doubt = isAmbiguous ? { cause: 'the clock of the server has shown that time again later' } : null
    return set === undefined ? [] : [routeFrom(set, { ...goalOn(timeline, chain), after: span.after, through, doubt })]
  }
  const nodes = [...new Set(timeline.chains.map(({ node }) => node))].sort((a, b) => a - b)
  const moments = nodes.flatMap(
    (node) =>
      findMoment(
        timeline.chains.filter((chain) => chain.node === node),
        atNs,
      ) ?? [],
  )
  const sharedMoments = (fits: (fork: Fork) => boolean) =>
    timeline.sharedChains.flatMap(({ chain, fork }) => {
      const moment = fits(fork) ? findMoment([chain], atNs) : null
      return moment !== null && isCovered(moment) ? { lastShared: fork.younger.after, ...moment } : []
    })
  const isCovered = ({ through, span }: Moment): boolean => through !== null || atNs <= span.toNs
  const covering = (
    moments.some(isCovered) ? moments.filter(isCovered) : sharedMoments((fork) => RULES.layStillTogether(fork, atNs))
  ).flatMap(routesTo)
  if (covering.length > 0) return covering

  const sets = withUnreadable(
    tree,
    places.sets.filter((set) => isSetIn(timeline.history, set)),
  )
  const set = sets
    .filter(({ timeNs }) => timeNs <= atNs)
    .sort((a, b) => Number(a.timeNs - b.timeNs))
    .at(-1)
  const partly = sharedMoments(({ younger }) => atNs < younger.startNs)
    .sort((a, b) => Number(b.lastShared - a.lastShared))
    .flatMap(({ lastShared, ...moment }) =>
      routesTo(moment).map((route) => ({ ...route, goal: { ...route.goal!, through: null, lastShared } })),
    )
    .find((route) => route.set === set && route.goal.after <= route.goal.lastShared)
  if (partly !== undefined) return [partly]
  const ended = moments.filter(({ span }) => (set?.timeNs ?? 0n) <= span.toNs)
  const closest = ended.sort((a, b) => Number(endNsOf(b.chain) - endNsOf(a.chain))).flatMap(routesTo)
  if (closest.length > 0 || set === undefined) return closest.slice(0, 1)
  return [routeFrom(set, goalOn(timeline, places.chains.findLast((chain) => setsIn(chain, [set]).length > 0) ?? null))]
}

/** Until its first set, a restored server depends on the places from which it was restored. */
function withInherited(tree: TimelineTree, timeline: Timeline): RepositoryContent {
  const { timelines, runs } = tree
  const { instance, history } = timeline
  const { parents } = timelines.find((each) => each.instance === instance && isSameHistory(each.history, history))!
  if (parents.length === 0) return timeline
  const source = sourceOf(history.at(-1)!)
  const isUsable = (end: LogPosition | null): boolean =>
    end === null || source === null || !runs.haveParted(end, source)
  const isCommon = (place: SetOrigin | Chain): boolean =>
    place.restores.length < history.length - 1 || parents.slice(1).every((parent) => isOn(parent, place.id))
  const { sets, chains } = withInherited(tree, parents[0])
  return {
    sets: [...sets.filter((set) => isCommon(set) && isUsable(set.position)), ...timeline.sets],
    chains: [...chains.filter((chain) => isCommon(chain) && isUsable(endOf(chain))), ...timeline.chains],
  }
}

/** Beside an archive, a set counts only if it certainly continues the base. The set of a node does not show when that node was behind. */
function findForeignSets(
  { sets, chains, runs }: TimelineTree,
  { ends }: Timeline,
  places: RepositoryContent,
  base: SetOrigin,
): string[] {
  const own = new Set(places.sets)
  const isForeign = (set: SetOrigin): boolean => {
    const position = set.position ?? positionIn(set.runs, set.sequence)
    if (set.isSafety ? ends.some((end) => position === null || runs.haveParted(position, end)) : !own.has(set))
      return true
    if (chains.length === 0) return false
    if (set.node !== 0) return true
    if (base.position === null || position === null || !isSameHistory(set.restores, base.restores)) return false
    return !runs.leadsTo(base.position, position)
  }
  return sets.filter((set) => set.id > base.id && isForeign(set)).map(({ id }) => id)
}

/** A set whose manifest is damaged may be of any timeline. A restore that would need it fails, and does not take an older one. */
function withUnreadable(tree: TimelineTree, sets: readonly SetOrigin[]): SetOrigin[] {
  const own = new Set(sets)
  return tree.sets.filter((set) => set.instance === null || own.has(set))
}

/** Any set of a chain leads to the same state, and the last one with the least work. */
function chooseBaseSet(sets: readonly SetOrigin[]): SetOrigin | undefined {
  return sets.findLast(({ isWhole }) => isWhole) ?? sets.at(-1)
}

function goalOn({ history }: Timeline, chain: Chain | null): LogGoal {
  return { history, chain, atNs: null, after: 0n, through: null, doubt: null }
}
