/**
 * A restore that a database has gone through. It begins a new history: the WAL goes on behind the last restored record, and
 * gives the numbers of all records that came later a second time. The list of restores, oldest first, identifies a history.
 */
export interface PastRestore {
  /** 32 hex digits. */
  readonly id: string
  /** RFC 3339: when the new history began. */
  readonly time: string
  /** RFC 3339: the moment of the set that was restored; null when it was restored in part. */
  readonly setTime: string | null
  /**
   * The last restored record, decimal; null when the set was restored in part, or is from a node of a cluster, whose log the
   * restored database does not continue.
   */
  readonly lastSequence: string | null
  /** The last restored record, decimal, and its run if that is known. Absent before version 0.7.0. The head of a chain would read a key `sequence` as a bigint. */
  readonly end?: { readonly record: string; readonly run?: string }
}
