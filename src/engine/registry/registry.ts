/**
 * The registry: everything besides the rows that must survive a restart. It has databases and users, the list of Parquet
 * files, the flushed WAL sequence, and the series keys and field types of all files. It is one LevelDB store. Each change
 * is one synced, atomic batch, so a crash leaves either the old state or the new one.
 *
 *   | 'format'                         | '1', '2' or '3', see directory-format.ts |
 *   | 'features'                       | only in format 3: names, separated by commas |
 *   | 'revision'                       | decimal, the number of changes so far |
 *   | 'instance'                       | 32 hex digits, made once: identifies this database, unless 'meta' has an `instance` |
 *   | 'flushed'                        | WAL sequence, decimal |
 *   | 'deleted'                        | JSON, DeletesDone; a restored registry has none |
 *   | 'redo-' name                     | JSON, see state/redo/redo-log.ts; a checkpoint has none |
 *   | 'starts'                         | decimal, how often the database was opened |
 *   | 'meta'                           | JSON, MetaState |
 *   | 'file' 00 id as 8 hex digits     | JSON, FileEntry |
 *   | 'removed' 00 id as 8 hex digits | SHA-256 of a file that is no longer needed and may still be on the disk |
 *   | 'tombstone' 00 id as 8 hex digits | JSON, TombstoneEntry |
 *   | 'last-shard-group'               | decimal, the highest number that a shard group ever had |
 *   | 'shard-group' 00 id as 8 hex digits | JSON, ShardGroup |
 *   | 'types' 00 table and start       | JSON, a run of field types, see types-entry.ts |
 *   | 'cq' 00 database 00 name         | JSON, the last run of a continuous query |     both percent-encoded
 *   | 'views'                          | JSON, StoredChanges of each materialized view |
 *   | 'backups'                        | JSON, notes of the last backups, newest first |
 *   | 'clock'                          | JSON, ClockNote: the clocks at the last look of retention |
 *   | 'damage' 00 id                   | JSON, rows that are lost or unreadable |     id as eight hex digits
 *   | 'scrub-round'                    | JSON, progress of the scrub |
 *   | 'unchecked'                      | empty; present while a start checks the data folder in the background |
 *   | 'digest' 00 table and day      | JSON, StoredDigest: only of days with cold files, in a cluster |
 *   | 'positions'                      | JSON, marks of received-positions.ts: how far the logs of other nodes are in files |
 *   | 'applied'                        | decimal, index of the last change that the cluster agreed on and `meta` has |
 *   | 'feed'                           | JSON, FeedNote; a restored registry has none |
 *   | 'late-writes'                    | JSON, LateWritesDone |
 *   | 'stamp'                          | decimal, no record in files has a higher stamp |
 *   | 'last-damage'                    | decimal, the highest number that a damage ever had |
 *   | 'tier'                           | JSON, TierNote |
 *   | 'garbage' 00 key of an object    | decimal, since when no file needs it, in milliseconds; empty = not timed yet |
 *   | 'series' 00 database 00 key      | empty |     database percent-encoded, key canonical
 */

import { readdir } from 'node:fs/promises'
import path from 'node:path'
import { setImmediate } from 'node:timers/promises'
import { checkNotReadOnly, REFUSAL_TEXTS } from '../disk/disk-refusal.js'
import { Reserve } from '../disk/reserve.js'
import type { Witness } from '../disk/witness.js'
import { bytesText } from '../domain/collections/bytes-text.js'
import { makeDirectory } from '../domain/disk/make-directory.js'
import { flushDriveCache } from '../domain/disk/sync-path.js'
import { HyperbyteError } from '../domain/errors.js'
import { checkUnlocked, isNoSpace, type LevelStore, openLevelDb, translateLevelError } from '../leveldb/open-leveldb.js'
import { checkLevelDb } from '../leveldb/read-leveldb.js'
import { type Feature, FORMAT_WITH_FEATURES, formatOf, parseFeatures } from './directory-format.js'
import type { FileEntry } from './file-entry.js'
import { parseJson, printJson } from './json-with-bigint.js'
import { EntryParser } from './parse-entries.js'
import type { TombstoneChange, TombstoneEntry } from './tombstone-entry.js'
import { printTypes, type TypesEntry, TypesParser, typesKey } from './types-entry.js'

const SEPARATOR = '\0'
/** These keys describe the directory's own WAL. A restored directory has another one. */
export const KEYS_OF_WAL = ['feed', 'deleted', 'redo-holds', 'redo-noted', 'redo-outbox']
type RedoEntry = 'holds' | 'noted' | 'outbox'
/** Keys that one read from LevelDB fetches. */
const READ_AHEAD = 1000
const READ_AHEAD_BYTES = 2 ** 19
/** Operations of a batch between two pauses. They take about 5 ms of the event loop. */
const OPERATIONS_PER_TURN = 2048

