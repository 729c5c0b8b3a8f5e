/**
 * The course of a move: copy, follow and cut over. The target gets the metadata once and whole, after the source has stopped
 * changing and all points have compared equal. It takes no change of a client before that metadata has been read back. The state directory
 * has each stage before its step is sent, so the command may be killed at any moment.
 */

import { addAbortListener, once } from 'node:events'
import { isDeepStrictEqual } from 'node:util'
import { ClientError } from '../../client/client-error.ts'
import type { HttpClient } from '../../client/http-client.ts'
import { formatSeconds } from '../../client/text/format-number.ts'
import { isRefused, retryConflict } from '../retry.ts'
import { MoveCatchUp, type MoveContext } from './catch-up.ts'
import type { Reports } from './check-move.ts'
import { readDocument, takeStep, withEitherLogin } from './move-server.ts'

export interface MoveRun extends MoveContext {
  /** As they were at the start of this run. */
  readonly reports: Reports
  /** Reaches the target with the source's login, which is the only one there once the metadata is installed. */
  readonly heir: HttpClient
  /** The lease of the source's pause, which lasts until the commit. Null: no cut-over. */
  readonly pauseMsMax: number | null
}

/** The steps that end a pause must also go on after Ctrl-C. */
const NEVER = new AbortController().signal
const ATTEMPT_COUNT_MAX = 3
/** Rounds get shorter as long as the copy is faster than the writers. */
const STALLED_COUNT_MAX = 5
/** Without a cut-over, a round of this length counts as up to date. */
const CURRENT_MS = 5000

/** Returns for how long the writers were paused in this run, or null if they were not. */
export async function runMove(run: MoveRun): Promise<number | null> {
  const { record, pauseMsMax } = run
  let pauseStartMs: number | null = null
  run.target.beginMaintenance()
  // Before the commit, Ctrl-C does not wait for a target that may be silent. After it, the move goes on to its end.
  using _ = addAbortListener(run.signal, () => record.facts.stage === 'copying' && run.target.abandon())
  if (record.facts.stage === 'copying') {
    await prepare(run)
    const catchUp = new MoveCatchUp(run)
    if (pauseMsMax === null) return await follow(run, catchUp, CURRENT_MS).then(() => null)
    pauseStartMs = await closeSource(run, catchUp, pauseMsMax)
  }
  if (record.facts.stage === 'installing') await install(run)
  if (record.facts.stage === 'opening') {
    await release(run, 'heir')
    await takeStep(run.source, { kind: 'retire', id: record.facts.id, peer: run.target.name }, NEVER)
  }
  record.save({ stage: 'done' })
  return pauseStartMs === null ? null : performance.now() - pauseStartMs
}

async function prepare(run: MoveRun): Promise<void> {
  const { source, target, record, reports, signal } = run
  // A killed run may have left the writers waiting.
  await release(run, 'source')
  // A target without the mark has none of the points, whatever an earlier run has proved.
  record.save(reports.target.mark === null ? { groups: new Set() } : {})
  await takeStep(target, { kind: 'begin', id: record.facts.id, peer: source.name }, signal)
}

/** Runs rounds until one is short enough, or they stop getting shorter. Returns the length of the last one. */
async function follow({ signal }: MoveRun, catchUp: MoveCatchUp, wantedMs: number): Promise<number> {
  for (let [bestMs, stalledCount] = [Infinity, 0]; ;) {
    const startMs = performance.now()
    const outcome = await catchUp.runRound(signal)
    const roundMs = performance.now() - startMs
    if (outcome === 'partial') continue
    stalledCount = roundMs < 0.9 * bestMs ? 0 : stalledCount + 1
    bestMs = Math.min(bestMs, roundMs)
    if (outcome === 'idle' || roundMs <= wantedMs || stalledCount >= STALLED_COUNT_MAX) return roundMs
  }
}

/** Pauses the source, proves the rest, and commits. Returns when the pause began. After a failure, the source accepts changes again. */
async function closeSource(run: MoveRun, catchUp: MoveCatchUp, pauseMsMax: number): Promise<number> {
  const { source, target, record, progress } = run
  const step = { id: record.facts.id, peer: target.name }
  for (let attempt = 1; ; attempt++) {
    const roundMs = await follow(run, catchUp, pauseMsMax / 4)
    if (roundMs > pauseMsMax) throw tooSlow(`copying the latest changes takes ${formatSeconds(roundMs / 1000)}`)
    const [obstacle] = (await readDocument(source, 'report', run.signal)).obstacles
    if (obstacle !== undefined) throw new ClientError('conflict', obstacle, { hint: 'then run the command again' })
    const startMs = performance.now()
    const timeout = AbortSignal.timeout(pauseMsMax)
    const signal = AbortSignal.any([run.signal, timeout])
    let proof: Promise<void> = Promise.resolve()
    try {
      await takeStep(source, { kind: 'pause', leaseMs: pauseMsMax, ...step }, signal)
      await retryConflict(() => takeStep(source, { kind: 'freeze', ...step }, signal), signal)
      proof = proveRest(catchUp, signal)
      await unlessAborted(proof, signal)
      // The source may refuse to close a rollup, and must then go on.
      await readDocument(source, 'metadata', signal)
      await takeStep(source, { kind: 'commit', ...step }, signal)
      run.signal.throwIfAborted()
      record.save({ stage: 'installing' })
      return startMs
    } catch (error) {
      await release(run, 'source')
      progress.warn('the cut-over has stopped, and the source accepts changes again')
      const isTooSlow = timeout.aborted
      // A silent target may still take a step of this proof, which must not arrive after the next one.
      await Promise.allSettled([proof])
      if (!isTooSlow || run.signal.aborted) throw error
      if (attempt === ATTEMPT_COUNT_MAX) throw tooSlow(`${attempt} cut-overs have not finished in time`)
    }
  }
}

async function proveRest(catchUp: MoveCatchUp, signal: AbortSignal): Promise<void> {
  while ((await catchUp.runRound(signal)) !== 'idle');
}

/** Does not wait for the work once the signal has aborted. */
async function unlessAborted(work: Promise<void>, signal: AbortSignal): Promise<void> {
  await Promise.race([work, signal.aborted || once(signal, 'abort')])
  signal.throwIfAborted()
}

function tooSlow(text: string): ClientError {
  return new ClientError('conflict', `the writers would wait longer than --max-pause: ${text}`, {
    hint: 'raise --max-pause, or cut over when clients write less; all nodes must be up',
  })
}

/** The target still refuses all clients afterwards. */
async function install(run: MoveRun): Promise<void> {
  const { source, target, heir, record, signal } = run
  // The source refuses this unless it is still closed.
  const meta = await readDocument(source, 'metadata', signal)
  const step = { kind: 'install', id: record.facts.id, peer: source.name, meta } as const
  try {
    await withEitherLogin([target, heir], (client) => takeStep(client, step, signal))
  } catch (error) {
    if (!isRefused(error)) throw error
    record.save({ stage: 'copying' })
    await release(run, 'source')
    throw error
  }
  if (!isDeepStrictEqual(await readDocument(heir, 'metadata', signal), meta)) {
    const hint = 'cancel the move with --abort, so that the source accepts changes again'
    throw new ClientError('conflict', 'the metadata of the target differs from what it was given', { hint })
  }
  record.save({ stage: 'opening' })
}

function release(run: MoveRun, server: 'source' | 'heir'): Promise<void> {
  return takeStep(run[server], { kind: 'release', id: run.record.facts.id, peer: '' }, NEVER)
}
