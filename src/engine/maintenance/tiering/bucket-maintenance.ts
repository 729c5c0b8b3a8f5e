/**
 * Keeps the owner's folder in the bucket in order: uploads the catalog, deletes garbage, and compares the objects with the registry.
 * Only keys that the registry has noted are ever deleted. No upload may run beside these tasks.
 */

import { createHash } from 'node:crypto'
import { eachAtOnce } from '../../domain/work/each-at-once.ts'
import type { MetaState } from '../../metadata/meta-state.ts'
import { type FileEntry, isCold } from '../../registry/file-entry.ts'
import type { MetaChange } from '../../registry/meta-change.ts'
import { encodeRegistry } from '../../registry/registry-dump.ts'
import type { FileState } from '../../state/file-state.ts'
import type { ColdFiles } from '../../storage/cold/cold-files.ts'
import { unlessDamage } from '../../storage/cold/cold-objects.ts'
import { catalogKeyOf, heartbeatKeyOf, indexKeyOf, keysOfFiles, tokenKeyOf } from '../../tier/bucket-keys.ts'
import type { TierTiming } from '../../tier/tier-options.ts'
import { checkGarbage } from './check-tiering.ts'

const DELETES_AT_A_TIME = 8
/** The most objects that one round deletes, so that uploads get their turn. */
const DELETES_MAX = 1000
/** After a move to another bucket all ETags may differ. An audit reads about this much of such objects. */
const AUDIT_BYTES_MAX = 2 ** 30

export class BucketMaintenance {
  readonly #state: FileState
  readonly #cold: ColdFiles
  readonly #timing: TierTiming
  /** The last catalog of this process. */
  #catalog: { readonly content: string; readonly meta: MetaState; readonly atMs: number } | null = null
  /** Objects with another ETag and the right bytes. */
  readonly #checked = new Set<string>()
  garbageCount = 0
  unknownCount = 0

  constructor(state: FileState, cold: ColdFiles, timing: TierTiming) {
    this.#state = state
    this.#cold = cold
    this.#timing = timing
  }

