/**
 * Reads a few kilobytes of a file. From the system's cache this takes 5 µs, and the way through the thread pool 50 to 500. So the event
 * loop reads by itself as long as that is fast. When the disk makes it wait, the pool takes over for a while.
 */

import { closeSync, openSync, readSync } from 'node:fs'
import { type FileHandle, readFile } from 'node:fs/promises'

export const DIRECT_BYTES_MAX = 2 ** 20
const SLOW_MS = 1
/** The pool reads for this many times as long as a slow read took. So a slow disk holds the event loop for 2 % of the time. */
const POOL_FACTOR = 50
/** A read is also slow when the system runs another thread meanwhile. So slow reads may take this long before the pool takes over. */
const GRACE_MS = 8

const scratch = new Uint8Array(DIRECT_BYTES_MAX)

export class QuickReads {
  readonly #monotonicMs: () => number
  #directFromMs = Number.NEGATIVE_INFINITY

  constructor(monotonicMs: () => number) {
    this.#monotonicMs = monotonicMs
  }

  /** Returns null when the pool must read. The bytes are valid until the next call. Throws when the file does not have all of them. */
  part(file: FileHandle, offset: number, byteCount: number): Uint8Array | null {
    if (byteCount > DIRECT_BYTES_MAX) return null
    return this.#direct(() => {
      checkWhole(readSync(file.fd, scratch, 0, byteCount, offset), byteCount)
      return scratch.subarray(0, byteCount)
    })
  }

  /** Reads a file that should have `byteCount` bytes, fewer than `DIRECT_BYTES_MAX`. The result has another length if the file does. */
  async whole(path: string, byteCount: number): Promise<Uint8Array> {
    return this.#direct(() => readWholeNow(path, byteCount)) ?? (await readFile(path))
  }

  #direct(read: () => Uint8Array): Uint8Array | null {
    const startMs = this.#monotonicMs()
    if (startMs < this.#directFromMs) return null
    const bytes = read()
    const elapsedMs = this.#monotonicMs() - startMs
    if (elapsedMs > SLOW_MS) {
      this.#directFromMs = Math.max(this.#directFromMs, startMs - GRACE_MS * POOL_FACTOR) + elapsedMs * POOL_FACTOR
    }
    return bytes
  }
}

function readWholeNow(path: string, byteCount: number): Uint8Array {
  const fd = openSync(path, 'r')
  try {
    return scratch.slice(0, readSync(fd, scratch, 0, byteCount + 1, 0))
  } finally {
    closeSync(fd)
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
