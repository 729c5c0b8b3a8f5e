/**
 * Follows the source after the history is copied. Until it is stopped, it repeatedly copies what came in since the last
 * round, and looks `overlapMs` further back for points that come late. It picks up new policies, measurements, fields, users
 * and continuous queries. For a small share of the time it counts values, to find points that came even later.
 */

import { NS_PER_MS, type TimeRange } from '../../engine/client.ts'
import type { Journal } from '../copy/journal.ts'
import { sleepUnlessAborted } from '../rate-limiter.ts'
import type { BackfillContext } from './backfill-options.ts'
import type { RunTally } from './copy-points.ts'
import { describeOpenSlices } from './describe-left-out.ts'

/** One database that is followed. */
export interface Followed {
  readonly journal: Journal
  /** Copies new definitions, and then the points. See `catchUp` in `MergePointsOptions`. */
  catchUp(recent: TimeRange, isCounted: boolean): Promise<void>
  /** Everything that came in before this time is copied. */
  fromMs: number
}

export interface FollowOptions extends BackfillContext {
  /** Called in every round, because the source may get new databases. */
  readonly databases: () => Promise<readonly Followed[]>
  readonly tally: RunTally
  readonly overlapMs: number
  /** The wait between two rounds. */
  readonly intervalMs: number
  readonly warnOnce: (text: string) => void
}

/** Counting takes at most this share of the time. */
const COUNTING_SHARE = 0.05

/** Never resolves; rejects with the signal's reason. */
export async function followSource(options: FollowOptions): Promise<never> {
  const { signal, reporter, rejected, tally, intervalMs, overlapMs, warnOnce } = options
  const storedCount = () => tally.rowCount - rejected.count
  const firstCount = storedCount()
  let countedMs = Date.now()
  let [hadCaughtUp, hasFailed, hasOpenSlices] = [false, false, false]
  // When the source or the target is unreachable, a later round catches up.
  const attempt = <T>(run: () => Promise<T>): Promise<T | null> =>
    run().catch((error) => {
      signal.throwIfAborted()
      reporter.warn(`following: ${error.message}; again in ${Math.round(intervalMs / 1000)} s`)
      hasFailed = true
      return null
    })
  const catchUp = async (followed: Followed, isCounted: boolean): Promise<void> => {
    const untilMs = Date.now()
    // Clocks differ and points come late, so the window is extended on both sides.
    const [startNs, endNs] = [followed.fromMs - overlapMs, untilMs + overlapMs].map((ms) => BigInt(ms) * NS_PER_MS)
    await followed.catchUp({ startNs, endNs }, isCounted)
    followed.journal.follow(untilMs)
    followed.fromMs = untilMs
  }
  for (;;) {
    const [startedMs, countBefore] = [Date.now(), storedCount()]
    const isCounted = startedMs >= countedMs
    hasFailed = false
    const databases = (await attempt(options.databases)) ?? []
    for (const followed of databases) await attempt(() => catchUp(followed, isCounted))
    if (isCounted) countedMs = Date.now() + (Date.now() - startedMs) / COUNTING_SHARE
    for (const policy of tally.expiredPolicies)
      warnOnce(
        `some points are not copied, because the policy ${policy} of the target no longer keeps them, or will not in a minute; to get them, make that policy longer`,
      )
    const openLines = describeOpenSlices(tally.openSlices.splice(0))
    for (const line of openLines) warnOnce(line)
    hasOpenSlices = openLines.length > 0 || (hasOpenSlices && !isCounted)
    const hasCaughtUp: boolean = !hasFailed && !hasOpenSlices && storedCount() <= countBefore
    if (hasCaughtUp && !hadCaughtUp)
      reporter.note(`the target has caught up: the source had no new points at ${timeOf(startedMs)}`)
    if (hadCaughtUp && !hasCaughtUp) reporter.note('the target is behind the source again')
    hadCaughtUp = hasCaughtUp
    const details = [
      { name: 'read until', value: timeOf(Math.min(startedMs, ...databases.map(({ fromMs }) => fromMs))) },
      { name: 'caught_up', word: 'caught up:', value: hasCaughtUp ? 'yes' : 'no' },
    ]
    reporter.update({ phase: 'follow', done: storedCount() - firstCount, total: null, unit: 'points', details })
    await sleepUnlessAborted(intervalMs, signal)
  }
}

function timeOf(ms: number): string {
  return new Date(ms).toISOString()
}
