/**
 * The course of a move: copy, follow and cut over. The target gets the metadata once and whole, after the source has stopped
 * changing and all points have compared equal. It takes no change of a client before that metadata has been read back. The state directory
 * has each stage before its step is sent, so the command may be killed at any moment.
 */

import { isDeepStrictEqual } from 'node:util'
import { ClientError } from '../../client/client-error.js'
import type { HttpClient } from '../../client/http-client.js'
import { formatSeconds } from '../../client/text/format-number.js'
import { isRefused, retryConflict } from '../retry.js'
import { CatchUp, type MoveContext } from './catch-up.js'
import type { Reports } from './check-move.js'
import { readDocument, takeStep, withEitherLogin } from './move-server.js'

export interface MoveRun extends MoveContext {
  /** As they were at the start of this run. */
  readonly reports: Reports
  /** Reaches the target with the source's login, which is the only one there once the metadata is installed. */
  readonly heir: HttpClient
  /** The longest pause of the source's writers before the metadata is installed. Null: no cut-over. */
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
  if (record.facts.stage === 'copying') {
    await prepare(run)
    const catchUp = new CatchUp(run)
    if (pauseMsMax === null) return await follow(run, catchUp, CURRENT_MS).then(() => null)
    pauseStartMs = await retireSource(run, catchUp, pauseMsMax)
  }
  if (record.facts.stage === 'installing') await install(run)
  if (record.facts.stage === 'opening') await release(run, 'heir')
  record.save({ stage: 'done' })
  return pauseStartMs === null ? null : performance.now() - pauseStartMs
}

async function prepare(run: MoveRun): Promise<void> {
  const { source, target, record, reports, signal } = run
  // A killed run may have left the writers waiting.
  if (reports.source.mark !== null) await release(run, 'source')
  // A target without the mark has none of the points, whatever an earlier run has proved.
  record.save(reports.target.mark === null ? { groups: new Set() } : {})
  await takeStep(target, { kind: 'begin', id: record.facts.id, peer: source.name }, signal)
}

/** Runs rounds until one is short enough, or they stop getting shorter. Returns the length of the last one. */
async function follow({ signal }: MoveRun, catchUp: CatchUp, wantedMs: number): Promise<number> {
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

/** Returns when the pause began. After a failure, the source takes changes again. */
async function retireSource(run: MoveRun, catchUp: CatchUp, pauseMsMax: number): Promise<number> {
  const { source, target, record, progress } = run
  const step = { id: record.facts.id, peer: target.name }
  for (let attempt = 1; ; attempt++) {
    const roundMs = await follow(run, catchUp, pauseMsMax / 4)
    if (roundMs > pauseMsMax) throw tooSlow(`the changes of each round take ${formatSeconds(roundMs / 1000)}`)
    const [obstacle] = (await readDocument(source, 'report', run.signal)).obstacles
    if (obstacle !== undefined) throw new ClientError('conflict', obstacle, { hint: 'then run the command again' })
    const startMs = performance.now()
    const timeout = AbortSignal.timeout(pauseMsMax)
    const signal = AbortSignal.any([run.signal, timeout])
    try {
      await takeStep(source, { kind: 'pause', ...step }, signal)
      await retryConflict(() => takeStep(source, { kind: 'retire', ...step }, signal), signal)
      while ((await catchUp.runRound(signal)) !== 'idle');
      // The source may refuse to close a rollup, and must then go on.
      await readDocument(source, 'metadata', signal)
      record.save({ stage: 'installing' })
      return startMs
    } catch (error) {
      await release(run, 'source')
      progress.warn('the cut-over has stopped, and the source takes changes again')
      if (!timeout.aborted || run.signal.aborted) throw error
      if (attempt === ATTEMPT_COUNT_MAX) throw tooSlow(`${attempt} cut-overs have not finished in time`)
    }
  }
}

function tooSlow(text: string): ClientError {
  return new ClientError('conflict', `the writers would wait longer than --max-pause: ${text}`, {
    hint: 'raise --max-pause, or cut over when clients write less; all nodes must be up',
  })
}

/** The target still refuses all clients afterwards. */
async function install(run: MoveRun): Promise<void> {
  const { source, target, heir, record, signal } = run
  // The source refuses this unless it is still retired.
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
    const hint = 'give the move up with --abort, so that the source takes changes again'
    throw new ClientError('conflict', 'the metadata of the target differs from what it was given', { hint })
  }
  record.save({ stage: 'opening' })
}

function release(run: MoveRun, server: 'source' | 'heir'): Promise<void> {
  return takeStep(run[server], { kind: 'release', id: run.record.facts.id, peer: '' }, NEVER)
}
