/** Runs REPAIR, EXPLAIN REPAIR, SHOW REPAIRS and DROP REPAIR. */

import { HyperbyteError } from '../domain/errors.js'
import type { RepairStatement, Statement } from '../influxql/ast.js'
import { parseStatement } from '../influxql/parse-query.js'
import { varRefsOf } from '../influxql/walk-expr.js'
import { REPAIRS_LEVEL } from '../metadata/meta-state.js'
import { isRunning, type Repair, type RepairDefinition } from '../metadata/repair.js'
import { checkNewRepair, findRepair, repairsOf } from '../metadata/repair-changes.js'
import type { QueryRequest } from '../query/catalog.js'
import { type Pace, reasonOfEnd } from '../query/pace.js'
import type { SeriesFrame } from '../query/result.js'
import { integerColumn, listFrame, textColumn } from '../query/text-frame.js'
import { defineRepair } from './define-repair.js'
import { type Preview, previewRepair } from './preview.js'
import type { RepairJobs } from './repair-jobs.js'
import type { RepairParts } from './repair-parts.js'
import { RepairPlan } from './repair-plan.js'
import { printReach, statusOf } from './repair-status.js'
import { repairWarnings } from './repair-warnings.js'

export type StatementOfRepairs = Extract<Statement, { kind: 'repair' | 'show-repairs' | 'drop-repair' }>

export interface RepairRequest {
  readonly request: QueryRequest
  readonly pace: Pace
  /** Gets the warnings of the statement. */
  readonly warnings: string[]
}

export class RepairStatements {
  readonly #parts: RepairParts
  readonly #jobs: RepairJobs

  constructor(parts: RepairParts, jobs: RepairJobs) {
    this.#parts = parts
    this.#jobs = jobs
  }

  async *run(statement: StatementOfRepairs, asked: RepairRequest): AsyncGenerator<SeriesFrame> {
    if (statement.kind === 'repair') yield* await this.#repair(statement, asked)
    else if (statement.kind === 'drop-repair') await this.#drop(Number(statement.id), asked.request)
    else yield showRepairs(repairsOf(this.#parts.state.meta).filter((repair) => isAllowed(repair, asked.request)))
  }

  async #repair(statement: RepairStatement, { request, pace, warnings }: RepairRequest): Promise<SeriesFrame[]> {
    const { state, catalog, rows } = this.#parts
    if (rows.refusals !== null) throw new HyperbyteError('unsupported', rows.refusals.repairs)
    if (!state.hasLevel(REPAIRS_LEVEL)) {
      throw new HyperbyteError(
        'unsupported',
        'REPAIR needs a newer version on all nodes of the cluster; finish the upgrade first',
      )
    }
    const { definition, warnings: ofNames, doubt } = defineRepair(statement, catalog, request)
    const plan = new RepairPlan(definition)
    const { lastId = 0 } = state.meta.repairs ?? {}
    if (!statement.isPreview) checkNewRepair(state.meta, plan.database)
    this.#checkNotTwice(plan, definition, 0)
    warnings.push(...ofNames, ...repairWarnings(plan, catalog))
    const context = { state, catalog, plan, pace, pieceSize: state.options.repairPieceSize }
    const preview = await previewRepair(this.#parts, context, request.nowNs)
    if (doubt !== null && preview.pointCount > 0) throw new HyperbyteError('invalid', doubt)
    if (statement.isPreview) return previewFrames(preview)
    if (plan.onConflict === null) preview.conflicts.refuse()
    this.#checkNotTwice(plan, definition, lastId)
    const id = await this.#create(plan, definition, preview.pointCount)
    const { pointCount, conflictCount } = await this.#awaitEnd(id, request)
    return [countsFrame({ id, points: pointCount, conflicts: conflictCount })]
  }

  /** A client that retries after a timeout must not divide twice. Looks at the repairs behind `afterId`. */
  #checkNotTwice(plan: RepairPlan, { text }: RepairDefinition, afterId: number): void {
    if (plan.action.kind !== 'set') return
    const assigned = new Set(plan.action.assignments.map(({ target }) => target.name))
    if (!plan.action.assignments.some(({ value }) => varRefsOf(value).some(({ name }) => assigned.has(name)))) return
    const twin = repairsOf(this.#parts.state.meta).find(
      (each) => each.id > afterId && each.text === text && !each.isDropped,
    )
    if (twin === undefined) return
    const problem = `repair ${twin.id} ${isRunning(twin) ? 'is doing' : 'has done'} this`
    throw new HyperbyteError('conflict', `${problem}; DROP REPAIR ${twin.id} to repeat it, which also drops its copy`)
  }

  async #create(plan: RepairPlan, definition: RepairDefinition, expectedCount: number): Promise<number> {
    const { state, rows } = this.#parts
    const { database, sourcePolicy, action, statement } = plan
    const policy = state.policy(database, sourcePolicy)
    if (policy === undefined)
      throw new HyperbyteError('retention-policy-not-found', `retention policy not found: ${sourcePolicy}`)
    const { name, regex } = statement.source
    const source = { retentionPolicy: sourcePolicy, name, regex }
    const isRenamed = action.kind === 'move' && action.target.name !== ''
    const target = {
      ...source,
      retentionPolicy: plan.targetPolicy,
      ...(isRenamed && { name: plan.targetOf(''), regex: null }),
    }
    const id = (state.meta.repairs?.lastId ?? 0) + 1
    const progress = {
      pointCount: 0,
      conflictCount: 0,
      cursor: null,
      slice: null,
      failure: null,
      stop: null,
      isDropped: false,
      endedNs: null,
    }
    const repair = { id, database, ...definition, tables: [source, target], expectedCount, ...progress }
    const { shardGroupDurationNs, earlierShardDurations = [] } = policy
    await rows.writer.applyMeta({
      kind: 'create-repair',
      repair,
      durations: { shardGroupDurationNs, earlierShardDurations },
    })
    state.options.log.info('repair begins', { id, database, points: expectedCount })
    return id
  }

