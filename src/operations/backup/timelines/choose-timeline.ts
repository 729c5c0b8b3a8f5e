/**
 * Decides which timeline a request means, as the table "Timelines" in docs/reference/backup-rules.md does. Pure.
 *
 * 1. A named set gives a timeline. Before that one began, its parent counts.
 * 2. The target of the restore does the same, unless one of `TARGET_AMBIGUITIES` applies.
 * 3. Otherwise the time decides. If that leaves several timelines, the user must choose.
 */

import { BackupError } from '../backup-error.js'
import { type ChoiceContext, hasBegun, isCurrent, RULES } from './clock-rules.js'
import { describeChoice } from './describe-timeline.js'
import { type Timeline, type TimelineTree, timelinesWith } from './timeline.js'

const TARGET_AMBIGUITIES = [
  ['onlyOtherHasTime', 'the repository has that moment only for another timeline than that of the target'],
  [
    'ancestorHasSuccessor',
    'the target has no backup of its own, and the server that it came from has several timelines',
  ],
  ['beganEmptyAfterLoss', 'the target began empty after the backups of another server had stopped'],
] as const

/** `timeNs` is null for the newest state. `of` is the ID of a set or chain. Returns null when nothing fits. Throws `usage`. */
export function chooseTimeline(tree: TimelineTree, timeNs: bigint | null, of?: string): Timeline | null {
  const context = { timeNs, hasArchive: tree.chains.length > 0, timelines: tree.timelines }
  const found = of === undefined ? findForTarget(context) : followAncestry(timelinesWith(tree.timelines, of), context)
  const meant = found.length > 0 ? found : findByTime(context)
  if (meant.length > 1) throw askForTimeline(describeCandidates(meant), meant)
  return meant.at(0) ?? null
}

/** Returns nothing when the time has to decide. */
function findForTarget(context: ChoiceContext): Timeline[] {
  const found = followAncestry(
    context.timelines.filter(({ hasTarget }) => hasTarget),
    context,
  )
  if (found.length !== 1) return found
  const [chosen] = found
  const instances = instancesWithSets(context)
  if (instances.size > 0 && !instances.has(chosen.instance)) return []
  const open = { ...context, timelines: context.timelines.filter((each) => each === chosen || !each.isEnded) }
  for (const [rule, reason] of TARGET_AMBIGUITIES) {
    const others = open.timelines.filter((other) => other !== chosen && RULES[rule](chosen, other, open))
    if (others.length === 0) continue
    if (chosen.isEnded) return []
    throw askForTimeline(reason, [...others, chosen])
  }
  return found
}

/** Goes up from the given timelines to the first ones that have backups, and that may have existed at the time. */
function followAncestry(given: readonly Timeline[], context: ChoiceContext): Timeline[] {
  const { timeNs, hasArchive } = context
  const isMeant = (timeline: Timeline): boolean => {
    if (timeNs === null) return timeline.endNs !== null
    const mayHaveBegun = (timeline.earliestNs ?? timeNs) <= timeNs || RULES.startedFromSameState(timeline, timeNs)
    // With an archive, a restore can tell that it has not reached the time.
    return mayHaveBegun && (hasArchive || timeline.endNs !== null)
  }
  const own = given.filter(isMeant)
  if (own.length > 0) return own.length === 1 ? own : findByTime({ ...context, timelines: own })
  const visited = new Set(given)
  for (const timeline of visited) if (!isMeant(timeline)) for (const parent of timeline.parents) visited.add(parent)
  const ancestors = [...visited].filter(isMeant)
  return ancestors.length > 0
    ? withoutEnded(ancestors, timeNs)
    : [...visited].filter(({ sets }) => sets.length > 0).slice(0, 1)
}

function findByTime(all: ChoiceContext): Timeline[] {
  const { timeNs, hasArchive } = all
  const instances = instancesWithSets(all)
  const backedUp = all.timelines.filter(
    ({ instance, endNs }) => endNs !== null && (instances.size === 0 || instances.has(instance)),
  )
  const timelines = withoutEnded(backedUp, timeNs)
  const current = timelines.filter((each) => isCurrent(each, { ...all, timelines }))
  const isOneServer = timelines.every(({ instance }) => instance === timelines[0].instance)
  const alive = current.filter((each) => RULES.wasAlive(each, timeNs))
  if (timeNs === null || alive.length === 0 || !isOneServer) return current
  const mayHaveRun = (each: Timeline) => RULES.idleWhileCopyRan(each, timeNs) || RULES.startedUnseen(each, timeNs)
  return [...(hasArchive ? alive : current), ...timelines.filter(mayHaveRun)]
}

/** A timeline that is marked as ended counts only for a time that no other one has. */
function withoutEnded(timelines: readonly Timeline[], timeNs: bigint | null): Timeline[] {
  const open = timelines.filter(({ isEnded }) => !isEnded)
  if (open.some((each) => RULES.wasAlive(each, timeNs))) return open
  const alive = timelines.filter((each) => RULES.wasAlive(each, timeNs))
  if (alive.length > 0) return [...open, ...alive]
  return open.some((each) => hasBegun(each, timeNs)) ? open : [...timelines]
}

/** The servers that have a set from before the time. */
function instancesWithSets({ timelines, timeNs }: ChoiceContext): Set<string> {
  const isEarlier = (set: { timeNs: bigint }): boolean => timeNs === null || set.timeNs <= timeNs
  return new Set(timelines.filter(({ sets }) => sets.some(isEarlier)).map(({ instance }) => instance))
}

function describeCandidates(timelines: readonly Timeline[]): string {
  const { size } = new Set(timelines.map(({ instance }) => instance))
  return size > 1
    ? `the repository holds sets of ${size} different servers`
    : `the repository has ${timelines.length} timelines of this server that could be meant`
}

function askForTimeline(reason: string, timelines: readonly Timeline[]): BackupError {
  const choices = timelines.filter(({ name }) => name !== null).map((timeline) => `  ${describeChoice(timeline)}`)
  const hint = [
    'add the flag of the one that you mean; without --at, it restores only that set:',
    ...choices,
    '  To settle this for good, run hyperbyte backup end-timeline with the flag of each one that you no longer use.',
  ]
  return new BackupError('usage', reason, { hint: hint.join('\n') })
}
