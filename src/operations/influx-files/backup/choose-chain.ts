/**
 * Decides which of several backups are read. No file says whether a backup is full, or was made with `-since`, `-start` or
 * `-end`. But an archive holds its files in the order of their generations, so its first TSM file can prove that it lacks
 * older ones. A backup without such a proof looks full. If it repeats shards of an earlier backup, the user has to choose:
 * reading both may bring back deleted points, and reading only the later one may lose points.
 */

import { shell } from '../../../engine/client.ts'
import { BackupError } from '../../backup/backup-error.ts'
import { INTERNAL, keyOf, listShards } from '../join-meta.ts'
import { DamagedArchive } from '../read-tar.ts'
import type { Backup, InfluxBackupArchive } from './find-backups.ts'
import { readArchive } from './read-archive.ts'

/** The first TSM file of an archive. A cache snapshot has sequence 1; a compaction, which merges older files, a higher one. */
type Start = { readonly generation: number; readonly sequence: number } | 'empty' | 'only-tombstones' | 'damaged'

export interface Link extends InfluxBackupArchive {
  readonly stamp: string
  readonly start: Start
}

export interface InfluxBackupChain {
  /** The archives to read for each shard, oldest first. */
  readonly shards: readonly (readonly Link[])[]
  readonly last: Backup
  readonly warnings: readonly string[]
}

/** `choice`: see `InfluxPlace.backup`. */
export async function chooseChain(
  source: string,
  all: readonly Backup[],
  choice: string | undefined,
): Promise<InfluxBackupChain> {
  const { backups, last } = selectBackups(source, all, choice)
  const warnings: string[] = []
  const shards = new Map<string, Link[]>()
  const replaced = new Set<string>()
  const listing: string[] = []
  for (const { stamp, archives } of backups) {
    const links: Link[] = []
    for (const archive of archives ?? []) {
      if (archive.database !== INTERNAL) links.push({ stamp, start: await startOf(archive.path), ...archive })
    }
    const isPartial = links.some((link) => lacksOlderFiles(link, shards.get(keyOf(link)) ?? []))
    listing.push(`${stamp} (${isPartial ? 'incremental' : 'looks full'})`)
    for (const link of links) {
      const earlier = shards.get(keyOf(link)) ?? []
      const replaces = !isPartial && !choice?.includes('..') && link.start !== 'damaged'
      if (replaces) for (const old of earlier.filter(hasFiles)) replaced.add(old.stamp)
      shards.set(keyOf(link), replaces ? [link] : [...earlier, link])
    }
  }
  const asChain = shell`--source-backup ${backups[0].stamp}..${last.stamp}`
  if (replaced.size > 0 && choice === undefined) {
    throw new BackupError('usage', `${source} has several backups of the same shards: ${listing.join(', ')}`, {
      hint: `choose one with ${shell`--source-backup ${last.stamp}`}; if the later ones were made with -since, -start or -end, read all with ${asChain}`,
    })
  }
  if (replaced.size > 0) {
    warnings.push(
      `a later backup looks full, and replaces the shards of ${[...replaced].join(', ')}. If it was made with -since, -start or -end, use ${asChain}`,
    )
  }
  return { shards: [...shards.values()], last, warnings: [...warnings, ...doubtsAbout([...shards.values()], last)] }
}

function selectBackups(
  source: string,
  all: readonly Backup[],
  choice: string | undefined,
): { backups: Backup[]; last: Backup } {
  const stamps = all.map(({ stamp }) => stamp)
  const [first = stamps[0], end = stamps.at(-1) ?? ''] = choice?.includes('..')
    ? choice.split('..')
    : [undefined, choice]
  const range = stamps.includes(first) ? all.slice(stamps.indexOf(first), stamps.lastIndexOf(end) + 1) : []
  const last = range.at(-1)
  if (last === undefined) {
    throw new BackupError('missing', `${source} has no backup ${choice}`, { hint: `it has ${stamps.join(', ')}` })
  }
  const backups = range.filter((backup) => isOfSameServer(backup, last))
  if (backups.length < range.length && choice === undefined) {
    throw new BackupError('usage', `${source} has backups of several servers: ${stamps.join(', ')}`, {
      hint: 'name the last backup of one server with --source-backup STAMP',
    })
  }
  const broken = backups.find(({ archives }) => archives === null)
  if (broken !== undefined) {
    throw new BackupError(
      'damaged',
      `${broken.path} is missing or damaged; influxd writes it when a backup is complete`,
      {
        hint: `make the backup again, or choose others with --source-backup FIRST..LAST; there are ${stamps.join(', ')}`,
      },
    )
  }
  return { backups, last }
}

/** Also true if a meta file is lost. */
export function isOfSameServer(a: Backup, b: Backup): boolean {
  return a.meta === null || b.meta === null || a.meta.serverId === b.meta.serverId
}

async function startOf(archive: string): Promise<Start> {
  let tombstoneStem: string | undefined
  try {
    for await (const { stem, isTombstone } of readArchive(archive)) {
      // Tombstones stand directly before their TSM file.
      if (tombstoneStem !== undefined && tombstoneStem !== stem) break
      const [generation, sequence] = stem.split('-').map(Number)
      if (!isTombstone) return { generation, sequence }
      tombstoneStem = stem
    }
  } catch (error) {
    if (error instanceof DamagedArchive) return 'damaged'
    throw error
  }
  return tombstoneStem === undefined ? 'empty' : 'only-tombstones'
}

/** Also true if all points of the older files were deleted. The warning about deleted points covers that case. */
function lacksOlderFiles({ start }: Link, earlier: readonly Link[]): boolean {
  if (start === 'empty') return earlier.some(hasFiles)
  if (typeof start === 'string') return start === 'only-tombstones'
  const isOlder = (old: Link): boolean => typeof old.start !== 'string' && old.start.generation < start.generation
  return start.sequence === 1 && earlier.some(isOlder)
}

export function hasFiles({ start }: Link): boolean {
  return start !== 'empty'
}

function doubtsAbout(shards: readonly (readonly Link[])[], last: Backup): string[] {
  const doubts: string[] = []
  if (shards.some((links) => links.slice(0, -1).some(hasFiles))) {
    doubts.push(
      `several backups are combined, so points that were deleted between two of them may come back. If ${last.stamp} is full, use ${shell`--source-backup ${last.stamp}..${last.stamp}`}`,
    )
  }
  const partial = shards.flatMap((links) => {
    const { start } = links.find(hasFiles) ?? links[0]
    const beginsLate = typeof start === 'string' ? start !== 'damaged' : start.sequence === 1 && start.generation > 1
    return beginsLate ? [links[0]] : []
  })
  if (partial.length > 0) {
    doubts.push(
      `no backup has the oldest files of ${listShards(partial)}. Either their points were deleted, or the first backup was made with -since, -start or -end and lacks them`,
    )
  }
  return doubts
}
