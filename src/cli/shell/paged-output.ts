/**
 * Prints the answer of one statement on a terminal. Text that fits on the screen is printed at the end. A longer answer
 * goes to the user's pager, from its first line.
 */

import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import type { Writable } from 'node:stream'

export interface PagedOutputOptions {
  readonly output: Writable & { readonly rows?: number }
  /** The value of $PAGER; null = use no pager. */
  readonly pager: string | null
  /** Called before the pager starts, because the pager then reads the keyboard. */
  readonly onPagerStart: () => void
  readonly onPagerEnd: () => void
}

export class PagedOutput {
  readonly #options: PagedOutputOptions
  #held = ''
  #heldLineCount = 0
  #pager: ChildProcess | null = null
  #isPagerGone = false

  constructor(options: PagedOutputOptions) {
    this.#options = options
  }

  /** False: the user has left the pager, so the caller can stop. */
  async write(text: string): Promise<boolean> {
    const { output, pager } = this.#options
    if (pager === null) return await writeAll(output, text)
    if (this.#pager !== null) return await this.#writeToPager(text)
    this.#held += text
    for (let i = text.indexOf('\n'); i !== -1; i = text.indexOf('\n', i + 1)) this.#heldLineCount++
    // One line stays free for the prompt.
    if (this.#heldLineCount < (output.rows ?? Number.POSITIVE_INFINITY)) return true
    this.#startPager(pager)
    const held = this.#held
    this.#held = ''
    return await this.#writeToPager(held)
  }

  /** Resolves when all text is printed and the user has left the pager. */
  async end(): Promise<void> {
    if (this.#pager === null) {
      await writeAll(this.#options.output, this.#held)
      return
    }
    this.#pager.stdin!.end()
    if (!this.#isPagerGone) await once(this.#pager, 'close')
  }

  #startPager(command: string): void {
    this.#options.onPagerStart()
    const environment = { LESS: 'FRSX', ...process.env }
    const child = spawn(command, { shell: true, stdio: ['pipe', 'inherit', 'inherit'], env: environment })
    const leave = () => {
      if (this.#isPagerGone) return
      this.#isPagerGone = true
      this.#options.onPagerEnd()
    }
    child.on('close', leave)
    child.on('error', leave)
    // The pipe breaks when the user leaves the pager early. That is not a failure.
    child.stdin.on('error', () => {})
    this.#pager = child
  }

  async #writeToPager(text: string): Promise<boolean> {
    if (this.#isPagerGone) return false
    await writeAll(this.#pager!.stdin!, text)
    return !this.#isPagerGone
  }
}

/** Waits while the reader is slow. False: the reader has closed the stream. */
export async function writeAll(output: Writable, text: string): Promise<boolean> {
  if (text === '' || output.destroyed) return !output.destroyed
  if (!output.write(text) && !output.destroyed) {
    await new Promise<void>((resolve) => {
      const done = () => {
        output.off('drain', done)
        output.off('close', done)
        resolve()
      }
      output.once('drain', done)
      output.once('close', done)
    })
  }
  return !output.destroyed
}
