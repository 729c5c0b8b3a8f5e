/** Limits the bytes of all request bodies in memory. */

export class BodyBudget {
  readonly bytesMax: number
  #bytes = 0

  /** 0 means no limit. */
  constructor(bytesMax: number) {
    this.bytesMax = bytesMax || Number.POSITIVE_INFINITY
  }

  get bytes(): number {
    return this.#bytes
  }

  take(byteCount: number): boolean {
    if (this.#bytes + byteCount > this.bytesMax) return false
    this.#bytes += byteCount
    return true
  }

  give(byteCount: number): void {
    this.#bytes -= byteCount
  }
}
