/**
 * Digests of all stored points, by table and day, with which the nodes of a cluster find out whether they have the same. A day is
 * digested when its files have been the same for a while, and again after a merge: this also finds what a merge has lost.
 *
 * A day is also digested before its files move to a bucket. The registry keeps the digests of such days, so a start downloads nothing.
 */

import { type Bucket, bucketKey } from '../domain/bucket.js'
import { groupBy } from '../domain/collections/group-by.js'
import { pushAll } from '../domain/collections/push-all.js'
import type { TableName } from '../domain/table-name.js'
import { ALL_TIME, floorToInterval, type TimeRange, type TimeSpan } from '../domain/time-range.js'
import { StoppableWaits } from '../domain/work/stoppable-waits.js'
import { type FileEntry, tablesIn } from '../registry/file-entry.js'
import type { MetaChange, StoredDigest } from '../registry/meta-change.js'
import type { FileState } from '../state/file-state.js'
import { forgetReplaced } from '../storage/files/keep-replaced.js'
import { DIGEST_VERSION } from '../storage/sql/digest-rows.js'
import { filesByShardGroup, type TableState } from '../storage/table-state.js'
import { clipSpan } from '../storage/time-span.js'

const DAY_NS = 86_400_000_000_000n
/** Longer shard groups have longer days. */
const DAYS_PER_GROUP_MAX = 400n
/** Looks in the time that files have to rest. */
const LOOKS = 5
/** After each piece of work it rests this many times as long. So it uses a fifth of a core. */
const REST_FACTOR = 4
/** The clocks of nodes that talk to each other differ by an hour at most. */
const SKEW_NS_MAX = 3_600_000_000_000n

/** Points of one table in a range of time, in one shard group. */
export interface DayDigest extends Bucket {
  readonly startNs: bigint
  /** See digest-rows.ts. */
  readonly digest: string
}

/** A day that is in neither list has no points. */
export interface DayDigests {
  readonly days: readonly DayDigest[]
  readonly unsure: readonly UnsureRange[]
}

/** Points there are being written, have not been digested, or are about to expire. */
interface UnsureRange extends TimeRange {
  readonly table: TableName
  /** The digest could not be computed. Nodes before 0.6.0 do not say. */
  readonly hasFailed?: boolean
}

interface Day {
  readonly table: TableState
  readonly bucketStartNs: bigint
  readonly range: TimeRange
  /** Names the files with the points, and what is hidden in them. */
  readonly content: string
  readonly hasColdFile: boolean
  /** Another node may have dropped the shard group already. */
  readonly isExpiring: boolean
}

interface KnownDay {
  readonly content: string
  readonly sinceMs: number
  digest: string | null
  hasFailed?: true
}

export class RowDigests {
  readonly #state: FileState
  readonly #restMs: number
  readonly #waits = new StoppableWaits()
  #known = new Map<string, KnownDay>()
  #stored = new Map<string, StoredDigest>()
  #running: Promise<void> = Promise.resolve()

  /** `restMs`: how long the files of a day have to be the same; 0 = there are no digests. */
  constructor(state: FileState, restMs: number) {
    this.#state = state
    this.#restMs = restMs
  }

  async load(): Promise<void> {
    this.#stored = await this.#state.registry.digests()
  }

  start(): void {
    if (this.#restMs > 0) this.#running = this.#run()
  }

  async stop(): Promise<void> {
    this.#waits.stop()
    await this.#running
  }

  async list(): Promise<DayDigests> {
    const days: DayDigest[] = []
    const unsure: UnsureRange[] = []
    for (const day of await this.#days()) {
      const { bucketStartNs, range } = day
      const { name: table } = day.table
      const { digest, hasFailed = false } = this.#entryOf(day)
      if (digest === null || day.isExpiring) unsure.push({ table, hasFailed: hasFailed && !day.isExpiring, ...range })
      else if (digest !== '') days.push({ table, bucketStartNs, startNs: range.startNs, digest })
    }
    for (const { table, minNs, maxNs } of this.#state.storage.spansInMemory()) {
      unsure.push({ table, hasFailed: false, startNs: minNs, endNs: maxNs + 1n })
    }
    return { days, unsure }
  }

  /** Digests everything that is in files, also what has not rested. */
  async finish(): Promise<void> {
    await this.#digestAll(0, async () => {})
  }

  /** Digests the days of files that are about to become cold, and stores the results. */
  async prepareMove(files: readonly FileEntry[]): Promise<void> {
    if (this.#restMs === 0) return
    const { storage } = this.#state
    const members = files.flatMap((file) => tablesIn(file).map((table) => ({ ...file, table })))
    const days = [...groupBy(members, bucketKey).values()].flatMap((moving) => {
      const [{ table: name, bucketStartNs }] = moving
      const table = storage.table(name)
      const ofGroup = table === undefined ? [] : this.#daysOf(table, bucketStartNs, table.filesOfGroup(bucketStartNs))
      return ofGroup.filter(({ range }) => moving.some((file) => clipSpan(file, range) !== null))
    })
    for (const day of days) {
      if (this.#waits.isStopped) return
      const entry = this.#entryOf(day)
      this.#known.set(keyOf(day), entry)
      if (entry.digest === null) await this.#digest(day, entry, () => storage.pause())
    }
    await this.#store(days, [])
  }

  async #run(): Promise<void> {
    while (!this.#waits.isStopped) {
      await this.#waits.wait(this.#restMs / LOOKS)
      const { dataDir, monotonicMs } = this.#state.options
      await forgetReplaced(dataDir, this.#state.trustedClock).catch((error) =>
        this.#state.logFault('remove files that others have replaced', error),
      )
      let startedMs = monotonicMs()
      await this.#digestAll(this.#restMs, async () => {
        await this.#waits.wait((monotonicMs() - startedMs) * REST_FACTOR)
        startedMs = monotonicMs()
      })
    }
  }

