/**
 * Runs a backfill: chooses the databases, takes their plans from the state directory, a file or the source, opens source and
 * target, and copies. `database-copy.ts` copies one database.
 */

import { rmSync } from 'node:fs'
import { ClientError } from '../../client/client-error.ts'
import { HttpClient, isInfluxdb2, isInfluxdb3 } from '../../client/http-client.ts'
import type { Target } from '../../client/target.ts'
import { assert } from '../../engine/client.ts'
import type { SourceDamage } from '../influx-files/shard.ts'
import { readVersion2Target } from '../metadata/copy-aliases.ts'
import { asOfVersion2 } from '../metadata/copy-tasks.ts'
import { waitOutBadGateway } from '../retry.ts'
import {
  type BackfillContext,
  type BackfillOptions,
  DEFAULT_OPTIONS,
  guardOf,
  type MeasurementRange,
  namesTable,
  readingOptions,
} from './backfill-options.ts'
import { type TypeConflict, withoutConflicts } from './backfill-plan.ts'
import { findMixUp } from './check-direction.ts'
import {
  chooseName,
  chooseTypes,
  describeRememberedScope,
  refuseOtherDatabase,
  refuseOtherScope,
  refuseOtherSource,
} from './check-state.ts'
import { databaseKind } from './choose-policies.ts'
import { compareSettings } from './compare-settings.ts'
import { copyIntoBuckets } from './copy-into-buckets.ts'
import { LoginCopier } from './copy-logins.ts'
import { RunTally } from './copy-points.ts'
import { backfillTasks, listTasks } from './copy-tasks.ts'
import type { LeftOutView } from './copy-views.ts'
import { DatabaseCopy, type DatabaseCopyOptions } from './database-copy.ts'
import { DefinitionLedger } from './definition-ledger.ts'
import { describeLeftOutView } from './describe-left-out.ts'
import { followSource } from './follow-source.ts'
import { isFromInfluxdb3, type OpenedSource, withBackfillSource } from './open-source.ts'
import { readLedger } from './read-ledger.ts'
import { refreshPlan } from './refresh-plan.ts'
import type { ServerSource } from './server-source.ts'
import type { StateDirectory } from './state-directory.ts'

export interface BackfillOutcome {
  readonly tally: RunTally
  /** Fields whose measurements were not copied. */
  readonly conflicts?: readonly TypeConflict[]
  /** The reason for each continuous query, limit, task, user or token that the target lacks. */
  readonly notCarried?: readonly string[]
  readonly leftOutViews?: readonly LeftOutView[]
  /** Absent when the source is a server. */
  readonly files?: { readonly damages: readonly SourceDamage[]; readonly keptPasswordCount: number }
}

export async function backfillDatabases(
  given: Partial<BackfillOptions> & Pick<BackfillOptions, 'state' | 'source' | 'target'>,
  context: BackfillContext,
): Promise<BackfillOutcome> {
  const options = { ...DEFAULT_OPTIONS, ...given }
  const { state, plan, scope, pace } = options
  const { reporter: progress, signal } = context
  refuseOtherDatabase([...options.databases, plan?.source.database], state)
  refuseOtherScope(scope, state)
  for (const text of describeRememberedScope(state, scope, options.areViewsCopied)) progress.warn(text)
  // A process that was killed has left its files there.
  rmSync(state.scratchFolder, { recursive: true, force: true })
  const saved = (state.begun()[0]?.readPlan() ?? plan)?.source
  const askTarget = () =>
    closing(options.target.open({ isBulk: false }), signal, async (_, opening) => {
      const found = await readVersion2Target(await opening)
      return found && { ...found, ...(options.isRestore && { isSwitch: true as const }) }
    })
  const guard = guardOf(null, pace, progress)
  const call = { saved, state, jobCount: pace.jobCount, progress, signal, askTarget, pause: () => guard.pass(signal) }
  return await withBackfillSource(options.source, call, async (source) => {
    refuseOtherSource(source, state)
    if (options.areUsersCopied && isFromInfluxdb3(source)) {
      throw new ClientError('usage', '--users does not work with InfluxDB 3, which has no users and hides its tokens', {
        hint: 'run the command without it; hyperbyte token create --value-file gives the target a token that your clients have',
      })
    }
    if (source.kind === 'files') refuseServerOptions(options)
    else if (options.target.dataDir === null) {
      const tally = await closing(options.target.open({ isBulk: false }), signal, async (_, opening) => {
        const target = await opening
        assert(target instanceof HttpClient, 'a target without a directory is a server')
        await refuseMixUp(source, target, options)
        return isInfluxdb2(await target.ping()) ? await copyIntoBuckets({ source, target }, options, context) : null
      })
      if (tally !== null) return { tally }
    }
    const places = await choosePlaces(options, source)
    // The journal notes a pass over a shard only after a flush.
    return await closing(options.target.open({ isBulk: source.kind === 'files' }), signal, async (signal, opening) => {
      return await new BackfillRun(options, { ...context, signal, source, opening }).run(places)
    })
  })
}

