/** Each data directory has a folder of its own in the bucket, named by its owner ID. This lists and removes such folders. */

import { HyperbyteError } from '../../engine/domain/errors.js'
import type { ObjectStore } from '../../engine/index.js'

export interface OwnerTotal {
  readonly owner: string
  readonly objects: number
  readonly bytes: number
}

/** Other folders below the prefix are not ours. */
const OWNER = /^[0-9a-f]{32}$/
const DELETES_AT_A_TIME = 32

/** Lists the whole prefix: one request for a thousand objects. */
export async function listOwners(store: Pick<ObjectStore, 'list'>, signal: AbortSignal): Promise<OwnerTotal[]> {
  const totals = new Map<string, OwnerTotal>()
  for await (const { key, byteCount } of store.list('', signal)) {
    const [owner, below] = key.split('/')
    if (below === undefined || !OWNER.test(owner)) continue
    const { objects = 0, bytes = 0 } = totals.get(owner) ?? {}
    totals.set(owner, { owner, objects: objects + 1, bytes: bytes + byteCount })
  }
  return [...totals.values()]
}

export async function purgeOwner(store: ObjectStore, owner: string, signal: AbortSignal): Promise<OwnerTotal> {
  if (!OWNER.test(owner)) throw new HyperbyteError('invalid', 'the owner must be an ID that hyperbyte tier purge lists')
  const total = { owner, objects: 0, bytes: 0 }
  const keys: string[] = []
  const deleteKeys = () => Promise.all(keys.splice(0).map((key) => store.delete(key, signal)))
  for await (const { key, byteCount } of store.list(`${owner}/`, signal)) {
    total.objects++
    total.bytes += byteCount
    if (keys.push(key) === DELETES_AT_A_TIME) await deleteKeys()
  }
  await deleteKeys()
  return total
}
