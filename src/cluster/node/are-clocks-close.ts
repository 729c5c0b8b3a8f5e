/**
 * Compares the clocks of nodes. Records of a clock that is far ahead would win over all that others write until that time, and every
 * node that gets one would go on from there.
 */

/** Nodes whose stamp clocks differ by more do not talk. */
const DIFFERENCE_NS_MAX = 3_600_000_000_000n
/** A node whose wall clock differs by more from the majority's takes no writes. */
export const OFFSET_MS_MAX = 60_000

export function areClocksClose(clock: bigint, other: bigint): boolean {
  const difference = clock - other
  return difference <= DIFFERENCE_NS_MAX && -difference <= DIFFERENCE_NS_MAX
}

/** When the clock that is behind will be close to the other one, if that one only stands still: it never goes back. */
export function meetingTimeOf(clock: bigint, other: bigint): string {
  const later = clock > other ? clock : other
  return new Date(Number((later - DIFFERENCE_NS_MAX) / 1_000_000n)).toISOString()
}

/**
 * How far this node's clock is at least ahead of those of more than half of the voters; negative = behind them, 0 = neither.
 * `aheadMs`: how far it is ahead of each voter, 0 for itself and for unknown clocks. The median clock always gets 0.
 */
export function offsetFromMajorityMs(aheadMs: readonly number[]): number {
  const sorted = [...aheadMs].sort((a, b) => a - b)
  const [lower = 0, upper = 0] = [sorted[Math.ceil(sorted.length / 2) - 1], sorted[Math.floor(sorted.length / 2)]]
  return lower > 0 ? lower : Math.min(upper, 0)
}
