/**
 * Remembers the last call of InfluxDB's routes for backups and restores, which this server lacks. The caller is usually a nightly
 * job whose failure nobody reads. A file in the data directory keeps the call through a restart.
 */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { BACKUP_CALL_PROBLEM } from '../../client/health/node-reasons.ts'
import type { Problem } from '../../client/sections/section.ts'
import { replaceFileSync } from '../../engine/client.ts'
import type { EngineLog } from '../../engine/index.ts'
import { OnceAMinute } from '../once-a-minute.ts'

export interface BackupCall {
  readonly command: 'backup' | 'restore'
  /** The login and its address. */
  readonly client: string
  readonly atMs: number
}

/** A nightly job keeps the warning on, and so does one that misses a night. */
const SHOWN_MS = 2 * 86_400_000

export class BackupCalls {
  readonly #path: string
  readonly #lines = new OnceAMinute()
  #last: BackupCall | null

  constructor(dataDir: string) {
    this.#path = join(dataDir, 'influx-backup-call.json')
    this.#last = readCall(this.#path)
  }

  note(call: BackupCall, log: EngineLog): void {
    this.#last = call
    this.#lines.ask('call', () => {
      log.warn(`${describe(call)}; ${BACKUP_CALL_PROBLEM.hint}`)
      try {
        replaceFileSync(this.#path, `${JSON.stringify(call)}\n`)
      } catch (error) {
        log.warn(`cannot write ${this.#path}, so the warning about influx backup will disappear at the next restart`, {
          error,
        })
      }
    })
  }

  problems(nowMs: number): Problem[] {
    const call = this.#last
    // A clock that was ahead must not keep the warning for years.
    return call && Math.abs(nowMs - call.atMs) < SHOWN_MS ? [{ ...BACKUP_CALL_PROBLEM, text: describe(call) }] : []
  }
}

function describe({ command, client, atMs }: BackupCall): string {
  return `influx ${command} by ${client} failed at ${new Date(atMs).toISOString()}, because this server does not have InfluxDB's backup API`
}

/** A file that is missing or damaged must not stop the start. */
function readCall(path: string): BackupCall | null {
  try {
    return JSON.parse(readFileSync(path, 'utf8')) as BackupCall
  } catch {
    return null
  }
}
