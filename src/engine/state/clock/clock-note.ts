/**
 * Decides how far the wall clock can be trusted. Pure.
 *
 * Each look at the clocks compares two times since the last look: that of the wall clock, and that of the machine's uptime,
 * which includes sleep and which nobody can set. The difference is a jump. Either the clock was wrong or was corrected, or
 * the machine was off or paused. The server cannot tell which. So a jump does not age rows until their policy's duration has
 * passed since the jump. Then all rows from before the jump are old enough, whichever clock was right.
 *
 * A jump back cancels a jump ahead of the same length. After a machine was off, an operator need not do anything: rows expire
 * later by the time it was off, and never take more room than if it had been on.
 *
 * What was written while the clock was behind looks old as soon as the clock is corrected. So shard groups that were made since a jump
 * back wait, too, when the clock jumps ahead again.
 */

/** Smaller differences are no jumps: they come from network time, leap seconds and drift. */
export const TOLERANCE_NS = 600_000_000_000n
const NS_PER_MS = 1_000_000

export interface ClockJump {
  /** Below 0: the clock was set back. */
  readonly aheadNs: bigint
  /** `passedMs` at the look that found the jump. */
  readonly atMs: number
  /** The wall clock at the look before; absent in a note of an earlier version. */
  readonly fromNs?: bigint
  /** The last shard groups at the look before, and at the look that found the jump; absent in a note of an earlier version. */
  readonly groupIds?: readonly [number, number]
}

/** The last look at the clocks. The registry keeps it through restarts. */
export interface ClockNote {
  readonly wallNs: bigint
  /** Uptime of the machine, including sleep. */
  readonly uptimeMs: number
  /** Time that has certainly passed since the first look. */
  readonly passedMs: number
  /** The highest number that a shard group had; absent in a note of an earlier version. */
  readonly lastGroupId?: number
  /** Oldest first. */
  readonly jumps: readonly ClockJump[]
}

export type ClockReading = Required<Pick<ClockNote, 'wallNs' | 'uptimeMs' | 'lastGroupId'>>

/** `durationMsMax`: the longest time for which anything is kept. Older jumps no longer matter. */
export function lookAtClock(
  last: ClockNote,
  { wallNs, uptimeMs, lastGroupId }: ClockReading,
  durationMsMax: number,
): ClockNote {
  // After a start of the machine at least its uptime has passed.
  const sinceMs = uptimeMs >= last.uptimeMs ? uptimeMs - last.uptimeMs : uptimeMs
  const passedMs = last.passedMs + sinceMs
  const aheadNs = wallNs - last.wallNs - toNs(sinceMs)
  const isJump = aheadNs > TOLERANCE_NS || aheadNs < -TOLERANCE_NS
  const groupIds = [last.lastGroupId ?? lastGroupId, lastGroupId] as const
  const jumps = isJump ? [...last.jumps, { aheadNs, atMs: passedMs, fromNs: last.wallNs, groupIds }] : last.jumps
  return { wallNs, uptimeMs, passedMs, lastGroupId, jumps: jumps.filter(({ atMs }) => passedMs - atMs < durationMsMax) }
}

/** The sum of the jumps within the last `durationNs`. */
export function netJumpNs({ passedMs, jumps }: ClockNote, durationNs: bigint): bigint {
  const durationMs = Number(durationNs) / NS_PER_MS
  return jumps.reduce((sum, jump) => (passedMs - jump.atMs < durationMs ? sum + jump.aheadNs : sum), 0n)
}

/** How far the wall clock may be ahead of the true time, for a policy that keeps rows for `durationNs`; at least 0. */
export function clockAheadNs(note: ClockNote, durationNs: bigint): bigint {
  const aheadNs = netJumpNs(note, durationNs)
  return aheadNs > 0n ? aheadNs : 0n
}

/** Whether the shard group may have been made while the clock was behind, and the clock was corrected less than `durationNs` ago. */
export function isFromSlowClock({ passedMs, jumps }: ClockNote, durationNs: bigint, groupId: number): boolean {
  const durationMs = Number(durationNs) / NS_PER_MS
  return jumps.some((jump, i) => {
    const before = jumps[i - 1]
    const isCorrection = jump.aheadNs > 0n && passedMs - jump.atMs < durationMs && before?.aheadNs < 0n
    if (!isCorrection || before.groupIds === undefined || jump.groupIds === undefined) return false
    return groupId > before.groupIds[0] && groupId <= jump.groupIds[1]
  })
}

/** Whether the wall clock has shown this time within the last `durationNs`, and has jumped since. */
export function wasShownBeforeJump(
  { wallNs, passedMs, jumps }: ClockNote,
  durationNs: bigint,
  timeNs: bigint,
): boolean {
  const firstMs = passedMs - Number(durationNs) / NS_PER_MS
  // What the clock would have shown at `passedMs` 0, without the jumps from `i` on.
  let originNs = wallNs - toNs(passedMs)
  for (let i = jumps.length - 1; i >= 0 && jumps[i].atMs > firstMs; i--) {
    originNs -= jumps[i].aheadNs
    const startNs = originNs + toNs(Math.max(firstMs, jumps[i - 1]?.atMs ?? firstMs))
    const endNs = originNs + toNs(jumps[i].atMs)
    if (timeNs >= startNs - TOLERANCE_NS && timeNs <= endNs + TOLERANCE_NS) return true
  }
  return false
}

interface UndoneJump {
  /** The last trusted time before it. */
  readonly fromNs: bigint
  readonly aheadNs: bigint
  /** The sum of this jump and all later ones. The machine may have been off for so long. */
  readonly restNs: bigint
}

/** The jump ahead that the last jump back has corrected. Null if the clock has gone back further than it has ever gone ahead. */
export function undoneJump({ wallNs, passedMs, jumps }: ClockNote): UndoneJump | null {
  if (jumps.reduce((sum, { aheadNs }) => sum + aheadNs, 0n) < -TOLERANCE_NS) return null
  const back = jumps.findLastIndex(({ aheadNs }) => aheadNs < 0n)
  let restNs = 0n
  for (let i = jumps.length - 1; i >= 0; i--) {
    const { aheadNs, atMs, fromNs } = jumps[i]
    restNs += aheadNs
    if (i > back || restNs < -TOLERANCE_NS) continue
    return i === back ? null : { fromNs: fromNs ?? wallNs - restNs - toNs(passedMs - atMs), aheadNs, restNs }
  }
  return null
}

function toNs(ms: number): bigint {
  return BigInt(Math.round(ms * NS_PER_MS))
}
