/**
 * Checks clock skew. Records from a clock that is far ahead would win over all other writes until that time, and would advance the stamp
 * clock of every node that receives one.
 */

/** Nodes whose stamp clocks differ by more than this reject each other's requests. */
const DIFFERENCE_NS_MAX = 3_600_000_000_000n
/** A node whose wall clock differs from the majority's by more than this accepts no writes. */
export const OFFSET_MS_MAX = 60_000

export function areClocksClose(clock: bigint, other: bigint): boolean {
  const difference = clock - other
  return difference <= DIFFERENCE_NS_MAX && -difference <= DIFFERENCE_NS_MAX
}

/**
 * After most voters had a wall clock that was ahead, their stamp clocks stay there. A node that has missed that time must follow them,
 * or it could never take part. `voterClocks` has null for unknown clocks, and is empty on a new node.
 */
export function isClockOfMajority(clock: bigint, voterClocks: readonly (bigint | null)[]): boolean {
  const close = voterClocks.filter((each) => each !== null && areClocksClose(each, clock))
  return voterClocks.length === 0 || 2 * close.length > voterClocks.length
}

/** Returns when the earlier clock will be close enough to the later one. A stamp clock never goes back; at best it stalls. */
export function meetingTimeOf(clock: bigint, other: bigint): string {
  const later = clock > other ? clock : other
  return new Date(Number((later - DIFFERENCE_NS_MAX) / 1_000_000n)).toISOString()
}

/**
 * Returns the minimum offset of this node's clock from a majority of the voters: positive if ahead, negative if behind, otherwise 0.
 * `aheadMs` has its offset from each voter, with 0 for itself and for unknown clocks. The median clock always gets 0.
 */
export function offsetFromMajorityMs(aheadMs: readonly number[]): number {
  const sorted = [...aheadMs].sort((a, b) => a - b)
  const [lower = 0, upper = 0] = [sorted[Math.ceil(sorted.length / 2) - 1], sorted[Math.floor(sorted.length / 2)]]
  return lower > 0 ? lower : Math.min(upper, 0)
}
