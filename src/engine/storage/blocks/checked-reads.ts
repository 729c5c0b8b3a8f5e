/**
 * Reads parts of files, and verifies them by the checksums of their sectors. A file without those was hashed when its layout was
 * loaded, or is cold, and then its own reader verifies it.
 */

import { HyperbyteError } from '../../domain/errors.js'
import type { FileLayout } from '../../parquet/file-layout.js'
import type { FileEntry } from '../../registry/file-entry.js'
import type { ReadRange } from '../files/file-bytes.js'
import type { StoredFiles } from '../files/stored-files.js'

export interface OpenedFile {
  readonly file: FileEntry
  readonly layout: FileLayout
}

export class CheckedReads {
  readonly #files: Pick<StoredFiles, 'bytesOf' | 'disk'>

  constructor(files: Pick<StoredFiles, 'bytesOf' | 'disk'>) {
    this.#files = files
  }

  /** Returns undefined when the read would have to wait, or finds a fault. The bytes are valid only inside `use`. */
  atOnce<T>(
    { file, layout: { content, sums } }: OpenedFile,
    offset: number,
    byteCount: number,
    use: (bytes: Uint8Array) => T,
  ): T | undefined {
    if (content !== null) return use(content.subarray(offset, offset + byteCount))
    const source = this.#files.bytesOf(file)
    if (sums === null) return source.readAtOnce(file, offset, byteCount, use)
    const { start, end } = sums.around(offset, byteCount)
    return source.readAtOnce(file, start, end - start, (sectors) =>
      sums.areIntact(start, sectors) ? use(sectors.subarray(offset - start, offset - start + byteCount)) : undefined,
    )
  }

  /** As `atOnce`, but it waits if it must, and throws for a fault. */
  read<T>(opened: OpenedFile, offset: number, byteCount: number, use: (bytes: Uint8Array) => T): T | Promise<T> {
    const result = this.atOnce(opened, offset, byteCount, use)
    return result === undefined ? this.withReader(opened, (read) => read(offset, byteCount)).then(use) : result
  }

  withReader<T>({ file, layout: { content, sums } }: OpenedFile, work: (read: ReadRange) => Promise<T>): Promise<T> {
    if (content !== null) return work(async (offset, byteCount) => content.subarray(offset, offset + byteCount))
    const source = this.#files.bytesOf(file)
    if (sums === null) return source.withReader(file, work)
    return source.withReader(file, (read) =>
      work(async (offset, byteCount) => {
        const { start, end } = sums.around(offset, byteCount)
        const sectors = await read(start, end - start).catch((cause) => this.#fail(file, cause))
        if (!sums.areIntact(start, sectors)) await this.#fail(file)
        return sectors.subarray(offset - start, offset - start + byteCount)
      }),
    )
  }

  /** The hash decides whether the file is damaged, and reports that. */
  async #fail(file: FileEntry, cause?: unknown): Promise<never> {
    await this.#files.disk.rehash(file)
    const text = `a read of the Parquet file ${file.path} failed, but the file is intact; try again, and check the disk`
    throw new HyperbyteError('unavailable', text, { cause })
  }
}
