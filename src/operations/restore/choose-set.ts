/** Chooses the set to restore, and says how far the WAL after it is replayed. A safety set must be named. */

import { Archive } from '../backup/archive/archive.js'
import { type Chain, endNsOf, type PlacedSet, setsIn } from '../backup/archive/chain.js'
import { findMoment } from '../backup/archive/find-moment.js'
import { usableChains } from '../backup/archive/list-archive.js'
import { BackupError } from '../backup/backup-error.js'
import { type History, historyAt, isFrom, isSameHistory, isSetIn, ownerOf } from '../backup/history.js'
import { findOtherCopy, placeOf, readOrigins, type SetOrigin } from '../backup/made-order.js'
import type { Manifest } from '../backup/repository/manifest.js'
import type { Repository } from '../backup/repository/repository.js'
import { contentOf } from '../backup/set-content.js'
import { parseTimeNs } from '../backup/set-id.js'

export type SetChoice =
  | { readonly kind: 'latest' }
  | { readonly kind: 'id'; readonly id: string }
  /** `of`: a set of the database that is meant; absent: the last one made. */
  | { readonly kind: 'at'; readonly timeNs: bigint; readonly of?: string }
  /** The end of the archive. */
  | { readonly kind: 'end'; readonly of?: string }
  | { readonly kind: 'place'; readonly chain: string; readonly sequence: bigint }

/** Which records follow those of the set. */
export interface LogGoal {
  /** The history that the database had at the chosen moment. */
  readonly history: History
  /** The part of the archive that continues the set; null = none. */
  readonly chain: Chain | null
  /** The log ends before the first later record, apart from those up to `after`: the clock has jumped since them. */
  readonly atNs: bigint | null
  readonly after: bigint
  /** The log ends with this record at the latest. */
  readonly through: bigint | null
  /** Why even this goal may not be the asked moment. */
  readonly doubt: { readonly cause: string; readonly isDamage?: true } | null
}

export interface ChosenSet {
  readonly manifest: Manifest
  /** Null when only the set is restored. */
  readonly goal: LogGoal | null
  /** The last set from before the restore that began this history; null when there is none, or the user named a set. */
  readonly beforeRestore: string | null
  /** For the end of a named set's archive: the last set of a server that was restored from it. */
  readonly afterRestore?: string | undefined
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
  if (choice.kind === 'id') return { manifest: await repository.manifest(choice.id), goal: null, beforeRestore: null }
  const sets = await readOrigins(repository)
  switch (choice.kind) {
    case 'latest':
      return await chooseLatest(repository, sets)
    case 'at':
      return await chooseAt(repository, sets, choice)
    case 'end':
      return await chooseEnd(repository, sets, choice.of)
    case 'place': {
      const { chain: id, sequence } = choice
      const chain = (await usableChains(repository)).find((each) => each.id === id)
      if (chain === undefined || sequence > chain.last) noSet(repository, `has no record ${sequence} in a chain ${id}`)
      return await chooseBefore(repository, sets, chain, sequence)
    }
  }
}

async function chooseEnd(repository: Repository, sets: readonly SetOrigin[], of?: string): Promise<ChosenSet> {
  const named = of === undefined ? null : await repository.manifest(of)
  const isOwn = ({ instance, restores }: SetOrigin) =>
    named === null || ownerOf({ instance: instance ?? '', restores }) === ownerOf(named)
  const latest = await chooseLatest(repository, sets.filter(isOwn))
  const { restores: history = [], log } = latest.manifest
  const chain = await newerChain(repository, latest.manifest)
  const { manifest, goal } = chain === null ? latest : await chooseBefore(repository, sets, chain, chain.last)
  const finishedMs = Date.parse(latest.manifest.finished)
  const stray = (await new Archive(repository).strays()).find(({ modifiedMs }) => modifiedMs >= finishedMs - 1000)
  const doubt = stray
    ? ({ cause: `the head of the chain of ${stray.key} is missing or damaged`, isDamage: true } as const)
    : null
  const own = { history, chain, atNs: null, after: 0n, through: BigInt(log.lastSequence) }
  const heir = sets.findLast(
    (set) => !isOwn(set) && set.instance === manifest.instance && isFrom(set.restores, history),
  )
  return { ...latest, manifest, afterRestore: heir?.id, goal: { ...(goal ?? own), doubt } }
}

