/**
 * The clock of a cluster's records. Each record gets a stamp: of two writes to the same value, the one with the higher stamp
 * wins on every node. A stamp is above all that this node has given or heard before, and near the time of the wall clock.
 * No two nodes give the same one.
 *
 *   stamp = microseconds since 1970 · 1000 + number of the node
 *
 * So nodes converge: `storage/write/order-by-stamp.ts` orders their rows, and `metadata/row-removals.ts` their deletes.
 * `test/engine/written-values.ts` states the rule.
 */

const TICK_NS = 1000n

export class StampClock {
  #highest = 0n

  /** No stamp that this node has given or heard is above the result. */
  read(nowNs: bigint): bigint {
    return nowNs > this.#highest ? nowNs : this.#highest
  }

  /** Later stamps of this node will be above `stamp`. */
  hear(stamp: bigint): void {
    if (stamp > this.#highest) this.#highest = stamp
  }

  /** `node`: 0 to 999. */
  next(nowNs: bigint, node: number): bigint {
    const stamp = (this.read(nowNs) / TICK_NS + 1n) * TICK_NS + BigInt(node)
    this.#highest = stamp
    return stamp
  }
}
