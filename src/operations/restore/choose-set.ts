/** Chooses the set to restore: the last one made, a named one, or the newest that is not later than a given moment. A safety set must be named. */

import { BackupError } from '../backup/backup-error.js'
import { type History, historyAt, isSameHistory, isSetIn } from '../backup/history.js'
import { readOrigins, type SetOrigin } from '../backup/made-order.js'
import type { Manifest } from '../backup/repository/manifest.js'
import type { Repository } from '../backup/repository/repository.js'
import { contentOf } from '../backup/set-content.js'

export type SetChoice =
  | { readonly kind: 'latest' }
  | { readonly kind: 'id'; readonly id: string }
  /** `of`: a set of the database that is meant; absent: the last one made. */
  | { readonly kind: 'at'; readonly timeNs: bigint; readonly of?: string }

export interface ChosenSet {
  readonly manifest: Manifest
  /** The history that the database had at the chosen moment. */
  readonly history: History
  /** The last set from before the restore that began this history; null when there is none, or the user named a set. */
  readonly beforeRestore: string | null
}

/** The chosen set has no Parquet files. Only the program that wrote it can restore it. */
export class ForeignSetError extends BackupError {
  readonly manifest: Manifest

  constructor(manifest: Manifest) {
    super('usage', `${manifest.id} is a backup of ${contentOf(manifest).writer}`)
    this.manifest = manifest
  }
}

/** Throws `ForeignSetError`. */
export async function chooseSet(repository: Repository, choice: SetChoice): Promise<ChosenSet> {
  const chosen = await choose(repository, choice)
  if (contentOf(chosen.manifest).writer !== null) throw new ForeignSetError(chosen.manifest)
  return chosen
}

async function choose(repository: Repository, choice: SetChoice): Promise<ChosenSet> {
  if (choice.kind === 'id') {
    const manifest = await repository.manifest(choice.id)
    return { manifest, history: manifest.restores ?? [], beforeRestore: null }
  }
  const sets = await readOrigins(repository)
  return choice.kind === 'latest' ? await chooseLatest(repository, sets) : await chooseAt(repository, sets, choice)
}

async function chooseLatest(repository: Repository, sets: readonly SetOrigin[]): Promise<ChosenSet> {
  const latest = sets.at(-1) ?? noSet(repository, 'has no complete set')
  refuseMixture(sets)
  refuseCopies(sets, latest, (history) => history)
  const manifest = await repository.manifest(latest.id)
  const before = sets.findLast(({ restores }) => !isSameHistory(restores, latest.restores))
  return { manifest, history: latest.restores, beforeRestore: before?.id ?? null }
}

async function chooseAt(
  repository: Repository,
  sets: readonly SetOrigin[],
  { timeNs, of }: Extract<SetChoice, { kind: 'at' }>,
): Promise<ChosenSet> {
  if (sets.length === 0) noSet(repository, 'has no complete set')
  const named = of === undefined ? null : await repository.manifest(of)
  const earlier = sets.filter((set) => set.timeNs <= timeNs)
  if (named === null) refuseMixture(earlier)
  const instance = named?.instance ?? earlier.findLast((set) => set.instance !== null)?.instance ?? null
  const own = sets.filter((set) => set.instance === instance || set.instance === null)
  const newest = own.findLast((set) => set.instance !== null)
  if (named === null && newest !== undefined) refuseCopies(own, newest, (history) => historyAt(history, timeNs))
  const history = historyAt(named?.restores ?? newest?.restores ?? [], timeNs)
  // By their times, because a user names a time.
  const [chosen] = own
    .filter((set) => set.timeNs <= timeNs && (set.instance === null || isSetIn(history, set)))
    .sort((a, b) => (a.id < b.id ? 1 : -1))
  const { id } = chosen ?? noSet(repository, 'has no set from before that time')
  return { manifest: await repository.manifest(id), history, beforeRestore: null }
}

function noSet({ store: { location } }: Repository, reason: string): never {
  throw new BackupError('missing', `${location} ${reason}`, { hint: `hyperbyte backup list --repo ${location}` })
}

/** With sets of two databases in one repository, "the newest" could be of either, so the user has to name one. */
function refuseMixture(sets: readonly SetOrigin[]): void {
  const instances = new Set(sets.flatMap(({ instance }) => instance ?? []))
  if (instances.size <= 1) return
  throw new BackupError('usage', `the repository holds sets of ${instances.size} different databases`, {
    hint: 'name one with --set ID; hyperbyte backup list shows them',
  })
}

/**
 * The same for a database and a restored copy of it that were backed up by turns. `historyOf` cuts a history off at the moment
 * in question: before the restore, both were one.
 */
function refuseCopies(sets: readonly SetOrigin[], newest: SetOrigin, historyOf: (history: History) => History): void {
  const since = sets.slice(sets.findIndex(({ restores }) => isSameHistory(restores, newest.restores)))
  const wanted = historyOf(newest.restores)
  const other = since.findLast((set) => set.instance !== null && !isSameHistory(historyOf(set.restores), wanted))
  if (other === undefined) return
  throw new BackupError('usage', `${other.id} is of a copy of the database that ${newest.id} is of`, {
    hint: 'name the one that you mean with --set ID; hyperbyte backup list shows them',
  })
}
