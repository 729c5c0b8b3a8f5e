/**
 * Reads a few kilobytes of a file. From the system's cache this takes 5 µs, and the way through the thread pool 50 to 500. So the event
 * loop reads by itself as long as that is fast. When the disk makes it wait, the pool takes over for a while.
 */

import { readSync } from 'node:fs'
import type { FileHandle } from 'node:fs/promises'

const DIRECT_BYTES_MAX = 2 ** 20
const SLOW_MS = 1
/** The pool reads for this many times as long as a slow read took. So a slow disk holds the event loop for 2 % of the time. */
const POOL_FACTOR = 50

/** Throws when the file does not have all the bytes. */
export type ReadBytes = (file: FileHandle, offset: number, byteCount: number) => Promise<Buffer>

export function makeReadBytes(monotonicMs: () => number): ReadBytes {
  let directFromMs = Number.NEGATIVE_INFINITY
  return async (file, offset, byteCount) => {
    const bytes = Buffer.allocUnsafe(byteCount)
    const startMs = monotonicMs()
    let readCount: number
    if (startMs < directFromMs || byteCount > DIRECT_BYTES_MAX) {
      readCount = (await file.read(bytes, 0, byteCount, offset)).bytesRead
    } else {
      readCount = readSync(file.fd, bytes, 0, byteCount, offset)
      const elapsedMs = monotonicMs() - startMs
      if (elapsedMs > SLOW_MS) directFromMs = startMs + elapsedMs * POOL_FACTOR
    }
    if (readCount < byteCount) throw new Error('a column chunk ends early')
    return bytes
  }
}
