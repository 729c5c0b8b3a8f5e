/**
 * Runs the samples of a shape on both servers, one request at a time, and judges the results. A difference is real only if it
 * remains without the points that still arrive or expire, if ties do not explain it, and if a repetition shows the same row.
 */

import { ClientError } from '../../client/client-error.js'
import { listPolicies, type Policy } from '../../client/list-schema.js'
import { parseDurationMs } from '../../client/text/parse-duration-ms.js'
import { printStatement, type SelectStatement, type Statement, withTime } from '../../engine/index.js'
import type { SourceGuard } from '../backfill/source-guard.js'
import { type RateLimiter, SYSTEM_CLOCK } from '../rate-limiter.js'
import { askServer, type ReplayServer, type Reply, UNPROVEN } from './ask-server.js'
import { compareResults, type Results, type RowDifference } from './compare-results.js'
import { pinTime } from './pin-time.js'
import { planTieCheck } from './plan-tie-check.js'
import { proveReadOnly } from './read-only.js'
import type { Shape } from './shape-index.js'
import { measurementsOf, rewriteStatement } from './statement-tree.js'

/** From the best to the worst. A shape gets the worst verdict of its samples. */
export const VERDICTS = [
  'equal',
  'order',
  'rounding',
  'unsettled',
  'source_refused',
  'unchecked',
  'target_refused',
  'different',
] as const
export type Verdict = (typeof VERDICTS)[number]

interface Judgement {
  readonly verdict: Verdict
  readonly difference?: RowDifference
  readonly reason?: string
}

interface Finding extends Judgement {
  /** The statement as it was sent. */
  readonly text: string
}

type Times = Readonly<Record<'sourceMs' | 'targetMs', number>>

export interface ShapeOutcome extends Finding {
  readonly shape: Shape
  /** The first run of each sample that both servers have answered. */
  readonly times: readonly Times[]
}

export interface ReplayOptions {
  readonly source: ReplayServer
  readonly target: ReplayServer
  /** The time that a point may take to reach both servers. */
  readonly settleMs: number
  readonly guard: SourceGuard
  readonly limiter: RateLimiter | null
  readonly signal: AbortSignal
}

interface Run {
  readonly finding: Finding
  readonly results: Results
  readonly times: Times | null
}

/** The pauses before each repetition, in which a write in flight can reach the other server. */
const PAUSES_MS = [200, 500, 1000]

export class Replayer {
  readonly #options: ReplayOptions
  /** The source's policies, by database. */
  readonly #policies = new Map<string, readonly Policy[]>()

  constructor(options: ReplayOptions) {
    this.#options = options
  }

