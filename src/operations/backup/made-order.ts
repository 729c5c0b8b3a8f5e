/**
 * The order in which sets were made. An id is the time of its set, so ids sort in this order as long as clocks are right.
 * A set that was made after sets with a later time names them in its manifest.
 */

import type { LogPosition } from '../../engine/index.js'
import { runParallel } from '../run-parallel.js'
import { BackupError } from './backup-error.js'
import { type History, isSameHistory } from './history.js'
import { isSafetySet, type Manifest } from './repository/manifest.js'
import type { Repository, SetEntry } from './repository/repository.js'
import { parseTimeNs, setTimeMs } from './set-id.js'

/** The manifest of a large database has megabytes, so few are read at a time. */
const READ_COUNT_MAX = 8

export interface MadeSet {
  readonly id: string
  /** Ids of sets with a later time that were there before. */
  readonly after: readonly string[]
}

export interface SetOrigin extends SetEntry, MadeSet {
  readonly timeNs: bigint
  /** null when the manifest cannot be read. */
  readonly instance: string | null
  /** Empty when the manifest cannot be read. */
  readonly restores: History
  readonly databases: readonly string[]
  /** Where the archive can continue it; null when it cannot. */
  readonly position: LogPosition | null
  /** It lacks no file. */
  readonly isWhole: boolean
}

export function placeOf({ id, time, position, log }: Manifest): Pick<SetOrigin, 'id' | 'timeNs' | 'position'> {
  const sequence = BigInt(log.lastSequence)
  return { id, timeNs: parseTimeNs(time), position: position === undefined ? null : { run: position.run, sequence } }
}

/** Returns the sets, the first one made first. */
export function inOrderMade<T extends MadeSet>(sets: readonly T[]): T[] {
  let order: T[] = []
  for (const set of [...sets].sort((a, b) => (a.id < b.id ? -1 : 1))) {
    const younger = new Set(order.filter(({ after }) => after.includes(set.id)))
    if (younger.size === 0) order.push(set)
    else order = [...order.filter((each) => !younger.has(each)), set, ...younger]
  }
  return order
}

/** Sets of the released version 0.1 do not have `after`, but may have a parent with a later time. */
export function setsBefore({ id, parent, after }: Pick<Manifest, 'id' | 'parent' | 'after'>): readonly string[] {
  return after ?? (parent !== null && parent > id ? [parent] : [])
}

/**
 * Returns the complete sets that `latest` or a time can mean, the first one made first. A safety set is not among them: it has
 * only some databases, so the user must name it.
 */
export async function readOrigins(repository: Repository): Promise<SetOrigin[]> {
  const origins: SetOrigin[] = []
  const safetyIds = new Set<string>()
  await runParallel(await repository.completeSets(), READ_COUNT_MAX, async (entry) => {
    try {
      const manifest = await repository.manifest(entry.id)
      if (isSafetySet(manifest)) safetyIds.add(entry.id)
      const { instance, restores = [], databases, missing } = manifest
      const facts = { after: setsBefore(manifest), instance, restores, databases, isWhole: missing === undefined }
      origins.push({ ...placeOf(manifest), ...entry, ...facts })
    } catch (error) {
      if (!(error instanceof BackupError)) throw error
      const timeNs = BigInt(setTimeMs(entry.id)) * 1_000_000n
      origins.push({
        ...entry,
        after: [],
        timeNs,
        instance: null,
        restores: [],
        databases: [],
        position: null,
        isWhole: false,
      })
    }
  })
  return inOrderMade(origins).filter(({ id }) => !safetyIds.has(id))
}

/**
 * Finds a set of another copy of the database, if both were backed up by turns. `historyOf` cuts a history off at the moment
 * in question: before the restore, both were one.
 */
export function findOtherCopy(
  sets: readonly SetOrigin[],
  newest: SetOrigin,
  historyOf: (history: History) => History,
): SetOrigin | undefined {
  const since = sets.slice(sets.findIndex(({ restores }) => isSameHistory(restores, newest.restores)))
  const wanted = historyOf(newest.restores)
  return since.findLast((set) => set.instance !== null && !isSameHistory(historyOf(set.restores), wanted))
}