/** The chain with the newest records of the set's server, unless the set is newer. Only the WALs of two nodes compare by time. */
export async function newerChain(repository: Repository, manifest: Manifest): Promise<Chain | null> {
  const { node, log, time, selection } = manifest
  const isNewer = (chain: Chain): boolean =>
    selection !== null ||
    setsIn(chain, [placeOf(manifest)]).length > 0 ||
    (chain.node === node ? chain.last > BigInt(log.lastSequence) : endNsOf(chain) > parseTimeNs(time))
  const chains = (await usableChains(repository)).filter(
    (chain) => ownerOf(chain) === ownerOf(manifest) && isNewer(chain),
  )
  return chains.sort((a, b) => Number(a.node === b.node ? a.last - b.last : endNsOf(a) - endNsOf(b))).at(-1) ?? null
}

async function chooseBefore(
  repository: Repository,
  sets: readonly SetOrigin[],
  chain: Chain,
  through: bigint,
): Promise<ChosenSet> {
  const start = bestOf(setsIn(chain, sets).filter(({ position }) => position.sequence <= through))
  const { id } = start ?? noSet(repository, 'has no set from before that record')
  const goal = { history: chain.restores, chain, atNs: null, after: 0n, through, doubt: null }
  return { manifest: await repository.manifest(id), goal, beforeRestore: null }
}

/** Any set of a chain leads to the same state, and the last one with the least work. */
function bestOf<T extends SetOrigin>(sets: readonly T[]): T | undefined {
  return sets.findLast(({ isWhole }) => isWhole) ?? sets.at(-1)
}

async function chooseLatest(repository: Repository, sets: readonly SetOrigin[]): Promise<ChosenSet> {
  const latest = sets.at(-1) ?? noSet(repository, 'has no complete set')
  refuseMixture(sets)
  refuseCopies(sets, latest, (history) => history)
  const manifest = await repository.manifest(latest.id)
  const before = sets.findLast(({ restores }) => !isSameHistory(restores, latest.restores))
  return { manifest, goal: null, beforeRestore: before?.id ?? null }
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
  const chains = (await usableChains(repository)).filter((chain) => chain.instance === instance)
  const moment = findMoment(
    chains.filter(({ restores }) => isSameHistory(restores, history)),
    timeNs,
  )
  const plain = { history, atNs: timeNs, after: 0n, through: null, doubt: null }
  if (moment !== null && (moment.through !== null || (chosen?.timeNs ?? 0n) <= moment.span.toNs)) {
    const { chain, span, through, isAmbiguous } = moment
    const isEarlier = ({ position: { sequence }, timeNs: setNs }: PlacedSet): boolean =>
      (span !== chain.spans[0] && sequence <= span.after) || (setNs <= timeNs && sequence <= (through ?? sequence))
    const start = bestOf(setsIn(chain, own).filter(isEarlier))
    const doubt = isAmbiguous ? { cause: 'the clock of the server has shown that time again later' } : null
    const goal = { ...plain, chain, after: span.after, through, doubt }
    if (start !== undefined) return { manifest: await repository.manifest(start.id), goal, beforeRestore: null }
  }
  const { id } = chosen ?? noSet(repository, 'has no set from before that time')
  const chain = chains.findLast((each) => setsIn(each, [chosen]).length > 0) ?? null
  return { manifest: await repository.manifest(id), goal: { ...plain, chain }, beforeRestore: null }
}

function noSet({ store: { location } }: Repository, reason: string): never {
  throw new BackupError('missing', `${location} ${reason}`, { hint: `hyperbyte backup list --repo ${location}` })
}

/** With sets of two servers in one repository, "the newest" could be of either, so the user has to name one. */
function refuseMixture(sets: readonly SetOrigin[]): void {
  const newest = new Map(sets.flatMap((set) => (set.instance === null ? [] : [[set.instance, set] as const])))
  if (newest.size <= 1) return
  const choices = [...newest.values()].map(
    ({ id, databases }) => `--set ${id} (${databases.join(', ') || 'no database'})`,
  )
  throw new BackupError('usage', `the repository holds sets of ${newest.size} different servers`, {
    hint: `name the server by its newest set: ${choices.join(' or ')}`,
  })
}

/** The same for a database and a restored copy of it. */
function refuseCopies(sets: readonly SetOrigin[], newest: SetOrigin, historyOf: (history: History) => History): void {
  const other = findOtherCopy(sets, newest, historyOf)
  if (other === undefined) return
  throw new BackupError('usage', `${other.id} is of a copy of the database that ${newest.id} is of`, {
    hint: 'name the one that you mean with --set ID; hyperbyte backup list shows them',
  })
}