/** See row-digests.ts. */
export interface StoredDigest {
  readonly content: string
  readonly digest: string
}

/** How far late-writes.ts has compared this node's records with the removals. */
export interface LateWritesDone {
  readonly index: number
  readonly stamp: bigint
}

/**
 * The files and tombstones show all deletes of the WAL up to `sequence`. This holds only while `flushed` equals `flushedSequence`:
 * a flush during a replay writes rows that these deletes have not reached yet.
 */
export interface DeletesDone {
  readonly sequence: bigint
  readonly flushedSequence: bigint
}

/** Which positions of the change feed are valid, see changes/feed-history.ts. */
export interface FeedNote {
  /** Oldest first. `after`: the last record of the WAL when the run began. */
  readonly runs: readonly { readonly id: string; readonly after: bigint; readonly hasNotes?: true }[]
  /** The directory has never had a change feed. */
  readonly isForBackups?: true
  /** False: rows may have changed without a record. */
  readonly isWhole: boolean
  readonly isMember: boolean
  /** The last damage of lost records that was known; 0 = none. */
  readonly lossId: number
  readonly startCount: number
}

/** This directory's folder in the bucket, see tier/ownership.ts. */
export interface TierNote {
  readonly owner: string
  /** The bucket has one of these. */
  readonly tokens: readonly string[]
  /** When the objects were last compared with the registry. */
  readonly auditedMs?: number
}

/** An object that may be in the bucket, and that no file needs. */
export interface GarbageNote {
  readonly key: string
  readonly sinceMs: number | null
}

export type MetaChange =
  /** Of a cold file, it also removes the garbage note. */
  | { readonly kind: 'put-file'; readonly file: FileEntry }
  /** `coldKey` becomes garbage. */
  | {
      readonly kind: 'remove-file'
      readonly id: number
      readonly sha256: string
      readonly coldKey?: string | undefined
    }
  | ({ readonly kind: 'put-garbage' } & GarbageNote)
  | { readonly kind: 'remove-garbage'; readonly key: string }
  | { readonly kind: 'set-tier'; readonly note: TierNote }
  /** A removed file is no longer on the disk. */
  | { readonly kind: 'forget-removed'; readonly id: number }
  | TombstoneChange
  /** `lastId`: the highest number that was ever used. */
  | { readonly kind: 'put-shard-group'; readonly id: number; readonly group: unknown; readonly lastId: number }
  | { readonly kind: 'remove-shard-group'; readonly id: number }
  | { readonly kind: 'set-flushed'; readonly sequence: bigint }
  | { readonly kind: 'set-deleted'; readonly done: DeletesDone }
  | { readonly kind: 'set-starts'; readonly count: number }
  | { readonly kind: 'set-meta'; readonly state: unknown }
  | { readonly kind: 'set-positions'; readonly positions: unknown }
  | { readonly kind: 'set-applied'; readonly index: number }
  | { readonly kind: 'set-redo'; readonly name: RedoEntry; readonly value: unknown }
  | { readonly kind: 'set-feed'; readonly note: FeedNote }
  | { readonly kind: 'set-late-writes'; readonly done: LateWritesDone }
  | { readonly kind: 'set-features'; readonly features: readonly Feature[] }
  | { readonly kind: 'set-stamp'; readonly stamp: bigint }
  /** Removes what only a node of a cluster needs. `applied` stays: records and removals refer to it. */
  | { readonly kind: 'forget-cluster' }
  | { readonly kind: 'put-digest'; readonly key: string; readonly digest: StoredDigest }
  | { readonly kind: 'remove-digest'; readonly key: string }
  | ({ readonly kind: 'put-types' } & TypesEntry)
  | { readonly kind: 'remove-types'; readonly key: string }
  /** `keys` are read during the write, and once more when the write is repeated. */
  | { readonly kind: 'put-series'; readonly database: string; readonly keys: Iterable<Uint8Array> }
  | { readonly kind: 'put-run'; readonly database: string; readonly name: string; readonly run: unknown }
  | { readonly kind: 'remove-run'; readonly database: string; readonly name: string }
  /** `read` is called during the write. */
  | { readonly kind: 'set-changed-buckets'; readonly read: () => unknown }
  | { readonly kind: 'set-backup-notes'; readonly notes: unknown }
  | { readonly kind: 'set-clock-note'; readonly note: unknown }
  | { readonly kind: 'remove-series'; readonly database: string; readonly keys: Iterable<Uint8Array> }
  /** `lastId`: the highest number that was ever used. */
  | { readonly kind: 'put-damage'; readonly id: number; readonly damage: unknown; readonly lastId: number }
  | { readonly kind: 'remove-damage'; readonly id: number }
  | { readonly kind: 'set-scrub-round'; readonly round: unknown }
  | { readonly kind: 'set-unchecked'; readonly isUnchecked: boolean }

