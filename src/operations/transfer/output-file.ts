/**
 * Writes text or bytes to a file or to stdout, packed with gzip on request. The file gets its name only when it is whole and on
 * disk.
 */

import { once } from 'node:events'
import { createWriteStream } from 'node:fs'
import { rename, rm } from 'node:fs/promises'
import { dirname } from 'node:path'
import type { Writable } from 'node:stream'
import { finished } from 'node:stream/promises'
import { createGzip } from 'node:zlib'
import { makeDirectorySync } from '../../engine/index.js'

export class OutputFile {
  readonly #path: string | null
  readonly #file: Writable
  readonly #entry: Writable
  /** Rejects when writing to the file fails, which may happen while nobody waits for a write. */
  readonly #failed: Promise<never>
  byteCount = 0

  /** `path` null: stdout, which stays open. */
  constructor(path: string | null, isCompressed: boolean) {
    this.#path = path
    if (path !== null) makeDirectorySync(dirname(path))
    this.#file = path === null ? process.stdout : createWriteStream(`${path}.partial`, { flush: true })
    this.#failed = new Promise((_, reject) => this.#file.once('error', reject))
    this.#failed.catch(() => {})
    this.#entry = this.#file
    if (!isCompressed) return
    const gzip = createGzip({ level: 4 })
    gzip.pipe(this.#file, { end: path !== null })
    this.#file.once('error', () => gzip.destroy())
    this.#entry = gzip
  }

  async write(piece: string | Uint8Array): Promise<void> {
    if (piece.length === 0) return
    this.byteCount += Buffer.byteLength(piece)
    if (!this.#entry.write(piece)) await Promise.race([once(this.#entry, 'drain'), this.#failed])
  }

  async finish(): Promise<void> {
    if (this.#path === null && this.#entry === this.#file) return
    this.#entry.end()
    await Promise.race([finished(this.#path === null ? this.#entry : this.#file), this.#failed])
    if (this.#path !== null) await rename(`${this.#path}.partial`, this.#path)
  }

  async abandon(): Promise<void> {
    if (this.#path === null) return
    this.#entry.destroy()
    this.#file.destroy()
    // Wait until the file is closed: before that it may still be created.
    await finished(this.#file).catch(() => {})
    await rm(`${this.#path}.partial`, { force: true })
  }
}
