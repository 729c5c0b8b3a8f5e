/**
 * Remembers the definitions that a backfill has copied, and copies others by the rule of `judge-definition.ts`. Its file has a JSON line
 * for each change of an entry. An entry is marked as pending before the target changes, so a run that is killed forgets nothing.
 * The states are digests or settings, and never a secret.
 */

import { appendFileSync } from 'node:fs'
import { ClientError } from '../../client/client-error.ts'
import { listFirst, quoteName, replaceFileSync, shell } from '../../engine/client.ts'
import { printJsonLines } from '../json-lines.ts'
import { isRefused } from '../retry.ts'
import { type CopiedStates, type DefinitionStatus, judgeDefinition, type StateRules } from './judge-definition.ts'

export interface DefinitionName {
  /** Such as `user` or `privilege of`. */
  readonly noun: string
  /** The name on the target. Absent: the definition belongs to the server. */
  readonly database?: string | undefined
  readonly name: string
}

export interface LedgerEntry extends DefinitionName {
  /** Absent: the entry is removed. */
  readonly copied?: CopiedStates | undefined
  /** Stays the same when the source renames the definition. */
  readonly identity?: string | undefined
}

export interface SourceDefinition extends Pick<LedgerEntry, 'name' | 'identity'> {
  readonly state: string
}

export interface DefinitionKind<T extends SourceDefinition> extends Omit<DefinitionName, 'name'>, StateRules {
  /** Resolves with the states on the target, by name. It may leave out others than `names`. */
  readonly readTarget: (names: readonly string[]) => Promise<ReadonlyMap<string, string>>
  /** The command that removes a definition from the target. */
  readonly printDrop: (name: string) => string
  /** The step that makes the target agree. Absent: the user drops the definition, and the backfill creates it again. */
  readonly describeChange?: (wanted: T) => string
  /** The backfill leaves these alone for now. */
  readonly isIgnored?: (name: string) => boolean
  /** The points need it, so a run that lacks it is incomplete. They come only after the entry is noted. */
  readonly holdsPoints?: true
}

export interface DefinitionComparison<T> {
  readonly due: readonly T[]
  readonly present: ReadonlyMap<string, string>
  readonly statuses: ReadonlyMap<string, DefinitionStatus>
}

export interface SettingDifference {
  readonly subject: string
  readonly source: string
  readonly target: string
  /** A sentence that names the difference, and the step that ends it. */
  readonly advice: string
}

export interface LedgerOptions {
  /** Absent: the ledger stays in memory. */
  readonly path?: string
  readonly entries?: readonly LedgerEntry[]
  /** Gets what the user has to settle. */
  readonly onDifference: (difference: SettingDifference) => void
  /** Gets what the target has withdrawn. */
  readonly onWithdrawn?: (text: string) => void
}

/** As an order to recreate, it stands for all entries that are pending. */
const ALL_UNCERTAIN = 'uncertain'
const SHOWN_MAX = 10

export class DefinitionLedger {
  readonly #options: LedgerOptions
  /** By subject. */
  readonly #entries = new Map<string, LedgerEntry>()

  constructor(options: LedgerOptions) {
    this.#options = options
    for (const entry of options.entries ?? []) this.#put(entry)
    if (options.path !== undefined) replaceFileSync(options.path, printJsonLines(this.entries))
  }

  /** For a copy that keeps no state. */
  static inMemory(onWarning: (text: string) => void): DefinitionLedger {
    return new DefinitionLedger({ onDifference: ({ advice }) => onWarning(advice) })
  }

