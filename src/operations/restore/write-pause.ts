/**
 * Makes a server refuse writes from before the safety set until the replaced databases exist again. So each acknowledged point is in the
 * safety set or in the restored database. A data directory needs no pause, because the restore has locked it.
 */

import { randomUUID } from 'node:crypto'
import { ClientError } from '../../client/client-error.js'
import { HttpClient } from '../../client/http-client.js'
import type { Target } from '../../client/target.js'
import { BackupError } from '../backup/backup-error.js'

/** The server ends a pause after 30 s without a renewal. */
const RENEW_MS = 5_000

export class WritePause {
  readonly id = randomUUID()
  readonly #target: Target
  readonly #flag: string
  #timer: NodeJS.Timeout | null = null

  /** `flag` is the one that makes the restore replace databases. */
  constructor(target: Target, flag = '--if-exists replace') {
    this.#flag = flag
    this.#target = target
  }

  /** Throws `conflict` when the server cannot pause. Call `end` in any case. */
  async begin(databases: readonly string[]): Promise<void> {
    if (!(this.#target instanceof HttpClient) || databases.length === 0) return
    // Errors are ignored here, because the drop reports a pause that is over.
    this.#timer = setInterval(() => void this.#ask('PATCH').catch(() => {}), RENEW_MS).unref()
    try {
      await this.#ask('POST', JSON.stringify({ databases }))
    } catch (error) {
      if (!(error instanceof ClientError) || (error.status !== 404 && error.status !== 409)) throw error
      const [reason, remedy] =
        error.status === 404
          ? [`${this.#target.name} is not HyperbyteDB`, 'restore into a HyperbyteDB']
          : [error.message, 'try again when all nodes run']
      throw new BackupError('conflict', `${this.#flag} must pause writes, so that it loses none, but ${reason}`, {
        hint: `${remedy}; or stop the clients, make a backup, drop ${databases.join(', ')}, and restore again`,
      })
    }
  }

  /** Idempotent. */
  async end(): Promise<void> {
    if (this.#timer === null) return
    clearInterval(this.#timer)
    this.#timer = null
    // A pause that this request misses lapses by itself.
    await this.#ask('DELETE').catch(() => {})
  }

  #ask(method: 'POST' | 'PATCH' | 'DELETE', body?: string): Promise<unknown> {
    return (this.#target as HttpClient).askApi(method, `/api/v1/write-pauses?id=${this.id}`, 0, body)
  }
}
