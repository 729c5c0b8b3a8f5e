/** Collects the facts that the verdict needs, for the document of `debug status` and for the dashboard's sample. */

import { resolve } from 'node:path'
import { describeEnd } from '../../client/documents/certificate-end.ts'
import type { HealthFacts } from '../../client/documents/debug-documents.ts'
import { toSnakeNames } from '../../client/documents/read-json.ts'
import { measureSections, statesOf } from '../../client/sections/sections.ts'
import type { BackupNote, Engine, MetaState } from '../../engine/index.ts'
import { describeDamages } from '../debug/make-damage.ts'
import { newestNote, toDebugBackup } from '../debug/to-debug-backup.ts'
import { refusalSamples } from './client-samples.ts'
import type { DiskFacts } from './process-facts.ts'
import type { RunningFacts } from './running-facts.ts'

export interface HealthSources {
  readonly engine: Engine
  readonly dataDir: string
  readonly disk: DiskFacts
  readonly nowNs: bigint
  /** Null when a command has opened the data directory. */
  readonly running: RunningFacts | null
}

export function healthFactsOf({ engine, dataDir, disk, nowNs, running }: HealthSources): HealthFacts {
  const damages = engine.damages.list()
  const backupAgeMsMax = running?.backupAgeMsMax ?? null
  const refusals = running === null ? [] : refusalSamples(running.clients, Number(nowNs / 1_000_000n))
  return {
    data_dir: resolve(dataDir),
    disk_free_bytes: String(disk.freeBytes),
    disk_total_bytes: String(disk.totalBytes),
    disk_full_in_s: running?.diskFullInSeconds ?? null,
    disk_refusal: engine.observe.writeRefusal(),
    last_backup: lastBackup(engine.backups.list(), nowNs),
    backup_age_max_s: backupAgeMsMax === null ? null : backupAgeMsMax / 1000,
    damage: damages.length === 0 ? null : { count: damages.length, text: describeDamages(damages) },
    held_shard_groups: engine.retention.held().length,
    stats: toSnakeNames(engine.observe.stats()),
    cluster: running?.cluster ?? null,
    refusal: running?.refusal ?? null,
    requests: running === null ? null : toSnakeNames(running.requestCounts),
    failed_inputs: (running?.inputs ?? []).flatMap(({ name, address, fault }) =>
      fault === null ? [] : [{ input: name, address, reason: fault }],
    ),
    ...(running?.switchTroubles.length ? { switch_troubles: running.switchTroubles } : {}),
    ...expiringTokens(engine.catalog.meta, Number(nowNs / 1_000_000n)),
    refusals: refusals.map((refusal) => toSnakeNames(refusal)),
    ...toSnakeNames(statesOf(measureSections(engine))),
  }
}

/** The latest expiries come first, so that long expired tokens hide no new one. */
function expiringTokens({ tokens = [] }: MetaState, nowMs: number): Pick<HealthFacts, 'expiring_tokens'> {
  const ending = tokens.filter(({ expiresMs = Infinity }) => describeEnd(expiresMs, nowMs) !== null)
  if (ending.length === 0) return {}
  const named = ending.sort((a, b) => b.expiresMs! - a.expiresMs!).slice(0, 3)
  const texts = named.map(({ name, expiresMs }) => `the token ${name} ${describeEnd(expiresMs!, nowMs)}`)
  if (ending.length > named.length)
    texts.push(`${ending.length - named.length} more expire earlier or have already expired`)
  return { expiring_tokens: texts.join('; ') }
}

/** `notes`: newest first. */
function lastBackup(notes: readonly BackupNote[], nowNs: bigint): HealthFacts['last_backup'] {
  const note = newestNote(notes)
  if (note === null) return null
  return { ...toDebugBackup(note), age_s: Number((nowNs - note.timeNs) / 1_000_000_000n) }
}
