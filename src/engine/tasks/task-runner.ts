/**
 * Runs tasks when they are due. As for continuous queries, the leader runs them, and the nodes agree on the last run. The position moves
 * only after a run, so a crash repeats it. `now()` is the scheduled time, so the repetition writes the same points.
 */

import { HyperbyteError } from '../domain/errors.js'
import { earlier } from '../domain/time-range.js'
import { eachAtOnce } from '../domain/work/each-at-once.js'
import { formatTime } from '../influxql/print-expr.js'
import {
  TASKS_LEVEL,
  type Task,
  type TaskCommand,
  type TaskDefinition,
  type TaskOwner,
  type TaskPosition,
  type TaskRun,
} from '../metadata/tasks.js'
import type { Catalog, QueryLimits } from '../query/catalog.js'
import type { FluxAuthorizer, FluxEngine, FluxRequest } from '../requests/flux-request.js'
import type { Metadata } from '../state/engine-metadata.js'
import { keptGroupsSince } from '../state/views/view-bounds.js'
import { ERROR_CHARACTERS_MAX, PASSING_ERRORS, RETRY_MS } from '../upkeep/continuous-queries.js'
import type { DueRuns } from './plan-runs.js'

const TASKS_AT_A_TIME = 4
/** A task that catches up then lets the others run. */
const TURN_MS = 2000
const TIMEOUT_MS = 15 * 60_000
/** A run that begins later than this is late. */
const DELAY_NS_MAX = 60_000_000_000n

export interface TaskParts {
  readonly state: Metadata
  readonly catalog: Catalog
  readonly flux: FluxEngine
  readonly apply: (command: TaskCommand) => Promise<void>
}

/** What the program decides about a run. */
export interface TaskContext {
  readonly signal: AbortSignal
  /** A task has its own timeout, and does not count against `max-concurrent-queries`. */
  readonly limits: QueryLimits
  /** Throws `forbidden` when the owner is gone. */
  authorizerOf(owner: TaskOwner): FluxAuthorizer | null
}

export class TaskRunner {
  readonly #parts: TaskParts
  readonly #state: Metadata
  readonly #retryAtMs = new WeakMap<TaskDefinition, number>()

  constructor(parts: TaskParts) {
    this.#parts = parts
    this.#state = parts.state
  }

  get nowNs(): bigint {
    return this.#state.options.nowNs()
  }

  newId(): string {
    return Buffer.from(this.#state.options.randomBytes(8)).toString('hex')
  }

  /** Throws `invalid` and `unsupported`. */
  async define(flux: string): Promise<Pick<TaskDefinition, 'flux' | 'name' | 'schedule'>> {
    if (!this.#state.hasLevel(TASKS_LEVEL))
      throw new HyperbyteError(
        'unsupported',
        'tasks need a newer version on all nodes of the cluster; finish the upgrade first',
      )
    return (await import('./read-definition.js')).readDefinition(flux, this.nowNs)
  }

  async runDue(context: TaskContext): Promise<void> {
    const { meta, options, trustedClock } = this.#state
    if (meta.tasks === undefined || options.agreement?.isLeader === false) return
    const { planRuns } = await import('./plan-runs.js')
    await eachAtOnce(meta.tasks, TASKS_AT_A_TIME, async ({ id, definition, progress }) => {
      if (!definition.isActive || options.monotonicMs() < (this.#retryAtMs.get(definition) ?? 0)) return
      const { nowNs } = this
      const trustedNs = progress.completedNs > nowNs ? trustedClock.trustedBefore(progress.completedNs) : null
      await this.#takeTurn(id, planRuns(definition.schedule, progress, nowNs, trustedNs), context).catch((error) => {
        this.#retryAtMs.set(definition, options.monotonicMs() + RETRY_MS)
        if (!context.signal.aborted) options.log.warn('a task waits', { task: definition.name, error: String(error) })
      })
    })
  }

  /** Runs a task on demand, also an inactive one. That leaves its schedule alone. */
  async runNow(task: Task, scheduledNs: bigint, context: TaskContext): Promise<TaskRun> {
    const { run } = await this.#run(task, scheduledNs, context)
    await this.#record(task, run, null)
    return run
  }

  /** Throws when a run has to be repeated. */
  async #takeTurn(id: string, { fromNs, times, passedOver }: DueRuns, context: TaskContext): Promise<void> {
    const { agreement, monotonicMs } = this.#state.options
    const endMs = monotonicMs() + TURN_MS
    for (const [index, timeNs] of times.entries()) {
      const task = this.#state.meta.tasks?.find((each) => each.id === id)
      if (!task?.definition.isActive || agreement?.isLeader === false || (index > 0 && monotonicMs() > endMs)) return
      // A run without rows would succeed also on a leader with a wrong clock.
      agreement?.checkWrite()
      const { run, isRepeated } = await this.#run(task, timeNs, context)
      context.signal.throwIfAborted()
      const { progress } = task
      const position = {
        completedNs: timeNs,
        catchUpFromNs: times.length > 1 && !progress.isCatchingUp ? fromNs : progress.catchUpFromNs,
        isCatchingUp: index < times.length - 1,
        lastSuccessNs: run.error === null ? timeNs : progress.lastSuccessNs,
      }
      await this.#record(task, run, isRepeated ? null : position)
      if (isRepeated) throw new Error(run.error!)
      if (index > 0 || passedOver === undefined) continue
      const { firstNs, lastNs } = passedOver
      const error = `the task has missed more runs than it catches up on, and skips those up to ${formatTime(lastNs)}`
      await this.#record(
        task,
        { ...run, id: this.newId(), scheduledNs: firstNs, error },
        { ...position, completedNs: lastNs },
      )
    }
  }

