/**
 * Restores a set by writing its rows into a server that is running, or into a directory that has other data. The
 * restore first builds the set as a directory of its own, which applies the WAL, deletes and new names. Then it writes
 * the rows slice by slice (staged-rows.ts). Writing a slice twice changes nothing, and a note of each finished slice
 * lets a restore that was cut off go on.
 *
 *   STAGE/data     the directory, whole when there is an `outcome`     STAGE/written   a line for each finished slice
 *   STAGE/begun    exists once the target has room; says what was dropped, and where its copy is
 */

import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { appendFile, readFile, rm, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { setImmediate } from 'node:timers/promises'
import type { Target } from '../../client/target.js'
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
import { BackupError } from '../backup/backup-error.js'
import { ColumnWriter } from '../column-writer.js'
import { openJsonLines, printJsonLines } from '../json-lines.js'
import { carryTasks, toCarriedTask } from '../metadata/carry-tasks.js'
import { checkSlice, compareSlice } from './check-slice.js'
import { checkTarget, refuseExisting, type TargetPlan } from './check-target.js'
import { describeLostRollup, type RollupName } from './lost-rollups.js'
import { mergeBuckets } from './merge-buckets.js'
import { type PlannedGrant, printGrant } from './plan-grants.js'
import type { RestorePlan } from './plan-restore.js'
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
const BEGUN = 'begun'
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
        `the restore has dropped ${replaced.join(', ')} in ${options.target.name}, and has not finished the replacement. ` +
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

/** Which databases the restore dropped to make room, and where their copy is; null when it dropped none. */
interface Begun {
  readonly copy: string | null
  readonly replaced: readonly string[]
  /** The privileges on them, as statements. A stage of an earlier version has none. */
  readonly grants?: readonly string[]
  /** The privileges in the backup for which a user of the target had no entry. */
  readonly lackedGrants?: readonly PlannedGrant[]
  /** The rollups whose source policies this restore creates. */
  readonly rollups?: readonly RollupName[]
  /** The policies that the target had, for each database. */
  readonly keptPolicies?: readonly (readonly [database: string, policies: readonly string[]])[]
  /** The policies whose rollups are dropped while the restore writes. */
  readonly reopened?: readonly ClosedPolicy[]
}

async function readBegun(stage: string): Promise<Begun | null> {
  try {
    return JSON.parse(await readFile(path.join(stage, BEGUN), 'utf8')) as Begun
  } catch {
    return null
  }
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
  #reopened: readonly ClosedPolicy[] = []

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
    const begun = await this.#makeRoom(databases, done.size > 0, plan)
    const { copy, replaced, grants = [], lackedGrants = [], rollups = [] } = begun
    const returned = lackedGrants.filter(({ isCertain }) => isCertain).map(printGrant)
    for (const database of databases)
      await this.#target.create(database, this.#options.emptyDatabases?.includes(database.name))
    await this.#target.grant([...grants, ...returned])
    await this.#reopen(begun, slices)
    if (this.#options.ifExists === 'merge')
      await this.#findRollups(databases.map(({ name }) => this.#engine.catalog.database(name)!))
    const skippedSlices = done.size
    await this.#writeSlices(slices, done)
    const { isVerified, readShare } = this.#options
    if (isVerified || readShare > 0) await this.#checkSlices(slices, done)
    const written = [...done.values()]
    const partlyExpired = slices.filter((slice) => {
      const { writtenRows, expiredRows } = done.get(keyOf(slice))!
      return writtenRows > 0 && expiredRows > 0
    })
    const leftOut = await this.#defineTheRest(databases, begun, isWhole, partlyExpired)
    const suggestions = await suggestStatements(this.#target, { databases, lackedGrants, leftOut }, this.#options)
    await this.#keepWithoutRollups(rollups)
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
      grants: returned,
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

  async #keepWithoutRollups(rollups: readonly RollupName[]): Promise<void> {
    for (const rollup of rollups) {
      const { database, name, source } = rollup
      if (this.#options.renames.retentionPolicy === null && (await this.#target.rollupsOf(database)).includes(name))
        continue
      await this.#target.keepForEver(database, source)
      this.#options.pace.warn(describeLostRollup(rollup))
    }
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

  async #reopen(begun: Begun, slices: readonly Slice[]): Promise<void> {
    const { target, now } = this.#options
    const reopened = [...(begun.reopened ?? [])]
    for (const [database] of begun.reopened ? [] : (begun.keptPolicies ?? []))
      reopened.push(...(await findClosedPolicies(target, database, slices, now())))
    if (reopened.length > 0) await replaceFile(path.join(this.#stage, BEGUN), JSON.stringify({ ...begun, reopened }))
    for (const policy of reopened) await reopenPolicy(target, policy)
    this.#reopened = reopened
  }

  /** Either side may have a rollup's policy without its view. */
  async #findRollups(databases: readonly Database[]): Promise<void> {
    for (const { name, views = [] } of databases) {
      const staged = views.flatMap(({ definition }) => (definition.rollup ? [definition.targetPolicy] : []))
      const dropped = this.#reopened.flatMap((policy) => (policy.database === name ? policy.rollups : []))
      this.#mergedRollups.set(name, [
        ...staged,
        ...dropped.map((rollup) => rollup.name),
        ...(await this.#target.rollupsOf(name)),
      ])
    }
  }

  #isMergedRollup({ database, retentionPolicy }: Slice): boolean {
    return this.#mergedRollups.get(database)?.includes(retentionPolicy) === true
  }

  /** Drops databases that the restore replaces, after a copy of them. Throws `conflict` when `ifExists` is `fail`. */
  async #makeRoom(databases: readonly Database[], isAnyDone: boolean, plan?: TargetPlan): Promise<Begun> {
    const { ifExists, safeguard } = this.#options
    const begun = await readBegun(this.#stage)
    // No slice is finished, so the earlier restore may have been cut off between two drops: drop again.
    if (begun !== null && !isAnyDone) await this.#target.drop(begun.replaced)
    if (begun !== null) return begun
    const existing = await this.#target.existing(databases.map(({ name }) => name))
    if (ifExists === 'fail') await refuseExisting(existing, this.#options)
    const copy = existing.length > 0 && ifExists === 'replace' ? await safeguard!(existing) : null
    const replaced = copy === null ? [] : existing
    const rollups: RollupName[] = []
    for (const rollup of plan?.rollups ?? []) {
      const { database, source } = rollup
      const isRestored = databases.some(
        (each) => each.name === database && each.retentionPolicies.some(({ name }) => name === source),
      )
      if (isRestored && (copy !== null || !(await this.#target.policiesOf(database)).includes(source)))
        rollups.push(rollup)
    }
    const lackedGrants = await this.#target.lacked(plan?.grants ?? [])
    const keptPolicies: [string, string[]][] = []
    for (const name of existing) {
      if (copy === null && !this.#options.emptyDatabases?.includes(name))
        keptPolicies.push([name, await this.#target.policiesOf(name)])
    }
    const made = { copy, replaced, grants: await this.#target.grantsOn(replaced), lackedGrants, rollups, keptPolicies }
    await replaceFile(path.join(this.#stage, BEGUN), JSON.stringify(made))
    await this.#target.drop(made.replaced)
    return made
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
    const { target, ifExists, readShare, pace } = this.#options
    const staged = this.#staged
    // Spread evenly: 10 % means every tenth slice, not the first ones.
    const isRead = Math.floor((index + 1) * readShare) > Math.floor(index * readShare)
    if (isRead) return await compareSlice(slice, { staged, target, signal: pace.signal })
    if (!this.#options.isVerified) return null
    const isRollup = this.#isMergedRollup(slice)
    return await checkSlice(slice, { staged, target, signal: pace.signal, isMerged: ifExists === 'merge', isRollup })
  }

  get #jobCount(): number {
    return Math.min(this.#options.jobCount, 4)
  }

  /** Resolves when the target has stored all rows of the slice. */
  async #writeSlice(slice: Slice): Promise<WrittenSlice> {
    const { target, pace } = this.#options
    const { database, retentionPolicy } = slice
    const { signal } = pace
    const reopened = this.#reopened.find((policy) => policy.database === database && policy.name === retentionPolicy)
    // The target would take these rows now, and expire them when the policy has its duration again.
    if (reopened !== undefined && slice.maxNs < keptSince(reopened.duration, this.#options.now())) {
      pace.count(slice.rowCount)
      return { key: keyOf(slice), writtenRows: 0, expiredRows: slice.rowCount }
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

  /** Runs after the rows are written: a subscription made earlier would forward every one of them. */
  async #defineTheRest(
    databases: readonly Database[],
    begun: Begun,
    isWhole: boolean,
    partlyExpired: readonly Slice[],
  ): Promise<string[]> {
    const leftOut: string[] = []
    for (const policy of this.#reopened) leftOut.push(...(await closePolicy(this.#options.target, policy)))
    // Any row of a view may count points of a file that the set lacks.
    const keptRanges = [{ startNs: ALL_TIME.startNs, endNs: this.#options.now() }]
    const views = this.#engine.views
      .list()
      .map((view) => (isWhole ? this.#withExpiry(view, partlyExpired) : { ...view, keptRanges }))
    for (const database of databases) {
      const source =
        this.#options.ifExists === 'merge' ? (text: string) => this.#staged.count(database.name, text) : undefined
      const keptPolicies = begun.keptPolicies?.find(([name]) => name === database.name)?.[1] ?? []
      leftOut.push(...(await this.#target.define(database, views, { source, keptPolicies })))
    }
    for (const { database, name, error } of views.filter(({ heldGroupCount }) => heldGroupCount > 0)) {
      const cause = error === null ? '' : ` (${error})`
      leftOut.push(`expired points that view ${name} of ${database} has not computed${cause}; --into restores them`)
    }
    const users = this.#options.measurements ? [] : [...this.#engine.catalog.meta.users.keys()]
    for (const user of await this.#target.missingUsers(users)) {
      leftOut.push(`user ${user}: a restore into a running server creates no users; --into restores them`)
    }
    const { tokens = [], tasks = [] } = this.#options.measurements ? {} : this.#engine.catalog.meta
    for (const token of await this.#target.missingTokens(tokens.map(({ name }) => name))) {
      leftOut.push(`token ${token}: a restore into a running server creates no tokens; --into restores them`)
    }
    for (const { subject, reason } of await carryTasks(this.#options.target, tasks.map(toCarriedTask)))
      leftOut.push(`${subject}: ${reason}`)
    for (const text of leftOut) this.#options.pace.warn(`left out: ${text}`)
    return leftOut
  }

  /**
   * The target takes an expired point only beside a younger one of its shard group, so it may have any part of a bucket's points. A rollup
   * would dispute them, unless the bucket is frozen. After a merge, they may be the target's own points, which must be compared.
   */
  #withExpiry(view: ViewStatus, partlyExpired: readonly Slice[]): ViewStatus {
    const { views = [], retentionPolicies } = this.#engine.catalog.database(view.database)!
    const { sourcePolicy, rollup } = views.find(({ definition }) => definition.name === view.name)!.definition
    const isHit = partlyExpired.some(
      (slice) => slice.database === view.database && slice.retentionPolicy === sourcePolicy,
    )
    if (!isHit || rollup === undefined || view.error !== null || this.#options.ifExists === 'merge') return view
    const { durationNs } = retentionPolicies.find(({ name }) => name === sourcePolicy)!
    const expiredNs = earlier(this.#options.now() - durationNs, view.completeNs ?? ALL_TIME.startNs)
    return { ...view, frozenNs: later(view.frozenNs ?? expiredNs, expiredNs) }
  }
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
