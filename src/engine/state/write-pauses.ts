/**
 * Each pause of writers is a lease. It exists only in the memory of each node, which ends it unless its holder renews it. A pause that has
 * lapsed or that a restart has ended cannot be renewed. So a successful renewal proves that this node has acknowledged no write since the
 * pause began. state-gate.ts says what each kind of pause refuses, with an error on which clients retry:
 *
 * - A restore pauses the databases that it replaces, between their backup and their drop.
 * - A restore or a view pauses a slice, while it writes those points. The slice of a view is brief, so writes wait for its end.
 * - While a whole server is replaced, a pause turns each refusal of a name or a login into such an error.
 * - A move pauses all changes of its source, until it commits the cut-over with a mark in the metadata.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { HyperbyteError } from '../domain/errors.ts'
import type { MetaState, MovePhase } from '../metadata/meta-state.ts'
import type { Region } from '../metadata/repair.ts'
import type { PausedSlice, PauseScope, PauseStep } from '../ports/pause-step.ts'
import type { PointOrder } from '../ports/write-request.ts'
import type { Touches } from './slice-locks.ts'

/** The clients of a killed restore wait this long. */
const LEASE_MS = 30_000
/** Nothing renews this one. It has to last until an operator repeats a stopped restore. */
const SERVER_LEASE_MS = 86_400_000
const VIEW_WAIT_MS_MAX = 10_000
const POLL_MS = 20
const MARK_WAIT_MS_MAX = 3000

const HELD_BY_VIEW = new HyperbyteError('unavailable', 'a materialized view is deleting results here; try again')

export interface WritePause {
  readonly databases: readonly string[]
  /** The metadata at the start of the pause. It still has the bucket names and privileges that the drop removes. */
  readonly meta: MetaState
  readonly region: (Region & Pick<PausedSlice, 'isOfView'>) | undefined
  readonly isForServer: boolean
  /** `isFrozen`: views may no longer write either. */
  move: { readonly peer: string; readonly isFrozen: boolean } | undefined
}

type Change = 'write' | 'copy' | 'delete' | 'change' | 'revoke' | 'view'

interface PausedState {
  readonly meta: MetaState
  readonly gate: { check(activity: Change, database?: string): void }
}

const NO_PAUSES: readonly WritePause[] = []

export class WritePauses {
  readonly #state: PausedState
  readonly #monotonicMs: () => number
  readonly #pauses = new Map<string, WritePause & { endMs: number }>()
  /** The changes that have not ended, with the database of each client's write. */
  readonly #running = new Map<Promise<unknown>, string | null>()
  /** Takes the step `finish-views`. */
  finishViews = async (): Promise<void> => {}

  constructor(state: PausedState, monotonicMs: () => number) {
    this.#state = state
    this.#monotonicMs = monotonicMs
  }

  /** `begin` and `freeze` resolve when the changes that they pause have ended. `renew` and `freeze` throw `conflict` when the pause is over. */
  async take(step: PauseStep): Promise<void> {
    if (step.kind === 'begin') return await this.#begin(step.id, step)
    if (step.kind === 'settle') return await this.#settle(step.phase)
    if (step.kind === 'finish-views') return await this.finishViews()
    if (step.kind === 'end') return void this.#pauses.delete(step.id)
    this.#forgetLapsed()
    const pause = this.#pauses.get(step.id)
    if (pause === undefined)
      throw new HyperbyteError('conflict', 'the pause of writes has ended early, so clients may have written meanwhile')
    if (step.kind === 'renew') pause.endMs = this.#monotonicMs() + LEASE_MS
    else {
      pause.move &&= { ...pause.move, isFrozen: true }
      await Promise.allSettled(this.#running.keys())
    }
  }

  list(): readonly WritePause[] {
    if (this.#pauses.size === 0) return NO_PAUSES
    this.#forgetLapsed()
    return [...this.#pauses.values()]
  }

  has(database: string): boolean {
    return this.list().some(({ databases }) => databases.includes(database))
  }

  /** The error for a write to a paused slice, or null. Restores and views pass their own slices. */
  refusalOf(touches: Touches, { isRestore, isView }: PointOrder): HyperbyteError | null {
    for (const { region } of this.list()) {
      if (region === undefined || (region.isOfView ? isView : isRestore) || !touches(region)) continue
      if (region.isOfView) return HELD_BY_VIEW
      const text = `a restore is writing these points of the database ${JSON.stringify(region.database)}; try again`
      return new HyperbyteError('unavailable', text)
    }
    return null
  }

  /** Runs the write, unless a state refuses it. Repeats it while the slice of a view refuses it. */
  async admit<T>(database: string, write: () => Promise<T>, activity: 'write' | 'copy' = 'write'): Promise<T> {
    for (let waitedMs = 0; ; waitedMs += POLL_MS) {
      this.#state.gate.check(activity, database)
      const running = write()
      this.#running.set(running, database)
      try {
        return await running
      } catch (error) {
        if (error !== HELD_BY_VIEW || waitedMs >= VIEW_WAIT_MS_MAX) throw error
      } finally {
        this.#running.delete(running)
      }
      await sleep(POLL_MS)
    }
  }

  /** Runs any other change, unless a state refuses it. A move waits for its end. */
  async admitChange<T>(activity: Change, change: () => Promise<T>, database?: string): Promise<T> {
    this.#state.gate.check(activity, database)
    const running = change()
    this.#running.set(running, null)
    return await running.finally(() => this.#running.delete(running))
  }

  async #settle(phase: MovePhase): Promise<void> {
    for (let waitedMs = 0; this.#state.meta.move?.phase !== phase; waitedMs += POLL_MS) {
      if (waitedMs >= MARK_WAIT_MS_MAX) throw new HyperbyteError('conflict', 'the node has not learned of the move yet')
      await sleep(POLL_MS)
    }
    await Promise.allSettled(this.#running.keys())
  }

  async #begin(id: string, { databases, slice, isForServer = false, move }: PauseScope): Promise<void> {
    this.#forgetLapsed()
    let { meta } = this.#state
    // A resumed restore must not wait for the pause of its killed run. Of two running restores, the first then drops nothing.
    for (const [otherId, other] of this.#pauses) {
      if (!other.databases.some((name) => databases.includes(name))) continue
      this.#pauses.delete(otherId)
      // The killed run may have dropped the database.
      meta = other.meta
    }
    const region = slice && { ...slice, startNs: BigInt(slice.start), endNs: BigInt(slice.end) }
    const endMs = this.#monotonicMs() + (move?.leaseMs ?? (isForServer ? SERVER_LEASE_MS : LEASE_MS))
    this.#pauses.set(id, { databases, meta, region, isForServer, move: move && { ...move, isFrozen: false }, endMs })
    const earlier = [...this.#running].filter(
      ([, name]) => move !== undefined || name === slice?.database || databases.includes(name!),
    )
    await Promise.allSettled(earlier.map(([write]) => write))
  }

  #forgetLapsed(): void {
    for (const [id, { endMs }] of this.#pauses) if (endMs <= this.#monotonicMs()) this.#pauses.delete(id)
  }
}