  async replay(shape: Shape): Promise<ShapeOutcome> {
    const times: Times[] = []
    const findings: Finding[] = []
    for (const text of shape.samples) {
      const logged = proveReadOnly(text)
      if (logged === null) {
        findings.push({ verdict: 'unchecked', reason: UNPROVEN.message, text })
        continue
      }
      await this.#options.guard.pass(this.#options.signal)
      await this.#loadPolicies(logged, shape)
      const nowMs = Date.now()
      const statement = pinTime(shape.isRewritten ? this.#withoutDefaultPolicy(logged) : logged, toNs(nowMs))
      const run = await this.#run(statement, shape)
      if (run.times !== null) times.push(run.times)
      let { finding } = run
      if (finding.verdict === 'different') {
        finding = (await this.#examine(statement, shape, nowMs)) ?? { ...finding, verdict: 'unsettled' }
      }
      findings.push(finding)
      if (finding.verdict === 'different') break
    }
    const [worst] = findings.sort((a, b) => VERDICTS.indexOf(b.verdict) - VERDICTS.indexOf(a.verdict))
    return { shape, times, ...worst }
  }

  /** Looks for the cause of a difference. Returns null if the settled points agree. */
  async #examine(statement: Statement, shape: Shape, nowMs: number): Promise<Finding | null> {
    const settled = statement.kind === 'select' ? this.#settledPart(statement, shape, nowMs) : statement
    let { finding, results } = await this.#run(settled, shape)
    const check = finding.verdict === 'different' && settled.kind === 'select' ? planTieCheck(settled, results) : null
    if (check !== null) {
      const { verdict } = (await this.#run(check, shape)).finding
      if (isAgreement(verdict)) return { ...finding, verdict: 'order' }
      if (verdict === 'unchecked')
        return { ...finding, verdict, reason: 'too many points to rule out an undefined order' }
    }
    for (const pauseMs of PAUSES_MS) {
      if (finding.verdict !== 'different') break
      await SYSTEM_CLOCK.sleep(pauseMs, this.#options.signal)
      const before = finding
      finding = (await this.#run(settled, shape)).finding
      if (JSON.stringify(finding) === JSON.stringify(before)) return finding
    }
    if (isAgreement(finding.verdict)) return null
    return { reason: 'the results differ, and keep changing', ...finding, verdict: 'unchecked' }
  }

  async #run(statement: Statement, { database, retentionPolicy }: Shape): Promise<Run> {
    const { guard, limiter, signal } = this.#options
    const query = { text: printStatement(statement), database, retentionPolicy }
    await guard.pass(signal)
    const source = await askServer(this.#options.source, query, signal)
    const target = await askServer(this.#options.target, query, signal)
    await limiter?.take(Math.max(1, source.valueCount), signal)
    const results = { source: source.series, target: target.series }
    const failure = judgeFailures({ source, target })
    return {
      finding: { text: query.text, ...(failure ?? compareResults(statement, results)) },
      results,
      times: failure === null ? { sourceMs: source.elapsedMs, targetMs: target.elapsedMs } : null,
    }
  }

  async #loadPolicies(statement: Statement, shape: Shape): Promise<void> {
    for (const database of measurementsOf(statement).map((each) => each.database || shape.database)) {
      if (this.#policies.has(database)) continue
      const policies = await listPolicies(this.#options.source.client, database).catch((error) => {
        // The statement itself will show that the database is missing or forbidden.
        if (error instanceof ClientError && error.kind !== 'unreachable') return []
        throw error
      })
      this.#policies.set(database, policies)
    }
  }

  #policyOf(database: string, name: string): Policy | undefined {
    return this.#policies.get(database)?.find((policy) => (name === '' ? policy.isDefault : policy.name === name))
  }

  /** An `Executing query` line names the default policy, which would hide that the target has another default. */
  #withoutDefaultPolicy(statement: Statement): Statement {
    return rewriteStatement(statement, {
      measurement: (each) =>
        this.#policyOf(each.database, each.retentionPolicy)?.isDefault ? { ...each, retentionPolicy: '' } : each,
    })
  }

  /** Leaves out recent points, and the points that either server may have expired. */
  #settledPart(select: SelectStatement, shape: Shape, nowMs: number): SelectStatement {
    const { settleMs } = this.#options
    const durationsMs = measurementsOf(select).map(({ database, retentionPolicy }) => {
      const policy = this.#policyOf(database || shape.database, retentionPolicy || shape.retentionPolicy)
      return parseDurationMs(policy?.duration ?? '0s') || Number.POSITIVE_INFINITY
    })
    const startMs = nowMs - Math.min(...durationsMs) + settleMs
    const bounds = { startNs: Number.isFinite(startMs) ? toNs(startMs) : null, endNs: toNs(nowMs - settleMs) }
    return { ...select, condition: withTime(select.condition, bounds) }
  }
}

function judgeFailures({ source, target }: Record<'source' | 'target', Reply>): Judgement | null {
  if (source.failure !== null) {
    const { kind, message } = source.failure
    return { verdict: kind === 'refused' ? 'source_refused' : 'unchecked', reason: `source: ${message}` }
  }
  if (target.failure === null) return null
  const { kind, message } = target.failure
  return { verdict: kind === 'too-large' ? 'unchecked' : 'target_refused', reason: `target: ${message}` }
}

export function isAgreement(verdict: Verdict): boolean {
  return verdict === 'equal' || verdict === 'order' || verdict === 'rounding'
}

function toNs(ms: number): bigint {
  return BigInt(Math.round(ms)) * 1_000_000n
}
