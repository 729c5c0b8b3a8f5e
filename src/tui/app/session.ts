/**
 * Runs the dashboard: requests samples, passes them and the keys to the model, and carries out the effects that the model
 * returns. It uses the clock and the network itself. The caller provides the terminal and the drawing.
 */

import { writeFileSync } from 'node:fs'
import { ClientError } from '../../client/client-error.ts'
import type { ServerSample } from '../../client/documents/server-sample.ts'
import { buildFrame } from '../frame/build-frame.ts'
import type { Effect } from '../model/effect.ts'
import { isStale } from '../model/freshness.ts'
import { EMPTY_HISTORY } from '../model/history.ts'
import { parseKeys } from '../model/key.ts'
import { step, type TopEvent } from '../model/step.ts'
import { detailKey, type TopState } from '../model/top-state.ts'
import type { Recorder } from '../source/recording.ts'
import type { SampleSource } from '../source/sample-source.ts'
import { plainText } from '../text/line.ts'
import { VIEWS } from '../views/views.ts'
import type { StateStore } from './screen.ts'

const BACKOFF_MS_MIN = 500
const BACKOFF_MS_MAX = 10_000
/** Bounds of the wait for a sample. Between them it is one refresh. */
const WAIT_MS_MIN = 1000
const WAIT_MS_MAX = 5000
const TICK_MS = 1000
/** After an answer, a page rests this many times as long as the server has worked on it. */
const REST_FACTOR = 10
const REST_MS_MAX = 60_000
/** Number of samples before the chosen one that its charts show. */
const REPLAYED_COUNT_MAX = 300

/** Functions of the terminal. */
export interface TerminalControls {
  readonly copy: (text: string) => void
  readonly redraw: () => void
  readonly suspend: () => void
}

export interface SessionOptions {
  readonly source: SampleSource
  /** The samples of a recording, sorted by time; null = ask the source. */
  readonly recording: readonly ServerSample[] | null
  readonly recorder: Recorder | null
  readonly surroundings: TerminalControls
}

export class TopSession implements StateStore {
  readonly #source: SampleSource
  readonly #recording: readonly ServerSample[] | null
  readonly #recorder: Recorder | null
  readonly #surroundings: TerminalControls
  readonly #listeners = new Set<() => void>()
  /** The last request of the open page. It is not repeated before `nextAtMs`. */
  #detail: { readonly key: string; readonly left: AbortController; nextAtMs: number } | null = null
  readonly #ended = Promise.withResolvers<void>()
  #isEnded = false
  #wake: () => void = () => {}
  #failureCount = 0
  state: TopState

  constructor(state: TopState, { source, recording, recorder, surroundings }: SessionOptions) {
    this.state = state
    this.#source = source
    this.#recording = recording
    this.#recorder = recorder
    this.#surroundings = surroundings
  }

