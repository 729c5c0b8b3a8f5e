/** Removes the folders that expiry, drops and merges have emptied. Each would take an inode and a block for ever, and a look at each start. */

import { rmdir } from 'node:fs/promises'
import path from 'node:path'

/** A folder that has just lost a file is likely to get the next one. */
const REST_MS = 60_000
/** A flush waits for them. */
const FOLDERS_AT_A_TIME_MAX = 1000

export class EmptiedFolders {
  /** When each has last lost a file, oldest first. */
  readonly #sinceMs = new Map<string, number>()
  readonly #nowMs: () => number

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs
  }

  noteRemoved(file: string): void {
    const folder = path.dirname(file)
    this.#sinceMs.delete(folder)
    this.#sinceMs.set(folder, this.#nowMs())
  }

  /** No file may be written meanwhile. Never rejects. */
  async removeSome(): Promise<void> {
    let count = 0
    for (const [day, sinceMs] of this.#sinceMs) {
      if (Math.abs(this.#nowMs() - sinceMs) < REST_MS || ++count > FOLDERS_AT_A_TIME_MAX) return
      this.#sinceMs.delete(day)
      await removeDayFolder(day)
    }
  }
}

/** Also removes the measurement's folder. A folder with entries stays. */
export async function removeDayFolder(day: string): Promise<void> {
  await rmdir(day)
    .then(() => rmdir(path.dirname(day)))
    .catch(() => {})
}
