/**
 * Frees memory without waiting for the garbage collector, which lets 32 MiB of young buffers pile up, and finds old ones only in a
 * full collection. A buffer that is detached is freed at once.
 */

/** Freeing a smaller buffer would cost more than it saves. */
const LARGE_BYTES_MIN = 16 * 1024

/** Every view of these buffers is empty afterwards. */
export function freeBuffers(views: readonly ArrayBufferView[]): void {
  for (const { buffer } of views) if (buffer instanceof ArrayBuffer && !buffer.detached) buffer.transfer(0)
}

/** Leaves bytes alone that share their buffer with others. */
export function freeIfLarge(bytes: Uint8Array): void {
  if (bytes.length >= LARGE_BYTES_MIN && bytes.length === bytes.buffer.byteLength) freeBuffers([bytes])
}
