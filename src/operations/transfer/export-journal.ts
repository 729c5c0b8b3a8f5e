/**
 * The files that an unfinished export has completed. Only an export with `--resume` and the same flags keeps them, so a file of any
 * other export is never taken for its own. The first line of the journal has the flags, and each further one a path.
 */

import { appendFileSync, existsSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { makeDirectorySync } from '../../engine/client.js'
import { openJsonLines, printJsonLines } from '../json-lines.js'

export class ExportJournal {
  readonly #path: string
  readonly #done: Set<string>

  /** `flags` decide the content of the files. */
  constructor(directory: string, { flags, isResumed }: { readonly flags: string; readonly isResumed: boolean }) {
    this.#path = join(directory, '.export-state')
    const [savedFlags, ...done] = isResumed ? openJsonLines<string>(this.#path) : []
    this.#done = new Set(savedFlags === flags ? done : [])
    makeDirectorySync(directory)
    writeFileSync(this.#path, printJsonLines([flags, ...this.#done]))
  }

  isDone(file: string): boolean {
    return this.#done.has(file) && existsSync(file)
  }

  finish(file: string): void {
    appendFileSync(this.#path, printJsonLines([file]))
  }

  remove(): void {
    rmSync(this.#path, { force: true })
  }
}