  get entries(): LedgerEntry[] {
    return [...this.#entries.values()]
  }

  entryOf(name: DefinitionName): LedgerEntry | undefined {
    return this.#entries.get(subjectOf(name))
  }

  /** Notes the user's order for these subjects. Throws `missing` for one that no run has copied. */
  mark(subjects: readonly string[], mark: 'recreate' | 'leave-out'): void {
    const entries = subjects.flatMap((subject) => {
      if (subject === ALL_UNCERTAIN) return this.entries.filter(({ copied }) => copied?.mark === 'pending')
      if (this.#entries.has(subject)) return this.#entries.get(subject)!
      const hint = `name it as the warning does; the backfill knows ${listFirst([...this.#entries.keys()], SHOWN_MAX) || 'nothing yet'}`
      throw new ClientError('missing', `this backfill has copied no ${subject}`, { hint })
    })
    this.#note(entries.map((entry) => ({ ...entry, copied: { ...entry.copied, mark } })))
  }

  /** For the parts of a definition that is created anew. */
  forget(isPart: (entry: LedgerEntry) => boolean): void {
    this.#note(this.entries.filter(isPart).map((entry) => ({ ...entry, copied: undefined })))
  }

  /** Call it before a statement that also creates this definition. */
  announce(name: DefinitionName, source: string): void {
    this.#note([{ ...name, copied: { source, mark: 'pending' } }])
  }

  /** Compares all definitions of a kind, reports those that need the user, and returns those to copy. */
  async compare<T extends SourceDefinition>(
    kind: DefinitionKind<T>,
    wanted: readonly T[],
  ): Promise<DefinitionComparison<T>> {
    const { noun, database, isIgnored } = kind
    const byName = new Map(wanted.map((each) => [each.name, each]))
    const known = this.entries.filter((entry) => entry.noun === noun && entry.database === database)
    const names = [...new Set([...wanted, ...known].map(({ name }) => name))].filter((name) => !isIgnored?.(name))
    const present = names.length === 0 ? new Map<string, string>() : await kind.readTarget(names)
    const statuses = new Map<string, DefinitionStatus>()
    const entries = names.map((name) => {
      const [own, earlier] = [byName.get(name), this.entryOf({ noun, database, name })]
      const { status, copied } = judgeDefinition(
        { source: own?.state, target: present.get(name) },
        earlier?.copied,
        kind,
      )
      statuses.set(name, status)
      this.#report(status, kind, name, own, present.has(name))
      return { noun, database, name, identity: earlier?.identity ?? own?.identity, copied }
    })
    this.#note(entries)
    return { due: wanted.filter(({ name }) => statuses.get(name) === 'due'), present, statuses }
  }

  /**
   * Runs `change`, which calls `begin` for some of the due definitions, and then gives them to the target. Afterwards it notes what
   * the target has. It resolves with the names of those that have arrived. Those that `change` returns are due again in the next run.
   */
  async apply<T extends SourceDefinition>(
    kind: DefinitionKind<T>,
    { present }: DefinitionComparison<T>,
    change: (begin: (some: readonly T[]) => void) => Promise<readonly string[]>,
  ): Promise<Set<string>> {
    const { noun, database } = kind
    const begun: (LedgerEntry & { readonly state: string })[] = []
    const begin = (some: readonly T[]): void => {
      const entries = some.map(({ name, identity }) => ({ noun, database, name, identity }))
      for (const [at, entry] of entries.entries())
        begun.push({ ...entry, copied: this.entryOf(entry)?.copied, state: some[at].state })
      const pending = entries.map((entry, at) => ({
        ...entry,
        copied: { source: some[at].state, target: present.get(entry.name), mark: 'pending' as const },
      }))
      this.#note(pending.filter(({ name }) => present.has(name) || !kind.holdsPoints))
    }
    /** `unfinished` is null after a failure. */
    const settle = async (unfinished: readonly string[] | null): Promise<Set<string>> => {
      const now = begun.length === 0 ? present : await kind.readTarget(begun.map(({ name }) => name))
      const entries = begun.map(({ state, ...entry }) => {
        const [before, target] = [present.get(entry.name), now.get(entry.name)]
        if (target === undefined || (unfinished === null && (target === before || kind.holdsPoints))) return entry
        const isDueAgain = unfinished?.includes(entry.name) && target !== state
        return { ...entry, copied: { source: isDueAgain ? target : state, target } }
      })
      this.#note(entries)
      return new Set(begun.map(({ name }) => name).filter((name) => now.get(name) !== present.get(name)))
    }
    const unfinished = await change(begin).catch(async (error) => {
      // If the target cannot be read, the entries stay pending.
      await settle(null).catch(() => {})
      throw error
    })
    return await settle(unfinished)
  }

  /** Compares, and creates the due definitions one by one. If `create` throws a refusal, the run names it and goes on. */
  async copy<T extends SourceDefinition>(
    kind: DefinitionKind<T>,
    wanted: readonly T[],
    create: (definition: T) => Promise<unknown>,
  ): Promise<Set<string>> {
    const comparison = await this.compare(kind, wanted)
    const refusals = new Map<string, string>()
    const arrived = await this.apply(kind, comparison, async (begin) => {
      for (const definition of comparison.due) {
        begin([definition])
        await create(definition).catch((error) => {
          if (!isRefused(error)) throw error
          refusals.set(definition.name, error.message)
        })
      }
      return [...refusals.keys()]
    })
    for (const [name, reason] of refusals) {
      // After a lost response, the target refuses the repeated request, because the first one has succeeded.
      if (arrived.has(name)) continue
      const subject = subjectOf({ ...kind, name })
      this.#options.onDifference({
        subject,
        source: 'present',
        target: 'none',
        advice: `${subject} is not carried over: ${reason}`,
      })
    }
    return arrived
  }

