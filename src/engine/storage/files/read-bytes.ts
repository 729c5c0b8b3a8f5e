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

const scratch = new Uint8Array(DIRECT_BYTES_MAX)

/** Returns null when the pool must read. The bytes are valid until the next call. Throws when the file does not have all of them. */
export type ReadAtOnce = (file: FileHandle, offset: number, byteCount: number) => Uint8Array | null

export function makeReadAtOnce(monotonicMs: () => number): ReadAtOnce {
  let directFromMs = Number.NEGATIVE_INFINITY
  return (file, offset, byteCount) => {
    const startMs = monotonicMs()
    if (startMs < directFromMs || byteCount > DIRECT_BYTES_MAX) return null
    checkWhole(readSync(file.fd, scratch, 0, byteCount, offset), byteCount)
    const elapsedMs = monotonicMs() - startMs
    if (elapsedMs > SLOW_MS) directFromMs = startMs + elapsedMs * POOL_FACTOR
    return scratch.subarray(0, byteCount)
  }
}

/** Throws when the file does not have all the bytes. */
export async function readByPool(file: FileHandle, offset: number, byteCount: number): Promise<Uint8Array> {
  const { buffer, bytesRead } = await file.read(new Uint8Array(byteCount), 0, byteCount, offset)
  checkWhole(bytesRead, byteCount)
  return buffer
}

function checkWhole(readCount: number, byteCount: number): void {
  if (readCount < byteCount) throw new Error('a column chunk ends early')
}