/** One key and its value, as bytes. */
export interface RegistryEntry {
  readonly key: Uint8Array
  readonly value: Uint8Array
}

/** The registry at one moment. */
export interface RegistrySnapshot {
  flushedSequence(): Promise<bigint>
  files(): AsyncIterable<FileEntry>
  /** All entries, sorted by key. */
  entries(): AsyncIterable<RegistryEntry>
  close(): Promise<void>
}

/** The Parquet file in this entry; null for any other kind of entry. */
export function fileEntryOf({ key, value }: RegistryEntry): FileEntry | null {
  return bytesText(key).startsWith('file\0') ? (parseJson(bytesText(value)) as FileEntry) : null
}

/** A file that a merge or a drop made superfluous. */
export interface RemovedFile {
  readonly id: number
  readonly sha256: string
}

/** The removed file in this entry; null for any other kind of entry. */
export function removedFileOf({ key, value }: RegistryEntry): RemovedFile | null {
  const [kind, id] = bytesText(key).split(SEPARATOR)
  return kind === 'removed' ? { id: Number.parseInt(id, 16), sha256: bytesText(value) } : null
}

type Snapshot = ReturnType<LevelStore['snapshot']>
type Operation = { type: 'put'; key: Uint8Array; value: Uint8Array } | { type: 'del'; key: Uint8Array }

export interface RegistryParts {
  /** Shared with the WAL; absent: the registry makes its own. */
  readonly reserve?: Reserve
  /** Absent: `open` does not notice that the last changes are lost. */
  readonly witness?: Witness
}

export class Registry {
  readonly #directory: string
  readonly #reserve: Reserve
  readonly #witness: Witness | null
  /** Number of changes so far. */
  #revision = 0n
  #store: LevelStore
  #lastChange: Promise<void> = Promise.resolve()
  #isBroken = false
  #isClosed = false
  /** Known also while a full disk keeps the store closed; null = not read yet. */
  #flushedSequence: bigint | null = null

  private constructor(directory: string, store: LevelStore, reserve: Reserve, witness: Witness | null) {
    this.#directory = directory
    this.#store = store
    this.#reserve = reserve
    this.#witness = witness
  }

  /** Throws `locked`, `no-space` and `corrupt`, and `unsupported` when the format is newer than this program. */
  static async open(directory: string, { reserve, witness }: RegistryParts = {}): Promise<Registry> {
    await checkFiles(directory)
    const room = reserve ?? new Reserve(path.dirname(directory))
    const registry = new Registry(directory, await openStore(directory, room), room, witness ?? null)
    try {
      await registry.#checkFormat()
      await registry.#checkRevision(directory)
    } catch (error) {
      await registry.close()
      throw error
    }
    return registry
  }

  /**
   * Makes a new registry with the entries of another one. Throws `no-space`, and `conflict` when the directory is not
   * empty.
   */
  static async restore(directory: string, entries: AsyncIterable<RegistryEntry>): Promise<void> {
    await makeDirectory(directory)
    if ((await readdir(directory)).length > 0) throw new HyperbyteError('conflict', `${directory} is not empty`)
    const store = await openStore(directory, new Reserve(path.dirname(directory)))
    const write = async (batch: Operation[], options: { sync?: boolean } = {}): Promise<void> => {
      await store.batch(batch, options).catch((cause) => {
        throw translateLevelError(cause, `cannot write ${directory}`)
      })
    }
    let batch: Operation[] = []
    let format = FORMAT_ENTRY
    try {
      for await (const { key, value } of entries) {
        // Last, because a store without it is not complete.
        if (bytesText(key) === 'format') format = { type: 'put', key, value }
        else if (!KEYS_OF_WAL.includes(bytesText(key))) batch.push({ type: 'put', key, value })
        if (batch.length < READ_AHEAD) continue
        await write(batch)
        batch = []
      }
      await write([...batch, format], { sync: true })
    } finally {
      await store.close()
    }
  }

  /** The disk has refused the last change. */
  get isBroken(): boolean {
    return this.#isBroken
  }

  /** Contains all changes that `apply` has finished, possibly the current one, and no later ones. */
  snapshot(): RegistrySnapshot {
    const snapshot = this.#store.snapshot()
    const text = (key: string) => this.#text(key, snapshot)
    const range = () => this.#range('file', snapshot)
    const all = () => this.#all(snapshot)
    return {
      flushedSequence: async () => BigInt((await text('flushed')) ?? '0'),
      async *files() {
        for await (const [, value] of range()) yield parseJson(bytesText(value)) as FileEntry
      },
      async *entries() {
        for await (const [key, value] of all()) yield { key, value }
      },
      close: () => snapshot.close(),
    }
  }

