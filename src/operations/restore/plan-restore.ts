/** Works out what a restore will give: its files, its WAL, its metadata, and whether it reaches the asked moment. It only reads. */

import { shell } from '../../engine/client.ts'
import { type Database, decodeRegistry, fileEntryOf, tablesIn } from '../../engine/index.ts'
import { Archive } from '../backup/archive/archive.ts'
import { BackupError } from '../backup/backup-error.ts'
import { formatTimeNs, parseTimeNs } from '../backup/backup-id.ts'
import type { BytePace } from '../backup/byte-pace.ts'
import { selectRecords } from '../backup/log-records.ts'
import { readOrigins } from '../backup/made-order.ts'
import type { BackupSelection, Manifest, ManifestFile } from '../backup/repository/manifest.ts'
import type { Repository } from '../backup/repository/repository.ts'
import { readSegments } from '../backup/repository/segments.ts'
import { isDatabaseIn, isFileIn, type Renames } from '../backup/selection.ts'
import type { LogGoal } from '../backup/timelines/route.ts'
import type { BackupChoice, ChosenBackup } from './choose-backup.ts'
import { endOfBackup, findEnd, type LogEnd, type LogGap, readLog } from './read-log.ts'
import { findSegmentRanges, rangeOfBackup, readMetadata, type SegmentRanges } from './segment-ranges.ts'

export interface RestorePlanOptions {
  readonly choice: BackupChoice
  readonly selection: BackupSelection | null
  /** Absent: all measurements. The restored directory may have parts of others. */
  readonly measurements?: readonly string[] | undefined
  readonly renames: Renames
  readonly pace: BytePace
  /** Replace the directory without archiving its last records, and even if it has points that the archive lacks. */
  readonly isDiscarding?: boolean
}

/** Why a restore ends before the asked moment, and what to do about it. */
export interface RestoreShortfall {
  readonly text: string
  readonly advice: string
  /** False for the usual gap between two backups of a repository without an archive. */
  readonly isFailure: boolean
}

export interface RestorePlan {
  readonly repository: Repository
  readonly manifest: Manifest
  readonly files: readonly ManifestFile[]
  readonly end: LogEnd
  /** The selected databases at that end, with their old names and all their policies. */
  readonly databases: readonly Database[]
  readonly shortfall: RestoreShortfall | null
  /** What a disk needs for the WAL and for its rows. */
  readonly logBytes: number
  /** The selected records of the backup. */
  ownRecords(): AsyncIterable<Uint8Array>
  /** Null when no record follows those of the backup. */
  readonly laterRecords: (() => AsyncIterable<Uint8Array>) | null
}

/** Throws `missing` for a name in the flags that the result lacks, and `usage`. */
export async function planRestore(
  repository: Repository,
  { manifest, goal }: Pick<ChosenBackup, 'manifest' | 'goal'>,
  options: RestorePlanOptions,
): Promise<RestorePlan> {
  const { selection, pace } = options
  const meta = await readMetadata(repository, manifest)
  const found = goal && (await findSegmentRanges(repository, manifest, goal, selection))
  const sources = found && { repository, manifest, meta, goal, selection, pace, ...found }
  if (sources !== null) pace.begin('read the WAL', null, 0)
  const { end, gap } = sources === null ? { end: endOfBackup(manifest, meta), gap: null } : await findEnd(sources)
  const own = rangeOfBackup(repository, manifest)
  const ownRecords = () => selectRecords(own.records(), selection)
  let ownBytes = selection === null ? manifest.log.unpackedSize : 0
  for await (const { length } of selection === null ? [] : ownRecords()) ownBytes += length
  // Rows in files take about as much as their packed records.
  const laterBytes = Math.min(end.byteCount, sources?.pieces.reduce((sum, { byteCount }) => sum + byteCount, 0) ?? 0)
  const plan = {
    repository,
    manifest,
    end,
    ownRecords,
    files: await selectFiles(repository, manifest, options),
    databases: [...end.meta.databases.values()].filter(({ name }) => isDatabaseIn(selection, name)),
    shortfall: gap && (await shortfallOf(gap, end, sources!)),
    logBytes: ownBytes * (1 + own.byteCount / Math.max(1, manifest.log.unpackedSize)) + laterBytes,
    laterRecords: end.sequence > BigInt(manifest.log.lastSequence) ? () => readLog(sources!, end) : null,
  }
  await checkNames(plan, options)
  refuseHalfRestored(plan, options)
  return plan
}

