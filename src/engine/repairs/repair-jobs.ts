/**
 * Gives the repairs their turns. In a turn the leader runs slices of all repairs in rotation, and drops the copies that are due. The
 * program that opened the engine starts a turn each second, and a statement that waits for its repair starts more.
 *
 * A repair begins in `define-repair.ts` and `preview.ts`. A slice passes `run-slice.ts`, `follow-slices.ts` on each node,
 * `copy-slice.ts` and `actions.ts`. Rollups add `plan-stages.ts` and `bucket-actions.ts`. The undo is in `define-undo.ts`,
 * `undo-slice.ts`, `revert-rows.ts` and `save-buckets.ts`.
 */

import { existsSync } from 'node:fs'
import { HyperbyteError } from '../domain/errors.ts'
import { Cancellation, type CancellationSignal } from '../domain/work/cancellation.ts'
import { COPIES_DATABASE, copyPolicyOf, isRunning, type Repair, repairIdOf } from '../metadata/repair.ts'
import { findRepair, hasCopies, repairsOf, runningUndoOf } from '../metadata/repair-changes.ts'
import { raftDirectoryOf } from '../ports/consensus.ts'
import { Pace, throwIfCancelled } from '../query/pace.ts'
import { errorText } from '../views/compute-runs.ts'
import { SliceFollower } from './follow-slices.ts'
import { PieceLength } from './read-pieces.ts'
import type { RepairDependencies } from './repair-parts.ts'
import { type RepairStatus, statusOf } from './repair-status.ts'
import { type SliceAttempt, SliceRun } from './run-slice.ts'
import { saveBuckets } from './save-buckets.ts'

const TURN_MS = 1000
const POLL_MS = 100
const COPY_KEPT_NS = 7n * 86_400n * 1_000_000_000n
const RETRY_MS_MIN = 1000
const RETRY_MS_MAX = 30_000
/** A lock waits for running queries, and longer after each failure. Meanwhile writes wait too, and they give up after ten seconds. */
const PATIENCE_MS_MIN = 2000
const PATIENCE_MS_MAX = 8000
/** When clients write this share of the rows that a slice reads, the slice is followed by a rest of twice its length. */
const BUSY_SHARE = 0.05
const REST_FACTOR = 2
const REST_MS_MAX = 10_000

/** What the leader remembers of a repair between slices. */
class Attempts {
  failureCount = 0
  /** The repair as its last attempt has left it. A change by somebody else ends the rest. */
  seenStop: string | null = null
  dueMs = 0
  unitKey = ''
  length = new PieceLength()
}

export class RepairJobs {
  readonly #deps: RepairDependencies
  readonly #follower: SliceFollower
  readonly #attempts = new Map<number, Attempts>()
  readonly #watchers = new Set<() => void>()
  #turn: { readonly cancellation: Cancellation; readonly done: Promise<boolean> } | null = null
  #runCount = 0
  readonly #stopping = new Cancellation()

  constructor(deps: RepairDependencies) {
    this.#deps = deps
    this.#follower = new SliceFollower(deps)
  }

