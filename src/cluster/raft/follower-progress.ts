/** The leader's replication state for one follower. */

export interface FollowerProgress {
  /** The follower's log matches the leader's up to this index. */
  matchIndex: number
  /** The index of the next entry to send. */
  nextIndex: number
  /** The commit index in the last `append`. */
  toldCommitIndex: number
  /** The sequence number of the last `append`. */
  round: number
  /** Whether an `append` is in flight. The leader sends one at a time, and retransmits it with the next heartbeat. */
  isWaiting: boolean
  /** Whether a snapshot is in flight. The follower gets only heartbeats until the `snapshot-sent` event. */
  isTakingSnapshot: boolean
  lastHeardMs: number
}

/** The leader first assumes that the follower has the whole log; a rejection corrects that. */
export function newProgress(lastIndex: number, nowMs: number): FollowerProgress {
  return {
    matchIndex: 0,
    nextIndex: lastIndex + 1,
    toldCommitIndex: 0,
    round: 0,
    isWaiting: false,
    isTakingSnapshot: false,
    lastHeardMs: nowMs,
  }
}
