/**
 * A server's part in `hyperbyte move`, as its source or its target. `metadata/move-mark.ts` has the phases, `state/write-pauses.ts`
 * has the source's lease, and `operations/move` copies the points and takes these steps. Each step may be repeated.
 */

import { HyperbyteError } from '../domain/errors.ts'
import type { TimeRange } from '../domain/time-range.ts'
import type { ContinuousQueryInfo } from '../maintenance/continuous-queries.ts'
import type { PolicyNamespace } from '../metadata/buckets/bucket-state.ts'
import { closeViews } from '../metadata/close-views.ts'
import { GATES_LEVEL, type MetaState, type MovePhase } from '../metadata/meta-state.ts'
import { mapDatabases, portableMetadata, requirePhase } from '../metadata/move-mark.ts'
import type { PauseStep } from '../ports/pause-step.ts'
import type { ViewStatus } from '../query/show/show-views.ts'
import type { Metadata } from '../state/engine-metadata.ts'
import type { RowStore } from '../state/row-store.ts'
import { continueViews } from './continue-views.ts'
import { describeMove, findObstacles, type MoveReport } from './describe-move.ts'
import {
  movedDatabases,
  type PolicyLayout,
  readLayout,
  readTables,
  type TableLayout,
  takeLayout,
} from './move-layout.ts'

/** `peer` is the address of the other server. */
export type MoveStep = { readonly id: string; readonly peer: string } & StepKind

type StepKind =
  /** On the source, in this order. `pause` takes a lease, and resolves when no node has a client's change under way. */
  | { readonly kind: 'pause'; readonly leaseMs: number }
  /** It resolves when the views are up to date, and this node has all rows. */
  | { readonly kind: 'freeze' }
  /** It makes the pause permanent, unless the lease has lapsed on any node. */
  | { readonly kind: 'commit' }
  /** After the target has opened. */
  | { readonly kind: 'retire' }
  /** On the target, in this order. */
  | { readonly kind: 'begin' }
  | { readonly kind: 'lay-out'; readonly layout: readonly PolicyLayout[] }
  | { readonly kind: 'install'; readonly meta: MetaState }
  /** Ends the lease and removes the mark, so that the server takes changes again. */
  | { readonly kind: 'release' }

export interface MoveDependencies {
  readonly state: Metadata
  /** No mark holds this one back. */
  readonly writer: RowStore['writer']
  readonly pauseWrites: (step: PauseStep) => Promise<void>
  readonly views: () => readonly ViewStatus[]
  readonly continuousQueries: () => readonly ContinuousQueryInfo[]
}

const PURPOSE = 'a move'

export class Moves {
  readonly #deps: MoveDependencies

  constructor(deps: MoveDependencies) {
    this.#deps = deps
  }

  report(): MoveReport {
    return describeMove(this.#deps.state, this.#deps.views())
  }

  layout(): PolicyLayout[] {
    return readLayout(this.#deps.state)
  }

  tables(place: PolicyNamespace, range: TimeRange): TableLayout[] {
    return readTables(this.#deps.state, place, range)
  }

  /** The metadata as the target must have it. Throws `conflict` while it can still change. */
  metadata(): MetaState {
    const { state, views, continuousQueries } = this.#deps
    if (!state.pauses.list().some(({ move }) => move?.isFrozen))
      requirePhase(state.meta, ['paused', 'retired', 'installed'])
    // A single node keeps the runs of its continuous queries apart.
    const queries = Map.groupBy(continuousQueries(), ({ database }) => database)
    const databases = mapDatabases({ ...state.meta, databases: movedDatabases(state.meta) }, (database) => {
      const own = (queries.get(database.name) ?? []).map(({ name, text, run }) => ({ name, text, ...(run && { run }) }))
      return { ...database, continuousQueries: [...own, ...continueViews(state, database)] }
    })
    return portableMetadata(closeViews({ ...state.meta, databases }, state.options.nowNs(), views()))
  }

  /** Throws `conflict` in the wrong phase or while a node is away. */
  async take(step: MoveStep): Promise<void> {
    const { state, writer, pauseWrites } = this.#deps
    const { id, peer } = step
    state.requireLevel(GATES_LEVEL, PURPOSE)
    switch (step.kind) {
      case 'pause':
        requirePhase(state.meta, [null])
        return await pauseWrites({ kind: 'begin', id, databases: [], move: { peer, leaseMs: step.leaseMs } })
      case 'freeze':
        return await this.#freeze(step)
      case 'commit':
        return await this.#commit(step)
      case 'retire':
        await writer.applyMeta({ kind: 'mark-move', id, mark: { id, phase: 'retired', peer } })
        return await pauseWrites({ kind: 'end', id, sparesAbsent: true })
      case 'begin':
        return await this.#enter('filling', step)
      case 'lay-out':
        requirePhase(state.meta, ['filling'])
        // That also waits for the writes of a killed run, which could otherwise overwrite proved points.
        await this.#enter('filling', step)
        await state.options.consensus?.catchUp('confirmed-rows', PURPOSE)
        return await takeLayout(state, writer, step.layout)
      case 'install':
        return await writer.applyMeta({ kind: 'install-metadata', id, meta: step.meta })
      case 'release':
        // A node that misses this ends its lease by itself.
        await pauseWrites({ kind: 'end', id, sparesAbsent: true }).catch(() => {})
        if (state.meta.move !== undefined) await writer.applyMeta({ kind: 'mark-move', id, mark: null })
        return
      default:
        throw new HyperbyteError('invalid', 'the request is not a valid step of a move')
    }
  }

  async #freeze({ id }: MoveStep): Promise<void> {
    const { state, pauseWrites, views } = this.#deps
    await pauseWrites({ kind: 'finish-views', id })
    const [obstacle] = findObstacles(state, views())
    if (obstacle !== undefined) throw new HyperbyteError('conflict', obstacle)
    await pauseWrites({ kind: 'freeze', id })
    await catchUpWithAll(state)
  }

  /** The second renewal proves that each node still had its lease when it learnt of the mark, and so has taken no change in between. */
  async #commit(step: MoveStep): Promise<void> {
    const { writer, pauseWrites } = this.#deps
    const { id } = step
    await pauseWrites({ kind: 'renew', id })
    try {
      await this.#enter('paused', step)
      await pauseWrites({ kind: 'renew', id })
    } catch (error) {
      await writer.applyMeta({ kind: 'mark-move', id, mark: null })
      throw error
    }
  }

  /** Resolves when the changes that the nodes have admitted before the phase have ended. */
  async #enter(phase: MovePhase, { id, peer }: MoveStep): Promise<void> {
    const { state, writer, pauseWrites } = this.#deps
    const { move } = state.meta
    if (move?.id !== id || move.phase !== phase)
      await writer.applyMeta({ kind: 'mark-move', id, mark: { id, phase, peer } })
    await pauseWrites({ kind: 'settle', id, phase, sparesAbsent: phase === 'filling' })
  }
}

/** A node that is silent may have points that it alone has acknowledged. Throws `conflict`. */
export async function catchUpWithAll({ options }: Metadata): Promise<void> {
  const [silent] = (await options.consensus?.catchUp('all-rows', PURPOSE)) ?? []
  if (silent !== undefined) throw new HyperbyteError('conflict', `node ${silent} does not answer`)
}
