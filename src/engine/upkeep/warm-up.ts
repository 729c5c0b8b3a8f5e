/**
 * Keeps the newest files decoded in the column cache, so that the first query about a host is as fast as the second. It decodes the
 * files that it finds at the start, and each new file of a flush or merge within about a second. It works in slices of a millisecond,
 * and rests longer between them while queries run.
 */

import { StoppableWaits } from '../domain/work/stoppable-waits.js'
import { openCodecs } from '../parquet/open-codecs.js'
import { type FileEntry, isCold } from '../registry/file-entry.js'
import type { FileState } from '../state/file-state.js'
import type { WarmPart } from '../storage/blocks/column-cache.js'

/** Smaller files take no longer to read than DuckDB takes to open them. */
const FILE_ROWS_MIN = 16_384
/** The index comes first, because every query needs it. */
const PARTS: readonly WarmPart[] = ['index', 'fields']
const LOOK_MS = 1000
/** After a start there are thousands of indexes to read. The fields of the newest files do not wait for all of them. */
const TURN_MS = 1000
const SLICE_MS = 1
/** A slice that took longer has waited for the event loop or the disk. */
const SLICE_MS_MAX = 20
/** After each slice it rests this many times as long as the slice took. */
const REST_FACTOR = 3
const BUSY_REST_FACTOR = 30

class Stopped extends Error {}

export class WarmUp {
  readonly #state: FileState
  readonly #isBusy: () => boolean
  /** By file id: the part that is decoded next. */
  #nextParts = new Map<number, WarmPart | 'none'>()
  #sliceStartMs = 0
  #running: Promise<unknown> = Promise.resolve()
  readonly #waits = new StoppableWaits()

  /** `isBusy`: queries are running. */
  constructor(state: FileState, isBusy: () => boolean) {
    this.#state = state
    this.#isBusy = isBusy
  }

  start(): void {
    // The first read of any file needs them.
    this.#running = openCodecs().then(() => this.#run())
  }

  async stop(): Promise<void> {
    this.#waits.stop()
    await this.#running
  }

  /** Works without rests for at most about this long, except while queries run. */
  hurry(durationMs: number): Promise<void> {
    const hurrying = this.#hurry(durationMs)
    this.#running = Promise.all([this.#running, hurrying])
    return hurrying
  }

  async #hurry(durationMs: number): Promise<void> {
    const { storage, options } = this.#state
    const endMs = options.monotonicMs() + durationMs
    const pause = async (): Promise<void> => {
      await (this.#isBusy() ? this.#rest() : storage.pause())
      if (this.#waits.isStopped || options.monotonicMs() >= endMs) throw new Stopped()
    }
    for (const part of PARTS) await this.#takeTurn(part, endMs, pause)
  }

  async #run(): Promise<void> {
    const { monotonicMs } = this.#state.options
    while (!this.#waits.isStopped) {
      this.#sliceStartMs = monotonicMs()
      for (const part of PARTS) await this.#takeTurn(part, monotonicMs() + TURN_MS, () => this.#rest())
      await this.#waits.wait(LOOK_MS)
    }
  }

  /** Begins no file after `endMs`. */
  async #takeTurn(part: WarmPart, endMs: number, pause: () => Promise<void>): Promise<void> {
    const { storage, options } = this.#state
    let hasRoom = true
    for (const file of this.#filesWaitingFor(part)) {
      if (this.#waits.isStopped || options.monotonicMs() >= endMs) return
      try {
        if (hasRoom) hasRoom = await storage.warm(file, part, pause)
      } catch (error) {
        // Other errors are for the query that needs this file.
        if (error instanceof Stopped) return
      }
      this.#nextParts.set(file.id, part === 'index' ? 'fields' : 'none')
    }
  }

  /** Newest first. */
  #filesWaitingFor(part: WarmPart): FileEntry[] {
    const found: FileEntry[] = []
    const nextParts = new Map<number, WarmPart | 'none'>()
    for (const { files } of this.#state.storage.tablesWithFiles()) {
      for (const file of files) {
        if (file.rowCount < FILE_ROWS_MIN || isCold(file) || this.#state.fileDamages.isFaulty(file)) continue
        const next = this.#nextParts.get(file.id) ?? 'index'
        nextParts.set(file.id, next)
        if (next === part) found.push(file)
      }
    }
    this.#nextParts = nextParts
    return found.sort((a, b) => (a.maxNs < b.maxNs ? 1 : -1))
  }

  async #rest(): Promise<void> {
    const { monotonicMs } = this.#state.options
    const sliceMs = Math.min(SLICE_MS_MAX, monotonicMs() - this.#sliceStartMs)
    if (sliceMs >= SLICE_MS) {
      await this.#waits.wait(sliceMs * (this.#isBusy() ? BUSY_REST_FACTOR : REST_FACTOR))
      this.#sliceStartMs = monotonicMs()
    }
    if (this.#waits.isStopped) throw new Stopped()
  }
}
