/**
 * The buckets whose raw data has changed on this node, until it hands them over to the metadata. The list is fed where rows enter or
 * leave the node. The registry gets it in the batch of each flush, delete and copied file, and a replay of the WAL makes the rest anew.
 */

import { timeBoundsOf } from '../domain/columns/time-bounds.js'
import type { MeasurementBatch } from '../domain/points/point-batch.js'
import { coarsenRanges, type RangeSet, rangeAt, rangeSetOf } from '../domain/range-set.js'
import type { TableName } from '../domain/table-name.js'
import { ALL_TIME, intersection, isInside, later, rangeAround, type TimeRange } from '../domain/time-range.js'
import type { EngineState } from '../engine-state.js'
import { addBuckets, type BucketList, EACH_MEASUREMENT, NO_BUCKETS } from '../metadata/bucket-list.js'
import { hasViews, type MaterializedView, type ViewDefinition } from '../metadata/materialized-view.js'
import type { ShardGroup } from '../metadata/shard-groups.js'
import { bucketAt, type Window } from '../query/operators/window.js'
import { viewQueryOf } from '../query/views/view-query.js'
import type { MetaChange } from '../registry/registry.js'
import { wholeBuckets } from './view-bounds.js'

/** For each measurement. Above it, close ranges are joined. */
const RANGE_COUNT_MAX = 256

/** As the registry stores it. */
export interface StoredChanges extends Pick<ViewDefinition, 'name' | 'createdNs'> {
  readonly database: string
  readonly buckets: BucketList
  /** The end of the last shard group of the source that has expired on this node. */
  readonly floorNs: bigint
  /** The length of `MetaState.restores`. */
  readonly restoreCount: number
}

export class ViewChanges {
  #buckets = new Map<string, RangeSet>()
  /** These are on their way into the metadata. */
  #leaving = NO_BUCKETS
  #open: TimeRange = { startNs: 0n, endNs: 0n }
  floorNs = ALL_TIME.startNs
  /** Rises with each change of raw data. */
  revision = 0

