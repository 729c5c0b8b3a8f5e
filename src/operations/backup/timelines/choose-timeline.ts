/**
 * Decides which timeline a request means, as the table "Timelines" in docs/backup/backup-rules.md does. Pure.
 *
 * 1. A named backup gives a timeline. Before that one was restored, its parent counts.
 * 2. The target of the restore does the same, unless the user may mean another timeline.
 * 3. Otherwise the time decides between recorded restores. It never decides a fork without one: the user must choose, or mark one side.
 */

import { BackupError } from '../backup-error.ts'
import { firstSeenNs, RULES } from './clock-rules.ts'
import { describeChoice } from './describe-timeline.ts'
import { areSiblings, type Timeline, type TimelineTree, timelinesWith } from './timeline.ts'

/** `timeNs` is null for the newest state. */
interface ChoiceContext {
  readonly timeNs: bigint | null
  readonly hasArchive: boolean
  readonly timelines: readonly Timeline[]
}

/** `timeNs` is null for the newest state. `of` is the ID of a backup or chain. Returns null when nothing fits. Throws `usage`. */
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
  const instances = instancesWithBackups(context)
  if (instances.size > 0 && !instances.has(chosen.instance)) return []
  const open = { ...context, timelines: context.timelines.filter((each) => each === chosen || !each.isEnded) }
  const [relatives, lost] = [findRelatives(chosen, open, context.timelines), findLostServers(chosen, open)]
  if (relatives.length === 0 && lost.length === 0) return found
  if (chosen.isEnded) return []
  const reason =
    relatives.length > 0
      ? 'the target has no backup of its own from that time, and its server has several timelines'
      : 'the target began empty after the backups of another server had stopped'
  throw askForTimeline(reason, [...relatives, ...lost, chosen])
}

/** The timelines of the same server that the user may mean, because the target has no past of its own at that time. */
function findRelatives(chosen: Timeline, open: ChoiceContext, all: readonly Timeline[]): Timeline[] {
  const { timeNs, hasArchive } = open
  const isOwn = chosen.endNs !== null && (timeNs === null || (chosen.beginNs ?? timeNs) <= timeNs)
  if (isOwn && chosen.hasTarget) return []
  return all.filter((other) => {
    // Even a marked sibling may have the only backup of records that both share.
    if (areSiblings(chosen, other)) return !isOwn || !other.isEnded
    if (other === chosen || other.isEnded || other.instance !== chosen.instance || RULES.wasAlive(chosen, timeNs))
      return false
    return chosen.hasTarget && timeNs !== null ? hasArchive && RULES.wasAlive(other, timeNs) : isCurrent(other, open)
  })
}

/** The target may be the empty server on a lost volume, if the backups of an unrelated server had stopped before it began. */
function findLostServers(chosen: Timeline, open: ChoiceContext): Timeline[] {
  if (!chosen.hasTarget || chosen.origin !== 'original') return []
  const firstNs = firstBackupNs(chosen)
  return open.timelines.filter((other) => {
    const before = open.timelines.filter(
      (each) => each.instance === other.instance && each.endNs !== null && firstBackupNs(each) < firstNs,
    )
    const hasStopped = before.length > 0 && before.every((each) => RULES.endedBefore(each, firstNs))
    return other.instance !== chosen.instance && hasStopped && isCurrent(other, open)
  })
}

function firstBackupNs({ sets, beginNs }: Timeline): bigint {
  return beginNs ?? (sets.length === 0 ? 0n : firstSeenNs(sets[0]))
}

/** Goes up from the given timelines to the first ones that have backups, and whose history had begun by the time. */
function followAncestry(given: readonly Timeline[], context: ChoiceContext): Timeline[] {
  const { timeNs, hasArchive } = context
  // With an archive, a restore can tell that it has not reached the time.
  const isMeant = (timeline: Timeline): boolean =>
    hasBegun(timeline, timeNs) && (timeline.sets.length > 0 || (hasArchive && timeNs !== null))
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
  const instances = instancesWithBackups(all)
  const backedUp = all.timelines.filter(
    ({ instance, endNs }) => endNs !== null && (instances.size === 0 || instances.has(instance)),
  )
  const timelines = withoutEnded(backedUp, timeNs)
  const current = timelines.filter((each) => isCurrent(each, { ...all, timelines }))
  const isOneServer = timelines.every(({ instance }) => instance === timelines[0].instance)
  const alive = current.filter((each) => RULES.wasAlive(each, timeNs))
  if (!hasArchive || alive.length === 0 || !isOneServer) return current
  // Only a recorded restore proves when a timeline began, so a snapshot may have run before its first known start.
  const mayHaveRun = (each: Timeline): boolean =>
    timeNs! <= each.endNs! || alive.some((other) => areSiblings(each, other))
  return current.filter(mayHaveRun)
}

/** Whether the timeline has backups and had begun by the time, and no recorded restore has replaced it. */
function isCurrent(timeline: Timeline, { timelines, timeNs, hasArchive }: ChoiceContext): boolean {
  const counts = (each: Timeline): boolean => each.endNs !== null && hasBegun(each, timeNs)
  const replaces = (next: Timeline, old: Timeline): boolean => {
    if (next === old || next.restoredNs === null || next.instance !== old.instance || areSiblings(next, old))
      return false
    // Backups alone do not show when a server ran. So without an archive, a restored server counts from its first backup.
    return RULES.endedBefore(old, hasArchive ? next.restoredNs : (next.sets.at(0)?.timeNs ?? next.restoredNs))
  }
  return (
    counts(timeline) && !timelines.some((next) => counts(next) && replaces(next, timeline) && !replaces(timeline, next))
  )
}

function hasBegun({ restoredNs }: Timeline, timeNs: bigint | null): boolean {
  return timeNs === null || restoredNs === null || restoredNs <= timeNs
}

/** A timeline that is marked as ended counts only for a time that no other one has. */
function withoutEnded(timelines: readonly Timeline[], timeNs: bigint | null): Timeline[] {
  const open = timelines.filter(({ isEnded }) => !isEnded)
  if (open.some((each) => RULES.wasAlive(each, timeNs))) return open
  const alive = timelines.filter((each) => RULES.wasAlive(each, timeNs))
  if (alive.length > 0) return [...open, ...alive]
  return open.some((each) => hasBegun(each, timeNs)) ? open : [...timelines]
}

/** The servers that have a backup from before the time. */
function instancesWithBackups({ timelines, timeNs }: ChoiceContext): Set<string> {
  const isEarlier = (backup: { timeNs: bigint }): boolean => timeNs === null || backup.timeNs <= timeNs
  return new Set(timelines.filter(({ sets }) => sets.some(isEarlier)).map(({ instance }) => instance))
}

function describeCandidates(timelines: readonly Timeline[]): string {
  const { size } = new Set(timelines.map(({ instance }) => instance))
  return size > 1
    ? `the repository contains backups of ${size} different servers`
    : `the repository has ${timelines.length} timelines of this server that match`
}

function askForTimeline(reason: string, timelines: readonly Timeline[]): BackupError {
  const choices = timelines.filter(({ name }) => name !== null).map((timeline) => `  ${describeChoice(timeline)}`)
  const hint = [
    'add the flag of the timeline that you mean; without --at, the command restores only that backup:',
    ...choices,
    '  To avoid this question, run hyperbyte backup end-timeline with the flag of each timeline that you no longer use.',
  ]
  return new BackupError('usage', reason, { hint: hint.join('\n') })
}
