/**
 * Stops `--if-exists replace` before it changes anything, when it would discard points that the user expects back. That is so when the
 * restore ends before the asked moment, or when it covers only some policies or times of the database from which the backup was made.
 */

import { shell } from '../../engine/client.ts'
import {
  type Checkpoint,
  decodeRecord,
  decodeRegistry,
  earlier,
  type FileEntry,
  fileEntryOf,
  metadataOf,
  NO_SERIES,
  readRecordHead,
  splitRecords,
} from '../../engine/index.ts'
import { Archive } from '../backup/archive/archive.ts'
import { isInEpochs } from '../backup/archive/chain.ts'
import { BackupError } from '../backup/backup-error.ts'
import { formatTimeNs } from '../backup/backup-id.ts'
import { isFrom, isSameHistory, lastSharedSequence, type RestoreHistory } from '../backup/history.ts'
import { wholeRecords } from '../backup/log-records.ts'
import type { BackupSelection } from '../backup/repository/manifest.ts'
import type { RestorePlan, RestorePlanOptions, RestoreShortfall } from './plan-restore.ts'

/** What the guard reads of a server or of a data directory. */
export type TargetState = Pick<Checkpoint, 'registry' | 'wal' | 'release'> & {
  readonly info: Pick<Checkpoint['info'], 'instanceId' | 'nodeId' | 'runs'>
}

export interface Replacement {
  readonly name: string
  readonly databases: readonly string[]
  /** Null when the target is too damaged to be read. */
  readonly open: (() => Promise<TargetState>) | null
}

/** The rows of a file or of a record. */
interface StoredRows {
  readonly database: string
  readonly retentionPolicy: string
  readonly minNs: bigint
  readonly maxNs: bigint
  /** The restored data may be older than these rows. */
  readonly isNewer: boolean
  /** They are in the database from which the backup was made, and not in a copy of it. */
  readonly isOriginal: boolean
}

/** Throws `conflict`. */
export async function guardReplace(plan: RestorePlan, options: RestorePlanOptions, target: Replacement): Promise<void> {
  const parts = [plan.manifest.selection, options.selection].filter(
    (each): each is BackupSelection =>
      options.renames.database === null && (each?.retentionPolicies ?? each?.start ?? each?.end ?? null) !== null,
  )
  const { kind } = options.choice
  const isLatest = kind === 'end' || (kind === 'default' && (await new Archive(plan.repository).exists()))
  const shortfall = plan.shortfall ?? (isLatest && !options.isDiscarding ? endOfArchive(plan) : null)
  if (shortfall === null && (parts.length === 0 || target.open === null)) return
  if (target.open === null) throw refuseOlder(plan, shortfall!, `${target.name} is damaged, and may have newer points`)
  const state = await target.open()
  try {
    for await (const rows of storedRows(plan, state)) {
      if (!target.databases.includes(rows.database)) continue
      const name = `${rows.database}.${rows.retentionPolicy}`
      if (shortfall !== null && rows.isNewer) {
        throw refuseOlder(
          plan,
          shortfall,
          `${target.name} ${rows.isOriginal ? 'has' : 'may have'} newer points in ${name}`,
        )
      }
      if (!rows.isOriginal || parts.every((part) => covers(part, rows))) continue
      const text = `--if-exists replace removes all of ${rows.database}, but ${name} has points outside the restored policies and times`
      throw new BackupError('conflict', text, {
        hint: 'use --if-exists merge with --host or --data-dir; to discard those points too, drop the database first',
      })
    }
  } finally {
    await state.release()
  }
  if (shortfall?.isFailure && target.databases.length > 0)
    throw refuseOlder(plan, shortfall, 'the requested time cannot be restored')
}

/** Whoever asks for `latest` means to lose nothing. */
function endOfArchive({ repository, end }: RestorePlan): RestoreShortfall {
  const advice = shell`hyperbyte backup --repo ${repository.store.location} --log saves the newer changes; give it the target's --host or --data-dir`
  return { text: `${formatTimeNs(end.untilNs)}: the repository ends there`, advice, isFailure: false }
}

function refuseOlder(
  { end, manifest, laterRecords }: RestorePlan,
  shortfall: RestoreShortfall,
  loss: string,
): BackupError {
  const flag = laterRecords === null ? shell`--set ${manifest.id}` : shell`--at ${formatTimeNs(end.untilNs)}`
  return new BackupError(
    'conflict',
    `nothing was replaced, because ${loss}, and the restore would end at ${shortfall.text}`,
    {
      hint: `${shortfall.advice}. To discard the newer points, ask for the older state with ${flag} instead`,
    },
  )
}

function covers(
  { retentionPolicies, start, end }: BackupSelection,
  { retentionPolicy, minNs, maxNs }: StoredRows,
): boolean {
  const isInTime = (start === null || minNs >= BigInt(start)) && (end === null || maxNs < BigInt(end))
  return isInTime && (retentionPolicies?.includes(retentionPolicy) ?? true)
}

async function* storedRows({ manifest, end }: RestorePlan, state: TargetState): AsyncGenerator<StoredRows> {
  const files: FileEntry[] = []
  let history: RestoreHistory = []
  for await (const entry of decodeRegistry(state.registry())) {
    const file = fileEntryOf(entry)
    if (file !== null) files.push(file)
    history = metadataOf(entry)?.restores ?? history
  }
  const isRelated = state.info.instanceId === manifest.instance && isFrom(history, end.history)
  const isOriginal = isRelated && isSameHistory(history, end.history)
  // Sequences compare only within the WAL of one node. Elsewhere a record has its time, and a file has nothing to compare.
  const { runs = [] } = state.info
  const isForked =
    isOriginal &&
    runs.length > 0 &&
    end.run !== undefined &&
    !isInEpochs(runs, { run: end.run, sequence: end.sequence })
  const isSameLog = isRelated && !isForked && state.info.nodeId === manifest.node
  const restoredSequence = isSameLog
    ? earlier(lastSharedSequence(history, end.history) ?? end.sequence, end.sequence)
    : -1n
  const hashes = new Set(manifest.files.map(({ sha256 }) => sha256))
  for (const { table, minNs, maxNs, maxSequence, copyOrder, sha256 } of files) {
    const isNewer = !hashes.has(sha256) && (maxSequence > restoredSequence || copyOrder !== undefined)
    yield { minNs, maxNs, isNewer, isOriginal, ...table }
  }
  for await (const range of wholeRecords(state.wal())) {
    for (const bytes of splitRecords(range)) {
      const record = decodeRecord(bytes, () => NO_SERIES)
      const { sequence, timeNs, database, retentionPolicy } = readRecordHead(bytes)
      const isNewer = isSameLog ? sequence > restoredSequence : (timeNs ?? 0n) > end.untilNs
      for (const { timestamps, rowCount } of record.kind === 'points' ? record.measurements : []) {
        const sorted = timestamps.slice(0, rowCount).sort()
        yield { database, retentionPolicy, minNs: sorted[0], maxNs: sorted[rowCount - 1], isNewer, isOriginal }
      }
    }
  }
}
