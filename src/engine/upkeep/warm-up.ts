/**
 * Decodes the newest files into the column cache before anybody asks for them, so that the first question about a host is as fast
 * as the second. This fills at most half of the cache, and leaves the rest to what people ask for. Where each series lies in the newest
 * file, and at what times, is found even while people ask: it takes little, and each of their questions would take longer without it.
 */

import { StoppableWaits } from '../domain/stoppable-waits.js'
import type { EngineState } from '../engine-state.js'
import type { FileEntry } from '../registry/file-entry.js'

/** Smaller files take no longer to read than DuckDB takes to open them. */
const FILE_ROWS_MIN = 16_384
/** Few dashboards look at more fields of a wide measurement. */
const FIELDS_MAX = 32
const LOOK_MS = 1000
/** After each block it rests this many times as long as the block took. */
const REST_FACTOR = 3
/** A block that took longer has waited for the event loop or the disk. */
const BLOCK_MS_MAX = 50

class Stopped extends Error {}

export class WarmUp {
  readonly #state: EngineState
  readonly #isBusy: () => boolean
  /** Files that were decoded, or refused to be. */
  #seenIds = new Set<number>()
  /** The newest file, when it is known where its series lie. */
  #surveyed: FileEntry | null = null
  #running: Promise<void> = Promise.resolve()
  readonly #waits = new StoppableWaits()

  /** `isBusy`: somebody asks, or files are being written, which may be merged into others soon. */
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

  /** Works without rests. It first finds where series lie, also in older files, because every question needs that. */
  async hurry(durationMs: number): Promise<void> {
    const { monotonicMs } = this.#state.options
    const endMs = monotonicMs() + durationMs
    const isOver = (): boolean => this.#waits.isStopped || monotonicMs() >= endMs
    const files = this.#newFiles()
    for (const file of files) if (!isOver()) await this.#decode(file, 0, isOver, 0).catch(() => {})
    for (const file of files) if (!isOver()) await this.#warm(file, isOver, 0)
  }

  async #run(): Promise<void> {
    while (!this.#waits.isStopped) {
      const files = this.#state.storage.hasRoomToWarm ? this.#newFiles() : []
      await this.#survey(files[0] ?? null)
      for (const file of files) if (!this.#isBusy()) await this.#warm(file, this.#isBusy, REST_FACTOR)
      await this.#waits.wait(LOOK_MS)
    }
  }

  /** Newest first. */
  #newFiles(): FileEntry[] {
    const found: FileEntry[] = []
    const seenIds = new Set<number>()
    for (const { files } of this.#state.storage.tables()) {
      for (const file of files) {
        if (this.#seenIds.has(file.id)) seenIds.add(file.id)
        else if (file.rowCount >= FILE_ROWS_MIN && !this.#state.fileDamages.isFaulty(file)) found.push(file)
      }
    }
    this.#seenIds = seenIds
    return found.sort((a, b) => (a.maxNs < b.maxNs ? 1 : -1))
  }

  async #survey(newest: FileEntry | null): Promise<void> {
    if (newest === null || newest === this.#surveyed) return
    this.#surveyed = newest
    // Whoever needs a file that cannot be read gets the error.
    await this.#decode(newest, 0, () => false, REST_FACTOR).catch(() => {})
  }

  async #warm(file: FileEntry, isOver: () => boolean, restFactor: number): Promise<void> {
    try {
      await this.#decode(file, FIELDS_MAX, isOver, restFactor)
      this.#seenIds.add(file.id)
    } catch (error) {
      if (!(error instanceof Stopped)) this.#seenIds.add(file.id)
    }
  }

  /** Throws `Stopped` when `isOver`. */
  async #decode(file: FileEntry, fieldCountMax: number, isOver: () => boolean, restFactor: number): Promise<void> {
    const { storage, options } = this.#state
    let startedMs = options.monotonicMs()
    await storage.warm(file, fieldCountMax, async () => {
      const restMs = Math.min(BLOCK_MS_MAX, options.monotonicMs() - startedMs) * restFactor
      if (restMs > 0) await this.#waits.wait(restMs)
      if (this.#waits.isStopped || isOver()) throw new Stopped()
      startedMs = options.monotonicMs()
    })
  }
}
