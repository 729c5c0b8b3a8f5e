/**
 * Decides which files of a measurement's shard group to merge next. Pure. Files are ordered by the WAL sequences of their
 * rows. Only neighbours in that order are merged, so that "the later file wins" stays true for every pair that remains.
 *
 * While clients write to a shard group, four neighbours of one level become one file of the next level. So each row is
 * rewritten once per level, and there are at most three files a level. Files of a shard group at rest are merged into as few
 * files as the size limit allows.
 *
 * Among equal choices, files with rows that deletes have hidden come first. A single such file is rewritten when its shard
 * group is at rest, or when so many deletes hide rows of it that reading becomes slow.
 */

import type { FileEntry } from '../registry/file-entry.js'

export interface CompactionLimits {
  /** So many neighbours of one level are merged. */
  readonly filesPerLevelMax: number
  /** A merge never makes a larger file, and leaves larger ones alone. */
  readonly fileBytesMax: number
  /** The limit for files whose rows take more than `wideRowBytes` on average, because sorting such rows takes much memory. */
  readonly wideFileBytesMax: number
  readonly wideRowBytes: number
  /** When so many deletes hide rows of a file, it is rewritten although clients still write to its shard group. */
  readonly hiddenCountMax: number
}

export const COMPACTION_LIMITS: CompactionLimits = {
  filesPerLevelMax: 4,
  // 512 MiB: about 80 M rows of `cpu`; a merge of it takes a minute on one core.
  fileBytesMax: 512 * 2 ** 20,
  wideFileBytesMax: 32 * 2 ** 20,
  wideRowBytes: 256,
  // Queries check every row against each delete, which takes some nanoseconds.
  hiddenCountMax: 32,
}

/** The files of one merge, oldest first: at least two, or one with hidden rows. */
export type CompactionPlan = readonly FileEntry[]

/**
 * Returns null when there is nothing to merge. `files` belong to one measurement and shard group, in any order. `hiddenCount`
 * returns how many deletes hide rows of a file. No merge includes a missing or damaged file, or files on both sides of it:
 * it may come back.
 */
export function planCompaction(
  files: readonly FileEntry[],
  isAtRest: boolean,
  limits: CompactionLimits,
  hiddenCount: (file: FileEntry) => number = () => 0,
  isFaulty: (file: FileEntry) => boolean = () => false,
): CompactionPlan | null {
  for (const run of splitAt([...files].sort(bySequence), isFaulty)) {
    const plan = planRun(run, isAtRest, limits, hiddenCount)
    if (plan !== null) return plan
  }
  return null
}

function splitAt(ordered: readonly FileEntry[], isFaulty: (file: FileEntry) => boolean): FileEntry[][] {
  const runs: FileEntry[][] = [[]]
  for (const file of ordered) {
    if (isFaulty(file)) runs.push([])
    else runs[runs.length - 1].push(file)
  }
  return runs
}

function planRun(
  ordered: readonly FileEntry[],
  isAtRest: boolean,
  limits: CompactionLimits,
  hiddenCount: (file: FileEntry) => number,
): CompactionPlan | null {
  const hasHidden = (file: FileEntry): boolean => hiddenCount(file) > 0
  const hasMany = (file: FileEntry): boolean => hiddenCount(file) >= limits.hiddenCountMax
  if (!isAtRest) return planLevel(ordered, limits, hasHidden) ?? planAlone(ordered, hasMany)
  return planAtRest(ordered, limits) ?? planAlone(ordered, hasHidden)
}

export function bySequence(a: FileEntry, b: FileEntry): number {
  if (a.maxSequence !== b.maxSequence) return a.maxSequence < b.maxSequence ? -1 : 1
  return (a.copyOrder ?? 0) - (b.copyOrder ?? 0) || a.id - b.id
}

/** Returns neighbours of the lowest level that has enough of them; on one level, preferably those with hidden rows. */
function planLevel(
  ordered: readonly FileEntry[],
  limits: CompactionLimits,
  hasHidden: (file: FileEntry) => boolean,
): CompactionPlan | null {
  let best: FileEntry[] | null = null
  for (let from = 0; from < ordered.length; ) {
    let to = from + 1
    while (to < ordered.length && ordered[to].level === ordered[from].level) to++
    const run = ordered.slice(from, from + limits.filesPerLevelMax)
    const isFull = to - from >= limits.filesPerLevelMax && fitsOneFile(run, limits)
    if (isFull && (best === null || isBetter(run, best, hasHidden))) best = run
    from = to
  }
  return best
}

function isBetter(run: CompactionPlan, best: CompactionPlan, hasHidden: (file: FileEntry) => boolean): boolean {
  if (run[0].level !== best[0].level) return run[0].level < best[0].level
  return run.some(hasHidden) && !best.some(hasHidden)
}

function planAlone(ordered: readonly FileEntry[], isMeant: (file: FileEntry) => boolean): CompactionPlan | null {
  const file = ordered.find(isMeant)
  return file === undefined ? null : [file]
}

/** The longest run of neighbours that fits one file. */
function planAtRest(ordered: readonly FileEntry[], limits: CompactionLimits): CompactionPlan | null {
  let best: readonly FileEntry[] = []
  for (let from = 0; from < ordered.length; from++) {
    let to = from
    while (to < ordered.length && fitsOneFile(ordered.slice(from, to + 1), limits)) to++
    if (to - from > best.length) best = ordered.slice(from, to)
  }
  return best.length >= 2 ? best : null
}

function fitsOneFile(
  files: readonly FileEntry[],
  { fileBytesMax, wideFileBytesMax, wideRowBytes }: CompactionLimits,
): boolean {
  let bytes = 0
  let rows = 0
  for (const { byteCount, rowCount } of files) {
    bytes += byteCount
    rows += rowCount
  }
  return bytes <= (bytes > rows * wideRowBytes ? wideFileBytesMax : fileBytesMax)
}
