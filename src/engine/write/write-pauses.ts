/**
 * A restore that replaces a database first backs it up, and then drops it. A pause refuses the writes in between with an error on which
 * clients retry. It exists only in the memory of each node, and lapses unless the restore renews it. A pause that has lapsed or that a
 * restart has ended cannot be renewed. So a successful renewal proves that this node has acknowledged no write since the pause began.
 */

import { HyperbyteError } from '../domain/errors.js'
import type { MetaState } from '../metadata/meta-state.js'

/** The clients of a killed restore wait this long. */
const LEASE_MS = 30_000

export type PauseStep =
  | { readonly kind: 'begin'; readonly id: string; readonly databases: readonly string[] }
  | { readonly kind: 'renew' | 'end'; readonly id: string }

export interface WritePause {
  readonly databases: readonly string[]
  /** The metadata at the start of the pause. It still has the bucket names and privileges that the drop removes. */
  readonly meta: MetaState
}

export class WritePauses {
  readonly #state: { readonly meta: MetaState }
  readonly #monotonicMs: () => number
  readonly #pauses = new Map<string, WritePause & { endMs: number }>()
  /** The database of each write that has not ended. */
  readonly #running = new Map<Promise<unknown>, string>()

  constructor(state: { readonly meta: MetaState }, monotonicMs: () => number) {
    this.#state = state
    this.#monotonicMs = monotonicMs
  }

  /** `begin` resolves when the earlier writes to the databases have ended. `renew` throws `conflict` when the pause is over. */
  async take(step: PauseStep): Promise<void> {
    if (step.kind === 'begin') return await this.#begin(step.id, step.databases)
    if (step.kind === 'end') return void this.#pauses.delete(step.id)
    this.#forgetLapsed()
    const pause = this.#pauses.get(step.id)
    if (pause === undefined) {
      throw new HyperbyteError('conflict', 'the pause of writes has ended early, so the safety set may lack points')
    }
    pause.endMs = this.#monotonicMs() + LEASE_MS
  }

  list(): readonly WritePause[] {
    this.#forgetLapsed()
    return [...this.#pauses.values()]
  }

  has(database: string): boolean {
    return this.#pauses.size > 0 && this.list().some(({ databases }) => databases.includes(database))
  }

  /** Throws `unavailable` while the database is paused. */
  check(database: string): void {
    if (this.has(database)) throw new HyperbyteError('unavailable', describePause(database))
  }

  /** Runs the write, unless its database is paused. */
  async admit<T>(database: string, write: () => Promise<T>): Promise<T> {
    this.check(database)
    const running = write()
    this.#running.set(running, database)
    try {
      return await running
    } finally {
      this.#running.delete(running)
    }
  }

  async #begin(id: string, databases: readonly string[]): Promise<void> {
    // A resumed restore must not wait for the pause of its killed run. Of two running restores, the first then drops nothing.
    for (const [otherId, other] of this.#pauses) {
      if (other.databases.some((name) => databases.includes(name))) this.#pauses.delete(otherId)
    }
    this.#pauses.set(id, { databases, meta: this.#state.meta, endMs: this.#monotonicMs() + LEASE_MS })
    const earlier = [...this.#running].filter(([, database]) => databases.includes(database))
    await Promise.allSettled(earlier.map(([write]) => write))
  }

  #forgetLapsed(): void {
    for (const [id, { endMs }] of this.#pauses) if (endMs <= this.#monotonicMs()) this.#pauses.delete(id)
  }
}

export function describePause(database: string): string {
  return `a restore is replacing the database ${JSON.stringify(database)}; try again`
}