  subscribe(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  /** Resolves when the user quits, or after `stop`. */
  async run(): Promise<void> {
    const tick = setInterval(() => this.#passTime(), TICK_MS)
    const sampling = this.#recording === null ? this.#sampleForEver() : this.#playForEver(this.#recording)
    try {
      // Failures of the server are handled while sampling. Any other error is a bug and ends the dashboard.
      await Promise.race([this.#ended.promise, sampling])
    } finally {
      clearInterval(tick)
      this.stop()
      this.#wake()
    }
  }

  stop(): void {
    this.#isEnded = true
    this.#detail?.left.abort()
    this.#ended.resolve()
  }

  type(chunk: string): void {
    for (const key of parseKeys(chunk)) this.dispatch({ kind: 'key', key })
  }

  dispatch(event: TopEvent): void {
    if (this.#isEnded) return
    const before = this.state
    const { state, effects } = step(before, event)
    this.state = state
    this.#endDetailOfLeftPage()
    for (const effect of effects) this.#perform(effect)
    if (this.state !== before) for (const listener of this.#listeners) listener()
  }

  async #sampleForEver(): Promise<void> {
    while (!this.#isEnded) {
      const startedMs = performance.now()
      const waitMs = (await this.#sampleOnce()) ? this.state.settings.refreshMs : this.#backOff()
      await this.#sleep(waitMs - (performance.now() - startedMs))
    }
  }

  async #sampleOnce(): Promise<boolean> {
    const { refreshMs } = this.state.settings
    try {
      const heard = await this.#source.sample(Math.min(WAIT_MS_MAX, Math.max(WAIT_MS_MIN, refreshMs)))
      this.#failureCount = 0
      this.dispatch({ kind: 'sample', ...heard, nowMs: Date.now() })
      this.#record(heard.sample)
      return true
    } catch (error) {
      if (!(error instanceof ClientError)) throw error
      this.#failureCount++
      this.#reportFailure(error)
      return false
    }
  }

  async #playForEver(recording: readonly ServerSample[]): Promise<void> {
    this.#show(recording, 0)
    while (!this.#isEnded) {
      await this.#sleep(this.state.settings.refreshMs)
      const index = (this.state.replay?.index ?? 0) + 1
      if (!this.#isEnded && !this.state.isPaused && index < recording.length) this.#show(recording, index)
    }
  }

  /** Shows a recorded sample. Replays the samples before it, so that charts and rates are those of that moment. */
  #show(recording: readonly ServerSample[], index: number): void {
    const wasPaused = this.state.isPaused
    let state: TopState = { ...this.state, isPaused: false, latest: null, rates: null, history: EMPTY_HISTORY }
    for (const sample of recording.slice(Math.max(0, index - REPLAYED_COUNT_MAX), index + 1)) {
      const event = { kind: 'sample', sample, host: this.#source.host, nowMs: Date.parse(sample.time) } as const
      state = step(state, event).state
    }
    this.state = { ...state, isPaused: wasPaused }
    this.dispatch({ kind: 'replay', replay: { index, count: recording.length } })
  }

  #seek(by: number): void {
    const recording = this.#recording
    if (recording === null) return
    const index = Math.max(0, Math.min((this.state.replay?.index ?? 0) + by, recording.length - 1))
    this.#show(recording, index)
  }

  #backOff(): number {
    // Do not disturb the server while the user types a password.
    if (this.state.connection.kind === 'denied') return BACKOFF_MS_MAX
    return Math.min(BACKOFF_MS_MAX, BACKOFF_MS_MIN * 2 ** (this.#failureCount - 1))
  }

  #reportFailure(error: ClientError): void {
    const nowMs = Date.now()
    const { host } = this.#source
    if (error.kind === 'denied') {
      this.dispatch({ kind: 'connection', connection: { kind: 'denied', host, reason: error.message }, nowMs })
      return
    }
    const tryCount = this.#failureCount
    const nextTryAtMs = nowMs + Math.min(BACKOFF_MS_MAX, BACKOFF_MS_MIN * 2 ** (tryCount - 1))
    const connection = { kind: 'lost', host, reason: error.message, tryCount, nextTryAtMs } as const
    this.dispatch({ kind: 'connection', connection, nowMs })
  }

  #record(sample: NonNullable<TopState['sample']>): void {
    try {
      this.#recorder?.record(sample)
    } catch (error) {
      this.dispatch({ kind: 'notice', text: `could not record this sample: ${(error as Error).message}` })
    }
  }

  /** Moves the clock of the state when no sample does: while the connection is lost, or when a message has to disappear. */
  #passTime(): void {
    const { connection, notice, nowMs, replay } = this.state
    const isNoticeOver = notice !== null && Date.now() >= notice.untilMs && nowMs < notice.untilMs
    const isWaiting = connection.kind === 'lost' || isStale({ ...this.state, nowMs: Date.now() })
    if (isNoticeOver || (isWaiting && replay === null)) this.dispatch({ kind: 'tick', nowMs: Date.now() })
  }

  #sleep(ms: number): Promise<void> {
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, Math.max(0, ms))
      this.#wake = () => {
        clearTimeout(timer)
        resolve()
      }
    })
  }

  #perform(effect: Effect): void {
    switch (effect.kind) {
      case 'quit':
        this.stop()
        break
      case 'suspend':
        this.#surroundings.suspend()
        break
      case 'redraw':
        this.#surroundings.redraw()
        break
      case 'set-refresh':
        this.#wake()
        break
      case 'fetch-detail':
        void this.#fetchDetail(effect.request)
        break
      case 'run-action':
        void this.#act(effect.action)
        break
      case 'copy':
        this.#surroundings.copy(effect.text)
        this.#say('copied to the clipboard, if your terminal allows that')
        break
      case 'save':
        this.#save()
        break
      case 'log-in':
        this.#source.logIn(effect.password)
        this.#wake()
        break
      case 'seek':
        queueMicrotask(() => this.#seek(effect.by))
        break
    }
  }

  /** Shows a message after the current step has become the state. */
  #say(text: string): void {
    queueMicrotask(() => this.dispatch({ kind: 'notice', text }))
  }

  async #fetchDetail(request: Extract<Effect, { kind: 'fetch-detail' }>['request']): Promise<void> {
    const key = detailKey(request)
    const startedMs = performance.now()
    if (this.#detail !== null && startedMs < this.#detail.nextAtMs) return
    const detail = { key, left: new AbortController(), nextAtMs: Number.POSITIVE_INFINITY }
    this.#detail = detail
    const answer = await this.#source.detail(request, detail.left.signal)
    if (detail.left.signal.aborted) return
    const endedMs = performance.now()
    detail.nextAtMs = endedMs + Math.min(REST_MS_MAX, REST_FACTOR * (endedMs - startedMs))
    this.dispatch({ kind: 'detail', request, answer })
  }

  #endDetailOfLeftPage(): void {
    if (this.#detail === null) return
    const request = VIEWS[this.state.view].detail(this.state)
    if (request !== null && detailKey(request) === this.#detail.key) return
    this.#detail.left.abort()
    this.#detail = null
  }

  async #act(action: Extract<Effect, { kind: 'run-action' }>['action']): Promise<void> {
    try {
      this.#say(await this.#source.act(action))
    } catch (error) {
      this.#say(`the action failed: ${(error as Error).message}`)
    }
    this.#wake()
  }

  #save(): void {
    const { state } = this
    const stamp = new Date(state.nowMs).toISOString().replace(/[:.]/g, '-')
    const path = `hyperbyte-top-${state.view}-${stamp}.txt`
    const text = buildFrame(state, state.rows - 1).lines.map((line) => `${plainText(line).trimEnd()}\n`)
    try {
      writeFileSync(path, text.join(''), { flag: 'wx' })
      this.#say(`saved this view to ${path}`)
    } catch (error) {
      this.#say(`could not save this view: ${(error as Error).message}`)
    }
  }
}
