/**
 * Compresses pages. Zstandard takes most of the time of a large file, so a worker thread does that. The thread starts with the first
 * such file, and ends when it has been idle for a while.
 */

import { Worker } from 'node:worker_threads'
import { snappyCompress } from 'hyparquet-writer/src/snappy.js'
import type { Compression } from '../compression.js'
import { CODEC } from '../format.js'
import { openCodecs, ZSTD_MODULE } from '../open-codecs.js'

export interface Packer {
  readonly codec: number
  pack(pages: readonly Uint8Array[]): Promise<readonly Uint8Array[]>
}

export interface PackOptions {
  readonly compression: Compression
  readonly isLarge: boolean
  readonly isHurried: () => boolean
  readonly pause: () => Promise<void>
}

/** The event loop waits for each page of a small file, so that gets no higher level. */
const SMALL_LEVEL_MAX = 3
/** 9 % larger than with level 9, in a fraction of the time. A merge packs the rows again. */
const HURRIED_LEVEL = 1
const IDLE_MS = 10_000

export async function openPacker({ compression, isLarge, isHurried, pause }: PackOptions): Promise<Packer> {
  const { codec, level } = compression
  if (codec === 'zstd' && isLarge) {
    return { codec: CODEC.zstd, pack: (pages) => packInThread(pages, isHurried() ? HURRIED_LEVEL : level) }
  }
  const { packZstd } = await openCodecs()
  const packPage =
    codec === 'snappy'
      ? snappyCompress
      : (page: Uint8Array) => Buffer.from(packZstd(page, Math.min(level, SMALL_LEVEL_MAX)))
  const pack = async (pages: readonly Uint8Array[]): Promise<Uint8Array[]> => {
    const packed: Uint8Array[] = []
    for (const page of pages) {
      packed.push(packPage(page))
      if (isLarge) await pause()
    }
    return packed
  }
  return { codec: CODEC[codec], pack }
}

/** A string and not a file, so that it runs from the sources, from `dist` and from a bundle. */
const WORKER_SCRIPT = `
  const { parentPort, workerData } = require('node:worker_threads')
  const library = require(workerData)
  ;(library.default ?? library)().then((zstd) => parentPort.on('message', ({ bytes, sizes, level }) => {
    const room = sizes.reduce((sum, size) => sum + zstd._compressBound(size), 0)
    const start = zstd._malloc(bytes.byteLength + room)
    if (start === 0) throw new Error('a Parquet page is too large for Zstandard')
    zstd.HEAPU8.set(new Uint8Array(bytes, 0, sizes.reduce((sum, size) => sum + size, 0)), start)
    const packedStart = start + bytes.byteLength
    let [source, target] = [start, packedStart]
    const packedSizes = sizes.map((size) => {
      const count = zstd._compress(target, zstd._compressBound(size), source, size, level)
      if (count < 0) throw new Error('Zstandard cannot compress a Parquet page')
      source += size
      target += count
      return count
    })
    const packed = zstd.HEAPU8.slice(packedStart, target).buffer
    zstd._free(start)
    parentPort.postMessage({ bytes: packed, sizes: packedSizes }, [packed])
  }))`

interface Pages {
  readonly bytes: ArrayBufferLike
  readonly sizes: readonly number[]
}

interface Thread {
  readonly worker: Worker
  /** Oldest first, which is the order of the worker's responses. */
  readonly pending: { resolve(pages: Pages): void; reject(error: Error): void }[]
  /** Idle memory for pages. It is shared, because V8 slows down all typed arrays once a buffer has been transferred. */
  readonly buffers: SharedArrayBuffer[]
  readonly idleTimer: NodeJS.Timeout
}

let thread: Thread | null = null

async function packInThread(pages: readonly Uint8Array[], level: number): Promise<Uint8Array[]> {
  const { worker, pending, buffers } = (thread ??= startThread())
  const sizes = pages.map(({ length }) => length)
  const byteCount = sizes.reduce((sum, size) => sum + size, 0)
  const idle = buffers.pop()
  const bytes =
    idle && idle.byteLength >= byteCount ? idle : new SharedArrayBuffer(2 ** Math.ceil(Math.log2(byteCount + 1)))
  let at = 0
  for (const page of pages) new Uint8Array(bytes, (at += page.length) - page.length).set(page)
  worker.ref()
  worker.postMessage({ bytes, sizes, level })
  const packed = await new Promise<Pages>((resolve, reject) => pending.push({ resolve, reject }))
  buffers.push(bytes)
  at = 0
  return packed.sizes.map((size) => new Uint8Array(packed.bytes, (at += size) - size, size))
}

function startThread(): Thread {
  const worker = new Worker(WORKER_SCRIPT, { eval: true, execArgv: [], workerData: ZSTD_MODULE })
  const end = (): void => {
    if (thread === started) thread = null
    void worker.terminate()
  }
  const idleTimer = setTimeout(() => started.pending.length === 0 && end(), IDLE_MS).unref()
  const started: Thread = { worker, pending: [], buffers: [], idleTimer }
  worker.on('message', (pages: Pages) => {
    started.pending.shift()?.resolve(pages)
    idleTimer.refresh()
    if (started.pending.length === 0) worker.unref()
  })
  // The next file starts another thread.
  worker.on('error', (error) => {
    end()
    for (const { reject } of started.pending.splice(0)) reject(error)
  })
  return started
}