  #report<T extends SourceDefinition>(
    status: DefinitionStatus,
    kind: DefinitionKind<T>,
    name: string,
    wanted: T | undefined,
    isPresent: boolean,
  ): void {
    if (status === 'settled' || status === 'due') return
    const subject = subjectOf({ ...kind, name })
    const [recreate, leaveOut] = [shell`--recreate ${subject}`, shell`--leave-out ${subject}`]
    const differs = (advice: string) =>
      this.#options.onDifference({
        subject,
        source: wanted ? 'present' : 'none',
        target: !isPresent ? 'none' : wanted ? 'a different one' : 'present',
        advice,
      })
    if (status === 'outdated') {
      const drop = `run ${kind.printDrop(name)} there`
      const [fact, step] =
        wanted === undefined
          ? ['was dropped on the source, but is still on the target', drop]
          : ['differs on the target', kind.describeChange?.(wanted) ?? `${drop}, and add ${recreate}`]
      differs(`the ${subject} ${fact}; ${step}. To keep it as it is, add ${leaveOut}`)
    } else if (kind.holdsPoints && !isPresent) {
      differs(
        `the target lacks the ${subject}, which an earlier run has copied, so it is left out; to copy it again, use a new --state. If it was dropped on purpose, add ${leaveOut}`,
      )
    } else if (status === 'uncertain') {
      differs(
        `the ${subject} is not copied, because the state directory does not tell whether it was removed on the target; add ${recreate} or ${leaveOut}`,
      )
    } else {
      this.#options.onWithdrawn?.(
        `the ${subject} was ${isPresent ? 'changed' : 'removed'} on the target, so the backfill leaves it that way; to copy it again, add ${recreate}`,
      )
    }
  }

  /** The entries are on disk when this returns. */
  #note(entries: readonly LedgerEntry[]): void {
    const text = (entry: LedgerEntry | undefined) => entry?.copied && JSON.stringify([entry.identity, entry.copied])
    const changed = entries.filter((entry) => text(entry) !== text(this.entryOf(entry)))
    const { path } = this.#options
    if (path !== undefined && changed.length > 0) appendFileSync(path, printJsonLines(changed), { flush: true })
    for (const entry of changed) this.#put(entry)
  }

  #put(entry: LedgerEntry): void {
    if (entry.copied === undefined) this.#entries.delete(subjectOf(entry))
    else this.#entries.set(subjectOf(entry), entry)
  }
}

/** Names a definition in messages and flags: `user eva`, `policy month on demo`, `database demo`. */
export function subjectOf({ noun, name, database }: DefinitionName): string {
  const print = (text: string) => (/^[\p{L}\p{N}_.@-]+$/u.test(text) ? text : quoteName(text))
  return `${noun} ${print(name)}${database === undefined || noun === 'database' ? '' : ` on ${print(database)}`}`
}
