/**
 * Writes the result of the last backup for Prometheus's textfile collector. Each write replaces the whole file. After a
 * failure the file keeps the figures of the last success, because alerts use the age of
 * `…_last_success_timestamp_seconds`. A file holds one repository; figures of another one are dropped.
 */

import { readFile } from 'node:fs/promises'
import { replaceFile } from '../../engine/client.ts'

export interface BackupFigures {
  readonly repo: string
  readonly exit: number
  readonly nowMs: number
  /** Null after a failure. */
  readonly success: {
    readonly durationSeconds: number
    readonly sizeBytes: number
    readonly addedBytes: number
    readonly fileCount: number
    /** The time of the data in the set. */
    readonly setTimeMs: number
    readonly isFull: boolean
  } | null
}

const PREFIX = 'hyperbyte_backup_'

const HELP: Readonly<Record<string, string>> = {
  last_attempt_timestamp_seconds: 'When the last backup ended, successfully or not.',
  last_exit_code: 'Exit code of the last backup; 0 = success.',
  last_success_timestamp_seconds: 'When the last successful backup ended.',
  last_full_timestamp_seconds: 'When the last successful full backup ended.',
  last_failure_timestamp_seconds: 'When the last failed backup ended.',
  last_set_timestamp_seconds: 'Snapshot time of the last successful backup.',
  duration_seconds: 'How long the last successful backup took.',
  size_bytes: 'Bytes of all data in the last successful backup.',
  added_bytes: 'Bytes that the last successful backup added to the repository.',
  files: 'Parquet files in the last successful backup.',
}

export async function writeMetricsFile(file: string, figures: BackupFigures): Promise<void> {
  const seconds = (figures.nowMs / 1000).toFixed(3)
  const values = await readEarlier(file, figures.repo)
  values.set('last_attempt_timestamp_seconds', seconds)
  values.set('last_exit_code', String(figures.exit))
  if (figures.success === null) values.set('last_failure_timestamp_seconds', seconds)
  else {
    const { durationSeconds, sizeBytes, addedBytes, fileCount, setTimeMs, isFull } = figures.success
    values.set('last_success_timestamp_seconds', seconds)
    if (isFull) values.set('last_full_timestamp_seconds', seconds)
    values.set('last_set_timestamp_seconds', (setTimeMs / 1000).toFixed(3))
    values.set('duration_seconds', durationSeconds.toFixed(3))
    values.set('size_bytes', String(sizeBytes))
    values.set('added_bytes', String(addedBytes))
    values.set('files', String(fileCount))
  }
  let text = ''
  for (const [name, help] of Object.entries(HELP)) {
    const value = values.get(name)
    if (value === undefined) continue
    text += `# HELP ${PREFIX}${name} ${help}\n# TYPE ${PREFIX}${name} gauge\n${seriesOf(name, figures.repo)} ${value}\n`
  }
  // The collector ignores the draft, because it reads only *.prom.
  await replaceFile(file, text, `.${process.pid}.tmp`)
}

function seriesOf(name: string, repo: string): string {
  const escaped = repo.replace(/[\\"]/g, '\\$&').replaceAll('\n', '\\n')
  return `${PREFIX}${name}{repo="${escaped}"}`
}

async function readEarlier(file: string, repo: string): Promise<Map<string, string>> {
  const values = new Map<string, string>()
  const text = await readFile(file, 'utf8').catch(() => '')
  for (const name of Object.keys(HELP)) {
    const start = `\n${seriesOf(name, repo)} `
    const at = text.indexOf(start)
    if (at < 0) continue
    const value = text.slice(at + start.length, text.indexOf('\n', at + 1))
    if (Number.isFinite(Number(value)) && value !== '') values.set(name, value)
  }
  return values
}
