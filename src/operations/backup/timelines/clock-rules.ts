/**
 * The rules that infer from clocks what the IDs of runs cannot prove. Each rule is a predicate with a drawing of its case. Time goes to
 * the right, `S` is a backup, `T` is the requested time, and `╌` is a directory on which no server runs. Pure.
 *
 * A generated test knows the true timelines. It switches off each member of `RULES` in turn, and must then fail.
 */

import { earlier, type LogPosition, later } from '../../../engine/index.js'
import type { SetOrigin } from '../made-order.js'
import type { RunTree } from './run-tree.js'
import { type Fork, type ForkSide, lastBackupNs, type RepositoryContent, type Timeline } from './timeline.js'
import type { Wal, WalRange } from './wal-range.js'

/** `timeNs` is null for the newest state. */
export interface ChoiceContext {
  readonly timeNs: bigint | null
  readonly hasArchive: boolean
  readonly timelines: readonly Timeline[]
}

export const RULES = {
  // Which backups are on one timeline?
  outlivedItsCopy,
  precedesGap,
  sawCleanStop,
  ranBesideOtherKind,
  changedKindAgain,
  layStillTogether,
  // Which timeline does a time mean?
  replaces,
  wasAlive,
  startedFromSameState,
  idleWhileCopyRan,
  startedUnseen,
  // When may the user mean another timeline than that of the target?
  onlyOtherHasTime,
  ancestorHasSuccessor,
  beganEmptyAfterLoss,
}

/**
 * The WAL that ends at `end` continues the position, but it is that of a copy: the server was still seen there after the copy had started.
 * A start that is dated before the idle run itself shows only a wrong clock. `startNsMax` stands in for a start without a date.
 *
 *   ──┬── idle ───S
 *     └╌╌ start ────
 */
function outlivedItsCopy(
  runs: RunTree,
  { position, seenNs }: { readonly position: LogPosition; readonly seenNs: bigint },
  end: LogPosition,
  startNsMax?: bigint,
): boolean {
  const next = runs.runAfter(position.run, end)
  const startNs = next?.startNs ?? startNsMax
  if (startNs === undefined || next?.after !== position.sequence) return false
  return (runs.run(position.run)?.startNs ?? 0n) < startNs && startNs < seenNs
}

/**
 * A server forgets its runs when rows change without a record. A backup belongs before such a gap if the rest of the WAL has later
 * records, and has begun after that backup.
 *
 *   ── r1 ──S──┤ gap ├── r2 ──S──
 */
function precedesGap(runs: RunTree, range: WalRange, wal: Wal): boolean {
  const isBetween = (fromNs: bigint, timeNs = 0n): boolean => fromNs < timeNs && timeNs < range.toNs
  const rootStartNs = runs.rootOf(range.end)?.startNs ?? range.fromNs
  const follows = (next: WalRange): boolean =>
    next.after >= range.end.sequence &&
    next.rank >= range.rank &&
    !isBetween(range.fromNs, next.fromNs) &&
    !isBetween(rootStartNs, runs.rootOf(next.end)?.startNs)
  return [...wal.ranges].every((next) => runs.leadsTo(next.end, range.end) || follows(next))
}

/**
 * To its first start, the copy of a running server looks like a crash. So the side that has seen a clean stop was there first.
 *
 *   ──┬── idle ── stop ╌╌ start ──
 *     └╌╌ start ──
 */
function sawCleanStop(side: ForkSide, other: ForkSide): boolean {
  return side.follows === 'stop' && other.follows === 'crash'
}

/**
 * A server may become a cluster, and a node a single server. If both kinds then go on, one of them runs on a copy.
 *
 *   server    ──S──┬───────S──
 *   cluster        └──S──
 */
function ranBesideOtherKind(old: RepositoryContent, next: RepositoryContent): boolean {
  return lastBackupNs(old)! > firstSeenNs(next.sets[0])
}

/**
 * A change of kind forgets the runs at a start. So if all runs of `next` are younger than the last backup of the other kind, the old
 * server has not gone on. The first backup of a further node begins its runs too, and proves nothing.
 *
 *   server    ── r1 ──S──┐           ┌── r3 ──S──
 *   cluster              └── r2 ──S──┘
 */
function changedKindAgain(between: RepositoryContent, next: RepositoryContent): boolean {
  const [{ runs, node }] = next.sets
  const { startNs = 0n, follows } = runs.at(0) ?? {}
  return startNs > lastBackupNs(between)! && follows !== undefined && (node === 0 || follows !== 'nothing')
}

/**
 * Both sides have left their common run after the same record. Until the first of them starts, the archive of either one shows both.
 *
 *   ── record ──┬──T── start ──
 *               └╌╌╌╌╌╌╌╌╌╌╌╌╌╌ start ──
 */
function layStillTogether({ elder, younger }: Fork, timeNs: bigint): boolean {
  return younger.isStartKnown && elder.after === younger.after && timeNs < earlier(elder.startNs, younger.startNs)
}

/**
 * A timeline has replaced a related one if it began after that one's last backup. Sets alone do not show when a server ran. So without
 * an archive, a restored server counts from its first set.
 *
 *   old    ──┬──S
 *   next     └╌╌╌╌╌ start ──S──
 */
function replaces(next: Timeline, old: Timeline, { hasArchive }: ChoiceContext): boolean {
  const firstNs = hasArchive || next.origin !== 'restore' ? next.beginNs : (next.sets.at(0)?.timeNs ?? next.beginNs)
  return next !== old && next.instance === old.instance && old.endNs! <= (firstNs ?? 0n)
}

