/**
 * The WAL that a restore replays: the records of the set. For a restore to a point in time, records from later sets
 * follow, up to the first that is too late or missing. Databases and policies that were made in between come from the
 * registries of the later sets. A later set counts when it has all that is restored, and adds nothing that the set left out.
 */

import {
  COPIES_DATABASE,
  decodeRegistry,
  isOfSlices,
  placeholderRecord,
  readRecordHead,
  repairIdOf,
  type StoredDatabase,
  storedDatabasesOf,
} from '../../engine/index.js'
import { type History, isFrom, isLogContinued, lastSharedSequence } from '../backup/history.js'
import { LogReader, wholeRecords } from '../backup/log-records.js'
import type { Manifest, Selection } from '../backup/repository/manifest.js'
import type { Repository } from '../backup/repository/repository.js'
import { readSegments } from '../backup/repository/segments.js'
import { isLogCovering, isRecordIn } from '../backup/selection.js'
import { parseTimeNs } from '../backup/set-id.js'

export interface LogEnd {
  sequence: bigint
  /** When the last record was written; null when it has no time, or there are no records. */
  timeNs: bigint | null
  /** That of the set which the last record is from. */
  history: History
}

export interface LogPlan {
  readonly laterDatabases: readonly StoredDatabase[]
  readonly end: LogEnd
  /**
   * True when the sets lack records between the end of this log and the chosen moment: no set has them, or no set of the
   * same node and history was made at that moment or later.
   */
  readonly hasGap: boolean
  /** The ids of the repairs that wrote records behind those of the set. The log may end in the middle of a slice. */
  readonly repairIds: readonly number[]
}

/** Which records follow those of the set. */
export interface LogGoal {
  readonly atNs: bigint
  readonly history: History
  /** The part that is restored. */
  readonly selection: Selection | null
}

export class RestoredLog {
  /** The first later set that was passed over because it has only some of what is restored; null = none. */
  narrowSet: string | null = null
  readonly #end: LogEnd
  #hasGap: boolean
  readonly #repository: Repository
  readonly #manifest: Manifest
  readonly #later: readonly Manifest[]
  readonly #goal: LogGoal | null

  private constructor(repository: Repository, manifest: Manifest, later: readonly Manifest[], goal: LogGoal | null) {
    this.#repository = repository
    this.#manifest = manifest
    this.#later = later
    this.#goal = goal
    const { log, restores = [] } = manifest
    this.#hasGap = goal !== null && ![manifest, ...later].some(({ time }) => parseTimeNs(time) >= goal.atNs)
    this.#end = { sequence: BigInt(log.flushedSequence), timeNs: null, history: restores }
  }

  /** `goal`: null = only the records of the set. */
  static async open(repository: Repository, manifest: Manifest, goal: LogGoal | null): Promise<RestoredLog> {
    if (goal === null) return new RestoredLog(repository, manifest, [], null)
    const later: Manifest[] = []
    for (const { id } of await repository.completeSets()) {
      if (id <= manifest.id) continue
      const next = await repository.manifest(id)
      if (next.instance === manifest.instance) later.push(next)
    }
    const own = later.filter((next) => isFrom(goal.history, next.restores ?? []) && isLogContinued(manifest, next))
    const wide = own.filter((next) => isLogCovering(next.selection, [manifest.selection, goal.selection]))
    const log = new RestoredLog(repository, manifest, wide, goal)
    // Such a set helps only if it continues the WAL of an earlier one.
    const lastSequence = (before: Manifest) =>
      BigInt((wide.findLast(({ id }) => id < before.id) ?? manifest).log.lastSequence)
    log.narrowSet =
      own.find((next) => !wide.includes(next) && BigInt(next.log.flushedSequence) <= lastSequence(next))?.id ?? null
    return log
  }

