/**
 * Gives the files of this node to others, and takes theirs: a table in one shard group at a time, while writes, queries and merges
 * go on. Rows have stamps, so a row that comes twice counts once.
 */

import { setImmediate } from 'node:timers/promises'
import { type Bucket, bucketKey } from '../domain/bucket.js'
import { groupBy } from '../domain/collections/group-by.js'
import { HyperbyteError } from '../domain/errors.js'
import { tableKey } from '../domain/table-name.js'
import { ALL_TIME, later } from '../domain/time-range.js'
import { finish } from '../domain/work/steps.js'
import type { FieldTypeEntry } from '../metadata/field-types.js'
import { seriesMeant } from '../metadata/leave-out-removed.js'
import { type RowRemoval, removalsAfter } from '../metadata/row-removals.js'
import { encodeSeriesKey } from '../metadata/series/series-key.js'
import { TagSeriesIndex } from '../metadata/tag-index/tag-series-index.js'
import type { FileEntry } from '../registry/file-entry.js'
import type { MetaChange } from '../registry/registry.js'
import { asLocal } from '../registry/tier-entries.js'
import type { TombstoneEntry } from '../registry/tombstone-entry.js'
import type { DatabaseRuntime } from '../state/database-runtime.js'
import type { EngineState } from '../state/engine-state.js'
import { rememberMeasurements } from '../state/stored-facts.js'
import { keepReplaced } from '../storage/files/keep-replaced.js'
import type { Flusher } from '../upkeep/flusher.js'
import type { DayDigests, RowDigests } from '../upkeep/row-digests.js'
import type { BucketFiles, BucketSource, HeldBuckets, ReplicaBuckets } from './replica.js'

export interface LocalBucketsParts {
  readonly state: EngineState
  readonly flusher: Flusher
  /** Null when the rows are not in files. */
  readonly digests: RowDigests | null
}

export class LocalBuckets implements ReplicaBuckets {
  readonly #parts: LocalBucketsParts

  constructor(parts: LocalBucketsParts) {
    this.#parts = parts
  }

  damaged(): readonly Bucket[] {
    const { damages, fileDamages, storage } = this.#parts.state
    if (damages.list().length === 0) return []
    const files = [...storage.tables()].flatMap((table) => table.files.filter(fileDamages.isFaulty))
    return [...groupBy(files, bucketKey).values()].map(([{ table, bucketStartNs }]) => ({ table, bucketStartNs }))
  }

  get hasLostRecords(): boolean {
    return this.#lossIds().length > 0
  }

  async endLoss(): Promise<void> {
    await this.#parts.state.damages.accept(new Set(this.#lossIds()))
  }