/**
 * A timeline is alive from its start to its last backup.
 *
 *   start ──T──S
 */
function wasAlive(timeline: Timeline, timeNs: bigint | null): boolean {
  return timeNs !== null && timeline.endNs !== null && hasBegun(timeline, timeNs) && timeNs <= timeline.endNs
}

export function hasBegun({ beginNs }: Timeline, timeNs: bigint | null): boolean {
  return timeNs === null || beginNs === null || beginNs <= timeNs
}

/**
 * Two directories have started from the same record, so the later one may be the original. Its past is then not that of the other one.
 *
 *   ── stop ╌┬╌ start ──T───S
 *            └╌╌╌╌╌╌╌╌╌╌╌╌ start ──S    this timeline
 */
function startedFromSameState(timeline: Timeline, timeNs: bigint): boolean {
  return timeline.forks.some((fork) => isUndecided(fork, timeNs))
}

/**
 * As above, but the later start follows a crash. So that server may have been up and idle at the time.
 *
 *   ──┬╌╌ start ──T───S
 *     └── idle ──── kill, start ──S    this timeline
 */
function idleWhileCopyRan(timeline: Timeline, timeNs: bigint): boolean {
  return timeline.forks.some((fork) => isUndecided(fork, timeNs) && fork.younger.follows === 'crash')
}

function isUndecided({ elder, younger }: Fork, timeNs: bigint): boolean {
  const isSameState = elder.isStartKnown && younger.isStartKnown && elder.after === younger.after
  return isSameState && !elder.wasSeenLater && elder.startNs <= timeNs && timeNs < younger.startNs
}

/**
 * No run links two directories: one was copied before the first backup, or has forgotten its runs. Either one may have run at any time
 * since their last common backup.
 *
 *   ──┬──S───T───S
 *     └─ ? ─────────S    this timeline
 */
function startedUnseen(timeline: Timeline, timeNs: bigint): boolean {
  const isOpen = ({ younger, lastSharedBackupNs }: Fork): boolean =>
    !younger.isStartKnown && younger.hasDatedRuns && lastSharedBackupNs < timeNs
  return !hasBegun(timeline, timeNs) && (timeline.earliestNs ?? 0n) <= timeNs && timeline.forks.some(isOpen)
}

/**
 * The target has no backups from the time or before it, and a relative has that moment.
 *
 *   other    ──┬──────T──S
 *   target     └──────────
 */
function onlyOtherHasTime(chosen: Timeline, other: Timeline, { timeNs, hasArchive }: ChoiceContext): boolean {
  if (!hasArchive || other.instance !== chosen.instance || isOwnPast(chosen, timeNs)) return false
  return RULES.wasAlive(other, timeNs) && !RULES.wasAlive(chosen, timeNs)
}

/**
 * The target has no backup, so it follows its ancestor. But the ancestor may have lived on in another timeline.
 *
 *   other              ┌── restore ──S──
 *   chosen   ──S──┬──S─┘
 *   target        └── restore ──────────
 */
function ancestorHasSuccessor(chosen: Timeline, other: Timeline, context: ChoiceContext): boolean {
  const { timeNs } = context
  const isAncestor = !chosen.hasTarget || (timeNs === null && chosen.endNs === null)
  return (
    isAncestor && other.instance === chosen.instance && !RULES.wasAlive(chosen, timeNs) && isCurrent(other, context)
  )
}

/**
 * The backups of the target began when those of an unrelated server had stopped. It may be the empty server on a lost volume.
 *
 *   other    ──S──S──┤ lost
 *   chosen                  empty ──S──    the target
 */
function beganEmptyAfterLoss(chosen: Timeline, other: Timeline, context: ChoiceContext): boolean {
  if (!chosen.hasTarget || chosen.origin !== 'original' || other.instance === chosen.instance) return false
  const firstNs = firstBackupNs(chosen)
  const before = context.timelines.filter((each) => each.instance === other.instance && firstBackupNs(each) < firstNs)
  const lastNs = before.reduce((last, { endNs }) => later(last, endNs ?? 0n), 0n)
  return lastNs > 0n && lastNs < firstNs && isCurrent(other, context)
}

/** Whether the timeline has backups and had begun by the time, and no other such timeline has replaced it. */
export function isCurrent(timeline: Timeline, context: ChoiceContext): boolean {
  const counts = (each: Timeline): boolean => each.endNs !== null && hasBegun(each, context.timeNs)
  const isSuccessor = (next: Timeline): boolean =>
    counts(next) && RULES.replaces(next, timeline, context) && !RULES.replaces(timeline, next, context)
  return counts(timeline) && !context.timelines.some(isSuccessor)
}

function isOwnPast(timeline: Timeline, timeNs: bigint | null): boolean {
  return timeline.hasTarget && timeline.endNs !== null && hasBegun(timeline, timeNs)
}

function firstBackupNs({ sets, beginNs }: Timeline): bigint {
  return beginNs ?? (sets.length === 0 ? 0n : firstSeenNs(sets[0]))
}

/** The first run of a set shows how old its server is, also after a prune has removed the earlier sets. */
export function firstSeenNs({ timeNs, runs }: SetOrigin): bigint {
  return earlier(timeNs, runs.at(0)?.startNs ?? timeNs)
}