  /** Reads the log to its end, and finds the databases and policies that its records need and the set does not have. */
  async plan(): Promise<LogPlan> {
    const { log: whole, restores = [] } = this.#manifest
    if (this.#later.length === 0) {
      const timeNs = whole.lastTime === null ? null : BigInt(whole.lastTime)
      const end = { sequence: BigInt(whole.lastSequence), timeNs, history: restores }
      return { laterDatabases: [], end, hasGap: this.#hasGap, repairIds: [] }
    }
    const own = await this.#databasesOf(this.#manifest)
    /** Database → policy that is needed → the set that knows it. */
    const needed = new Map<string, Map<string, Manifest>>()
    const repairIds = new Set<number>()
    const log = new RestoredLog(this.#repository, this.#manifest, this.#later, this.#goal)
    for await (const { manifest, record } of log.#read(null)) {
      const { kind, database, retentionPolicy } = readRecordHead(record)
      if (kind !== 'points' || database === '') continue
      if (database === COPIES_DATABASE && manifest !== this.#manifest && isOfSlices(retentionPolicy))
        repairIds.add(repairIdOf(retentionPolicy))
      const isKnown = own.get(database)?.retentionPolicies.some(({ name }) => name === retentionPolicy) === true
      if (!isKnown) needed.set(database, (needed.get(database) ?? new Map()).set(retentionPolicy, manifest))
    }
    const laterDatabases: StoredDatabase[] = []
    for (const [name, policies] of needed) {
      for (const [policy, manifest] of policies) {
        const database = (await this.#databasesOf(manifest)).get(name)
        const retentionPolicies = database?.retentionPolicies.filter((each) => each.name === policy) ?? []
        const { defaultRetentionPolicy } = database ?? { defaultRetentionPolicy: policy }
        const kind = database?.hasCopies && { hasCopies: database.hasCopies }
        if (retentionPolicies.length > 0)
          laterDatabases.push({ name, retentionPolicies, defaultRetentionPolicy, ...kind })
      }
    }
    return { laterDatabases, end: log.#end, hasGap: log.#hasGap, repairIds: [...repairIds] }
  }

  /**
   * Bytes that a disk needs for the records: as they are, and then as rows in files, which take about as much as the packed
   * log.
   */
  async diskBytes(selection: Selection | null): Promise<number> {
    const { unpackedSize, segments } = this.#manifest.log
    const packedSize = segments.reduce((sum, { size }) => sum + size, 0)
    const isWhole = selection === null && this.#goal === null
    const byteCount = isWhole ? unpackedSize : await this.#recordBytes(selection)
    return byteCount * (1 + packedSize / Math.max(1, unpackedSize))
  }

  async #recordBytes(selection: Selection | null): Promise<number> {
    let byteCount = 0
    for await (const { length } of this.records(selection)) byteCount += length
    return byteCount
  }

  async #databasesOf({ registry }: Manifest): Promise<ReadonlyMap<string, StoredDatabase>> {
    for await (const entry of decodeRegistry(readSegments(this.#repository, registry))) {
      const databases = storedDatabasesOf(entry)
      if (databases !== null) return databases
    }
    return new Map()
  }

  /**
   * Yields one record at a time. A record of a database that is not selected becomes a placeholder.
   */
  async *records(selection: Selection | null): AsyncGenerator<Uint8Array> {
    const log = new RestoredLog(this.#repository, this.#manifest, this.#later, this.#goal)
    for await (const { record } of log.#read(selection)) yield record
  }

  async *#read(selection: Selection | null): AsyncGenerator<{ manifest: Manifest; record: Uint8Array }> {
    const end = this.#end
    for (const manifest of [this.#manifest, ...this.#later]) {
      const { log, restores = [] } = manifest
      const flushedSequence = BigInt(log.flushedSequence)
      const isLater = this.#goal !== null && manifest !== this.#manifest
      const lastShared = isLater ? lastSharedSequence(this.#goal.history, restores) : null
      if (lastShared !== null && (lastShared <= end.sequence || lastShared <= flushedSequence)) continue
      // The later set has these records only as rows in its files: its log begins behind them.
      if (flushedSequence > end.sequence) {
        this.#hasGap = true
        return
      }
      for await (const record of this.#recordsOf(manifest, selection)) {
        const { sequence, timeNs, database, retentionPolicy } = readRecordHead(record)
        if (lastShared !== null && sequence > lastShared) break
        // The number was used again: the directory was put back without a restore, or by a version that did not note it.
        if (sequence === end.sequence && end.timeNs !== null && timeNs !== end.timeNs) {
          this.#hasGap = true
          return
        }
        if (sequence <= end.sequence) continue
        if (this.#goal !== null && timeNs !== null && timeNs > this.#goal.atNs) return
        Object.assign(end, { sequence, timeNs, history: restores })
        const isIn = isRecordIn(this.#manifest.selection, database, retentionPolicy)
        yield { manifest, record: isIn ? record : placeholderRecord(sequence, timeNs ?? 0n) }
      }
    }
  }

  #recordsOf({ log }: Manifest, selection: Selection | null): AsyncGenerator<Uint8Array> {
    const bounds = { flushedSequence: BigInt(log.flushedSequence), lastSequence: BigInt(log.lastSequence) }
    return new LogReader(bounds, selection).read(wholeRecords(readSegments(this.#repository, log)))
  }
}
