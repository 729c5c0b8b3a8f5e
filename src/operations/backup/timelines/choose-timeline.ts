/**
 * Decides which timeline a request means. Pure.
 *
 * 1. A named set, or else the target of the restore, gives a timeline. Before that one began, its parent counts.
 * 2. Otherwise all timelines that had begun by then count, apart from those that had ended before another one began.
 * 3. Of several, the one that was alive at the moment counts. If that leaves more than one, the user must choose.
 */

import { BackupError } from '../backup-error.js'
import { describeChoice } from './describe-timeline.js'
import { isOn, type Timeline, type TimelineTree } from './timeline.js'

/** `timeNs` is null for the newest state. `of` is the ID of a set or chain. Returns null when nothing fits. Throws `usage`. */
export function chooseTimeline(tree: TimelineTree, timeNs: bigint | null, of?: string): Timeline | null {
  const named = tree.timelines.find(({ name }) => name === of)
  const given = named
    ? [named]
    : tree.timelines.filter((timeline) => (of === undefined ? timeline.hasTarget : isOn(timeline, of)))
  const found = given.length === 0 ? currentOf(tree, tree.timelines, timeNs) : followAncestry(tree, given, timeNs)
  if (found.length > 1) throw askForTimeline(describeRivals(found), found)
  const [timeline = null] = found
  if (timeline !== null && timeNs !== null && of === undefined && given.length > 0) checkTarget(tree, timeline, timeNs)
  return timeline
}

function followAncestry(tree: TimelineTree, given: readonly Timeline[], timeNs: bigint | null): Timeline[] {
  const isMeant = (timeline: Timeline): boolean =>
    (timeNs === null ||
      (timeline.earliestNs ?? timeNs) <= timeNs ||
      (tree.chains.length > 0 && hasRival(timeline, timeNs))) &&
    (timeline.endNs !== null || (timeNs !== null && tree.chains.length > 0))
  const own = given.filter(isMeant)
  if (own.length > 0) return own.length === 1 ? own : currentOf(tree, own, timeNs)
  const visited = new Set(given)
  for (const timeline of visited) if (!isMeant(timeline)) for (const parent of timeline.parents) visited.add(parent)
  const ancestors = [...visited].filter(isMeant)
  return ancestors.length > 0 ? ancestors : [...visited].filter(({ sets }) => sets.length > 0).slice(0, 1)
}

function currentOf({ chains }: TimelineTree, timelines: readonly Timeline[], timeNs: bigint | null): Timeline[] {
  const hasArchive = chains.length > 0
  const isEarlier = (set: { timeNs: bigint }): boolean => timeNs === null || set.timeNs <= timeNs
  const instances = new Set(timelines.filter(({ sets }) => sets.some(isEarlier)).map(({ instance }) => instance))
  const begun = timelines.filter(
    (each) => each.endNs !== null && hasBegun(each, timeNs) && (instances.size === 0 || instances.has(each.instance)),
  )
  // Sets alone do not show when a server ran. There, a restored server replaces the old one unless their sets alternate.
  const firstNs = ({ origin, beginNs, sets }: Timeline) =>
    hasArchive || origin !== 'restore' ? beginNs : (sets.at(0)?.timeNs ?? beginNs)
  const replaces = (next: Timeline, old: Timeline): boolean =>
    next !== old && next.instance === old.instance && old.endNs! <= (firstNs(next) ?? 0n)
  const current = begun.filter((old) => !begun.some((next) => replaces(next, old) && !replaces(old, next)))
  const alive =
    hasArchive && timeNs !== null && instances.size === 1 ? current.filter((each) => isAlive(each, timeNs)) : []
  if (alive.length === 0) return current
  const idle = timelines.filter((each) => each.endNs !== null && each.rivalry?.mayHaveRun && hasRival(each, timeNs!))
  return [...alive, ...idle]
}

/** When only a relative of the target has backups of the moment, the user may mean that one. */
function checkTarget({ timelines, chains }: TimelineTree, chosen: Timeline, timeNs: bigint): void {
  const isOwn = chosen.hasTarget && chosen.endNs !== null && hasBegun(chosen, timeNs)
  if (chains.length === 0 || isOwn || isAlive(chosen, timeNs)) return
  const others = timelines.filter((other) => other.instance === chosen.instance && isAlive(other, timeNs))
  if (others.length === 0) return
  throw askForTimeline('the repository has that moment only for another timeline than that of the target', [
    ...others,
    chosen,
  ])
}

function hasBegun({ beginNs }: Timeline, timeNs: bigint | null): boolean {
  return timeNs === null || beginNs === null || beginNs <= timeNs
}

function hasRival(timeline: Timeline, timeNs: bigint): boolean {
  return timeline.rivalry !== null && timeline.rivalry.sinceNs <= timeNs && !hasBegun(timeline, timeNs)
}

function isAlive(timeline: Timeline, timeNs: bigint): boolean {
  return hasBegun(timeline, timeNs) && timeline.endNs !== null && timeNs <= timeline.endNs
}

function describeRivals(timelines: readonly Timeline[]): string {
  const { size } = new Set(timelines.map(({ instance }) => instance))
  return size > 1
    ? `the repository holds sets of ${size} different servers`
    : `the repository has ${timelines.length} timelines of this server that could be meant`
}

function askForTimeline(reason: string, timelines: readonly Timeline[]): BackupError {
  const choices = timelines.filter(({ name }) => name !== null).map((timeline) => `  ${describeChoice(timeline)}`)
  return new BackupError('usage', reason, {
    hint: ['add the flag of the one that you mean; without --at, it restores only that set:', ...choices].join('\n'),
  })
}