function refuseServerOptions({ follow, pace }: BackfillOptions): void {
  if (follow) {
    throw new ClientError('usage', '--follow needs a running InfluxDB 1.x or 3 as --source', {
      hint: 'run the command again without it; each run copies only the shards that have changed',
    })
  }
  if (pace.loadMax > 0) {
    throw new ClientError('usage', '--max-source-load needs a running InfluxDB 1.x or 3 as --source', {
      hint: '--rate and --quiet-hours limit the reading of shards',
    })
  }
}

async function refuseMixUp(source: ServerSource, target: HttpClient, options: BackfillOptions): Promise<void> {
  if (isInfluxdb3(await target.ping())) {
    const hint = '--source is the server to read, --to the one to write'
    throw new ClientError('usage', `the target ${target.name} is an InfluxDB 3, which a backfill can only read`, {
      hint,
    })
  }
  if (options.isMixUpAllowed) return
  const [begun] = options.state.begun()
  const database = (begun?.readPlan() ?? options.plan)?.source.database ?? options.databases[0]
  const copyName = options.targetDatabase ?? begun?.readSettings().targetDatabase ?? database
  const mixUp = await findMixUp({ source: source.client, target, isRenamed: copyName !== database })
  if (mixUp === null) return
  const hint = '--source is the server to read, --to the one to write; add --yes if this is what you want'
  throw new ClientError('conflict', mixUp, { hint })
}

/** A database of the source, and the directory with the progress of its backfill. */
interface SourceDatabase {
  readonly database: string
  readonly state: StateDirectory
}

/** A single database uses the state directory itself. Several databases use one part of it each. */
async function choosePlaces(
  { state, plan, databases, targetDatabase }: BackfillOptions,
  source: OpenedSource,
): Promise<SourceDatabase[]> {
  if (state.hasPlan) return [{ database: state.readPlan().source.database, state }]
  if (plan !== null) return [{ database: plan.source.database, state }]
  const chosen = databases.length > 0 ? databases : state.readChosen()
  if (chosen?.length === 1 && state.begun().length === 0) return [{ database: chosen[0], state }]
  if (targetDatabase !== null) {
    throw new ClientError('usage', '--to-database renames a single database, but several may be copied', {
      hint: 'add --database NAME',
    })
  }
  // Only the first run decides for later ones. Databases named later hold for that run only.
  if (state.begun().length === 0) state.saveChosen(chosen)
  if (chosen === null && source.kind === 'files') source.noteAllDamages()
  const present = await source.listDatabases()
  const places = (chosen ?? present).map((database) => ({ database, state: state.partOf(database) }))
  // A database that was dropped since the last run must not stop the others.
  return places.filter((place) => present.includes(place.database) || !place.state.hasPlan)
}