  /** Identifies this database through all restarts and restores. `makeBytes` returns 16 unpredictable bytes. */
  async instanceId(makeBytes: () => Uint8Array): Promise<string> {
    const storedId = await this.#text('instance')
    if (storedId !== null) return storedId
    const newId = Buffer.from(makeBytes()).toString('hex')
    await this.#write(() => [{ type: 'put', key: keyBytes('instance'), value: textBytes(newId) }])
    return newId
  }

  /** Whether the first start of this database has not ended yet. */
  async isNew(): Promise<boolean> {
    return (await this.#text('instance')) === null
  }

  async flushedSequence(): Promise<bigint> {
    this.#flushedSequence ??= BigInt((await this.#text('flushed')) ?? '0')
    return this.#flushedSequence
  }

  /** The last delete of the WAL that the files and tombstones are known to show; 0 = none. */
  async deletedSequence(): Promise<bigint> {
    const done = parseJson((await this.#text('deleted')) ?? 'null') as DeletesDone | null
    return done?.flushedSequence === (await this.flushedSequence()) ? done.sequence : 0n
  }

  /** How often the database was opened; 0 = unknown. */
  async startCount(): Promise<number> {
    return Number((await this.#text('starts')) ?? '0')
  }

  /** The witness first: after a crash in between, it must not look like that of an older WAL. */
  async countStart(): Promise<void> {
    const count = (await this.startCount()) + 1
    await this.#witness?.noteStart(count)
    await this.apply([{ kind: 'set-starts', count }])
  }

  async metaState(): Promise<unknown> {
    const text = await this.#text('meta')
    return text === null ? null : parseJson(text)
  }

  /** null = nothing was received from another node. */
  async positions(): Promise<unknown> {
    const text = await this.#text('positions')
    return text === null ? null : parseJson(text)
  }

  /** 0 = none. */
  async appliedIndex(): Promise<number> {
    return Number((await this.#text('applied')) ?? '0')
  }

  async redoEntry(name: RedoEntry): Promise<unknown> {
    return parseJson((await this.#text(`redo-${name}`)) ?? 'null')
  }

  async feedNote(): Promise<FeedNote | null> {
    const text = await this.#text('feed')
    return text === null ? null : (parseJson(text) as FeedNote)
  }

  async lateWritesDone(): Promise<LateWritesDone | null> {
    const text = await this.#text('late-writes')
    return text === null ? null : (parseJson(text) as LateWritesDone)
  }

  /** Throws `unsupported`. */
  async features(): Promise<readonly Feature[]> {
    return parseFeatures(this.#directory, await this.#text('format'), await this.#text('features'))
  }

  /** Returns the change that adds the feature. */
  async withFeature(feature: Feature): Promise<MetaChange> {
    return { kind: 'set-features', features: [...new Set([...(await this.features()), feature])] }
  }

  /** Writes nothing when the feature is so already. */
  async setFeature(feature: Feature, isOn: boolean): Promise<void> {
    const features = await this.features()
    if (features.includes(feature) === isOn) return
    const changed = isOn ? [...features, feature] : features.filter((each) => each !== feature)
    await this.apply([{ kind: 'set-features', features: changed }])
  }

  /** 0 = none was ever given. */
  async highestStamp(): Promise<bigint> {
    return BigInt((await this.#text('stamp')) ?? '0')
  }

  /** In the order of their ids. */
  async allFiles(): Promise<FileEntry[]> {
    const parser = new EntryParser()
    const files: FileEntry[] = []
    for await (const entries of this.#texts('file')) for (const [, value] of entries) files.push(parser.file(value))
    return files
  }

  /** Files that are no longer needed and may still be on the disk. */
  async *removedFiles(): AsyncGenerator<RemovedFile> {
    for await (const [key, value] of this.#range('removed')) yield removedFileOf({ key, value })!
  }

  async tierNote(): Promise<TierNote | null> {
    const text = await this.#text('tier')
    return text === null ? null : (parseJson(text) as TierNote)
  }

  async garbage(): Promise<GarbageNote[]> {
    const notes: GarbageNote[] = []
    for await (const entries of this.#texts('garbage')) {
      for (const [key, since] of entries)
        notes.push({ key: key.slice('garbage\0'.length), sinceMs: since === '' ? null : Number(since) })
    }
    return notes
  }

  async *tombstones(): AsyncGenerator<TombstoneEntry> {
    for await (const [, value] of this.#range('tombstone')) yield parseTombstone(bytesText(value))
  }

  /** All shard groups, and the highest number that a group ever had. */
  async shardGroups(): Promise<{ groups: unknown[]; lastId: number }> {
    const groups: unknown[] = []
    for await (const [, value] of this.#range('shard-group')) groups.push(parseJson(bytesText(value)))
    return { groups, lastId: Number((await this.#text('last-shard-group')) ?? '0') }
  }

  /** Some hundred at a time. */
  async *types(): AsyncGenerator<readonly TypesEntry[]> {
    const parser = new TypesParser()
    for await (const entries of this.#texts('types')) {
      yield entries.map(([key, value]) => parser.parse(key.slice('types\0'.length), value))
    }
  }

  async digests(): Promise<Map<string, StoredDigest>> {
    const digests = new Map<string, StoredDigest>()
    for await (const entries of this.#texts('digest')) {
      for (const [key, value] of entries) digests.set(key.slice('digest\0'.length), JSON.parse(value))
    }
    return digests
  }

  /** The last run of each continuous query. */
  async *runs(): AsyncGenerator<unknown> {
    for await (const [, value] of this.#range('cq')) yield parseJson(bytesText(value))
  }

  async changedBuckets(): Promise<unknown> {
    return parseJson((await this.#text('views')) ?? '[]')
  }

  /** null = retention has not looked at the clocks yet. */
  async clockNote(): Promise<unknown> {
    const text = await this.#text('clock')
    return text === null ? null : parseJson(text)
  }

  /** null = there is no note yet. */
  async backupNotes(): Promise<unknown> {
    const text = await this.#text('backups')
    return text === null ? null : parseJson(text)
  }

  /** All damages in the order of their numbers, and the highest number that a damage ever had. */
  async damages(): Promise<{ damages: unknown[]; lastId: number }> {
    const damages: unknown[] = []
    for await (const [, value] of this.#range('damage')) damages.push(parseJson(bytesText(value)))
    return { damages, lastId: Number((await this.#text('last-damage')) ?? '0') }
  }

  /** Whether the last start has not finished its check of the data folder. It has written no file then. */
  async isUnchecked(): Promise<boolean> {
    return (await this.#text('unchecked')) !== null
  }

  /** null = there was no round yet. */
  async scrubRound(): Promise<unknown> {
    const text = await this.#text('scrub-round')
    return text === null ? null : parseJson(text)
  }

  /** Up to a thousand keys of one database together: there may be millions, and each step of a generator costs as much as a key. */
  async *series(): AsyncGenerator<{ database: string; keys: readonly Uint8Array[] }> {
    const start = 'series\0'.length
    const namePart = (key: Uint8Array): string => bytesText(key.subarray(start, key.indexOf(0, start)))
    for await (const found of this.#keys('series')) {
      // In the order of the keys: what begins and ends in one database is of that alone.
      const isOfOne = namePart(found[0]) === namePart(found[found.length - 1])
      for (const part of isOfOne ? [found] : found.map((key) => [key])) {
        const name = namePart(part[0])
        const keyStart = start + Buffer.byteLength(name) + 1
        yield { database: decodeURIComponent(name), keys: part.map((key) => key.subarray(keyStart)) }
      }
    }
  }

  /** Reads keys as strings, because a buffer for each takes a third of a start with millions of series. */
  async *#keys(prefix: string): AsyncGenerator<readonly Uint8Array[]> {
    let { gt, lt } = rangeOf(prefix)
    for await (const entries of this.#texts(prefix)) {
      const texts = entries.map(([key]) => key)
      // Decoding has replaced any bytes that are not UTF-8.
      const isExact = !texts.some((text) => text.includes('\uFFFD'))
      const keys = isExact ? inOneBuffer(texts) : await this.#store.keys({ gt, lt, limit: texts.length }).all()
      gt = keys[keys.length - 1]
      yield keys
    }
  }

  /**
   * Writes all changes or none, in the order of the calls. They are on disk when the promise resolves. Throws `no-space`
   * when the disk refuses the write, and `unavailable` after `close`.
   */
  apply(changes: readonly MetaChange[]): Promise<void> {
    // The write would fail, and the one after it would open the store again.
    if (this.#isClosed) return Promise.reject(new HyperbyteError('unavailable', 'the database is closing'))
    const applied = this.#lastChange.then(async () => {
      await this.#write(() => operationsOf(changes))
      for (const change of changes) if (change.kind === 'set-flushed') this.#flushedSequence = change.sequence
    })
    this.#lastChange = applied.catch(() => {})
    return applied
  }

  /** On a full disk this gives up the reserve: the registry must record a drop or delete before that can free space. */
  async #write(operations: () => Iterable<Operation>): Promise<void> {
    try {
      await this.#tryWrite(operations).catch(async (error) => {
        if (!isNoSpace(error) || !(await this.#reserve.giveUp('all'))) throw error
        await this.#tryWrite(operations)
      })
    } catch (cause) {
      this.#reserve.noteRefusal(cause)
      const why = REFUSAL_TEXTS[this.#reserve.refusal]
      throw new HyperbyteError('no-space', `the registry cannot be written: ${why}`, { cause })
    }
  }

  async #tryWrite(operations: () => Iterable<Operation>): Promise<void> {
    try {
      // After a failed write, LevelDB refuses all writes until it is opened again.
      if (this.#isBroken) {
        await checkNotReadOnly(path.join(this.#directory, 'CURRENT'))
        await this.#store.close()
        this.#store = await openStore(this.#directory, this.#reserve)
        this.#isBroken = false
      }
      // For thousands of operations this takes a tenth of the time of one array.
      const batch = this.#store.batch()
      let count = 0
      for (const operation of operations()) {
        if (operation.type === 'put') batch.put(operation.key, operation.value)
        else batch.del(operation.key)
        if (++count % OPERATIONS_PER_TURN === 0) await setImmediate()
      }
      const revision = this.#revision + 1n
      await batch.put(REVISION_KEY, textBytes(String(revision))).write({ sync: true })
      await flushDriveCache(this.#directory)
      this.#revision = revision
      this.#witness?.noteRegistry(revision)
    } catch (cause) {
      this.#isBroken = true
      throw translateLevelError(cause, 'the registry cannot be written')
    }
  }

  /** An empty store gets its format now: the disk was full, or the process ended, while the store was being made. */
  async #checkFormat(): Promise<void> {
    if ((await this.#store.keys({ limit: 1 }).all()).length === 0) await this.#write(() => [FORMAT_ENTRY])
    else await this.features()
  }

  /** Throws `corrupt` when changes are missing. A store of an older version has no revision, and passes. */
  async #checkRevision(directory: string): Promise<void> {
    const text = await this.#text('revision')
    this.#revision = BigInt(text ?? '0')
    const witnessed = this.#witness?.revision ?? 0n
    if (text === null || witnessed <= this.#revision) return
    const count = witnessed - this.#revision
    throw new HyperbyteError(
      'corrupt',
      `${directory} has lost its last ${count === 1n ? 'change' : `${count} changes`}`,
    )
  }

  async close(): Promise<void> {
    this.#isClosed = true
    await this.#lastChange
    await this.#store.close()
  }

  async #text(key: string, snapshot?: Snapshot): Promise<string | null> {
    const value = await this.#store.get(keyBytes(key), { snapshot })
    return value === undefined ? null : bytesText(value)
  }

  #range(prefix: string, snapshot?: Snapshot): AsyncGenerator<[Uint8Array, Uint8Array]> {
    return this.#read({ ...rangeOf(prefix), snapshot })
  }

  #all(snapshot: Snapshot): AsyncGenerator<[Uint8Array, Uint8Array]> {
    return this.#read({ snapshot })
  }

  /** For many entries: LevelDB reads the next ones while the caller parses these. */
  async *#texts(prefix: string): AsyncGenerator<readonly (readonly [string, string])[]> {
    const range = { gt: `${prefix}\0`, lt: `${prefix}\x01`, highWaterMarkBytes: READ_AHEAD_BYTES }
    const iterator = this.#store.iterator<string, string>({ ...range, keyEncoding: 'utf8', valueEncoding: 'utf8' })
    try {
      for (let entries = await iterator.nextv(READ_AHEAD); entries.length > 0; ) {
        const next = iterator.nextv(READ_AHEAD)
        // The error comes with the `await`, unless the caller stops before that.
        next.catch(() => {})
        yield entries
        entries = await next
      }
    } finally {
      await iterator.close()
    }
  }

  async *#read(range: IteratorRange): AsyncGenerator<[Uint8Array, Uint8Array]> {
    const iterator = this.#store.iterator(range)
    try {
      for (;;) {
        const entries = await iterator.nextv(READ_AHEAD)
        if (entries.length === 0) return
        yield* entries as [Uint8Array, Uint8Array][]
      }
    } finally {
      await iterator.close()
    }
  }
}

function openStore(directory: string, reserve: Reserve): Promise<LevelStore> {
  return openLevelDb(directory, {}, () => reserve.giveUp('all'))
}

function inOneBuffer(texts: readonly string[]): Uint8Array[] {
  const joined = texts.join('')
  const bytes = new TextEncoder().encode(joined)
  const isAscii = bytes.length === joined.length
  let end = 0
  return texts.map((text) => bytes.subarray(end, (end += isAscii ? text.length : Buffer.byteLength(text))))
}

function rangeOf(prefix: string): { readonly gt: Uint8Array; readonly lt: Uint8Array } {
  return { gt: keyBytes(`${prefix}\0`), lt: keyBytes(`${prefix}\x01`) }
}

interface IteratorRange {
  readonly gt?: Uint8Array
  readonly lt?: Uint8Array
  readonly snapshot?: Snapshot
}

function* operationsOf(changes: readonly MetaChange[]): Generator<Operation> {
  for (const change of changes) {
    if (change.kind === 'put-series') {
      for (const key of seriesKeys(change.database, change.keys)) yield { type: 'put', key, value: NOTHING }
    } else if (change.kind === 'remove-series') {
      for (const key of seriesKeys(change.database, change.keys)) yield { type: 'del', key }
    } else yield* [operationOf(change)].flat()
  }
}

const NOTHING = new Uint8Array(0)
const UNCHECKED_KEY = keyBytes('unchecked')

function operationOf(
  change: Exclude<MetaChange, { readonly kind: 'put-series' | 'remove-series' }>,
): Operation | Operation[] {
  switch (change.kind) {
    case 'put-file':
      return [
        { type: 'put', key: fileKey(change.file.id), value: textBytes(printJson(change.file)) },
        { type: 'del', key: removedKey(change.file.id) },
        ...(change.file.cold ? [{ type: 'del', key: garbageKey(change.file.cold.key) } as const] : []),
      ]
    case 'remove-file':
      return [
        { type: 'del', key: fileKey(change.id) },
        { type: 'put', key: removedKey(change.id), value: textBytes(change.sha256) },
        ...(change.coldKey ? [{ type: 'put', key: garbageKey(change.coldKey), value: NOTHING } as const] : []),
      ]
    case 'put-garbage':
      return { type: 'put', key: garbageKey(change.key), value: textBytes(String(change.sinceMs ?? '')) }
    case 'remove-garbage':
      return { type: 'del', key: garbageKey(change.key) }
    case 'set-tier':
      return { type: 'put', key: keyBytes('tier'), value: textBytes(printJson(change.note)) }
    case 'forget-removed':
      return { type: 'del', key: removedKey(change.id) }
    case 'put-tombstone':
      return { type: 'put', key: tombstoneKey(change.tombstone), value: textBytes(printTombstone(change.tombstone)) }
    case 'remove-tombstone':
      return { type: 'del', key: tombstoneKey(change.tombstone) }
    case 'put-shard-group':
      return [
        { type: 'put', key: shardGroupKey(change.id), value: textBytes(printJson(change.group)) },
        { type: 'put', key: keyBytes('last-shard-group'), value: textBytes(String(change.lastId)) },
      ]
    case 'remove-shard-group':
      return { type: 'del', key: shardGroupKey(change.id) }
    case 'set-flushed':
      return { type: 'put', key: keyBytes('flushed'), value: textBytes(String(change.sequence)) }
    case 'set-deleted':
      return { type: 'put', key: keyBytes('deleted'), value: textBytes(printJson(change.done)) }
    case 'set-starts':
      return { type: 'put', key: keyBytes('starts'), value: textBytes(String(change.count)) }
    case 'set-meta':
      return { type: 'put', key: keyBytes('meta'), value: textBytes(printJson(change.state)) }
    case 'set-positions':
      return { type: 'put', key: keyBytes('positions'), value: textBytes(printJson(change.positions)) }
    case 'set-applied':
      return { type: 'put', key: keyBytes('applied'), value: textBytes(String(change.index)) }
    case 'set-redo':
      return { type: 'put', key: keyBytes(`redo-${change.name}`), value: textBytes(printJson(change.value)) }
    case 'set-feed':
      return { type: 'put', key: keyBytes('feed'), value: textBytes(printJson(change.note)) }
    case 'set-late-writes':
      return { type: 'put', key: keyBytes('late-writes'), value: textBytes(printJson(change.done)) }
    case 'set-features': {
      const format = formatOf(change.features)
      const key = keyBytes('features')
      return [
        { type: 'put', key: keyBytes('format'), value: textBytes(format) },
        format === FORMAT_WITH_FEATURES
          ? { type: 'put', key, value: textBytes(change.features.join(',')) }
          : { type: 'del', key },
      ]
    }
    case 'set-stamp':
      return { type: 'put', key: keyBytes('stamp'), value: textBytes(String(change.stamp)) }
    case 'forget-cluster':
      return ['positions', 'late-writes'].map((key) => ({ type: 'del', key: keyBytes(key) }))
    case 'put-digest':
      return { type: 'put', key: keyBytes(`digest\0${change.key}`), value: textBytes(JSON.stringify(change.digest)) }
    case 'remove-digest':
      return { type: 'del', key: keyBytes(`digest\0${change.key}`) }
    case 'put-types':
      return {
        type: 'put',
        key: keyBytes(`types\0${typesKey(change.table, change.run.startNs)}`),
        value: textBytes(printTypes(change)),
      }
    case 'remove-types':
      return { type: 'del', key: keyBytes(`types\0${change.key}`) }
    case 'set-clock-note':
      return { type: 'put', key: keyBytes('clock'), value: textBytes(printJson(change.note)) }
    case 'set-changed-buckets':
      return { type: 'put', key: keyBytes('views'), value: textBytes(printJson(change.read())) }
    case 'set-backup-notes':
      return { type: 'put', key: keyBytes('backups'), value: textBytes(printJson(change.notes)) }
    case 'put-run':
      return { type: 'put', key: runKey(change.database, change.name), value: textBytes(printJson(change.run)) }
    case 'remove-run':
      return { type: 'del', key: runKey(change.database, change.name) }
    case 'put-damage':
      return [
        { type: 'put', key: damageKey(change.id), value: textBytes(printJson(change.damage)) },
        { type: 'put', key: keyBytes('last-damage'), value: textBytes(String(change.lastId)) },
      ]
    case 'remove-damage':
      return { type: 'del', key: damageKey(change.id) }
    case 'set-unchecked':
      return change.isUnchecked
        ? { type: 'put', key: UNCHECKED_KEY, value: NOTHING }
        : { type: 'del', key: UNCHECKED_KEY }
    case 'set-scrub-round':
      return { type: 'put', key: keyBytes('scrub-round'), value: textBytes(printJson(change.round)) }
  }
}

function fileKey(id: number): Uint8Array {
  return keyBytes(`file${SEPARATOR}${id.toString(16).padStart(8, '0')}`)
}

function removedKey(id: number): Uint8Array {
  return keyBytes(`removed${SEPARATOR}${id.toString(16).padStart(8, '0')}`)
}

function garbageKey(key: string): Uint8Array {
  return keyBytes(`garbage${SEPARATOR}${key}`)
}

function damageKey(id: number): Uint8Array {
  return keyBytes(`damage${SEPARATOR}${id.toString(16).padStart(8, '0')}`)
}

function shardGroupKey(id: number): Uint8Array {
  return keyBytes(`shard-group${SEPARATOR}${id.toString(16).padStart(8, '0')}`)
}

function tombstoneKey({ id }: Pick<TombstoneEntry, 'id'>): Uint8Array {
  return keyBytes(`tombstone${SEPARATOR}${id.toString(16).padStart(8, '0')}`)
}

function printTombstone({ id, table, range, seriesIds, fileIds }: TombstoneEntry): string {
  return printJson({ id, table, range, seriesIds: seriesIds && [...seriesIds], fileIds: [...fileIds] })
}

function parseTombstone(text: string): TombstoneEntry {
  const entry = parseJson(text) as Omit<TombstoneEntry, 'seriesIds' | 'fileIds'> & {
    readonly seriesIds: readonly bigint[] | null
    readonly fileIds: readonly number[]
  }
  return { ...entry, seriesIds: entry.seriesIds && new Set(entry.seriesIds), fileIds: new Set(entry.fileIds) }
}

function runKey(database: string, name: string): Uint8Array {
  return keyBytes(`cq${SEPARATOR}${encodeURIComponent(database)}${SEPARATOR}${encodeURIComponent(name)}`)
}

function* seriesKeys(database: string, keys: Iterable<Uint8Array>): Generator<Uint8Array> {
  const prefix = keyBytes(`series${SEPARATOR}${encodeURIComponent(database)}${SEPARATOR}`)
  for (const key of keys) yield Buffer.concat([prefix, key])
}

function keyBytes(text: string): Uint8Array {
  return Buffer.from(text)
}

function textBytes(text: string): Uint8Array {
  return Buffer.from(text)
}

/**
 * Checks all files, because LevelDB silently skips damaged records and does not check all blocks. Throws `corrupt` and
 * `locked`.
 */
async function checkFiles(directory: string): Promise<void> {
  const faults = await checkLevelDb(directory)
  if (faults.length === 0) return
  // The faults may come from another process that is changing the files. Then this throws `locked`.
  await checkUnlocked(directory)
  const [{ file, text }] = faults
  throw new HyperbyteError('corrupt', `${path.join(directory, file)} ${text}`)
}

const REVISION_KEY = keyBytes('revision')
const FORMAT_ENTRY: Operation = { type: 'put', key: keyBytes('format'), value: textBytes(formatOf([])) }
