/**
 * The write-ahead log (WAL): sealed records in LevelDB. Appends of many callers share one put and one fsync (group
 * commit): records that arrive while a group is being written go into the next group. The records of a group are stored
 * one after the other. The key is the big-endian sequence of the last one, so that deleting keys up to a sequence
 * deletes no later record.
 *
 * LevelDB skips damaged records without an error. So `replay` looks for gaps in the sequences, and asks a witness for
 * the last record that must exist. After a failed write, LevelDB refuses all others until it is reopened. The WAL is
 * then `broken`, and `reopen` tries to repair it.
 */

import { mkdir, readdir, rename, rm, stat, statfs } from 'node:fs/promises'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { syncPath } from '../domain/disk/sync-path.js'
import { assert, HyperbyteError } from '../domain/errors.js'
import { checkNotReadOnly, REFUSAL_TEXTS } from '../leveldb/disk-refusal.js'
import { isNoSpace, type LevelStore, openLevelDb, removeUnused, translateLevelError } from '../leveldb/open-leveldb.js'
import { readLevelDb } from '../leveldb/read-leveldb.js'
import { Reserve } from '../leveldb/reserve.js'
import { StorePlace } from '../leveldb/store-place.js'
import type { Witness } from '../leveldb/witness.js'
import { firstHead, type KeepLimits, planCut } from './kept-records.js'
import { RecentRecords } from './recent-records.js'
import { type LostRecords, type ReplayedRecord, replayGroups, type StoredGroup } from './replay-groups.js'
import { isSequenceKey, sequenceKey } from './sequence-key.js'
import { readRecordHead, sealRecord } from './wal-record.js'

/**
 * - `every_write`: fsync before the acknowledgement (group commit).
 * - `periodic`: fsync at least every second.
 * - `os_default`: written to the WAL, and synced when the system decides.
 * - `none`: no WAL. Until a flush, rows are only in memory.
 */
export type Durability = 'every_write' | 'periodic' | 'os_default' | 'none'

/**
 * LevelDB has two such buffers, each with a log, and rewrites these logs when it opens. With records of 1 MB and of 20
 * kB, it took no more time or processor time than with 32 MiB.
 */
const LEVELDB_BUFFER_BYTES = 4 * 2 ** 20
/** With LevelDB's default of 2 MiB, truncated records stay on disk for a long time. */
const LEVELDB_FILE_BYTES = 32 * 2 ** 20
/** While writes come in, `periodic` syncs at least this often. */
const PERIODIC_SYNC_MS = 1000
/**
 * The size of one group. Further records wait for the next group, so that many later records do not delay an early
 * caller.
 */
const BATCH_BYTES_MAX = 8 * 2 ** 20
/** Parsing so many bytes of records takes about as long as a fast fsync. */
const PROMPT_BYTES_MIN = 2 ** 14
/** How much is read from LevelDB at once. */
const READ_BYTES = 2 ** 20
const PROBE_KEY = new Uint8Array([0])
const BEHIND_ALL_KEYS = new Uint8Array(9).fill(0xff)

interface PendingAppend {
  readonly bytes: Uint8Array
  readonly sequence: bigint
  readonly resolve: (sequence: bigint) => void
  readonly reject: (error: unknown) => void
}

export interface WalOptions {
  readonly directory: string
  readonly durability: Durability
  readonly nowNs: () => bigint
  /** Absent: appends are not timed. */
  readonly monotonicMs?: () => number
  /** All records up to here are in Parquet files. */
  readonly flushedSequence: bigint
  /** Shared with the registry. When absent, no disk space is reserved. */
  readonly reserve?: Reserve
  /** When absent, a WAL that ends too early counts as complete. */
  readonly witness?: Witness
  /** So many bytes of truncated records stay on disk, for other nodes. Absent: none. */
  readonly keptBytesMax?: number
  /** What stays on disk for the change feed. Absent: nothing. */
  readonly feedLimits?: KeepLimits
}

/** Each cut rewrites a file of LevelDB. */
const TRIM_INTERVAL_MS = 60_000
const READERS_WAIT_MS_MAX = 10_000
const READERS_LOOK_MS = 20

