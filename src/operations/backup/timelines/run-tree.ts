/**
 * Which run of a WAL has followed which. Each start of a server begins a run, so a directory that was copied or put back gives one run
 * two successors. Sets and chains each know a path of this tree. Pure.
 *
 *   r1 ──────┬── r2 ── r3      the server, restarted twice
 *            └── r4            a snapshot from the end of r1
 */

import { earlier, type LogPosition, type Run } from '../../../engine/index.js'

/** Where one WAL has left another. */
export interface Departure {
  /** The last record that it has of their last common run. */
  readonly after: bigint
  /** Its next run; null when it ends within the common one. */
  readonly run: Run | null
}

export class RunTree {
  readonly #runs = new Map<string, Run>()
  readonly #parents = new Map<string, string>()
  readonly #paths = new WeakMap<LogPosition, ReadonlyMap<string, Departure>>()

  /** Each list has consecutive runs, oldest first. */
  constructor(lists: readonly (readonly Run[])[]) {
    for (const runs of lists) {
      for (const [index, run] of runs.entries()) {
        if (this.#runs.get(run.id)?.startNs === undefined) this.#runs.set(run.id, run)
        if (index > 0) this.#parents.set(run.id, runs[index - 1].id)
      }
    }
  }

  /** Whether the WAL that ends at `end` is known to have gone through the position. */
  leadsTo(position: LogPosition, end: LogPosition): boolean {
    return position.sequence <= (this.#pathTo(end).get(position.run)?.after ?? -1n)
  }

  /** The oldest known run of the WAL that ends at `end`. */
  rootOf(end: LogPosition): Run | undefined {
    return this.#runs.get([...this.#pathTo(end).keys()].at(-1)!)
  }

  /** Whether the two are known to have different records after a common run. */
  haveParted(a: LogPosition, b: LogPosition): boolean {
    return !this.leadsTo(a, b) && !this.leadsTo(b, a) && this.departure(a, b) !== null
  }

  /**
   * Whether a server was still idle at the position after a copy of it had started the WAL that ends at `end`. A start that is dated
   * before the idle run itself shows only a wrong clock. For a run of version 0.6.0, `startNsMax` stands in for its start.
   */
  hasOutlived(position: LogPosition, seenNs: bigint, end: LogPosition, startNsMax?: bigint): boolean {
    const next = this.#pathTo(end).get(position.run)?.run
    const startNs = next?.startNs ?? startNsMax
    if (startNs === undefined || next?.after !== position.sequence) return false
    return (this.#runs.get(position.run)?.startNs ?? 0n) < startNs && startNs < seenNs
  }

  /** Null when no common run is known. */
  departure(end: LogPosition, other: LogPosition): Departure | null {
    const others = this.#pathTo(other)
    for (const [id, departure] of this.#pathTo(end)) if (others.has(id)) return departure
    return null
  }

  /** By run, newest first. */
  #pathTo(end: LogPosition): ReadonlyMap<string, Departure> {
    const known = this.#paths.get(end)
    if (known !== undefined) return known
    const path = new Map<string, Departure>()
    let departure: Departure = { after: end.sequence, run: null }
    for (let id: string | undefined = end.run; id !== undefined && !path.has(id); id = this.#parents.get(id)) {
      path.set(id, departure)
      const run = this.#runs.get(id)
      if (run !== undefined) departure = { after: earlier(run.after, departure.after), run }
    }
    this.#paths.set(end, path)
    return path
  }
}

/** The position after a record, in the run that has logged it. Null without runs. */
export function positionIn(runs: readonly Run[], sequence: bigint): LogPosition | null {
  const run = runs.findLast(({ after }) => after < sequence) ?? runs.at(0)
  return run === undefined ? null : { run: run.id, sequence }
}
