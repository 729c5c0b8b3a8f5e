/** The object that marks a place as a repository. In an encrypted repository, it has the key, wrapped with the passphrase. */

import { randomUUID } from 'node:crypto'
import { shell } from '../../../engine/client.ts'
import type { BlobStore } from '../../../object-store/blob-store.ts'
import { piecesOf, readWhole } from '../../../object-store/bytes-of.ts'
import { BackupError } from '../backup-error.ts'
import { ARCHIVE_WAIT_MS, RepositoryLock } from './repository-lock.ts'
import { seal, unseal } from './sealed-document.ts'

export const ROOT_KEY = 'hyperbyte-backup'
/** Versions without encryption refuse it. */
const ENCRYPTED_FORMAT = 2

export interface Root {
  readonly repository: string
  readonly created: string
  readonly key?: string
}

/** What a store adds when the user has given a passphrase. */
export interface Encryption {
  /** Returns the new key, wrapped. */
  createKey(repository: string): Promise<string>
  /** Throws `denied`. */
  unlock(repository: string, wrapped: string): Promise<void>
  wrapKey(passphrase: string): Promise<string>
  /** The name of the blob with this hash. The hash itself would confirm a guess of the content. */
  nameOf(sha256: string): string
}

export function isEncrypting(store: BlobStore): store is BlobStore & Encryption {
  return 'unlock' in store
}

/** Locks are needed before there is a key, and must fit on a full disk. */
export function staysPlain(key: string): boolean {
  return key === ROOT_KEY || key.startsWith('locks/')
}

/** Returns null when there is no repository. */
export async function readRoot(store: BlobStore): Promise<Root | null> {
  const bytes = await readWhole(store, ROOT_KEY)
  if (bytes === null) return null
  try {
    return unseal('repository', `${store.location}/${ROOT_KEY}`, bytes) as Root
  } catch (error) {
    // A web server that responds to every path is no damaged repository. A listing tells them apart.
    for await (const _ of store.list('sets/')) break
    throw error
  }
}

/** Also unlocks the store. A passphrase is never ignored, or whoever replaces the root would get the next backup in plain. */
export async function openRoot(store: BlobStore): Promise<Root | null> {
  const root = await readRoot(store)
  if (root === null) return null
  const { location } = store
  if (!isEncrypting(store)) {
    if (root.key === undefined) return root
    const hint = 'add --passphrase-file FILE, or set HYPERBYTE_BACKUP_PASSPHRASE'
    throw new BackupError('denied', `${location} is encrypted, and no passphrase is given`, { hint })
  }
  if (root.key === undefined) throw notEncrypted(location)
  await store.unlock(root.repository, root.key)
  return root
}

function notEncrypted(location: string): BackupError {
  return new BackupError('conflict', `${location} is not encrypted, so it takes no passphrase`, {
    hint: shell`omit --passphrase-file, and unset HYPERBYTE_BACKUP_PASSPHRASE(_FILE). For an encrypted copy: hyperbyte backup copy --repo ${location} --to NEW --to-passphrase-file FILE`,
  })
}

/** Throws `conflict` when the place holds something else. */
export async function createRoot(store: BlobStore, signal = new AbortController().signal): Promise<Root> {
  for await (const { key } of store.list('')) {
    if (key.startsWith('locks/')) continue
    const newcomer = await openRoot(store)
    if (newcomer !== null) return newcomer
    throw new BackupError('conflict', `${store.location} contains ${key} and is not a backup repository`, {
      hint: 'name an empty location with --repo',
    })
  }
  const root = { repository: randomUUID(), created: new Date().toISOString() }
  if (!isEncrypting(store)) return await writeRoot(store, root)
  // Two first backups must not each write a key, because nothing could read the objects of one of them. The lock of archivers
  // does not disturb the backup that has won.
  await using _lock = await RepositoryLock.take(store, {
    mode: 'read',
    isArchiving: true,
    waitMs: ARCHIVE_WAIT_MS,
    signal,
  })
  return (await openRoot(store)) ?? (await writeRoot(store, { ...root, key: await store.createKey(root.repository) }))
}

/** The key stays, so no other object changes. The store must be unlocked. */
export async function changePassphrase(store: BlobStore, root: Root, passphrase: string): Promise<void> {
  if (!isEncrypting(store)) throw notEncrypted(store.location)
  await writeRoot(store, { ...root, key: await store.wrapKey(passphrase) })
}

async function writeRoot(store: BlobStore, root: Root): Promise<Root> {
  await store.write(ROOT_KEY, piecesOf(seal('repository', root, root.key === undefined ? 1 : ENCRYPTED_FORMAT)))
  await store.sync()
  return root
}