  async #digestAll(restMs: number, pause: () => Promise<void>): Promise<void> {
    const nowMs = this.#state.options.monotonicMs()
    const days = await this.#days()
    const known = new Map(days.map((day) => [keyOf(day), this.#entryOf(day, nowMs)]))
    const gone = [...this.#stored.keys()].filter((key) => !known.has(key))
    this.#known = known
    for (const day of days) {
      const entry = known.get(keyOf(day))
      if (entry === undefined || entry.digest !== null || nowMs - entry.sinceMs < restMs) continue
      if (this.#waits.isStopped) break
      await this.#digest(day, entry, pause)
    }
    const cold = days.filter(({ hasColdFile }) => hasColdFile)
    await this.#store(cold, gone).catch((error) => this.#state.logFault('store the digests of cold files', error))
  }

  #entryOf(day: Day, sinceMs = this.#state.options.monotonicMs()): KnownDay {
    const { content } = day
    const [known, stored] = [this.#known.get(keyOf(day)), this.#stored.get(keyOf(day))]
    if (known?.content === content) return known
    return { content, sinceMs, digest: stored?.content === content ? stored.digest : null }
  }

  /** `gone`: the keys of days that no longer have files. */
  async #store(days: readonly Day[], gone: readonly string[]): Promise<void> {
    const fresh = days.flatMap((day) => {
      const { content, digest } = this.#entryOf(day)
      const isNew = digest !== null && this.#stored.get(keyOf(day))?.content !== content
      return isNew ? { key: keyOf(day), digest: { content, digest } } : []
    })
    const changes = [
      ...fresh.map((each): MetaChange => ({ kind: 'put-digest', ...each })),
      ...gone.map((key): MetaChange => ({ kind: 'remove-digest', key })),
    ]
    if (changes.length === 0 || this.#state.isReadOnly) return
    await this.#state.registry.apply(changes)
    for (const { key, digest } of fresh) this.#stored.set(key, digest)
    for (const key of gone) this.#stored.delete(key)
  }

  async #digest(day: Day, entry: KnownDay, pause: () => Promise<void>): Promise<void> {
    const { table, bucketStartNs, range } = day
    const { measurement } = table.name
    const fields = this.#state.fieldsOf({ table: table.name, bucketStartNs })
    try {
      const digest = await this.#state.storage.reader.digest(table.name, range, fields, pause)
      const files = table.filesOfGroup(bucketStartNs)
      if (contentOf(table, files, range) === entry.content) entry.digest = digest
    } catch (error) {
      entry.hasFailed = true
      // A damaged file is in the list of damages.
      if (!this.#waits.isStopped) this.#state.logFault(`compute the digests of ${measurement}`, error)
    }
  }

  async #days(): Promise<Day[]> {
    const { storage } = this.#state
    const days: Day[] = []
    for (const table of [...storage.tables()].filter(({ name }) => name.measurement !== '')) {
      for (const [bucketStartNs, files] of filesByShardGroup(table.filesIn(ALL_TIME))) {
        pushAll(days, this.#daysOf(table, bucketStartNs, files))
        await storage.pause()
      }
    }
    return days
  }

  /** `files`: all of the table in this shard group. */
  #daysOf(table: TableState, bucketStartNs: bigint, files: readonly FileEntry[]): Day[] {
    const { shardGroups, options } = this.#state
    const { database, retentionPolicy } = table.name
    const group = shardGroups.ofPolicy(database, retentionPolicy).find(({ startNs }) => startNs === bucketStartNs)
    if (group === undefined) return []
    const durationNs = this.#state.policy(database, retentionPolicy)?.durationNs ?? 0n
    const isExpiring = durationNs > 0n && group.endNs + durationNs <= options.nowNs() + SKEW_NS_MAX
    return daysWith(
      files.map((file) => table.rowsIn(file)),
      group,
    ).map((range) => {
      const hasColdFile = files.some((file) => file.cold !== undefined && clipSpan(file, range) !== null)
      return { table, bucketStartNs, range, content: contentOf(table, files, range), hasColdFile, isExpiring }
    })
  }
}

function keyOf({ table, bucketStartNs, range }: Day): string {
  return `${bucketKey({ table: table.name, bucketStartNs })} ${range.startNs}`
}

/** An id alone may come again after a restart, and an upgrade may change how digests are made. */
function contentOf(table: TableState, files: readonly FileEntry[], range: TimeRange): string {
  const parts = files
    .filter((file) => clipSpan(file, range) !== null)
    .map(({ id, sha256 }) =>
      [id, sha256.slice(0, 16), ...table.hiddenIn(id).map((tombstone) => tombstone.id)].join('-'),
    )
  return [DIGEST_VERSION, ...parts].join(' ')
}

/** The days of the shard group that the files touch. */
function daysWith(files: readonly TimeSpan[], group: TimeRange): TimeRange[] {
  const stepNs = DAY_NS * ((group.endNs - group.startNs) / DAY_NS / DAYS_PER_GROUP_MAX + 1n)
  const starts = new Set<bigint>()
  for (const { minNs, maxNs } of files) {
    for (let startNs = floorToInterval(minNs, stepNs); startNs <= maxNs; startNs += stepNs) starts.add(startNs)
  }
  return Array.from(starts, (start) => ({
    startNs: start > group.startNs ? start : group.startNs,
    endNs: start + stepNs < group.endNs ? start + stepNs : group.endNs,
  }))
}
