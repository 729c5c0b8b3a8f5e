/**
 * A data directory owns one folder of the bucket. A copy of the directory names the same folder, and each would delete objects that
 * the other needs. So the folder has a token, which changes at each start. The registry has the old and the new value before the
 * bucket gets the new one. A directory that finds any other value only reads.
 */

import { HyperbyteError } from '../domain/errors.ts'
import type { FileEntry } from '../registry/file-entry.ts'
import type { TierNote } from '../registry/meta-change.ts'
import type { Registry } from '../registry/registry.ts'
import { ownerOf, tokenKeyOf } from './bucket-keys.ts'
import type { ObjectRequests } from './object-requests.ts'

const RANDOM_BYTES = 16

/** For a folder that has neither the token nor the files. */
export const LOST_FOLDER_HINT =
  'check tier.url; if the objects were deleted, restore a backup, or in a cluster replace this node with an empty data directory'

export interface OwnershipDependencies {
  readonly registry: Registry
  readonly requests: ObjectRequests
  readonly randomBytes: (byteCount: number) => Uint8Array
  readonly coldFiles: () => readonly FileEntry[]
}

export class Ownership {
  readonly #deps: OwnershipDependencies
  /** The token of this process. */
  readonly #token: string
  /** Null before the first contact with the bucket. */
  note: TierNote | null = null
  isForeign = false
  /** The bucket has had this process's token. */
  hasToken = false

  constructor(deps: OwnershipDependencies) {
    this.#deps = deps
    this.#token = this.#random()
  }

  async load(): Promise<void> {
    this.note = await this.#deps.registry.tierNote()
  }

  /** Call it before uploads and deletes. Returns the owner. Throws `conflict` for a foreign token, and `unavailable`. */
  async confirm(): Promise<string> {
    const note = this.#noteOrNew()
    const found = await this.check(note)
    if (found !== this.#token) await this.#write(note, found === null ? [] : [found])
    return note.owner
  }

  /** Returns the bucket's token, and writes nothing. Throws like `confirm`. */
  async check(note: TierNote): Promise<string | null> {
    const { requests, coldFiles } = this.#deps
    const found = await this.#read(note)
    if (found === null && coldFiles().length > 0) {
      const text = `${requests.location} has no ${tokenKeyOf(note.owner)}, so the server moves no files to S3`
      throw new HyperbyteError('unavailable', `${text}; check tier.url, and if it is right, run hyperbyte tier claim`)
    }
    this.isForeign = found !== null && !note.tokens.includes(found)
    if (this.isForeign) {
      const text = `a copy of this data directory uses ${requests.location}/${note.owner}, so this server only reads from that location`
      throw new HyperbyteError('conflict', `${text}; stop the other server permanently, then run hyperbyte tier claim`)
    }
    return found
  }

  async claim(): Promise<void> {
    const { requests, coldFiles } = this.#deps
    const note = this.#noteOrNew()
    // With a token in the wrong place, all files would pass for lost.
    if ((await this.#read(note)) === null && coldFiles().length > 0) {
      const objects = await requests.list(`${note.owner}/`)
      if (!coldFiles().some(({ cold }) => objects.has(cold!.key)))
        throw new HyperbyteError('unavailable', `${requests.location} has none of the cold files; ${LOST_FOLDER_HINT}`)
    }
    await this.#write(note, [])
    this.isForeign = false
  }

  async save(note: TierNote): Promise<void> {
    await this.#deps.registry.apply([{ kind: 'set-tier', note }])
    this.note = note
  }

  /** A repair of the registry may have lost the note. */
  #noteOrNew(): TierNote {
    if (this.note !== null) return this.note
    const [file] = this.#deps.coldFiles()
    return { owner: file === undefined ? this.#random() : ownerOf(file.cold!.key), tokens: [] }
  }

  /** The token has no checksum, so an unknown one is read a second time. */
  async #read({ owner, tokens }: TierNote): Promise<string | null> {
    const readOnce = async (): Promise<string | null> => {
      const bytes = await this.#deps.requests.get(tokenKeyOf(owner), null)
      return bytes && Buffer.from(bytes).toString()
    }
    const found = await readOnce()
    return found === null || tokens.includes(found) ? found : await readOnce()
  }

  async #write(note: TierNote, older: readonly string[]): Promise<void> {
    await this.save({ ...note, tokens: [...older, this.#token] })
    await this.#deps.requests.put(tokenKeyOf(note.owner), Buffer.from(this.#token), this.#token.length)
    this.hasToken = true
  }

  #random(): string {
    return Buffer.from(this.#deps.randomBytes(RANDOM_BYTES)).toString('hex')
  }
}
