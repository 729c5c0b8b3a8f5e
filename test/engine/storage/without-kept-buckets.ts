import { vi } from 'vitest'
import { KeptBuckets } from '../../../src/engine/storage/kept/kept-buckets.js'

/** During `work`, all engines of this process read whole ranges, and leave their kept buckets as they are. */
export async function withoutKeptBuckets<T>(work: () => Promise<T>): Promise<T> {
  const spy = vi.spyOn(KeptBuckets.prototype, 'read').mockImplementation(async function* (request, _open, read) {
    yield* await read(request)
  })
  return await work().finally(() => spy.mockRestore())
}