  get buckets(): BucketList {
    return addBuckets(this.#buckets, this.#leaving)
  }

  add(measurement: string, ranges: readonly TimeRange[]): void {
    this.revision++
    if (ranges.length === 0) return
    const set = rangeSetOf([...(this.#buckets.get(measurement) ?? []), ...ranges])
    this.#buckets.set(measurement, coarsenRanges(set, RANGE_COUNT_MAX))
  }

  addAll(buckets: BucketList): void {
    for (const [measurement, set] of buckets) this.add(measurement, set)
  }

  /**
   * Adds the buckets of rows that are late. The clock counts beside `completeNs`, because the leader may be computing a bucket before
   * this node hears of that.
   */
  addRows({ measurement, timestamps, rowCount }: MeasurementBatch, window: Window, completeNs: bigint, nowNs: bigint) {
    if (!isInside(this.#open, nowNs)) this.#open = bucketAt(window, nowNs)
    const endNs = later(completeNs, this.#open.startNs)
    if (rowCount === 0 || timeBoundsOf(timestamps, rowCount).minNs >= endNs) return
    const known = this.#buckets.get(measurement) ?? []
    this.add(measurement, newBuckets(timestamps.subarray(0, rowCount), endNs, known, window))
  }

  /** Empties the list when `send` succeeds. Buckets that change meanwhile stay. */
  async handOver(send: (buckets: BucketList) => Promise<void>): Promise<void> {
    this.#leaving = this.#buckets
    this.#buckets = new Map()
    try {
      await send(this.#leaving)
    } catch (error) {
      this.addAll(this.#leaving)
      throw error
    } finally {
      this.#leaving = NO_BUCKETS
    }
  }
}

function newBuckets(timestamps: BigInt64Array, endNs: bigint, known: RangeSet, window: Window): TimeRange[] {
  const found = new Map<bigint, TimeRange>()
  let last: TimeRange = { startNs: 0n, endNs: 0n }
  for (let row = 0; row < timestamps.length; row++) {
    const timeNs = timestamps[row]
    if (timeNs >= endNs || (timeNs >= last.startNs && timeNs < last.endNs)) continue
    const listed = rangeAt(known, timeNs)
    last = listed ?? bucketAt(window, timeNs)
    if (listed === null) found.set(last.startNs, last)
  }
  return [...found.values()]
}

export class ChangedBuckets {
  readonly #state: EngineState
  /** By `keyOf`. A snapshot of the metadata replaces the objects of all definitions, so they cannot be the keys. */
  readonly #byView = new Map<string, ViewChanges>()
  #isAnyStored = false

  constructor(state: EngineState) {
    this.#state = state
  }

  /** Call it before the replay of the WAL. */
  async load(): Promise<void> {
    const stored = (await this.#state.stores.registry.changedBuckets()) as readonly StoredChanges[]
    this.#isAnyStored = stored.length > 0
    for (const { database, buckets, floorNs, ...view } of stored) {
      const changes = this.of(database, view)
      changes.addAll(buckets)
      changes.floorNs = floorNs
    }
    // This node may have written rows that the next leader has not seen.
    for (const { database, definition, progress } of this.views()) {
      this.of(database, definition).addAll(progress.running?.buckets ?? NO_BUCKETS)
    }
    // The backup of a node may have the end of a step without its rows. Without a WAL, each crash loses rows.
    const isRestored = this.#state.hasStamps && this.#restoreCount !== (stored[0]?.restoreCount ?? 0)
    if (isRestored || !this.#state.stores.wal.isKept) this.noteLoss()
  }

  /** The views of all databases, in order of creation. */
  views(): (MaterializedView & { readonly database: string })[] {
    const databases = [...this.#state.meta.databases.values()]
    return databases.flatMap(({ name, views = [] }) => views.map((view) => ({ database: name, ...view })))
  }

  of(database: string, view: Pick<ViewDefinition, 'name' | 'createdNs'>): ViewChanges {
    const key = keyOf(database, view)
    return this.#byView.get(key) ?? this.#byView.set(key, new ViewChanges()).get(key)!
  }

  noteRows(database: string, retentionPolicy: string, parts: readonly MeasurementBatch[]): void {
    for (const { definition, progress } of this.#viewsOf(database)) {
      if (definition.sourcePolicy !== retentionPolicy) continue
      const { reads, window } = viewQueryOf(definition)
      const changes = this.of(database, definition)
      const nowNs = this.#state.options.nowNs()
      for (const part of parts) if (reads(part.measurement)) changes.addRows(part, window, progress.completeNs, nowNs)
    }
  }

  /**
   * Notes that rows of a source or of a view were deleted or replaced. Call it while their field types exist, and record the returned
   * changes together with that. `retentionPolicy` '' = all policies.
   */
  noteRange({ database, retentionPolicy, measurement }: TableName, range: TimeRange): MetaChange[] {
    const views = this.#viewsOf(database)
    for (const { definition } of views) {
      const { sourcePolicy, targetPolicy, reads, sourceOf, window } = viewQueryOf(definition)
      const isSource = ['', sourcePolicy].includes(retentionPolicy) && reads(measurement)
      const source = isSource ? measurement : ['', targetPolicy].includes(retentionPolicy) && sourceOf(measurement)
      if (!source) continue
      const groups: readonly TimeRange[] = this.#state
        .runtime(database)
        .fieldTypes.groupsIn(sourcePolicy, source, range)
      if (groups.length === 0) continue
      const changed = intersection(intersection(range, ALL_TIME), groups.reduce(rangeAround))
      this.of(database, definition).add(source, [wholeBuckets(window, changed)])
    }
    return views.length === 0 ? [] : this.toStore()
  }

  /** Notes that any row may be lost. */
  noteLoss(): void {
    for (const { database, definition } of this.views()) this.of(database, definition).add(EACH_MEASUREMENT, [ALL_TIME])
  }

  /** Call it before the group is dropped. A replay of the WAL cannot tell expiry from DROP SHARD. */
  async noteExpiry({ database, retentionPolicy, endNs }: ShardGroup): Promise<void> {
    const views = this.#viewsOf(database).filter(({ definition }) => definition.sourcePolicy === retentionPolicy)
    for (const { definition } of views) {
      const changes = this.of(database, definition)
      changes.floorNs = later(changes.floorNs, endNs)
    }
    if (views.length > 0) await this.save()
  }

  /** Never rejects: on a full disk, the next flush or delete stores the list. */
  async save(): Promise<void> {
    const { commits } = this.#state
    await commits
      .takeTurn(() => commits.record(this.toStore()))
      .catch((error) => this.#state.logFault('store the changed buckets of materialized views', error))
  }

  /** The registry reads the list when it writes, so a change that had to wait cannot store an older list. */
  toStore(): MetaChange[] {
    if (!this.#isAnyStored && !hasViews(this.#state.meta)) return []
    return [{ kind: 'set-changed-buckets', read: () => this.#read() }]
  }

  #read(): StoredChanges[] {
    const views = this.views()
    const keys = new Set(views.map(({ database, definition }) => keyOf(database, definition)))
    for (const key of this.#byView.keys()) if (!keys.has(key)) this.#byView.delete(key)
    this.#isAnyStored = views.length > 0
    return views.map(({ database, definition: { name, createdNs } }) => {
      const { buckets, floorNs } = this.of(database, { name, createdNs })
      return { database, name, createdNs, buckets, floorNs, restoreCount: this.#restoreCount }
    })
  }

  get #restoreCount(): number {
    return this.#state.meta.restores?.length ?? 0
  }

  #viewsOf(database: string): readonly MaterializedView[] {
    return this.#state.database(database)?.views ?? []
  }
}

function keyOf(database: string, { name, createdNs }: Pick<ViewDefinition, 'name' | 'createdNs'>): string {
  return `${createdNs} ${database.length} ${database}${name}`
}