  #lossIds(): number[] {
    return this.#parts.state.damages.list().flatMap(({ kind, id }) => (kind === 'lost-records' ? id : []))
  }

  async hold(self: number, wanted: readonly Bucket[] | null): Promise<HeldBuckets> {
    const { state, flusher } = this.#parts
    const positions = new Map([...state.received.all(), [BigInt(self), state.wal.acknowledgedSequence]])
    // Until then the rows of these records are in the memtable.
    await setImmediate()
    await flusher.flushAll()
    return await state.commits.takeTurn(async () => {
      const hold = state.storage.holdFiles()
      const buckets = this.#list(wanted)
      hold.keepOnly(buckets.flatMap(({ files }) => files))
      return {
        positions,
        appliedIndex: state.appliedIndex,
        clock: state.clock.read(0n),
        // Each node has objects of its own.
        buckets: buckets.map((bucket) => ({ ...bucket, files: bucket.files.map(asLocal) })),
        file: (id) => {
          const bytes = hold.read(id)
          if (bytes === null) throw new HyperbyteError('invalid', `file ${id} is not held`)
          return bytes
        },
        release: hold.release,
      }
    })
  }

  #list(wanted: readonly Bucket[] | null): BucketFiles[] {
    const { storage, runtimes, fileDamages } = this.#parts.state
    const tables = [...storage.tables()]
    const files = groupBy(
      tables.flatMap((table) => table.files),
      bucketKey,
    )
    const types = groupBy([...runtimes.values()].flatMap(typesOf), bucketKey)
    const hidden = groupBy(
      tables.flatMap(({ tombstones }) => tombstones),
      ({ table }) => tableKey(table),
    )
    const buckets = new Map([...types.values(), ...files.values()].map(([first]) => [bucketKey(first), first]))
    return (wanted ?? [...buckets.values()]).map(({ table, bucketStartNs }) => {
      const key = bucketKey({ table, bucketStartNs })
      const held = files.get(key) ?? []
      const faulty = held.find(fileDamages.isFaulty)
      if (faulty !== undefined) throw new HyperbyteError('corrupt', `${faulty.path} is damaged there, too`)
      return {
        table,
        bucketStartNs,
        files: held,
        hidden: hiddenIn(held, hidden.get(tableKey(table)) ?? []),
        types: (types.get(key) ?? []).map(({ entry }) => entry),
      }
    })
  }

  async digests(isNow: boolean): Promise<DayDigests> {
    const { flusher, digests } = this.#parts
    if (digests === null) return { days: [], unsure: [] }
    if (isNow) {
      await flusher.flushAll()
      await digests.finish()
    }
    return await digests.list()
  }

  async pass(positions: ReadonlyMap<bigint, bigint>): Promise<void> {
    const { received, registry } = this.#parts.state
    // After a crash, the replay of an earlier DROP or DELETE would take the copied rows too, and no log would bring them again.
    await this.#parts.flusher.flushLog()
    await this.#parts.state.commits.takeTurn(async () => {
      const marks = received.pass(positions)
      if (marks !== null) await registry.apply([{ kind: 'set-positions', positions: marks }])
    })
  }

  async adopt(bucket: BucketFiles, source: BucketSource): Promise<void> {
    const { appliedIndex, clock, coveredSequence, read, isCorrection = false, isLastResort = false } = source
    const { state, flusher } = this.#parts
    const { registry } = state
    state.clock.hear(clock)
    const isReplaced = (file: FileEntry): boolean =>
      (coveredSequence !== null && file.maxSequence <= coveredSequence) ||
      (isLastResort && state.fileDamages.isFaulty(file))
    if (!isCorrection && this.#hasSame(bucket, isReplaced)) return
    let copies: readonly FileEntry[] = []
    const announce = async (announced: readonly FileEntry[]): Promise<void> => {
      copies = announced
      const notes = announced.map(({ id, sha256 }): MetaChange => ({ kind: 'remove-file', id, sha256 }))
      if (notes.length > 0) await registry.apply(notes)
    }
    try {
      await state.storage.copyBucket({ bucket, files: bucket.files, read, announce })
      const runtime = state.runtimes.get(bucket.table.database)
      // Outside of the turn, because it reads the files. Inside, what it has found is in the cache.
      if (runtime !== undefined) await this.#findSeries(runtime, bucket.table.measurement, copies, [])
      if (isCorrection) await this.#keepReplaced(bucket, isReplaced)
      await flusher.holdBack(() =>
        state.commits.takeTurn(() => this.#putInPlace({ bucket, copies, isReplaced, appliedIndex })),
      )
    } catch (error) {
      state.storage.discardCopies(copies)
      throw error
    }
    await state.saveShardGroups()
  }

  async #keepReplaced({ table, bucketStartNs }: Bucket, isReplaced: (file: FileEntry) => boolean): Promise<void> {
    const { storage, options } = this.#parts.state
    const files = storage.filesOf(table).filter((file) => file.bucketStartNs === bucketStartNs && isReplaced(file))
    // The object of a cold file stays in the bucket for a day.
    const names = files.filter(({ cold }) => cold === undefined).map((file) => file.path)
    await keepReplaced(options.dataDir, names, Number(options.nowNs() / 1_000_000n)).catch((error) =>
      this.#parts.state.logFault('keep the files that are replaced', error),
    )
  }

  /** No flush, delete or drop of rows runs meanwhile. */
  async #putInPlace({ bucket, copies, isReplaced, appliedIndex }: CopiedBucket): Promise<void> {
    const { state } = this.#parts
    const { storage, runtimes } = state
    const { database, retentionPolicy, measurement } = bucket.table
    const runtime = runtimes.get(database)
    if (runtime === undefined || state.policy(database, retentionPolicy) === undefined) {
      return storage.discardCopies(copies)
    }
    if ((state.meta.forgottenIndex ?? 0) > appliedIndex) {
      throw new HyperbyteError('unavailable', 'the nodes have discarded old deletes meanwhile; the copy starts again')
    }
    // All rows are from nodes that did not know of these.
    const unknown = removalsAfter(state.meta, BigInt(appliedIndex), database, retentionPolicy)
    const removals = copies.length === 0 ? [] : unknown.filter((each) => ['', measurement].includes(each.measurement))
    const series = await this.#findSeries(runtime, measurement, copies, tombstonesOf(bucket, copies))
    const tombstones = [
      ...tombstonesOf(bucket, copies),
      ...removals.map((removal) => tombstoneOf(runtime, removal, bucket, copies, series)),
    ]
    const visible = removals.length === 0 ? series : await this.#findSeries(runtime, measurement, copies, tombstones)
    const types = removals.some(({ isDrop }) => isDrop) && visible.length === 0 ? [] : bucket.types
    await state.commits.applyInTurn(storage.adopt({ bucket, files: copies, tombstones, isReplaced }), () => {
      state.feed.interrupt('this node has copied files from another one')
      for (const ordinal of visible) runtime.seriesIndex.add(ordinal)
      if (copies.length > 0) state.openShardGroup(bucket)
      recordTypes(runtime, types)
      const facts = rememberMeasurements(runtime, new Set([measurement]))
      const policy = state.policy(database, retentionPolicy)!
      const span = state.shardGroups.spanAt(database, policy, later(bucket.bucketStartNs, ALL_TIME.startNs))
      const woken = state.changedBuckets.noteRange(bucket.table, span, 'replaced')
      return [...facts, ...woken, { kind: 'set-stamp', stamp: state.clock.read(0n) }]
    })
  }

  /** The series with visible rows. */
  async #findSeries(
    { seriesTable }: DatabaseRuntime,
    measurement: string,
    copies: readonly FileEntry[],
    tombstones: readonly TombstoneEntry[],
  ): Promise<Uint32Array> {
    const isKnown = (id: bigint): boolean => seriesTable.ordinalOfId(id) >= 0
    const { ids, unknown } = await this.#parts.state.storage.seriesInCopies(copies, tombstones, isKnown)
    for (const tags of unknown) seriesTable.internKey(encodeSeriesKey(measurement, tags))
    return Uint32Array.from(ids, (id) => seriesTable.ordinalOfId(id))
  }

  /** Whether the same files are here, and no other ones that would go. */
  #hasSame({ table, bucketStartNs, files }: BucketFiles, isReplaced: (file: FileEntry) => boolean): boolean {
    const { storage, fileDamages } = this.#parts.state
    const own = storage.filesOf(table).filter((file) => file.bucketStartNs === bucketStartNs)
    const [theirs, ours] = [files, own.filter((file) => !fileDamages.isFaulty(file))].map(
      (some) => new Set(some.map(({ sha256 }) => sha256)),
    )
    return (
      files.length > 0 &&
      files.every(({ sha256 }) => ours.has(sha256)) &&
      own.every((file) => (theirs.has(file.sha256) && !fileDamages.isFaulty(file)) || !isReplaced(file))
    )
  }
}

