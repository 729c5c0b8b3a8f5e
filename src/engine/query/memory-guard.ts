/**
 * Stops a query before the system kills the server. The budgets are estimates: DuckDB does not count all that it takes, and the
 * allocator keeps memory that was freed. So this watches the memory that the process really has, as long as queries run.
 */

import { HyperbyteError } from '../domain/errors.js'
import type { Ending } from '../domain/work/ending.js'

export interface SystemMemory {
  /** Of the machine, or of the control group. */
  readonly totalBytes: number
  /** What the process has, without the pages that the system can take back. */
  readonly usedBytes: () => number
}

const LOOK_MS = 25
const RESERVE_SHARE = 1 / 10
/** Enough for a flush or a merge that begins meanwhile. */
const RESERVE_BYTES_MIN = 80 * 2 ** 20
/** A query is stopped when the process has grown by this share of what is left. So small queries still run on a full server. */
const GROWTH_SHARE = 1 / 4

export class MemoryGuard {
  readonly #memory: SystemMemory
  /** The least memory that the process has had during each query. The oldest query comes first. */
  readonly #usedMin = new Map<Ending, number>()
  #timer: NodeJS.Timeout | null = null

  constructor(memory: SystemMemory) {
    this.#memory = memory
  }

  watch(query: Ending): void {
    this.#usedMin.set(query, Number.POSITIVE_INFINITY)
    this.#timer ??= setTimeout(() => this.#look(), LOOK_MS).unref()
  }

  forget(query: Ending): void {
    this.#usedMin.delete(query)
  }

  #look(): void {
    if (this.#usedMin.size === 0) {
      this.#timer = null
      return
    }
    this.#timer!.refresh()
    const { totalBytes, usedBytes } = this.#memory
    const used = usedBytes()
    const left = Math.max(0, totalBytes - used)
    const isFull = left < Math.max(RESERVE_BYTES_MIN, totalBytes * RESERVE_SHARE)
    let isStopped = false
    for (const [query, usedMin] of this.#usedMin) {
      if (!isStopped && isFull && used - usedMin > left * GROWTH_SHARE) {
        isStopped = true
        this.forget(query)
        query.abort(refusalOf(totalBytes))
      }
      // The growth may have been that of the stopped query alone, so the younger ones begin anew.
      else this.#usedMin.set(query, isStopped ? used : Math.min(usedMin, used))
    }
  }
}

function refusalOf(totalBytes: number): HyperbyteError {
  const text =
    `the query was stopped, because the server has used up nearly all of the ${Math.round(totalBytes / 2 ** 20)} MiB of its machine ` +
    'or cgroup: query a shorter time range or fewer series, or give the server more memory'
  return new HyperbyteError('limit-exceeded', text)
}