class BackfillRun {
  readonly #options: Omit<BackfillOptions, 'source'> & DatabaseCopyOptions
  readonly #copies = new Map<string, DatabaseCopy>()
  readonly #warnings = new Set<string>()
  readonly #notCarried = new Set<string>()
  readonly #logins: LoginCopier

  constructor(options: BackfillOptions, around: BackfillContext & Pick<DatabaseCopyOptions, 'source' | 'opening'>) {
    const ledger = new DefinitionLedger({
      path: options.state.ledgerPath,
      entries: readLedger(options.state),
      onDifference: ({ advice }) => this.#options.onNotCopied(advice),
      onWithdrawn: (text) => this.#options.warnOnce(text),
    })
    const login = options.recreated.find((subject) => /^(user|token|privilege) /.test(subject))
    if (login !== undefined && !options.areUsersCopied)
      throw new ClientError('usage', `the ${login} can be created only with --users`, { hint: 'add --users' })
    ledger.mark(options.recreated, 'recreate')
    ledger.mark(options.leftOut, 'leave-out')
    this.#options = {
      ...options,
      ...around,
      reading: readingOptions(around.source, options.pace, around),
      tally: new RunTally(),
      ledger,
      copyUsers: (plan, database) => this.#logins.copyUsers(plan, database),
      warnOnce: (text) => {
        if (!this.#warnings.has(text)) around.reporter.warn(text)
        this.#warnings.add(text)
      },
      onNotCopied: (text) => {
        this.#options.warnOnce(text)
        this.#notCarried.add(text)
      },
    }
    this.#logins = new LoginCopier(this.#options, () => Array.from(this.#copies.values(), ({ plan }) => plan))
  }

