/**
 * A restore that replaces a database first backs it up, and then drops it. A pause refuses the writes in between with an error on which
 * clients retry. It exists only in the memory of each node, and lapses unless the restore renews it. A pause that has lapsed or that a
 * restart has ended cannot be renewed. So a successful renewal proves that this node has acknowledged no write since the pause began.
 *
 * A pause may instead have a slice: it then refuses only the writes to those points, while the restore writes them. The slice of a view
 * is brief, so writes wait for its end. And while a whole server is replaced, a pause without databases turns each refusal of a name or
 * a login into such an error.
 *
 * The mark of a move refuses all changes in the same way. It is in the metadata, so it never lapses.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { HyperbyteError } from '../domain/errors.js'
import type { MetaState, MovePhase } from '../metadata/meta-state.js'
import { type Changer, checkMove, isSource } from '../metadata/move-mark.js'
import type { Region } from '../metadata/repair.js'
import type { PausedSlice, PauseScope, PauseStep } from '../ports/pause-step.js'
import type { PointOrder } from '../ports/write-request.js'
import type { Touches } from '../state/slice-locks.js'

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
}

export class WritePauses {
  readonly #state: { readonly meta: MetaState }
  readonly #monotonicMs: () => number
  readonly #pauses = new Map<string, WritePause & { endMs: number }>()
  /** The changes that have not ended, with the database of each client's write. */
  readonly #running = new Map<Promise<unknown>, string | null>()
  /** Takes the step `finish-views`. */
  finishViews = async (): Promise<void> => {}

  constructor(state: { readonly meta: MetaState }, monotonicMs: () => number) {
    this.#state = state
    this.#monotonicMs = monotonicMs
  }

  /** `begin` resolves when the earlier writes to the databases have ended. `renew` throws `conflict` when the pause is over. */
  async take(step: PauseStep): Promise<void> {
    if (step.kind === 'begin') return await this.#begin(step.id, step)
    if (step.kind === 'settle') return await this.#settle(step.phase)
    if (step.kind === 'finish-views') return await this.finishViews()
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

  /** While the names and logins of the whole server are about to arrive, the text that replaces a refusal of one. Otherwise null. */
  get serverPause(): string | null {
    const { meta } = this.#state
    if (meta.move !== undefined && !isSource(meta.move)) return checkMove(meta, 'client')
    return this.#pauses.size > 0 && this.list().some(({ isForServer }) => isForServer) ? SERVER_PAUSE : null
  }

  /** The error for a write to a paused slice, or null. Restores and views pass their own slices. */
  refusalOf(touches: Touches, { isRestore, isView }: PointOrder): HyperbyteError | null {
    if (this.#pauses.size === 0) return null
    for (const { region } of this.list()) {
      if (region === undefined || (region.isOfView ? isView : isRestore) || !touches(region)) continue
      return region.isOfView ? HELD_BY_VIEW : new HyperbyteError('unavailable', describePause(region.database))
    }
    return null
  }

  /** Throws `unavailable` while the database is paused. */
  check(database: string, changer: Changer = 'client'): void {
    this.#checkMove(changer)
    if (this.has(database)) throw new HyperbyteError('unavailable', describePause(database))
  }

  /** Runs the write, unless its database is paused. Repeats it while the slice of a view refuses it. */
  async admit<T>(database: string, write: () => Promise<T>, changer: Changer = 'client'): Promise<T> {
    for (let waitedMs = 0; ; waitedMs += POLL_MS) {
      this.check(database, changer)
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

  /** Runs a change that only a move holds back: a delete, a change of the metadata, or a view's write. */
  async admitChange<T>(changer: Changer, change: () => Promise<T>): Promise<T> {
    this.#checkMove(changer)
    const running = change()
    this.#running.set(running, null)
    return await running.finally(() => this.#running.delete(running))
  }

  #checkMove(changer: Changer): void {
    const refusal = checkMove(this.#state.meta, changer)
    if (refusal !== null) throw new HyperbyteError('unavailable', refusal)
  }

  async #settle(phase: MovePhase): Promise<void> {
    for (let waitedMs = 0; this.#state.meta.move?.phase !== phase; waitedMs += POLL_MS) {
      if (waitedMs >= MARK_WAIT_MS_MAX) throw new HyperbyteError('conflict', 'it has not learnt of the move yet')
      await sleep(POLL_MS)
    }
    await Promise.allSettled([...this.#running.keys()])
  }

  async #begin(id: string, { databases, slice, isForServer = false }: PauseScope): Promise<void> {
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
    const endMs = this.#monotonicMs() + (isForServer ? SERVER_LEASE_MS : LEASE_MS)
    this.#pauses.set(id, { databases, meta, region, isForServer, endMs })
    const earlier = [...this.#running].filter(([, name]) => name === slice?.database || databases.includes(name!))
    await Promise.allSettled(earlier.map(([write]) => write))
  }

  #forgetLapsed(): void {
    for (const [id, { endMs }] of this.#pauses) if (endMs <= this.#monotonicMs()) this.#pauses.delete(id)
  }
}

const SERVER_PAUSE = 'influx restore --full is replacing this server, or has to be repeated; try again'

export function describePause(database: string): string {
  return `a restore is replacing the database ${JSON.stringify(database)}; try again`
}
