/**
 * Restores a set by writing its rows into a server that is running, or into a directory that has other data. The
 * restore first builds the set as a directory of its own, which applies the WAL, deletes and new names. Then it writes
 * the rows slice by slice (staged-rows.ts). Writing a slice twice changes nothing, and a note of each finished slice
 * lets a restore that was cut off go on.
 *
 *   STAGE/data     the directory, whole when there is an `outcome`     STAGE/written   a line for each finished slice
 *   STAGE/begun    exists once the restore may have changed the target (begun-note.ts)
 */

import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { appendFile, readFile, rm, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { setImmediate } from 'node:timers/promises'
import type { Target } from '../../client/target.js'
import { formatCount } from '../../client/text/format-number.js'
import { eachAtOnce, replaceFile } from '../../engine/client.js'
import type { Checkpoint } from '../../engine/index.js'
import {
  ALL_TIME,
  COPIES_DATABASE,
  type Database,
  type Engine,
  earlier,
  HyperbyteError,
  later,
  type PointColumns,
  type ViewStatus,
} from '../../engine/index.js'
import { listViews, parseView, type View } from '../backfill/list-views.js'
import { BackupError } from '../backup/backup-error.js'
import { ColumnWriter } from '../column-writer.js'
import { openJsonLines, printJsonLines } from '../json-lines.js'
import { carryTasks, toCarriedTask } from '../metadata/carry-tasks.js'
import { type Begun, readBegun, saveBegun } from './begun-note.js'
import { checkSlice, compareSlice } from './check-slice.js'
import { checkTarget, type TargetPlan } from './check-target.js'
import { definitionSteps } from './definition-steps.js'
import { isSourceOf } from './lost-rollups.js'
import { mergeBuckets } from './merge-buckets.js'
import type { RestorePlan } from './plan-restore.js'
import { copyUndropped, prepareTarget, returnedGrantsOf, surveyTarget } from './prepare-target.js'
import {
  type ClosedPolicy,
  closePolicy,
  closingStatements,
  findClosedPolicies,
  keptSince,
  reopenPolicy,
} from './reopen-policies.js'
import {
  type IfExists,
  type RestoreDirectoryOptions,
  type RestoreOutcome,
  restoreDirectory,
} from './restore-directory.js'
import { RowRefusals } from './row-refusals.js'
import { describeEach, runSteps, type Step } from './run-steps.js'
import { keyOf, ROWS_PER_SCAN, type Slice, StagedRows } from './staged-rows.js'
import { suggestStatements } from './suggest-statements.js'
import { TargetDatabases } from './target-databases.js'

export interface RestoreRowsOptions extends Omit<RestoreDirectoryOptions, 'into' | 'ifExists'> {
  readonly target: Target
  readonly ifExists: IfExists
  /** If the target has these databases, they get the set's policies as new ones do. */
  readonly emptyDatabases?: readonly string[]
  /** A directory with room for the whole set; the restore makes a folder of its own there. */
  readonly stageIn: string
  /** The caller removes `stageIn`, so the restore cannot be resumed. */
  readonly isStageRemoved?: boolean
  readonly openCheckpoint: () => Promise<Checkpoint>
  /** Copies databases that the restore is about to replace; resolves with the place of the copy. Only `replace` needs this and the next two. */
  readonly safeguard?: (databases: readonly string[]) => Promise<string>
  /** The command that restores that copy. */
  readonly undoCommand?: (place: string) => string
  /** Lets that copy expire, after everything went well. */
  readonly releaseSafeguard?: (place: string) => Promise<void>
  /** Share of the written slices that the restore reads back and compares by value, 0 to 1. */
  readonly readShare: number
  readonly now: () => bigint
}

export interface RestoreRowsOutcome extends RestoreOutcome {
  readonly databases: readonly string[]
  /** In a dry run: which of the databases the target has, and what they hold; '' when it has none. */
  readonly existing: string
  readonly writtenRows: number
  /** Rows that the target left out because they are older than the retention policy keeps. */
  readonly expiredRows: number
  /** Buckets of rollups that a merge has left as they were, although the set has other values for them. */
  readonly keptBuckets: number
  /** Slices that an earlier restore had written before it was cut off. */
  readonly skippedSlices: number
  /** Users, continuous queries and subscriptions that the target did not get, and why. */
  readonly leftOut: readonly string[]
  /** The copy of the replaced databases; null = none. */
  readonly safetySet: string | null
  /** The GRANT statements that have undone the revocations of a DROP DATABASE. */
  readonly grants: readonly string[]
  /** Statements that clients may need, and that the restore leaves to the user. */
  readonly suggestions: readonly string[]
}

/** The content of `STAGE/outcome`. A stage of an earlier version has no `target`. */
type Staged = RestoreOutcome & { readonly target?: TargetPlan }

const OUTCOME = 'outcome'
const NOTHING_WRITTEN = {
  ...{ writtenRows: 0, expiredRows: 0, keptBuckets: 0, skippedSlices: 0 },
  ...{ leftOut: [], safetySet: null, grants: [], suggestions: [] },
}

export async function restoreRows(options: RestoreRowsOptions): Promise<RestoreRowsOutcome> {
  const startedMs = performance.now()
  if (options.readShare > 0 && options.ifExists === 'merge') {
    throw new BackupError('usage', 'merged rows cannot be compared with the set: the target may have rows of its own', {
      hint: 'leave out --read-data, or --if-exists merge',
    })
  }
  const stage = path.join(options.stageIn, `hyperbyte-restore-${digestOf(options)}`)
  const dataDir = path.join(stage, 'data')
  if (options.isDryRun) {
    const { target, ...outcome } = await putTogether(options, path.join(stage, 'plan'))
    const { databases, existing, replaced } = target!
    return { ...outcome, ...NOTHING_WRITTEN, databases, existing, replaced }
  }
  // Until the target has changed, the repository may have got more of the WAL, and the target newer points.
  const whole = (await readBegun(stage)) === null ? null : await readOutcome(stage)
  if (whole === null && existsSync(path.join(dataDir, 'meta'))) await rm(stage, { recursive: true })
  const staged = whole ?? (await putTogether(options, dataDir))
  const { target: _, ...outcome } = staged
  await replaceFile(path.join(stage, OUTCOME), JSON.stringify(staged))
  const written = await writeRows(options, stage, dataDir)
  await rm(stage, { recursive: true, force: true })
  // A stage of an earlier version has neither.
  const { missingFiles = [], isRowCountExact = false } = outcome
  return {
    ...outcome,
    ...written,
    missingFiles,
    isRowCountExact,
    removedDatabases: [],
    existing: '',
    elapsedMs: performance.now() - startedMs,
  }
}

async function putTogether(options: RestoreRowsOptions, into: string): Promise<Staged> {
  let target!: TargetPlan
  // Copying may take hours, so look for a conflict before it.
  const approve = async (plan: RestorePlan): Promise<void> => {
    target = await checkTarget(plan, options)
  }
  try {
    const staging = { into, approve, ifExists: 'replace', missingFiles: 'forgotten', isStage: true } as const
    const outcome = await restoreDirectory({ ...options, ...staging })
    return { target, ...outcome }
  } catch (error) {
    if (!(error instanceof HyperbyteError && error.code === 'no-space')) throw error
    throw new HyperbyteError('no-space', `${error.message}; --temp-dir names another directory`, { cause: error })
  }
}

async function writeRows(options: RestoreRowsOptions, stage: string, dataDir: string): Promise<Written> {
  try {
    return await options.withEngine(dataDir, (engine) => new RowRestore(options, engine, stage).run())
  } catch (error) {
    const begun = await readBegun(stage)
    if (begun === null) await rm(stage, { recursive: true, force: true })
    else if (options.isStageRemoved) options.pace.warn('the restore is unfinished, so its databases may lack points')
    else options.pace.warn(`the set stays in ${stage}: run the same restore again to resume, or remove that directory`)
    const { copy = null, replaced = [], reopened = [] } = begun ?? {}
    for (const policy of reopened) {
      options.pace.warn(
        `${policy.database}.${policy.name} has no rollups until the restore has finished. ` +
          `If you give up the restore, run: ${closingStatements(policy).join('; ')}`,
      )
    }
    if (copy !== null) {
      options.pace.warn(
        `the restore has not finished replacing ${replaced.join(', ')} in ${options.target.name}. ` +
          `To get the old data back, remove ${stage} and run: ${options.undoCommand!(copy)}`,
      )
    }
    throw error
  }
}

/** The outcome of staging; null when the staged directory is not whole yet. */
async function readOutcome(stage: string): Promise<Staged | null> {
  try {
    return JSON.parse(await readFile(path.join(stage, OUTCOME), 'utf8')) as Staged
  } catch {
    return null
  }
}

/** Names the stage after what is restored and where to, so that the same restore run again finds it and goes on. */
function digestOf({ store, choice, selection, renames, target, measurements = [] }: RestoreRowsOptions): string {
  const text = JSON.stringify(
    [store.location, choice, selection, renames, target.name, ...measurements],
    (_key, value: unknown) => (typeof value === 'bigint' ? String(value) : value),
  )
  return createHash('sha256').update(text).digest('hex').slice(0, 16)
}

type Written = Omit<RestoreRowsOutcome, 'existing' | Exclude<keyof RestoreOutcome, 'replaced'>>

/** The note about a finished slice, one line of `STAGE/written`. */
interface WrittenSlice {
  readonly key: string
  readonly writtenRows: number
  readonly expiredRows: number
  /** Absent in the notes of an earlier version. */
  readonly keptBuckets?: number
}

class RowRestore {
  readonly #options: RestoreRowsOptions
  readonly #engine: Engine
  readonly #staged: StagedRows
  readonly #target: TargetDatabases
  readonly #journal: string
  readonly #stage: string
  /** The policies whose buckets are merged with the target's, by database. */
  readonly #mergedRollups = new Map<string, readonly string[]>()
  /** The materialized views of a target that is merged with. */
  readonly #targetViews: View[] = []
  readonly #leftOut: string[] = []
  #begun!: Begun

  constructor(options: RestoreRowsOptions, engine: Engine, stage: string) {
    this.#options = options
    this.#engine = engine
    const { selection, now, pace } = options
    this.#staged = new StagedRows(engine, { rowsPerScan: ROWS_PER_SCAN, selection, now, signal: pace.signal })
    this.#target = new TargetDatabases(options.target)
    this.#journal = path.join(stage, 'written')
    this.#stage = stage
  }

  async run(): Promise<Written> {
    const { missingFiles = [], target: plan } = (await readOutcome(this.#stage))!
    const isWhole = missingFiles.length === 0
    if (isWhole) await this.#catchUpViews()
    await this.#engine.flush()
    const { databases, slices } = await this.#select()
    const done = new Map(openJsonLines<WrittenSlice>(this.#journal).map((written) => [written.key, written]))
    const skippedSlices = done.size
    const resumed = await readBegun(this.#stage)
    this.#begun = resumed ?? (await saveBegun(this.#stage, await surveyTarget(databases, plan, this.#options)))
    // A stage of an earlier version does not say whether its drops are done, until a slice is written.
    if (done.size === 0) this.#begun = { undropped: this.#begun.replaced, ...this.#begun }
    const { pace, isVerified, readShare } = this.#options
    const warn = (text: string) => pace.warn(text)
    const prepare: Step = {
      describe: () =>
        describeEach(
          'prepare the database',
          databases.map(({ name }) => name),
        ),
      run: () => this.#prepare(databases, slices, resumed !== null),
    }
    const write: Step = {
      describe: () => describeWriting(slices.filter((slice) => !done.has(keyOf(slice)))),
      run: async () => {
        if (this.#begun.isWritten) return
        await this.#writeSlices(slices, done)
        if (isVerified || readShare > 0) await this.#checkSlices(slices, done)
        this.#begun = await saveBegun(this.#stage, { ...this.#begun, isWritten: true })
      },
    }
    await runSteps([prepare, write, ...this.#definitionSteps(databases, slices, done, isWhole)], warn)
    const { copy, replaced, lackedGrants = [] } = this.#begun
    const [written, leftOut] = [[...done.values()], this.#leftOut]
    const suggestions = await suggestStatements(this.#target, { databases, lackedGrants, leftOut }, this.#options)
    if (this.#engine.catalog.database(COPIES_DATABASE)?.hasCopies && this.#options.measurements === undefined) {
      this.#options.pace.warn(
        `the copies of repairs are not restored; to get them, use --database ${COPIES_DATABASE} --to-database NAME`,
      )
    }
    if (copy !== null) await this.#options.releaseSafeguard!(copy)
    return {
      databases: databases.map(({ name }) => name),
      replaced: replaced.length > 0,
      writtenRows: written.reduce((sum, { writtenRows }) => sum + writtenRows, 0),
      expiredRows: written.reduce((sum, { expiredRows }) => sum + expiredRows, 0),
      keptBuckets: written.reduce((sum, { keptBuckets = 0 }) => sum + keptBuckets, 0),
      skippedSlices,
      leftOut,
      safetySet: copy,
      grants: returnedGrantsOf(this.#begun),
      suggestions,
    }
  }

  /** Throws `missing` for a named measurement without points. */
  async #select(): Promise<{ databases: Database[]; slices: Slice[] }> {
    const { measurements } = this.#options
    // The target's own repairs need the name of the copies.
    const databases = [...this.#engine.catalog.meta.databases.values()].filter(({ hasCopies }) => !hasCopies)
    const all = (await this.#staged.slices()).filter((slice) => databases.some(({ name }) => name === slice.database))
    if (measurements === undefined) return { databases, slices: all }
    const slices = all.filter(({ measurement }) => measurements.includes(measurement))
    const absent = measurements.find((name) => !slices.some(({ measurement }) => measurement === name))
    if (absent !== undefined) {
      throw new BackupError('missing', `the restored data has no points of the measurement ${absent}`, {
        hint: `check its name, or choose an earlier --at: hyperbyte backup list --repo ${this.#options.store.location} --changes`,
      })
    }
    const narrowed: Database[] = []
    for (const database of databases) narrowed.push(await this.#target.partFor(database, slices))
    return { databases: narrowed.filter(({ name }) => slices.some(({ database }) => database === name)), slices }
  }

  /**
   * The target's views know no delete, and get no point that is past its policy's duration on arrival. A rollup also disputes a stale
   * bucket. So the set's views compute first.
   */
  async #catchUpViews(): Promise<void> {
    const { views, repairs, catalog } = this.#engine
    const { signal } = this.#options.pace
    const isBehind = ({ database, name, error, hasDeletes, waitingCount }: ViewStatus): boolean => {
      const { views: defined = [], retentionPolicies } = catalog.database(database)!
      const { sourcePolicy, rollup } = defined.find(({ definition }) => definition.name === name)!.definition
      const canExpire = retentionPolicies.some((policy) => policy.name === sourcePolicy && policy.durationNs > 0n)
      const lacksTimes = rollup !== undefined && !rollup.isTimed && catalog.areBucketsTimed
      return error === null && (hasDeletes || lacksTimes || ((canExpire || rollup !== undefined) && waitingCount > 0))
    }
    while (views.list().some(isBehind)) {
      signal.throwIfAborted()
      // A rollup rests until the repair that the restore has stopped is over.
      await repairs.runTurn(signal)
      await views.runTurn(signal)
      // A view that fails or pauses must not keep signals from being handled.
      await setImmediate()
    }
  }

  async #prepare(databases: readonly Database[], slices: readonly Slice[], isResumed: boolean): Promise<void> {
    const options = this.#options
    if (isResumed) await copyUndropped(this.#begun, options)
    const { begun, leftOut } = await prepareTarget(databases, { stage: this.#stage, begun: this.#begun }, options)
    this.#begun = begun
    for (const text of leftOut) this.#leaveOut(text)
    await this.#reopen(slices)
    if (options.ifExists === 'merge')
      await this.#findViews(databases.map(({ name }) => this.#engine.catalog.database(name)!))
  }

  async #reopen(slices: readonly Slice[]): Promise<void> {
    const { target, now } = this.#options
    const begun = this.#begun
    const reopened = [...this.#reopened]
    for (const [database] of begun.reopened ? [] : (begun.keptPolicies ?? []))
      reopened.push(...(await findClosedPolicies(target, database, slices, now())))
    if (reopened.length > 0) this.#begun = await saveBegun(this.#stage, { ...begun, reopened })
    for (const policy of reopened) await reopenPolicy(target, policy)
  }

  get #reopened(): readonly ClosedPolicy[] {
    return this.#begun.reopened ?? []
  }

  /** Either side may have a rollup's policy without its view. */
  async #findViews(databases: readonly Database[]): Promise<void> {
    for (const { name, views = [] } of databases) {
      const staged = views.flatMap(({ definition }) => (definition.rollup ? [definition.targetPolicy] : []))
      const dropped = this.#reopened.flatMap((policy) => (policy.database === name ? policy.rollups : []))
      const own = (await listViews(this.#options.target, name)).map(parseView)
      const rollups = own.filter(({ statement }) => statement.kind === 'create-rollup')
      this.#mergedRollups.set(name, [...staged, ...[...dropped, ...rollups].map((rollup) => rollup.name)])
      this.#targetViews.push(...own)
    }
  }

  #isMergedRollup({ database, retentionPolicy }: Slice): boolean {
    return this.#mergedRollups.get(database)?.includes(retentionPolicy) === true
  }

  /** Writes the slices that are not in `done`, and adds them to it. */
  async #writeSlices(slices: readonly Slice[], done: Map<string, WrittenSlice>): Promise<void> {
    const { pace } = this.#options
    const rowCount = slices.reduce((sum, slice) => sum + slice.rowCount, 0)
    pace.begin('write', rowCount, slices.length, 'rows')
    const write = async (slice: Slice): Promise<void> => {
      const key = keyOf(slice)
      if (done.has(key)) pace.count(slice.rowCount)
      else {
        const written = await this.#writeSlice(slice)
        await appendFile(this.#journal, printJsonLines([written]))
        done.set(key, written)
      }
      pace.endFile()
    }
    // Buckets go first, so that none overwrites what the target's rollup computes from the merged raw points.
    const buckets = slices.filter((slice) => this.#isMergedRollup(slice))
    const points = slices.filter((slice) => !this.#isMergedRollup(slice))
    for (const each of [buckets, points]) await eachAtOnce(each, this.#jobCount, write)
  }

  /**
   * Runs after all slices are written: by then the target has most of them in files, where it counts faster than in
   * memory. Throws `damaged`; the same restore run again then writes the slices that differ once more.
   */
  async #checkSlices(slices: readonly Slice[], done: Map<string, WrittenSlice>): Promise<void> {
    const { pace } = this.#options
    const differences: string[] = []
    pace.begin('verify', slices.length, 0, 'slices')
    await eachAtOnce([...slices.entries()], this.#jobCount, async ([index, slice]) => {
      pace.signal.throwIfAborted()
      const key = keyOf(slice)
      // The target does not say which expired rows it left out, so a slice with some cannot be compared.
      const difference = done.get(key)?.expiredRows === 0 ? await this.#checkSlice(slice, index) : null
      if (difference !== null) {
        differences.push(difference)
        done.delete(key)
      }
      pace.count(1)
    })
    if (differences.length === 0) return
    await writeFile(this.#journal, printJsonLines([...done.values()]))
    const more = differences.length > 1 ? `; ${differences.length - 1} more differ` : ''
    throw new BackupError('damaged', `${differences[0]}${more}`, {
      hint: 'run the same command again: it writes the slices that differ once more',
    })
  }

  async #checkSlice(slice: Slice, index: number): Promise<string | null> {
    const { target, readShare, pace } = this.#options
    const staged = this.#staged
    // Spread evenly: 10 % means every tenth slice, not the first ones.
    const isRead = Math.floor((index + 1) * readShare) > Math.floor(index * readShare)
    if (isRead) return await compareSlice(slice, { staged, target, signal: pace.signal })
    if (!this.#options.isVerified) return null
    const isOfView = this.#targetViews.some(
      ({ name, statement, targetPolicy }) =>
        statement.kind === 'create-view' &&
        statement.database === slice.database &&
        targetPolicy === slice.retentionPolicy &&
        (statement.keepsNames || name === slice.measurement),
    )
    const computedBy = this.#isMergedRollup(slice) ? 'rollup' : isOfView ? 'view' : null
    return await checkSlice(slice, { staged, target, signal: pace.signal, computedBy })
  }

  get #jobCount(): number {
    return Math.min(this.#options.jobCount, 4)
  }

  /** Resolves when the target has stored all rows of the slice. */
  async #writeSlice(slice: Slice): Promise<WrittenSlice> {
    const { target, pace } = this.#options
    const { database, retentionPolicy } = slice
    const { signal } = pace
    // The target would take these rows now, and expire them when the policy has its duration.
    if (slice.maxNs < this.#keptSince(database, retentionPolicy)) {
      let expiredRows = 0
      for await (const { rowCount } of this.#staged.read(slice)) expiredRows += rowCount
      pace.count(slice.rowCount)
      return { key: keyOf(slice), writtenRows: 0, expiredRows }
    }
    const refusals = new RowRefusals(target.name, slice)
    const place = { target, database, retentionPolicy }
    const writer = new ColumnWriter({ ...place, isCompressed: false, isRestore: true, refusals, signal })
    let rowCount = 0
    const write = async (columns: PointColumns): Promise<void> => {
      await pace.limit(byteCountOf(columns))
      await writer.add(columns)
      rowCount += columns.rowCount
      pace.count(columns.rowCount)
    }
    const staged = this.#staged
    let keptBuckets = 0
    if (this.#isMergedRollup(slice)) keptBuckets = await mergeBuckets(slice, { staged, target, signal }, write)
    else for await (const columns of staged.read(slice)) await write(columns)
    await writer.drain()
    const { expiredRows } = refusals
    return { key: keyOf(slice), writtenRows: rowCount - expiredRows, expiredRows, keptBuckets }
  }

  /** For a policy that is infinite only while the restore runs: the oldest time that it will keep. Others refuse expired rows themselves. */
  #keptSince(database: string, policy: string): bigint {
    const reopened = this.#reopened.find((each) => each.database === database && each.name === policy)
    if (reopened !== undefined) return keptSince(reopened.duration, this.#options.now())
    const { rollups = [], time = this.#options.now() } = this.#begun
    if (!rollups.some(isSourceOf(database, policy))) return ALL_TIME.startNs
    const { retentionPolicies } = this.#engine.catalog.database(database)!
    return BigInt(time) - retentionPolicies.find(({ name }) => name === policy)!.durationNs
  }

  #leaveOut(text: string): void {
    this.#leftOut.push(text)
    this.#options.pace.warn(`left out: ${text}`)
  }

  #definitionSteps(
    databases: readonly Database[],
    slices: readonly Slice[],
    done: ReadonlyMap<string, WrittenSlice>,
    isWhole: boolean,
  ): Step[] {
    const { target, ifExists, renames, measurements, pace } = this.#options
    const leaveOut = (text: string) => this.#leaveOut(text)
    let states: readonly ViewStatus[] = []
    const begin = async (): Promise<void> => {
      for (const policy of this.#reopened) (await closePolicy(target, policy)).forEach(leaveOut)
      const expired = slices.filter((slice) => done.get(keyOf(slice))!.expiredRows > 0)
      // Any row of a view may count points of a file that the set lacks.
      const keptRanges = [{ startNs: ALL_TIME.startNs, endNs: this.#options.now() }]
      const views = this.#engine.views.list()
      states = views.map((view) => (isWhole ? this.#withExpiry(view, expired) : { ...view, keptRanges }))
    }
    const definitions = databases.flatMap((database) =>
      definitionSteps(database, {
        ...{ target, leaveOut, begun: this.#begun, isPolicyRenamed: renames.retentionPolicy !== null },
        stateOf: (name) => states.find((state) => state.database === database.name && state.name === name),
        source: ifExists === 'merge' ? (text) => this.#staged.count(database.name, text) : undefined,
        warn: (text) => pace.warn(text),
      }),
    )
    const { tasks = [] } = measurements ? {} : this.#engine.catalog.meta
    const createTasks: Step = {
      describe: () =>
        describeEach(
          'create the task',
          tasks.map(({ definition }) => definition.name),
        ),
      run: async () => {
        await this.#nameLeftOut()
        for (const { subject, reason } of await carryTasks(target, tasks.map(toCarriedTask)))
          leaveOut(`${subject}: ${reason}`)
      },
    }
    // `writeRows` names the reopened policies.
    return [{ describe: () => null, run: begin }, ...definitions, createTasks]
  }

  /** Names the parts of the set that a restore into a server cannot bring. */
  async #nameLeftOut(): Promise<void> {
    const views = this.#engine.views.list()
    for (const { database, name, error } of views.filter(({ heldGroupCount }) => heldGroupCount > 0)) {
      const cause = error === null ? '' : ` (${error})`
      this.#leaveOut(`expired points that view ${name} of ${database} has not computed${cause}; --into restores them`)
    }
    const users = this.#options.measurements ? [] : [...this.#engine.catalog.meta.users.keys()]
    for (const user of await this.#target.missingUsers(users)) {
      this.#leaveOut(`user ${user}: a restore into a running server creates no users; --into restores them`)
    }
    const { tokens = [] } = this.#options.measurements ? {} : this.#engine.catalog.meta
    for (const token of await this.#target.missingTokens(tokens.map(({ name }) => name))) {
      this.#leaveOut(`token ${token}: a restore into a running server creates no tokens; --into restores them`)
    }
  }

  /**
   * Expired rows are left out, so a bucket may have only a part of its points. A rollup would dispute them, unless FROZEN BEFORE names
   * that time. If the restore has merged into a policy of the target, they may be the target's own points, which must be compared.
   */
  #withExpiry(view: ViewStatus, expired: readonly Slice[]): ViewStatus {
    const { views = [], retentionPolicies } = this.#engine.catalog.database(view.database)!
    const { sourcePolicy, rollup } = views.find(({ definition }) => definition.name === view.name)!.definition
    const isHit = expired.some((slice) => slice.database === view.database && slice.retentionPolicy === sourcePolicy)
    const isCreated = this.#begun.rollups?.some(isSourceOf(view.database, sourcePolicy))
    const isMerged = this.#options.ifExists === 'merge' && !isCreated
    if (!isHit || rollup === undefined || view.error !== null || isMerged) return view
    const { durationNs } = retentionPolicies.find(({ name }) => name === sourcePolicy)!
    const expiredNs = earlier(this.#options.now() - durationNs, view.completeNs ?? ALL_TIME.startNs)
    return { ...view, frozenNs: later(view.frozenNs ?? expiredNs, expiredNs) }
  }
}

function describeWriting(unwritten: readonly Slice[]): string {
  if (unwritten.length === 0) return 'check the written rows'
  const rowCount = unwritten.reduce((sum, slice) => sum + slice.rowCount, 0)
  const databases = [...new Set(unwritten.map(({ database }) => database))]
  return `write up to ${formatCount(rowCount)} rows into ${databases.join(', ')}`
}

/** About how many bytes the request for these columns has. */
function byteCountOf({ rowCount, fields }: PointColumns): number {
  let byteCount = 8 * rowCount
  for (const field of fields) {
    if (field.type === 'string') for (let row = 0; row < rowCount; row++) byteCount += field.values[row].length
    byteCount += (field.type === 'boolean' ? 1 : 8) * rowCount
  }
  return byteCount
}