  /** In order of creation. */
  list(): RepairStatus[] {
    return repairsOf(this.#deps.state.meta).map(statusOf)
  }

  /** Call it without a pause after each change of the metadata. */
  look(): void {
    this.#follower.look()
    for (const tell of this.#watchers) tell()
  }

  /** A single node finishes the slice that a crash has left, so that commands without a server see whole slices too. */
  async start(): Promise<void> {
    const { state } = this.#deps
    const open = repairsOf(state.meta).filter(({ slice }) => slice !== null)
    if (state.options.consensus !== undefined) {
      this.#follower.closeUnreceived()
      return this.look()
    }
    if (open.some(({ slice }) => slice!.copy !== null) && existsSync(raftDirectoryOf(state.options.dataDir))) {
      const text = `repair ${open[0].id} is in the middle of a slice; start this node in its cluster, which finishes it`
      throw new HyperbyteError('conflict', text)
    }
    if (existsSync(raftDirectoryOf(state.options.dataDir))) return
    this.look()
    for (const repair of open) {
      if (repair.slice!.copy !== null) await this.#attempt(repair, new Cancellation())
      else await this.#fail(repair.id, repair.failure)
    }
  }

  async stop(): Promise<void> {
    this.#stopping.abort(shuttingDown())
    this.#turn?.cancellation.abort(shuttingDown())
    await this.#turn?.done
  }

  /** See `JobRunner`. A call during a turn joins it. */
  async runRound(signal?: AbortSignal): Promise<boolean> {
    if (this.#stopping.aborted) return false
    if (this.#turn === null) {
      const cancellation = new Cancellation()
      const done = this.#runSlices(cancellation).finally(() => {
        this.#turn = null
      })
      this.#turn = { cancellation, done }
    }
    const { cancellation, done } = this.#turn
    const abort = (): void => cancellation.abort(shuttingDown())
    signal?.addEventListener('abort', abort)
    return await done.finally(() => signal?.removeEventListener('abort', abort))
  }

  /** Starts turns until the repair passes the test. Returns it then; undefined when it is no longer listed. */
  async waitFor(
    id: number,
    isOver: (repair: Repair) => boolean,
    signal: CancellationSignal,
  ): Promise<Repair | undefined> {
    const current = (): Repair | undefined => findRepair(this.#deps.state.meta, id)
    let last = current()
    const isDone = (): boolean => {
      last = current() ?? last
      return current() === undefined || isOver(current()!)
    }
    while (!isDone()) {
      throwIfCancelled(signal)
      if (this.#stopping.aborted) throw shuttingDown()
      if (this.#turn === null) void this.runRound()
      await this.#until(isDone, POLL_MS)
    }
    return last
  }

  /** Any node may do this. The repair is no longer listed once its copy is gone. */
  async dropCopy(repair: Repair): Promise<void> {
    const { state, rows } = this.#deps
    const all = repairsOf(state.meta)
    if (!all.some(({ id }) => id === repair.id)) return
    if (all.length === 1) return await rows.writer.applyMeta({ kind: 'drop-database', name: COPIES_DATABASE })
    await this.#dropPolicy(copyPolicyOf(repair))
    await this.#dropUnlistedJournals()
  }

  async #dropUnlistedJournals(): Promise<void> {
    const { meta } = this.#deps.state
    for (const { name } of hasCopies(meta, COPIES_DATABASE)
      ? meta.databases.get(COPIES_DATABASE)!.retentionPolicies
      : []) {
      const id = repairIdOf(name)
      if (name !== copyPolicyOf({ id }) && findRepair(meta, id) === undefined) await this.#dropPolicy(name)
    }
  }

  #dropPolicy(name: string): Promise<void> {
    return this.#deps.rows.writer.applyMeta({ kind: 'drop-retention-policy', database: COPIES_DATABASE, name })
  }

  /** Retention calls this before it looks for expired shard groups. Never rejects. See save-buckets.ts. */
  async saveBuckets(): Promise<void> {
    const { state } = this.#deps
    if (state.options.consensus?.isLeader === false || state.isReadOnly || repairsOf(state.meta).length === 0) return
    await state.holds.queries
      .during(() => saveBuckets(this.#deps, this.#paceOf(this.#stopping)))
      .catch((error) => this.#stopping.aborted || state.logFault('save the buckets for undoing a repair', error))
  }

  #paceOf(signal: Cancellation): Pace {
    const progress = { readRowCount: 0, answeredRowCount: 0, heldBytes: 0 }
    return new Pace({ signal, pointCountMax: 0, progress, resources: this.#deps.resources })
  }

  /** Never rejects. */
  async #runSlices(signal: Cancellation): Promise<boolean> {
    const { state } = this.#deps
    const { consensus, monotonicMs } = state.options
    const startMs = monotonicMs()
    this.#follower.look()
    for (const id of this.#attempts.keys()) if (findRepair(state.meta, id) === undefined) this.#attempts.delete(id)
    // A crash may have left some. After a failure, the next turn tries again.
    if (consensus?.isLeader !== false) await this.#dropUnlistedJournals().catch(() => {})
    while (!signal.aborted && repairsOf(state.meta).length > 0 && consensus?.isLeader !== false) {
      const due = repairsOf(state.meta).filter((repair) => this.#isDue(repair))
      if (due.length === 0) break
      if (monotonicMs() >= startMs + TURN_MS) return true
      await this.#attempt(due.sort((a, b) => this.#attemptsOf(a).dueMs - this.#attemptsOf(b).dueMs)[0], signal)
    }
    return false
  }

  #isDue(repair: Repair): boolean {
    const { options, trustedClock } = this.#deps.state
    const { dueMs, seenStop } = this.#attemptsOf(repair)
    if (runningUndoOf(this.#deps.state.meta, repair.id) !== undefined) return false
    const hasWork =
      repair.endedNs === null ||
      repair.isDropped ||
      repair.isAutomatic ||
      trustedClock.hasPassed(repair.endedNs, COPY_KEPT_NS)
    return hasWork && (options.monotonicMs() >= dueMs || repair.stop !== seenStop)
  }

  async #attempt(repair: Repair, signal: Cancellation): Promise<void> {
    const { state, writtenCount } = this.#deps
    const { monotonicMs, log } = state.options
    const attempts = this.#attemptsOf(repair)
    const [startMs, countBefore] = [monotonicMs(), writtenCount()]
    attempts.seenStop = repair.stop
    try {
      const run =
        isRunning(repair) && !(repair.isDropped && repair.slice === null)
          ? new SliceRun(this.#deps, repair, this.#begin(attempts, signal))
          : null
      await (run === null ? this.#dropDueCopy(repair) : run.run())
      const isBusy = writtenCount() - countBefore > BUSY_SHARE * (run?.rowCount || Number.POSITIVE_INFINITY)
      attempts.failureCount = 0
      attempts.dueMs = monotonicMs() + (isBusy ? Math.min(REST_FACTOR * (monotonicMs() - startMs), REST_MS_MAX) : 0)
      const after = findRepair(state.meta, repair.id)
      if (isRunning(repair) && after !== undefined && !isRunning(after)) {
        log.info('repair is done', { id: repair.id, database: repair.database, points: after.pointCount })
      }
    } catch (error) {
      const now = findRepair(state.meta, repair.id)
      const retryMs = now?.slice?.copy
        ? RETRY_MS_MIN
        : Math.min(RETRY_MS_MIN * 2 ** attempts.failureCount, RETRY_MS_MAX)
      attempts.failureCount++
      attempts.dueMs = monotonicMs() + retryMs
      if (now === undefined || (now.stop !== repair.stop && now.slice === null)) return
      const failure = signal.aborted
        ? now.failure
        : { error: errorText(error), isRefusal: error instanceof HyperbyteError && error.code === 'invalid' }
      if (failure?.error !== now.failure?.error)
        log.warn('repair waits', { id: repair.id, database: repair.database, error: failure?.error })
      await this.#fail(repair.id, failure)
    }
  }

  /** A wrong clock must not take a copy early. */
  async #dropDueCopy(repair: Repair): Promise<void> {
    const { trustedClock } = this.#deps.state
    const isDue =
      repair.isDropped || repair.isAutomatic || (await trustedClock.hasPassedForQuorum(repair.endedNs!, COPY_KEPT_NS))
    if (!isDue)
      throw new HyperbyteError(
        'unavailable',
        'the copy of the original points is kept for now, because the clock may be wrong',
      )
    await this.dropCopy(repair)
  }

  async #fail(id: number, failure: Repair['failure']): Promise<void> {
    const { state, rows } = this.#deps
    const repair = findRepair(state.meta, id)
    if (repair === undefined || !isRunning(repair) || state.options.consensus?.isLeader === false) return
    if (repair.failure?.error === failure?.error && (repair.slice === null || repair.slice.copy !== null)) return
    await rows.writer.applyMeta({ kind: 'advance-repair', id, step: { kind: 'fail', failure } }).catch((error) => {
      // A leader that is cut off cannot record anything. Its successor tries the slice again.
      if (error?.code !== 'unavailable') state.logFault('record why a repair waits', error)
    })
  }

  #begin(attempts: Attempts, signal: Cancellation): SliceAttempt {
    const { state } = this.#deps
    const patienceMs = Math.min(PATIENCE_MS_MIN * 2 ** attempts.failureCount, PATIENCE_MS_MAX)
    return {
      runId: `${state.options.consensus?.node ?? 0}.${state.options.nowNs()}.${++this.#runCount}`,
      pace: this.#paceOf(signal),
      lengthOf: ({ group, name }) => {
        const key = `${group.startNs} ${name}`
        if (attempts.unitKey !== key) Object.assign(attempts, { unitKey: key, length: new PieceLength() })
        return attempts.length
      },
      waitFor: (isDone) => this.#until(isDone, patienceMs, signal),
    }
  }

  /** Resolves when `isDone` is true or throws after a change of the metadata, or when the time is over. */
  #until(isDone: () => boolean, timeoutMs: number, signal?: CancellationSignal): Promise<void> {
    return new Promise((resolve) => {
      const end = (): void => {
        clearTimeout(timer)
        this.#watchers.delete(watch)
        signal?.removeEventListener('abort', end)
        resolve()
      }
      const watch = (): void => {
        try {
          if (isDone()) end()
        } catch {
          end()
        }
      }
      const timer = setTimeout(end, timeoutMs)
      this.#watchers.add(watch)
      signal?.addEventListener('abort', end)
      watch()
    })
  }

  #attemptsOf({ id }: Repair): Attempts {
    return this.#attempts.get(id) ?? this.#attempts.set(id, new Attempts()).get(id)!
  }
}

function shuttingDown(): HyperbyteError {
  return new HyperbyteError('unavailable', 'server is shutting down')
}
