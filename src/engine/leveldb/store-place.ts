/**
 * Finds out whether an open store is still at its path. LevelDB goes on writing to its open files after they were removed, moved or
 * unmounted, and the next start would not find those writes. LevelDB holds its file LOCK open, so no other file can get that inode.
 */

import { statSync } from 'node:fs'
import { readdir, stat } from 'node:fs/promises'
import path from 'node:path'

export class StorePlace {
  readonly #name: string
  readonly #directory: string
  readonly #lock: { readonly dev: bigint; readonly ino: bigint } | undefined
  /** Why the store is not at its path, as of the last `look`. Null when it is there. */
  fault: string | null = null

  /** Call it once the store is open. `name`: "the WAL". */
  constructor(name: string, directory: string) {
    this.#name = name
    this.#directory = path.resolve(directory)
    this.#lock = statSync(path.join(directory, 'LOCK'), { bigint: true, throwIfNoEntry: false })
  }

  async look(): Promise<void> {
    const change = await this.#findChange()
    this.fault = change && `${this.#name} in ${this.#directory} was ${change} while the server ran`
  }

  async #findChange(): Promise<string | null> {
    if (this.#lock === undefined) return null
    try {
      const { dev, ino } = await stat(path.join(this.#directory, 'LOCK'), { bigint: true })
      if (dev !== this.#lock.dev || ino !== this.#lock.ino) return 'replaced'
      const names = await readdir(this.#directory)
      return names.includes('CURRENT') && names.some((name) => name.endsWith('.log')) ? null : 'partly removed'
    } catch (error) {
      // Other errors, such as too many open files, say nothing about the place.
      const { code } = error as NodeJS.ErrnoException
      return code === 'ENOENT' || code === 'ENOTDIR' ? 'removed or unmounted' : null
    }
  }
}