/** Only the registry lists the members of a shared file. */
async function selectFiles(
  repository: Repository,
  manifest: Manifest,
  options: RestorePlanOptions,
): Promise<ManifestFile[]> {
  const { selection, measurements } = options
  const files = manifest.files.filter((file) => isFileIn(selection, file))
  if (measurements === undefined) return files
  const ids = new Set<number>()
  for await (const entry of decodeRegistry(readSegments(repository, manifest.registry))) {
    const file = fileEntryOf(entry)
    if (file !== null && tablesIn(file).some(({ measurement }) => measurements.includes(measurement))) ids.add(file.id)
  }
  return files.filter(({ id }) => ids.has(id))
}

async function shortfallOf(
  { cause, isDamage }: LogGap,
  { untilNs, sequence }: LogEnd,
  { repository, goal, narrowBackups }: SegmentRanges & { repository: Repository; goal: LogGoal },
): Promise<RestoreShortfall> {
  const repo = ['--repo', repository.store.location]
  const text = `${formatTimeNs(untilNs)}: ${cause ?? `no backup has the WAL from then up to ${formatTimeNs(goal.atNs ?? untilNs)}`}`
  if (isDamage) return { text, advice: shell`hyperbyte backup verify ${repo} lists the damage`, isFailure: true }
  const isUseful = ({ log, time }: Manifest) => BigInt(log.flushedSequence) <= sequence && parseTimeNs(time) > untilNs
  const narrowBackup = narrowBackups.find(isUseful)?.id ?? null
  const narrow = `The later backup ${narrowBackup} has only some of the databases or retention policies; to use it, restore only those with --database or --rp`
  const advice =
    cause !== null
      ? shell`hyperbyte backup list ${repo} --changes shows an exact --at for each destructive statement`
      : `If the server still has that WAL, ${shell`hyperbyte backup ${repo}`} --log saves it${narrowBackup === null ? '' : `. ${narrow}`}`
  return { text, advice, isFailure: await new Archive(repository).exists() }
}

/** A backup may have run while a restore had stopped halfway. Only a named backup or moment gives that state back. */
function refuseHalfRestored({ databases, manifest, repository }: RestorePlan, { choice }: RestorePlanOptions): void {
  const half = databases.find(({ isRestoring }) => isRestoring)
  if (half === undefined || !['default', 'latest', 'end'].includes(choice.kind)) return
  const hint = shell`choose a backup from before that restore with hyperbyte backup list --repo ${repository.store.location}; --set ${manifest.id} or --at TIME takes the database as it was`
  throw new BackupError('usage', `the newest backup was made while a restore of ${half.name} was unfinished`, { hint })
}

async function checkNames(plan: RestorePlan, { selection, renames }: RestorePlanOptions): Promise<void> {
  const { manifest, end, databases, laterRecords } = plan
  const source = `the backup ${manifest.id}${laterRecords ? ` with its WAL up to ${formatTimeNs(end.timeNs)}` : ''}`
  for (const name of selection?.databases ?? []) {
    if (end.meta.databases.has(name)) continue
    throw new BackupError('missing', `${source} does not contain the database ${name}`, {
      hint: await findDatabase(plan, name),
    })
  }
  if (renames.database !== null && selection?.databases?.length !== 1) {
    throw new BackupError('usage', '--to-database renames one database: name it with --database', {
      hint: '--database OLD --to-database NEW',
    })
  }
  if (renames.retentionPolicy !== null && selection?.retentionPolicies?.length !== 1) {
    throw new BackupError('usage', '--to-rp renames one retention policy: name it with --rp', {
      hint: '--rp OLD --to-rp NEW',
    })
  }
  const policies = new Set(databases.flatMap(({ retentionPolicies }) => retentionPolicies.map(({ name }) => name)))
  for (const name of selection?.retentionPolicies ?? []) {
    if (policies.has(name)) continue
    throw new BackupError('missing', `${source} does not contain the retention policy ${name}`, {
      hint: `it holds ${[...policies].join(', ') || 'none'}`,
    })
  }
}

async function findDatabase({ repository, manifest, end, shortfall }: RestorePlan, name: string): Promise<string> {
  const held = `it holds ${[...end.meta.databases.keys()].join(', ') || 'none'}`
  const backups = await readOrigins(repository)
  const newest = backups.findLast(
    ({ instance, databases }) => instance === manifest.instance && databases.includes(name),
  )
  if (newest === undefined)
    return shortfall === null ? held : `${held}, and ends at ${shortfall.text}. ${shortfall.advice}`
  const changes = shell`hyperbyte backup list --repo ${repository.store.location} --changes`
  return `${held}. ${shell`--set ${newest.id}`} restores the newest backup with ${name}. For the moment before its DROP, see ${changes}`
}
