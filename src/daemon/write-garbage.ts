/**
 * Collects the garbage of writes sooner than V8 would. V8 lets 32 MiB of request bodies pile up, and keeps a flushed memtable until
 * the next one has grown as large.
 */

import { getHeapStatistics } from 'node:v8'
import { collectGarbage } from './pace-garbage.js'

const GAP_BYTES_MIN = 4 * 2 ** 20
/** A body that survives two minor collections moves to the old generation, so large bodies get longer gaps. */
const GAP_BODIES_MIN = 8
/** A full collection of this heap holds the event loop for about 50 ms. */
const HEAP_BYTES_MAX = 64 * 2 ** 20

export class WriteGarbage {
  readonly #collect: typeof collectGarbage
  readonly #heapBytes: () => number
  #byteCount = 0
  #hasFlushed = false

  constructor(collect = collectGarbage, heapBytes = () => getHeapStatistics().used_heap_size) {
    this.#collect = collect
    this.#heapBytes = heapBytes
  }

  noteFlush(): void {
    this.#hasFlushed = true
  }

  noteBody(byteCount: number): void {
    this.#byteCount += byteCount
    if (this.#byteCount < Math.max(GAP_BYTES_MIN, GAP_BODIES_MIN * byteCount)) return
    this.#collect(this.#hasFlushed && this.#heapBytes() <= HEAP_BYTES_MAX ? 'major' : 'minor')
    this.#byteCount = 0
    this.#hasFlushed = false
  }
}

/** A process has one heap. */
export const writeGarbage = new WriteGarbage()
