/** Notes of the last backups: in the registry on a single node, in the metadata of a cluster. */

export interface BackupNote {
  /** Id of the set in its repository. */
  readonly id: string
  /** The backup holds the data of this moment. */
  readonly timeNs: bigint
  /** Place of the repository, as the machine that made the backup names it. */
  readonly repository: string
  readonly type: 'full' | 'incr'
  /** Files that the backup read again and compared before it made the set. */
  readonly verified: 'none' | 'new' | 'all'
  /** `part`: only some databases, policies or times. */
  readonly covers: 'all' | 'part'
  readonly byteCount: number
  /** Bytes that the backup added to the repository. */
  readonly addedByteCount: number
}

/** Enough for two weeks of nightly backups and some manual ones. */
const NOTE_COUNT_MAX = 20

/**
 * The last backup that was made comes first, also when the clock was ahead during an earlier one. A second note for the
 * same set replaces the first. With `keepsPlaces`, frequent backups do not displace the last note of another repository.
 */
export function withNote(notes: readonly BackupNote[], note: BackupNote, keepsPlaces = true): readonly BackupNote[] {
  const all = [note, ...notes.filter((other) => !isOfSameSet(other, note))]
  if (all.length <= NOTE_COUNT_MAX) return all
  const hasNewer = ({ repository, covers }: BackupNote, index: number): boolean =>
    all.findIndex((other) => other.repository === repository && other.covers === covers) < index
  return all.toSpliced(keepsPlaces ? all.findLastIndex(hasNewer) : -1, 1)
}

export function isOfSameSet(a: BackupNote, b: BackupNote): boolean {
  return a.id === b.id && a.repository === b.repository
}
