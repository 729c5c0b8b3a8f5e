/**
 * What members of a cluster store and send to agree on one Raft log. Indexes begin at 1; index 0 and term 0 stand for
 * the empty log.
 */

export type NodeId = number

export interface Members {
  /** Voters elect the leader, and a majority of them commits an entry. */
  readonly voters: readonly NodeId[]
  /** Learners receive all entries and count in no majority. */
  readonly learners: readonly NodeId[]
  /** Nodes that have left. Their numbers are never used again. Absent: none. */
  readonly removed?: readonly NodeId[]
  /** The token with which each node asked to join. Absent: none is known. */
  readonly tokens?: readonly (readonly [NodeId, string])[]
}

interface EntryPlace {
  readonly index: number
  readonly term: number
}

export type Entry =
  /**
   * Each leader begins its term with an empty entry, because only an entry of its own term tells it what is committed.
   */
  | (EntryPlace & { readonly kind: 'empty' })
  /** A change of the replicated state. Raft does not know its meaning. */
  | (EntryPlace & { readonly kind: 'change'; readonly data: string })
  /** A change of members. A node follows it as soon as its log has the entry, committed or not. */
  | (EntryPlace & { readonly kind: 'members'; readonly members: Members })

/** An entry before the leader gives it an index and a term. */
export type Proposal =
  | { readonly kind: 'empty' }
  | { readonly kind: 'change'; readonly data: string }
  | { readonly kind: 'members'; readonly members: Members }

/** The replicated state after the entry at `index`. It replaces all entries up to that one. */
export interface Snapshot {
  readonly index: number
  readonly term: number
  readonly members: Members
  readonly data: string
}

/** A node must never forget its term, and the member that it voted for in that term. */
export interface Vote {
  readonly term: number
  readonly votedFor: NodeId | null
}

interface Envelope {
  readonly from: NodeId
  readonly to: NodeId
  /** The sender's term; in a `pre-vote`, the term that the candidate would begin. */
  readonly term: number
}

export type Message = Envelope &
  (
    | { readonly kind: 'pre-vote' | 'vote'; readonly lastIndex: number; readonly lastTerm: number }
    | { readonly kind: 'pre-vote-answer' | 'vote-answer'; readonly isGranted: boolean }
    | {
        readonly kind: 'append'
        /** The entry before the first of `entries`. The receiver refuses `entries` when it lacks that one. */
        readonly previousIndex: number
        readonly previousTerm: number
        readonly entries: readonly Entry[]
        readonly commitIndex: number
        /** The receiver has confirmed the log up to here. Absent: not known. */
        readonly matchIndex?: number
        /** Counts the sender's messages to this receiver. The answer repeats it. */
        readonly round: number
      }
    /** `matchIndex`: up to this index both logs are equal. */
    | {
        readonly kind: 'append-answer'
        readonly round: number
        readonly isAccepted: true
        readonly matchIndex: number
      }
    /** `tryIndex`: the last place where the two logs may be equal. */
    | {
        readonly kind: 'append-answer'
        readonly round: number
        readonly isAccepted: false
        readonly refusedIndex: number
        readonly tryIndex: number
      }
    | { readonly kind: 'snapshot'; readonly snapshot: Snapshot }
  )
