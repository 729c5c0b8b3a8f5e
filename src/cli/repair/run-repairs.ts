/** Runs a text that may have repairs: preview, question, statement with progress. When the client leaves early, it says what goes on. */

import { setTimeout as sleep } from 'node:timers/promises'
import { ClientError } from '../../client/client-error.ts'
import { mergeAnswers } from '../../client/codec/merge-answers.ts'
import { isNotConnected } from '../../client/connection-failure.ts'
import type { QueryAnswer } from '../../client/query-answer.ts'
import { rowsOf, runStatement } from '../../client/run-statement.ts'
import type { QueryCall, QueryTarget } from '../../client/target.ts'
import { printStatement } from '../../engine/index.ts'
import { ProgressReporter, type ProgressStream } from '../progress/progress-reporter.ts'
import { statementsOf } from '../query/statements-of.ts'
import type { RepairConsole } from './repair-console.ts'
import { showPreviews } from './show-previews.ts'

const POLL_MS = 500
/** After Ctrl-C the user waits for this question. */
const LAST_POLL_MS_MAX = 2000

interface RunningRepair {
  readonly id: number
  readonly pointCount: number
  /** Why it waits; '' while it works. */
  readonly error: string
}

/** A REPAIR is known by its database. An undo names none, and is known by its statement. */
interface WatchedJobs {
  readonly databases: readonly string[]
  readonly undos: readonly string[]
}

export async function* runRepairs(
  target: QueryTarget,
  given: QueryCall,
  console: RepairConsole,
): AsyncGenerator<QueryAnswer> {
  const statements = statementsOf(given)
  const call = { ...given, isUntimed: statements.some(({ kind }) => kind.endsWith('repair')) }
  const repairs = statements.filter((each) => each.kind === 'repair').filter(({ isPreview }) => !isPreview)
  const undos = statements.filter(({ kind }) => kind === 'undo-repair').map((each) => printStatement(each))
  if (repairs.length + undos.length === 0) return yield* target.query(call)
  const expectedCount = await showPreviews(target, call, statements, console)
  const question = statements.length === 1 ? 'run this repair' : `run these ${statements.length} statements`
  if (repairs.length > 0) await console.confirm?.(question)
  const databases = repairs.map(({ source }) => source.database || call.database)
  const watch = new RepairWatch(target, { databases, undos })
  yield await console.interruptible(async (signal) => {
    try {
      const pending = mergeAnswers(target.query({ ...call, signal }))
      const answer = await (console.screen === null ? pending : watch.showUntil(pending, console.screen, expectedCount))
      // A directory reports an abort as the error of the statement.
      signal.throwIfAborted()
      return answer
    } catch (error) {
      if (signal.aborted) console.warn(await watch.describeRest())
      throw isCutOff(error) ? withWarning(error) : error
    }
  })
}

/** The server may have the statement, and the client has no result. 502 and 504 come from a load balancer. */
function isCutOff(error: unknown): error is ClientError {
  if (!(error instanceof ClientError)) return false
  if (error.status !== null) return error.status === 502 || error.status === 504
  return error.kind === 'unreachable' && !isNotConnected(error.cause)
}

function withWarning({ kind, message, host, cause }: ClientError): ClientError {
  const hint = 'the repair may still be running, even after a restart; check SHOW REPAIRS before you send it again'
  return new ClientError(kind, message, { hint, cause, ...(host !== null && { host }) })
}

/**
 * Follows the job of a REPAIR or an UNDO REPAIR that has not answered yet, by SHOW REPAIRS. Only the answer has the job's id. But a database has at most
 * one running repair, and a second one is refused at once.
 */
class RepairWatch {
  readonly #target: QueryTarget
  readonly #jobs: WatchedJobs

  constructor(target: QueryTarget, jobs: WatchedJobs) {
    this.#target = target
    this.#jobs = jobs
  }

  /** Shows a bar until `answer` settles, and each new reason why the job waits. */
  async showUntil<T>(answer: Promise<T>, stream: ProgressStream, total: number | null): Promise<T> {
    const reporter = new ProgressReporter({ mode: 'bar', stream, nowMs: () => performance.now() })
    const ending = new AbortController()
    const polling = this.#poll(reporter, total, ending.signal)
    try {
      return await answer
    } finally {
      ending.abort()
      await polling
      reporter.finish()
    }
  }

  /** Says what remains of the statement after the client has left it. */
  async describeRest(): Promise<string> {
    const running = await this.#find(AbortSignal.timeout(LAST_POLL_MS_MAX))
    if (running === null)
      return 'a repair that has begun keeps running; SHOW REPAIRS lists it, and STOP REPAIR ID stops it'
    const fate = this.#target.kind === 'server' ? 'goes on' : 'resumes when a server opens this directory'
    const stop = `STOP REPAIR ${running.id} stops it after its current time range`
    return `repair ${running.id} ${fate}; SHOW REPAIRS shows its progress\n${stop}`
  }

  async #poll(reporter: ProgressReporter, total: number | null, signal: AbortSignal): Promise<void> {
    let lastError = ''
    // The server checks all points before the job begins.
    reporter.update({ phase: 'check', done: 0, total, unit: 'points', details: [] })
    while (await sleep(POLL_MS, true, { signal }).catch(() => false)) {
      const running = await this.#find(signal)
      if (running === null) continue
      const { id, pointCount, error } = running
      if (error !== '' && error !== lastError) reporter.warn(`repair ${id} waits: ${error}`)
      lastError = error
      reporter.update({ phase: `repair ${id}`, done: pointCount, total, unit: 'points', details: [] })
    }
  }

  /** Null also when the server does not tell. The statement's own request reports the server's problems. */
  async #find(signal: AbortSignal): Promise<RunningRepair | null> {
    const series = await runStatement(this.#target, 'SHOW REPAIRS', { signal }).catch(() => [])
    const { databases, undos } = this.#jobs
    const row = rowsOf(series).find(
      ({ state, database, statement }) =>
        state === 'running' && (databases.includes(String(database)) || undos.includes(String(statement))),
    )
    if (row === undefined) return null
    return { id: Number(row['id']), pointCount: Number(row['points']), error: String(row['last_error'] ?? '') }
  }
}