/** The WAL at one moment. Until it is closed, records that are truncated keep their disk space. */
export interface WalSnapshot {
  readonly lastSequence: bigint
  /** Returns groups of records as they are stored. The first group may begin at or before `after`. */
  records(after: bigint): AsyncIterable<Uint8Array>
  close(): Promise<void>
}

export class Wal {
  readonly #options: WalOptions
  readonly #reserve: Reserve
  /** Null when the disk has no space to open the store. */
  #store: LevelStore | null
  /** Null while there is no store to watch. */
  #place: StorePlace | null = null
  #nextSequence: bigint
  #pending: PendingAppend[] = []
  #pendingByteCount = 0
  #writing: Promise<void> | null = null
  #acknowledgedSequence: bigint
  #syncedSequence = 0n
  #bytesBySequence: { sequence: bigint; byteCount: number }[] = []
  #truncatedSequence = 0n
  /** What the last truncation was asked for. */
  #flushedSequence: bigint
  /** The first record that was on disk at the start. */
  #firstSequence: bigint
  #isTrimming = false
  #trimmedAtMs = Number.NEGATIVE_INFINITY
  #isBroken = false
  #reopening: Promise<boolean> | null = null
  #unsyncedTimer: NodeJS.Timeout | null = null
  #snapshotCount = 0
  /** Null when no other node reads them. */
  #recent: RecentRecords | null = null
  /** Bytes of the records that are not in Parquet files yet. */
  byteCount = 0
  /** Bytes of truncated records that are still on disk. */
  keptByteCount = 0
  fsyncCount = 0
  /** Groups that were written, and the time that this took. */
  appendCount = 0
  appendMs = 0
  /** Called whenever `acknowledgedSequence` has grown. */
  onWritten: (() => void) | null = null

  private constructor(options: WalOptions, reserve: Reserve, store: LevelStore | null, lastSequence: bigint) {
    this.#options = options
    this.#reserve = reserve
    this.#store = store
    this.#isBroken = store === null
    if (store !== null) this.#notePlace()
    this.#nextSequence = lastSequence + 1n
    this.#acknowledgedSequence = lastSequence
    this.#flushedSequence = options.flushedSequence
    this.#firstSequence = options.flushedSequence + 1n
  }

  /**
   * Throws `locked` when another process has the directory open, and `corrupt` when LevelDB refuses to open it. Without
   * disk space to open it, the WAL is broken from the start. It can then be replayed and reopened.
   */
  static async open(options: WalOptions): Promise<Wal> {
    const reserve = options.reserve ?? new Reserve(path.dirname(options.directory))
    await rm(flushedStoreOf(options.directory), { recursive: true, force: true })
    const store = await openStore(options.directory, reserve).catch((error) => {
      if (isNoSpace(error)) return null
      throw error
    })
    const last = store === null ? 0n : await lastSequence(store).catch(closeAndThrow(store, options.directory))
    const { flushedSequence, keptBytesMax = 0 } = options
    const wal = new Wal(options, reserve, store, last > flushedSequence ? last : flushedSequence)
    // Damage in flushed records must not stop a start.
    const first = store !== null && wal.#keepLimits.length > 0 ? await firstHead(store, 1n).catch(() => null) : null
    if (first !== null && first.sequence <= flushedSequence) wal.#firstSequence = first.sequence
    if (keptBytesMax > 0) await wal.truncate(flushedSequence)
    return wal
  }

  /**
   * Makes a new WAL of records that were written elsewhere. Each array is one record. The sequences must be ascending.
   */
  static async restore(directory: string, records: AsyncIterable<Uint8Array>): Promise<void> {
    const store = await openStore(directory)
    try {
      let group: Uint8Array[] = []
      let byteCount = 0
      const put = () => store.put(sequenceKey(readRecordHead(group[group.length - 1]).sequence), Buffer.concat(group))
      for await (const record of records) {
        group.push(record)
        byteCount += record.length
        if (byteCount < READ_BYTES) continue
        await put()
        group = []
        byteCount = 0
      }
      if (group.length > 0) await put()
      await store.put(PROBE_KEY, new Uint8Array(1), { sync: true })
    } catch (error) {
      throw error instanceof HyperbyteError ? error : translateLevelError(error, `cannot write ${directory}`)
    } finally {
      await store.close()
    }
  }

