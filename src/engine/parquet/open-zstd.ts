/**
 * Unpacks Zstandard with the library's WebAssembly. It goes past the library's wrapper, which copies each result to a new buffer: that
 * takes a third as long as the unpacking.
 */

import { createRequire } from 'node:module'
import type { Unpack } from './decode-chunk.js'

interface Zstd {
  /** Another array after the memory has grown. */
  readonly HEAPU8: Uint8Array
  _malloc(byteCount: number): number
  _free(at: number): void
  /** Returns the number of bytes, or -1. */
  _decompress(target: number, targetBytes: number, source: number, sourceBytes: number): number
}

let opened: Promise<Unpack> | null = null

export function openZstd(): Promise<Unpack> {
  opened ??= (createRequire(import.meta.url)('@foxglove/wasm-zstd/dist/wasm-zstd.js')() as Promise<Zstd>).then(
    unpackWith,
  )
  return opened
}

function unpackWith(zstd: Zstd): Unpack {
  let at = 0
  let roomBytes = 0
  return (packed, byteCount) => {
    if (at === 0 || packed.length + byteCount > roomBytes) {
      zstd._free(at)
      roomBytes = packed.length + byteCount
      at = zstd._malloc(roomBytes)
      if (at === 0) throw new Error('a Parquet page is too large to decompress')
    }
    const target = at + packed.length
    zstd.HEAPU8.set(packed, at)
    const count = zstd._decompress(target, byteCount, at, packed.length)
    return zstd.HEAPU8.subarray(target, target + Math.max(0, count))
  }
}
