/**
 * Frees memory without waiting for the garbage collector, which lets 32 MiB of young buffers pile up, and finds old ones only in a
 * full collection. A buffer that is transferred to a closed port is freed at once. Node 20 has no `ArrayBuffer.prototype.transfer`.
 */

import { MessageChannel } from 'node:worker_threads'

/** Freeing a smaller buffer would cost more than it saves. */
const LARGE_BYTES_MIN = 16 * 1024

const { port1: closedPort } = new MessageChannel()
closedPort.close()

/** Every view of these buffers is empty afterwards. */
export function freeBuffers(views: readonly ArrayBufferView[]): void {
  closedPort.postMessage(
    null,
    views.map(({ buffer }) => buffer as ArrayBuffer),
  )
}

/** Leaves bytes alone that share their buffer with others. */
export function freeIfLarge(bytes: Uint8Array): void {
  if (bytes.length >= LARGE_BYTES_MIN && bytes.length === bytes.buffer.byteLength) freeBuffers([bytes])
}