  /** `isNow`: it does not wait for `catalogMs`. */
  isCatalogDue(isNow: boolean): boolean {
    const last = this.#catalog
    if (last === null) return coldFilesOf(this.#state).length > 0 || this.garbageCount > 0
    if (!isNow && this.#state.options.monotonicMs() - last.atMs < this.#timing.catalogMs) return false
    return last.meta !== this.#state.meta || last.content !== this.#content()
  }

  async uploadCatalog(owner: string): Promise<void> {
    const { commits, registry, options } = this.#state
    const { catalog, snapshot } = await commits.takeTurn(async () => {
      // A drop that begins later changes the content again.
      const made = { content: this.#content(), meta: this.#state.meta, atMs: options.monotonicMs() }
      await commits.record([])
      return { catalog: made, snapshot: registry.snapshot() }
    })
    try {
      let byteCount = 0
      for await (const { length } of encodeRegistry(snapshot.entries())) byteCount += length
      await this.#cold.requests.put(catalogKeyOf(owner), encodeRegistry(snapshot.entries()), byteCount)
      this.#catalog = catalog
    } finally {
      await snapshot.close()
    }
  }

  /** Returns the keys that may be deleted after the next catalog. Starts the waiting time of new notes. */
  async dueGarbage(nowMs: number): Promise<string[]> {
    const { commits, registry, storage } = this.#state
    const notes = await registry.garbage()
    this.garbageCount = notes.length
    const toNs = (ms: number): bigint => BigInt(Math.round(ms)) * 1_000_000n
    const isDue = (sinceMs: number | null): boolean =>
      this.#state.trustedClock.hasPassed(toNs(sinceMs ?? nowMs), toNs(this.#timing.garbageMs))
    if (!notes.some(({ sinceMs }) => sinceMs === null || isDue(sinceMs))) return []
    // In its turn, no change is between the registry and memory.
    return await commits.takeTurn(async () => {
      const needed = new Set([...coldFilesOf(this.#state), ...storage.files.leaving()].map(({ cold }) => cold?.key))
      // A repair of the registry may have lost the change that made a file cold. Its object is the only copy then.
      const faulty = [...storage.tables()].flatMap(({ files }) => files.filter(this.#state.fileDamages.isFaulty))
      const noted = notes.map(({ key }) => key)
      for (const key of keysOfFiles(noted, faulty)) needed.add(key)
      const fresh = notes.filter(({ key, sinceMs }) => sinceMs === null && !needed.has(key))
      await commits.record(fresh.map(({ key }) => ({ kind: 'put-garbage', key, sinceMs: nowMs })))
      // The catalog may be from the moment between a drop and its record.
      if (fresh.length > 0 && this.#catalog !== null) this.#catalog = { ...this.#catalog, content: '' }
      const due = notes.filter(({ key, sinceMs }) => isDue(sinceMs) && !needed.has(key))
      return due.slice(0, DELETES_MAX).map(({ key }) => key)
    })
  }

  async deleteGarbage(keys: readonly string[], owner: string): Promise<void> {
    const { requests } = this.#cold
    if (this.isCatalogDue(true)) await this.uploadCatalog(owner)
    this.#state.safety.enforce('tiering', await checkGarbage(this.#state, keys))
    const done: MetaChange[] = []
    try {
      await eachAtOnce(keys, DELETES_AT_A_TIME, async (key) => {
        await requests.delete(key)
        await requests.delete(indexKeyOf(key))
        done.push({ kind: 'remove-garbage', key })
      })
    } finally {
      if (done.length > 0) await this.#state.registry.apply(done)
      this.garbageCount -= done.length
    }
  }

  /** Lists the folder. Reads the objects that are not as the registry says, which finds their damage. Reports unknown ones. */
  async audit(owner: string): Promise<void> {
    const { requests, objects } = this.#cold
    const { storage, registry, options } = this.#state
    const files = coldFilesOf(this.#state)
    const listed = await requests.list(`${owner}/`)
    let readBytes = 0
    for (const file of files) {
      await storage.pause()
      const { key, etag } = file.cold!
      const index = listed.has(indexKeyOf(key)) ? null : await objects.localIndex(file)
      if (index !== null) await requests.put(indexKeyOf(key), index, index.length)
      const found = listed.get(key)
      if (found?.byteCount === file.byteCount) {
        if (found.etag === etag || this.#checked.has(key + found.etag) || readBytes > AUDIT_BYTES_MAX) continue
        readBytes += file.byteCount
      }
      if (!storage.has(file)) continue
      await storage.files.check(file).then(() => this.#checked.add(key + found?.etag), unlessDamage)
    }
    const keys = [...files.map(({ cold }) => cold!.key), ...(await registry.garbage()).map(({ key }) => key)]
    for (const key of [tokenKeyOf(owner), heartbeatKeyOf(owner), catalogKeyOf(owner), ...keys, ...keys.map(indexKeyOf)])
      listed.delete(key)
    this.unknownCount = listed.size
    if (listed.size === 0) return
    const fields = { objects: listed.size, first: listed.keys().next().value }
    options.log.warn(
      `${requests.location} has objects that this server does not know, so it does not delete them`,
      fields,
    )
  }

  /** Changes with the cold files and their tombstones. */
  #content(): string {
    const hash = createHash('sha256')
    for (const { files, sharedFiles, tombstones } of this.#state.storage.tables()) {
      const ids = files.filter(isCold).map(({ id }) => id)
      if (ids.length > 0 || (tombstones.length > 0 && sharedFiles.some(isCold)))
        hash.update(`${ids} ${tombstones.map(({ id }) => id)};`)
    }
    return hash.digest('hex')
  }
}

export function coldFilesOf({ storage }: FileState): FileEntry[] {
  return [...storage.tables()].flatMap(({ files }) => files.filter(isCold))
}
