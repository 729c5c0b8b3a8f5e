import { open } from 'node:fs/promises'
import { expect, test, vi } from 'vitest'
import { makeReadBytes } from '../../../src/engine/storage/read-bytes.js'

test('the thread pool reads for a while after the disk has made the event loop wait', async () => {
  const file = await open(import.meta.filename)
  const pooled = vi.spyOn(file, 'read')
  // The start and the end of a fast read and of a slow one, the start of one soon after, and one much later.
  const clock = [0, 0, 10, 20, 100, 1000, 1000]
  const read = makeReadBytes(() => clock.shift() ?? 2000)
  try {
    for (const pooledCount of [0, 0, 1, 1]) {
      expect(String(await read(file, 2, 4))).toBe('port')
      expect(pooled).toHaveBeenCalledTimes(pooledCount)
    }
    await expect(read(file, 0, 100_000)).rejects.toThrow('ends early')
  } finally {
    await file.close()
  }
})
