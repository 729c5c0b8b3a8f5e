/** Keeps the files that were read last open, because opening and closing one takes as long as reading a row group of it. */

import { type FileHandle, open } from 'node:fs/promises'

const OPEN_FILES_MAX = 256

interface OpenFile {
  readonly handle: Promise<FileHandle>
  opened: FileHandle | null
  userCount: number
  isWanted: boolean
}

export class OpenFiles {
  /** By path, in order of the last `use`. */
  readonly #files = new Map<string, OpenFile>()

  async use<T>(path: string, read: (handle: FileHandle) => Promise<T>): Promise<T> {
    const file = this.#files.get(path) ?? { handle: open(path), opened: null, userCount: 0, isWanted: true }
    this.#files.delete(path)
    this.#files.set(path, file)
    file.userCount++
    try {
      file.opened = await file.handle
      return await read(file.opened)
    } catch (error) {
      // The next reader looks at the disk again.
      this.forget(path)
      throw error
    } finally {
      file.userCount--
      closeUnused(file)
      for (const oldest of this.#files.keys()) {
        if (this.#files.size <= OPEN_FILES_MAX) break
        this.forget(oldest)
      }
    }
  }

  /** Returns null unless the file is open. It may be closed after the caller's next `await`. */
  opened(path: string): FileHandle | null {
    return this.#files.get(path)?.opened ?? null
  }

  /** Closes the file as soon as nobody reads it. Until then a removed file takes room on the disk. */
  forget(path: string): void {
    const file = this.#files.get(path)
    if (file === undefined) return
    this.#files.delete(path)
    file.isWanted = false
    closeUnused(file)
  }

  close(): void {
    for (const path of [...this.#files.keys()]) this.forget(path)
  }
}

function closeUnused({ handle, userCount, isWanted }: OpenFile): void {
  if (isWanted || userCount > 0) return
  // Nobody has to wait for this; and a file that could not be opened needs no closing.
  handle.then((opened) => opened.close()).catch(() => {})
}