  get isKept(): boolean {
    return this.#options.durability !== 'none'
  }

  /** Nothing can be written until `reopen` succeeds. */
  get isBroken(): boolean {
    return this.#isBroken
  }

  /** Why the WAL is no longer at its path; null while it is there. */
  get placeFault(): string | null {
    return this.#place?.fault ?? null
  }

  /** Breaks the WAL when it is no longer at its path: the next start would not find its records. */
  async checkPlace(): Promise<void> {
    await this.#place?.look()
    if (this.placeFault !== null) this.#isBroken = true
  }

  #notePlace(): void {
    if (this.isKept) this.#place = new StorePlace('the WAL', this.#options.directory)
  }

  /** The WAL refuses rows. It accepts drops and deletes, because they free space. */
  get isReadOnly(): boolean {
    return this.#isBroken || !this.#reserve.isWhole
  }

  /** The last record that is as durable as the mode promises. */
  get acknowledgedSequence(): bigint {
    return this.#acknowledgedSequence
  }

  /** The last record that survives a power loss. */
  get syncedSequence(): bigint {
    return this.#syncedSequence
  }

  /** The first record that is kept; the next one when the WAL is empty. */
  get oldestSequence(): bigint {
    return this.#firstSequence > this.#truncatedSequence ? this.#firstSequence : this.#truncatedSequence + 1n
  }

  /** The last record that is for other nodes, or a later one. */
  get sharedSequence(): bigint {
    return this.#recent?.sharedSequence ?? this.#acknowledgedSequence
  }

  /** Groups with all acknowledged records behind `sequence`, and maybe some before; null when only the disk has them all. */
  recentRecords(sequence: bigint): readonly Uint8Array[] | null {
    return this.#recent?.behind(sequence) ?? null
  }

  /** Records up to here are removed; 0 until the first truncation since the start. */
  get truncatedSequence(): bigint {
    return this.#truncatedSequence
  }

  get nextSequence(): bigint {
    return this.#nextSequence
  }

  /** Bytes of the records that are not written yet. */
  get pendingByteCount(): number {
    return this.#pendingByteCount
  }

  /**
   * Writes a record made by `encodeRecord`, with the time that it gets. Resolves with its sequence when it is as durable as the mode promises.
   * Records resolve in the order of their sequences. Throws `no-space` when the record could not be written. The caller
   * must then treat it as never written.
   */
  append(bytes: Uint8Array, timeNs = this.#options.nowNs()): Promise<bigint> {
    if (this.#isBroken) return Promise.reject(this.#refusedError())
    const sequence = this.#nextSequence++
    if (!this.isKept) return Promise.resolve(sequence)
    sealRecord(bytes, sequence, timeNs)
    return new Promise((resolve, reject) => {
      this.#pending.push({ bytes, sequence, resolve, reject })
      this.#pendingByteCount += bytes.length
      this.#writing ??= this.#writePending()
    })
  }

  /** Returns a sequence for a record that is not stored. Only for the durability `none`. */
  skip(): Promise<bigint> {
    assert(!this.isKept, 'only a WAL that stores nothing is skipped')
    return Promise.resolve(this.#nextSequence++)
  }

  /**
   * Returns all good records after `flushedSequence`, oldest first, and the lost ones at their places. The caller must
   * read to the end.
   */
  async *replay(): AsyncGenerator<ReplayedRecord | LostRecords> {
    const { flushedSequence, witness } = this.#options
    const promisedSequence = witness?.isKnown ? witness.promisedSequence : null
    const bounds = { flushedSequence, promisedSequence, acknowledgedSequence: witness?.acknowledgedSequence ?? 0n }
    let lastSequence = flushedSequence
    for await (const item of replayGroups(this.#groups(flushedSequence), bounds)) {
      if (item.kind === 'record') {
        lastSequence = item.sequence
        this.#noteWritten(lastSequence, item.bytes.length)
      }
      if (item.kind === 'lost' && item.isPromised) lastSequence = item.lastSequence
      if (item.kind === 'lost' && !item.isPromised) await this.#store?.clear({ gt: sequenceKey(lastSequence) })
      yield item
    }
    this.#acknowledgedSequence = lastSequence
    this.#nextSequence = lastSequence + 1n
    if (this.#options.keptBytesMax) this.#recent = new RecentRecords(lastSequence)
    // At its start, LevelDB has rewritten and synced all records that it found.
    this.#noteSynced(lastSequence)
    if (witness?.isKnown === false) await witness.sync()
  }

  async *#groups(after: bigint): AsyncGenerator<StoredGroup> {
    const { directory } = this.#options
    const first = sequenceKey(after + 1n)
    try {
      const entries = this.#store?.iterator({ gte: first }) ?? (await readEntries(directory, first))
      for await (const [key, bytes] of entries) {
        if (isSequenceKey(key)) yield { sequence: Buffer.from(key).readBigUInt64BE(0), bytes }
      }
    } catch (cause) {
      throw translateLevelError(cause, `cannot read ${directory}`)
    }
  }

  /** Returns the groups of records behind `after` as they are stored, before the replay. */
  async *stored(after: bigint): AsyncGenerator<Uint8Array> {
    for await (const { bytes } of this.#groups(after)) yield bytes
  }

  /** Returns the records that are acknowledged now. Later writes and truncations do not change it. */
  snapshot(): WalSnapshot {
    const store = this.#store
    if (store?.status !== 'open') throw this.#refusedError()
    const snapshot = store.snapshot()
    this.#snapshotCount++
    let isClosed = false
    const lastSequence = this.#acknowledgedSequence
    return {
      lastSequence,
      async *records(after) {
        const range = {
          gt: sequenceKey(after),
          lte: sequenceKey(lastSequence),
          snapshot,
          highWaterMarkBytes: READ_BYTES,
        }
        for await (const [, group] of store.iterator(range)) yield group
      },
      close: async () => {
        if (!isClosed) this.#snapshotCount--
        isClosed = true
        await snapshot.close()
      },
    }
  }

  /**
   * Removes all records up to and including `sequence`, except those that are kept, and frees their disk space. The
   * kept ones take at most half as much space as is free, and none is kept when the WAL is broken. Without this, LevelDB would keep deleted
   * records until later ones push them out. Takes about 0.1 s for 60 MB, in the background.
   */
  async truncate(sequence: bigint): Promise<void> {
    this.#flushedSequence = sequence
    const { end, keptByteCount } = await this.#planCut(sequence)
    this.keptByteCount = keptByteCount
    if (end > this.#truncatedSequence) {
      this.#truncatedSequence = end
      // If a full disk refuses this, it is done after the WAL has been opened again.
      if (!this.#isBroken) await this.#removeRecords().catch((cause) => this.#breakOff([], cause))
    }
    let kept = 0
    while (kept < this.#bytesBySequence.length && this.#bytesBySequence[kept].sequence <= sequence) {
      this.byteCount -= this.#bytesBySequence[kept++].byteCount
    }
    this.#bytesBySequence.splice(0, kept)
  }

  /** Removes kept records that have become too old. Keeps less when the disk fills, before it refuses a write. */
  async trim(): Promise<void> {
    const { feedLimits, monotonicMs = () => 0 } = this.#options
    const isDue = feedLimits !== undefined && monotonicMs() - this.#trimmedAtMs >= TRIM_INTERVAL_MS
    const isCrowded = this.keptByteCount > 0 && this.keptByteCount > (await this.#shareOfRoom())
    if (this.#isTrimming || !(isDue || isCrowded)) return
    this.#isTrimming = true
    this.#trimmedAtMs = monotonicMs()
    await this.truncate(this.#flushedSequence).finally(() => {
      this.#isTrimming = false
    })
  }

  get #keepLimits(): KeepLimits[] {
    const { keptBytesMax = 0, feedLimits } = this.#options
    const forNodes = keptBytesMax === 0 ? [] : [{ ageMsMax: Number.POSITIVE_INFINITY, byteCountMax: keptBytesMax }]
    return feedLimits === undefined ? forNodes : [...forNodes, feedLimits]
  }

  async #planCut(flushed: bigint): ReturnType<typeof planCut> {
    const limits = this.#keepLimits
    if (limits.length === 0 || this.#isBroken) return { end: flushed, keptByteCount: 0 }
    const bounds = { truncated: this.#truncatedSequence, flushed, limits, nowNs: this.#options.nowNs() }
    const store = this.#store!
    return await planCut(store, { roomBytes: await this.#shareOfRoom(), ...bounds })
  }

  /** To remove some records, LevelDB writes those beside them anew. */
  async #shareOfRoom(): Promise<number> {
    const { blocks, bavail, bsize } = await statfs(this.#options.directory)
    // Some file systems do not report their size.
    return blocks === 0 ? Number.POSITIVE_INFINITY : (bavail * bsize) / 2
  }

  /**
   * Tries to repair a broken WAL. On a full disk, it uses the space of the reserve. It reopens the store, removes
   * records that were never acknowledged, and does one synced write. Returns true when records can be written again.
   */
  reopen(): Promise<boolean> {
    this.#reopening ??= this.#reopen().finally(() => {
      this.#reopening = null
    })
    return this.#reopening
  }

  async #reopen(): Promise<boolean> {
    while (this.#writing !== null) await this.#writing
    if (!this.#isBroken) return true
    // If its disk was unmounted, LevelDB would begin a new store below the mount point.
    await this.checkPlace()
    if (this.placeFault !== null) return false
    try {
      await stat(this.#options.directory)
      await checkNotReadOnly(path.join(this.#options.directory, 'CURRENT'))
      await this.#waitForReaders()
      await this.#openAgain().catch(async (error) => {
        if (!(await this.#reserve.giveUp('all but the registry')) && !(await this.#leaveFlushedStore())) throw error
        await this.#openAgain()
      })
    } catch (error) {
      this.#reserve.noteRefusal(error)
      return false
    }
    this.#nextSequence = this.#acknowledgedSequence + 1n
    this.#isBroken = false
    return true
  }

  /**
   * Closes the store until `reopen`. On a full disk, an open one merges its tables again and again, and each time leaves half of the
   * result there.
   */
  async rest(): Promise<void> {
    await this.#reopening
    this.#isBroken = true
    while (this.#writing !== null) await this.#writing
    await this.#waitForReaders()
    await this.#store?.close()
    this.#store = null
    await removeUnused(this.#options.directory).catch(() => {})
  }

  /** A backup reads its snapshot within moments, and cannot go on when the store is closed. One that hangs has to begin anew. */
  async #waitForReaders(): Promise<void> {
    for (let waitedMs = 0; this.#snapshotCount > 0 && waitedMs < READERS_WAIT_MS_MAX; waitedMs += READERS_LOOK_MS) {
      await sleep(READERS_LOOK_MS)
    }
  }

  /**
   * When all records are in Parquet files, replaces the store by a new one, which needs no space for the old one's files.
   */
  async #leaveFlushedStore(): Promise<boolean> {
    if (this.#truncatedSequence < this.#acknowledgedSequence) return false
    const { directory, witness } = this.#options
    await this.#store?.close()
    this.#store = null
    this.#place = null
    await rename(directory, flushedStoreOf(directory))
    await mkdir(directory).catch(async (error) => {
      await rename(flushedStoreOf(directory), directory)
      throw error
    })
    witness?.moved(directory)
    await rm(flushedStoreOf(directory), { recursive: true })
    return true
  }

  async #openAgain(): Promise<void> {
    await this.#store?.close()
    this.#store = null
    this.#store = await openStore(this.#options.directory, this.#reserve)
    this.#notePlace()
    // The key is after all records, where it gives LevelDB no reason to merge files.
    const probeKey = Buffer.concat([sequenceKey(this.#acknowledgedSequence), PROBE_KEY])
    await this.#store.put(probeKey, new Uint8Array(4096), { sync: true })
    await this.#store.clear({ gt: sequenceKey(this.#acknowledgedSequence) })
    if (this.#truncatedSequence > 0n) await this.#removeRecords()
  }

  /**
   * Deletes the truncated records. They must be in one of LevelDB's files first: a compaction drops deleted records of
   * older files, but writes out everything that is in memory. The range after the last key has no files, so compacting
   * it only writes out the memory.
   */
  async #removeRecords(): Promise<void> {
    const store = this.#store!
    const highest = sequenceKey(this.#truncatedSequence)
    await store.compactRange(BEHIND_ALL_KEYS, BEHIND_ALL_KEYS)
    await store.clear({ gt: PROBE_KEY, lte: highest })
    await store.compactRange(sequenceKey(0n), highest)
  }

  /**
   * Syncs all acknowledged records, whatever the mode. Call it before something synced shows the effect of a record: after a
   * power loss, a delete must not be in force while writes from before it are lost. If the disk refuses, the WAL is broken.
   */
  async syncAcknowledged(): Promise<void> {
    if (this.#syncedSequence < this.#acknowledgedSequence) await this.#sync()
  }

  /** Waits for running appends, and does the sync that is due; idempotent. */
  async close(): Promise<void> {
    while (this.#writing !== null) await this.#writing
    if (this.#unsyncedTimer !== null) {
      clearTimeout(this.#unsyncedTimer)
      await this.#sync()
      this.#unsyncedTimer = null
    }
    await this.#store?.close()
    await this.#options.witness?.close()
  }

  async #writePending(): Promise<void> {
    const { monotonicMs = () => 0 } = this.#options
    while (this.#pending.length > 0) {
      // Lets the event loop read its sockets, so that more writes join the group. Otherwise the first of 64 writers
      // would sync alone. Large records start at once, so that the disk works while the next requests are parsed.
      if (this.#pendingByteCount < PROMPT_BYTES_MIN) await new Promise((resolve) => setImmediate(resolve))
      const group = this.#takeGroup()
      const isSynced = this.#options.durability === 'every_write'
      const last = group[group.length - 1].sequence
      const bytes = joinRecords(group)
      const startedMs = monotonicMs()
      try {
        // Without a reserve the disk is full. Then these are records of changes that free space.
        if (this.#reserve.isWhole && !this.#reserve.cover(bytes.length)) await this.#reserve.grow(bytes.length)
        await this.#store!.put(sequenceKey(last), bytes, { sync: isSynced })
      } catch (cause) {
        this.#pendingByteCount = 0
        this.#breakOff([...group, ...this.#pending.splice(0)], cause)
        break
      }
      this.appendCount++
      this.appendMs += monotonicMs() - startedMs
      this.#noteWritten(last, bytes.length)
      this.#recent?.add(group, bytes)
      if (isSynced) this.fsyncCount++
      else this.#syncLater()
      this.#noteSynced(isSynced ? last : this.#syncedSequence)
      for (const { sequence, resolve } of group) resolve(sequence)
      this.onWritten?.()
    }
    this.#writing = null
  }

  #takeGroup(): PendingAppend[] {
    let byteCount = 0
    let count = 0
    while (count < this.#pending.length && (count === 0 || byteCount < BATCH_BYTES_MAX)) {
      byteCount += this.#pending[count++].bytes.length
    }
    this.#pendingByteCount -= byteCount
    return this.#pending.splice(0, count)
  }

  #noteSynced(sequence: bigint): void {
    this.#syncedSequence = sequence
    this.#options.witness?.noteLog({ acknowledged: this.#acknowledgedSequence, synced: sequence })
  }

  #syncLater(): void {
    if (this.#options.durability !== 'periodic' || this.#unsyncedTimer !== null) return
    this.#unsyncedTimer = setTimeout(() => {
      this.#unsyncedTimer = null
      void this.#sync()
    }, PERIODIC_SYNC_MS)
    this.#unsyncedTimer.unref()
  }

  /**
   * A synced write of LevelDB syncs only the log file that it writes to. The file before, which was closed when it was
   * full, may still be only in the system's memory. A power loss would then leave a gap, so this syncs every log file.
   */
  async #sync(): Promise<void> {
    const sequence = this.#acknowledgedSequence
    try {
      await syncLogFiles(this.#options.directory)
      this.fsyncCount++
      if (sequence > this.#syncedSequence) this.#noteSynced(sequence)
    } catch (cause) {
      this.#breakOff([], cause)
    }
  }

  #breakOff(appends: readonly PendingAppend[], cause: unknown): void {
    this.#isBroken = true
    this.#reserve.noteRefusal(cause)
    for (const { reject } of appends) reject(this.#refusedError(cause))
  }

  #refusedError(cause?: unknown): HyperbyteError {
    const text = `${this.placeFault ?? REFUSAL_TEXTS[this.#reserve.refusal]}: the server cannot write to its WAL, and refuses writes until it can`
    return new HyperbyteError('no-space', text, { cause })
  }

  #noteWritten(sequence: bigint, byteCount: number): void {
    assert(sequence > this.#acknowledgedSequence || this.#bytesBySequence.length === 0, 'sequences only grow')
    this.#acknowledgedSequence = sequence
    this.#bytesBySequence.push({ sequence, byteCount })
    this.byteCount += byteCount
  }
}

async function syncLogFiles(directory: string): Promise<void> {
  for (const name of await readdir(directory)) {
    if (!name.endsWith('.log')) continue
    await syncPath(path.join(directory, name)).catch((error: NodeJS.ErrnoException) => {
      // LevelDB has removed the file, because its records are in a synced table.
      if (error.code !== 'ENOENT') throw error
    })
  }
}

export async function openStore(
  directory: string,
  reserve = new Reserve(path.dirname(directory)),
): Promise<LevelStore> {
  const isNew = !(await readdir(directory).catch(() => [] as string[])).includes('CURRENT')
  const options = { compression: false, writeBufferSize: LEVELDB_BUFFER_BYTES, maxFileSize: LEVELDB_FILE_BYTES }
  const store = await openLevelDb(directory, options, () => reserve.giveUp('all but the registry'))
  if (!isNew) return store
  try {
    // Without a first synced write, a new store cannot be opened after a power loss.
    await store.put(PROBE_KEY, new Uint8Array(1), { sync: true })
    await syncPath(directory)
    await syncPath(path.dirname(directory))
    return store
  } catch (cause) {
    await store.close()
    throw translateLevelError(cause, `cannot write ${directory}`)
  }
}

/** LevelDB reads its tables only when it needs them. */
function closeAndThrow(store: LevelStore, directory: string): (cause: unknown) => Promise<never> {
  return async (cause) => {
    await store.close()
    throw translateLevelError(cause, `cannot read ${directory}`)
  }
}

async function lastSequence(store: LevelStore): Promise<bigint> {
  for await (const key of store.keys({ reverse: true, limit: 2 })) {
    if (isSequenceKey(key)) return Buffer.from(key).readBigUInt64BE(0)
  }
  return 0n
}

function joinRecords(group: readonly PendingAppend[]): Uint8Array {
  if (group.length === 1) return group[0].bytes
  const joined = Buffer.allocUnsafe(group.reduce((sum, { bytes }) => sum + bytes.length, 0))
  let at = 0
  for (const { bytes } of group) {
    joined.set(bytes, at)
    at += bytes.length
  }
  return joined
}

/** Keeps the remaining WAL in memory. */
async function readEntries(directory: string, first: Uint8Array): Promise<[Uint8Array, Uint8Array][]> {
  const { entries } = await readLevelDb(directory, (key) => Buffer.compare(key, first) >= 0)
  return entries.map(({ key, value }) => [key, value])
}

function flushedStoreOf(directory: string): string {
  return `${directory}.flushed`
}

/** Returns the size of a directory's files in bytes, for reports. */
export async function directoryBytes(directory: string): Promise<number> {
  let sum = 0
  for (const name of await readdir(directory)) sum += (await stat(path.join(directory, name))).size
  return sum
}