  /** As in InfluxDB, a failed run is not repeated, unless the server or the cluster could not take it. */
  async #run({ definition, progress }: Task, scheduledNs: bigint, { signal, limits, authorizerOf }: TaskContext) {
    const { flux: text, owner, schedule } = definition
    const { lastSuccessNs } = progress
    const startedNs = this.nowNs
    const dueNs = scheduledNs + schedule.offsetNs
    let failure: Error | null = null
    try {
      const request: FluxRequest = {
        text,
        nowNs: startedNs,
        scriptNowNs: scheduledNs,
        limits: { ...limits, timeoutMs: TIMEOUT_MS, maxConcurrentQueries: 0, isIntoExempt: false },
        authorizer: owner && authorizerOf(owner),
        user: owner?.name ?? '',
        signal,
        ...(lastSuccessNs !== null && lastSuccessNs < scheduledNs && { lastSuccessNs }),
        ...(startedNs - dueNs > DELAY_NS_MAX && { checkRead: this.#guardOf(dueNs) }),
      }
      for await (const _ of this.#parts.flux.run(request));
    } catch (error) {
      failure = error as Error
    }
    const error = failure?.message.slice(0, ERROR_CHARACTERS_MAX) ?? null
    return {
      run: { id: this.newId(), scheduledNs, startedNs, finishedNs: this.nowNs, error },
      isRepeated: failure instanceof HyperbyteError && PASSING_ERRORS.has(failure.code),
    }
  }

  /** A late run must find all points that a punctual one would have found. Otherwise it would replace results by partial ones. */
  #guardOf(dueNs: bigint): NonNullable<FluxRequest['checkRead']> {
    return ({ database, retentionPolicy, range }) => {
      const state = this.#state
      const policy = state.policy(database, retentionPolicy)
      // A rollup answers for expired points, or refuses.
      if (!policy?.durationNs || this.#parts.catalog.rollupsOf(database, retentionPolicy).length > 0) return
      const agedNs = earlier(this.nowNs, state.trustedClock.nowNs(policy.durationNs))
      const [thenNs, keptNs] = [dueNs, agedNs].map((timeNs) => keptGroupsSince(state, database, policy, timeNs))
      if (keptNs <= thenNs || keptNs <= range.startNs) return
      throw new HyperbyteError(
        'invalid',
        `the run is late, and the points of ${database}/${retentionPolicy} before ${formatTime(keptNs)} may have expired`,
      )
    }
  }

  async #record({ id, definition, progress }: Task, run: TaskRun, position: TaskPosition | null): Promise<void> {
    if (run.error !== null && run.error !== progress.runs[0]?.error)
      this.#state.options.log.warn('task failed', {
        task: definition.name,
        scheduled: formatTime(run.scheduledNs),
        error: run.error,
      })
    await this.#parts.apply({ kind: 'run-task', id, run, position })
  }
}