  async #awaitEnd(id: number, { signal }: QueryRequest): Promise<Repair> {
    const isOver = (repair: Repair): boolean => !isRunning(repair) || repair.failure?.isRefusal === true
    const repair = await this.#jobs.waitFor(id, isOver, signal).catch((error) => {
      const { code, message } = signal.aborted ? reasonOfEnd(signal) : (error as HyperbyteError)
      const failure = findRepair(this.#parts.state.meta, id)?.failure
      const state = failure ? `waits, because ${failure.error}` : 'goes on; SHOW REPAIRS has its progress'
      throw new HyperbyteError(code, `${message}; repair ${id} ${state}`, { cause: error })
    })
    if (repair === undefined || repair.stop !== null) {
      const cause = repair?.stop ?? 'a DROP has ended it'
      throw new HyperbyteError(
        'conflict',
        `repair ${id} is incomplete: ${cause} after ${repair?.pointCount ?? 0} points${printReach(repair)}`,
      )
    }
    if (!isRunning(repair)) return repair
    const text = `repair ${id} has met newer points that it cannot change, and waits after ${repair.pointCount} points`
    throw new HyperbyteError(
      'conflict',
      `${text}: ${repair.failure?.error}. DROP REPAIR ${id} ends it, and drops the copy for undoing it`,
    )
  }

  async #drop(id: number, request: QueryRequest): Promise<void> {
    const { state, rows } = this.#parts
    const repair = findRepair(state.meta, id)
    // A refusal would quote the statement.
    if (repair === undefined || !isAllowed(repair, request))
      throw new HyperbyteError('invalid', `repair not found: ${id}`)
    if (isRunning(repair)) {
      await rows.writer.applyMeta({ kind: 'advance-repair', id, step: { kind: 'drop' } })
      await this.#jobs.waitFor(id, ({ slice }) => slice === null, request.signal)
    }
    await this.#jobs.dropCopy(repair)
  }
}

function isAllowed({ text, database }: Repair, { authorizer }: QueryRequest): boolean {
  try {
    authorizer?.checkStatements([parseStatement(text)], database)
    return true
  } catch (error) {
    if (error instanceof HyperbyteError && error.code === 'forbidden') return false
    throw error
  }
}

function showRepairs(repairs: readonly Repair[]): SeriesFrame {
  const all = repairs.map(statusOf)
  return listFrame('repairs', [
    integerColumn(
      'id',
      all.map(({ id }) => BigInt(id)),
    ),
    textColumn(
      'database',
      all.map(({ database }) => database),
    ),
    textColumn(
      'statement',
      all.map(({ statement }) => statement),
    ),
    textColumn(
      'state',
      all.map(({ state }) => state),
    ),
    integerColumn(
      'points',
      all.map(({ pointCount }) => BigInt(pointCount)),
    ),
    textColumn(
      'last_error',
      all.map(({ error }) => error ?? ''),
    ),
  ])
}

function previewFrames({ pointCount, conflicts, sample }: Preview): SeriesFrame[] {
  const lines = (name: 'before' | 'after') =>
    textColumn(
      name,
      sample.map((each) => each[name]),
    )
  return [
    countsFrame({ points: pointCount, conflicts: conflicts.count }),
    listFrame('sample', [lines('before'), lines('after')]),
  ]
}

function countsFrame(counts: Readonly<Record<string, number>>): SeriesFrame {
  return listFrame(
    'repair',
    Object.entries(counts).map(([name, count]) => integerColumn(name, [BigInt(count)])),
  )
}
