/** Quorum arithmetic for Raft. */

/** Returns the highest value that more than half of the list reaches; 0 for an empty list. */
export function majorityOf(values: readonly number[]): number {
  const sorted = [...values].sort((a, b) => b - a)
  return sorted[Math.floor(sorted.length / 2)] ?? 0
}

/**
 * Returns the leader's commit index, given each voter's match index; 0 if it cannot advance. Only an entry of the leader's own term
 * commits by counting replicas: an entry of an older term can still be overwritten (Raft paper, section 5.4.2).
 */
export function committedIndex(matched: readonly number[], isOfOwnTerm: (index: number) => boolean): number {
  const index = majorityOf(matched)
  return isOfOwnTerm(index) ? index : 0
}