interface CopiedBucket {
  readonly bucket: BucketFiles
  /** The files of the bucket, in the same order, with the numbers that they have here. */
  readonly copies: readonly FileEntry[]
  readonly isReplaced: (file: FileEntry) => boolean
  readonly appliedIndex: number
}

function typesOf({ name: database, fieldTypes }: DatabaseRuntime): (Bucket & { readonly entry: FieldTypeEntry })[] {
  return Array.from(fieldTypes.entries(), (entry) => {
    const { retentionPolicy, measurement, startNs } = entry
    return { table: { database, retentionPolicy, measurement }, bucketStartNs: startNs, entry }
  })
}

function hiddenIn(files: readonly FileEntry[], tombstones: readonly TombstoneEntry[]): BucketFiles['hidden'] {
  return tombstones.flatMap(({ range, seriesIds, fileIds }) => {
    const touched = files.filter(({ id }) => fileIds.has(id)).map(({ id }) => id)
    return touched.length === 0 ? [] : { range, seriesIds: seriesIds && [...seriesIds], fileIds: touched }
  })
}

/** What the other node has hidden. */
function tombstonesOf({ table, files, hidden }: BucketFiles, copies: readonly FileEntry[]): TombstoneEntry[] {
  const ids = new Map(files.map(({ id }, i) => [id, copies[i].id]))
  return hidden.map(({ range, seriesIds, fileIds }) => ({
    id: 0,
    table,
    range,
    seriesIds: seriesIds && new Set(seriesIds),
    fileIds: new Set(fileIds.map((id) => ids.get(id)!)),
  }))
}

/** What was removed since. `series`: all that the copies have. */
function tombstoneOf(
  { seriesTable }: DatabaseRuntime,
  { range, condition }: RowRemoval,
  { table }: Bucket,
  copies: readonly FileEntry[],
  series: Uint32Array,
): TombstoneEntry {
  const fileIds = new Set(copies.map(({ id }) => id))
  if (condition === null) return { id: 0, table, range, seriesIds: null, fileIds }
  const index = new TagSeriesIndex(seriesTable)
  for (const ordinal of series) index.add(ordinal)
  const meant = finish(seriesMeant(index, table.measurement, condition))
  return { id: 0, table, range, seriesIds: new Set(Array.from(meant, (each) => seriesTable.idOf(each))), fileIds }
}

/** The other node may have no rows of a measurement of which this one has some in memory. */
function recordTypes({ fieldTypes }: DatabaseRuntime, types: readonly FieldTypeEntry[]): void {
  const isKnown = ({ retentionPolicy, startNs, measurement }: FieldTypeEntry): boolean =>
    fieldTypes.shardGroup(retentionPolicy, startNs)?.measurements.has(measurement) ?? false
  for (const entry of types) {
    const { isDormant, ...type } = entry
    fieldTypes.record([isKnown(entry) ? type : entry])
    if (!isDormant) fieldTypes.setDormant(entry.retentionPolicy, entry.startNs, entry.measurement, false)
  }
}
