/**
 * The storage of a backup repository: bytes under keys such as `sets/20261120T034417Z.json`, with '/' between the
 * parts. The two implementations (a directory, an S3 bucket) pass one contract suite.
 */

export interface StoredBlob {
  readonly key: string
  readonly byteCount: number
  readonly modifiedMs: number
}

export interface BlobStore {
  /** For messages. */
  readonly location: string
  /** Size of the blob; null when there is none. */
  size(key: string): Promise<number | null>
  /** Bytes `[start, end)`, by default all. Throws `MissingBlobError`. */
  read(key: string, range?: { readonly start: number; readonly end: number }): AsyncIterable<Uint8Array>
  /**
   * Stores the bytes as a whole or not at all: when `pieces` throws, or the process dies, the key keeps its old bytes.
   * They survive a loss of power after `sync`.
   */
  write(key: string, pieces: AsyncIterable<Uint8Array>): Promise<void>
  /** As `write`, for a small blob under a new key that this process will remove. A versioned bucket then keeps no trace of it. */
  writeTransient?(key: string, bytes: Uint8Array): Promise<void>
  /**
   * Stores a copy of a file of this machine. `check` reads the copy before it gets its name, and refuses it by
   * throwing.
   */
  copyIn?(key: string, file: string, check: (copy: AsyncIterable<Uint8Array>) => Promise<void>): Promise<void>
  /** Path of the blob's file on this machine, whether it exists or not; null when blobs lie elsewhere. */
  fileOf(key: string): string | null
  /** The address of a blob that has no file, for a program with its own credentials. */
  urlOf?(key: string): string
  /** All blobs whose key begins with `prefix`, in no particular order. */
  list(prefix: string): AsyncIterable<StoredBlob>
  /** As `list`, but only the keys that sort after the given one. For a store in which a long listing costs downloads. */
  listAfter?(prefix: string, key: string): AsyncIterable<StoredBlob>
  /** Removes a blob; does nothing when there is none. */
  remove(key: string): Promise<void>
  /** Removes temporary files of writers that died. Returns their number. */
  removeLeftovers?(nowMs: number): Promise<number>
  /** After this, everything written so far survives a loss of power. */
  sync(): Promise<void>
  /** For a store behind a network: after the signal, each request gets a few seconds and no retry. */
  stopOn?(signal: AbortSignal): void
}

export class MissingBlobError extends Error {
  constructor(location: string, key: string) {
    super(`${location} has no ${key}`)
    this.name = 'MissingBlobError'
  }
}

/** Also for a store that lacks `listAfter`, or that ignores it. */
export async function* listAfter(store: BlobStore, prefix: string, key: string): AsyncGenerator<StoredBlob> {
  for await (const blob of store.listAfter?.(prefix, key) ?? store.list(prefix)) if (blob.key > key) yield blob
}