  async run(places: readonly SourceDatabase[]): Promise<BackfillOutcome> {
    const { reporter, source, isRestore, follow } = this.#options
    for (const place of places) await this.#begin(place)
    this.#refuseNothing()
    this.#redo()
    const tasks =
      source.kind === 'files' ? (source.version2?.tasks ?? []).map(asOfVersion2) : await listTasks(source.client)
    for (const [database, copy] of this.#copies) {
      if (places.length > 1) reporter.note(`database ${database}`)
      await copy.copy()
    }
    await this.#nameDroppedDatabases()
    await this.#logins.finish()
    if (!isRestore)
      await backfillTasks(tasks, { source, target: await this.#options.opening }, this.#copies, this.#options)
    if (source.kind === 'server') {
      const differences = await compareSettings(source, await this.#options.opening, this.#copies)
      for (const { advice } of differences) this.#options.onNotCopied(advice)
    }
    if (follow) await this.#follow(follow)
    return {
      tally: this.#options.tally,
      conflicts: [...this.#copies.values()].flatMap((copy) => copy.conflicts),
      notCarried: [...this.#notCarried],
      leftOutViews: this.#leftOutViews(),
      ...(source.kind === 'files' && {
        files: { damages: source.damages, keptPasswordCount: this.#logins.keptPasswordCount },
      }),
    }
  }

  #leftOutViews() {
    return [...this.#copies.values()].flatMap((copy) => copy.leftOutViews)
  }

  async #begin({ database, state }: SourceDatabase): Promise<DatabaseCopy> {
    const { source, target, scope, databases, follow, areViewsCopied } = this.#options
    const saved = state.hasPlan ? { plan: state.readPlan(), settings: state.readSettings() } : null
    const earlierPlan = saved?.plan ?? this.#options.plan
    // A measurement that the user has named may be in another database, or come later.
    const areNamesChecked = databases.length === 1 && !follow
    const plan =
      earlierPlan === null
        ? await source.plan({ ...scope, database, isEstimated: false, areNamesChecked })
        : await refreshPlan(source, earlierPlan, scope)
    const targetDatabase = chooseName(this.#options.targetDatabase, state) ?? database
    const copy = DatabaseCopy.begin(this.#options, state, plan, {
      hosts: target.hosts,
      dataDir: target.dataDir,
      targetDatabase,
      ...(!(areViewsCopied ?? !saved?.settings.areViewsSkipped) && { areViewsSkipped: true }),
      choice: chooseTypes(this.#options.choice, state),
    })
    this.#copies.set(database, copy)
    return copy
  }

  /** Throws when fields of several types keep the run from copying anything. */
  #refuseNothing(): void {
    const copies = [...this.#copies.values()]
    const [conflict] = copies.flatMap((copy) => copy.conflicts)
    if (conflict === undefined || copies.some(({ plan }) => withoutConflicts(plan).measurements.length > 0)) return
    throw new ClientError('conflict', 'nothing can be copied: every measurement has a field of several types', {
      hint: '--on-type-conflict keep copies each shard group with its type; float, suffix and skip give each field one type',
    })
  }

  #redo(): void {
    const { redo, keptOnTarget } = this.#options
    const slicesIn = ({ plan }: DatabaseCopy, range: MeasurementRange) =>
      plan.measurements
        .map(({ retentionPolicy, name: measurement }) => ({ retentionPolicy, measurement }))
        .filter((table) => namesTable(range, plan.source.database, table))
        .map((table) => ({ ...table, startNs: range.startNs, endNs: range.endNs }))
    const copies = [...this.#copies.values()]
    const unknown = [...redo, ...keptOnTarget].find(
      (range) => range.measurement !== '' && copies.every((copy) => slicesIn(copy, range).length === 0),
    )
    if (unknown !== undefined) {
      const hint = 'name a MEASUREMENT, or a time range of it with MEASUREMENT@START..END'
      throw new ClientError('missing', `the plan has no measurement ${unknown.measurement}`, { hint })
    }
    for (const copy of copies) copy.journal.redo(redo.flatMap((range) => slicesIn(copy, range)))
  }

  /** Copies new points until Ctrl-C, and also those that arrived between two runs. */
  async #follow({ overlapMs, intervalMs }: NonNullable<BackfillOptions['follow']>): Promise<never> {
    const { reporter, source } = this.#options
    const seconds = Math.round(intervalMs / 1000)
    reporter.note(`existing points are copied; copying new ones every ${seconds} s until Ctrl-C`)
    const databases = async () => {
      await this.#beginNew()
      await this.#logins.copyTokens()
      for (const view of this.#leftOutViews()) this.#options.warnOnce(describeLeftOutView(view).join('\n'))
      return [...this.#copies.values()]
    }
    // After any other failure, the next round tries again.
    const restarted = source.kind === 'server' ? source.reader.restarted : undefined
    const signal = AbortSignal.any([this.#options.signal, ...(restarted ? [restarted] : [])])
    return await followSource({ ...this.#options, signal, databases, overlapMs, intervalMs })
  }

  /** When all databases are copied, also begins with those that are new on the source. */
  async #beginNew(): Promise<void> {
    const { state } = this.#options
    if (state.hasPlan || state.readChosen() !== null) return
    for (const database of await this.#options.source.listDatabases()) {
      if (this.#copies.has(database)) continue
      await (await this.#begin({ database, state: state.partOf(database) })).copy()
    }
  }

  async #nameDroppedDatabases(): Promise<void> {
    const { source, state, ledger, opening } = this.#options
    const present = await source.listDatabases()
    for (const part of state.begun()) {
      if (present.includes(part.readPlan().source.database)) continue
      await ledger.compare(databaseKind(await opening, part.readSettings().targetDatabase), [])
    }
  }
}

/** Lets `run` read the source while the target still opens, aborts it when the target cannot be opened, closes the target. */
async function closing<T>(
  opened: Promise<Target>,
  signal: AbortSignal,
  run: (signal: AbortSignal, opening: Promise<Target>) => Promise<T>,
): Promise<T> {
  const opening = opened.then((target) => waitOutBadGateway(target, signal))
  const failed = new AbortController()
  opening.catch((error) => failed.abort(error))
  try {
    return await run(AbortSignal.any([signal, failed.signal]), opening)
  } finally {
    const target = await opening.catch(() => null)
    await target?.close()
  }
}
