/**
 * Collects the bodies of write requests sooner than V8 would, which lets 32 MiB of them pile up. It forces only minor collections. A
 * forced major one drops the hidden classes that have no live object, and so deoptimises the code of writes and queries.
 */

import { collectGarbage } from './pace-garbage.js'

const GAP_BYTES_MIN = 4 * 2 ** 20
/** A body that survives two minor collections moves to the old generation, so large bodies get longer gaps. */
const GAP_BODIES_MIN = 8

export class WriteGarbage {
  readonly #collect: () => void
  #byteCount = 0

  constructor(collect: () => void) {
    this.#collect = collect
  }

  noteBody(byteCount: number): void {
    this.#byteCount += byteCount
    if (this.#byteCount < Math.max(GAP_BYTES_MIN, GAP_BODIES_MIN * byteCount)) return
    this.#collect()
    this.#byteCount = 0
  }
}

/** A process has one heap. */
export const writeGarbage = new WriteGarbage(() => collectGarbage('minor'))
