/** Streams the TSM files and tombstones out of one shard's archive: a tar, with gzip in a portable backup. */

import { createReadStream } from 'node:fs'
import { pipeline } from 'node:stream'
import { createGunzip } from 'node:zlib'
import { extract } from 'tar-stream'
import { openFile } from '../source-disk.js'

const SHARD_FILE = /(?:^|\/)(\d{1,20}-\d{1,20})\.(tsm|tombstone)$/
/** A tar ends with two blocks of zeros. */
const TRAILER_BYTES = 1024

export interface ArchiveEntry {
  /** `GENERATION-SEQUENCE`. */
  readonly stem: string
  readonly isTombstone: boolean
  /** The same for copies of one file. */
  readonly identity: string
  /** Throws `DamagedArchive`. Read it to its end before the next entry, or not at all. */
  readonly bytes: AsyncIterable<Uint8Array>
}

export class DamagedArchive extends Error {}

/** Throws `DamagedArchive` after the entries that precede the damage. */
export async function* readArchive(path: string): AsyncGenerator<ArchiveEntry> {
  const file = openFile(path)
  if (file === null) throw new DamagedArchive('it does not exist')
  const raw = createReadStream(path, { fd: file.descriptor })
  const input = path.endsWith('.gz') ? pipeline(raw, createGunzip(), () => undefined) : raw
  const tar = extract()
  let inputFailure: Error | undefined
  let byteCount = 0
  // A failure of the input ends the tar like a cut. Destroying the tar would discard the entries that it has buffered.
  input.on('error', (error: Error) => {
    inputFailure = error
    tar.end(undefined)
  })
  input.on('data', (chunk: string | Buffer) => {
    byteCount += chunk.length
  })
  input.pipe(tar as unknown as NodeJS.WritableStream)

  async function* guarded<T>(items: AsyncIterable<T>): AsyncGenerator<T> {
    try {
      yield* items
    } catch (cause) {
      throw new DamagedArchive((inputFailure ?? (cause as Error)).message, { cause })
    }
  }

  try {
    let entriesEnd = 0
    for await (const entry of guarded(tar)) {
      const { name, type, size, mtime } = entry.header
      entriesEnd = entry.offset + 512 + Math.ceil(size / 512) * 512
      const [, stem, extension] = (type === 'file' && SHARD_FILE.exec(name)) || []
      if (stem !== undefined) {
        const identity = `${stem}.${extension} ${size} ${mtime.getTime()}`
        const bytes = guarded(entry as AsyncIterable<Uint8Array>)
        yield { stem, isTombstone: extension === 'tombstone', identity, bytes }
      }
      entry.resume()
    }
    if (inputFailure !== undefined) throw new DamagedArchive(inputFailure.message, { cause: inputFailure })
    if (byteCount < entriesEnd + TRAILER_BYTES) throw new DamagedArchive('unexpected end of file')
  } finally {
    input.destroy()
    raw.destroy()
  }
}
