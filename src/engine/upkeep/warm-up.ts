/**
 * Keeps the newest files decoded in the column cache, so that the first question about a host is as fast as the second. It decodes the
 * files that it finds at the start, and each new file of a flush or merge within about a second. It works in slices of a millisecond,
 * and rests longer between them while people ask.
 */

import { StoppableWaits } from '../domain/stoppable-waits.js'
import type { EngineState } from '../engine-state.js'
import type { FileEntry } from '../registry/file-entry.js'
import type { WarmPart } from '../storage/column-cache.js'

/** Smaller files take no longer to read than DuckDB takes to open them. */
const FILE_ROWS_MIN = 16_384
/** The indexes of all files come first, because every question needs them. */
const PARTS: readonly WarmPart[] = ['index', 'fields']
const LOOK_MS = 1000
const SLICE_MS = 1
/** A slice that took longer has waited for the event loop or the disk. */
const SLICE_MS_MAX = 20
/** After each slice it rests this many times as long as the slice took. */
const REST_FACTOR = 3
const BUSY_REST_FACTOR = 30

class Stopped extends Error {}

export class WarmUp {
  readonly #state: EngineState
  readonly #isBusy: () => boolean
  /** Files that have had their turn. */
  #seenIds = new Set<number>()
  #sliceStartMs = 0
  #running: Promise<void> = Promise.resolve()
  readonly #waits = new StoppableWaits()

  /** `isBusy`: somebody asks. */
  constructor(state: EngineState, isBusy: () => boolean) {
    this.#state = state
    this.#isBusy = isBusy
  }

  start(): void {
    this.#running = this.#run()
  }

  async stop(): Promise<void> {
    this.#waits.stop()
    await this.#running
  }

  /** Works without rests, for about so long at most. */
  async hurry(durationMs: number): Promise<void> {
    const { storage, options } = this.#state
    const endMs = options.monotonicMs() + durationMs
    await this.#warmNewFiles(async () => {
      await storage.pause()
      if (this.#waits.isStopped || options.monotonicMs() >= endMs) throw new Stopped()
    })
  }

  async #run(): Promise<void> {
    while (!this.#waits.isStopped) {
      this.#sliceStartMs = this.#state.options.monotonicMs()
      await this.#warmNewFiles(() => this.#rest())
      await this.#waits.wait(LOOK_MS)
    }
  }

  async #warmNewFiles(pause: () => Promise<void>): Promise<void> {
    const files = this.#newFiles()
    for (const part of PARTS) {
      for (const file of files) {
        try {
          if (!(await this.#state.storage.warm(file, part, pause))) break
        } catch (error) {
          if (error instanceof Stopped) return
          // A query that needs this file gets the error.
        }
      }
    }
    for (const { id } of files) this.#seenIds.add(id)
  }

  /** Newest first. */
  #newFiles(): FileEntry[] {
    const found: FileEntry[] = []
    const seenIds = new Set<number>()
    for (const { files } of this.#state.storage.tables()) {
      for (const file of files) {
        if (file.rowCount < FILE_ROWS_MIN) continue
        if (this.#seenIds.has(file.id)) seenIds.add(file.id)
        else if (!this.#state.fileDamages.isFaulty(file)) found.push(file)
      }
    }
    this.#seenIds = seenIds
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
